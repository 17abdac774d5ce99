// What the commands do with --exec (sim/external/README.md).

#ifndef DISTDB_SIM_COMMAND_EXEC_H_
#define DISTDB_SIM_COMMAND_EXEC_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sim/command/flags.h"
#include "sim/run/run.h"

namespace distdb::sim {

// Adds the external mode if the arguments have --exec, with the checker of --check or --spec.
// Before anything looks at the modes.
absl::Status AttachExec(absl::Span<const std::string> arguments);

// Whether this value of --check is a command. Otherwise the flag is the switch of `replay`.
bool IsCheckCommand(absl::string_view value);

// " --exec='python3 node.py' --spec=Node.tla", or "" without --exec.
std::string ExecFlag();
// The same with COMMAND in place of each command.
std::string ExecFlagWithoutCommands();

// RunSeed, which also repeats the first seeds, a sample and every failure, to check that the
// nodes are deterministic. Throws ProgramError.
RunResult RunExecSeed(uint64_t seed, const RunOptions& options);

// Between two runs. Their CPU time then counts for this process's children.
void StopExternalProcesses();

// Runs a command, and returns its exit code. Before `replay` and `shrink` it checks that their run
// is deterministic, and writes the files of --inputs.
absl::StatusOr<int> RunExec(const Flags& flags, int (*command)(const Flags&));

}  // namespace distdb::sim

#endif  // DISTDB_SIM_COMMAND_EXEC_H_
