package distdb.spec;

import java.util.Set;
import tla2sany.semantic.ModuleNode;
import tla2sany.semantic.OpApplNode;
import tla2sany.semantic.OpDefNode;
import tla2sany.semantic.SemanticNode;
import tlc2.tool.BuiltInOPs;
import tlc2.tool.ToolGlobals;

/** Finds the line of a configuration that replaces an unbounded CHOOSE or an infinite set. */
final class Replacement {
  private static final Set<String> INFINITE = Set.of("Nat", "Int", "Seq");

  /** Ends the search in a recursive definition. */
  private static final int MAX_DEPTH = 12;

  private Replacement() {}

  /** The remedy for an expression that TLC cannot enumerate. */
  static String advise(SemanticNode culprit, Evaluator evaluator) {
    if (culprit instanceof OpApplNode call
        && BuiltInOPs.getOpCode(call.getOperator().getName()) == ToolGlobals.OPCODE_uc) {
      for (ModuleNode module : evaluator.modules()) {
        for (OpDefNode each : module.getOpDefs()) {
          if (each.getBody() == culprit && each.getArity() == 0) {
            return "give it a value, with `CONSTANT %s = %snull` in the .cfg file"
                .formatted(each.getName(), scope(each, evaluator));
          }
        }
      }
    } else if (findInfinite(culprit, null, evaluator, 0) instanceof OpDefNode set) {
      return ("replace the set by a finite one: define My%1$s in your module, and add"
              + " `CONSTANT %1$s <- %2$sMy%1$s` to the .cfg file")
          .formatted(set.getName(), scope(set, evaluator));
    }
    return "replace the set or definition by a finite one, after WITH or with CONSTANT in the .cfg"
        + " file";
  }

  /** The innermost definition around an infinite set, or else that set; null if there is none. */
  private static OpDefNode findInfinite(
      SemanticNode node, OpDefNode around, Evaluator evaluator, int depth) {
    if (!(node instanceof OpApplNode call) || depth > MAX_DEPTH) {
      return null;
    }
    if (call.getOperator() instanceof OpDefNode named && named.getBody() != null) {
      if (evaluator.lookup(named) instanceof OpDefNode definition) {
        if (definition.getArity() == 0) {
          return findInfinite(definition.getBody(), definition, evaluator, depth + 1);
        }
      } else if (INFINITE.contains(named.getName().toString())) {
        return around == null ? named : around;
      }
    }
    SemanticNode[] bounds = call.getBdedQuantBounds();
    for (SemanticNode part : bounds != null && bounds.length > 0 ? bounds : call.getArgs()) {
      if (findInfinite(part, around, evaluator, depth + 1) instanceof OpDefNode found) {
        return found;
      }
    }
    return null;
  }

  /** Without it, TLC would replace only the copy that an instance makes of the definition. */
  private static String scope(OpDefNode definition, Evaluator evaluator) {
    ModuleNode module = definition.getOriginallyDefinedInModuleNode();
    boolean isCopied =
        evaluator.instantiated().contains(module)
            && !INFINITE.contains(definition.getName().toString());
    return isCopied ? "[" + module.getName() + "] " : "";
  }
}
