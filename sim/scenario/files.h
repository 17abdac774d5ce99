// ScenarioFiles: the scenarios of a folder and of those in it, for who runs
// them all.

#ifndef DISTDB_SIM_SCENARIO_FILES_H_
#define DISTDB_SIM_SCENARIO_FILES_H_

#include <set>
#include <string>

namespace distdb::sim {

// The paths of all files that end in .textproto, beginning with `folder`, which
// must be one.
std::set<std::string> ScenarioFiles(const std::string& folder);

// Whether a golden transcript belongs beside this scenario. The shrunk ones in a
// folder named `mutants` have none: only their verdict matters.
bool HasGoldenTranscript(const std::string& path);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_SCENARIO_FILES_H_
