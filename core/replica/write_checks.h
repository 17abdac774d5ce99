// What a write or a transaction must satisfy before it is queued.

#ifndef DISTDB_CORE_REPLICA_WRITE_CHECKS_H_
#define DISTDB_CORE_REPLICA_WRITE_CHECKS_H_

#include <vector>

#include "absl/status/status.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "core/config.h"
#include "core/store/store.h"

namespace distdb {

absl::Status CheckWrite(const Write& write, const Config& config);
absl::Status CheckTransaction(const Transaction& transaction,
                              const Config& config);
// Fails if applying it would read a stored value that is damaged here: the node would have to stop.
absl::Status CheckValuesRead(const Transaction& transaction,
                             const Store& store);
// For modes without one log: turns every expiry into an absolute time, so that
// all replicas apply the same.
void ResolveExpiries(std::vector<Mutation>& mutations, const Store& store);

// What a write or a transaction takes there, at least.
size_t BytesInBatch(const Command& command);
// Whether it gives a key an expiry, or grants or renews a lease.
bool SetsTtl(const Command& command);

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_WRITE_CHECKS_H_
