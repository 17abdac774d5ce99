// The command `mutants`: plants each bug of sim/mutants in turn and counts
// the seeds until any property is violated.

#ifndef DISTDB_SIM_COMMAND_HUNT_MUTANTS_H_
#define DISTDB_SIM_COMMAND_HUNT_MUTANTS_H_

#include "sim/command/flags.h"
#include "sim/mutants/registry.h"
#include "sim/plan/run_options.h"

namespace distdb::sim {

// For each mutant (or the one of --mutant) a line
// `mutant=NAME property=P seeds=N core_seconds=S found=no`, or one that ends in
// `found=yes seed=K killed_by=Q`. P is the property that it declares, and Q the
// first that seed K violates. It runs at most --seeds seeds each, and prints
// `mutants=N found=M` at the end. Returns the exit code: 0 when all are found.
int HuntMutants(const Flags& flags);

// What is drawn where this bug is looked for: runs of its mode, unless told
// otherwise.
RunOptions OptionsFor(const MutantInfo& mutant, RunOptions options);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_COMMAND_HUNT_MUTANTS_H_
