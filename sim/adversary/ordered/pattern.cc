#include "sim/adversary/ordered/pattern.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/ordered/forged_log.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/store/batch.h"

namespace distdb::sim {

Pattern::Pattern(const Plan& plan, const Replica& replica, uint64_t seed)
    : plan_(plan),
      self_(replica.config().self),
      replicator_(replica.replicator()),
      dice_(seed),
      victim_(*plan.Replicas().begin()),
      hides_progress_(dice_.OneIn(2)),
      seconds_(dice_.OneIn(2)),
      delayed_(DrawKind()),
      delay_(dice_.OneOf({0, 20, 400, 700}) * kMillisecond) {
  using enum What;
  for (uint64_t left = 1 + dice_.Roll(3); left > 0; --left) {
    const What what =
        dice_.OneOf({kOpenSession, kOpenSession, kClaimLostDisk, kProposeNoOp,
                     kOrderNoOps, kSuspect, kAskForCheckpoint, kRepeat});
    moves_.push_back({.what = what,
                      .whom = dice_.OneOf({Whom::kVictim, Whom::kVictim,
                                           Whom::kLeader, Whom::kAll}),
                      .kind = DrawKind(),
                      .pause = dice_.OneOf({150, 400, 1'000}) * kMillisecond,
                      .awaits_suspicion = dice_.OneIn(4)});
  }
}

MessageKind Pattern::DrawKind() {
  using enum MessageKind;
  return dice_.OneOf(
      {kOrder, kSeal, kAccept, kGiveUp, kLeft, kVouch, kPiece, kLooked});
}

InstanceId Pattern::Sender() const {
  return {plan_.config.epoch, self_, Seq(engine_.view())};
}

NodeSet Pattern::Receivers(Whom whom) const {
  if (whom == Whom::kAll) return NodeSet::FirstN(plan_.nodes());
  return NodeSet::Of(whom == Whom::kVictim ? victim_
                                           : engine_.notary().quorums.LeaderOf(
                                                 engine_.begun().view));
}

Message Pattern::Opening(bool has_new_disk) const {
  const sequence::Session& last = engine_.log().SessionOf(self_);
  const uint32_t session = last.life + 1;
  const InstanceId id{plan_.config.epoch, self_, Seq(0)};
  const ordered::Notary notary = engine_.notary();
  std::string bytes = ordered::WriteOpening(
      /*process=*/session, session, has_new_disk,
      has_new_disk ? ordered::DiskVersion(last.disk, last.life > 0) : 0);
  ordered::AppendSignature(
      bytes, notary.Sign(ordered::Purpose::kWrite, session,
                         {0, notary.digester.Compute(id, bytes)}));
  return Tell(sequence::Propose{engine_.view(), session}, id,
              Payload(std::move(bytes)));
}

std::vector<Message> Pattern::MessagesOf(const Move& move) {
  constexpr int kOrderedAtOnce = 8;
  ordered::ForgedLog log(replicator_, self_);
  std::vector<Message> messages;
  switch (move.what) {
    case What::kOpenSession:
    case What::kClaimLostDisk:
      return {Opening(move.what == What::kClaimLostDisk)};
    case What::kProposeNoOp:
      log.Append(EmptyBatch(Timestamp(0)));
      return {log.AsProposal()};
    case What::kOrderNoOps:
      for (int i = 0; log.IsLeading() && i < kOrderedAtOnce; ++i) {
        log.Append(EmptyBatch(Timestamp(1)));
        messages.push_back(log.AsOrder());
      }
      break;
    case What::kSuspect:
      return {Tell(ordered::GiveUp{engine_.view()}, Sender())};
    case What::kAskForCheckpoint:
      return {Tell(ordered::Get(), Sender())};
    case What::kRepeat:
      if (last_sent_.contains(move.kind))
        messages.push_back(last_sent_.at(move.kind));
      break;
  }
  return messages;
}

std::vector<Envelope> Pattern::Wake(Time now) {
  constexpr uint64_t kRoundsPerVictim = 16;
  if (now < deadline()) return {};
  if (next_ == 0 && dice_.OneIn(kRoundsPerVictim)) {
    const NodeSet later =
        plan_.Replicas().Where([this](NodeId node) { return node > victim_; });
    victim_ = *(later.empty() ? plan_.Replicas() : later).begin();
  }
  const Move& move = moves_[std::exchange(next_, (next_ + 1) % moves_.size())];
  awaits_suspicion_ = move.awaits_suspicion;
  move_at_ = now + (awaits_suspicion_ ? 10 : 1) * move.pause;
  std::vector<Envelope> sent;
  for (Message& message : MessagesOf(move))
    sent.push_back({Receivers(move.whom), std::move(message)});
  return sent;
}

Message Pattern::Certificate(NodeId endorser,
                             const Message& endorsement) const {
  const auto [view, index] = ReadNumbers<ordered::Safe>(endorsement.digest);
  ByteReader reader(endorsement.payload.bytes());
  const auto [place, signature] = ordered::ReadSigned(index, reader);
  std::string bytes;
  ordered::AppendBeginning(
      bytes,
      {view,
       place,
       {{endorser, signature},
        {self_, engine_.notary().Sign(ordered::Purpose::kSafe, view, place)}}});
  return Tell(ordered::Begun{view, index}, Sender(), Payload(std::move(bytes)));
}

std::vector<Envelope> Pattern::Hear(Time now, NodeId from,
                                    const Message& message) {
  // The numbers of all these kinds begin with a view.
  const ordered::View view = ReadNumbers<ordered::Left>(message.digest).view;
  if (view == 0 || now >= plan_.heal_at) return {};
  if (message.kind == MessageKind::kGiveUp && from == victim_ &&
      awaits_suspicion_)
    move_at_ = std::min(move_at_, now);
  if (!seconds_) return {};
  Message own = message;
  own.instance = Sender();
  switch (message.kind) {
    case MessageKind::kAccept:
      Alter(from, own);
      break;
    case MessageKind::kGiveUp:
      if (view != engine_.begun().view) return {};
      break;
    case MessageKind::kLeft:
      own.payload = Payload(
          WriteStatement(engine_.notary(), view,
                         {.disk = engine_.log().SessionOf(self_).disk}));
      break;
    case MessageKind::kSafe:
      return {{Receivers(Whom::kLeader), Certificate(from, message)}};
    default:
      return {};
  }
  return {{NodeSet::Of(from), std::move(own)}};
}

Duration Pattern::Alter(NodeId to, Message& message) {
  if (hides_progress_ && message.kind == MessageKind::kAccept) {
    auto accept = ReadNumbers<ordered::Accept>(message.digest);
    accept.decided = 0;
    message.digest = WriteNumbers(accept);
  }
  last_sent_[message.kind] = message;
  return to == victim_ && message.kind == delayed_ ? delay_ : 0;
}

}  // namespace distdb::sim
