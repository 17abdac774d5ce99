// Whether what clients were told of transactions can be explained, by
// transaction_history.h and a plain model of what they do.
//
// Keys that expire are not looked at, as no client knows when a key went; nor are those that
// requests of etcd's API write, what shares a transaction with them, and whether guards held.
// TrueReplies knows all of that from what replicas deliver. A kFlush touches every key.

#ifndef DISTDB_SIM_CHECKERS_CLIENT_TRANSACTIONS_H_
#define DISTDB_SIM_CHECKERS_CLIENT_TRANSACTIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/client/command.h"
#include "core/linearizability/register_history.h"
#include "core/linearizability/transaction_history.h"

namespace distdb::sim {

using history::kNeverAnswered;

// What a client asked, and was answered OK.
struct ClientRequest {
  Command command;
  uint64_t called = 0;
  uint64_t answered = kNeverAnswered;
  std::vector<KeyValue> entries;  // Of a read.
  bool more = false;
  bool executed = false;  // Of a transaction.
  std::vector<Result> results;
  // Of a write: when the first replica applied it. 0: none has, or that is not known.
  uint64_t applied = 0;
  // Of a read: when the first replica reached the state that served it. 0: unknown.
  uint64_t served = 0;
};

// As history::FindUnexplained, where `history[i]` is what `requests[i]` does. With many requests
// that were never answered that search has no end. So this one first tries the order in which
// the replicas have applied the writes. That order is tested like any other: if it fails, the
// search begins. If the reads also fit where they were served, the time is linear.
std::optional<size_t> FindUnexplainedRequest(
    const std::vector<history::KeysOperation>& history,
    const std::vector<const ClientRequest*>& requests, history::Execute execute,
    uint64_t steps_max, bool* gives_up);

using KeySet = std::set<std::string, std::less<>>;

// The keys that transactions among `requests` touch.
KeySet KeysOfTransactions(const std::vector<const ClientRequest*>& requests);

// The evidence for a verdict. Numbers are indexes of requests.
struct Conflict {
  KeySet keys;
  std::vector<size_t> requests;
  // Where only the results of `requests` conflict: the latest writes to `keys`
  // before the first of their replies.
  std::vector<size_t> writes;
  size_t repeats = 0;  // See history::KeyConflict.
  // False: too many results remain, and `requests` holds only the one that no order
  // gets beyond.
  bool is_complete = true;
};

// Reduces a history in which FindUnexplainedRequest has found `unexplained`.
// `names` holds the keys by their numbers.
Conflict FindConflictingRequests(
    const std::vector<history::KeysOperation>& history,
    const std::vector<const ClientRequest*>& requests, history::Execute execute,
    size_t unexplained, const std::vector<std::string>& names);

// Looks for a conflict on `keys`, which are those of KeysOfTransactions. A search that
// has taken `steps_max` steps returns nothing, and sets `gives_up`.
std::optional<Conflict> FindTransactionConflict(
    const std::vector<const ClientRequest*>& requests, const KeySet& keys,
    uint64_t steps_max, bool* gives_up);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_CLIENT_TRANSACTIONS_H_
