#include "node/run/epochs.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/epoch/closing_batch.h"
#include "core/log/segmented_log.h"
#include "core/membership/node_names.h"
#include "core/modes.h"
#include "net/codec/frame.h"
#include "node/members/epoch_files.h"
#include "node/members/members_file.h"
#include "node/wal/directory.h"

namespace distdb {
namespace {

// Directives travel as address records. No such record begins with this, as 7 is no wire type.
constexpr absl::string_view kDirectiveMark = "\x07";

std::vector<std::string> RecordsOf(const epoch::Directive& directive) {
  const std::string bytes = epoch::Encode(directive);
  std::vector<std::string> records;
  for (const absl::string_view part : absl::StrSplit(
           bytes,
           absl::ByLength(kAddressRecordBytesMax - kDirectiveMark.size())))
    records.push_back(absl::StrCat(kDirectiveMark, part));
  return records;
}

}  // namespace

void Epochs::Identify(const PrivateKey& key, epoch::DurableState state) {
  signer_ = std::make_unique<KeySigner>(key, std::vector<PublicKey>(),
                                        *ParsePublicKey(config_.admin_key()));
  Host* const host = this;
  participant_.emplace(
      epoch::Participant::Identity{
          .cluster_id = config_.cluster_id(),
          .self = NodeId(config_.node_id() - 1),
          .key = ToString(key.public_key()),
          .is_founder = !FindMember(config_, config_.node_id()).joins(),
          .signer = signer_.get()},
      std::move(state), host);
}

absl::Status Epochs::ObeyMembersFile(const std::string& path) {
  const absl::StatusOr<std::optional<epoch::Directive>> last =
      ReadLastSwitch(path, config_.cluster_id());
  if (!last.ok() || !last->has_value()) return last.status();
  absl::Status status = participant_->Obey(**last);
  if (!absl::IsPermissionDenied(status)) return status;
  return absl::InvalidArgumentError(
      absl::StrCat(path, ": ", status.message(),
                   "; copy the file again from the cluster directory, or "
                   "correct admin_key"));
}

absl::Status Epochs::Open(const PrivateKey& key, const std::string& confirmed) {
  const std::string& dir = config_.data_dir();
  absl::StatusOr<epoch::DurableState> saved =
      ReadEpochState(dir, config_.cluster_id());
  if (!saved.ok()) return saved.status();
  Identify(key, *std::move(saved));
  absl::Status status = SwapLogs(dir, participant_->configuration());
  if (status.ok() && !local_.has_log()) status = participant_->NoteLogLost();
  if (!status.ok()) return status;
  if (absl::Status obeyed = ObeyMembersFile(confirmed); !obeyed.ok()) {
    // A node with a log does not need that file: its peers pass on any later SWITCH.
    if (!local_.has_log()) return obeyed;
    narrator_.Error("members", obeyed.message());
  }
  if (participant_->IsRemoved()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "this machine is no longer node ", config_.node_id(),
        ": the node was removed from the cluster or replaced by another "
        "machine; to use this machine again, run `distdb members add`"));
  }
  // Only a keeper needs to read its old log.
  if (!participant_->MustSwitch() || participant_->MayBeKeeper()) return status;
  status = WriteNextLog(/*is_keeper=*/false, [] {});
  if (status.ok()) status = participant_->Enter();
  return status.ok() ? SwapLogs(dir, participant_->configuration()) : status;
}

void Epochs::Start() {
  if (participant_->IsPaused()) Step(participant_->seal());
  if (members() == nullptr) return;
  for (const std::string& path : KeptLogs(config_.data_dir())) {
    narrator_.Error("members",
                    absl::StrCat("this node has missed a membership change, "
                                 "and keeps its earlier data in ",
                                 path,
                                 "; delete that folder, unless the other nodes "
                                 "have lost their disks"));
  }
  const ModeRow& mode = RowOf(replica().config().mode);
  narrator_.Info(
      "members",
      absl::StrCat("membership configuration ", members()->number, ": ",
                   membership::Names(members()->voters),
                   mode.describe == nullptr
                       ? ""
                       : ", " + mode.describe(replica().config()),
                   replica().HasReachedStart()
                       ? ""
                       : "; this node fetches the data from its peers"));
}

const Members* Epochs::members() const {
  const std::optional<epoch::Directive>& entered =
      participant_->state().entered;
  return entered.has_value() ? &entered->transition->next : nullptr;
}

Config Epochs::ConfigOfEpoch(Config core) const {
  // It never reaches this start, so it founds no cluster and serves nothing.
  if (participant_->IsJoining()) core.start = Seq(1);
  if (members() == nullptr) return core;
  return epoch::ConfigAfter(*participant_->state().entered->transition,
                            Epoch(config_.epoch()), core);
}

std::vector<std::string> Epochs::SwitchRecords() const {
  return members() == nullptr ? std::vector<std::string>()
                              : RecordsOf(*participant_->state().entered);
}

