#include "core/space/reclaimer.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/modes.h"

namespace distdb::space {
namespace {

constexpr Duration kPauseMax = 600 * kSecond;
// The pause after four snapshots that have freed nothing.
constexpr Duration kPauseIfPinned = 16 * kSecond;
// A snapshot gets so long to become stable, and a peer to download an older one.
constexpr Duration kStuckAfter = 10 * kSecond;

bool HasOneLog(const Replica& replica) {
  return (RowOf(replica.config().mode).commands & kMayTransact) != 0;
}

}  // namespace

Reclaimer::Reclaimer(const Replica* replica, SegmentedLog* log)
    : replica_(*replica), log_(*log) {
  Update();
}

void Reclaimer::Update() {
  // A snapshot that is under way is of the store as it was.
  if (!replica_.IsApplying()) {
    snapshot_bytes_ = std::max<uint64_t>(
        replica_.SnapshotBytesMax(),
        replica_.replicator().IsWritingSnapshot() ? snapshot_bytes_ : 0);
  }
  const Config& config = replica_.config();
  const uint64_t freeable = log_.FreeableBytes();
  budget_ = Budget({
      .segment_bytes = log_.segment_bytes(),
      .margin_bytes = config.snapshot_log_bytes,
      .room_bytes = log_.RoomBytes(),
      .unused_bytes = log_.UnusedBytes(),
      .snapshot_bytes = snapshot_bytes_,
      // No local snapshot frees what an unfinished transfer has fetched.
      .freeable_bytes = freeable - std::min(freeable, replica_.TransferBytes()),
      .needs_stability = config.mode == Mode::kOrdered &&
                         replica_.Voters().Contains(config.self),
      .is_pinned = pause_ >= kPauseIfPinned,
  });
}

SegmentedLog::Room Reclaimer::RoomForWrite(bool has_records) {
  Update();
  const Replicator& mode = replica_.replicator();
  const bool writes_received = HasOneLog(replica_) &&
                               mode.IsWritingSnapshot() &&
                               !mode.SnapshotOf().position.has_value();
  return {.reserve_bytes = budget_.reserve_bytes(),
          .floor_bytes = has_records ? budget_.floor_bytes()
                                     : budget_.cleaning_floor_bytes(),
          .give_up = mode.IsMakingRoom() || writes_received};
}

std::optional<Reclaim> Reclaimer::Poll(Time now, bool is_refused) {
  const bool is_writing = replica_.replicator().IsWritingSnapshot();
  if (is_writing || writing_at_ == kNever) writing_at_ = now;
  const bool has_ended = std::exchange(was_writing_, is_writing) && !is_writing;
  if (log_.bytes() < std::exchange(log_bytes_, log_.bytes())) {
    pause_ = kPauseMin;
    has_freed_ = true;
  }
  has_freed_ &= !is_writing;
  Update();
  const auto is_out = [&] { return is_refused || budget_.IsBelowFloor(); };
  if (is_writing && budget_.IsNearFloor() && !replica_.IsMakingRoom())
    return Reclaim{.need = TellShort(now, is_out()), .is_urgent = true};
  // Writes may be waiting for it.
  const bool is_wanted = budget_.WantsReclaiming();
  const bool is_news =
      (!std::exchange(was_wanted_, is_wanted) || has_freed_) && is_wanted;
  if (now < due_at_ && !is_news && !has_ended && is_out() == has_told_out_ &&
      log_.position() < position_ + log_.segment_bytes())
    return std::nullopt;
  due_at_ = now + kSecond;
  if (replica_.IsApplying()) return std::nullopt;
  // Cleaning begins before writes are refused, so that dead values alone never cause that.
  log_.Review({.snapshot_bytes = snapshot_bytes_,
               .is_short_of_room =
                   budget_.SpareBytes() <
                   log_.bytes() / 8 + replica_.config().snapshot_log_bytes,
               .free_bytes = budget_.BytesAboveFloor(),
               .is_between_snapshots = now >= writing_at_ + kSecond / 2});
  Update();

  const bool has_grown =
      std::exchange(position_, log_.position()) != log_.position();
  const bool makes_room = has_ended || (is_writing && has_grown);
  stuck_since_ = is_out() && !makes_room ? std::min(stuck_since_, now) : kNever;
  const bool needs_room =
      budget_.WantsReclaiming() ||
      (is_out() && log_.values().usage().freeable_bytes > 0);
  const bool wants_snapshot = needs_room || WantsSnapshot();
  const bool is_short = needs_room || is_out() || has_told_out_ ||
                        budget_.IsShort() || (wants_snapshot && HasShrunk());
  Reclaim reclaim;
  if (is_short) reclaim.need = TellShort(now, is_out());
  if (wants_snapshot) {
    reclaim.wants_snapshot = AsksNow(now, is_short);
  } else {
    pause_ = kPauseMin;
    peak_data_bytes_ = std::max(peak_data_bytes_, DataBytes());
    if (HasShrunk()) followed_at_ = std::min(followed_at_, now);
  }
  // Other voters' requests may add snapshots just after the one that has freed the space.
  if (now - kPauseMin >= followed_at_) {
    peak_data_bytes_ = DataBytes();
    followed_at_ = kNever;
  }
  if (!is_short && !reclaim.wants_snapshot) return std::nullopt;
  return reclaim;
}

Reclaim::Need Reclaimer::TellShort(Time now, bool is_out) {
  has_told_out_ = is_out;
  if (!is_out) return Reclaim::Need::kShort;
  return now - kStuckAfter >= stuck_since_ ? Reclaim::Need::kStuck
                                           : Reclaim::Need::kOut;
}

uint64_t Reclaimer::DataBytes() const {
  return log_.values().usage().live_bytes + snapshot_bytes_;
}

bool Reclaimer::HasShrunk() const {
  return 2 * DataBytes() + replica_.config().snapshot_log_bytes <
         peak_data_bytes_;
}

uint64_t Reclaimer::RecentBytes() const {
  return log_.bytes() - log_.values().usage().retired_bytes;
}

bool Reclaimer::WantsSnapshot() const {
  if (log_.values().WantsSnapshot()) return true;
  const uint64_t needed =
      snapshot_bytes_ + log_.segment_bytes() + 2 * replica_.TransferBytes();
  if (HasShrunk() && HasOneLog(replica_)) return RecentBytes() > 2 * needed;
  const uint64_t usual = replica_.config().snapshot_log_bytes +
                         snapshot_bytes_ + log_.segment_bytes();
  return log_.values().usage().live_bytes > usual &&
         RecentBytes() > 7 * usual + needed;
}

bool Reclaimer::AsksNow(Time now, bool is_short) {
  const Asked next{now, snapshot_bytes_, log_.values().usage().freeable_bytes,
                   is_short};
  if (next.snapshot_bytes < asked_.snapshot_bytes / 8 * 7 ||
      next.freeable_bytes != asked_.freeable_bytes ||
      next.is_short != asked_.is_short)
    pause_ = kPauseMin;
  const bool goes_on =
      std::exchange(has_freed_, false) && budget_.WantsReclaiming();
  if (!goes_on && now < std::max(writing_at_, asked_.at) + pause_) return false;
  asked_ = next;
  pause_ = std::min(2 * pause_, kPauseMax);
  return true;
}

}  // namespace distdb::space
