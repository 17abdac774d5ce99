// FoundingMarkers: the files that carry a node's Founding (core/membership/founding.h) across
// restarts. Only their existence matters.
//
//   founding      The permission to found the cluster. A local `init` leaves it beside the key, and
//                 `distdb found` in the data directory. It is deleted before the first record
//                 counts as durable. One that the node cannot delete permits nothing.
//   waiting       In the data directory, while the node waits. Its log may then be only a header.
//   permitted     In the data directory, from the start of the founding until its end.
//   recovering    In the data directory, from the start of a recovery until its end.
//
// Every change is durable when its call returns.

#ifndef DISTDB_NODE_RUN_FOUNDING_MARKERS_H_
#define DISTDB_NODE_RUN_FOUNDING_MARKERS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/membership/founding.h"
#include "node/config/config.pb.h"

namespace distdb {

class FoundingMarkers {
 public:
  explicit FoundingMarkers(const NodeConfig& config);

  bool HasPermission() const { return !Permissions().empty(); }
  absl::Status AddPermission() const;
  // Any thread may call this.
  absl::Status RemovePermission() const;

  bool IsFounding() const;
  bool IsRecovering() const;
  // If not, the log belongs to a node that has had its data, or the permission.
  bool MayHaveEmptyLog() const;
  // Call it before the replica runs in that state.
  absl::Status Record(membership::Founding::State state) const;

 private:
  std::vector<std::string> Permissions() const;

  const std::string beside_key_;
  const std::string in_data_dir_;
  const std::string waiting_;
  const std::string permitted_;
  const std::string recovering_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_FOUNDING_MARKERS_H_
