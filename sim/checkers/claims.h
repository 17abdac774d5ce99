// Claims: which properties a run is held to. From them its checkers are chosen.
//
// What a mode promises, and under which faults, stands in its row
// (core/modes.h). "At most f" is of liars, amnesiacs, dead nodes, nodes with a
// false clock and nodes that the healing leaves out, together. A run that
// exceeds f, on purpose, is held to the same: what breaks then is what was to be
// shown. That nothing crashes, hangs or depends on chance is claimed always.
//
// An amnesiac, a node that lost its disk, may contradict what it promised: it
// is taken for a liar, for simplicity from the start of the run. So nothing is
// claimed of what it delivered or answered before, either. But in the end it has
// recovered (recovery.h).
//
// A scenario may hold its run to more (Plan::also_claimed), to show what
// breaks.

#ifndef DISTDB_SIM_CHECKERS_CLAIMS_H_
#define DISTDB_SIM_CHECKERS_CLAIMS_H_

#include <bitset>

#include "absl/status/status.h"
#include "core/config.h"
#include "core/modes.h"
#include "sim/observe/verdict.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

// Whether a run of this plan is held to `property`.
bool Claims(const Plan& plan, Property property);
// Whether it says that something happens in the end. The Validity of a declared mode does not.
bool IsLiveness(const Plan& plan, Property property);
// Whether no wall clock jumps or is off by more than that, except those of Plan::false_clocks.
bool HasTrueClocks(const Plan& plan, Duration error_max = 10 * kMillisecond);

using PropertySet = std::bitset<256>;  // Indexed by Property.

// The claimed properties that a single run of this plan can violate.
PropertySet CheckedProperties(const Plan& plan);

// Whether some runs of the mode are held to it without being asked to.
bool MayClaim(const ModeRow& mode, Property property);

// InvalidArgument where runs of `mode` cannot be held to `property`, as the mode
// lacks what its checker would look at.
absl::Status CheckClaim(Mode mode, Property property);

// InvalidArgument where a mode claims what no checker looks at.
absl::Status CheckClaims();

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_CLAIMS_H_
