// The command `fuzz`: many seeds, and a line for each one that failed.

#ifndef DISTDB_SIM_COMMAND_FUZZ_H_
#define DISTDB_SIM_COMMAND_FUZZ_H_

#include <cstdint>
#include <functional>

#include "sim/command/flags.h"
#include "sim/run/run.h"

namespace distdb::sim {

// Another simulator, in place of RunSeed.
using SeedRunner = std::function<RunResult(uint64_t seed, const RunOptions&)>;

// Prints `FAIL seed=N property=P replay: COMMAND` for each failing seed, in the
// order of seeds whatever the number of jobs, then how often each fault struck,
// then the summary that scripts rely on. With --traces=- traces go to standard
// output, from one job, and all else to standard error. Progress goes to
// standard error. Ctrl-C and --time end with the summary, too. The files of
// --json, --junit and --report are rewritten every few seconds, so a process
// that is killed leaves them marked as incomplete. Returns the exit code.
int Fuzz(const Flags& flags, const SeedRunner& run = nullptr);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_COMMAND_FUZZ_H_
