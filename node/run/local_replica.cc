#include "node/run/local_replica.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "core/base/version.h"
#include "core/config.h"
#include "core/event.h"
#include "core/log/log_format.h"
#include "core/log/log_recovery.h"
#include "core/log/segmented_log.h"
#include "core/modes.h"
#include "core/replica/health.h"
#include "core/replica/log_tail.h"
#include "net/tls/keys.h"
#include "node/config/member_count.h"
#include "node/run/disk_watch.h"
#include "node/wal/directory.h"
#include "node/wal/open_files.h"

namespace distdb {
namespace {

Driver::Now ReadClocks() {
  const auto wall = std::chrono::system_clock::now().time_since_epoch();
  return {EventLoop::ReadClock(),
          WallTime(std::chrono::nanoseconds(wall).count())};
}

bool HasNoFrame(const std::string& segment) {
  const absl::StatusOr<DiskBytes> first =
      ReadFromDisk(segment, kSegmentHeaderBytes, kLogFrameHeaderBytes);
  return first.ok() &&
         first->bytes.find_first_not_of('\0') == std::string::npos;
}

// What a start has to read. A node that has only waited for its data has an empty segment, which
// does not bind it to the members of that start.
uint64_t LogFilesBytes(const Directory& directory, bool may_be_empty) {
  uint64_t bytes = 0;
  const absl::StatusOr<std::vector<std::string>> names = directory.List();
  if (!names.ok()) return 0;
  for (const std::string& name : *names) {
    std::error_code error;
    const std::string path = directory.path() + "/" + name;
    const uint64_t size = std::filesystem::file_size(path, error);
    if (absl::StartsWith(name, "log-") && !error &&
        !(may_be_empty && HasNoFrame(path)))
      bytes += size;
  }
  return bytes;
}

// For Vitals::delivered.
std::vector<Seq> DeliveredBy(const Replica& replica) {
  std::vector<Seq> delivered;
  if ((RowOf(replica.config().mode).commands & kMayTransact) != 0)
    return delivered;
  for (const NodeId origin : replica.Members()) {
    delivered.resize(origin.value() + 1);
    delivered.back() = replica.Watermark(origin);
  }
  return delivered;
}

}  // namespace

absl::Status LocalReplica::Lock() {
  absl::StatusOr<std::unique_ptr<Directory>> directory =
      LockDirectory(config_.data_dir(), &progress_.reads);
  if (!directory.ok()) return directory.status();
  directory_ = *std::move(directory);
  progress_.bytes = LogFilesBytes(*directory_, markers_.MayHaveEmptyLog());
  if (config_.mode() == ORDERED) progress_.passes = 3;
  return absl::OkStatus();
}

absl::Status LocalReplica::Load(const Start& start) {
  DISTDB_CHECK(directory_ != nullptr, "it is locked, and loaded only once");
  Config core = CoreConfig(config_, &digester_);
  if (start.in_epoch != nullptr) core = start.in_epoch(core);
  core.joins_from = start.joins_from;
  core.raft.process = static_cast<uint64_t>(ReadClocks().wall.value());
  if (start.keys != nullptr) {
    std::optional<PublicKey> admin;
    if (config_.has_admin_key()) admin = *ParsePublicKey(config_.admin_key());
    signer_ =
        std::make_unique<KeySigner>(start.keys->key(), Pins(config_), admin);
    noting_signer_ = std::make_unique<NotingSigner>(signer_.get());
    core.signer = noting_signer_.get();
  }
  std::optional<LongStart> meanwhile;
  meanwhile.emplace(&loop_, start.silence, start.meanwhile);
  const uint64_t free_bytes = directory_->FreeBytes();
  absl::StatusOr<SegmentedLog::Opened> opened = SegmentedLog::Open(
      std::move(directory_),
      LogIdentity{LogClusterId(config_), core.self, core.epoch},
      config_.segment_bytes(), &payloads_, free_bytes);
  if (!opened.ok()) return opened.status();
  const bool has_records = !opened->records.empty();
  payloads_.ReadFrom(opened->log.get());
  const auto exit = [this](const absl::Status& why) {
    narrator_.Error("log_failed", why.message());
    std::_Exit(1);  // In the middle of a step, whose effects are void.
  };
  core.value_log = opened->log.get();
  if (!config_.audit_log().empty()) {
    audit_log_ = std::make_unique<AuditLog>(config_);
    core.write_sink = audit_log_.get();
    // Only a log says which writes the file lacks.
    if (has_records && (RowOf(core.mode).commands & kMayTransact) == 0)
      audit_log_->NoteGap("restart");
  }
  opened->log->SetOpenFilesMax(SegmentFilesMax(RaiseOpenFilesLimit()));
  opened->log->values().SetExit([exit](const absl::Status& why) {
    exit(absl::Status(why.code(),
                      absl::StrCat(WithRemedy(why).message(),
                                   ". A lone node needs a restore instead")));
  });
  absl::StatusOr<std::unique_ptr<Replica>> replica =
      Replica::Create(core, opened->records);
  absl::Status settled;
  if (replica.ok()) {
    (*replica)->TellArrivals(&arrivals_);
    // The log since the last snapshot may be larger than the store, and peers seldom need it.
    settled = (RowOf(core.mode).commands & kMayTransact) != 0
                  ? payloads_.KeepOnDisk(exit)
                  : payloads_.Settle(std::move(opened->records));
  }
  meanwhile.reset();
  progress_.reads.time = 0;
  if (opened->torn_bytes > 0) {
    narrator_.Info(
        "torn_tail",
        absl::StrCat(opened->torn_file, ": truncated ", opened->torn_bytes,
                     " bytes of a torn write left by a crash"));
  }
  if (!replica.ok()) {
    return absl::Status(
        replica.status().code(),
        absl::StrCat(opened->log->path(), ": ", replica.status().message()));
  }
  if (!settled.ok()) return settled;
  if (audit_log_ != nullptr) audit_log_->NoteLogEnd(LastPosition(**replica));
  if (core.start == Seq(0)) RecordMemberCount(config_);
  driver_ = std::make_unique<Driver>(
      *std::move(replica), std::move(opened->log), ReadClocks, start.host);
  is_replaying_ = driver_->replica().IsApplying();
  sync_ = std::make_unique<SyncThread>(&loop_);
  log_care_ =
      std::make_unique<LogCare>(config_.log_check_interval_ms() * kMillisecond,
                                &loop_, driver_.get(), &narrator_);
  memory_ =
      std::make_unique<MemoryCare>(config_.memory_max(), start.weak_quorum,
                                   &loop_, driver_.get(), &narrator_);
  disk_ = std::make_unique<DiskWatch>(&loop_, driver_.get(), &narrator_);
  damaged_keys_ = std::make_unique<DamagedKeys>(driver_.get(), &narrator_);
  prefetcher_ = std::make_unique<ValuePrefetcher>(&loop_, &driver_->log());
  return OpenFounding(has_records);
}

absl::Status LocalReplica::OpenFounding(bool has_records) {
  const Config& core = replica().config();
  founding_ =
      std::make_unique<membership::Founding>(membership::Founding::Start{
          .has_records = has_records,
          .was_recovering = markers_.IsRecovering(),
          .was_founding = markers_.IsFounding(),
          .has_permission = markers_.HasPermission(),
          .could_found =
              core.start == Seq(0) && MembersOf(core).Contains(core.self)});
  if (founding_->is_waiting()) driver_->Suspend();
  absl::Status status =
      has_records ? markers_.RemovePermission() : absl::OkStatus();
  status.Update(markers_.Record(founding_->state()));
  return status;
}

membership::Founding::Voters LocalReplica::voters() const {
  const NodeSet all = replica().Voters();
  return {all, RowOf(replica().config().mode).Liars(all.size())};
}

absl::Status LocalReplica::Resume() {
  DISTDB_CHECK(!founding().is_waiting(), "a waiting replica does not run");
  absl::Status status = markers_.Record(founding().state());
  if (status.ok()) driver().Resume();
  return status;
}

absl::Status LocalReplica::Found() {
  if (!founding().is_waiting()) return absl::OkStatus();
  if (!founding().MayPermit() ||
      FindMember(config_, config_.node_id()).joins()) {
    return absl::FailedPreconditionError(
        "this node knows that its cluster was founded before; if too few nodes "
        "still have the data, restore a backup into a new cluster");
  }
  absl::Status status = markers_.AddPermission();
  if (status.ok()) founding_->Permit();
  return status;
}

absl::Status LocalReplica::NoteRecovery() {
  // Until its peers have answered, a leaderless replica does not know what it lacks.
  if (founding().state() == membership::Founding::State::kHasData ||
      driver().is_suspended() || replica().recall().IsUnderWay() ||
      !HasItsData(replica()) || LacksFounders() ||
      founding().IsBehind(DeliveredBy(replica()), voters()))
    return absl::OkStatus();
  founding_->NoteHasData();
  return markers_.Record(founding().state());
}

absl::Status LocalReplica::BeginRecording() {
  if (config_.record_file().empty()) return absl::OkStatus();
  absl::StatusOr<std::unique_ptr<FileRecorder>> recorder =
      FileRecorder::Create({.path = config_.record_file(),
                            .bytes = config_.record_bytes(),
                            .files = config_.record_files(),
                            .cluster = config_.cluster_id(),
                            .signer = noting_signer_.get(),
                            .stored_bytes_max = memory().max()},
                           replica(), &narrator_);
  if (!recorder.ok()) return recorder.status();
  if ((*recorder)->has_ended()) return absl::OkStatus();
  recorder_ = *std::move(recorder);
  driver().SetObserver(recorder_.get());
  narrator_.Info("recording",
                 absl::StrCat("recording to ", config_.record_file()));
  return absl::OkStatus();
}

void LocalReplica::Turn() {
  is_replaying_ = is_replaying_ && replica().IsApplying();
  log_care().Turn();
  damaged_keys().Turn(loop_.now());
  disk().Turn();
  const SegmentedLog& log = driver().log();
  const ValueSegments::Usage& values = log.values().usage();
  memory().NoteDisk(
      {.holds_values = std::max(values.retired_bytes, values.live_bytes) >
                       4 * log.segment_bytes(),
       .is_short = disk().is_nearly_full(),
       .is_stalled = driver().disk_is_full() || disk().hangs()},
      log.bytes() + log.free_bytes().value_or(0));
  memory().Turn();
  if (loop_.now() >= check_hazards_at_) LogHazards();
  if (audit_log_ != nullptr) WatchAuditLog();
}

void LocalReplica::WatchAuditLog() {
  audit_log_->SetDiskIsShort(disk().is_nearly_full());
  const std::optional<absl::Status> news = audit_log_->TakeNews();
  if (!news.has_value()) return;
  if (news->ok())
    return narrator_.Info("audit", "the audit log is being written again");
  narrator_.Error("audit",
                  absl::StrCat("the audit log cannot be written, and will have "
                               "a gap unless you fix that soon: ",
                               news->message()));
}

void LocalReplica::NoteStateTransfer() {
  // With a log, the replica has told it.
  if (audit_log_ != nullptr && !driver().HasLogOrder())
    audit_log_->NoteGap("state transfer");
}

absl::Status LocalReplica::CheckEntryFormat() const {
  if (!replica().AwaitsUpgrade()) return absl::OkStatus();
  if (MayMembersChange(config_)) return ReadOnlyUntilUpgrade();
  return absl::FailedPreconditionError(absl::StrCat(
      ReadOnlyUntilUpgrade().message(), "; that is a membership change, and ",
      WhyMembersStay(config_).message()));
}

Hazards LocalReplica::FindHazards() const {
  Hazards hazards = HazardsOf(replica(), memory().Tightest().percent());
  if (!replica().AwaitsUpgrade() || !HasItsData(replica())) return hazards;
  // After a restart, the switch may be in the log and not yet known to be committed.
  const Members& last = *replica().replicator().LastMembers();
  if (!last.formats.contains(kLatestEntryFormat))
    hazards.old_format = std::string(CheckEntryFormat().message());
  return hazards;
}

void LocalReplica::LogHazards() {
  const Time now = loop_.now();
  check_hazards_at_ = now + kSecond;
  const auto hazards = FindHazards().All();
  for (size_t i = 0; i < hazards.size(); ++i) {
    if (hazards[i].empty() || now < log_hazard_at_[i]) continue;
    log_hazard_at_[i] = now + 600 * kSecond;
    narrator_.Error("hazard", hazards[i]);
  }
}

void LocalReplica::StartSync() {
  const bool is_first = driver().log().last() > Token(0) &&
                        !std::exchange(has_synced_record_, true);
  sync_->Start(
      [this, is_first, log = &driver().log()] {
        // On this thread, so that a busy event loop does not pass for a slow disk.
        const Time began = EventLoop::ReadClock();
        absl::Status status = log->Sync();
        sync_took_ = EventLoop::ReadClock() - began;
        return status.ok() && is_first ? markers_.RemovePermission() : status;
      },
      [this](const absl::Status& status) {
        const SegmentedLog& log = driver().log();
        if (log.syncs_files())
          sync_time_.NoteSync(sync_took_, log.sync_bytes());
        driver().OnSynced(status);
      });
}

std::optional<Payload> LocalReplica::Read(const Payload& on_disk) {
  absl::StatusOr<Payload> read = payloads_.TryBorrow(on_disk);
  if (read.ok()) return *std::move(read);
  const std::string why(absl::StripSuffix(
      read.status().message(), absl::StrCat("; ", kCorruptedLogRemedy)));
  if (!std::exchange(has_logged_read_error_, true))
    narrator_.Error("log_damaged",
                    why + "; the peer gets a snapshot, or asks another node");
  if (replica().config().mode == Mode::kRaft) {
    loop_.Post([this, why] {
      driver().Handle(LoadFailed{LoadFailed::kRecoveredEntry, why});
    });
  }
  return std::nullopt;
}

void LocalReplica::Hear(NodeId peer, const std::string& key,
                        const Vitals& vitals) {
  memory().Hear(peer, key, vitals);
  founding_->NotePeer(peer, vitals.founding, voters(), vitals.delivered);
}

void LocalReplica::Forget(NodeId peer) {
  memory().Forget(peer);
  founding_->NotePeer(peer, FoundingState::kWaiting, voters());
}

Vitals LocalReplica::OwnVitals() const {
  return {.disk_is_full = driver().disk_is_full(),
          .disk_hangs = disk().hangs(),
          .disk_is_nearly_full = disk().is_nearly_full(),
          .wall_now = WallTime(absl::GetCurrentTimeNanos()),
          .log_time = replica().LogClock(),
          .release = Release(),
          .memory_max = memory().max(),
          .memory_used = memory().used(),
          .states = replica().Marks(),
          .founding = driver().is_suspended() ? FoundingState::kWaiting
                                              : founding().state(),
          .delivered = DeliveredBy(replica()),
          .uptime = EventLoop::ReadClock().value(),
          .sync_time = std::max<Duration>(sync_time(), 1)};
}

}  // namespace distdb
