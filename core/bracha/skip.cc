// Streams that go on behind what they lack, because the store has that from peers
// (core/transfer).
//
// The next snapshot says that all up to there is delivered. From its first record
// on the streams that are behind stand still: they deliver nothing, so that every
// record in the log is in order, with this snapshot and without it. Votes of open
// instances stay as they are.

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/largest.h"
#include "core/bracha/engine.h"

namespace distdb::bracha {

std::optional<uint64_t> Engine::PositionAt(NodeId origin, Seq seq) const {
  const Stream& stream = StreamOf(origin);
  if (seq + 1 < stream.floor() || seq >= stream.low()) return std::nullopt;
  return seq < stream.floor() ? stream.collected() : stream.ArchivedAt(seq).end;
}

Seq Engine::GoneUpTo(NodeId origin) const {
  std::vector<Seq> told;
  for (const NodeId peer : others_) {
    told.push_back(peers_[peer.value()].gone(origin));
  }
  return Largest(std::move(told), quorums_.f + 1);
}

void Engine::SkipTo(std::vector<StreamPoint> points, Effects& effects) {
  skip_ = std::move(points);
  RequestSnapshot(effects);
}

void Engine::BeginSkip() {
  if (skip_.empty()) return;
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    Stream& stream = StreamOf(origin);
    stream.skips = skip_[origin.value()].seq >= stream.next();
    skip_snapshot_ = skip_snapshot_ || stream.skips;
  }
}

void Engine::MaybeGiveUpSkip(Effects& effects) {
  if (skip_.empty() || skip_snapshot_) return;
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    if (skip_[origin.value()].seq >= StreamOf(origin).low()) return;
  }
  skip_.clear();
  effects.skipped.push_back({config_.self, Seq(0)});
}

void Engine::FinishSkip(Effects& effects) {
  skip_snapshot_ = false;
  const std::vector<StreamPoint> points = std::exchange(skip_, {});
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    Stream& stream = StreamOf(origin);
    if (!std::exchange(stream.skips, false)) continue;
    const StreamPoint& point = points[origin.value()];
    stream.Skip(point.seq + 1, point.position);
    effects.skipped.push_back({origin, point.seq});
    if (origin == config_.self) {
      next_own_ = std::max(next_own_, point.seq + 1);
      FindOwnRoom();
    }
    NeedToTell(origin, others_);
    if (stream.InWindow(stream.next())) {
      MaybePull(IdOf(origin, stream.next()), effects);
    }
    MaybeDeliver(origin, effects);
  }
  ArmResends();
}

}  // namespace distdb::bracha
