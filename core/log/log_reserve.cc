#include "core/log/log_reserve.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace distdb {
namespace {

// Where the snapshot is most of the data, deletes need room in proportion to it. They must not
// take the snapshot's own: one that does not fit uses up the reserve, and frees nothing.
uint64_t OverdraftBytes(const LogReserve::Demand& demand, uint64_t segment) {
  if (demand.has_many_values) return 0;
  return demand.room.snapshot_bytes / 4 / segment * segment;
}

// A segment has a header and a partly used block, and other records stand between a snapshot's.
uint64_t UsableBytes(uint64_t segment) {
  return segment - std::min<uint64_t>(segment / 12, 256 * 1024);
}

}  // namespace

absl::Status LogReserve::Open() {
  absl::StatusOr<std::unique_ptr<File>> file = directory_->Open(kReserveName);
  if (absl::IsNotFound(file.status())) return absl::OkStatus();
  if (!file.ok()) return file.status();
  const absl::StatusOr<uint64_t> size = (*file)->Size();
  if (!size.ok()) return size.status();
  file_ = *std::move(file);
  bytes_ = *size;
  is_inherited_ = true;
  return absl::OkStatus();
}

absl::Status LogReserve::Keep(uint64_t bytes) {
  if (bytes == bytes_) return absl::OkStatus();
  if (file_ == nullptr) {
    absl::StatusOr<std::unique_ptr<File>> file =
        directory_->Create(kReserveName);
    if (!file.ok()) return file.status();
    file_ = *std::move(file);
  }
  absl::Status status =
      bytes > bytes_ ? file_->Reserve(bytes) : file_->Truncate(bytes);
  if (status.ok()) {
    bytes_ = bytes;
    return absl::OkStatus();
  }
  // A part of it may have been taken.
  const absl::Status cut = file_->Truncate(bytes_);
  return cut.ok() ? status : cut;
}

bool LogReserve::Approach(uint64_t bytes) {
  while (bytes_ != bytes) {
    if (!Keep(std::min(bytes, bytes_ + segment_bytes_)).ok()) return false;
  }
  return true;
}

absl::Status LogReserve::MakeRoomFor(absl::FunctionRef<absl::Status()> write) {
  absl::Status status = write();
  while (absl::IsResourceExhausted(status) && bytes_ > 0) {
    has_given_up_ = true;
    const absl::Status given = Keep(bytes_ - std::min(segment_bytes_, bytes_));
    if (!given.ok()) return given;
    status = write();
  }
  return status;
}

uint64_t LogReserve::BytesForSnapshot(const Room& room) const {
  if (room.snapshot_bytes == 0) return 0;
  return (room.snapshot_bytes / UsableBytes(segment_bytes_) + 3) *
         segment_bytes_;
}

uint64_t LogReserve::FittingSnapshotBytes() const {
  return bytes_ / segment_bytes_ * UsableBytes(segment_bytes_);
}

uint64_t LogReserve::FullBytes(const Demand& demand) const {
  const bool has_more = demand.room.may_borrow && demand.has_many_values;
  return BytesForSnapshot(demand.room) +
         OverdraftBytes(demand, segment_bytes_) +
         (has_more ? kBorrowedSegments * segment_bytes_ : 0);
}

uint64_t LogReserve::LeastBytes(const Demand& demand) const {
  const uint64_t for_snapshot = BytesForSnapshot(demand.room);
  // A snapshot can spare one segment.
  const bool only_cleans = !demand.has_records && demand.is_cleaning;
  return demand.room.may_borrow && only_cleans && for_snapshot > 0
             ? for_snapshot - segment_bytes_
             : for_snapshot + OverdraftBytes(demand, segment_bytes_);
}

// However short the reserve is, deletes must fit, and they shrink the next snapshot.
bool LogReserve::MayOverdraw(const Demand& demand) const {
  if (!demand.has_records) return false;
  if (is_overdraft_allowed_) return true;
  if (!demand.room.may_borrow) return false;
  if (demand.has_many_values) return overdrawn_bytes_ == 0 && demand.is_small;
  return overdrawn_bytes_ == 0 || bytes_ > BytesForSnapshot(demand.room);
}

absl::Status LogReserve::Lend(const Demand& demand, uint64_t file_bytes,
                              absl::FunctionRef<absl::Status()> create) {
  const uint64_t before = bytes_;
  const uint64_t full = FullBytes(demand);
  const uint64_t least = MayOverdraw(demand) ? 0 : LeastBytes(demand);
  if (!Keep(full).ok()) Approach(full);
  for (uint64_t kept = std::max(least, bytes_ - bytes_ % segment_bytes_);;
       kept -= segment_bytes_) {
    absl::Status status = Keep(kept);
    if (status.ok()) status = create();
    if (status.ok()) {
      is_borrowed_ = kept < full;
      is_overdraft_allowed_ &= is_borrowed_;
      if (!is_borrowed_) overdrawn_bytes_ = 0;
      if (kept < LeastBytes(demand)) overdrawn_bytes_ += file_bytes;
    }
    if (!absl::IsResourceExhausted(status)) return status;
    if (kept > least) continue;
    // Another program would take what was given back in vain.
    if (kept < full) Keep(std::min(before, full)).IgnoreError();
    return status;
  }
}

void LogReserve::Grow(const Demand& demand) {
  if (file_ == nullptr || is_borrowed_ || demand.room.give_up ||
      demand.has_many_values)
    return;
  is_borrowed_ = !Keep(std::max(bytes_, FullBytes(demand))).ok();
}

absl::Status LogReserve::Recall(const Demand& demand) {
  if (!is_borrowed_ || demand.room.give_up || demand.is_small ||
      is_overdraft_allowed_)
    return absl::OkStatus();
  return Keep(std::max(bytes_, LeastBytes(demand)));
}

void LogReserve::Refill(const Demand& demand) {
  if (demand.room.give_up) return;
  // What an earlier process has borrowed is still owed, or each restart would lend more.
  is_borrowed_ |= std::exchange(is_inherited_, false);
  if (!is_borrowed_ && !has_given_up_) return;
  if (!Approach(FullBytes(demand))) return;
  is_borrowed_ = has_given_up_ = is_overdraft_allowed_ = false;
  overdrawn_bytes_ = 0;
}

}  // namespace distdb
