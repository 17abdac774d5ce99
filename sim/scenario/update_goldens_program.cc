// Rewrites the golden transcripts of the scenarios in the source tree, or in
// the folder that is given. Look at what `git diff` then shows: only someone
// who understands why the runs differ commits it.

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "sim/scenario/files.h"
#include "sim/scenario/load.h"
#include "sim/scenario/run.h"
#include "sim/world/check_handler.h"

int main(int argc, char** argv) {
  using distdb::sim::LoadScenario;
  using distdb::sim::ScenarioFiles;
  namespace fs = std::filesystem;
  distdb::sim::InstallThrowingCheckHandler();
  const char* root = std::getenv("BUILD_WORKSPACE_DIRECTORY");
  const char* typed = std::getenv("BUILD_WORKING_DIRECTORY");
  fs::path folder;
  if (argc > 1) {
    folder = fs::path(typed == nullptr ? "." : typed) / argv[1];
  } else if (root != nullptr) {
    folder = fs::path(root) / "testdata/scenarios";
  }
  if (!fs::is_directory(folder)) {
    std::fprintf(stderr,
                 "run it with `./bazelw run //sim/scenario:update_goldens`, or "
                 "pass a directory of scenarios\n");
    return 2;
  }
  for (const std::string& path : ScenarioFiles(folder.string())) {
    if (!distdb::sim::HasGoldenTranscript(path)) continue;
    const auto scenario = LoadScenario(path);
    if (!scenario.ok()) {
      std::fprintf(stderr, "%s\n",
                   std::string(scenario.status().message()).c_str());
      return 2;
    }
    const std::string text = distdb::sim::TellScenario(*scenario);
    std::ofstream(fs::path(path).replace_extension(".transcript")) << text;
    std::printf("%s\n", path.c_str());
  }
  return 0;
}
