#include "core/ordered/disseminator.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/base/knob.h"
#include "core/ordered/entry_digests.h"
#include "core/ordered/pace.h"
#include "core/ordered/proofs.h"
#include "core/protocol/message.h"

namespace distdb::ordered {
namespace {

// A link sends so much without cutting it again.
constexpr size_t kSliceBytesMax = 16'000;
// Below these sizes, a further slice or a header saves too little.
constexpr size_t kSliceBytesMin = 2048;
constexpr size_t kEchoedBytesMax = 256;
// Congestion grows so many times as fast as it drains. Relaying empties the links, and must not end
// for that while they could not carry a copy for each member.
constexpr Duration kGrowth = 2;
constexpr Duration kGrowthWhileRelaying = 8;
// In election timeouts. The credit forgives the few slices that are late by chance.
constexpr Duration kCongestionMax = 2;
constexpr Duration kPauseCredit = 4;
constexpr Duration kPauseMax = 10;

size_t SliceBytes() { return Lowered(Knob::kSliceBytes, kSliceBytesMax); }
// The simulator's entries are short, and its links are seldom backed up.
bool RelaysAll() { return SliceBytes() < kSliceBytesMax; }

Message OrderOf(View view, Index index, const Entry& entry) {
  return Tell(Order{.view = view, .life = entry.life, .index = index},
              entry.instance, entry.payload);
}

}  // namespace

void Disseminator::Send(const Entry& entry, Effects& effects) {
  const NodeSet voters = node_.quorums().voters;
  NodeSet by_header;
  if (entry.IsWrite()) {
    const NodeSet able = node_.others() & node_.peers.taking_slices();
    const NodeSet receivers = able.Without(entry.instance.origin);
    const NodeSet relayers = (receivers & voters).Where([this](NodeId voter) {
      return node_.votes.ViewOf(voter) == node_.view();
    });
    if (relayers.size() > 1 && ShouldRelay()) {
      SendSlices(entry.payload, relayers, receivers, effects);
      by_header = able;
    } else if (entry.payload.size() > kEchoedBytesMax) {
      by_header = able & NodeSet::Of(entry.instance.origin);
    }
  }
  if (!by_header.empty()) {
    SendHeader(by_header & voters, entry, WaitOfVoters(entry), effects);
    SendHeader(by_header.Where(
                   [voters](NodeId node) { return !voters.Contains(node); }),
               entry, WaitOfOthers(entry), effects);
  }
  const NodeSet direct = node_.others().Where(
      [by_header](NodeId other) { return !by_header.Contains(other); });
  if (!direct.empty()) {
    effects.send.push_back(
        {direct, OrderOf(node_.view(), node_.log.last_index() + 1, entry)});
  }
}

bool Disseminator::ShouldRelay() const {
  return RelaysAll() ||
         (node_.now >= paused_until_ &&
          Congestion() >= LeastAllowance(node_.config.raft.election_timeout));
}

Duration Disseminator::TimeOfBacklog(const Entry& entry) const {
  const size_t backlog = node_.log.entries().BytesBetween(
      node_.log.commit_index(), node_.log.last_index());
  return TimeBehind(backlog + entry.payload.size(),
                    node_.config.raft.election_timeout);
}

Duration Disseminator::WaitOfVoters(const Entry& entry) const {
  const Duration timeout = node_.config.raft.election_timeout;
  return std::min({Congestion(), TimeOfBacklog(entry) / 2,
                   std::max(timeout, monitor_.LargeEntriesTimeout()) / 3});
}

// These do not judge the leader, and their headers overtake its whole queue of slices.
Duration Disseminator::WaitOfOthers(const Entry& entry) const {
  return std::min(Congestion(),
                  LeastAllowance(node_.config.raft.election_timeout) +
                      2 * TimeOfBacklog(entry));
}

void Disseminator::SendHeader(NodeSet to, const Entry& entry, Duration wait,
                              Effects& effects) const {
  if (to.empty()) return;
  const Header header{.view = node_.view(),
                      .life = entry.life,
                      .index = node_.log.last_index() + 1,
                      .bytes = static_cast<uint32_t>(entry.payload.size()),
                      .wait_ms = static_cast<uint32_t>(wait / kMillisecond)};
  const Digest content =
      ContentDigest(*node_.config.digester, entry.instance, entry.payload);
  effects.send.push_back(
      {to, Tell(header, entry.instance, Payload(WriteDigest(content)))});
}

void Disseminator::SendSlices(const Payload& payload, NodeSet relayers,
                              NodeSet receivers, Effects& effects) {
  // The relayers work in parallel, so each gets a part even of a shorter entry.
  const size_t count = std::max(
      (payload.size() + SliceBytes() - 1) / SliceBytes(),
      std::min<size_t>(relayers.size(), payload.size() / kSliceBytesMin));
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
  const Duration timeout = node_.config.raft.election_timeout;
  paused_until_ =
      std::min(std::max(paused_until_, node_.now - kPauseCredit * timeout) +
                   2 * TimeBehind(entry.payload.size(), timeout),
               node_.now + kPauseMax * timeout);
}

void Disseminator::NoteLink(NodeId peer, bool is_backed_up) {
  congestion_ = Congestion();
  measured_at_ = node_.now;
  backed_up_ = is_backed_up ? backed_up_.With(peer) : backed_up_.Without(peer);
}

Duration Disseminator::Congestion() const {
  const Duration most = kCongestionMax * node_.config.raft.election_timeout;
  const Duration time = std::min(node_.now - measured_at_, most);
  const bool grows =
      (backed_up_ & node_.OtherVoters()).size() > node_.quorums().faults;
  const Duration growth =
      congestion_ >= LeastAllowance(node_.config.raft.election_timeout)
          ? kGrowthWhileRelaying
          : kGrowth;
  return std::clamp<Duration>(congestion_ + (grows ? growth * time : -time), 0,
                              most);
}

}  // namespace distdb::ordered
