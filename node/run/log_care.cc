#include "node/run/log_care.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "core/log/segmented_log.h"
#include "net/event_loop.h"

namespace distdb {

LogCare::LogCare(Duration interval, EventLoop* loop, Driver* driver,
                 Narrator* narrator)
    : loop_(*loop),
      driver_(*driver),
      narrator_(*narrator),
      check_(&driver->log(), interval, EventLoop::ReadClock()),
      thread_(loop) {}

void LogCare::Turn() {
  Review();
  const Time now = loop_.now();
  while (const auto failure = driver_.log().values().TakeFailure()) {
    if (damaged_.contains(failure->segment)) continue;
    OnDamaged({failure->segment, driver_.log().PathOf(failure->segment),
               failure->status});
  }
  if (now < check_.due()) return;
  check_.Begin(now);
  thread_.Start([this] { return check_.Read(); },
                [this](const absl::Status& status) { OnRead(status); });
}

void LogCare::OnPeerUp() {
  for (auto& [segment, damage] : damaged_) damage.passes = damage.left = 1;
}

void LogCare::OnRead(const absl::Status& status) {
  if (!check_.sees_disk() && !std::exchange(is_blind_told_, true)) {
    narrator_.Info(
        "log_check",
        absl::StrCat(driver_.log().path(),
                     ": this file system does not support direct I/O "
                     "(O_DIRECT), so corruption on disk may be detected late"));
  }
  const std::optional<LogCheck::Finding> finding =
      check_.End(EventLoop::ReadClock(), status);
  if (!finding.has_value()) return;
  if (!finding->status.ok()) return OnDamaged(*finding);
  if (damaged_.erase(finding->segment) == 0) return;
  narrator_.Info("log_mended",
                 absl::StrCat(finding->path, ": is intact again"));
}

void LogCare::OnDamaged(const LogCheck::Finding& finding) {
  const std::string what =
      absl::StrCat(finding.path, ": ", finding.status.message());
  const auto [found, is_new] =
      damaged_.try_emplace(finding.segment, Damage{finding.path});
  Damage& damage = found->second;
  if (is_new) {
    narrator_.Error(
        "log_damaged",
        absl::StrCat(
            what, "; ",
            !driver_.log().IsNeeded(finding.segment)
                ? "this node is moving its values out of that file. Check the "
                  "disk for faults"
                : "this node is writing a snapshot to replace that file. Do "
                  "not stop the node until it logs that the file is removed: "
                  "it would not restart. Check the disk for faults"));
  } else {
    if (driver_.is_mending() || --damage.left > 0) return;
    damage.passes = std::min(2 * damage.passes, kPassesMax);
    damage.left = damage.passes;
  }
  driver_.Mend(finding.segment, what);
}

void LogCare::Review() {
  const SegmentedLog& log = driver_.log();
  std::erase_if(damaged_, [&](const auto& each) {
    if (log.HasFile(each.first)) return false;
    narrator_.Info("log_mended",
                   absl::StrCat(each.second.path,
                                ": removed, a snapshot has replaced it"));
    return true;
  });
  if (driver_.is_mending()) return;
  for (auto& [segment, damage] : damaged_) {
    if (damage.stays || !log.IsNeeded(segment)) continue;
    damage.stays = true;
    narrator_.Error(
        "log_damaged",
        absl::StrCat(
            damage.path,
            ": kept for now, because another node may still need its records; "
            "it will be removed once that node has caught up"));
  }
}

}  // namespace distdb
