package distdb.spec;

import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import tla2sany.semantic.ExprNode;
import tla2sany.semantic.FrontEnd;
import tla2sany.semantic.ModuleNode;
import tla2sany.semantic.OpApplNode;
import tla2sany.semantic.OpDefNode;
import tla2sany.semantic.SemanticNode;
import tla2sany.semantic.SymbolNode;
import tlc2.tool.BuiltInOPs;
import tlc2.tool.EvalControl;
import tlc2.tool.TLCState;
import tlc2.tool.coverage.CostModel;
import tlc2.tool.impl.PredicateTool;
import tlc2.util.Context;
import tlc2.value.impl.BoolValue;
import tlc2.value.impl.LazyValue;
import tlc2.value.impl.ModelValue;
import tlc2.value.impl.UndefValue;
import tlc2.value.impl.Value;
import util.Assert;

/**
 * TLC's interpreter, for one step at a time, and with constants that change between runs.
 *
 * <p>TLC evaluates constant definitions once, as it loads. Here they get a placeholder then, and
 * are evaluated once in each run. Likewise a definition without parameters is evaluated once in
 * each state or step, which makes a refinement mapping cheap.
 */
@SuppressWarnings("serial")
final class Evaluator extends PredicateTool {
  static final int CONSTANT = 0;
  static final int STATE = 1;
  static final int ACTION = 2;
  static final int TEMPORAL = 3;

  private static final String UNEVALUATED = "distdb_unevaluated";
  private static final int DEFINITION = FrontEnd.getToolId();

  /** What a name stands for, if its value does not depend on where the name is used. */
  private record Definition(ExprNode body, int level) {}

  /** False while the superclass loads the specification. */
  private final boolean isLoaded;

  private TLCState before;
  private TLCState after;
  private Map<Object, Value> ofRun = new IdentityHashMap<>();
  private Map<Object, Value> ofBefore = new IdentityHashMap<>();
  private Map<Object, Value> ofAfter = new IdentityHashMap<>();
  private Map<Object, Value> ofStep = new IdentityHashMap<>();
  private SemanticNode failedAt;
  private long allowance = Long.MAX_VALUE;

  /** Loads NAME.tla and NAME.cfg. */
  Evaluator(String name, Sources sources) {
    super(name, sources);
    isLoaded = true;
    for (ModuleNode module : modules()) {
      removePlaceholders(module);
    }
  }

  ModuleNode[] modules() {
    return getSpecProcessor().getModuleTbl().getModuleNodes();
  }

  /** The modules that are instantiated, and those that they extend. */
  Set<ModuleNode> instantiated() {
    Set<ModuleNode> all = new HashSet<>();
    for (ModuleNode module : modules()) {
      if (module.isInstantiated()) {
        all.add(module);
        all.addAll(module.getExtendedModuleSet(true));
      }
    }
    return all;
  }

  private void removePlaceholders(ModuleNode module) {
    for (OpDefNode definition : module.getOpDefs()) {
      if (isModelValue(assigned(definition), UNEVALUATED)) {
        assign(definition, null);
      }
    }
    for (ModuleNode inner : module.getInnerModules()) {
      removePlaceholders(inner);
    }
  }

  static boolean isModelValue(Object value, String name) {
    return value instanceof ModelValue model && model.val.equals(name);
  }

  /** The value or definition that overrides a name, or null. */
  Object assigned(SemanticNode name) {
    return name.getToolObject(toolId);
  }

  void assign(SemanticNode name, Object value) {
    name.setToolObject(toolId, value);
  }

  /** Finds the definitions to cache. After this, only values may be assigned to names. */
  void findDefinitions() {
    // Their definitions have another value in each instance.
    Set<ModuleNode> substituted = instantiated();
    ModuleNode root = getRootModule();
    for (SymbolNode[] names : new SymbolNode[][] {root.getOpDefs(), root.getConstantDecls()}) {
      for (SymbolNode name : names) {
        if (lookup(name) instanceof OpDefNode definition
            && definition.getArity() == 0
            && !substituted.contains(definition.getOriginallyDefinedInModuleNode())) {
          ExprNode body = definition.getBody();
          name.setToolObject(DEFINITION, new Definition(body, level(body, Context.Empty)));
        }
      }
    }
  }

  /** The parser's level misses overrides and arguments, and TLC's bound misses LAMBDA. */
  int level(ExprNode expression, Context context) {
    return Math.max(expression.getLevel(), getLevelBound(expression, context, toolId));
  }

  void beginRun() {
    ofRun = new IdentityHashMap<>();
    allowance = Long.MAX_VALUE;
    after = null;
    advance(null);
  }

