package distdb.spec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import tla2sany.semantic.ModuleNode;
import tla2sany.semantic.OpDeclNode;
import tla2sany.semantic.OpDefNode;
import tla2sany.semantic.SemanticNode;
import tlc2.TLCGlobals;
import tlc2.util.FP64;
import tlc2.value.impl.IntValue;
import tlc2.value.impl.SetEnumValue;
import tlc2.value.impl.Value;
import util.ToolIO;

/** A module with its configuration. It is loaded once, and gets its nodes anew for each run. */
final class Specification {
  /** TLC insists on an initial predicate, so it loads this extension of the user's module. */
  private static final String ROOT = "DistdbRoot";

  /** Model values that mark, after loading, which names stand for the simulator's constants. */
  private static final Map<String, String> MARKS =
      Map.of("Nodes", "distdb_nodes", "Byzantine", "distdb_byzantine");

  final String file;
  final Sources sources;
  final Evaluator evaluator;
  final Checks checks;

  /** In alphabetical order. */
  final List<String> variables;

  private final List<SemanticNode> namesOfNodes;
  private final List<SemanticNode> namesOfByzantine;
  private final InternedStrings strings;
  private final List<Assumption> assumptions;

  /** By the number of nodes and the honest ones. One about all pairs of quorums is slow. */
  private final Map<List<?>, Boolean> assumptionsHold = new HashMap<>();

  Specification(Path module, Steps steps) {
    file = String.valueOf(module.getFileName());
    if (!Files.isRegularFile(module)) {
      throw new UserError("there is no file %s; pass the path of a TLA+ module to --spec", module);
    }
    if (!file.matches("\\w*[A-Za-z]\\w*\\.tla")) {
      throw new UserError("%s is not named after a module; pass a file such as Name.tla", module);
    }
    String name = file.substring(0, file.length() - ".tla".length());
    var configuration = new Configuration(module.resolveSibling(name + ".cfg"));
    sources = new Sources(module);
    evaluator = load(name, configuration);
    variables =
        Arrays.stream(evaluator.getRootModule().getVariableDecls())
            .map(variable -> variable.getName().toString())
            .sorted()
            .toList();
    if (variables.isEmpty()) {
      throw new UserError(
          "%s has no variables, so it checks nothing; declare one for each key of `state`", module);
    }
    namesOfNodes = namesOf("Nodes");
    namesOfByzantine = namesOf("Byzantine");
    evaluator.findDefinitions();
    checks = new Checks(configuration, evaluator, steps);
    assumptions = Assumption.of(evaluator.getRootModule());
    boolean hasUnreached = hasUnreachedAssumptions();
    boolean hasParameters = assumptions.removeIf(Assumption::hasParameters);
    requireFixedAssumptions(configuration);
    assignNodes(3, List.of(0, 1, 2)); // A trial, since `not_checked` is due before the first run.
    if (assumptions.removeIf(this::isBeyondTlc) || hasParameters || hasUnreached) {
      checks.addNotChecked("Assumptions");
    }
    strings = new InternedStrings();
  }

  Collection<String> properties() {
    return checks.checked;
  }

  Collection<String> notChecked() {
    return checks.notChecked;
  }

  /** Forgets the previous run. Returns whether the assumptions hold for this one. */
  boolean beginRun(int nodes, List<Integer> honest) {
    strings.forgetNewOnes();
    assignNodes(nodes, honest);
    return assumptionsHold.computeIfAbsent(
        List.of(nodes, honest), _ -> assumptions.stream().allMatch(this::holds));
  }

  /** The message for an exception of TLC during the evaluation of a formula. */
  String describe(Throwable thrown, String property, SemanticNode formula) {
    SemanticNode culprit = evaluator.failedAt() == null ? formula : evaluator.failedAt();
    return TlcErrors.ofEvaluation(thrown, property, culprit, evaluator, sources);
  }

