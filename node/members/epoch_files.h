// The files of epoch changes (core/epoch/README.md) in a node's data directory.
//
//   epoch            The node's epoch::DurableState, followed by its CRC-32C.
//   epoch-N.new/     The log for configuration N. It counts once `epoch` says that N is entered.
//   epoch-N.ready/   The same, after the old log has been moved away.
//   epoch.old/       The old log, until the node has the data of the new epoch.
//
// All functions require the lock on the directory.

#ifndef DISTDB_NODE_MEMBERS_EPOCH_FILES_H_
#define DISTDB_NODE_MEMBERS_EPOCH_FILES_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/epoch/messages.h"

namespace distdb {

// It is empty if there is no file, or if another cluster has left it.
absl::StatusOr<epoch::DurableState> ReadEpochState(const std::string& data_dir,
                                                   uint64_t cluster_id);
// Replaces the file atomically and durably.
absl::Status WriteEpochState(const std::string& data_dir,
                             const epoch::DurableState& state);

// Creates the folder for that log, empty and durable, and returns its path.
absl::StatusOr<std::string> BeginNextLog(const std::string& data_dir,
                                         uint32_t configuration);
// Puts the log of the configuration that was entered into place, unless it is there. After a crash
// at any point, another call completes this.
absl::Status SwapLogs(const std::string& data_dir, uint32_t configuration);
// Removes the old log, and new ones that were never entered. Requires SwapLogs.
void RemoveUnusedLogs(const std::string& data_dir);

}  // namespace distdb

#endif  // DISTDB_NODE_MEMBERS_EPOCH_FILES_H_
