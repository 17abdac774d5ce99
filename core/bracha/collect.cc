// What is kept for members that lack it, and when it goes; retention.h tells
// the rules by their numbers.

#include <algorithm>
#include <vector>

#include "core/base/largest.h"
#include "core/bracha/engine.h"

namespace distdb::bracha {
namespace {

constexpr uint64_t kSparedBytesMin = 64 * 1024;

Seq OneWindowBefore(Seq seq, const Config& config) {
  return seq > Seq(config.window) ? seq - config.window : Seq(0);
}

}  // namespace

Seq Engine::DeliveredEverywhere(NodeId origin) const {
  Seq everywhere = StreamOf(origin).watermark();
  for (const NodeId peer : others_) {
    everywhere = std::min(everywhere, peers_[peer.value()].watermark(origin));
  }
  return everywhere;
}

Seq Engine::DeliveredByEnough(NodeId origin) const {
  std::vector<Seq> told = {StreamOf(origin).watermark()};
  for (const NodeId peer : others_) {
    told.push_back(peers_[peer.value()].watermark(origin));
  }
  const int enough = NodesNeeded(quorums_.n);
  return Largest(std::move(told), enough);
}

Seq Engine::NeededByNobody(NodeId origin) const {
  const Seq everywhere = DeliveredEverywhere(origin);
  const Stream& stream = StreamOf(origin);
  if (!config_.bracha.transfers || stream.kept() <= retention_.for_absent) {
    return everywhere;
  }
  const Seq enough = DeliveredByEnough(origin);
  const Seq held = OneWindowBefore(enough, config_);
  return std::max({everywhere, stream.Excess(held, retention_.for_absent),
                   stream.Excess(enough, retention_.for_absent_max)});
}

void Engine::HandleReclaim(const Reclaim& reclaim, Effects& effects) {
  if (reclaim.is_urgent) snapshots_.Hurry();
  if (reclaim.is_short()) DropRetained(effects);
  if (reclaim.wants_snapshot) RequestSnapshot(effects);
}

void Engine::DropRetained(Effects& effects) {
  if (!config_.bracha.transfers) return;
  // With f = 1, a member can skip the last window whatever a Byzantine node does. Otherwise that
  // stays, as far as the spare room of the log's reserve allows.
  const uint64_t spared =
      quorums_.f <= 1
          ? 0
          : std::max<uint64_t>(kSparedBytesMin,
                               config_.snapshot_log_bytes / 4 / config_.nodes);
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    const Seq enough = DeliveredByEnough(origin);
    Seq last = enough;
    for (const NodeId peer : others_) {
      const Peer& state = peers_[peer.value()];
      if (state.up()) last = std::min(last, state.watermark(origin));
    }
    last = StreamOf(origin).Excess(last, spared);
    last = std::max(last, OneWindowBefore(enough, config_));
    MaybeCollect(origin, effects, std::min(last, StreamOf(origin).watermark()));
  }
  DiscardBefore(effects);
}

void Engine::MaybeCollect(NodeId origin, Effects& effects, Seq at_least) {
  Stream& stream = StreamOf(origin);
  // One record of it at a time is on its way. What could be collected
  // meanwhile is when that is durable.
  if (stream.noted != stream.promised) return;
  const Seq last = std::max(NeededByNobody(origin), at_least);
  const uint64_t before = stream.collected();
  stream.Collect(last + 1);
  stream.CollectUpTo(stream.vouched);
  if (stream.collected() == before) return;
  if (stream.collected() - stream.noted >= retention_.step) {
    stream.noted = stream.collected();
    snapshots_.Append({.kind = RecordKind::kCollected,
                       .instance = IdOf(origin, Seq(stream.noted)),
                       .digest = {},
                       .payload = {}},
                      effects);
  }
  if (!stream.lacks_room) return;
  stream.lacks_room = false;
  MaybeDeliver(origin, effects);
}

void Engine::FinishCollected(const Record& record, Effects& effects) {
  const NodeId origin = record.instance.origin;
  StreamOf(origin).Promise(record.instance.seq.value());
  TellCollected(origin, others_, effects);
  if (origin == config_.self) FindOwnRoom();
  MaybeCollect(origin, effects);
}

void Engine::TellCollected(NodeId origin, NodeSet to, Effects& effects) const {
  const uint64_t position = StreamOf(origin).promised;
  if (to.empty() || position == 0) return;
  effects.send.push_back({to,
                          {.kind = MessageKind::kCollected,
                           .instance = IdOf(origin, Seq(position))}});
}

void Engine::HandleCollected(NodeId from, const InstanceId& id,
                             Effects& effects) {
  if (!peers_[from.value()].HearCollected(id.origin, id.seq.value())) return;
  std::vector<uint64_t> told;
  for (const NodeId peer : others_) {
    told.push_back(peers_[peer.value()].collected(id.origin));
  }
  const int proof = quorums_.f + 1;
  StreamOf(id.origin).vouched = Largest(std::move(told), proof);
  if (id.origin == config_.self) FindOwnRoom();
  MaybeCollect(id.origin, effects);
}

void Engine::FindOwnRoom() {
  std::vector<uint64_t> told = {StreamOf(config_.self).promised};
  for (const NodeId peer : others_) {
    told.push_back(peers_[peer.value()].collected(config_.self));
  }
  own_collected_ = Largest(std::move(told), 2 * quorums_.f + 1);
}

uint64_t Engine::OwnKept() const {
  const Stream& stream = StreamOf(config_.self);
  const uint64_t low = stream.collected() + stream.kept();
  return low > own_collected_ ? low - own_collected_ : 0;
}

bool Engine::KnowsOwnRoom() const {
  const auto spoken =
      std::count_if(peers_.begin(), peers_.end(), [this](const Peer& peer) {
        return peer.watermark(config_.self) > Seq(0);
      });
  return spoken >= 2 * quorums_.f;
}

uint64_t Engine::OwnUnderWay() const {
  const Stream& stream = StreamOf(config_.self);
  const uint64_t instances =
      next_own_ > stream.low() ? next_own_ - stream.low() : 0;
  return stream.open_bytes() + instances * kRetainedInstanceBytes;
}

void Engine::WaitForRoom(Stream& stream) {
  stream.lacks_room = true;
  ArmResends();  // The timer asks what the others have collected.
}

bool Engine::LacksRoom() const {
  if (OwnKept() >= retention_.share) return true;
  return std::any_of(streams_.begin(), streams_.end(),
                     [](const Stream& stream) { return stream.lacks_room; });
}

}  // namespace distdb::bracha
