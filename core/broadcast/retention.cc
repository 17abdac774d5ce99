// What this mode forgets, and the snapshots that allow it.
//
//   … BEGIN(k) … ENTRIES … END(k) …
//
// BEGIN's payload is the watermark of each origin, 8 bytes little-endian: what
// lies up to there is in the entries. Another byte follows where some keys were in
// doubt (transfer/doubts.h). Records from before BEGIN stay where they
// hold a payload that some member may ask for, and where the watermarks do not
// count them in: what was on its way to disk, or had been applied beyond a gap.
// Applying a write again changes nothing, so what a start finds in the log it
// applies over the snapshot.

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"
#include "core/broadcast/broadcast.h"
#include "core/protocol/foreign_record.h"
#include "core/snapshot/snapshot.h"

namespace distdb::broadcast {

void Broadcast::NoteWatermark(NodeId from, NodeId origin, Seq seq) {
  PeerView& peer = peers_[from.value()];
  if (peer.latest.empty()) peer.latest = peer.watermarks;
  peer.latest[origin.value()] = seq;
  Seq& told = peer.watermarks[origin.value()];
  if (seq <= told) return;
  told = seq;
  Collect(origin);
}

void Broadcast::Collect(NodeId origin) {
  Stream& stream = StreamOf(origin);
  Seq all = stream.watermark;
  for (const NodeId peer : others_) {
    all = std::min(all, peers_[peer.value()].watermarks[origin.value()]);
  }
  while (!stream.payloads.empty() && stream.payloads.begin()->first <= all) {
    Forget(stream);
  }
}

void Broadcast::Forget(Stream& stream) {
  const Held& first = stream.payloads.begin()->second;
  held_bytes_ -= first.payload.size();
  if (first.token != Token(0)) {
    stream.kept -= bracha::RetainedCharge(first.payload.size());
  }
  stream.payloads.erase(stream.payloads.begin());
}

void Broadcast::MaybeEvict(Stream& stream) {
  if (stream.kept <= retention_.share || !MaySkip()) return;
  while (stream.kept > retention_.for_absent &&
         stream.payloads.begin()->first <= stream.watermark) {
    Forget(stream);
  }
}

void Broadcast::TellApplied(Effects& effects) {
  tell_at_ = kNever;
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    Stream& stream = StreamOf(origin);
    if (stream.told == stream.watermark) continue;
    stream.told = stream.watermark;
    effects.send.push_back(
        {others_,
         {.kind = MessageKind::kWatermark,
          .instance = {config_.epoch, origin, stream.watermark}}});
  }
}

void Broadcast::MaybeBeginSnapshot(Effects& effects) {
  if (!snapshots_.IsDue()) return;
  std::string watermarks;
  // What the watermarks do not count in is needed also where all members have
  // told that they have it by the time when the snapshot is complete.
  snapshot_needs_ = journal_.FirstPending();
  skip_snapshot_ = !skip_.empty();
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    const Stream& stream = StreamOf(origin);
    Seq watermark = stream.watermark;
    if (skip_snapshot_) {
      watermark = std::max(watermark, skip_[origin.value()].seq);
    }
    AppendU64(watermarks, watermark.value());
    for (const Seq seq : stream.durable_beyond) {
      snapshot_needs_ =
          std::min(snapshot_needs_, stream.payloads.at(seq).token);
    }
  }
  if (snapshots_.is_doubtful()) watermarks.push_back(1);
  snapshots_.Begin(Payload(std::move(watermarks)), effects);
}

void Broadcast::DropRetained(Effects& effects) {
  if (!MaySkip()) return;
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    Stream& stream = StreamOf(origin);
    Seq last = stream.watermark;
    for (const NodeId peer : others_) {
      const PeerView& view = peers_[peer.value()];
      if (view.up) last = std::min(last, view.watermarks[origin.value()]);
    }
    while (!stream.payloads.empty() && stream.payloads.begin()->first <= last)
      Forget(stream);
  }
  // Otherwise snapshot_needs_ is not that of the last complete one.
  if (!snapshots_.is_under_way()) Discard(effects);
}

// This mode asks for no record.
void Broadcast::HandleLoadFailed(Token /*token*/, Effects& effects) {
  HandleReclaim({.wants_snapshot = true}, effects);
}

void Broadcast::HandleReclaim(const Reclaim& reclaim, Effects& effects) {
  if (reclaim.is_urgent) snapshots_.Hurry();
  if (reclaim.is_short()) DropRetained(effects);
  if (!reclaim.wants_snapshot) return;
  snapshots_.Want();
  MaybeBeginSnapshot(effects);
}

void Broadcast::FinishSnapshotRecord(const Record& record, Effects& effects) {
  if (!snapshots_.Finish(record)) return;
  if (skip_snapshot_) FinishSkip(effects);
  Discard(effects);
}

void Broadcast::Discard(Effects& effects) const {
  Token needed = std::min(snapshots_.begin(), snapshot_needs_);
  for (const Stream& stream : streams_) {
    for (const auto& [seq, held] : stream.payloads) {
      if (held.token != Token(0)) needed = std::min(needed, held.token);
    }
  }
  effects.discard_before = needed;
}

absl::Status Broadcast::RecoverSnapshot(absl::Span<const Record> records) {
  for (const Record& record : records) {
    if (record.kind != RecordKind::kSnapshotBegin) continue;
    const size_t bytes = streams_.size() * sizeof(uint64_t);
    const size_t size = record.payload.size();
    if (size == bytes || size == bytes + 1) continue;
    return OfAnotherCluster(record);
  }
  const std::optional<SnapshotPlace> place = FindSnapshot(records);
  if (!place.has_value()) return absl::OkStatus();
  const absl::string_view header = records[place->begin].payload.bytes();
  snapshots_.RecoverDoubtful(header.size() >
                             streams_.size() * sizeof(uint64_t));
  ByteReader reader(header);
  for (Stream& stream : streams_) {
    stream.received = stream.watermark = Seq(reader.ReadU64());
  }
  next_own_ = StreamOf(config_.self).watermark + 1;
  return absl::OkStatus();
}

}  // namespace distdb::broadcast
