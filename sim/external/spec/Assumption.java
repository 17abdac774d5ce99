package distdb.spec;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import tla2sany.semantic.AssumeNode;
import tla2sany.semantic.ExprNode;
import tla2sany.semantic.InstanceNode;
import tla2sany.semantic.Instances;
import tla2sany.semantic.LevelNode;
import tla2sany.semantic.ModuleNode;
import tlc2.tool.TLCState;

/** An ASSUME, with the instances that lead to its module, the outermost first. */
record Assumption(ExprNode node, List<InstanceNode> instances) {
  /** Those of a module and of all that it extends or instantiates, except in a LET. */
  static List<Assumption> of(ModuleNode module) {
    var all = new ArrayList<Assumption>();
    for (LevelNode each : Arrays.stream(module.getTopLevel()).distinct().toList()) {
      if (each instanceof AssumeNode assume && !assume.getIsAxiom()) {
        all.add(new Assumption(assume.getAssume(), new ArrayList<>()));
      } else if (each instanceof InstanceNode instance) {
        for (Assumption inner : of(instance.getModule())) {
          inner.instances.addFirst(instance);
          all.add(inner);
        }
      }
    }
    return all;
  }

  boolean hasParameters() {
    return instances.stream().anyMatch(Instances::hasParameters);
  }

  /** Throws TLC's exceptions. */
  boolean holds(Evaluator evaluator) {
    var formula = new Formula(evaluator, node);
    for (InstanceNode instance : instances) {
      formula = formula.substitute(Instances.substitutions(instance));
    }
    return formula.holds(TLCState.Empty, TLCState.Empty);
  }
}
