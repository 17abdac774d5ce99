// `sim mutants --guards`: disables each guard (mutants/guards.py) in turn, and tells
// whether --time of fuzzing finds that.
//
// It first runs that much with all guards on, and notes which of them refuse in each
// seed. A run in which a guard never refuses is the same without it, and is not repeated.

#ifndef DISTDB_SIM_COMMAND_HUNT_GUARDS_H_
#define DISTDB_SIM_COMMAND_HUNT_GUARDS_H_

#include "sim/command/flags.h"

namespace distdb::sim {

// Returns the exit code: 1 if a guard survives that --survivors does not list.
int HuntGuards(const Flags& flags);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_COMMAND_HUNT_GUARDS_H_
