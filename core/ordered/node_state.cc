#include "core/ordered/node_state.h"

#include "core/fault.h"

namespace distdb::ordered {

bool NodeState::ConfigurationEndsAt(Index index) const {
  return (configuration.pending().has_value() &&
          index == configuration.pending_index()) ||
         (index > log.applied_index() &&
          log.entries().At(index).ListsMembers());
}

void NodeState::ReportMalformed(NodeId sender, Effects& effects) const {
  effects.faults.push_back({.node = sender,
                            .kind = FaultKind::kMalformedPayload,
                            .instance = {config.epoch, sender, Seq(view())}});
}

void NodeState::ReportEquivocation(const TwoLogs& logs,
                                   Effects& effects) const {
  const NodeId signer = quorums().LeaderOf(logs.view);
  effects.faults.push_back({.node = signer,
                            .kind = FaultKind::kConflictingSend,
                            .instance = {config.epoch, signer, Seq(logs.index)},
                            .first = logs.first,
                            .second = logs.second});
}

}  // namespace distdb::ordered
