#include "core/log/log_reserve.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace distdb {

absl::Status LogReserve::Open() {
  absl::StatusOr<std::unique_ptr<File>> file = directory_->Open(kReserveName);
  if (absl::IsNotFound(file.status())) return absl::OkStatus();
  if (!file.ok()) return file.status();
  const absl::StatusOr<uint64_t> size = (*file)->Size();
  if (!size.ok()) return size.status();
  file_ = *std::move(file);
  bytes_ = *size;
  return absl::OkStatus();
}

absl::Status LogReserve::Resize(uint64_t bytes) {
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
  if (Resize(bytes).ok()) return true;
  while (bytes_ + segment_bytes_ < bytes &&
         Resize(bytes_ + segment_bytes_).ok()) {
  }
  return bytes_ >= bytes;
}

absl::Status LogReserve::MakeRoomFor(absl::FunctionRef<absl::Status()> write,
                                     uint64_t floor_bytes) {
  absl::Status status = Resize(std::max(bytes_, floor_bytes));
  if (!status.ok()) return status;
  status = write();
  while (absl::IsResourceExhausted(status) && bytes_ > floor_bytes) {
    // In whole segments: on a file system that copies on write, cutting a block needs space.
    const absl::Status given = Resize(
        std::max((bytes_ - 1) / segment_bytes_ * segment_bytes_, floor_bytes));
    if (!given.ok()) return given;
    status = write();
  }
  return status;
}

}  // namespace distdb
