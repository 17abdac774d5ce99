#include "sim/adversary/twins.h"

#include <algorithm>
#include <utility>

namespace distdb::sim {
namespace {

// By hardness.
constexpr Duration kRoundLengths[] = {0, 200 * kMillisecond, 60 * kMillisecond,
                                      20 * kMillisecond};

}  // namespace

Twins::Twins(Stage* stage, NodeId self)
    : stage_(*stage),
      self_(self),
      signer_(stage->digester(), self),
      twins_{Puppet(*stage, self, &signer_), Puppet(*stage, self, &signer_)},
      round_length_(kRoundLengths[stage->Hardness(AdversaryName::kTwins)]),
      round_ends_(round_length_) {
  DrawSides();
}

void Twins::DrawSides() {
  const NodeSet others = stage_.plan().Replicas();
  const auto n = static_cast<uint64_t>(others.size());
  // A bit for each replica but the first: who is with the second twin. Not all
  // with the first one, where there is a choice.
  const uint64_t splits = n < 2 ? 1 : (uint64_t{1} << (n - 1)) - 1;
  uint64_t mask = stage_.Choose(
      {.decision = Decision::kTwinSides, .from = self_, .occurrence = rounds_},
      splits);
  mask = n < 2 ? 0 : (mask + 1) << 1;
  sides_ = {};
  for (const NodeId node : others) {
    sides_[mask & 1].Insert(node);
    mask >>= 1;
  }
}

Time Twins::wake_at() const {
  const Time round =
      rounds_ < kRoundsMax && channels_ != NodeSet() ? round_ends_ : kNever;
  return std::min({round, twins_[0].deadline(), twins_[1].deadline()});
}

void Twins::HandleWake(Time now) {
  for (size_t i = 0; i < twins_.size(); ++i) {
    twins_[i].Wake(now);
    Say(i);
  }
  if (rounds_ >= kRoundsMax || now < round_ends_) return;
  ++rounds_;
  round_ends_ = now + round_length_;
  const NodeSet second = sides_[1];
  DrawSides();
  for (const NodeId peer : channels_& stage_.plan().Replicas()) {
    const size_t was = second.Contains(peer) ? 1 : 0;
    if (was == TwinOf(peer)) continue;
    Step(was, now, PeerDown{peer});
    Step(TwinOf(peer), now, PeerUp{peer});
  }
}

void Twins::HandleTurn(Time now, NodeId) {
  for (size_t i = 0; i < twins_.size(); ++i) {
    twins_[i].Write(now, i, ++requests_);
    Say(i);
  }
}

void Twins::HandleMessage(Time now, NodeId, NodeId from,
                          const Message& message) {
  if (!stage_.plan().Replicas().Contains(from)) return;
  HandleWake(now);
  Step(TwinOf(from), now, Receive{from, message});
}

void Twins::HandlePeerUp(Time now, NodeId, NodeId peer) {
  if (!stage_.plan().Replicas().Contains(peer)) return;
  channels_.Insert(peer);
  Step(TwinOf(peer), now, PeerUp{peer});
}

void Twins::HandlePeerDown(Time now, NodeId, NodeId peer) {
  if (!channels_.Contains(peer)) return;
  channels_.Erase(peer);
  HandleWake(now);
  Step(TwinOf(peer), now, PeerDown{peer});
}

void Twins::Step(size_t twin, Time now, Event event) {
  twins_[twin].Step(now, std::move(event));
  Say(twin);
}

void Twins::Say(size_t twin) {
  for (const Envelope& envelope : twins_[twin].TakeSaid()) {
    for (const NodeId to : envelope.to& sides_[twin] & channels_) {
      stage_.Count(FaultName::kTwins);
      stage_.SayAfter(0, self_, to, envelope.message);
    }
  }
}

}  // namespace distdb::sim
