package distdb.spec;

import static tlc2.tool.ToolGlobals.OPCODE_be;
import static tlc2.tool.ToolGlobals.OPCODE_bf;
import static tlc2.tool.ToolGlobals.OPCODE_dl;
import static tlc2.tool.ToolGlobals.OPCODE_implies;
import static tlc2.tool.ToolGlobals.OPCODE_ite;
import static tlc2.tool.ToolGlobals.OPCODE_lor;
import static tlc2.tool.ToolGlobals.OPCODE_prime;
import static tlc2.tool.ToolGlobals.OPCODE_sa;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.IntStream;
import tla2sany.semantic.FormalParamNode;
import tla2sany.semantic.OpApplNode;
import tla2sany.semantic.OpDefNode;
import tla2sany.st.Location;
import tlc2.tool.TLCState;
import tlc2.value.impl.Value;

/**
 * Finds the conjunct that makes a formula false. Of several actions it takes the closest: the one
 * with the fewest false conjuncts about the next state, and then with the fewest false guards.
 */
final class Explanation {
  private static final int GUARD = 1;
  private static final int EFFECT = 1000;

  /** About a second. Unlike a limit of time, it gives the same answer in every process. */
  private static final int MAX_OPERATORS = 3_000_000;

  private static final Comparator<Miss> CLOSER =
      Comparator.<Miss>comparingLong(miss -> miss.distance)
          .thenComparingInt(miss -> -miss.conjunct.node().getLocation().beginLine());

  /** A false conjunct, with the definitions and the values of the quantifiers that lead to it. */
  private static final class Miss {
    final Formula conjunct;
    final TLCState s0;
    final TLCState s1;
    final List<String> definitions = new ArrayList<>();
    final List<String> bindings = new ArrayList<>();
    long distance;
    boolean isChosen;

    Miss(Formula conjunct, TLCState s0, TLCState s1, long distance) {
      this.conjunct = conjunct;
      this.s0 = s0;
      this.s1 = s1;
      this.distance = distance;
    }
  }

  private Explanation() {}

  /** Lines about a formula that is false in this state or step. This ends the run. */
  static List<String> of(Formula formula, TLCState s0, TLCState s1, Sources sources) {
    formula.evaluator().limit(MAX_OPERATORS);
    Miss miss = find(formula, s0, s1);
    if (miss == null || formula.evaluator().isExhausted()) {
      miss = new Miss(formula, s0, s1, GUARD);
    }
    while (findInWitness(miss) instanceof Miss inner) {
      inner.definitions.addAll(0, miss.definitions);
      inner.bindings.addAll(0, miss.bindings);
      inner.isChosen = miss.isChosen;
      miss = inner;
    }
    var lines = new ArrayList<String>();
    String path = String.join(" > ", miss.definitions);
    String values = String.join(", ", new LinkedHashSet<>(miss.bindings));
    if (!path.isEmpty()) {
      lines.add((miss.isChosen ? "Closest action: " : "In: ") + path);
    }
    if (!values.isEmpty()) {
      lines.add("With: " + values);
    }
    Location at = miss.conjunct.node().getLocation();
    lines.add("False at " + sources.place(at) + ": " + sources.quote(at));
    return lines;
  }

  /**
   * The false conjunct for the closest witness of an existential guard, or null. Of equally close
   * ones it takes the one that gets furthest. `find` leaves this out, since it tries every action.
   */
  private static Miss findInWitness(Miss guard) {
    Formula exists = guard.conjunct;
    if (exists.opcode() != OPCODE_be) {
      return null;
    }
    Miss closest = null;
    try {
      for (Formula instance : exists.instances(guard.s0, guard.s1)) {
        if (find(instance, guard.s0, guard.s1) instanceof Miss miss
            && miss.conjunct != instance
            && (closest == null || CLOSER.compare(miss, closest) < 0)) {
          closest = bind(miss, exists, instance);
        }
      }
    } catch (RuntimeException | StackOverflowError _) {
      return null;
    }
    return exists.evaluator().isExhausted() ? null : closest;
  }

  /** Null if the formula holds. */
  private static Miss find(Formula formula, TLCState s0, TLCState s1) {
    boolean isAction = formula.node().getLevel() >= Evaluator.ACTION;
    Miss miss = null;
    try {
      if (formula.evaluator().isExhausted() || formula.holds(s0, s1)) {
        return null;
      }
      miss = findInside(formula, isAction, s0, s1);
    } catch (RuntimeException | StackOverflowError _) {
      // A conjunct after a false one need not have a value.
    }
    return miss != null ? miss : new Miss(formula, s0, s1, isAction ? EFFECT : GUARD);
  }

  private static Miss findInside(Formula formula, boolean isAction, TLCState s0, TLCState s1) {
    if (formula.unfold() instanceof Formula meaning) {
      Miss miss = find(meaning, s0, s1);
      if (miss != null && formula.definition() instanceof OpDefNode definition) {
        miss.definitions.addFirst(definition.getName().toString());
      }
      return miss;
    }
    if (formula.isConjunction()) {
      return first(operands(formula), s0, s1);
    }
    return switch (formula.opcode()) {
      case OPCODE_dl, OPCODE_lor -> isAction ? closest(operands(formula), null, s0, s1) : null;
      case OPCODE_be -> isAction ? closest(formula.instances(s0, s1), formula, s0, s1) : null;
      case OPCODE_bf -> {
        for (Formula instance : formula.instances(s0, s1)) {
          if (find(instance, s0, s1) instanceof Miss miss) {
            yield bind(miss, formula, instance);
          }
        }
        yield null;
      }
      case OPCODE_sa -> find(formula.operand(0), s0, s1);
      case OPCODE_implies -> find(formula.operand(1), s0, s1);
      case OPCODE_ite -> find(formula.operand(formula.operand(0).holds(s0, s1) ? 1 : 2), s0, s1);
      case OPCODE_prime -> find(formula.operand(0), s1, null);
      default -> null;
    };
  }

  private static List<Formula> operands(Formula formula) {
    return IntStream.range(0, formula.operands()).mapToObj(formula::operand).toList();
  }

  private static Miss first(List<Formula> conjuncts, TLCState s0, TLCState s1) {
    Miss first = null;
    for (Formula conjunct : conjuncts) {
      Miss miss = find(conjunct, s0, s1);
      if (first == null) {
        first = miss;
      } else if (miss != null) {
        first.distance += miss.distance;
      }
    }
    return first;
  }

  private static Miss closest(List<Formula> actions, Formula quantifier, TLCState s0, TLCState s1) {
    Miss closest = null;
    for (Formula action : actions) {
      if (find(action, s0, s1) instanceof Miss miss
          && (closest == null || miss.distance < closest.distance)) {
        closest = quantifier == null ? miss : bind(miss, quantifier, action);
        closest.isChosen = true;
      }
    }
    return closest;
  }

  private static Miss bind(Miss miss, Formula quantifier, Formula instance) {
    var bindings = new ArrayList<String>();
    for (FormalParamNode[] names : ((OpApplNode) quantifier.node()).getBdedQuantSymbolLists()) {
      for (FormalParamNode name : names) {
        String value = StateText.of((Value) instance.context().lookup(name));
        bindings.add(name.getName() + " = " + StateText.cut(value, 80));
      }
    }
    miss.bindings.addAll(0, bindings);
    return miss;
  }
}
