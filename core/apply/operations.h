// What the operations of a transaction do to the store, and what they answer.
//
// A function of the store, the log's time and the operation alone, the same on
// every compiler and machine. Names and errors are those of Redis' commands
// (core/client/transaction.h).

#ifndef DISTDB_CORE_APPLY_OPERATIONS_H_
#define DISTDB_CORE_APPLY_OPERATIONS_H_

#include <cstddef>
#include <vector>

#include "core/base/sliced.h"
#include "core/client/transaction.h"
#include "core/etcd/txn_writer.h"
#include "core/protocol/entry_format.h"
#include "core/store/entry.h"
#include "core/store/slicer.h"
#include "core/store/store.h"
#include "core/store/transaction_codec.h"
#include "core/store/write_rules.h"

namespace distdb {

struct Outcome {
  bool executed = false;  // Whether all guards held.
  std::vector<Result> results;
  // With any of these, nothing was done.
  bool exceeds_quota = false;
  bool meets_restore = false;
  bool is_denied = false;  // See authorize.h.
};

// Whether it makes the key's next value from the bytes of the present one.
inline bool ComputesValue(OperationKind kind) {
  using enum OperationKind;
  return kind == kAppend || kind == kSetRange || kind == kIncrement ||
         kind == kIncrementFloat;
}

// Does the operations in order, at the store's time, as the write with this
// version; or nothing, where a guard does not hold. No value gets larger than
// `value_bytes_max`. With AnswerKeys::kNone it does the same, and returns no results.
Outcome Transact(const TransactionView& transaction, const Version& version,
                 size_t value_bytes_max, Store& store,
                 etcd::AnswerKeys keys = etcd::AnswerKeys::kAll,
                 uint32_t format = kLatestEntryFormat,
                 const WriteRules& rules = {});
// The same in slices.
Sliced<Outcome> Transact(const TransactionView& transaction,
                         const Version& version, size_t value_bytes_max,
                         Store& store, etcd::AnswerKeys keys, uint32_t format,
                         const WriteRules& rules, Slicer& slicer);

}  // namespace distdb

#endif  // DISTDB_CORE_APPLY_OPERATIONS_H_
