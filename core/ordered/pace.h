// Pace: whether the leader is much slower than the network and the disks are.
//
// A leader that lies could hold back each write for nearly as long as the others are patient. So a
// node times the writes that it hands to the leader, one of each origin at a time. A write is
// allowed a 25th of the patience, or four round trips and syncs if that is more. The round trips
// are those to the other nodes, and the syncs are the node's own: the leader can fake neither.
// Large entries give more time, and a write may use what the entries before it have left unused.
//
// What a write takes beyond that is a debt of the leader, and quicker writes pay it off. The leader
// is slow once its debt to one origin is more than the patience. So it cannot hide slow writes
// among quick ones. Each slow leader doubles what the next one is allowed, so a cluster under
// overload settles on one.

#ifndef DISTDB_CORE_ORDERED_PACE_H_
#define DISTDB_CORE_ORDERED_PACE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/fields.h"
#include "core/base/types.h"
#include "core/consensus/log.h"

namespace distdb::ordered {

// A saturated cluster keeps a short queue (core/flow/README.md). This is the time that a write is
// allowed for the `bytes` that commit ahead of it, and at most three quarters of the timeout.
Duration QueueTime(uint64_t bytes, Duration timeout);
// What any write is allowed, and what it is allowed more behind so many bytes. No leader can lower
// these fixed rates.
inline Duration LeastAllowance(Duration patience) { return patience / 25; }
Duration TimeBehind(uint64_t bytes, Duration patience);

class Pace {
 public:
  // `numbers`: so many nodes there may be.
  explicit Pace(int numbers) : origins_(static_cast<size_t>(numbers)) {}

  // The `record`-th record has gone to the disk; all up to `record` are durable.
  void NoteWritten(Time now, uint64_t record);
  void NoteDurable(Time now, uint64_t record);
  // How long that takes.
  Duration sync() const { return sync_; }
  // The same, or as long as the sync in progress has taken, if that is more.
  Duration SyncAt(Time now) const {
    return record_ == 0 ? sync_ : std::max(sync_, now - written_at_);
  }

  // The write has left for the leader.
  void NoteSent(Time now, const InstanceId& id, uint32_t life);
  // The entry is applied. `usual`: what a round trip and a sync take. `earns_time`: whether
  // its size excuses the leader.
  void NoteApplied(Time now, const sequence::Entry& entry, Duration usual,
                   Duration patience, bool earns_time = true);
  void NoteNewLeader(Time now);

  // An entry counts once it is applied, and at its origin as soon as it is proposed.
  void NoteSize(Time now, uint64_t bytes, Duration patience);
  // How long the largest recent entry may take to replicate, at a fixed rate.
  Duration EntryTime() const;
  bool IsSlow(Time now) const { return now < slow_until_; }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(InPlace{origins_}, bytes_, record_, written_at_, sync_, slow_until_,
            doubled_, needed_at_, largest_, largest_at_);
  }

 private:
  struct Origin {
    // The write that is being timed; seq 0: none.
    uint32_t life = 0;
    Seq seq;
    Time sent_at;
    uint64_t bytes = 0;  // What bytes_ was then.
    Duration debt = 0;

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(life, seq, sent_at, bytes, debt);
    }
  };

  std::vector<Origin> origins_;
  uint64_t bytes_ = 0;   // Of all entries that were applied.
  uint64_t record_ = 0;  // The one that is being timed; 0: none.
  Time written_at_;
  Duration sync_ = 0;
  Time slow_until_;
  uint32_t doubled_ = 0;
  Time needed_at_;  // When a write last needed the last doubling.
  uint64_t largest_ = 0;
  Time largest_at_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_PACE_H_
