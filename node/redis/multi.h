// Multi: what a client has queued since its MULTI, and what its EXEC does with
// it; and the keys that it watches.
//
//   multi.Begin(/*mixes=*/true, value_bytes_max);
//   answer = multi.Add(std::move(task), bytes);   // as they come
//   answer = multi.Execute();                     // or End()
//
// Where the mode has transactions (core/client/transaction.h), commands that read and
// that write may be mixed. All of them are one step in the log. Where it has
// none, nodes take writes without asking each other, and two kinds can be kept
// whole:
//
//   writes   become one Write, which every replica applies at once or not at
//            all, and which is answered when each alone would be
//   reads    all look at this node's state of one moment
//
// Whatever else comes is refused as it is queued: what cannot be done at all,
// and what is not about keys by their names, such as DBSIZE, beside writes.
// EXEC then answers EXECABORT, and nothing is done. What the replica refuses
// (a batch that is too large, a full disk) is EXEC's answer, and nothing is
// done either.
//
// Bounds: kTransactionBytesMax queued, or six times the largest value where that is
// more, and kSmallTransactionBytes where the transactions of others leave no memory;
// kTransactionValuesMax read; what watched.h says.

#ifndef DISTDB_NODE_REDIS_MULTI_H_
#define DISTDB_NODE_REDIS_MULTI_H_

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/types/span.h"
#include "core/store/arrivals.h"
#include "node/redis/commands/task.h"
#include "node/redis/commands/watched.h"

namespace distdb {

// More than a batch may hold (core/config.h), so that EXEC says what fits.
inline constexpr size_t kTransactionBytesMax = 16 * 1024 * 1024;
// Whatever others have queued, so that each client gets on.
inline constexpr size_t kSmallTransactionBytes = 1024 * 1024;
// All values that it reads are in memory together.
inline constexpr size_t kTransactionValuesMax = 1024;

class Multi {
 public:
  bool open() const { return open_; }
  size_t size() const { return commands_.size(); }
  // Of what is queued.
  size_t bytes() const { return bytes_; }

  // `mixes`: the mode has transactions. `value_bytes_max`: of the largest value.
  void Begin(bool mixes, size_t value_bytes_max) {
    open_ = true;
    mixes_ = mixes;
    // A batch grows with it, and short keys take several times as much here as there.
    bytes_max_ = std::max(kTransactionBytesMax, 6 * value_bytes_max);
  }
  // Forgets what was queued, what is watched, and what Distrust was told.
  void End() { *this = Multi(); }

  // Queues a command that came with so many bytes. The answer to it: QUEUED, or
  // why it cannot be part of a transaction, which then is none any more.
  // `has_memory`: the transaction may be larger than kSmallTransactionBytes.
  TaskPtr Add(TaskPtr command, size_t bytes, bool has_memory = true);

  // What has been queued, if anything, is not done: EXEC says so.
  void Spoil() {
    refused_ = open_;
    commands_.clear();
    bytes_ = 0;
  }

  // The task that does all that was queued. As after End().
  TaskPtr Execute();

  // From now on EXEC does nothing, and answers nil, once one of `keys` has
  // changed. The answer to WATCH. `arrivals` is for Watched.
  TaskPtr Watch(absl::Span<const std::string> keys, Arrivals* arrivals);

  // A client has been refused to WATCH `keys`. Where it goes on all the same,
  // the next transaction does not write them.
  void Distrust(absl::Span<const std::string> keys);

 private:
  TaskPtr Refuse(TaskPtr error);
  // Null: it may be queued.
  TaskPtr RefuseWrite(const Task& command) const;
  TaskPtr RefuseRead(Task& command);

  bool open_ = false;
  bool mixes_ = false;
  bool refused_ = false;
  size_t bytes_ = 0;
  size_t bytes_max_ = kTransactionBytesMax;
  // In the order in which they came; none has been started.
  std::vector<TaskPtr> commands_;
  bool writes_ = false;
  bool reads_ = false;
  // Some read names no keys.
  bool looks_around_ = false;
  size_t values_ = 0;
  // Null: nothing is watched. EXEC shares it with those WATCHes that are not
  // answered yet.
  std::shared_ptr<Watched> watched_;
  // Hashes of keys.
  absl::flat_hash_set<size_t> distrusted_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_MULTI_H_