  /** Makes this the current state, and the current state the one before it. */
  void advance(TLCState state) {
    before = after;
    after = state;
    ofBefore = ofAfter;
    ofAfter = new IdentityHashMap<>();
    ofStep = new IdentityHashMap<>();
  }

  /** Throws TLC's exceptions. `s1` is TLCState.Empty for a predicate of one state. */
  boolean holds(SemanticNode formula, Context context, TLCState s0, TLCState s1) {
    failedAt = null;
    Value value = eval(formula, context, s0, s1, EvalControl.Clear, CostModel.DO_NOT_RECORD);
    if (!(value instanceof BoolValue truth)) {
      failedAt = formula;
      throw new Assert.TLCRuntimeException("Its value is not a boolean, but " + value);
    }
    return truth.val;
  }

  boolean isUnchanged(SemanticNode node, Context c, TLCState s0, TLCState s1) {
    try {
      return eval(node, c, s0, s1, EvalControl.Clear, CostModel.DO_NOT_RECORD)
          .equals(eval(node, c, s1, null, EvalControl.Clear, CostModel.DO_NOT_RECORD));
    } catch (RuntimeException _) {
      return false; // For example, its type changes.
    }
  }

  /** Makes evaluation throw after this many further operators, until the next run. */
  void limit(long operators) {
    allowance = operators;
  }

  boolean isExhausted() {
    return allowance < 0;
  }

  /** The innermost expression whose evaluation has thrown, or null. */
  SemanticNode failedAt() {
    return failedAt;
  }

  @Override
  public Value eval(
      SemanticNode node, Context c, TLCState s0, TLCState s1, int control, CostModel cm) {
    return isLoaded ? evalImpl(node, c, s0, s1, control, cm) : ModelValue.make(UNEVALUATED);
  }

  @Override
  protected Value evalAppl(
      OpApplNode node, Context c, TLCState s0, TLCState s1, int control, CostModel cm) {
    if (--allowance < 0) {
      throw new IllegalStateException("too many evaluations");
    }
    if (node.getOperator().getKind() == VariableDeclKind) {
      // Builds a function that an instance has for a variable, or each use would compute it anew.
      control &= ~EvalControl.KeepLazy;
    }
    try {
      int opcode = BuiltInOPs.getOpCode(node.getOperator().getName());
      if (opcode == OPCODE_eq || opcode == OPCODE_noteq) {
        // Most values are the same objects before and after a step, and TLC would walk them.
        Value left = eval(node.getArgs()[0], c, s0, s1, control, cm);
        Value right = eval(node.getArgs()[1], c, s0, s1, control, cm);
        boolean isEqual = left == right || left.equals(right);
        return isEqual == (opcode == OPCODE_eq) ? BoolValue.ValTrue : BoolValue.ValFalse;
      }
      Value value = node.getArgs().length == 0 ? cached(node.getOperator(), c, s0, s1) : null;
      return value != null ? value : evalApplImpl(node, c, s0, s1, control, cm);
    } catch (RuntimeException | StackOverflowError e) {
      failedAt = failedAt == null ? node : failedAt;
      throw e;
    }
  }

  /** The value of a name, or null if it cannot be cached, as in the states that ENABLED tries. */
  private Value cached(SymbolNode name, Context c, TLCState s0, TLCState s1) {
    if (name.getToolObject(DEFINITION) instanceof Definition known && c.lookup(name) == null) {
      TLCState none = TLCState.Empty;
      if (known.level == CONSTANT) {
        return cached(ofRun, known, known.body, Context.Empty, none, none);
      }
      if (known.level == STATE && (s0 == after || s0 == before)) {
        return cached(s0 == after ? ofAfter : ofBefore, known, known.body, Context.Empty, s0, none);
      }
      if (known.level == ACTION && s0 == before && s1 == after) {
        return cached(ofStep, known, known.body, Context.Empty, s0, s1);
      }
    }
    // Under a prime, TLC evaluates an argument at each use: exponentially often in a recursion.
    if (s1 == null && s0 == after && c.lookup(name) instanceof LazyValue argument) {
      return cached(ofStep, argument, argument.expr, argument.con, s0, null);
    }
    return null;
  }

  private Value cached(
      Map<Object, Value> all, Object key, SemanticNode node, Context c, TLCState s0, TLCState s1) {
    Value value = all.get(key);
    if (value == null) {
      try {
        value = eval(node, c, s0, s1, EvalControl.Clear, CostModel.DO_NOT_RECORD);
      } catch (RuntimeException _) {
        // TLC may need only a part of it, such as one value of a function.
        value = UndefValue.ValUndef;
        failedAt = null;
      }
      all.put(key, value);
    }
    return value == UndefValue.ValUndef ? null : value;
  }
}