  private Evaluator load(String name, Configuration configuration) {
    sources.add(
        ROOT + ".tla",
        "---- MODULE %s ----\nEXTENDS %s\n%sInit == [][TRUE]_TRUE\n====\n"
            .formatted(ROOT, name, ROOT));
    // The user's assignments come last, so that they still override a definition of these names.
    sources.add(
        ROOT + ".cfg",
        "INIT %sInit CONSTANT Nodes = %s Byzantine = %s%s"
            .formatted(
                ROOT, MARKS.get("Nodes"), MARKS.get("Byzantine"), configuration.constants(MARKS)));
    var log = new ByteArrayOutputStream();
    ToolIO.out = ToolIO.err = new PrintStream(log, true, UTF_8);
    TLCGlobals.warn = false;
    FP64.Init();
    try {
      return new Evaluator(ROOT, sources);
    } catch (RuntimeException | StackOverflowError e) {
      throw TlcErrors.ofLoading(e, log.toString(UTF_8), sources, configuration);
    } finally {
      ToolIO.out = ToolIO.err = System.err;
    }
  }

  /** The declared constant of this name, and all that the configuration replaces by it. */
  private List<SemanticNode> namesOf(String constant) {
    ModuleNode root = evaluator.getRootModule();
    OpDefNode defined = root.getOpDef(constant);
    var all = new ArrayList<SemanticNode>(List.of(root.getConstantDecls()));
    all.addAll(List.of(root.getOpDefs()));
    for (ModuleNode module : evaluator.modules()) {
      // `Name <- [Module] Nodes` overrides the body.
      Arrays.stream(module.getOpDefs()).forEach(definition -> all.add(definition.getBody()));
    }
    var names = new ArrayList<SemanticNode>();
    for (SemanticNode name : all) {
      boolean isDeclared = name instanceof OpDeclNode each && each.getName().equals(constant);
      boolean isMarked = Evaluator.isModelValue(evaluator.assigned(name), MARKS.get(constant));
      if (defined != null && isMarked) {
        evaluator.assign(name, name == defined ? null : defined);
      } else if (defined == null && (isMarked || isDeclared)) {
        evaluator.assign(name, new Object()); // Until the first run, TLC throws if it is used.
        names.add(name);
      }
    }
    return names;
  }

  private void assignNodes(int nodes, List<Integer> honest) {
    evaluator.beginRun();
    assign(namesOfNodes, IntStream.range(0, nodes));
    assign(namesOfByzantine, IntStream.range(0, nodes).filter(node -> !honest.contains(node)));
  }

  private void assign(List<SemanticNode> names, IntStream nodes) {
    var set = new SetEnumValue(nodes.mapToObj(IntValue::gen).toArray(Value[]::new), true);
    names.forEach(name -> evaluator.assign(name, set));
  }

  private boolean holds(Assumption assumption) {
    try {
      return assumption.holds(evaluator);
    } catch (RuntimeException | StackOverflowError e) {
      if (assumption.instances().isEmpty()) {
        throw new UserError("%s", describe(e, "ASSUME", assumption.node()));
      }
      return false; // It had a value in the trial, so it is not listed as not checked.
    }
  }

  /** TLC itself ignores the assumptions of instances, so a published one may have no value. */
  private boolean isBeyondTlc(Assumption assumption) {
    try {
      assumption.holds(evaluator);
      return false;
    } catch (RuntimeException | StackOverflowError _) {
      return !assumption.instances().isEmpty();
    }
  }

  /** Whether a module with assumptions is instantiated only in a LET or a proof. */
  private boolean hasUnreachedAssumptions() {
    List<?> reached = assumptions.stream().map(Assumption::node).toList();
    return evaluator.instantiated().stream()
        .flatMap(module -> Assumption.of(module).stream())
        .anyMatch(each -> !reached.contains(each.node()));
  }

  /** An assumption that is false whatever the nodes are would make every run a skipped one. */
  private void requireFixedAssumptions(Configuration configuration) {
    for (Assumption assumption : assumptions) {
      try {
        if (assumption.holds(evaluator)) {
          continue;
        }
      } catch (RuntimeException | StackOverflowError _) {
        continue; // It needs the nodes, or the first run reports the error.
      }
      throw new UserError(
          "%s: the assumption `%s` is false; change the constants in %s%s",
          sources.place(assumption.node().getLocation()),
          sources.quote(assumption.node().getLocation()),
          configuration.path,
          assumption.instances().isEmpty() ? "" : ", or after WITH");
    }
  }
}
