#include "core/raft/snapshot_sender.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/base/node_set.h"
#include "core/protocol/message.h"
#include "core/raft/messages.h"

namespace distdb::raft {

void SnapshotSender::Send(NodeId to, Effects& effects) {
  if (follower_.has_value() &&
      node_.now >= progress_at_ + node_.TransferTimeout()) {
    // The follower that has stalled lets others go first.
    if (std::exchange(follower_, std::nullopt) == to) return;
  }
  if (follower_ != to && IsRefused()) Cancel();
  if (follower_.has_value()) {
    if (follower_ != to) return;
    unanswered_since_ = std::min(unanswered_since_, node_.now);
    // A part may be lost, or the final APPENDED, which any part elicits again.
    next_part_ = std::min(acknowledged_, snapshot_.records.size() - 1);
    return LoadParts(effects);
  }
  const StoredSnapshot& latest = snapshotter_.latest();
  if (latest.records.empty() || latest.index < node_.log.entries().base()) {
    // It is unreadable, or the follower has lost entries that all members had.
    if (!node_.wal.snapshots().is_under_way()) snapshotter_.Request(effects);
    return;
  }
  follower_ = to;
  snapshot_ = latest;
  acknowledged_ = next_part_ = 0;
  progress_at_ = node_.now;
  unanswered_since_ = kNever;
  has_failed_ = false;
  LoadParts(effects);
}

// Each repetition counts as progress once the link has carried it, so the transfer never times out.
bool SnapshotSender::IsRefused() const {
  return has_failed_ ||
         unanswered_since_ <= node_.now - node_.config.resend_interval_max;
}

void SnapshotSender::LoadParts(Effects& effects) {
  const std::vector<Token>& records = snapshot_.records;
  DISTDB_CHECK(acknowledged_ <= records.size(), "acknowledged parts exist");
  // The follower can use no other part before it has the header.
  const size_t end =
      acknowledged_ == 0
          ? 1
          : std::min(records.size(),
                     acknowledged_ +
                         Lowered(Knob::kRaftSnapshotParts, kPartsInFlightMax));
  while (next_part_ < end) effects.load.push_back(records[next_part_++]);
}

bool SnapshotSender::HandleTaken(NodeId from, Seq number, uint64_t parts,
                                 Effects& effects) {
  if (follower_ != from || number != snapshot_.number ||
      parts > snapshot_.records.size()) {
    return false;
  }
  progress_at_ = node_.now;
  unanswered_since_ = kNever;
  const bool has_restarted = parts == 0 && acknowledged_ > 0;
  if (parts <= acknowledged_ && !has_restarted) return false;
  // A follower that keeps failing, as on a full disk, would keep an old snapshot's values for ever.
  const StoredSnapshot& latest = snapshotter_.latest();
  if (has_restarted && !latest.records.empty() &&
      latest.index > snapshot_.index)
    snapshot_ = latest;
  has_failed_ |= has_restarted;
  acknowledged_ = parts;
  next_part_ = has_restarted ? 0 : std::max(next_part_, acknowledged_);
  LoadParts(effects);
  return true;
}

std::optional<uint32_t> SnapshotSender::PartOf(Token token) const {
  const std::vector<Token>& records = snapshot_.records;
  const auto [found, end] =
      std::equal_range(records.begin(), records.end(), token);
  if (found == end) return std::nullopt;
  return static_cast<uint32_t>(found - records.begin());
}

Token SnapshotSender::RecordOfRun(NodeId peer, Index index, uint64_t run) {
  if (follower_ != peer || index != snapshot_.index ||
      run >= snapshot_.records.size() - 1)
    return Token(0);
  progress_at_ = node_.now;
  unanswered_since_ = kNever;
  return snapshot_.records[run + 1];
}

void SnapshotSender::HandleLoaded(const Record& record,
                                  Effects& effects) const {
  const std::optional<uint32_t> part = PartOf(record.token);
  if (!follower_.has_value() || !part.has_value()) return;
  Message message =
      Tell(Part{.term = node_.term(),
                .entry_term = snapshot_.term,
                .part = *part,
                .index = snapshot_.index,
                .parts = snapshot_.records.size()},
           node_.Instance(snapshot_.number), record.payload.WithoutValues());
  if (*part == 0) message.kind = MessageKind::kSnapshot;
  effects.send.push_back({NodeSet::Of(*follower_), std::move(message)});
}

std::optional<NodeId> SnapshotSender::HandleLoadFailed(Token token) {
  if (!follower_.has_value() || !PartOf(token).has_value()) return std::nullopt;
  snapshotter_.NoteUnreadable(snapshot_.number);
  return std::exchange(follower_, std::nullopt);
}

}  // namespace distdb::raft
