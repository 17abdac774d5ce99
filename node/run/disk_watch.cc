#include "node/run/disk_watch.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "core/log/log_recovery.h"
#include "core/log/segmented_log.h"
#include "net/event_loop.h"
#include "node/wal/directory.h"

namespace distdb {

DiskWatch::DiskWatch(EventLoop* loop, Driver* driver, Narrator* narrator)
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
  FollowBudget();
  if (now >= look_at_) Look();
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
  driver_.MeasureDisk();
  looks_since_ = EventLoop::ReadClock();
  const auto first = driver_.log().FindSynced(0);
  const std::string file =
      first.has_value() ? SegmentName(first->header.number) : "";
  thread_.Start(
      [path = driver_.log().path(), file] {
        // What is wrong with the bytes, LogCare finds out.
        ReadFromDisk(absl::StrCat(path, "/", file), 0, 1).IgnoreError();
        return absl::OkStatus();
      },
      [this](const absl::Status&) {
        look_at_ = std::exchange(looks_since_, kNever) +
                   (is_nearly_full_ ? kSecond : kInterval);
      });
}

void DiskWatch::FollowBudget() {
  const bool is_short = driver_.budget().IsShort();
  if (std::exchange(is_nearly_full_, is_short) == is_short) return;
  if (!is_short)
    return narrator_.Info("disk", "the disk has enough free space again");
  narrator_.Error(
      "disk",
      absl::StrCat("the disk of ", driver_.log().path(),
                   " is nearly full, so this node refuses writes that add "
                   "data; delete keys and compact, or give it ",
                   DescribeMissingBytes()));
}

std::string DiskWatch::DescribeMissingBytes() const {
  return absl::StrCat("at least ", (driver_.MissingBytes() >> 20) + 1,
                      " MiB more");
}

}  // namespace distdb
