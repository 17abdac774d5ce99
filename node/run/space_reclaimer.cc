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
// The peers need some time for the snapshot that they will send.
constexpr int kSecondsBeforeOverdraft = 10;
constexpr int kSecondsBeforeReopening = 15;
constexpr int kSecondsBeforeAbandoning = 30;
constexpr Duration kReopeningPause = 600 * kSecond;
constexpr Duration kReportLifetime = 3 * kSecond;
// In entries. About so many may have been in flight when the disk filled.
constexpr uint64_t kShortBacklog = 256;

uint64_t AppliedIndexOf(const std::vector<StateMark>& marks) {
  return marks.empty() ? 0 : marks.front().position;
}

}  // namespace

SpaceReclaimer::SpaceReclaimer(const DiskWatch* disk, Driver* driver,
                               Narrator* narrator)
    : disk_(*disk), driver_(*driver), narrator_(*narrator) {}

void SpaceReclaimer::Hear(Time now, NodeId peer, const Vitals& vitals) {
  if (vitals.disk_is_full) {
    full_peers_bytes_ =
        std::max(full_peers_bytes_, vitals.data_bytes.value_or(0));
  }
  if (!vitals.data_bytes.has_value() || vitals.disk_is_full ||
      vitals.disk_hangs) {
    reports_.erase(peer);
  } else {
    reports_[peer] = {now, AppliedIndexOf(vitals.states), *vitals.data_bytes,
                      vitals.disk_is_on_reserve};
  }
}

uint64_t SpaceReclaimer::RoomBytes() const {
  return disk_.free_bytes().value_or(0) + driver_.log().segment_bytes();
}

void SpaceReclaimer::ReportRoom() {
  if (!driver_.HasLogOrder() ||
      std::exchange(reported_measurement_, disk_.measurements()) ==
          disk_.measurements())
    return;
  const uint64_t room =
      disk_.free_bytes().has_value() ? RoomBytes() : UINT64_MAX;
  driver_.Handle(LoadFailed{.token = LoadFailed::kRoom, .room_bytes = room});
}

void SpaceReclaimer::Turn(Time now) {
  ReportRoom();
  // A fast writer could fill a small disk within a second.
  if (now < due_at_ &&
      driver_.log().position() < position_ + driver_.log().segment_bytes())
    return;
  due_at_ = now + kSecond;
  if (driver_.replica().IsApplying()) return;
  SegmentedLog& log = driver_.log();
  const uint64_t snapshot_bytes = driver_.SnapshotBytes();
  if (std::exchange(snapshot_at_, driver_.snapshot_at()) !=
      driver_.snapshot_at())
    stored_bytes_ = snapshot_bytes;
  log.Review(
      {.snapshot_bytes = snapshot_bytes,
       .is_short_of_room = IsShort(),
       .free_bytes = disk_.free_bytes().value_or(0),
       .is_between_snapshots = now >= driver_.snapshot_at() + kSecond / 2});
  driver_.RefillReserve();
  if (log.is_on_reserve() ||
      (driver_.disk_is_full() && !driver_.HasLogOrder()) ||
      disk_.free_bytes().value_or(UINT64_MAX) < snapshot_bytes) {
    driver_.Handle(LoadFailed{LoadFailed::kLastRoom,
                              "the next snapshot needs the reserve"});
  }
  ShedForFullPeers();
  if (WantsSnapshot(snapshot_bytes)) {
    RequestSnapshot(now, snapshot_bytes);
  } else {
    pause_ = kSnapshotPauseMin;
    peak_data_bytes_ =
        HasShrunk() ? DataBytes() : std::max(peak_data_bytes_, DataBytes());
  }
  if (std::exchange(position_, log.position()) != log.position() ||
      !driver_.disk_is_full()) {
    stuck_seconds_ = 0;
    blocked_since_.reset();
    // The writes that now commit without this node would use up the room for its peers' snapshot.
    if (has_lent_ && !IsEndpoint() && HaveOthersRoom(now)) {
      has_lent_ = false;
      log.RevokeOverdraft();
    }
    return;
  }
  blocked_since_ = blocked_since_.value_or(now);
  // The refused write may be the delete or compaction without which no snapshot fits.
  if (IsDeadlocked(now, kSecondsBeforeOverdraft) &&
      !driver_.replica().IsMakingRoom()) {
    has_lent_ = true;
    log.AllowOverdraft();
  }
  MakeRoomToCatchUp(now);
}

