package distdb.spec;

import java.util.ArrayList;
import java.util.List;
import tla2sany.semantic.ExprNode;
import tla2sany.semantic.ExprOrOpArgNode;
import tla2sany.semantic.LabelNode;
import tla2sany.semantic.LetInNode;
import tla2sany.semantic.OpApplNode;
import tla2sany.semantic.OpDefNode;
import tla2sany.semantic.Subst;
import tla2sany.semantic.SubstInNode;
import tlc2.tool.BuiltInOPs;
import tlc2.tool.EvalControl;
import tlc2.tool.IContextEnumerator;
import tlc2.tool.TLCState;
import tlc2.tool.ToolGlobals;
import tlc2.util.Context;
import tlc2.value.impl.LazyValue;

/**
 * An expression with the bindings of its names. TLC caches the values of arguments in the
 * bindings, so a formula that has any may be evaluated in only one state or step.
 */
record Formula(Evaluator evaluator, ExprNode node, Context context) {
  Formula(Evaluator evaluator, ExprNode node) {
    this(evaluator, node, Context.Empty);
  }

  boolean holds(TLCState s0, TLCState s1) {
    return evaluator.holds(node, context, s0, s1);
  }

  /** Whether this says nothing about the step: it is constant, or `[A]_v` and v is unchanged. */
  boolean isVacuous(TLCState s0, TLCState s1) {
    if (opcode() == ToolGlobals.OPCODE_sa) {
      return evaluator.isUnchanged(operand(1).node, context, s0, s1);
    }
    return unfold() instanceof Formula meaning
        ? meaning.isVacuous(s0, s1)
        : level() == Evaluator.CONSTANT;
  }

  int level() {
    return evaluator.level(node, context);
  }

  /** One of ToolGlobals.OPCODE_*, or 0 if this does not apply a built-in operator. */
  int opcode() {
    return node instanceof OpApplNode call ? BuiltInOPs.getOpCode(call.getOperator().getName()) : 0;
  }

  boolean isConjunction() {
    return opcode() == ToolGlobals.OPCODE_cl || opcode() == ToolGlobals.OPCODE_land;
  }

  int operands() {
    return ((OpApplNode) node).getArgs().length;
  }

  Formula operand(int index) {
    return with((ExprNode) ((OpApplNode) node).getArgs()[index], context);
  }

  /** The body of a quantifier, for each value of its variables. */
  List<Formula> instances(TLCState s0, TLCState s1) {
    var instances = new ArrayList<Formula>();
    IContextEnumerator values =
        evaluator.contexts((OpApplNode) node, context, s0, s1, EvalControl.Clear);
    for (Context each = values.nextElement(); each != null; each = values.nextElement()) {
      instances.add(with(operand(0).node, each));
    }
    return instances;
  }

  /** The definition that this applies, or null. */
  OpDefNode definition() {
    return meaning() instanceof OpDefNode definition ? definition : null;
  }

  /** What a name, LET, instance or label stands for; null if this is none of these. */
  Formula unfold() {
    return switch (node) {
      case LabelNode label -> with((ExprNode) label.getBody(), context);
      case LetInNode let -> with(let.getBody(), context);
      case SubstInNode instance ->
          with(instance.getBody(), context).substitute(instance.getSubsts());
      case OpApplNode _ when opcode() == ToolGlobals.OPCODE_nop -> operand(0);
      case OpApplNode call when meaning() instanceof OpDefNode definition ->
          with(
              definition.getBody(),
              evaluator.getOpContext(definition, call.getArgs(), context, true));
      case OpApplNode _ when meaning() instanceof LazyValue argument ->
          with((ExprNode) argument.expr, argument.con);
      default -> null;
    };
  }

  /** This formula in an instance of its module. */
  Formula substitute(Subst[] substitutions) {
    Context inner = context;
    for (Subst each : substitutions) {
      inner = inner.cons(each.getOp(), argument(each.getExpr()));
    }
    return with(node, inner);
  }

  private Object meaning() {
    return node instanceof OpApplNode call && opcode() == 0
        ? evaluator.lookup(call.getOperator(), context, false)
        : null;
  }

  private Object argument(ExprOrOpArgNode expression) {
    return evaluator.getVal(expression, context, true, evaluator.getId());
  }

  private Formula with(ExprNode otherNode, Context otherContext) {
    return new Formula(evaluator, otherNode, otherContext);
  }
}
