#include "core/transfer/floors.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/largest.h"

namespace distdb::transfer {
namespace {

int CountReached(const Floor& floor, NodeSet peers, const Streams& streams) {
  return peers
      .Where([&](NodeId peer) {
        const PeerView view = streams.View(peer);
        return view.up &&
               std::equal(floor.begin(), floor.end(), view.watermarks.begin(),
                          std::less_equal());
      })
      .size();
}

}  // namespace

Floor WatermarksOf(const Streams& streams, int nodes) {
  Floor floor;
  for (const NodeId origin : NodeSet::FirstN(nodes)) {
    floor.push_back(streams.Watermark(origin));
  }
  return floor;
}

bool HasLostVotes(const Config& config, const Streams& streams) {
  for (const NodeId origin : MembersOf(config)) {
    if (streams.SilentUpTo(origin) > streams.Watermark(origin)) return true;
  }
  return false;
}

std::vector<PeerView> Floors::ViewsOf(const Streams& streams) const {
  std::vector<PeerView> views;
  views.reserve(static_cast<size_t>(others_.size()));
  for (const NodeId peer : others_) views.push_back(streams.View(peer));
  return views;
}

Seq Floors::ToldBy(int peers, NodeId origin,
                   const std::vector<PeerView>& views) const {
  std::vector<Seq> told;
  told.reserve(views.size());
  for (const PeerView& view : views) {
    const bool counts = view.up || !is_best_effort_;
    told.push_back(counts ? view.watermarks[origin.value()] : Seq(0));
  }
  return Largest(std::move(told), peers);
}

Floor Floors::ToldBy(int peers, const Streams& streams,
                     const std::vector<PeerView>& views) const {
  Floor floor = WatermarksOf(streams, config_.nodes);
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    Seq& seq = floor[origin.value()];
    seq = std::max(seq, ToldBy(peers, origin, views));
  }
  return floor;
}

Floor Floors::Held(const Streams& streams) const {
  const std::vector<PeerView> views = ViewsOf(streams);
  Floor floor = ToldBy(most_, streams, views);
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    Seq& seq = floor[origin.value()];
    const Seq told = ToldBy(proof_, origin, views);
    if (told > Seq(config_.window)) seq = std::max(seq, told - config_.window);
    seq = std::max(seq, std::min(told, streams.GoneUpTo(origin)));
  }
  return floor;
}

Floor Floors::Bounded(Floor floor, const Streams& streams) const {
  if (proof_ <= 2) return floor;
  const Floor held = Held(streams);
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    Seq& seq = floor[origin.value()];
    const Seq most = std::max(held[origin.value()], streams.SilentUpTo(origin));
    seq = std::min(seq, most);
  }
  return floor;
}

Floor Floors::OfOne(const Floor& own, const Streams& streams) const {
  std::vector<Floor> floors;
  for (const NodeId peer : others_) {
    PeerView view = streams.View(peer);
    bool has_more = false;
    for (size_t i = 0; i < own.size(); ++i) {
      has_more = has_more || view.watermarks[i] > own[i];
    }
    if (view.up && has_more) floors.push_back(std::move(view.watermarks));
  }
  if (floors.empty()) return own;
  return floors[static_cast<size_t>(try_.told_by) % floors.size()];
}

Floor Floors::Whole(const Streams& streams) const {
  Floor own = WatermarksOf(streams, config_.nodes);
  if (checks_) return own;
  if (is_best_effort_) return OfOne(own, streams);
  if (try_.told_by == 0) {
    Floor held = Held(streams);
    if (held != own) return held;
  }
  // The other peers may never reach what a dead one has told.
  std::vector<PeerView> up = ViewsOf(streams);
  std::erase_if(up, [](const PeerView& view) { return !view.up; });
  for (int peers = try_.told_by == 0 ? most_ : try_.told_by; peers >= proof_;
       --peers) {
    Floor floor = Bounded(ToldBy(peers, streams, up), streams);
    if (floor != own) return floor;
  }
  return Furthest(streams);
}

Floor Floors::Get(const Streams& streams) const {
  Floor whole = Whole(streams);
  // Below the start, peers would count the store of the last epoch as newer than the floor.
  for (Seq& seq : whole) seq = std::max(seq, config_.start);
  if (!try_.is_part) return whole;
  Floor part(whole.size(), config_.start);
  part[try_.stream] = whole[try_.stream];
  return part;
}

bool Floors::HaveEnoughReached(const Streams& streams) const {
  return CountReached(Get(streams), others_, streams) >= proof_;
}

void Floors::Begin(bool checks, const Streams& streams) {
  checks_ = checks;
  try_.is_part = false;
  // Under load, what peers have told always lags behind this node's own streams. That is no reason
  // to ask for a part, of which the answers would rarely agree.
  const Floor own = WatermarksOf(streams, config_.nodes);
  Floor needed = Get(streams);
  for (size_t i = 0; i < needed.size() && !checks; ++i) {
    if (needed[i] <= own[i])
      needed[i] = Seq(needed[i].value() -
                      std::min<uint64_t>(needed[i].value(), config_.window));
  }
  if (CountReached(needed, others_, streams) < proof_) Change(streams);
}

void Floors::TryAnother() {
  if (is_best_effort_) {
    ++try_.told_by;
  } else if (try_.told_by == 0) {
    try_.told_by = most_;
  } else {
    try_.told_by = try_.told_by > proof_ ? try_.told_by - 1 : 0;
  }
}

void Floors::Step(const Streams& streams) {
  if (!checks_ && !try_.is_part) {
    TryAnother();
    // Who has forgotten something answers for a whole floor only.
    const bool stays_whole =
        is_best_effort_ ||
        (config_.bracha.forget_interval > 0 && try_.told_by != 0);
    if (stays_whole) return;
  }
  // The next stream in which this node lacks something, or may. After the last one
  // comes the whole floor again.
  const Floor own = WatermarksOf(streams, config_.nodes);
  const Floor whole = Whole(streams);
  do {
    try_.stream = (try_.stream + 1) % (whole.size() + 1);
  } while (!checks_ && try_.stream < whole.size() &&
           whole[try_.stream] == own[try_.stream]);
  try_.is_part = try_.stream < whole.size();
}

void Floors::Change(const Streams& streams) {
  Step(streams);
  const Try next = try_;
  const size_t all =
      static_cast<size_t>(most_ + 1) * static_cast<size_t>(config_.nodes + 1);
  for (size_t i = 0; i < all; ++i) {
    if (HaveEnoughReached(streams)) return;
    Step(streams);
  }
  // Who has has not told.
  try_ = next;
}

}  // namespace distdb::transfer
