#include "core/log/log_committer.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/log/log_recovery.h"

namespace distdb {
namespace {

// A sync of a write into room that was only reserved puts more on disk than its
// bytes: that they are in use now. So small writes find the file filled with
// zeros, so many at a time; large ones would double what they write.
constexpr uint64_t kFillBytes = 64 * 1024;
constexpr uint64_t kSmallWriteBytes = kFillBytes / 4;
constexpr uint64_t kBlockBytes = 4096;

}  // namespace

LogCommitter::LogCommitter(Directory* directory, RecoveredLog& recovered,
                           uint64_t segment_bytes)
    : directory_(*directory),
      segment_bytes_(segment_bytes),
      reserve_(directory, segment_bytes),
      file_(std::move(recovered.file)),
      file_bytes_(
          SegmentFileBytes(segment_bytes, recovered.contents.FileBytes())),
      mark_file_(std::move(recovered.mark_file)),
      mark_(recovered.mark),
      mark_lags_(recovered.mark_lags) {}

absl::Status LogCommitter::Open() {
  free_bytes_ = directory_.FreeBytes();
  return reserve_.Open();
}

absl::Status LogCommitter::Append(const Frames& frames) {
  const LogRoom& room = frames.room;
  const bool begins = frames.header.has_value();
  const auto write = [&] {
    return begins ? BeginSegment(frames) : WriteToLast(frames);
  };
  if (begins && !reserve_.exists()) reserve_.Approach(room.reserve_bytes);
  const absl::Status status =
      room.give_up ? reserve_.MakeRoomFor(write)
      : begins     ? reserve_.MakeRoomFor(write, room.floor_bytes)
                   : write();
  const bool has_grown = frames.offset + frames.bytes.size() > file_bytes_;
  if (begins || has_grown || absl::IsResourceExhausted(status) ||
      room.reserve_bytes != wanted_reserve_bytes_)
    KeepReserve(room.reserve_bytes);
  return status;
}

absl::Status LogCommitter::WriteToLast(const Frames& frames) {
  const absl::Status status = file_->Write(frames.offset, frames.bytes);
  if (status.ok()) {
    return frames.bytes.size() > kSmallWriteBytes
               ? status
               : FillAhead(frames.offset + frames.bytes.size());
  }
  if (!absl::IsResourceExhausted(status)) return status;
  filled_ = 0;
  // Some of it may be there. Where even cutting it off needs room, the next
  // write goes over it.
  const absl::Status cut = file_->Truncate(frames.offset);
  if (!cut.ok()) return absl::IsResourceExhausted(cut) ? status : cut;
  const absl::Status room = file_->Reserve(file_bytes_);
  return room.ok() || absl::IsResourceExhausted(room) ? status : room;
}

absl::Status LogCommitter::FillAhead(uint64_t used) {
  if (used <= filled_) return absl::OkStatus();
  const uint64_t end = (used + kFillBytes) / kBlockBytes * kBlockBytes;
  filled_ = std::min(end, file_bytes_);
  if (filled_ <= used) return absl::OkStatus();
  const absl::Status status =
      file_->Write(used, std::string(filled_ - used, '\0'));
  // Where there is no room for them, it goes without.
  return absl::IsResourceExhausted(status) ? absl::OkStatus() : status;
}

absl::Status LogCommitter::BeginSegment(const Frames& frames) {
  const std::string bytes =
      absl::StrCat(EncodeSegmentHeader(*frames.header), frames.bytes);
  const uint64_t size = SegmentFileBytes(segment_bytes_, bytes.size());
  absl::StatusOr<std::unique_ptr<File>> file =
      directory_.Create(kSegmentDraftName);
  if (!file.ok()) return file.status();
  absl::Status status = (*file)->Reserve(size);
  if (status.ok()) status = (*file)->Write(0, bytes);
  if (!status.ok()) {
    file->reset();
    const absl::Status removed = directory_.Remove(kSegmentDraftName);
    return removed.ok() ? status : removed;
  }
  // A large write may have left much of it unused.
  if (frames.trims && frames.offset < file_bytes_ / 16 * 15)
    file_->Truncate(frames.offset).IgnoreError();
  file_ = *std::move(file);
  file_bytes_ = size;
  filled_ = 0;
  return absl::OkStatus();
}

absl::Status LogCommitter::SyncSegment(const std::string& name) {
  absl::Status status = file_->Sync();
  if (!status.ok() || name.empty()) return status;
  status = reserve_.MakeRoomFor(
      [&] { return directory_.Rename(kSegmentDraftName, name); });
  return status.ok() ? directory_.Sync() : status;
}

absl::Status LogCommitter::SetMark(uint64_t first, uint64_t synced,
                                   bool has_values, bool makes_room) {
  const auto write = [&] {
    SyncMarkWriter next = mark_;
    const SyncMarkWriter::Update update = next.Write(first, synced, has_values);
    absl::Status status = mark_file_->Write(update.offset, update.bytes);
    if (status.ok()) mark_ = next;
    return status;
  };
  const absl::Status status =
      makes_room ? reserve_.MakeRoomFor(write) : write();
  mark_lags_ = absl::IsResourceExhausted(status);
  return mark_lags_ ? absl::OkStatus() : status;
}

absl::Status LogCommitter::SyncMark() {
  const absl::Status status = mark_file_->Sync();
  if (status.ok()) mark_.MarkSynced();
  mark_lags_ = absl::IsResourceExhausted(status);
  return mark_lags_ ? absl::OkStatus() : status;
}

void LogCommitter::KeepReserve(uint64_t bytes) {
  wanted_reserve_bytes_ = bytes;
  const bool is_whole = !reserve_.exists() || reserve_.Approach(bytes);
  free_bytes_ = directory_.FreeBytes();
  // Under a quota, the system reports space that this process does not get.
  if (!is_whole) free_bytes_ = std::min(free_bytes_, segment_bytes_);
}

}  // namespace distdb