bool SpaceReclaimer::IsEndpoint() const {
  const Replica& replica = driver_.replica();
  return replica.grants() != nullptr && replica.ServesData() &&
         !replica.Voters().Contains(replica.config().self);
}

bool SpaceReclaimer::HaveOthersRoom(Time now) const {
  const Replica& replica = driver_.replica();
  const NodeSet with_room = HealthyVotersAt(0, now).Where(
      [this](NodeId voter) { return !reports_.at(voter).is_on_reserve; });
  return with_room.size() >=
         RowOf(replica.config().mode).nodes_needed(replica.Voters().size());
}

bool SpaceReclaimer::IsDeadlocked(Time now, int seconds) const {
  const Replica& replica = driver_.replica();
  if (!blocked_since_.has_value() ||
      now < *blocked_since_ + seconds * kSecond || !driver_.HasLogOrder())
    return false;
  const ModeRow& mode = RowOf(replica.config().mode);
  const int voters = replica.Voters().size();
  const uint64_t applied = AppliedIndexOf(replica.Marks());
  const int ahead = HealthyVotersAt(applied + 1, now).size();
  if (ahead <= mode.Liars(voters)) return true;
  // An application has only its endpoint.
  const bool is_needed = ahead < mode.nodes_needed(voters) || IsEndpoint();
  // A long backlog would use up the room for the peers' snapshot in vain.
  return is_needed && !CanTransfer(Sources(now)) &&
         HealthyVotersAt(applied + kShortBacklog, now).size() <=
             mode.Liars(voters);
}

bool SpaceReclaimer::CanTransfer(NodeSet sources) const {
  const Replica& replica = driver_.replica();
  const ModeRow& mode = RowOf(replica.config().mode);
  // In mode ordered, fewer voters get no stable checkpoint, and so would send only entries.
  return sources.size() >=
         (mode.survives_liars ? mode.nodes_needed(replica.Voters().size()) : 1);
}

bool SpaceReclaimer::HasSnapshotRunOut() const {
  return driver_.replica().IsMakingRoom() && driver_.log().reserve_bytes() == 0;
}

uint64_t SpaceReclaimer::ClearlyLessThan(uint64_t bytes) const {
  return bytes -
         std::min(bytes, std::max(bytes / 8, driver_.log().segment_bytes()));
}

void SpaceReclaimer::ShedForFullPeers() {
  peak_since_shedding_ = std::max(peak_since_shedding_, DataBytes());
  // A peer that lies about its data gets no snapshot unless this node's data has shrunk.
  const uint64_t stuck_bytes =
      std::min(std::exchange(full_peers_bytes_, 0), peak_since_shedding_);
  if (DataBytes() >= ClearlyLessThan(stuck_bytes) || !driver_.HasLogOrder())
    return;
  peak_since_shedding_ = DataBytes();
  // In mode ordered, a peer counts as lagging only once there is a checkpoint ahead of it.
  shedding_snapshots_ = 2;
  pause_ = kSnapshotPauseMin;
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
  if (shedding_snapshots_ > 0 || log.values().WantsSnapshot()) return true;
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
  driver_.RequestSnapshot(IsShort() || HasShrunk() || shedding_snapshots_ > 0,
                          "a snapshot would free disk space");
  shedding_snapshots_ = std::max(shedding_snapshots_ - 1, 0);
}

std::optional<SpaceReclaimer::Reopening> SpaceReclaimer::WantedReopening(
    Time now, const std::optional<Reopening>& last) const {
  if (stuck_seconds_ < kSecondsBeforeReopening &&
      !(HasSnapshotRunOut() && IsDeadlocked(now, kSecondsBeforeReopening)))
    return std::nullopt;
  const uint64_t applied = AppliedIndexOf(driver_.replica().Marks());
  if (last.has_value() && applied <= last->applied_index &&
      now < last->at + kReopeningPause)
    return std::nullopt;
  return Reopening{now, applied};
}

