// What a delivered batch may have changed in a mode with one order of all writes:
// for who copies the store while writes go on, as a backup and a recording do.
// They look at these keys again, and at those that a ChangeCursor tells.

#ifndef DISTDB_CORE_STORE_TOUCHED_KEYS_H_
#define DISTDB_CORE_STORE_TOUCHED_KEYS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "core/store/batch.h"

namespace distdb {

// Some keys more than once. Valid as long as the payload of `batch`. For FLUSHALL, see
// Store::HasClearedSince.
inline std::vector<absl::string_view> KeysTouchedBy(const BatchView& batch) {
  std::vector<absl::string_view> keys;
  for (const MutationView& mutation : batch.mutations) {
    keys.push_back(mutation.key);
  }
  for (const BatchView::Transaction& transaction : batch.transactions) {
    for (const OperationView& operation : transaction.operations) {
      keys.push_back(operation.key);
      if (operation.kind == OperationKind::kRename) {
        keys.push_back(operation.value);
      }
    }
  }
  return keys;
}

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_TOUCHED_KEYS_H_
