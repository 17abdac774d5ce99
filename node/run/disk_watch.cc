#include "node/run/disk_watch.h"

#include <sys/statvfs.h>

#include <algorithm>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/log/log_recovery.h"
#include "core/log/segmented_log.h"
#include "core/types.h"
#include "net/event_loop.h"
#include "node/log/directory.h"

namespace distdb {
namespace {

std::string Megabytes(uint64_t bytes) {
  return absl::StrCat(bytes / 1'000'000, " MB");
}

}  // namespace

std::optional<uint64_t> FreeBytes(const std::string& path) {
  struct statvfs disk {};
  if (statvfs(path.c_str(), &disk) != 0) return std::nullopt;
  return uint64_t{disk.f_bavail} * disk.f_frsize;
}

DiskWatch::DiskWatch(EventLoop* loop, const Driver* driver, Narrator* narrator)
    : loop_(*loop), driver_(*driver), narrator_(*narrator), thread_(loop) {}

void DiskWatch::Turn() {
  const Time now = EventLoop::ReadClock();
  const Time since = AskedSince();
  const bool is_late = since != kNever && now - since >= kPatience;
  late_since_ = is_late ? std::min(late_since_, now) : kNever;
  if (!is_late && hangs_) {
    hangs_ = false;
    narrator_.Info("disk", "the disk is responsive again");
  } else if (is_late && !hangs_ && now - late_since_ >= kSecondLook) {
    hangs_ = true;
    narrator_.Error(
        "disk", absl::StrCat("the disk of ", driver_.log().path(),
                             " has not responded for ", kPatience / kSecond,
                             " s: this node may refuse writes until it does"));
  }
  // A fast writer could fill the disk within kInterval.
  const SegmentedLog& log = driver_.log();
  const bool has_grown =
      look_at_ != kNever && log.has_values() &&
      log.position() - looked_at_position_ > log.segment_bytes();
  if (now >= look_at_ || has_grown) Look();
}

Time DiskWatch::NextDeadline() const {
  const Time since = AskedSince();
  if (hangs_ || since == kNever) return look_at_;
  return std::min(look_at_, late_since_ == kNever ? since + kPatience
                                                  : late_since_ + kSecondLook);
}

Time DiskWatch::AskedSince() const {
  return std::min(driver_.syncing_since(), looks_since_);
}

void DiskWatch::Look() {
  look_at_ = kNever;
  looked_at_position_ = driver_.log().position();
  looks_since_ = EventLoop::ReadClock();
  const auto first = driver_.log().FindSynced(0);
  const std::string file =
      first.has_value() ? SegmentName(first->header.number) : "";
  thread_.Start(
      [this, path = driver_.log().path(), file] {
        // What is wrong with the bytes, LogCare finds out.
        ReadFromDisk(absl::StrCat(path, "/", file), 0, 1).IgnoreError();
        found_ = FreeBytes(path);
        return absl::OkStatus();
      },
      [this](const absl::Status&) { OnLooked(); });
}

void DiskWatch::OnLooked() {
  look_at_ = std::exchange(looks_since_, kNever) + kInterval;
  free_bytes_ = found_;
  ++measurements_;
  constexpr uint64_t kSpareSegments = 16;
  const SegmentedLog& log = driver_.log();
  // Some of the spare segments are in the reserve.
  const uint64_t spare =
      std::min(kSpareSegments * log.segment_bytes(), log.ValueBytes()) -
      (holds_values() ? LogReserve::kBorrowedSegments * log.segment_bytes()
                      : 0);
  const uint64_t needed = spare + driver_.replica().SnapshotBytesMax() +
                          driver_.replica().config().snapshot_log_bytes;
  const bool is_nearly_full = free_bytes_.has_value() && *free_bytes_ < needed;
  is_filling_ = free_bytes_.has_value() && *free_bytes_ < 2 * needed;
  if (is_nearly_full == is_nearly_full_) return;
  is_nearly_full_ = is_nearly_full;
  if (!is_nearly_full) {
    return narrator_.Info("disk", "the disk has enough free space again");
  }
  narrator_.Error(
      "disk",
      absl::StrCat(
          "the disk of ", driver_.log().path(),
          " is nearly full: ", Megabytes(*free_bytes_),
          " are free, and the write-ahead log and its next snapshot may need ",
          Megabytes(needed),
          holds_values()
              ? "; writes that add data are refused until you free up space, "
                "or delete keys and compact"
              : "; free up space, or writes will block"));
}

}  // namespace distdb