uint64_t SpaceReclaimer::DataBytes() const {
  // One large write may be refused although a part of it would fit.
  const uint64_t fitting = std::min(driver_.refused_bytes(), RoomBytes());
  return driver_.log().values().usage().live_bytes + driver_.SnapshotBytes() +
         fitting;
}

std::optional<uint64_t> SpaceReclaimer::IntactDataBytes() const {
  const Replica& replica = driver_.replica();
  // The log counts its values in the first Turn.
  if (!snapshot_at_.has_value() || driver_.log().HasDamaged() ||
      replica.IsApplying() || !driver_.HasLogOrder())
    return std::nullopt;
  return DataBytes();
}

NodeSet SpaceReclaimer::HealthyVotersAt(uint64_t index, Time now) const {
  const Replica& replica = driver_.replica();
  return replica.Voters().Where([&](NodeId voter) {
    const auto found = reports_.find(voter);
    return found != reports_.end() &&
           now < found->second.at + kReportLifetime &&
           found->second.applied_index >= index &&
           replica.replicator().Counts(voter);
  });
}

NodeSet SpaceReclaimer::Sources(Time now) const {
  const Replica& replica = driver_.replica();
  const SegmentedLog& log = driver_.log();
  // A snapshot that has run out of room may be of an earlier and larger state.
  const bool has_run_out =
      HasSnapshotRunOut() && replica.store().history() != nullptr;
  const uint64_t own = std::max<uint64_t>(
      DataBytes(), has_run_out ? replica.replicator().SnapshotBytesMax() : 0);
  const uint64_t room =
      std::min(own, log.bytes() + log.reserve_bytes() + RoomBytes());
  const uint64_t fitting = ClearlyLessThan(room);
  const uint64_t applied = AppliedIndexOf(replica.Marks());
  return HealthyVotersAt(applied + (has_run_out ? 0 : 1), now)
      .Where([&](NodeId voter) {
        return reports_.at(voter).data_bytes < fitting;
      });
}

void SpaceReclaimer::MakeRoomToCatchUp(Time now) {
  const Replica& replica = driver_.replica();
  SegmentedLog& log = driver_.log();
  const NodeSet sources = Sources(now);
  const ModeRow& mode = RowOf(replica.config().mode);
  const bool has_quorum =
      sources.size() >= mode.nodes_needed(replica.Voters().size());
  if (!CanTransfer(sources) || ++stuck_seconds_ < kSecondsBeforeEviction)
    return;
  const uint64_t bytes =
      std::max(log.values().usage().retired_bytes / 2, 4 * log.segment_bytes());
  // It gives up data only while a quorum of others has it.
  if (const size_t files = has_quorum ? log.Evict(bytes) : 0; files > 0) {
    stuck_seconds_ = 0;
    narrator_.Info(
        "disk",
        absl::StrCat(
            "the other nodes hold less data by now, so this node removes ",
            files,
            " of its old files to catch up; it will fetch the values that are "
            "still in use"));
  } else if (stuck_seconds_ >= kSecondsBeforeAbandoning &&
             (IsEndpoint() ||
              sources == replica.Voters().Without(replica.config().self))) {
    driver_.AbandonLog(
        "the disk has no room to catch up, but the other voters hold less data "
        "by now: this node deletes its log, and recovers by state transfer");
  } else if (stuck_seconds_ >= kSecondsBeforeOverdraft) {
    // The refused entries go first, and then the snapshot that replaces them.
    const NodeSet fitting = sources.Where([&](NodeId source) {
      return reports_.at(source).data_bytes < log.reserve_bytes();
    });
    if (fitting.size() <= sources.size() / 2) return;
    has_lent_ = false;
    log.AllowOverdraft();
  }
}

}  // namespace distdb
