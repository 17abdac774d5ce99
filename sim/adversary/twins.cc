#include "sim/adversary/twins.h"

#include <algorithm>
#include <utility>

namespace distdb::sim {
namespace {

// By hardness.
constexpr Duration kRoundLengths[] = {0, 200 * kMillisecond, 60 * kMillisecond,
                                      20 * kMillisecond};

}  // namespace

Twins::Identity::Identity(const Stage& stage, NodeId self)
    : signer(stage.digester(), self),
      twins{Puppet(stage, self, &signer), Puppet(stage, self, &signer)} {}

Twins::Twins(Stage* stage, NodeSet liars)
    : stage_(*stage),
      liars_(liars),
      round_length_(
          AtScaleOf(stage->plan().config.mode,
                    kRoundLengths[stage->Hardness(AdversaryName::kTwins)])),
      round_ends_(round_length_) {
  for (const NodeId liar : liars) identities_.try_emplace(liar, *stage, liar);
  DrawSides();
}

void Twins::DrawSides() {
  const NodeSet others = stage_.plan().Replicas();
  const auto n = static_cast<uint64_t>(others.size());
  // A bit for each replica but the first: who is with the second twin. Not all
  // with the first one, where there is a choice.
  const uint64_t splits = n < 2 ? 1 : (uint64_t{1} << (n - 1)) - 1;
  uint64_t mask = stage_.Choose({.decision = Decision::kTwinSides,
                                 .from = *liars_.begin(),
                                 .occurrence = rounds_},
                                splits);
  mask = n < 2 ? 0 : (mask + 1) << 1;
  sides_ = {};
  for (const NodeId node : others) {
    sides_[mask & 1].Insert(node);
    mask >>= 1;
  }
}

Time Twins::wake_at() const {
  Time at = whispers_.empty() ? kNever : whispers_.front().arrives;
  for (const auto& [liar, identity] : identities_) {
    if (rounds_ < kRoundsMax && !identity.channels.empty())
      at = std::min(at, round_ends_);
    for (const Puppet& twin : identity.twins)
      at = std::min(at, twin.deadline());
  }
  return at;
}

void Twins::HandleWake(Time now) {
  for (auto& [liar, identity] : identities_) {
    for (size_t i = 0; i < identity.twins.size(); ++i) {
      identity.twins[i].Wake(now);
      Say(liar, i, now);
    }
  }
  for (; !whispers_.empty() && whispers_.front().arrives <= now;
       whispers_.pop_front()) {
    const Whisper& whisper = whispers_.front();
    Step(whisper.to, whisper.twin, now, whisper.receive);
  }
  if (rounds_ >= kRoundsMax || now < round_ends_) return;
  ++rounds_;
  round_ends_ = now + round_length_;
  const NodeSet second = sides_[1];
  DrawSides();
  for (const auto& [liar, identity] : identities_) {
    for (const NodeId peer : identity.channels) {
      const size_t was = second.Contains(peer) ? 1 : 0;
      if (was == TwinOf(peer)) continue;
      Step(liar, was, now, PeerDown{peer});
      Step(liar, TwinOf(peer), now, PeerUp{peer});
    }
  }
}

void Twins::HandleTurn(Time now, NodeId liar) {
  std::array<Puppet, 2>& twins = identities_.at(liar).twins;
  for (size_t i = 0; i < twins.size(); ++i) {
    twins[i].Write(now, i, ++requests_);
    Say(liar, i, now);
  }
}

void Twins::HandleMessage(Time now, NodeId liar, NodeId from,
                          const Message& message) {
  if (!stage_.plan().Replicas().Contains(from)) return;
  HandleWake(now);
  Step(liar, TwinOf(from), now, Receive{from, message});
}

void Twins::HandlePeerUp(Time now, NodeId liar, NodeId peer) {
  if (liars_.Contains(peer)) {
    for (const size_t twin : {0, 1}) Step(liar, twin, now, PeerUp{peer});
  }
  if (!stage_.plan().Replicas().Contains(peer)) return;
  identities_.at(liar).channels.Insert(peer);
  Step(liar, TwinOf(peer), now, PeerUp{peer});
}

void Twins::HandlePeerDown(Time now, NodeId liar, NodeId peer) {
  NodeSet& channels = identities_.at(liar).channels;
  if (!channels.Contains(peer)) return;
  channels.Erase(peer);
  HandleWake(now);
  Step(liar, TwinOf(peer), now, PeerDown{peer});
}

void Twins::Step(NodeId liar, size_t twin, Time now, Event event) {
  identities_.at(liar).twins[twin].Step(now, std::move(event));
  Say(liar, twin, now);
}

void Twins::Say(NodeId liar, size_t twin, Time now) {
  Identity& identity = identities_.at(liar);
  for (const Envelope& envelope : identity.twins[twin].TakeSaid()) {
    for (const NodeId to : envelope.to& sides_[twin] & identity.channels) {
      stage_.Count(FaultName::kTwins);
      stage_.SayAfter(0, liar, to, envelope.message);
    }
    for (const NodeId to : envelope.to& liars_.Without(liar)) {
      const Duration delay =
          AtScaleOf(stage_.plan().config.mode, 200 * kMicrosecond);
      whispers_.push_back({now + delay, to, twin, {liar, envelope.message}});
    }
  }
}

}  // namespace distdb::sim
