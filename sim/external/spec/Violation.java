package distdb.spec;

/** A run violates a property. The reason's first line has no values, since it groups failures. */
final class Violation extends Exception {
  private static final long serialVersionUID = 1;

  final String property;

  Violation(String property, String reason) {
    super(reason, null, false, false);
    this.property = property;
  }
}
