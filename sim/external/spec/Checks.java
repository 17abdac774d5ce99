package distdb.spec;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import tla2sany.parser.Token;
import tla2sany.semantic.OpDefNode;

/** What a configuration asks to check, and which of that cannot be checked. */
final class Checks {
  private static final int MAX_PROPERTIES = 100; // The simulator's limit.

  /** From INIT and NEXT, or SPECIFICATION. Empty with --spec_steps=off. */
  final List<Check> ofBehavior = new ArrayList<>();

  /** From INVARIANT and PROPERTY. */
  final List<Check> ofProperties = new ArrayList<>();

  final Set<String> checked = new LinkedHashSet<>();
  final Set<String> notChecked = new LinkedHashSet<>();

  private final Configuration configuration;
  private final Evaluator evaluator;

  Checks(Configuration configuration, Evaluator evaluator, Steps steps) {
    this.configuration = configuration;
    this.evaluator = evaluator;
    addBehavior(steps);
    for (Token name : configuration.section("INVARIANT")) {
      Formula invariant = find("INVARIANT", name, Evaluator.STATE);
      ofProperties.add(new Check(name.image, Check.Kind.INVARIANT, invariant));
    }
    configuration.section("PROPERTY").forEach(this::addProperty);
    configuration.section("POSTCONDITION").forEach(name -> notChecked.add(name.image));
    // Constraints only bound a search. But a misspelt keyword after one would pass for its name.
    for (String keyword : List.of("CONSTRAINT", "ACTION_CONSTRAINT")) {
      configuration.section(keyword).forEach(name -> find(keyword, name, Evaluator.ACTION));
    }
    ofBehavior.forEach(check -> checked.add(check.property()));
    ofProperties.forEach(check -> checked.add(check.property()));
    if (steps == Steps.EXCEPT_RESTARTS) {
      addNotChecked("Restarts");
    }
    requireSomething(steps);
  }

  /** Lists what has no name in the specification. The simulator rejects a name that recurs. */
  void addNotChecked(String name) {
    notChecked.add(checked.contains(name) ? name + "_" : name);
  }

  private void addBehavior(Steps steps) {
    for (Token name : configuration.section("INIT")) {
      ofBehavior.add(new Check("Init", Check.Kind.INITIAL, find("INIT", name, Evaluator.STATE)));
    }
    for (Token name : configuration.section("NEXT")) {
      ofBehavior.add(new Check("Next", Check.Kind.STEP, find("NEXT", name, Evaluator.ACTION)));
    }
    for (Token name : configuration.section("SPECIFICATION")) {
      for (Check part : Check.split("Next", findTemporal("SPECIFICATION", name))) {
        switch (part.kind()) {
          case TEMPORAL -> notChecked.add("Fairness");
          case INITIAL -> ofBehavior.add(new Check("Init", part.kind(), part.root(), part.path()));
          case STEP, INVARIANT -> ofBehavior.add(part);
        }
      }
    }
    if (steps == Steps.OFF) {
      ofBehavior.clear();
    }
    for (String name : List.of("Init", "Next")) {
      if (ofBehavior.stream().noneMatch(check -> check.property().equals(name))) {
        notChecked.add(name);
      }
    }
  }

  private void addProperty(Token name) {
    List<Check> parts = Check.split(name.image, findTemporal("PROPERTY", name));
    List<Check> safety = parts.stream().filter(part -> part.kind() != Check.Kind.TEMPORAL).toList();
    ofProperties.addAll(safety);
    if (safety.size() < parts.size()) {
      notChecked.add(safety.isEmpty() ? name.image : name.image + "_liveness");
    }
  }

  private void requireSomething(Steps steps) {
    if (checked.size() + notChecked.size() > MAX_PROPERTIES) {
      throw new UserError(
          "%s names more than %d properties; join some of them in one definition",
          configuration.path, MAX_PROPERTIES);
    }
    var all = new ArrayList<>(ofBehavior);
    all.addAll(ofProperties);
    if (all.stream()
        .allMatch(
            check ->
                check.kind() == Check.Kind.INITIAL || check.root().level() == Evaluator.CONSTANT)) {
      throw new UserError(
          "%s checks nothing in the steps of a run; add an INVARIANT about the variables, a"
              + " PROPERTY of the form [][A]_v, or NEXT%s",
          configuration.path, steps == Steps.OFF ? " without --spec_steps=off" : "");
    }
  }

  private Formula findTemporal(String keyword, Token name) {
    Formula formula = find(keyword, name, Evaluator.TEMPORAL);
    if (formula.level() == Evaluator.ACTION) {
      throw new UserError(
          "%s: %s %s is an action; name a formula such as [][%s]_vars",
          configuration.place(name), keyword, name.image, name.image);
    }
    return formula;
  }

  private Formula find(String keyword, Token name, int maxLevel) {
    String subject = configuration.place(name) + ": " + keyword + " " + name.image;
    OpDefNode[] all = evaluator.getRootModule().getOpDefs();
    OpDefNode named =
        Arrays.stream(all).filter(each -> each.getName().equals(name.image)).findAny().orElse(null);
    if (named == null || !name.image.matches("\\w+")) {
      List<String> known = Configuration.keywords();
      Arrays.stream(all).forEach(each -> known.add(each.getName().toString()));
      String remedy = "define it in the module, as in `" + name.image + " == ...`";
      throw new UserError(
          "%s is not defined; %s", subject, UserError.suggest(name.image, known, remedy));
    }
    if (!(evaluator.lookup(named) instanceof OpDefNode definition)) {
      throw new UserError("%s is overridden by a value; remove that CONSTANT", subject);
    }
    if (definition.getArity() != 0) {
      throw new UserError("%s has parameters; name a definition without any", subject);
    }
    var formula = new Formula(evaluator, definition.getBody());
    if (definition.getLevel() > maxLevel) {
      throw new UserError(
          definition.getLevel() == Evaluator.TEMPORAL
              ? "%s is a temporal formula; list it under PROPERTY or SPECIFICATION"
              : "%s has primes; list [][A]_vars under PROPERTY to check an action A",
          subject);
    }
    return formula;
  }
}
