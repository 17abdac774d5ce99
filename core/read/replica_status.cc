#include "core/read/replica_status.h"

#include "core/etcd/permissions.h"
#include "core/store/leases.h"

namespace distdb {

ReplicaStatus::HistoryCounts ReplicaStatus::CountHistory() const {
  const KeyHistory none;
  const KeyHistory& history = HasHistory() ? *store().history() : none;
  return {.now = history.now(),
          .compacted = history.compacted(),
          .bytes = history.bytes(),
          .bytes_max = history.BytesMax(),
          .retention = history.retention()};
}

bool ReplicaStatus::HasChangesAt(Revision revision) const {
  const KeyHistory& history = *store().history();
  return history.FirstOf(revision) != history.FirstOf(revision + 1);
}

bool ReplicaStatus::HasLease(int64_t id) const {
  return store().leases() != nullptr && store().leases()->Find(id) != nullptr;
}

bool ReplicaStatus::MayAccessKeysOf(const User* user, Right right,
                                    const std::set<int64_t>& leases) const {
  return etcd::MayAccessKeysOf(user, right, leases, store());
}

}  // namespace distdb
