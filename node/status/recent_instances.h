// RecentInstances: the last instances (batches of writes) that this node has heard
// of, and when each reached which phase here.
//
//   proposed    the node has the batch: from its clients, or from another node
//   echoed      its ECHO is on disk, and on its way to the others
//   ready       enough nodes have echoed the same: READY. Most clusters need none
//   decided     nothing else can be delivered
//   delivered   the record of that is on disk; mode raft: committed
//
// A mode has those of which its records and messages tell. What a node gets when it
// was away it may have heard of only when it was decided.
//
// Bounds: the last kMax, in a ring. Others are forgotten.
//
// In bracha a batch is proposed while it waits for the local fsync, echoed until enough other nodes
// have it, and decided until its delivery is on disk. With a leader it is proposed, then committed.

#ifndef DISTDB_NODE_STATUS_RECENT_INSTANCES_H_
#define DISTDB_NODE_STATUS_RECENT_INSTANCES_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>

#include "core/base/types.h"

namespace distdb {

enum class Phase : uint8_t { kProposed, kEchoed, kReady, kDecided, kDelivered };
inline constexpr Phase kAllPhases[] = {Phase::kProposed, Phase::kEchoed,
                                       Phase::kReady, Phase::kDecided,
                                       Phase::kDelivered};
inline constexpr size_t kPhases = std::size(kAllPhases);

struct RecentInstance {
  InstanceId id;
  // By phase; 0: it has not reached that, or passed it by.
  std::array<Time, kPhases> reached{};

  Time At(Phase phase) const { return reached[static_cast<size_t>(phase)]; }
};

class RecentInstances {
 public:
  static constexpr size_t kMax = 100;

  // What is told again changes nothing.
  void Reach(const InstanceId& id, Phase phase, Time now);

  size_t size() const { return count_ < kMax ? count_ : kMax; }
  // From 0, which this node has heard of before all others that are left. Requires
  // i < size().
  const RecentInstance& operator[](size_t i) const {
    return ring_[(count_ - size() + i) % kMax];
  }

 private:
  std::array<RecentInstance, kMax> ring_;
  size_t count_ = 0;  // Of all that there ever were.
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_RECENT_INSTANCES_H_
