// The tail of a replica's log, for the backup of a node that has lost its quorum.
//
// The commit index is not durable. So after a restart a node may hold writes that it
// has acknowledged, and cannot tell them from others that never committed.

#ifndef DISTDB_CORE_REPLICA_LOG_TAIL_H_
#define DISTDB_CORE_REPLICA_LOG_TAIL_H_

#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/digest.h"
#include "core/replica.h"
#include "core/store/auth_table.h"
#include "core/store/store.h"

namespace distdb {

// Counts the writes that one replica's log holds after the applied ones. That may verify
// signatures, so it is repeated only when the log has changed.
class UnappliedCounter {
 public:
  // 0 in a mode without one log.
  size_t Count(const Replica& replica);
  // How often Count has found a changed log.
  uint64_t changes() const { return changes_; }

 private:
  // The last entry's term in mode raft, or its digest in mode ordered, identifies a log.
  struct Tail {
    uint64_t applied = 0;
    uint64_t last = 0;
    std::variant<uint64_t, Digest> identity;

    friend bool operator==(const Tail&, const Tail&) = default;
  };

  Tail counted_;
  size_t count_ = 0;
  uint64_t changes_ = 0;
};

// The Delivery::position of the last entry in the log. 0 in a mode without one log.
uint64_t LastPosition(const Replica& replica);

// Those writes, in order. `replicator` is of that mode.
std::vector<Delivery> UnappliedWrites(Mode mode, const Replicator& replicator);

// A copy of the store, with those writes applied. Fails if one needs a value that cannot be read.
absl::StatusOr<Store> StoreWithUnapplied(const Replica& replica);

// The users of that copy, without copying the data. They can differ from it only if the tail
// begins a restore that the data prevents.
AuthTable UsersWithUnapplied(const Replica& replica);

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_LOG_TAIL_H_
