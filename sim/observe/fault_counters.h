// FaultCounters: how often each fault struck in a run, or in many.

#ifndef DISTDB_SIM_OBSERVE_FAULT_COUNTERS_H_
#define DISTDB_SIM_OBSERVE_FAULT_COUNTERS_H_

#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/rare_event.h"

namespace distdb::sim {

// X(enumerator, text, what happens each time that it is counted)
// clang-format off
#define DISTDB_FAULT_LIST(X)                                                   \
  X(kLoss, "loss", "the network loses a message")                              \
  X(kDuplication, "duplication", "a message arrives twice")                    \
  X(kReordering, "reordering", "a message overtakes another one")              \
  X(kPartition, "partition",                                                   \
    "messages between two groups of nodes vanish for a while")                 \
  X(kCut, "cut", "a partition swallows a message")                             \
  X(kCrash, "crash", "a node loses its memory")                                \
  X(kCrashWhileSending, "crash while sending",                                 \
    "a node crashes, and some of its peers get its message")                   \
  X(kCrashAtFsync, "crash at fsync",                                           \
    "a node crashes during an fsync, or before it hears the result")           \
  X(kRestart, "restart", "a node comes back")                                  \
  X(kDeath, "death", "a node never comes back")                                \
  X(kLostRecords, "lost records",                                              \
    "a power cut takes records that were written and not synced")              \
  X(kLie, "lie", "a liar sends a message")                                     \
  X(kEquivocation, "equivocation",                                             \
    "a liar sends two payloads in one instance")                               \
  X(kWithholding, "withholding",                                               \
    "a liar keeps its SEND or its votes from a node")                          \
  X(kDoubleVote, "double vote", "a liar votes for two digests in one phase")   \
  X(kForgery, "forgery",                                                       \
    "a liar sends in another's stream, or votes for what nobody sent")         \
  X(kFalseAnswer, "false answer",                                              \
    "a liar answers a PULL or a COMPARE with something else")                  \
  X(kFalseWatermark, "false watermark",                                        \
    "a liar claims another watermark than it has")                             \
  X(kFalseDelivery, "false delivery",                                          \
    "a liar says DELIVERED of a value that nobody delivered")                  \
  X(kOtherStory, "other story",                                                \
    "a liar tells a restarted node another value than before")                 \
  X(kReplayedLie, "replayed lie", "a liar sends an old message again")         \
  X(kFlood, "flood", "a liar sends a message that is to fill memory")          \
  X(kMutatedField, "mutated field",                                            \
    "a liar repeats a message with one field changed")                         \
  X(kTwins, "twins",                                                           \
    "one of two replicas with the same identity sends a message")              \
  X(kScheduler, "scheduler", "the liars' scheduler delays a message")          \
  X(kFullDisk, "full disk", "a disk refuses records")                          \
  X(kOneWayPartition, "one-way partition",                                     \
    "messages from one group of nodes to the others vanish")                   \
  X(kClockJump, "clock jump", "a wall clock jumps")                            \
  X(kPause, "pause", "a node stops for a while")                               \
  X(kSlowStep, "slow step", "something waits, as its node is busy")            \
  X(kAmnesia, "amnesia", "a node loses its disk")                              \
  X(kMemoryFlip, "memory flip",                                                \
    "a bit flips in a value that a node has in memory")                        \
  X(kCorruption, "corruption",                                                 \
    "the bytes of a message are altered, so that it is lost")                  \
  X(kLeftOut, "left out",                                                      \
    "a correct node stays down or cut off as the faults end")                  \
  X(kPowerCut, "power cut", "a crash also takes records that are not synced")  \
  X(kCrashAtWrite, "crash at write",                                           \
    "a node crashes just before or after it writes records")                   \
  X(kLostBuffer, "lost buffer",                                                \
    "a crash takes records that were not written yet")                         \
  X(kTornRecord, "torn record", "a part of a record is on the disk")           \
  X(kBitFlip, "bit flip", "a record has a wrong bit")                          \
  X(kMisdirectedWrite, "misdirected write",                                    \
    "a record lands elsewhere on the disk")                                    \
  X(kRefusedLog, "refused log",                                                \
    "a node refuses its damaged log, and gets an empty disk")                  \
  X(kLiedFsync, "lied fsync",                                                  \
    "a disk loses records that it had called synced")                          \
  X(kFailedFsync, "failed fsync", "an fsync fails, and ends its node")         \
  X(kFailedRead, "failed read", "a record cannot be read back")                \
  X(kSlowLink, "slow link",                                                    \
    "a message takes a link that is slower than others")                       \
  X(kSecondHump, "second hump", "a message takes the longer of two routes")    \
  X(kLongTail, "long tail", "a message is late by more than the jitter")       \
  X(kBusyLink, "busy link", "a message waits for a busy link")                 \
  X(kFullLink, "full link",                                                    \
    "a message is lost, as too many wait for the link")                        \
  X(kHeldMessage, "held message",                                              \
    "a new partition holds a message until it ends")                           \
  X(kSlippedThrough, "slipped through", "a message passes a new partition")    \
  X(kJoin, "join", "a member starts late")                                     \
  X(kClockOffset, "clock offset",                                              \
    "a node that follows the protocol has a wrong clock")                      \
  X(kClockDrift, "clock drift", "a clock is fast or slow")                     \
  X(kFalseClock, "false clock", "a wall clock jumps beyond every bound")       \
  X(kLogCut, "log cut", "a disk lets go of records that a snapshot replaces")  \
  X(kSnapshotStart, "snapshot start", "a node starts from a snapshot")         \
  X(kFullShare, "full share",                                                  \
    "a write is refused, as its origin's share of what is kept is full")       \
  X(kHungDisk, "hung disk", "an fsync hangs")                                  \
  X(kBridge, "bridge", "only one other node can reach a node, for good")           \
  X(kMembersChange, "members change", "a new list of members is applied") \
  X(kOldMachine, "old machine", "a replaced machine restarts beside the new one") \
  X(kIntruder, "intruder", "a machine that is to be replaced turns Byzantine") \
  X(kCommandLie, "lie to command", "a Byzantine node answers `distdb members`") \
  X(kInterruptedCommand, "interrupted command", "`distdb members` is killed between two steps") \
  X(kOutlivedRestart, "outlived restart", "a message reaches its receiver's next process") \
  X(kHours, "hours", "the faults last for an hour or more")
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
