// The world where members change: commands reach nodes, machines start and end, and channels
// follow the lists.

#include <memory>
#include <optional>
#include <utility>

#include "sim/world/epoch_operator.h"
#include "sim/world/world.h"

namespace distdb::sim {

void World::BeginEpochs() {
  epochs_ = std::make_unique<EpochOperator>(EpochWorld{
      .run = &run_,
      .nodes = &nodes_,
      .channels = &channels_,
      .traffic = &traffic_,
      .liars = &liars_,
      .clients = &clients_,
      .start = [this](NodeId node) { StartIfDown(node); },
      .partition = [this](const Partition& cut) { SetPartition(cut); }});
}

bool World::MayStart(NodeId node) {
  if (epochs_ != nullptr) return epochs_->hosts().Open(node);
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
  const NodeSet connected =
      NodeSet::FirstN(run_.plan.nodes()).Where([&](NodeId peer) {
        return channels_.Of(node, peer) != 0 && !EndOf(node, peer).is_old;
      });
  const std::optional<ChangeMembers> change =
      operator_.Ask(command, *replica(node), connected);
  if (change.has_value()) nodes_.StepNow(node, *change);
}

void World::Step(MachineId id, const Event& event) {
  if (id.is_old) return old_machines_.Step(id.node, event);
  nodes_.Step(id.node, event);
}

std::optional<std::pair<MachineId, MachineId>> World::Handshake(NodeId a,
                                                                NodeId b) {
  std::optional<std::pair<MachineId, MachineId>> found;
  for (const MachineId x : {MachineId{a, true}, MachineId{a, false}}) {
    for (const MachineId y : {MachineId{b, true}, MachineId{b, false}}) {
      if (!IsUp(x) || !IsUp(y)) continue;
      if (!machines_.may_change() || machines_.AreLinked(x, y)) {
        found = {x, y};
      } else {
        // A removed machine misses the rejection and runs on: the harder case.
        if (x.is_old && !traffic_.IsCut(b, a)) machines_.Refuse(x, y);
        if (y.is_old && !traffic_.IsCut(a, b)) machines_.Refuse(y, x);
      }
    }
  }
  return found;
}

bool World::Divert(NodeId to, NodeId from) {
  const MachineId receiver = EndOf(to, from);
  if (!IsUp(receiver) || machines_.tracker(receiver).IsReplaced(from)) {
    return true;
  }
  machines_.NoteDelivery(EndOf(from, to), receiver);
  if (!receiver.is_old) return false;
  // Without the clocks of others, it would begin a log by its own.
  old_machines_.Step(to, PeerClock{from, nodes_.WallTimeOf(from)});
  old_machines_.Step(to, received_);
  return true;
}

void World::Relink(MachineId id) {
  if (!IsUp(id) || !machines_.Relink(id)) return;
  const NodeId node = id.node;
  if (!machines_.tracker(id).status().ok()) {
    // The process exits. Somebody may start it again.
    if (id.is_old) return old_machines_.Stop(node);
    return nodes_.Apply(Crash{.node = node, .kind = Crash::Kind::kProcess});
  }
  for (const NodeId peer : NodeSet::FirstN(run_.plan.nodes()).Without(node)) {
    const MachineId here = EndOf(node, peer);
    const MachineId there = EndOf(peer, node);
    if (!machines_.AreLinked(here, there) && channels_.HangUp(node, peer)) {
      Step(here, PeerDown{peer});
    }
    if (!Handshake(node, peer).has_value()) continue;
    if (channels_.IsOpen(node, peer)) {
      machines_.Announce(here, there);
    } else {
      channels_.Dial(node, peer);
    }
  }
}

}  // namespace distdb::sim
