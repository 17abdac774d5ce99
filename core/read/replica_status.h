// ReplicaStatus: what a front end may ask of its replica at any time, also while the node loads its
// log or a write is half applied. Keys, values and their history are behind the ReadGate.
//
// While the node is loading, the answers are those of an empty store.

#ifndef DISTDB_CORE_READ_REPLICA_STATUS_H_
#define DISTDB_CORE_READ_REPLICA_STATUS_H_

#include <cstddef>
#include <cstdint>
#include <set>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/read/read_scope.h"
#include "core/store/auth_table.h"
#include "core/store/history.h"
#include "core/store/store.h"
#include "core/store/user.h"

namespace distdb {

class ReplicaStatus {
 public:
  struct HistoryCounts {
    Revision now = 0;
    Revision compacted = 0;
    uint64_t bytes = 0;
    uint64_t bytes_max = 0;
    HistoryRetention retention;
  };

  virtual ~ReplicaStatus() = default;

  // --- States that may refuse a request ---

  // Whether the node still reads or replays its log.
  virtual bool IsLoading() const = 0;
  // False at a member without a grant (core/protocol/grants.h).
  virtual bool ServesData() const = 0;
  // Null: its clients may read all keys. Valid until the replica's next step.
  virtual const ReadScope* Scope() const { return nullptr; }
  // See core/store/restore_state.h.
  bool IsRestoring() const { return store().is_restoring(); }
  // False while the node waits for a state transfer after losing its disk.
  virtual bool HasData() const = 0;

  // --- The cluster ---

  // Whether the mode orders all writes in one log, and so has transactions. This never changes.
  virtual bool HasLog() const = 0;
  virtual bool HasGrants() const = 0;
  // Of the first entry of the log, and of new ones (core/protocol/entry_format.h).
  virtual uint32_t FirstFormat() const = 0;
  virtual uint32_t Format() const = 0;
  virtual Duration RequestTimeout() const = 0;

  // --- Time, in milliseconds ---

  // The time of the log, on which keys and leases expire.
  virtual int64_t LogTime() const = 0;
  // By the clock that expires it. Requires a lease of the store.
  virtual int64_t TimeLeftOf(int64_t lease) const = 0;
  // OK, or why this node grants no TTL.
  virtual absl::Status CheckKnowsTime() const { return absl::OkStatus(); }
  // How far LogTime is ahead of the wall clocks.
  virtual int64_t ExpiriesAhead() const = 0;
  // Whether a key lives past its time, also for writes, until f + 1 voters have ticked.
  virtual bool ExpiresByVotes() const = 0;

  // --- Counts, and what admission looks up. They may include a part of a write. ---

  virtual size_t KeyCount() const { return store().CountKeys().all; }
  bool HasHistory() const { return store().history() != nullptr; }
  // Without a history, those of an empty one.
  HistoryCounts CountHistory() const;
  // These two require a history.
  Revision revision() const { return store().history()->now(); }
  bool HasChangesAt(Revision revision) const;
  bool HasLease(int64_t id) const;
  // Of the restore in progress, or else of the last one.
  uint64_t restore_id() const { return store().restore_state().id; }
  const AuthTable& users() const { return store().auth(); }
  // See core/etcd/permissions.h.
  bool MayAccessKeysOf(const User* user, Right right,
                       const std::set<int64_t>& leases) const;

 private:
  friend class ReadGate;

  virtual const Store& store() const = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_READ_REPLICA_STATUS_H_
