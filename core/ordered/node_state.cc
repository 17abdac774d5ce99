#include "core/ordered/node_state.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <utility>

#include "core/ordered/legacy.h"
#include "core/protocol/fault.h"

namespace distdb::ordered {

bool NodeState::ConfigurationEndsAt(Index index) const {
  return (configuration.pending().has_value() &&
          index == configuration.pending_index()) ||
         (index > log.applied_index() &&
          log.entries().At(index).ListsMembers());
}

Index NodeState::Window() const {
  return legacy::HasUnboundedTail(configuration)
             ? UncommittedEntriesMax(config, quorums())
             : Protocol2Window(config, quorums());
}

Index NodeState::WindowOf(NodeId origin) const {
  if (!configuration.members().Serves(origin)) return 1;
  // The windows of all nodes together stay well below the uncommitted limit.
  const auto nodes = static_cast<Index>(others().size()) + 1;
  return std::max<Index>(Window() / (2 * nodes), 1);
}

Duration NodeState::CatchUpInterval() const {
  const bool is_committed = KnownCommitIndex() > log.commit_index();
  return is_committed ? RetryIntervalFor(TypicalVoter()) : RetryInterval();
}

NodeId NodeState::TypicalVoter() const {
  std::array<std::pair<Duration, NodeId>, kNodesMax> trips;
  auto end = trips.begin();
  for (const NodeId voter : quorums().voters) {
    *end++ = {peers.WayTo(voter).round_trip(), voter};
  }
  const auto typical = trips.begin() + quorums().faults;
  std::nth_element(trips.begin(), typical, end, std::greater<>());
  return typical->second;
}

Index NodeState::KnownCommitIndex() const {
  std::array<Index, kNodesMax> reported;
  auto end = reported.begin();
  for (const NodeId voter : OtherVoters()) *end++ = peers.CommitIndexOf(voter);
  const auto known = reported.begin() + quorums().faults;
  if (known >= end) return log.commit_index();
  std::nth_element(reported.begin(), known, end, std::greater<>());
  return std::max(log.commit_index(), *known);
}

Index NodeState::StableIndex() const {
  std::array<Index, kNodesMax> recorded;
  auto end = recorded.begin();
  for (const NodeId voter : quorums().voters) {
    *end++ =
        voter == self() ? wal.durable_commit() : peers.RecordedIndexOf(voter);
  }
  const auto stable = recorded.begin() + ptrdiff_t{2} * quorums().faults;
  std::nth_element(recorded.begin(), stable, end, std::greater<>());
  return std::max(*stable, configuration.first_view().place.index);
}

void NodeState::ReportMalformed(NodeId sender, Effects& effects) const {
  effects.faults.push_back({.node = sender,
                            .kind = FaultKind::kMalformedPayload,
                            .instance = {config.epoch, sender, Seq(view())}});
}

void NodeState::ReportForgery(NodeId sender, Effects& effects) const {
  effects.faults.push_back({.node = sender,
                            .kind = FaultKind::kForgedWrite,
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
