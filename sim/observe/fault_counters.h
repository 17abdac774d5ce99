// FaultCounters: how often each fault struck in a run, or in many.

#ifndef DISTDB_SIM_OBSERVE_FAULT_COUNTERS_H_
#define DISTDB_SIM_OBSERVE_FAULT_COUNTERS_H_

#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/base/rare_event.h"

namespace distdb::sim {

// X(enumerator, text, what happens each time that it is counted)
// clang-format off
#define DISTDB_FAULT_LIST(X)                                                   \
  X(kLoss, "loss", "the network loses a message")                              \
  X(kDuplication, "duplication", "a message arrives twice")                    \
  X(kReordering, "reordering", "a message overtakes another one")              \
  X(kPartition, "partition",                                                   \
    "messages between two groups of nodes are dropped for a while")            \
  X(kCut, "partition drop", "a partition drops a message")                     \
  X(kCrash, "crash", "a node crashes and loses its volatile state")            \
  X(kCrashWhileSending, "crash while sending",                                 \
    "a node crashes, and only some peers receive its message")                 \
  X(kCrashAtFsync, "crash at fsync",                                           \
    "a node crashes during an fsync, or before it sees the result")            \
  X(kRestart, "restart", "a node restarts")                                    \
  X(kDeath, "permanent failure", "a node never restarts")                      \
  X(kLostRecords, "lost records",                                              \
    "a power failure loses records that were written but not synced")          \
  X(kLie, "Byzantine message", "a Byzantine node sends a message")             \
  X(kEquivocation, "equivocation",                                             \
    "a Byzantine node sends two payloads in one instance")                     \
  X(kWithholding, "withholding",                                               \
    "a Byzantine node withholds its SEND or its votes from a node")            \
  X(kDoubleVote, "double vote",                                                \
    "a Byzantine node votes for two digests in one phase")                     \
  X(kForgery, "forgery",                                                       \
    "a Byzantine node sends as another origin, or votes for an unsent value")  \
  X(kFalseAnswer, "false response",                                            \
    "a Byzantine node responds falsely to a PULL or a COMPARE")                \
  X(kFalseWatermark, "false watermark",                                        \
    "a Byzantine node reports a false watermark")                              \
  X(kFalseDelivery, "false delivery",                                          \
    "a Byzantine node sends DELIVERED for a value that no node delivered")     \
  X(kOtherStory, "changed value",                                              \
    "a Byzantine node sends a restarted node a different value than before")   \
  X(kReplayedLie, "replayed message",                                          \
    "a Byzantine node replays an old message")                                 \
  X(kFlood, "flood",                                                           \
    "a Byzantine node sends a message meant to exhaust memory")                \
  X(kMutatedField, "mutated field",                                            \
    "a Byzantine node repeats a message with one field changed")               \
  X(kTwins, "twins",                                                           \
    "one of two replicas with the same identity sends a message")              \
  X(kScheduler, "adversarial delay",                                           \
    "the adversary's scheduler delays a message")                              \
  X(kFullDisk, "full disk", "a full disk rejects records")                     \
  X(kOneWayPartition, "one-way partition",                                     \
    "messages from one group of nodes to the others are dropped")              \
  X(kClockJump, "clock jump", "a wall clock jumps")                            \
  X(kPause, "pause", "a node pauses without crashing")                         \
  X(kSuspension, "suspension", "a machine is suspended")                       \
  X(kSlowStep, "slow step", "an event waits because its node is busy")         \
  X(kAmnesia, "lost disk", "a node loses its disk")                            \
  X(kMemoryFlip, "memory bit flip",                                            \
    "a bit flips in a value that a node has in memory")                        \
  X(kCorruption, "message corruption",                                         \
    "a message is corrupted, and therefore dropped")                           \
  X(kLeftOut, "excluded from core",                                            \
    "a node stays down or partitioned in the liveness phase")                  \
  X(kPowerCut, "power failure",                                                \
    "a crash also loses records that are not synced")                          \
  X(kCrashAtWrite, "crash at write",                                           \
    "a node crashes just before or after it writes records")                   \
  X(kLostBuffer, "lost buffer",                                                \
    "a crash loses records that were not written yet")                         \
  X(kTornRecord, "torn record", "only part of a record reaches the disk")      \
  X(kBitFlip, "disk bit flip", "a bit flips in a record on disk")              \
  X(kMisdirectedWrite, "misdirected write",                                    \
    "a record is written to the wrong place on the disk")                      \
  X(kRefusedLog, "corrupted WAL",                                              \
    "a node refuses to start from its corrupted WAL, and gets an empty disk")  \
  X(kLiedFsync, "false fsync",                                                 \
    "a disk loses records that it had reported as synced")                     \
  X(kFailedFsync, "failed fsync", "an fsync fails, and its node exits")        \
  X(kFailedRead, "failed read", "a record cannot be read back")                \
  X(kDamagedValue, "damaged value", "a stored value cannot be read")           \
  X(kSlowLink, "slow link",                                                    \
    "a message takes a link that is slower than others")                       \
  X(kSecondHump, "slow route", "a message takes the slower of two routes")     \
  X(kLongTail, "tail latency", "a message is late by more than the jitter")    \
  X(kBusyLink, "busy link", "a message waits for a busy link")                 \
  X(kFullLink, "full link",                                                    \
    "a message is dropped because the link's queue is full")                   \
  X(kHeldMessage, "held message",                                              \
    "a new partition delays a message until it heals")                         \
  X(kSlippedThrough, "partition leak", "a message crosses a new partition")    \
  X(kJoin, "late start", "a member starts late")                               \
  X(kClockOffset, "clock offset",                                              \
    "a node that follows the protocol has a wrong clock")                      \
  X(kClockDrift, "clock drift", "a clock is fast or slow")                     \
  X(kFalseClock, "faulty clock", "a wall clock jumps beyond every bound")      \
  X(kLogCut, "log compaction",                                                 \
    "a disk drops the records that a snapshot replaces")                       \
  X(kSnapshotStart, "start from snapshot", "a node starts from a snapshot")    \
  X(kFullShare, "retention limit",                                             \
    "a write is refused because its origin's retained payloads are at the limit") \
  X(kHungDisk, "hung disk", "an fsync hangs")                                  \
  X(kBridge, "partial partition",                                              \
    "a node is permanently reachable from only one other node")                \
  X(kMembersChange, "reconfiguration",                                         \
    "a new membership configuration is applied")                               \
  X(kOldMachine, "replaced machine",                                           \
    "a replaced machine restarts beside its replacement")                      \
  X(kIntruder, "compromised machine",                                          \
    "a machine that is to be replaced turns Byzantine")                        \
  X(kCommandLie, "false admin response",                                       \
    "a Byzantine node responds to `distdb members`")                           \
  X(kInterruptedCommand, "interrupted command",                                \
    "`distdb members` is killed between two steps")                            \
  X(kOutlivedRestart, "message past restart",                                  \
    "a message is delivered after its receiver has restarted")                 \
  X(kHours, "long run", "the faults last for an hour or more")                 \
  X(kOverload, "overload",                                                     \
    "open-loop clients load links, disks and event loops of limited speed")     \
  X(kFreeSpace, "space request",                                               \
    "a node asks its replica for a snapshot that frees space")                 \
  X(kAimedFault, "aimed fault", "a crash or a partition follows a rare step") \
  X(kLateDuplicate, "late duplicate",                                          \
    "a message arrives again several timeouts later")                          \
  X(kHeldLink, "held link",                                                    \
    "a message waits, in order, on a link that holds all its messages")
// clang-format on

enum class FaultName : uint8_t {
#define DISTDB_FAULT_ENUMERATOR(enumerator, text, what) enumerator,
  DISTDB_FAULT_LIST(DISTDB_FAULT_ENUMERATOR)
#undef DISTDB_FAULT_ENUMERATOR
};

#define DISTDB_FAULT_ONE(enumerator, text, what) +1
inline constexpr size_t kWorldFaults = 0 DISTDB_FAULT_LIST(DISTDB_FAULT_ONE);
#undef DISTDB_FAULT_ONE
// After them come the rare-event points of core.
inline constexpr size_t kFaultNames = kWorldFaults + kRareEvents;

inline FaultName FaultOf(RareEvent event) {
  return static_cast<FaultName>(kWorldFaults + static_cast<size_t>(event));
}

// "loss", …; of a rare-event point its stable name.
absl::string_view FaultNameText(FaultName name);

class FaultCounters {
 public:
  void Count(FaultName name) { ++counts_[static_cast<size_t>(name)]; }
  uint64_t operator[](FaultName name) const {
    return counts_[static_cast<size_t>(name)];
  }
  void Add(const FaultCounters& other) {
    for (size_t i = 0; i < kFaultNames; ++i) counts_[i] += other.counts_[i];
  }

 private:
  std::array<uint64_t, kFaultNames> counts_{};
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_OBSERVE_FAULT_COUNTERS_H_
