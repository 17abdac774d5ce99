#include "sim/world/old_machines.h"

#include <deque>
#include <memory>
#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/base/node_set.h"
#include "core/effects.h"
#include "sim/observe/fault_counters.h"
#include "sim/world/agenda.h"

namespace distdb::sim {

void OldMachines::Start(Config config, const NodeClock& clock,
                        absl::Span<const Record> disk, uint32_t tamper_seed) {
  const NodeId node = config.self;
  const MachineId id{node, /*is_old=*/true};
  machines_.Configure(id, /*has_log=*/!disk.empty(), config);
  std::unique_ptr<Intruder> intruder;
  if (tamper_seed != 0) {
    intruder = std::make_unique<Intruder>(run_.plan, tamper_seed, &run_.faults,
                                          config);
    machines_.Compromise(id);
  }
  absl::StatusOr<std::unique_ptr<Replica>> replica =
      Replica::Create(config, disk);
  if (!replica.ok()) return;  // Its disk may be damaged.
  run_.Count(FaultName::kOldMachine);
  if (intruder != nullptr) run_.Count(FaultName::kIntruder);
  Running& machine = running_
                         .emplace(node, Running{clock, std::move(intruder),
                                                *std::move(replica)})
                         .first->second;
  for (const Record& record : disk) machine.disk[record.token] = record;
  machines_.NoteStart(id, machine.replica->replicator());
  Run(node, {});
  for (const NodeId peer : NodeSet::FirstN(run_.plan.nodes()).Without(node)) {
    channels_.Dial(node, peer);
  }
}

void OldMachines::Step(NodeId node, const Event& event) {
  if (!IsUp(node)) return;
  Intruder* const intruder = running_.at(node).intruder.get();
  const Receive* const received = std::get_if<Receive>(&event);
  if (intruder != nullptr && received != nullptr) {
    const Tamperer::Reaction reaction = intruder->tamperer().Receive(
        run_.now(), node, received->from, received->message);
    for (const Message& lie : reaction.messages)
      Transmit(node, reaction.to, lie, /*is_lie=*/true);
    if (reaction.is_ignored) return;
  }
  Run(node, {event});
}

void OldMachines::Send(NodeId node, Envelope envelope) {
  Intruder* const intruder = running_.at(node).intruder.get();
  if (intruder == nullptr) {
    return Transmit(node, envelope.to, std::move(envelope.message),
                    /*is_lie=*/false);
  }
  for (const NodeId to : (envelope.to & channels_.OfOldMachine(node))) {
    for (const Message& sent :
         intruder->tamperer().Send(node, to, envelope.message)) {
      const bool is_lie = sent != envelope.message;
      for (Observer* observer : run_.audience.watchers()) {
        if (is_lie) observer->OnTampered(envelope.message, sent);
      }
      Transmit(node, NodeSet::Of(to), sent, is_lie);
    }
  }
}

void OldMachines::Transmit(NodeId node, NodeSet to, Message message,
                           bool is_lie) {
  const auto slot = traffic_.messages().Add(std::move(message));
  traffic_.Send(node, to & channels_.OfOldMachine(node), slot, is_lie);
  traffic_.messages().Drop(slot);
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
      for (Envelope& envelope : *envelopes) Send(node, std::move(envelope));
    }
  }
  if (effects.next_deadline >= machine.wake_at) return;
  machine.wake_at = effects.next_deadline;
  run_.agenda.Push(machine.wake_at, Agenda::Kind::kOldMachine, node);
}

}  // namespace distdb::sim
