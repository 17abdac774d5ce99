#include "sim/adversary/ordered/traitors.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "core/consensus/messages.h"
#include "core/ordered/proofs.h"
#include "core/protocol/next_members.h"
#include "sim/adversary/ordered/forged_configuration.h"
#include "sim/adversary/ordered/illicit_writes.h"
#include "sim/plan/changes.h"

namespace distdb::sim {
namespace {

// Two faces may outbid each other's sessions for ever. They slow down after a while. Else they
// would use up the events of a run whose clients wait for a time-out.
Duration PauseBefore(const Message& message) {
  constexpr uint32_t kQuickOnes = 1'000;
  if (message.kind != MessageKind::kPropose) return 0;
  const uint32_t life = ReadNumbers<sequence::Propose>(message.digest).life;
  return (std::max(life, kQuickOnes) - kQuickOnes) * (100 * kMicrosecond);
}

bool ProposesConfiguration(const Message& message) {
  return message.kind == MessageKind::kPropose &&
         message.instance.seq == Seq(0) &&
         ReadNumbers<sequence::Propose>(message.digest).life == 0;
}

}  // namespace

Traitors::Traitors(Stage* stage)
    : stage_(*stage),
      rounds_(stage->plan().attack != Attack::kNone ||
                      stage->Chance({.decision = Decision::kKeepsTricks},
                                    stage->plan().corners ? 250 : 0)
                  ? 1
                  : kRounds),
      tricks_(stage, 0) {
  const AdversarySet& has = stage_.plan().adversaries;
  const bool has_two_faces =
      stage_.plan().attack == Attack::kNone &&
      (has.Has(AdversaryName::kEquivocation) || has.Has(AdversaryName::kTwins));
  for (const NodeId liar : stage_.plan().liars) {
    Traitor& traitor = traitors_
                           .try_emplace(liar, stage_.digester(),
                                        SignerOfLiar(stage_.plan(), liar))
                           .first->second;
    traitor.faces.emplace_back(stage_, liar, &traitor.signer);
    if (has_two_faces)
      traitor.faces.emplace_back(stage_, liar, &traitor.signer);
    if (stage_.plan().attack == Attack::kPatient) {
      traitor.pattern.emplace(
          stage_.plan(), traitor.faces.front().replica(),
          stage_.Choose({.decision = Decision::kPattern, .from = liar},
                        UINT32_MAX));
    }
  }
}

void Traitors::Begin(Time now) {
  if (std::exchange(has_begun_, true)) return;
  SetClocks(now);
  for (auto& [liar, traitor] : traitors_) {
    // Without the clocks of others it would not begin a log.
    for (Puppet& face : traitor.faces) face.ShiftClocks(now, 0);
    for (const NodeId other : stage_.plan().liars.Without(liar)) {
      StepAll(now, liar, PeerUp{other});
    }
  }
}

void Traitors::SetClocks(Time now) {
  for (auto& [liar, traitor] : traitors_) {
    for (Puppet& face : traitor.faces) {
      face.StopClocks(tricks_.Has(Trick::kStopsClock) ? now : kNever);
    }
  }
}

Time Traitors::RoundEnds() const {
  if (round_ + 1 >= rounds_) return kNever;
  const Duration length = stage_.plan().heal_at.value() / Duration{kRounds};
  return Time(length * static_cast<Duration>(round_ + 1));
}

Time Traitors::wake_at() const {
  Time next = RoundEnds();
  for (const auto& [liar, traitor] : traitors_) {
    for (const Puppet& face : traitor.faces) {
      next = std::min(next, face.deadline());
    }
    if (traitor.pattern.has_value())
      next = std::min(next, traitor.pattern->deadline());
  }
  return next;
}

void Traitors::HandleWake(Time now) {
  Begin(now);
  while (now >= RoundEnds()) {
    tricks_ = Tricks(&stage_, ++round_);
    SetClocks(now);
  }
  for (auto& [liar, traitor] : traitors_) {
    for (Puppet& face : traitor.faces) face.Wake(now);
    if (traitor.pattern.has_value())
      Play(now, liar, traitor.pattern->Wake(now));
  }
  Pass(now);
}

void Traitors::WriteIllicitly(NodeId liar) {
  constexpr uint64_t kForms = 80;
  const Traitor& traitor = traitors_.at(liar);
  const Replica& replica = traitor.faces.front().replica();
  const About about{.decision = Decision::kIllicitWrite,
                    .occurrence = illicit_writes_++};
  const uint64_t answer = stage_.Choose(about, 16 * kForms);
  if (answer < (16 - stage_.Hardness(AdversaryName::kForgery)) * kForms) return;
  stage_.Count(FaultName::kForgery);
  for (const Message& message : IllicitWrite(replica, answer)) {
    for (const NodeId to : traitor.channels) Say(liar, to, message);
  }
}

void Traitors::HandleTurn(Time now, NodeId liar) {
  Begin(now);
  WriteIllicitly(liar);
  ++requests_;
  size_t number = 0;
  for (Puppet& face : traitors_.at(liar).faces) {
    face.Write(now, number++, requests_);
    if (const auto list = tricks_.ForgeList(face.replica()))
      face.Step(now, *list);
    ForgePromotion(liar, stage_.plan().Replicas(), face);
  }
  Pass(now);
}

// A promotion is the one configuration that needs no signature of the operator.
void Traitors::ForgePromotion(NodeId liar, NodeSet to, const Puppet& face) {
  const Plan& plan = stage_.plan();
  const Members& last = *face.replica().replicator().LastMembers();
  const bool forges = plan.tampers || last.listeners.Contains(liar);
  if (!plan.corners || !forges || last.number == 0) return;
  const uint64_t seed = stage_.Choose(
      stage_.Again({.decision = Decision::kForgedPromotion, .from = liar}),
      UINT32_MAX);
  if (seed == 0) return;
  Dice dice(seed);
  stage_.Count(FaultName::kForgery);
  const Members next =
      ForgeConfiguration(ListWithVoter(last, liar), plan.nodes(), dice);
  const Traitor& traitor = traitors_.at(liar);
  std::string entry = WriteMembers(next);
  ordered::AppendSignature(
      entry, traitor.signer.Sign(OperatorsText(plan.config.epoch, entry)));
  const Message proposal =
      Tell(sequence::Propose{.term = static_cast<uint32_t>(
                                 face.replica().replicator().Leads()->term)},
           stage_.IdOf(next.changed, Seq(0)), Payload(std::move(entry)));
  for (const NodeId peer : (to & traitor.channels)) Say(liar, peer, proposal);
}

void Traitors::HandleMessage(Time now, NodeId liar, NodeId from,
                             const Message& message) {
  if (!stage_.plan().Replicas().Contains(from)) return;
  Begin(now);
  if (std::optional<Pattern>& pattern = traitors_.at(liar).pattern)
    Play(now, liar, pattern->Hear(now, from, message));
  if (const auto answer = tricks_.Flatter(liar, from, message)) {
    Say(liar, from, *answer);
  }
  for (const Message& entry : tricks_.HandOutFalseLog(message)) {
    Say(liar, from, entry);
  }
  if (message.kind == MessageKind::kLook) WriteIllicitly(liar);
  const std::optional<Message> heard = tricks_.Hear(message);
  if (!heard.has_value()) return;
  const bool is_write = message.kind == MessageKind::kPropose;
  // So the logs of two faces differ as soon as both sides write.
  const bool is_for_one = tricks_.Has(Trick::kDeafFaces) ||
                          (is_write && tricks_.Has(Trick::kTwoFaces));
  std::deque<Puppet>& faces = traitors_.at(liar).faces;
  for (size_t i = 0; i < faces.size(); ++i) {
    if (is_for_one && i != tricks_.FaceFor(from)) continue;
    const bool orders =
        is_write && faces[i].replica().replicator().Leads()->leader == liar;
    if (orders && tricks_.ResumesClock(now)) faces[i].StopClocks(kNever);
    if (orders && tricks_.ShiftsClock(now)) {
      stage_.Count(FaultName::kFalseClock);
      faces[i].ShiftClocks(now, 4 * kSecond);
    }
    faces[i].Step(now, Receive{from, *heard});
  }
  Pass(now);
}

void Traitors::HandlePeerUp(Time now, NodeId liar, NodeId peer) {
  if (!stage_.plan().Replicas().Contains(peer)) return;
  Begin(now);
  traitors_.at(liar).channels.Insert(peer);
  StepAll(now, liar, PeerUp{peer});
  Pass(now);
}

void Traitors::HandlePeerDown(Time now, NodeId liar, NodeId peer) {
  NodeSet& channels = traitors_.at(liar).channels;
  if (!channels.Contains(peer)) return;
  channels.Erase(peer);
  StepAll(now, liar, PeerDown{peer});
  Pass(now);
}

void Traitors::Play(Time now, NodeId liar, const std::vector<Envelope>& moves) {
  for (const auto& [receivers, message] : moves) {
    for (const NodeId to : (receivers & traitors_.at(liar).channels))
      Say(liar, to, message);
    if (message.kind != MessageKind::kPropose) continue;
    // A replica takes a proposal from any peer.
    for (const NodeId to : (receivers & stage_.plan().liars))
      StepAll(now, to, Receive{*stage_.plan().Replicas().begin(), message});
  }
}

void Traitors::StepAll(Time now, NodeId liar, const Event& event) {
  for (Puppet& face : traitors_.at(liar).faces) face.Step(now, event);
}

void Traitors::Pass(Time now) {
  for (bool has_said = true; std::exchange(has_said, false);) {
    for (auto& [liar, traitor] : traitors_) {
      for (size_t face = 0; face < traitor.faces.size(); ++face) {
        for (const Envelope& envelope : traitor.faces[face].TakeSaid()) {
          has_said = true;
          Pass(now, liar, face, envelope);
        }
      }
    }
  }
}

void Traitors::Pass(Time now, NodeId liar, size_t face,
                    const Envelope& envelope) {
  Traitor& traitor = traitors_.at(liar);
  if (ProposesConfiguration(envelope.message))
    ForgePromotion(liar, envelope.to, traitor.faces[face]);
  for (const NodeId to : envelope.to) {
    if (const auto other = traitors_.find(to); other != traitors_.end()) {
      other->second.faces[face].Step(now, Receive{liar, envelope.message});
      continue;
    }
    if (!traitor.channels.Contains(to) || tricks_.FaceFor(to) != face) continue;
    if (traitor.pattern.has_value()) {
      Message message = envelope.message;
      const Duration delay = traitor.pattern->Alter(to, message);
      stage_.SayAfter(delay, liar, to, message, &envelope.message);
      continue;
    }
    if (face == 1) stage_.Count(FaultName::kTwins);
    for (const Message& message :
         tricks_.Say(traitor.faces[face].replica(), to, envelope.message)) {
      Say(liar, to, message, &envelope.message);
    }
  }
}

void Traitors::Say(NodeId liar, NodeId to, const Message& message,
                   const Message* original) {
  stage_.SayAfter(tricks_.Delay() + PauseBefore(message), liar, to, message,
                  original);
}

}  // namespace distdb::sim
