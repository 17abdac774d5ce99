// The world where members change: commands reach nodes, machines start and end, and channels
// follow the lists.

#include <optional>
#include <utility>

#include "sim/world/world.h"

namespace distdb::sim {

bool World::MayStart(NodeId node) {
  if (!machines_.may_change() || machines_.MayStart(node)) return true;
  without_files_.Insert(node);
  return false;
}

void World::GoOnWithChanges() {
  const NodeSet up = run_.plan.Replicas().Where(
      [&](NodeId node) { return nodes_.IsUp(node); });
  for (const NodeId node : operator_.GoOn(up)) {
    if (machines_.IsNew(node)) continue;
    nodes_.Apply(LoseDisk{node, LoseDisk::How::kNewMachine});
    without_files_.Insert(node);
  }
  for (const NodeId node : std::exchange(without_files_, NodeSet())) {
    StartIfDown(node);
  }
}

void World::Command(NodeId node, uint32_t command) {
  if (!nodes_.TellTime(node)) return;
  const std::optional<ChangeMembers> change =
      operator_.Ask(command, *replica(node)->replicator().LastMembers());
  if (change.has_value()) nodes_.StepNow(node, *change);
}

void World::TellList(NodeId node, NodeId peer) {
  if (replica(peer) == nullptr) return;
  machines_.HearOfList(node, peer,
                       *replica(peer)->replicator().AppliedMembers());
}

void World::Relink(NodeId node) {
  if (replica(node) == nullptr) return;
  if (machines_.HasGone(node, replica(node)->replicator())) {
    // Its process ends. Somebody may start it again.
    return nodes_.Apply(Crash{.node = node, .kind = Crash::Kind::kProcess});
  }
  machines_.Learn(node, replica(node)->replicator());
  for (const NodeId peer : NodeSet::FirstN(run_.plan.nodes()).Without(node)) {
    if (!machines_.AreLinked(node, peer)) {
      if (channels_.HangUp(node, peer)) nodes_.Step(node, PeerDown{peer});
    } else if (nodes_.IsUp(peer) && !channels_.IsOpen(node, peer)) {
      channels_.Dial(node, peer);
    } else if (replica(peer) != nullptr) {
      TellList(peer, node);
    }
  }
}

}  // namespace distdb::sim
