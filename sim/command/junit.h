// A campaign as JUnit XML, for CI systems. Each property is a test case, which is
// skipped if no run checked it. One more case fails if the campaign is incomplete.

#ifndef DISTDB_SIM_COMMAND_JUNIT_H_
#define DISTDB_SIM_COMMAND_JUNIT_H_

#include <string>

#include "absl/strings/string_view.h"
#include "sim/campaign/results.h"

namespace distdb::sim {

std::string JunitXml(const Results& results, absl::string_view missing);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_COMMAND_JUNIT_H_
