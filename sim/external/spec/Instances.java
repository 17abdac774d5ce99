package tla2sany.semantic;

/** The parts of an INSTANCE that are private to the package of TLC's parser. */
public final class Instances {
  private Instances() {}

  public static Subst[] substitutions(InstanceNode instance) {
    return instance.substs;
  }

  public static boolean hasParameters(InstanceNode instance) {
    return instance.params.length > 0;
  }
}
