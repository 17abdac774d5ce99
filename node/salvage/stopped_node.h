// Reads the store of a stopped node from its data directory, and changes nothing there.
//
// The log does not record the cluster's first members, first entry format or largest value. These
// come from a configuration file. No private key is needed.

#ifndef DISTDB_NODE_SALVAGE_STOPPED_NODE_H_
#define DISTDB_NODE_SALVAGE_STOPPED_NODE_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/store/store.h"
#include "node/config/config.pb.h"
#include "node/salvage/findings.h"
#include "node/salvage/stopped_log.h"

namespace distdb {

struct StoppedNode {
  NodeConfig config;
  std::unique_ptr<StoppedLog> log;  // Keeps the directory locked.
  Store store;  // Its stored values have not been read yet, and may be damaged.
  Findings findings;
  bool has_peers = true;  // By the last members that it knew.
};

// If `config_path` is empty, it looks for the cluster's files in `data_dir`, beside it, and in
// /etc/distdb. Damage is reported in the findings.
absl::StatusOr<StoppedNode> ReadStoppedNode(const std::string& data_dir,
                                            const std::string& config_path);

}  // namespace distdb

#endif  // DISTDB_NODE_SALVAGE_STOPPED_NODE_H_
