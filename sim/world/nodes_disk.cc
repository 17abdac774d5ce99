// What a node's records go through until they are durable.
//
//   step ─► append ─► write ─► fsync begins ─► fsync is complete ─► Persisted
//
// A crash may come between any two of these.

#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "core/log/segmented_log.h"
#include "core/replica.h"
#include "sim/world/nodes.h"
#include "sim/world/value_damage.h"

namespace distdb::sim {

bool Nodes::CrashesAtDisk(NodeId node, Decision decision, uint32_t per_mille) {
  return per_mille > 0 && MayCrash(node) &&
         disk_faults_.Happens(decision, node, HostOf(node).disk, per_mille);
}

void Nodes::CrashAtDisk(NodeId node, FaultName name) {
  run_.Count(name);
  CrashByChance(node);
}

void Nodes::ScheduleWrite(NodeId node) {
  Host& host = HostOf(node);
  if (host.write_queued || !host.disk.HasAppended()) return;
  // A full disk answers with a step, which must not begin within another one.
  if (run_.plan.disk.write_wait == 0 && !host.disk_full) {
    return WriteRecords(node);
  }
  host.write_queued = true;
  const Duration wait = disk_faults_.WriteWait(node, host.disk);
  run_.agenda.Push(run_.now() + wait, Agenda::Kind::kWrite, node, NodeId(),
                   host.incarnation);
}

void Nodes::WriteRecords(NodeId node) {
  Host& host = HostOf(node);
  // Between a refusal and the news of it there is no Tick.
  if (host.disk_full && !TellTime(node)) return;
  host.write_queued = false;
  const uint32_t per_mille = run_.plan.crash.at_write_per_mille;
  if (CrashesAtDisk(node, Decision::kCrashBeforeWrite, per_mille)) {
    return CrashAtDisk(node, FaultName::kCrashAtWrite);
  }
  if (host.disk_full && !host.disk.keeps_bytes()) return RefuseRecords(node);
  LetDiskRest(host);
  const absl::Status written = [&] {
    const ValueDamage::Scope damage(run_,
                                    *host.replica);  // Cleaning reads values.
    if (!host.disk.keeps_bytes()) return host.disk.Write();
    if (host.reclaimer == nullptr) {
      host.reclaimer = std::make_unique<space::Reclaimer>(host.replica.get(),
                                                          host.disk.log());
    }
    return host.disk.Write(host.reclaimer->RoomForWrite(/*has_records=*/true));
  }();
  if (absl::IsResourceExhausted(written)) return RefuseRecords(node);
  if (!written.ok()) return ReportDisk(node, written.message());
  if (CrashesAtDisk(node, Decision::kCrashAfterWrite, per_mille)) {
    return CrashAtDisk(node, FaultName::kCrashAtWrite);
  }
  ScheduleFsync(node);
}

void Nodes::RefuseRecords(NodeId node) {
  Host& host = HostOf(node);
  run_.Count(FaultName::kFullDisk);
  const Token first = host.disk.Refuse();
  host.held.Refuse(first);
  Step(node, PersistFailed{first, "the disk is full"});
  PollReclaimer(node, /*is_refused=*/true);
}

void Nodes::PollReclaimer(NodeId node, bool is_refused) {
  Host& host = HostOf(node);
  if (!run_.plan.disk.sheds_when_full || !CanFreeSpace(run_.plan.config.mode) ||
      host.replica == nullptr)
    return;
  // A disk without bytes has no budget, and is either full or not.
  if (!host.disk.keeps_bytes()) {
    if (is_refused) Step(node, Reclaim{Reclaim::Need::kShort});
    return;
  }
  if (host.reclaimer == nullptr) return;
  host.disk.log()->WantMeasurement(host.reclaimer->budget().reserve_bytes());
  if (const std::optional<Reclaim> reclaim =
          host.reclaimer->Poll(run_.now(), is_refused))
    Step(node, *reclaim);
}

void Nodes::Apply(const FreeSpace& request) {
  if (!TellTime(request.node)) return;
  run_.Count(FaultName::kFreeSpace);
  StepNow(request.node,
          Reclaim{request.sheds ? Reclaim::Need::kShort : Reclaim::Need::kNone,
                  /*wants_snapshot=*/true});
}

void Nodes::ScheduleFsync(NodeId node) {
  Host& host = HostOf(node);
  if (host.fsync_queued || host.disk.IsSyncing() || !host.disk.HasUnsynced()) {
    return;
  }
  host.fsync_queued = true;
  const Duration wait = disk_faults_.FsyncWait(node, host.disk);
  run_.agenda.Push(run_.now() + wait, Agenda::Kind::kBeginFsync, node, NodeId(),
                   host.incarnation);
}

void Nodes::LetDiskRest(Host& host) {
  // As in node/run/driver.cc.
  constexpr Duration kMarkSyncDelay = 100 * kMillisecond;
  if (run_.now() - host.synced_at >= kMarkSyncDelay) host.disk.Rest();
}

void Nodes::BeginFsync(NodeId node) {
  Host& host = HostOf(node);
  host.fsync_queued = false;
  const Token covered = host.disk.BeginFsync();
  for (Observer* watcher : run_.audience.watchers()) {
    watcher->OnFsync(run_.now(), node, covered);
  }
  const Duration time = disk_faults_.FsyncTime(node, host.disk, covered);
  run_.agenda.Push(run_.now() + time, Agenda::Kind::kCompleteFsync, node,
                   NodeId(), host.incarnation);
  if (CrashesAtDisk(node, Decision::kCrashDuringFsync,
                    run_.plan.crash.at_fsync_per_mille)) {
    const Duration after = disk_faults_.CrashMoment(node, host.disk, time);
    run_.agenda.Push(run_.now() + after, Agenda::Kind::kCrash, node, NodeId(),
                     host.incarnation);
  }
}

void Nodes::CompleteFsync(NodeId node) {
  Host& host = HostOf(node);
  if (CrashesAtDisk(node, Decision::kFsyncFails,
                    run_.plan.disk.fsync_fails_per_mille)) {
    run_.Count(FaultName::kFailedFsync);
    return CrashByChance(node, Crash::Kind::kFailedFsync);
  }
  const Token durable = host.disk.CompleteFsync();
  host.synced_at = run_.now();
  // On disk, and nobody has been told.
  if (CrashesAtDisk(node, Decision::kCrashAtFsync,
                    run_.plan.crash.at_fsync_per_mille)) {
    return CrashAtDisk(node, FaultName::kCrashAtFsync);
  }
  host.held.Persist(durable);
  if (!ReleaseHeld(node, host)) return;
  persisted_ = Persisted{durable};
  Step(node, persisted_);
  PollReclaimer(node, /*is_refused=*/false);
  if (host.replica != nullptr) ScheduleFsync(node);
}

void Nodes::Load(NodeId node, Token token) {
  const Disk& disk = HostOf(node).disk;
  const Record* record = disk.Find(token);
  if (record == nullptr) {
    return Step(node, LoadFailed{token, "there is no such record"});
  }
  std::optional<Record> read = disk.ReadBack(record);
  if (!read.has_value()) {
    return ReportDisk(node, "a record is corrupted when read back");
  }
  if (disk_faults_.ReadFails(node, *record)) {
    return Step(node, LoadFailed{record->token, "it cannot be read"});
  }
  Step(node, Loaded{*std::move(read)});
}

}  // namespace distdb::sim
