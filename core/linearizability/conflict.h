// Reduces a history that is not linearizable to the few operations that conflict.
//
// Deleting operations could create a false conflict, such as a read without its
// write. So the other operations stay in the history, and are only relaxed in ways
// that allow more orders.
//
// The effort is bounded. At the bound, the result still conflicts, but is not minimal.

#ifndef DISTDB_CORE_LINEARIZABILITY_CONFLICT_H_
#define DISTDB_CORE_LINEARIZABILITY_CONFLICT_H_

#include <cstddef>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/types/span.h"
#include "core/linearizability/register_history.h"
#include "core/linearizability/transaction_history.h"

namespace distdb::history {

// All lists hold ascending indexes into the history.
struct KeyConflict {
  // Together with `repeats`, these have no order, whether or not each other write
  // takes effect, and however late.
  std::vector<size_t> operations;
  // Earlier writes of the value that was read, usually deletes. The last such write
  // is among `operations`.
  std::vector<size_t> repeats;
};

// `unexplained` is the result of FindUnexplained.
KeyConflict FindConflict(absl::Span<const KeyOperation> history,
                         size_t unexplained);

// Operations whose results no order gives, whatever the others have returned.
// `execute` must have an operation's effect even where it returns false.
std::vector<size_t> FindConflictingResults(
    absl::Span<const KeysOperation> history, Execute execute,
    size_t unexplained);

// Removes elements, early ones first, while `conflicts` holds of the rest. It must
// hold of `all`. If it cannot decide, it returns false and sets its second argument.
std::vector<size_t> Reduce(
    std::vector<size_t> all,
    absl::FunctionRef<bool(const std::vector<size_t>&, bool*)> conflicts);

}  // namespace distdb::history

#endif  // DISTDB_CORE_LINEARIZABILITY_CONFLICT_H_
