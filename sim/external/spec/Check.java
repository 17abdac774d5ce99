package distdb.spec;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import tla2sany.semantic.ExprNode;
import tla2sany.semantic.OpApplNode;
import tlc2.tool.TLCState;
import tlc2.tool.ToolGlobals;

/**
 * A part of a property that one state or step can violate.
 *
 * @param root the property's definition
 * @param path leads from the root to the part, or to several parts if it passes a quantifier. It is
 *     followed anew each time, since constants differ by run, and bindings cache values.
 */
record Check(
    String property, Kind kind, Formula root, List<Function<Formula, List<Formula>>> path) {
  enum Kind {
    INITIAL,
    STEP,
    INVARIANT,
    /** No finite run can be judged by it, or not one step at a time. */
    TEMPORAL
  }

  /** Only a recursive temporal formula nests more deeply. */
  private static final int MAX_DEPTH = 200;

  Check(String property, Kind kind, Formula root) {
    this(property, kind, root, List.of());
  }

  /** Splits a temporal formula into its conjuncts, such as `Init`, `[][Next]_v` and `[]P`. */
  static List<Check> split(String property, Formula formula) {
    var parts = new ArrayList<Check>();
    new Check(property, Kind.TEMPORAL, formula).split(formula, parts);
    return parts;
  }

  /** The formulas that must hold. */
  List<Formula> formulas() {
    List<Formula> formulas = List.of(root);
    for (Function<Formula, List<Formula>> descend : path) {
      var inner = new ArrayList<Formula>();
      for (Formula formula : formulas) {
        inner.addAll(descend.apply(formula));
      }
      formulas = inner;
    }
    return formulas;
  }

  private void split(Formula formula, List<Check> parts) {
    if (formula.level() <= Evaluator.STATE) {
      parts.add(as(Kind.INITIAL));
    } else if (path.size() > MAX_DEPTH) {
      parts.add(this);
    } else if (formula.unfold() instanceof Formula meaning) {
      then(each -> List.of(each.unfold())).split(meaning, parts);
    } else if (formula.isConjunction()) {
      for (int i = 0; i < formula.operands(); i++) {
        operand(i).split(formula.operand(i), parts);
      }
    } else if (formula.opcode() == ToolGlobals.OPCODE_bf && hasConstantBounds(formula)) {
      then(each -> each.instances(TLCState.Empty, TLCState.Empty)).split(formula.operand(0), parts);
    } else if (formula.opcode() == ToolGlobals.OPCODE_box) {
      parts.add(
          switch (formula.operand(0).level()) {
            case Evaluator.TEMPORAL -> this;
            case Evaluator.ACTION -> operand(0).as(Kind.STEP);
            default -> operand(0).as(Kind.INVARIANT);
          });
    } else {
      parts.add(this);
    }
  }

  private static boolean hasConstantBounds(Formula quantifier) {
    for (ExprNode bound : ((OpApplNode) quantifier.node()).getBdedQuantBounds()) {
      if (quantifier.evaluator().level(bound, quantifier.context()) != Evaluator.CONSTANT) {
        return false;
      }
    }
    return true;
  }

  private Check as(Kind other) {
    return new Check(property, other, root, path);
  }

  private Check operand(int index) {
    return then(each -> List.of(each.operand(index)));
  }

  private Check then(Function<Formula, List<Formula>> descend) {
    var longer = new ArrayList<>(path);
    longer.add(descend);
    return new Check(property, kind, root, longer);
  }
}
