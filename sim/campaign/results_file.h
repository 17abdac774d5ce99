// Results as JSON: the file that --json writes, and --resume and `merge` read.
//
// Beside the fields of Results it has `format`, and for scripts `verdict`
// ("passed", "failed" or "incomplete") and `not_checked`.

#ifndef DISTDB_SIM_CAMPAIGN_RESULTS_FILE_H_
#define DISTDB_SIM_CAMPAIGN_RESULTS_FILE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sim/campaign/results.h"

namespace distdb::sim {

std::string ResultsJson(Results results, bool is_complete);
absl::StatusOr<Results> ParseResults(absl::string_view json);

// An error names the file. NotFound: there is none.
absl::StatusOr<Results> ReadResults(const std::string& path);

// Campaign::build of this program: its release, and a checksum of its file.
std::string BuildOfThisProgram();

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CAMPAIGN_RESULTS_FILE_H_
