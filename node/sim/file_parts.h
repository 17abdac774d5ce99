// Divides the files of an intact data directory into their parts, so that a fault can aim at a
// small header as often as at a large value. core/log/README.md describes the format.

#ifndef DISTDB_NODE_SIM_FILE_PARTS_H_
#define DISTDB_NODE_SIM_FILE_PARTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace distdb::node_sim {

struct FilePart {
  // What a node does at its start if this part is damaged.
  enum class Start : uint8_t { kSucceeds, kMayFail, kFails };

  std::string path;
  size_t offset = 0;
  size_t size = 0;  // Never 0.
  Start start = Start::kSucceeds;
};

// By a description of their kind. The operator's files, such as the node's key, are left out.
std::map<std::string, std::vector<FilePart>> FindFileParts(
    const std::string& data_dir);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_FILE_PARTS_H_