std::string Epochs::DescribeChange() const {
  if (!participant_->IsPaused()) return "none";
  if (participant_->IsJoining())
    return "this node waits for `distdb members` to add it";
  if (participant_->IsRemoved()) return "this node was removed";
  if (!switch_failure_.ok())
    return absl::StrCat("this node cannot enter the next epoch: ",
                        switch_failure_.message());
  if (participant_->MustSwitch()) return "this node is entering the next epoch";
  return "writes are paused for a membership change; if `distdb members` is no "
         "longer running, repeat it, or run `distdb members cancel`";
}

absl::Status Epochs::Save(const epoch::DurableState& state) {
  // A sync on the event loop would make the node hang with its disk.
  if (!local_.is_loading() && local_.disk().hangs())
    return absl::UnavailableError("this node's disk is unresponsive");
  return WriteEpochState(config_.data_dir(), state);
}

void Epochs::Step(const SealEpoch& seal) {
  if (local_.is_loading()) return;
  local_.driver().Handle(seal);
  const absl::Status before = std::exchange(
      pause_, participant_->IsPaused()
                  ? absl::ResourceExhaustedError(absl::StrCat(
                        "the write was not applied: ", DescribeChange()))
                  : absl::OkStatus());
  if (before != pause_)
    narrator_.Info("members",
                   pause_.ok() ? "writes have resumed" : DescribeChange());
  if (std::exchange(passed_on_, participant_->latest()) !=
      participant_->latest())
    PassOn(peers_.links().Up());
}

bool Epochs::HasRoomForSnapshot() const {
  const uint64_t needed =
      replica().store().snapshot_bytes() + 2 * config_.segment_bytes();
  return !local_.driver().disk_is_full() &&
         local_.driver().log().free_bytes().value_or(needed) >= needed;
}

void Epochs::PassOn(NodeSet to) {
  if (participant_->latest().has_value())
    peers_.links().TellRecords(to, RecordsOf(*participant_->latest()));
}

bool Epochs::HandleRecords(const std::vector<std::string>& records) {
  if (records.empty() || !absl::StartsWith(records.front(), kDirectiveMark))
    return false;
  std::string bytes;
  for (const std::string& record : records)
    absl::StrAppend(&bytes, absl::StripPrefix(record, kDirectiveMark));
  // The peer may be Byzantine. If the disk has failed, the directive comes again.
  if (const auto directive = epoch::Decode<epoch::Directive>(bytes))
    participant_->Obey(*directive).IgnoreError();
  return true;
}

absl::Status Epochs::WriteNextLog(bool is_keeper,
                                  absl::FunctionRef<void()> before_segment) {
  const epoch::Transition& transition = *participant_->state().next->transition;
  const absl::StatusOr<std::string> path =
      BeginNextLog(config_.data_dir(), transition.next.number);
  if (!path.ok()) return path.status();
  if (!is_keeper) {
    const bool has_data = local_.is_loading()
                              ? local_.has_log() && !participant_->IsJoining()
                              : replica().store().live_keys() > 0;
    return has_data ? KeepOldLog(config_.data_dir(), transition.next.number,
                                 participant_->state())
                    : absl::OkStatus();
  }
  absl::StatusOr<std::unique_ptr<Directory>> directory = LockDirectory(*path);
  if (!directory.ok()) return directory.status();
  const Config next = epoch::ConfigAfter(transition, Epoch(config_.epoch()),
                                         replica().config());
  absl::StatusOr<SegmentedLog::Opened> opened = SegmentedLog::Open(
      *std::move(directory),
      LogIdentity{LogClusterId(config_), next.self, next.epoch},
      config_.segment_bytes());
  if (!opened.ok()) return opened.status();
  SegmentedLog& log = *opened->log;
  uint64_t synced = 0;
  before_segment();
  const absl::Status written = epoch::WriteFirstSnapshot(
      replica().store(), participant_->state().batch, next,
      [&](const Record& record) {
        log.Add(record);
        absl::Status status = log.Write();
        if (!status.ok() || log.position() - synced < log.segment_bytes())
          return status;
        // Only after a sync can the next segment begin.
        synced = log.position();
        before_segment();
        return log.Close();
      });
  return written.ok() ? log.Close() : written;
}

void Epochs::Turn(Time now, ServiceManager& manager) {
  // A peer's disk may have refused it, or its queue may have been full.
  if (now >= repeat_at_) {
    repeat_at_ = now + 2 * kSecond;
    PassOn(peers_.links().Up());
  }
  if (!participant_->MustSwitch()) {
    if (has_removed_unused_logs_ || !replica().HasReachedStart()) return;
    has_removed_unused_logs_ = true;
    return RemoveUnusedLogs(config_.data_dir());
  }
  if (now < switch_at_) return;
  absl::Status status;
  // An Enter that has failed may still have reached the disk, so that log must stay.
  if (log_written_for_ != participant_->state().next) {
    // Otherwise the watchdog would kill every keeper of a large store, and again after each start.
    status = WriteNextLog(participant_->IsKeeper(),
                          [&] { manager.Starting(DescribeChange()); });
  }
  if (status.ok()) {
    log_written_for_ = participant_->state().next;
    status = participant_->Enter();
  }
  has_ended_ = status.ok();
  if (has_ended_) return;
  switch_at_ = EventLoop::ReadClock() + kSecond;
  if (std::exchange(switch_failure_, status).ok())
    narrator_.Error("members", DescribeChange());
}

}  // namespace distdb
