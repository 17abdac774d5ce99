// How `fuzz` and `merge` publish results: as text, in files and by the exit code.
// `missing` is what Results::Missing says.

#ifndef DISTDB_SIM_COMMAND_SUMMARY_H_
#define DISTDB_SIM_COMMAND_SUMMARY_H_

#include <cstdio>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "sim/campaign/results.h"
#include "sim/command/flags.h"

namespace distdb::sim {

void PrintFailure(const Results::Failure& failure, std::FILE* out);
// Scripts rely on the last line.
void PrintSummary(const Results& results, absl::string_view missing,
                  std::FILE* out);

// Writes those of --json, --junit and --report that are given.
absl::Status WriteResultFiles(const Results& results, absl::string_view missing,
                              const Flags& flags);

// Says why the command cannot begin, also in --junit and --report, where the pass
// of an earlier campaign must not stay. Returns the exit code.
int RefuseCampaign(absl::string_view why, Flags flags);

int ExitCodeOf(const Results& results, absl::string_view missing);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_COMMAND_SUMMARY_H_
