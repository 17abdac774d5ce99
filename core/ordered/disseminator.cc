#include "core/ordered/disseminator.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/knob.h"
#include "core/message.h"
#include "core/ordered/entry_digests.h"
#include "core/ordered/pace.h"
#include "core/ordered/proofs.h"

namespace distdb::ordered {
namespace {

// A link sends so much without cutting it again.
constexpr size_t kSliceBytesMax = 16'000;
// Up to these sizes, a header or a relayer saves too little.
constexpr size_t kEchoedBytesMax = 256;
constexpr size_t kDirectBytesMax = 1024;
// Congestion grows so many times as fast as it drains.
constexpr Duration kGrowth = 2;
constexpr Duration kPauseTimeoutsMax = 10;

size_t SliceBytes() { return Lowered(Knob::kSliceBytes, kSliceBytesMax); }
// The simulator's entries are short, and its links are seldom backed up.
bool RelaysAll() { return SliceBytes() < kSliceBytesMax; }

Message OrderOf(View view, Index index, const Entry& entry) {
  return Tell(Order{.view = view, .life = entry.life, .index = index},
              entry.instance, entry.payload);
}

}  // namespace

void Disseminator::Send(const Entry& entry, Effects& effects) {
  const Index index = node_.log.last_index() + 1;
  const size_t bytes = entry.payload.size();
  NodeSet by_header;
  if (entry.IsWrite() && (bytes > kEchoedBytesMax || RelaysAll())) {
    const NodeSet able = node_.others() & node_.peers.taking_slices();
    const NodeSet receivers = able.Without(entry.instance.origin);
    const NodeSet relayers =
        (receivers & node_.quorums().voters).Where([this](NodeId voter) {
          return node_.votes.ViewOf(voter) == node_.view();
        });
    const bool relays = relayers.size() > 1 && IsWorthRelaying(bytes);
    if (relays) SendSlices(entry.payload, relayers, receivers, effects);
    by_header = relays ? able : able & NodeSet::Of(entry.instance.origin);
  }
  if (!by_header.empty()) {
    const Header header{
        .view = node_.view(),
        .life = entry.life,
        .index = index,
        .bytes = static_cast<uint32_t>(bytes),
        .congestion_ms = static_cast<uint32_t>(Congestion() / kMillisecond)};
    const Digest content =
        ContentDigest(*node_.config.digester, entry.instance, entry.payload);
    effects.send.push_back({by_header, Tell(header, entry.instance,
                                            Payload(WriteDigest(content)))});
  }
  const NodeSet direct = node_.others().Where(
      [by_header](NodeId other) { return !by_header.Contains(other); });
  if (!direct.empty())
    effects.send.push_back({direct, OrderOf(node_.view(), index, entry)});
}

bool Disseminator::IsWorthRelaying(size_t bytes) const {
  return RelaysAll() ||
         (bytes > kDirectBytesMax && node_.now >= paused_until_ &&
          Congestion() >= node_.config.raft.election_timeout / 25);
}

void Disseminator::SendSlices(const Payload& payload, NodeSet relayers,
                              NodeSet receivers, Effects& effects) {
  const size_t count = (payload.size() + SliceBytes() - 1) / SliceBytes();
  for (uint32_t number = 0; number < count; ++number) {
    const NodeSet later = relayers.Where(
        [this](NodeId voter) { return voter.value() > last_relayer_; });
    const NodeId relayer = *(later.empty() ? relayers : later).begin();
    last_relayer_ = relayer.value();
    const size_t begin = payload.size() * number / count;
    const size_t end = payload.size() * (number + 1) / count;
    const Slice slice{.view = node_.view(),
                      .number = number,
                      .index = node_.log.last_index() + 1,
                      .forward_to = receivers.Without(relayer).bits()};
    effects.send.push_back(
        {NodeSet::Of(relayer),
         node_.MessageOf(slice, payload.Slice(begin, end - begin))});
  }
}

void Disseminator::HandleMissing(NodeId from, const Missing& missing,
                                 Effects& effects) {
  const sequence::Log& entries = node_.log.entries();
  const std::pair wanted(missing.view, missing.index);
  if (!node_.IsLeading() || missing.view != node_.view() ||
      wanted <= resent_[from.value()] || !entries.Holds(missing.index) ||
      entries.At(missing.index).payload.is_on_disk())
    return;
  resent_[from.value()] = wanted;
  const Entry& entry = entries.At(missing.index);
  effects.send.push_back(
      {NodeSet::Of(from), OrderOf(missing.view, missing.index, entry)});
  // A timeout's worth of credit forgives the few slices that are late by chance.
  const Duration timeout = node_.config.raft.election_timeout;
  paused_until_ = std::min(std::max(paused_until_, node_.now - timeout) +
                               2 * TimeBehind(entry.payload.size(), timeout),
                           node_.now + kPauseTimeoutsMax * timeout);
}

void Disseminator::NoteLink(NodeId peer, bool is_backed_up) {
  congestion_ = Congestion();
  measured_at_ = node_.now;
  backed_up_ = is_backed_up ? backed_up_.With(peer) : backed_up_.Without(peer);
}

Duration Disseminator::Congestion() const {
  const Duration most = CongestionMax(node_.config);
  const Duration time = std::min(node_.now - measured_at_, most);
  const bool grows =
      (backed_up_ & node_.OtherVoters()).size() > node_.quorums().faults;
  return std::clamp<Duration>(congestion_ + (grows ? kGrowth * time : -time), 0,
                              most);
}

}  // namespace distdb::ordered
