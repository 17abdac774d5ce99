package distdb.spec;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import tlc2.tool.TLCState;
import tlc2.value.impl.FcnRcdValue;
import tlc2.value.impl.IntValue;
import tlc2.value.impl.Value;
import util.Assert;
import util.UniqueString;

/** Joins the reports of one run's nodes to global states, and judges each state and step. */
final class Run {
  /** `values` has an entry for each variable, which is null if the node has omitted it. */
  private record Report(int node, Value[] values, boolean isRestart) {}

  private final Specification specification;
  private final List<String> variables;
  private final Steps steps;
  private final List<Integer> honest;
  private final List<Integer> correct;
  private final Value[] domain;

  /** False if an assumption is false for these nodes, and after a violation. */
  private boolean isJudged;

  private boolean hasJudgedStep;

  /** By variable, and by position in `honest`. A row is copied before a step changes it. */
  private final Value[][] values;

  private final BitSet reported = new BitSet();
  private final BitSet crashed = new BitSet();

  /** Steps from before the last node's first report. The run's limit of events bounds them. */
  private final Queue<Report> waiting = new ArrayDeque<>();

  /** Null until all nodes have reported. */
  private TLCState state;

  Run(
      Specification specification,
      Steps steps,
      int nodes,
      List<Integer> honest,
      List<Integer> correct) {
    this.specification = specification;
    this.steps = steps;
    this.honest = honest;
    this.correct = correct;
    variables = specification.variables;
    domain = honest.stream().map(IntValue::gen).toArray(Value[]::new);
    values = new Value[variables.size()][honest.size()];
    isJudged = specification.beginRun(nodes, honest);
  }

  void report(int node, JsonObject json) throws Violation {
    if (!isJudged) {
      return;
    }
    var report = new Report(node, convert(node, json), crashed.get(node));
    crashed.clear(node);
    if (reported.get(node)) {
      waiting.add(report);
    } else {
      takeFirst(report);
    }
    if (reported.cardinality() < honest.size()) {
      return;
    }
    if (state == null) {
      begin();
    }
    while (!waiting.isEmpty()) {
      step(waiting.remove());
    }
  }

  void crash(int node) {
    crashed.set(node);
  }

  /** Returns whether any step was judged. */
  boolean end() {
    for (int node : correct) {
      if (isJudged && !reported.get(node) && !crashed.get(node)) {
        throw new UserError(
            "p%d has never reported its state; add `state` to the answer to `init`, with the keys"
                + " %s",
            node, String.join(", ", variables));
      }
    }
    return hasJudgedStep;
  }

  private Value[] convert(int node, JsonObject json) {
    var converted = new Value[variables.size()];
    for (Map.Entry<String, JsonElement> entry : json.entrySet()) {
      String key = entry.getKey();
      int variable = variables.indexOf(key);
      if (variable < 0) {
        String remedy = "declare it, or report only " + String.join(", ", variables);
        throw new UserError(
            "p%d reports %s, which is not a variable of %s; %s",
            node, key, specification.file, UserError.suggest(key, variables, remedy));
      }
      try {
        converted[variable] = JsonValues.of(entry.getValue());
      } catch (UserError error) {
        throw new UserError("p%d reports a value of %s in which %s", node, key, error.getMessage());
      }
    }
    return converted;
  }

  private void takeFirst(Report report) {
    for (int variable = 0; variable < values.length; variable++) {
      if (report.values[variable] == null) {
        throw new UserError(
            "the first state of p%d lacks the variable %s of %s; report it in the answer to `init`,"
                + " or define it from the other variables, with INSTANCE ... WITH",
            report.node, variables.get(variable), specification.file);
      }
      values[variable][honest.indexOf(report.node)] = report.values[variable];
    }
    reported.set(report.node);
  }

  private void begin() throws Violation {
    advance();
    var change = new Change(null, List.of(), values, null);
    judge(specification.checks.ofBehavior, Check.Kind.INITIAL, change);
    judge(specification.checks.ofProperties, Check.Kind.INITIAL, change);
    judgeInvariants(change);
  }

