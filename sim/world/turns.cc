#include "sim/world/turns.h"

#include <algorithm>
#include <variant>

#include "sim/plan/action.h"
#include "sim/plan/overload.h"
#include "sim/world/message_size.h"

namespace distdb::sim {
namespace {

bool NodesMayWait(const Plan& plan) {
  const auto is_slow = [](Duration step_time) { return step_time > 0; };
  const auto is_pause = [](const Action& action) {
    return std::holds_alternative<Pause>(action.body);
  };
  return plan.network.by_priority || plan.overload.IsOn() ||
         std::any_of(plan.step_time.begin(), plan.step_time.end(), is_slow) ||
         std::any_of(plan.actions.begin(), plan.actions.end(), is_pause);
}

}  // namespace

Turns::Turns(RunState* run, const Traffic* traffic)
    : run_(*run),
      traffic_(*traffic),
      may_wait_(NodesMayWait(run->plan)),
      lines_(static_cast<size_t>(run->plan.nodes())) {}

NodeId Turns::HandlerOf(const Agenda::Entry& entry) const {
  using Kind = Agenda::Kind;
  switch (entry.kind) {
    case Kind::kArrival:
      return traffic_.ReceiverAt(entry.number);
    case Kind::kAction: {
      const ActionBody& body = run_.plan.actions[entry.number].body;
      if (const auto* heir = std::get_if<HandOver>(&body)) return heir->asked;
      if (const auto* request = std::get_if<FreeSpace>(&body))
        return request->node;
      const Ask* ask = std::get_if<Ask>(&body);
      return ask == nullptr ? kNobody : ask->node;
    }
    case Kind::kConnect:
      // An end that cannot take the call makes the other wait, too.
      return lines_[entry.other.value()].IsStopped() ? entry.other : entry.node;
    case Kind::kTick:
    case Kind::kWrite:
    case Kind::kBeginFsync:
    case Kind::kCompleteFsync:
    case Kind::kHeldVote:
    case Kind::kLoad:
    case Kind::kDisconnect:
    case Kind::kRequest:
    case Kind::kCommand:
    case Kind::kRelink:
    case Kind::kEtcdService:
    case Kind::kTransitNews:
    case Kind::kOfferedWrite:
    case Kind::kAdmit:
    case Kind::kCallback:
      return entry.node;
    case Kind::kCrash:
    case Kind::kOldMachine:
    case Kind::kRestart:
    case Kind::kLie:
    case Kind::kWakeLiars:
    case Kind::kHeal:
    case Kind::kClient:
    case Kind::kLook:
    case Kind::kPings:
    case Kind::kTurn:
    case Kind::kTransit:
    case Kind::kOperator:
    case Kind::kEtcdClient:
    case Kind::kUplink:
    case Kind::kOffer:
      return kNobody;
  }
  return kNobody;
}

bool Turns::MakeWait(const Agenda::Entry& entry) {
  const NodeId handler = HandlerOf(entry);
  if (handler == kNobody) return false;
  Line& line = lines_[handler.value()];
  if (!line.IsStopped() && line.waiting.empty()) return false;
  if (!line.paused) run_.Count(FaultName::kSlowStep);
  line.waiting.push_back(entry);
  return true;
}

void Turns::PutFirst(uint64_t place) {
  lines_[traffic_.ReceiverAt(place).value()].waiting.push_front(
      {.kind = Agenda::Kind::kArrival, .number = static_cast<uint32_t>(place)});
}

std::optional<Agenda::Entry> Turns::Next(NodeId node) {
  Line& line = lines_[node.value()];
  while (!line.waiting.empty() && !line.IsStopped() &&
         !run_.verdict->violation()) {
    const Agenda::Entry entry = line.waiting.front();
    line.waiting.pop_front();
    // A channel has two ends: the other one may be stopped now.
    if (HandlerOf(entry) == node || !MakeWait(entry)) return entry;
  }
  return std::nullopt;
}

void Turns::MakeBusy(NodeId node, Duration time) {
  bool& busy = lines_[node.value()].busy;
  if (busy || time <= 0) return;
  busy = true;
  run_.agenda.Push(run_.now() + time, Agenda::Kind::kTurn, node);
}

void Turns::Charge(NodeId node, const Event& event, const Effects& effects) {
  const Receive* const receive = std::get_if<Receive>(&event);
  size_t bytes = receive == nullptr ? 0 : MessageSize(receive->message);
  for (const Proposal& proposal : effects.proposed)
    bytes += proposal.payload.size();
  MakeBusy(node, std::min(kStepTimeMax, static_cast<Duration>(bytes) *
                                            run_.plan.overload.loop_byte_time));
}

void Turns::GoOn(NodeId node) {
  if (IsBusy(node)) return;
  run_.agenda.Push(run_.now(), Agenda::Kind::kTurn, node);
}

}  // namespace distdb::sim
