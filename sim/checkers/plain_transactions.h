// What transactions do to keys, in the plainest way: checkers compare replicas
// and clients' histories with it.
//
// It is written by core/client/transaction.h, without a look at core/store/, and shares
// no code with it. It adds numbers of up to 18 digits, as clients here have no longer
// ones.

#ifndef DISTDB_SIM_CHECKERS_PLAIN_TRANSACTIONS_H_
#define DISTDB_SIM_CHECKERS_PLAIN_TRANSACTIONS_H_

#include <cstdint>
#include <vector>

#include "core/client/transaction.h"
#include "sim/checkers/plain_revisions.h"

namespace distdb::sim {

struct PlainOutcome {
  bool executed = false;
  std::vector<Result> results;
};

// `version` is that of what it writes, `now` the time, in milliseconds. No key
// has expired by then. `revisions`: hears of each change, and answers requests of etcd's API.
// Keys that have expired by `log_time` count as gone (PlainKey::IsLive).
PlainOutcome Transact(const Transaction& transaction, uint64_t version,
                      int64_t now, PlainKeys& keys, PlainRevisions& revisions,
                      int64_t log_time = 0);

// Whether it says that the operation was applied, but that a value for its result is damaged.
bool LacksValue(const Result& result);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_PLAIN_TRANSACTIONS_H_
