// Whether what clients saw of one key can be explained: is there an order of
// all operations in which each takes effect at one moment between its call and
// its answer, and each read sees the write before it? (Linearizability; as it is
// local, a history of many keys has it if that of each key does.)
//
//   const std::vector<KeyOperation> history = {
//       {.writes = true, .value = 1, .called = 1, .answered = 2},
//       {.value = 0, .called = 3, .answered = 4}};
//   FindUnexplained(history);   // 1: the read sees nothing, after the write
//
// An operation that was answered before another was called comes before it. A
// write that was never answered may have taken effect at any time after its
// call, or never. A read that was never answered says nothing.
//
// The time it takes grows with the length, and exponentially only with the
// number of writes that are under way at once and are read later. Where there is an order,
// only those count whose value is written more than once. A million operations are no trouble.
//
// Source: J. Wing, C. Gong, "Testing and verifying concurrent objects", JPDC
// 1993; G. Lowe, "Testing for linearizability", CCPE 2017: what was reached once
// is not tried again. That is noted by a 128-bit fingerprint.

#ifndef DISTDB_CORE_LINEARIZABILITY_REGISTER_HISTORY_H_
#define DISTDB_CORE_LINEARIZABILITY_REGISTER_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/types/span.h"
#include "core/linearizability/timeline.h"

namespace distdb::history {

inline constexpr uint64_t kNeverAnswered = Timeline::kNever;

struct KeyOperation {
  bool writes = false;
  // What it writes or has seen. 0: no value, as at first and after a delete.
  uint32_t value = 0;
  uint64_t called = 0;
  uint64_t answered = kNeverAnswered;
};

// Nothing if there is such an order. Else one operation that none explains: no
// order gets beyond its answer. Calls before answers where times are equal.
std::optional<size_t> FindUnexplained(absl::Span<const KeyOperation> history);

// Whether there is no such order. After `steps_max` decisions it returns false, and
// sets `gives_up`.
bool HasNoOrder(absl::Span<const KeyOperation> history, uint64_t steps_max,
                bool* gives_up);

}  // namespace distdb::history

#endif  // DISTDB_CORE_LINEARIZABILITY_REGISTER_HISTORY_H_
