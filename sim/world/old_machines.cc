#include "sim/world/old_machines.h"

#include <deque>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/effects.h"
#include "core/node_set.h"
#include "sim/observe/fault_counters.h"
#include "sim/world/agenda.h"

namespace distdb::sim {

void OldMachines::Start(Config config, const NodeClock& clock,
                        absl::Span<const Record> disk) {
  const NodeId node = config.self;
  const MachineId id{node, /*is_old=*/true};
  machines_.Configure(id, /*has_log=*/!disk.empty(), config);
  absl::StatusOr<std::unique_ptr<Replica>> replica =
      Replica::Create(config, disk);
  if (!replica.ok()) return;  // Its disk may be damaged.
  run_.Count(FaultName::kOldMachine);
  Running& machine =
      running_.emplace(node, Running{clock, *std::move(replica)}).first->second;
  for (const Record& record : disk) machine.disk[record.token] = record;
  machines_.NoteStart(id, machine.replica->replicator());
  Run(node, {});
  for (const NodeId peer : NodeSet::FirstN(run_.plan.nodes()).Without(node)) {
    channels_.Dial(node, peer);
  }
}

void OldMachines::Step(NodeId node, const Event& event) {
  if (IsUp(node)) Run(node, {event});
}

void OldMachines::Wake(NodeId node) {
  if (!IsUp(node) || run_.now() < running_.at(node).wake_at) return;
  running_.at(node).wake_at = kNever;
  Run(node, {});
}

void OldMachines::Stop(NodeId node) {
  running_.erase(node);
  for (const NodeId peer : channels_.OfOldMachine(node)) {
    channels_.HangUp(node, peer);
  }
}

void OldMachines::Run(NodeId node, std::deque<Event> events) {
  Running& machine = running_.at(node);
  events.emplace_front(
      Tick{run_.now(), machine.clock.Read(run_.now()).wall_now});
  Effects effects;
  for (; !events.empty(); events.pop_front()) {
    effects.Clear();
    machine.replica->Step(events.front(), effects);
    machines_.NoteStep({node, /*is_old=*/true}, machine.replica->replicator());
    for (const Record& record : effects.persist) {
      machine.disk[record.token] = record;
    }
    if (!effects.persist.empty()) {
      events.emplace_back(Persisted{effects.persist.back().token});
    }
    for (const Token token : effects.load) {
      events.emplace_back(Loaded{machine.disk.at(token)});
    }
    for (auto* envelopes : {&effects.send, &effects.send_after_persist}) {
      for (Envelope& envelope : *envelopes) {
        const auto slot = traffic_.messages().Add(std::move(envelope.message));
        traffic_.Send(node, envelope.to & channels_.OfOldMachine(node), slot);
        traffic_.messages().Drop(slot);
      }
    }
  }
  if (effects.next_deadline >= machine.wake_at) return;
  machine.wake_at = effects.next_deadline;
  run_.agenda.Push(machine.wake_at, Agenda::Kind::kOldMachine, node);
}

}  // namespace distdb::sim
