// The command `merge`: joins the --json files of a campaign's shards, and reports
// them as `fuzz` would have reported the whole.

#ifndef DISTDB_SIM_COMMAND_MERGE_H_
#define DISTDB_SIM_COMMAND_MERGE_H_

#include "sim/command/flags.h"

namespace distdb::sim {

// Returns the exit code.
int MergeShards(const Flags& flags);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_COMMAND_MERGE_H_
