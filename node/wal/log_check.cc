#include "node/wal/log_check.h"

#include <time.h>

#include <algorithm>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/log/log_format.h"
#include "core/log/log_reader.h"
#include "core/log/log_recovery.h"
#include "node/wal/directory.h"

namespace distdb {
namespace {

constexpr uint64_t kPieceBytes = 1024 * 1024;

// For each moment of work, so many of rest.
constexpr Duration kProcessorRest = 99;
constexpr Duration kDiskRest = 4;

Duration ReadThreadClock() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return time.tv_sec * kSecond + time.tv_nsec;
}

bool IsDamage(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsInvalidArgument(status) ||
         absl::IsNotFound(status);
}

}  // namespace

LogCheck::LogCheck(const SegmentedLog* log, Duration interval, Time now)
    : log_(*log), interval_(interval), due_(now + interval) {}

void LogCheck::Begin(Time now) {
  began_ = now;
  due_ = kNever;
  if (segment_.has_value()) {
    const auto still = log_.FindSynced(segment_->header.number);
    if (!still.has_value() || still->header != segment_->header) {
      segment_.reset();
    }
  }
  if (!segment_.has_value()) {
    segment_ = log_.FindSynced(next_);
    // The next pass. A log always has a segment.
    if (!segment_.has_value()) segment_ = log_.FindSynced(0);
    check_.emplace(*segment_);
    path_ =
        absl::StrCat(log_.path(), "/", SegmentName(segment_->header.number));
    next_ = segment_->header.number + 1;
  }
  left_ = segment_->FileBytes() - check_->offset();
}

absl::Status LogCheck::Read() {
  const Duration began = ReadThreadClock();
  const absl::StatusOr<DiskBytes> read =
      ReadFromDisk(path_, check_->offset(),
                   std::min(left_, std::max(kPieceBytes, check_->wanted())));
  sees_disk_ = !read.ok() || read->is_certain;
  absl::Status status = read.ok() ? check_->Take(read->bytes) : read.status();
  processor_time_ = ReadThreadClock() - began;
  return status;
}

std::optional<LogCheck::Finding> LogCheck::End(Time now,
                                               const absl::Status& status) {
  const uint64_t all =
      log_.bytes() + log_.segments() * uint64_t{kSegmentHeaderBytes};
  // Behind damage nothing is read, and the pass is to take as long.
  const uint64_t left =
      status.ok() ? segment_->FileBytes() - check_->offset() : 0;
  const double share =
      static_cast<double>(left_ - left) / static_cast<double>(all);
  const auto pause = static_cast<Duration>(static_cast<double>(interval_) *
                                           std::min(share, 1.0));
  due_ = std::max({began_ + pause, now + kProcessorRest * processor_time_,
                   now + kDiskRest * (now - began_)});
  if (status.ok() && !check_->is_done()) return std::nullopt;
  const uint64_t number = segment_->header.number;
  segment_.reset();
  // It may have been removed while it was read.
  const auto still = log_.FindSynced(number);
  const bool is_there = still.has_value() && still->header.number == number;
  if (!is_there || (!status.ok() && !IsDamage(status))) return std::nullopt;
  return Finding{number, path_, status};
}

}  // namespace distdb
