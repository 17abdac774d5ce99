package tlc2.tool.impl;

import tla2sany.semantic.OpApplNode;
import tla2sany.semantic.SemanticNode;
import tlc2.tool.Action;
import tlc2.tool.IActionItemList;
import tlc2.tool.INextStateFunctor;
import tlc2.tool.TLCState;
import tlc2.tool.coverage.CostModel;
import tlc2.util.Context;
import tlc2.value.impl.Value;
import util.FilenameToStream;

/**
 * A Tool of TLC that evaluates expressions, and generates no states. It is in TLC's package because
 * the methods that it must implement name ActionItemList, which is private to that package.
 */
@SuppressWarnings("serial")
public abstract class PredicateTool extends Tool {
  /** Loads NAME.tla and NAME.cfg. */
  protected PredicateTool(String name, FilenameToStream files) {
    super(name, name, files);
  }

  @Override
  protected Value setSource(SemanticNode node, Value value) {
    return value;
  }

  @Override
  public TLCState enabled(
      SemanticNode node, IActionItemList rest, Context c, TLCState s0, TLCState s1, CostModel cm) {
    return enabledImpl(node, (ActionItemList) rest, c, s0, s1, cm);
  }

  @Override
  protected TLCState enabledAppl(
      OpApplNode node, ActionItemList rest, Context c, TLCState s0, TLCState s1, CostModel cm) {
    return enabledApplImpl(node, rest, c, s0, s1, cm);
  }

  @Override
  protected TLCState enabledUnchanged(
      SemanticNode node, ActionItemList rest, Context c, TLCState s0, TLCState s1, CostModel cm) {
    return enabledUnchangedImpl(node, rest, c, s0, s1, cm);
  }

  @Override
  protected TLCState getNextStates(
      Action action, SemanticNode node, ActionItemList rest, Context c, TLCState s0, TLCState s1,
      INextStateFunctor found, CostModel cm) {
    throw new UnsupportedOperationException();
  }

  @Override
  protected TLCState getNextStatesAppl(
      Action action, OpApplNode node, ActionItemList rest, Context c, TLCState s0, TLCState s1,
      INextStateFunctor found, CostModel cm) {
    throw new UnsupportedOperationException();
  }

  @Override
  protected TLCState processUnchanged(
      Action action, SemanticNode node, ActionItemList rest, Context c, TLCState s0, TLCState s1,
      INextStateFunctor found, CostModel cm) {
    throw new UnsupportedOperationException();
  }
}
