#include "sim/scenario/files.h"

#include <filesystem>

namespace distdb::sim {

std::set<std::string> ScenarioFiles(const std::string& folder) {
  std::set<std::string> paths;
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator(folder)) {
    if (entry.path().extension() == ".textproto") {
      paths.insert(entry.path().string());
    }
  }
  return paths;
}

bool HasGoldenTranscript(const std::string& path) {
  return std::filesystem::path(path).parent_path().filename() != "mutants";
}

}  // namespace distdb::sim
