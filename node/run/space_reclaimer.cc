#include "node/run/space_reclaimer.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/log/segmented_log.h"
#include "core/modes.h"
#include "core/node_set.h"
#include "core/replica.h"

namespace distdb {
namespace {

constexpr Duration kSnapshotPauseMin = 2 * kSecond;
constexpr Duration kSnapshotPauseMax = 600 * kSecond;
// No shorter than the first pause, so that a snapshot gets its chance.
constexpr int kSecondsBeforeEviction = 3;
constexpr int kSecondsBeforeAbandoning = 30;
constexpr Duration kReportLifetime = 3 * kSecond;

uint64_t AppliedIndexOf(const std::vector<StateMark>& marks) {
  return marks.empty() ? 0 : marks.front().position;
}

}  // namespace

void SpaceReclaimer::Hear(Time now, NodeId peer, const Vitals& vitals) {
  if (!vitals.data_bytes.has_value() || vitals.disk_is_full ||
      vitals.disk_hangs) {
    reports_.erase(peer);
  } else {
    reports_[peer] = {now, AppliedIndexOf(vitals.states), *vitals.data_bytes};
  }
}

void SpaceReclaimer::Turn(Time now) {
  // A fast writer could fill a small disk within a second.
  if (now < due_at_ &&
      driver_.log().position() < position_ + driver_.log().segment_bytes())
    return;
  due_at_ = now + kSecond;
  if (driver_.replica().IsApplying()) return;
  SegmentedLog& log = driver_.log();
  const uint64_t snapshot_bytes = driver_.StoreBytes();
  if (std::exchange(snapshot_at_, driver_.snapshot_at()) !=
      driver_.snapshot_at())
    stored_bytes_ = snapshot_bytes;
  log.Review(
      {.snapshot_bytes = snapshot_bytes,
       .is_short_of_room = IsShort(),
       .free_bytes = disk_.free_bytes().value_or(0),
       .is_between_snapshots = now >= driver_.snapshot_at() + kSecond / 2});
  driver_.RefillReserve();
  if (WantsSnapshot(snapshot_bytes)) {
    RequestSnapshot(now, snapshot_bytes);
  } else {
    pause_ = kSnapshotPauseMin;
    peak_data_bytes_ =
        HasShrunk() ? DataBytes() : std::max(peak_data_bytes_, DataBytes());
  }
  MakeRoomToCatchUp(now);
}

uint64_t SpaceReclaimer::RecentBytes() const {
  return driver_.log().bytes() - driver_.log().values().usage().retired_bytes;
}

bool SpaceReclaimer::IsShort() const {
  return disk_.is_filling() || driver_.disk_is_full() ||
         RecentBytes() > disk_.free_bytes().value_or(UINT64_MAX);
}

bool SpaceReclaimer::HasShrunk() const {
  return 2 * DataBytes() + driver_.replica().config().snapshot_log_bytes <
         peak_data_bytes_;
}

bool SpaceReclaimer::WantsSnapshot(uint64_t snapshot_bytes) const {
  const SegmentedLog& log = driver_.log();
  const Replica& replica = driver_.replica();
  // One that does not fit would only use up the reserve.
  if (IsShort() &&
      snapshot_bytes > log.reserve_bytes() + disk_.free_bytes().value_or(0))
    return false;
  if (log.values().WantsSnapshot()) return true;
  const ValueSegments::Usage& usage = log.values().usage();
  const uint64_t segment = log.segment_bytes();
  const uint64_t recent = RecentBytes();
  // No local snapshot frees what an unfinished transfer has fetched.
  const uint64_t needed =
      snapshot_bytes + segment + 2 * replica.TransferBytes();
  if (log.is_on_reserve() || driver_.disk_is_full()) {
    // What the log has taken since the last one is freed, except for what the store has kept.
    return usage.freeable_bytes > 0 || recent > needed + snapshot_bytes / 4 ||
           driver_.BytesSinceSnapshot() + stored_bytes_ >
               snapshot_bytes + segment / 2;
  }
  if ((IsShort() || HasShrunk()) && driver_.HasLogOrder())
    return recent > 2 * needed;
  const uint64_t usual =
      replica.config().snapshot_log_bytes + snapshot_bytes + segment;
  return usage.live_bytes > usual && recent > 7 * usual + needed;
}

void SpaceReclaimer::RequestSnapshot(Time now, uint64_t snapshot_bytes) {
  const SegmentedLog& log = driver_.log();
  const uint64_t freeable = log.values().usage().freeable_bytes;
  if (freeable != freeable_bytes_ || snapshot_bytes < snapshot_bytes_ / 8 * 7 ||
      (IsShort() && driver_.BytesSinceSnapshot() > log.segment_bytes() / 2))
    pause_ = kSnapshotPauseMin;
  if (now < std::max(driver_.snapshot_at(), asked_at_) + pause_) return;
  asked_at_ = now;
  freeable_bytes_ = freeable;
  snapshot_bytes_ = snapshot_bytes;
  pause_ = std::clamp(2 * pause_, kSnapshotPauseMin, kSnapshotPauseMax);
  driver_.RequestSnapshot(IsShort() || HasShrunk(),
                          "a snapshot would free disk space");
}

uint64_t SpaceReclaimer::DataBytes() const {
  return driver_.log().values().usage().live_bytes + driver_.StoreBytes();
}

std::optional<uint64_t> SpaceReclaimer::IntactDataBytes() const {
  const Replica& replica = driver_.replica();
  // The log counts its values in the first Turn.
  if (!snapshot_at_.has_value() || driver_.log().HasDamaged() ||
      replica.IsApplying() || !driver_.HasLogOrder())
    return std::nullopt;
  return DataBytes();
}

NodeSet SpaceReclaimer::Sources(Time now) const {
  const Replica& replica = driver_.replica();
  const SegmentedLog& log = driver_.log();
  const uint64_t room =
      std::min(DataBytes(), log.bytes() + log.reserve_bytes() +
                                disk_.free_bytes().value_or(0));
  const uint64_t fitting =
      room - std::min(room, std::max(room / 8, log.segment_bytes()));
  const uint64_t applied = AppliedIndexOf(replica.Marks());
  return replica.Voters().Where([&](NodeId voter) {
    const auto found = reports_.find(voter);
    return found != reports_.end() &&
           now < found->second.at + kReportLifetime &&
           found->second.applied_index > applied &&
           found->second.data_bytes < fitting &&
           replica.replicator().Counts(voter);
  });
}

void SpaceReclaimer::MakeRoomToCatchUp(Time now) {
  const Replica& replica = driver_.replica();
  SegmentedLog& log = driver_.log();
  if (std::exchange(position_, log.position()) != log.position() ||
      !driver_.disk_is_full()) {
    stuck_seconds_ = 0;
    return;
  }
  const NodeSet sources = Sources(now);
  if (sources.size() <
          RowOf(replica.config().mode).nodes_needed(replica.Voters().size()) ||
      ++stuck_seconds_ < kSecondsBeforeEviction)
    return;
  const uint64_t bytes =
      std::max(log.values().usage().retired_bytes / 2, 4 * log.segment_bytes());
  if (const size_t files = log.Evict(bytes); files > 0) {
    stuck_seconds_ = 0;
    narrator_.Info(
        "disk",
        absl::StrCat(
            "the other nodes hold less data by now, so this node removes ",
            files,
            " of its old files to catch up; it will fetch the values that are "
            "still in use"));
  } else if (stuck_seconds_ >= kSecondsBeforeAbandoning &&
             sources == replica.Voters().Without(replica.config().self)) {
    driver_.AbandonLog(
        "the disk has no room to catch up, but all other voters hold less data "
        "by now: this node "
        "deletes its log, and recovers by state transfer");
  }
}

}  // namespace distdb
