// Whether what clients saw of several keys can be explained: is there an order
// of all operations in which each takes effect at one moment between its call
// and its answer, and each answer is what a plain object gives in that order?
// (Linearizability, of operations that each touch some keys at once.)
//
//   // Puts 5 under key 7. Then two clients take it, one to 8 and one to 9.
//   const std::vector<KeysOperation> history = {
//       {.keys = {7}, .called = 1, .answered = 2},
//       {.keys = {7, 8}, .called = 3, .answered = 6},
//       {.keys = {7, 9}, .called = 4, .answered = 5}};
//   const auto execute = [](size_t i, absl::Span<uint64_t> values) {
//     if (i > 0) values[1] = values[0];
//     const bool was_there = values[0] == 5;
//     values[0] = i == 0 ? 5 : 0;
//     return i == 0 || was_there;
//   };
//   FindUnexplained(history, execute);   // 1: both cannot have had it
//
// An operation that was answered before another was called comes before it. One
// that was never answered may have taken effect at any time after its call, or
// never. Where operations only read or write single keys, register_history.h
// answers the same sooner.
//
// Operations that share no key, not even by way of others, are judged by
// themselves. The time it takes grows with the length, and exponentially only
// with the number of those that are under way at once and share keys. Some
// thousand operations of twenty clients take about a second. What was never
// answered is under way for ever: ten of those are no trouble, a hundred are.
//
// Source: J. Wing, C. Gong, "Testing and verifying concurrent objects", JPDC
// 1993; G. Lowe, "Testing for linearizability", CCPE 2017: what was reached once
// is not tried again; A. Horn, D. Kroening, "Faster linearizability checking via
// P-compositionality", FORTE 2015: parts that have nothing in common.

#ifndef DISTDB_CORE_LINEARIZABILITY_TRANSACTION_HISTORY_H_
#define DISTDB_CORE_LINEARIZABILITY_TRANSACTION_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/types/span.h"
#include "core/linearizability/register_history.h"

namespace distdb::history {

struct KeysOperation {
  // All that it may read or write, each once.
  std::vector<uint32_t> keys;
  uint64_t called = 0;
  uint64_t answered = kNeverAnswered;
  // False: what it was answered says that it has changed nothing, as that of a
  // read does, or of a compare-and-set that failed. Saying so saves time.
  bool changes = true;
  // Of those that were never answered and have the same number here, other than 0, each
  // would do the same. Saying so saves time, too.
  uint32_t alike = 0;
};

// The object: carries out operation `i` of the history on the values of its
// keys, which come in the order of KeysOperation::keys and are 0 at first. Returns
// whether its client was answered what it gives; always true where there was no
// answer. Depends on nothing else, and is asked of any values.
using Execute = absl::FunctionRef<bool(size_t i, absl::Span<uint64_t> values)>;

// Nothing if there is such an order. Else one operation that none explains: no
// order gets beyond its answer. Calls before answers where times are equal. A
// search that has taken `steps_max` steps ends, says nothing, and sets `gives_up`. A step
// is one moment at which at most 64 operations could come next.
std::optional<size_t> FindUnexplained(
    absl::Span<const KeysOperation> history, Execute execute,
    uint64_t steps_max = std::numeric_limits<uint64_t>::max(),
    bool* gives_up = nullptr);

}  // namespace distdb::history

#endif  // DISTDB_CORE_LINEARIZABILITY_TRANSACTION_HISTORY_H_
