// One step of a replica, and carrying out its effects: the duties of a driver
// as event.h and effects.h state them.

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/message.h"
#include "sim/plan/must_succeed.h"
#include "sim/world/check_handler.h"
#include "sim/world/nodes.h"
#include "sim/world/value_damage.h"

namespace distdb::sim {
namespace {

// Scenarios without Plan::corners keep their steps, so these kinds lack the trait kPromise.
bool BindsOrderedNode(MessageKind kind) {
  using enum MessageKind;
  return kind == kSeal || kind == kAccept || kind == kLeft || kind == kChoice ||
         kind == kSafe;
}

void TellOutputs(RunState& run, NodeId node, Host& host) {
  for (const std::string& state :
       host.decider->states().subspan(host.told_states)) {
    ++host.told_states;
    for (Observer* observer : run.audience.all())
      observer->OnNodeState(run.now(), node, state);
  }
  for (const auto& [slot, value] :
       host.decider->decisions().subspan(host.told_decisions)) {
    ++host.told_decisions;
    for (Observer* observer : run.audience.all())
      observer->OnDecision(run.now(), node, slot, value);
  }
}

}  // namespace

void Nodes::Handle(NodeId node, Host& host, const Event& event) {
  if (++steps_ > run_.plan.events_max) {
    run_.verdict->Report(
        {.property = Property::kHang,
         .at = run_.now(),
         .nodes = NodeSet(),
         .instance = std::nullopt,
         .what = absl::StrCat("the run has not terminated after ",
                              run_.plan.events_max, " events")});
    return;
  }
  if (run_.plan.resume_interval != 0 &&
      steps_ % run_.plan.resume_interval == 0 && !host.replica->IsApplying())
    ResumeAsRecorded(host);
  if (has_effects_) effects_.Clear();
  effects_.discard_before = Token(0);
  stepping_ = node;
  try {
    const ValueDamage::Scope damage(run_, *host.replica);
    host.replica->Step(event, effects_);
  } catch (const ValueLost&) {
    if (!host.repair.MayExit(host.owed.told())) throw;
    stepping_ = kNobody;
    has_effects_ = true;
    return CrashByChance(node, Crash::Kind::kProcess);
  }
  host.repair.NoteStep(host.owed.told(), effects_,
                       host.replica->AwaitsRepair());
  DISTDB_CHECK(effects_.next_deadline >= host.owed.told(),
               "a replica waits for nothing that has passed");
  stepping_ = kNobody;
  has_effects_ = !effects_.empty();
  if (!effects_.delivered.empty() || effects_.restored.has_value() ||
      !effects_.skipped.empty()) {
    order_.Complete(node, effects_);
    if (!host.epoch_config.has_value())
      streams_.Complete(node, *host.replica, effects_);
    run_.last_delivery = run_.now();
  }
  run_.audience.TellStep(run_.now(), node, event, effects_, has_effects_,
                         *host.replica);
  if (host.decider != nullptr) TellOutputs(run_, node, host);
  if (script_.HearsSteps()) {
    script_.HearStep(node, event, effects_, host.disk.records());
    const std::optional<Leadership> known = host.replica->replicator().Leads();
    if (known.has_value() && known->leader == node) {
      script_.HearLeader(node, known->term);
    }
  }
  if (machines_.may_change())
    machines_.NoteStep({node}, host.replica->replicator());
  if (run_.plan.overload.IsOn()) turns_.Charge(node, event, effects_);
  turns_.BeginStep(node);
  CarryOut(node, host);
}

void Nodes::TellClock(NodeId node, NodeId peer) {
  Host& host = HostOf(node);
  Time& next = host.hears_clock_at[peer.value()];
  if (run_.now() < next) return;
  next = run_.now() + kSecond;
  PeerClock clock{peer, WallTimeOf(peer)};
  if (run_.plan.liars.Contains(peer)) {
    constexpr Duration kHour = 3'600 * kSecond;
    constexpr Duration kLies[] = {kHour, -kHour, -kNever.value(), 0};
    const auto turn = static_cast<size_t>(run_.now().value() / kSecond);
    clock.wall_now =
        clock.wall_now + kLies[(turn + peer.value()) % std::size(kLies)];
    clock.log_time = clock.wall_now;
  }
  if (HostOf(peer).replica != nullptr) {
    clock.states = HostOf(peer).replica->Marks();
    clock.log_time = HostOf(peer).replica->LogClock();
  }
  if (run_.plan.liars.Contains(peer)) {
    for (StateMark& state : clock.states) ++state.checksum;
  }
  StepClock(node, clock);
}

void Nodes::StepClock(NodeId node, const PeerClock& clock) {
  Host& host = HostOf(node);
  if (has_effects_) effects_.Clear();
  host.replica->Step(clock, effects_);
  host.owed.Ask(effects_.next_deadline);
  QueueTick(node, host, host.clock.Ask(effects_.next_deadline, run_.now()));
  host.repair.NoteMarks(clock);
  // A real node would now recover as after a lost disk. This one waits on.
  if (std::exchange(effects_.differs, false)) {
    const Replica& replica = *host.replica;
    DISTDB_CHECK(replica.AwaitsRepair(), "no bit flips in a simulated memory");
    const NodeSet up = replica.Voters().Where(
        [&](NodeId voter) { return voter == node || replica.View(voter).up; });
    DISTDB_CHECK(
        host.repair.MayDiscardLog(host.owed.told(), replica.Voters(), up),
        "a node gives up on a repair only if the others can replace its log");
  }
  has_effects_ = !effects_.empty();
  for (Observer* observer : run_.audience.watchers()) {
    observer->OnClock(run_.now(), node, clock, effects_.next_deadline);
  }
}

void Nodes::CarryOut(NodeId node, Host& host) {
  if (effects_.discard_before != Token(0) && run_.plan.disk.discards &&
      host.disk.Discard(effects_.discard_before, effects_.snapshots_before)) {
    run_.Count(FaultName::kLogCut);
  }
  host.owed.Ask(effects_.next_deadline);
  const Time tick_at = host.clock.Ask(effects_.next_deadline, run_.now());
  // Votes that complete no quorum ask for nothing, and free nothing that waits.
  if (!has_effects_ || !effects_.HasRequests()) {
    return QueueTick(node, host, tick_at);
  }
  disk_faults_.HandOver(node, effects_.persist);
  host.disk.Append(effects_.persist);
  host.held.HandOver(effects_.persist);
  for (const Token token : effects_.load) {
    const Duration time = run_.Draw({.decision = Decision::kLoadTime,
                                     .from = node,
                                     .occurrence = host.loads++},
                                    run_.plan.disk.fsync_time);
    run_.agenda.Push(run_.now() + time, Agenda::Kind::kLoad, node, NodeId(),
                     token.value());
  }
  QueueTick(node, host, tick_at);
  for (Envelope& envelope : effects_.send_after_persist) {
    host.held.Add(
        {.to = envelope.to,
         .message = traffic_.messages().Add(std::move(envelope.message))});
  }
  for (Envelope& envelope : effects_.send) {
    const auto slot = traffic_.messages().Add(std::move(envelope.message));
    if (!Send(node, envelope.to, slot)) return;
  }
  for (const Reply& reply : effects_.replies) LeaveReply(node, reply);
  if (ReleaseHeld(node, host)) ScheduleWrite(node);
}

void Nodes::LeaveReply(NodeId node, const Reply& reply) {
  for (Observer* observer : run_.audience.all()) {
    observer->OnReply(run_.now(), node, reply);
  }
  const bool is_full = absl::IsResourceExhausted(reply.status);
  if (is_full) run_.Count(FaultName::kFullShare);
  script_.HearReply(reply);
  if (!clients_.HaveBegun()) return;
  const bool is_done = reply.status.ok() || IsFinalRefusal(reply.status) ||
                       (is_full && IsHeldBack(node)) ||
                       (IsForUnknownTime(reply.status) && !CanKnowTime(node));
  clients_.HearReply(node, reply.request, is_done);
}

// --- Sending ---

bool Nodes::ReleaseHeld(NodeId node, Host& host) {
  while (const std::optional<HeldMessage> held = host.held.Release()) {
    if (!Send(node, held->to, held->message)) return false;
  }
  return true;
}

bool Nodes::Send(NodeId from, NodeSet to, Traffic::Slot slot) {
  to = NodeSet(to.bits() & ~channels_.OfOldMachine(from).bits());
  script_.HearSent(from, traffic_.messages()[slot]);
  const bool crashes = run_.plan.crash.while_sending_per_mille > 0 &&
                       CrashesWhileSending(from, to, slot);
  if (crashes) {
    SendToSome(from, to, slot);
  } else if (HostOf(from).votes != nullptr) {
    SendPaced(from, to, slot);
  } else {
    traffic_.Send(from, to, slot);
  }
  traffic_.messages().Drop(slot);
  if (!crashes) return true;
  run_.Count(FaultName::kCrashWhileSending);
  CrashByChance(from);
  return false;
}

std::unique_ptr<VotePacer> Nodes::NewVotePacer(NodeId node) {
  return std::make_unique<VotePacer>(
      [this, node](NodeSet to, const Message& message) {
        const Traffic::Slot slot = traffic_.messages().Add(Message(message));
        traffic_.Send(node, to, slot);
        traffic_.messages().Drop(slot);
      });
}

void Nodes::SendPaced(NodeId from, NodeSet to, Traffic::Slot slot) {
  Host& host = HostOf(from);
  const Time was_due = host.votes->ReleasesAt();
  host.votes->SetVoters(host.replica->Voters());
  // A copy, since the pacer adds messages to the slab.
  host.votes->Send(to, Message(traffic_.messages()[slot]), run_.now());
  const Time due = host.votes->ReleasesAt();
  if (due != was_due && due != kNever) {
    run_.agenda.Push(due, Agenda::Kind::kHeldVote, from, NodeId(),
                     host.incarnation);
  }
}

bool Nodes::CrashesWhileSending(NodeId from, NodeSet to, Traffic::Slot slot) {
  const MessageKind kind = traffic_.messages()[slot].kind;
  const bool matters = Has(kind, message_traits::kPromise) ||
                       (run_.plan.corners && BindsOrderedNode(kind));
  if (!matters || !MayCrash(from)) return false;
  const NodeId receiver = to.size() == 1 ? *to.begin() : kNobody;
  const About about = run_.Again(
      traffic_.Identify(Decision::kCrashWhileSending, from, receiver, slot));
  return run_.chooser->Chance(about, run_.plan.crash.while_sending_per_mille);
}

void Nodes::SendToSome(NodeId from, NodeSet to, Traffic::Slot slot) {
  for (const NodeId receiver : to) {
    const About about = run_.Again(
        traffic_.Identify(Decision::kReachedBeforeCrash, from, receiver, slot));
    const bool is_reached = run_.chooser->Choose(about, 2) == 0;
    if (is_reached) traffic_.Send(from, NodeSet::Of(receiver), slot);
  }
}

// --- Time ---

bool Nodes::TellTime(NodeId node) {
  Host& host = HostOf(node);
  if (host.replica == nullptr) return false;
  const distdb::Tick tick = host.clock.ReadTurn(run_.now());
  if (!host.owed.IsOwedBefore(tick.now)) return true;
  if (host.owed.IsDue(tick.now)) {
    Tick(node);
    return host.replica != nullptr;
  }
  // Before most of what comes up nothing is due, and nobody needs to look. The
  // replica looks at its timers all the same: this shows one that has forgotten to
  // ask for a Tick.
  host.owed.Give(tick.now);
  tick_ = tick;
  if (has_effects_) effects_.Clear();
  stepping_ = node;
  host.replica->Step(tick_, effects_);
  has_effects_ = !effects_.empty();
  DISTDB_CHECK(!has_effects_ && effects_.next_deadline == host.owed.deadline(),
               "a Tick that is not due only tells the time");
  stepping_ = kNobody;
  return true;
}

void Nodes::Tick(NodeId node) {
  Host& host = HostOf(node);
  const distdb::Tick tick = host.clock.BeginTurn(run_.now());
  host.owed.Give(tick.now);
  Handle(node, host, tick);
}

void Nodes::QueueTick(NodeId node, Host& host, Time at) {
  if (at == kNever) return;
  run_.agenda.Push(at, Agenda::Kind::kTick, node, NodeId(), host.incarnation);
}

}  // namespace distdb::sim
