#include "core/replica/health.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <vector>

#include "core/modes.h"
#include "core/protocol/fault.h"
#include "core/replicator.h"
#include "core/transfer/server.h"
#include "core/transfer/transfer.h"
#include "core/transfer/vote_recovery.h"

namespace distdb {
namespace {

// Where too many have lost their data, too few are left to prove what there was. A
// liar may do the same to a new cluster, until its first write.
bool HasNothingOfWhatIsTold(const Replica& replica) {
  const NodeSet all = replica.Members();
  for (const NodeId origin : all) {
    if (replica.Watermark(origin) > Seq(0)) return false;
  }
  for (const NodeId peer : all.Without(replica.config().self)) {
    for (const Seq told : replica.View(peer).latest) {
      if (told > Seq(0)) return true;
    }
  }
  return false;
}

// Whether the peer has to get more than the streams bring.
bool LacksData(const Replica& replica, NodeId peer, Time now) {
  if (!replica.replicator().Counts(peer)) return true;
  const std::vector<Seq> told = replica.View(peer).latest;
  if (!replica.replicator().MaySkip() || told.empty()) return false;
  const bool asks = replica.transfer_server().IsServing(peer, now);
  for (const NodeId origin : replica.Members()) {
    const Seq last = told[origin.value()];
    if (last >= replica.Watermark(origin)) continue;
    // The streams bring it all that is kept here.
    const KeptPayload next =
        replica.replicator().Kept({replica.config().epoch, origin, last + 1});
    if (asks || next.token == Token(0)) return true;
  }
  return false;
}

bool HasLied(const Replica& replica, NodeId node) {
  return std::any_of(
      std::begin(kAllFaultKinds), std::end(kAllFaultKinds),
      [&](FaultKind kind) { return replica.evidence().Count(node, kind) > 0; });
}

}  // namespace

NodeSet Health::Failed() const {
  const NodeSet down(members.bits() & ~up.bits());
  return members & (down | silent | full | hung | lacking | lying);
}

int Health::MayFail() const {
  return std::max(faults_max - Failed().size(), 0);
}

Health HealthOf(const Replica& replica, NodeSet up, Time now) {
  const Config& config = replica.config();
  const int voters = replica.Voters().size();
  Health health{.members = replica.Voters(),
                .faults_max = RowOf(config.mode).faults_max(voters),
                .needed = NodesNeeded(replica, up),
                .up = up};
  for (const NodeId node : replica.Members()) {
    if (HasLied(replica, node)) health.lying.Insert(node);
    const bool lacks = node == config.self
                           ? !HasItsData(replica) ||
                                 !replica.transfer().IsWhole() ||
                                 replica.transfer().progress().has_value()
                           : LacksData(replica, node, now);
    if (up.Contains(node) && lacks) health.lacking.Insert(node);
  }
  return health;
}

std::optional<Leadership> LeadershipOf(const Replica& replica) {
  std::optional<Leadership> leads = replica.replicator().Leads();
  const Config& config = replica.config();
  if (config.mode == Mode::kOrdered &&
      !replica.Members().Contains(config.self)) {
    leads->leader.reset();
  }
  return leads;
}

int NodesNeeded(const Replica& replica, NodeSet up) {
  const Config& config = replica.config();
  const std::optional<Leadership> leads = replica.replicator().Leads();
  // Nobody elects a leader with it, but where all are as new (raft/election.h).
  const bool is_new = leads.has_value() && !leads->leader.has_value() &&
                      !replica.replicator().Counts(config.self);
  const int voters = replica.Voters().size();
  if (is_new) return voters;
  int needed = RowOf(config.mode).nodes_needed(voters);
  if (!leads.has_value())
    return std::max(needed, replica.recall().NodesNeeded(replica.replicator()));
  if (leads->leader.has_value()) return needed;
  // Some that are up may be no help to elect one.
  for (const NodeId peer : up.Without(config.self)) {
    if (!replica.replicator().Counts(peer)) ++needed;
  }
  return needed;
}

NodeSet AwaitedForVoteRecovery(const Replica& replica, NodeSet up) {
  const int needed = replica.recall().NodesNeeded(replica.replicator());
  up.Insert(replica.config().self);
  if (needed <= up.size() ||
      needed <=
          RowOf(replica.config().mode).nodes_needed(replica.Voters().size()))
    return NodeSet();
  return replica.Voters().Where(
      [up](NodeId node) { return !up.Contains(node); });
}

bool HasItsData(const Replica& replica) {
  return HasAllProvenData(replica) && !HasNothingOfWhatIsTold(replica);
}

bool HasAllProvenData(const Replica& replica) {
  // Its own undelivered writes do not count: a lone survivor can never deliver them.
  return replica.transfer().DoubtsOfTold().empty() &&
         !replica.transfer().HasYetToBegin() && replica.HasReachedStart() &&
         !replica.recall().MayLackAll() &&
         replica.replicator().Counts(replica.config().self);
}

}  // namespace distdb