  private void step(Report report) throws Violation {
    Value[][] old = values.clone();
    int position = honest.indexOf(report.node);
    var changed = new ArrayList<String>();
    for (int variable = 0; variable < values.length; variable++) {
      Value value = report.values[variable];
      if (value != null && !isEqual(value, old[variable][position])) {
        values[variable] = old[variable].clone();
        values[variable][position] = value;
        changed.add(variables.get(variable));
      }
    }
    if (changed.isEmpty()) {
      return;
    }
    var change = new Change(report, changed, old, state);
    advance();
    if (!report.isRestart || steps != Steps.EXCEPT_RESTARTS) {
      judge(specification.checks.ofBehavior, Check.Kind.STEP, change);
    }
    judge(specification.checks.ofProperties, Check.Kind.STEP, change);
    judgeInvariants(change);
  }

  private static boolean isEqual(Value a, Value b) {
    try {
      return a.equals(b);
    } catch (Assert.TLCRuntimeException _) {
      return false; // Their types differ.
    }
  }

  private void advance() {
    state = TLCState.Empty.createEmpty();
    for (int variable = 0; variable < values.length; variable++) {
      state.bind(
          UniqueString.uniqueStringOf(variables.get(variable)),
          new FcnRcdValue(domain, values[variable], true));
    }
    specification.evaluator.advance(state);
  }

  /** How the current state came about. `report` and `before` are null for the initial state. */
  private record Change(Report report, List<String> changed, Value[][] old, TLCState before) {}

  private void judgeInvariants(Change change) throws Violation {
    judge(specification.checks.ofBehavior, Check.Kind.INVARIANT, change);
    judge(specification.checks.ofProperties, Check.Kind.INVARIANT, change);
  }

  private void judge(List<Check> checks, Check.Kind kind, Change change) throws Violation {
    TLCState s0 = kind == Check.Kind.STEP ? change.before : state;
    TLCState s1 = kind == Check.Kind.STEP ? state : TLCState.Empty;
    for (Check check : checks) {
      if (check.kind() == kind && findFalse(check, s0, s1, change) instanceof Formula formula) {
        isJudged = false;
        var lines = new ArrayList<>(List.of(summary(check, change)));
        lines.addAll(Explanation.of(formula, s0, s1, specification.sources));
        boolean isNext = kind == Check.Kind.STEP && checks == specification.checks.ofBehavior;
        if (isNext && change.report.isRestart) {
          lines.add("If only volatile variables change, pass --spec_steps=except_restarts.");
          lines.add("That flag also hides the loss of a variable that must be durable.");
        }
        lines.add(states(change));
        throw new Violation(check.property(), String.join("\n", lines));
      }
    }
  }

  private Formula findFalse(Check check, TLCState s0, TLCState s1, Change change) {
    try {
      for (Formula formula : check.formulas()) {
        if (!formula.holds(s0, s1)) {
          return formula;
        }
        hasJudgedStep = hasJudgedStep || change.report != null && !formula.isVacuous(s0, s1);
      }
      return null;
    } catch (RuntimeException | StackOverflowError e) {
      String message = specification.describe(e, check.property(), check.root().node());
      throw new UserError("%s\n%s", message, states(change));
    }
  }

  private static String summary(Check check, Change change) {
    String name = (check.kind() == Check.Kind.INVARIANT ? "the invariant " : "") + check.property();
    if (change.report == null) {
      return "the initial state violates " + name;
    }
    return "p%s %schanges %s in a step that %s"
        .formatted(
            change.report.node,
            change.report.isRestart ? "restarts and " : "",
            String.join(", ", change.changed),
            name.equals("Next") ? "Next does not allow" : "violates " + name);
  }

  private String states(Change change) {
    var lines = new ArrayList<String>();
    lines.add(change.report == null ? "The state:" : "The state before (-) and after (+):");
    for (int i = 0; i < values.length; i++) {
      lines.addAll(StateText.variable(variables.get(i), honest, change.old[i], values[i]));
    }
    return String.join("\n", lines);
  }
}
