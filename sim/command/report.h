// The page that shows a campaign. It is one file that works offline, in the style
// of the viewer: figures, failures with the commands that replay them, tables per
// cause, property, mode and cluster size, and a bar chart of the faults.

#ifndef DISTDB_SIM_COMMAND_REPORT_H_
#define DISTDB_SIM_COMMAND_REPORT_H_

#include <string>

#include "absl/strings/string_view.h"
#include "sim/campaign/results.h"

namespace distdb::sim {

// `missing` is what Results::Missing says.
std::string ReportPage(const Results& report, absl::string_view missing);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_COMMAND_REPORT_H_
