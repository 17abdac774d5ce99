// For whom a cluster waits before keys can expire.

#ifndef DISTDB_CORE_REPLICA_EXPIRY_WAIT_H_
#define DISTDB_CORE_REPLICA_EXPIRY_WAIT_H_

#include "core/config.h"
#include "core/node_set.h"
#include "core/replicator.h"
#include "core/store/store.h"

namespace distdb {

// Members that have to be up once before a write may have an expiry; most often none.
inline NodeSet ExpiryWaitsFor(const Config& config, const Store& store,
                              const Replicator& replicator) {
  // Once a key was to expire, all members have told that they know of it.
  if (store.keeps_time() || config.bracha.members_let_keys_expire) {
    return NodeSet();
  }
  return replicator.Strangers();
}

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_EXPIRY_WAIT_H_
