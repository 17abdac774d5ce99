#include "sim/checkers/ordered/ordered_window.h"

#include <algorithm>
#include <utility>

#include "core/ordered/limits.h"
#include "core/replica.h"

namespace distdb::sim {

void OrderedWindow::OnState(Time at, NodeId node, const Event&, const Effects&,
                            const Replica& replica) {
  const ordered::Inspector engine(replica.replicator());
  const auto fail = [&](const char* what) {
    Defer(Property::kInitialLogBound, at, node, what);
  };
  const ordered::Index before =
      std::exchange(committed_, std::max(committed_, engine.decided()));
  durable_[node.value()] =
      std::max(durable_[node.value()], engine.durable_commit());
  if (ordered::CounterOf(engine.view()) > replica.config().ordered.views)
    fail("advances beyond the last view of its configuration");

  const ordered::Quorums quorums = engine.notary().quorums;
  const ordered::Index window =
      ordered::Protocol2Window(replica.config(), quorums);
  const ordered::Beginning& initial = engine.begun();
  if (ordered::CounterOf(initial.view) > 1 &&
      initial.place.index > before + window)
    fail(
        "installs a view whose initial log ends more than a window past every "
        "commit index");
  if (initial.place.index > engine.decided() + window &&
      engine.chain().Has(initial.place))
    fail("starts a view with more than a window of uncommitted entries");

  const ordered::Index accepted = engine.accepted_index();
  if (!engine.CanVote() ||
      accepted <= std::max({committed_, initial.place.index,
                            engine.configuration_index() + window}))
    return;
  const NodeSet near = quorums.voters.Where([&](NodeId voter) {
    return durable_[voter.value()] + window >= accepted ||
           !population().honest.Contains(voter);
  });
  if (near.size() <= 2 * quorums.faults)
    fail("accepts more than a window past the stable commit index");
}

}  // namespace distdb::sim
