// `SafeLogs` of spec/Ordered.tla for one log, as the specification words it: by sets of
// entries, without the shortcuts of core/ordered/choice.cc. It does not know which disk
// of a node counts, and so allows a little more.

#ifndef DISTDB_SIM_CHECKERS_ORDERED_SAFE_LOGS_H_
#define DISTDB_SIM_CHECKERS_ORDERED_SAFE_LOGS_H_

#include "absl/functional/function_ref.h"
#include "absl/types/span.h"
#include "core/ordered/choice.h"
#include "core/ordered/quorums.h"

namespace distdb::sim {

bool IsSafeBySpecification(
    const ordered::Quorums& quorums,
    absl::Span<const ordered::Witness> witnesses,
    absl::FunctionRef<bool(const ordered::Place&)> log_contains);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ORDERED_SAFE_LOGS_H_
