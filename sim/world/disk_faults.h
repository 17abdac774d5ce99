// DiskFaults: how long the disks of a run take, how they fail, and what a crash
// leaves on them.
//
// The world takes a node's records through their stages (nodes_disk.cc), and
// asks this at each. What the plan names decides (SlowFsync, ReadFailure), or
// else the Chooser. A decision about a disk is known by the last record that was
// handed over to it.

#ifndef DISTDB_SIM_WORLD_DISK_FAULTS_H_
#define DISTDB_SIM_WORLD_DISK_FAULTS_H_

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "core/base/types.h"
#include "core/protocol/record.h"
#include "sim/choice/about.h"
#include "sim/plan/action.h"
#include "sim/plan/single_faults.h"
#include "sim/world/disk.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class DiskFaults {
 public:
  // `run` is not owned and outlives this.
  explicit DiskFaults(RunState* run);

  // Called with all records that `node` hands over to its disk.
  void HandOver(NodeId node, absl::Span<const Record> records) {
    if (!slow_fsyncs_.empty()) NoteSlowFsyncs(node, records);
  }

  // How long the disk waits before it writes, or before it begins an fsync.
  Duration WriteWait(NodeId node, const Disk& disk);
  Duration FsyncWait(NodeId node, const Disk& disk);
  // How long the fsync takes that begins now, and covers all up to `covered`.
  Duration FsyncTime(NodeId node, const Disk& disk, Token covered);
  // Whether the crash or the failure that `decision` names happens now.
  bool Happens(Decision decision, NodeId node, const Disk& disk,
               uint32_t per_mille);
  // When within `time` a crash comes.
  Duration CrashMoment(NodeId node, const Disk& disk, Duration time);

  // Whether `record` cannot be read back.
  bool ReadFails(NodeId node, const Record& record);

  // A crash, the `number`-th of its node, ends a process. Decides what that leaves
  // on the disk, and returns what Disk::EndProcess does.
  Token EndProcess(const Crash& crash, uint64_t number, Disk& disk);
  // The disk of a node that is down forgets. An error where its reader went
  // wrong.
  absl::Status Lose(const LoseDisk& lost, Disk& disk);

 private:
  // What one process knows of its disk.
  struct Process {
    // Records whose fsync the plan makes slow.
    std::map<Token, const SlowFsync*> slow_fsyncs;
    // Records that the disk will not read back.
    std::set<Token> unreadable;
  };

  About AboutLast(Decision decision, NodeId node, const Disk& disk);
  void NoteSlowFsyncs(NodeId node, absl::Span<const Record> records);
  bool IsStruck(NodeId node, const Record& record);
  uint64_t Survivors(const Crash& crash, uint64_t number, const Disk& disk);
  Damage TailDamage(NodeId node, uint64_t number);
  uint64_t DrawPlace(NodeId node, uint64_t n);
  absl::Status Strike(NodeId node, Damage damage, Disk& disk);

  RunState& run_;
  Strikes<SlowFsync> slow_fsyncs_;
  Strikes<ReadFailure> read_failures_;
  std::vector<Process> processes_;  // By node.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_DISK_FAULTS_H_
