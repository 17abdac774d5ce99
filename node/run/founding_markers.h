// FoundingMarkers: the files that carry a node's Founding (core/membership/founding.h) across
// restarts. Only their existence matters.
//
//   founding      The permission to found the cluster. A local `init` leaves it beside the key, and
//                 `distdb found` in the data directory. It is deleted before the node's first record
//                 counts as durable. One that the node cannot delete permits nothing.
//   recovering    In the data directory, from the start of a recovery until its end.
//
// Every change is durable when its call returns.

#ifndef DISTDB_NODE_RUN_FOUNDING_MARKERS_H_
#define DISTDB_NODE_RUN_FOUNDING_MARKERS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "node/config/config.pb.h"

namespace distdb {

class FoundingMarkers {
 public:
  explicit FoundingMarkers(const NodeConfig& config);

  bool HasPermission() const { return !Permissions().empty(); }
  absl::Status AddPermission() const;
  // Any thread may call this.
  absl::Status RemovePermission() const;

  bool IsRecovering() const;
  absl::Status SetRecovering(bool is_recovering) const;

 private:
  std::vector<std::string> Permissions() const;

  const std::string beside_key_;
  const std::string in_data_dir_;
  const std::string recovering_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_FOUNDING_MARKERS_H_
