// The files of epoch changes (core/epoch/README.md) in a node's data directory.
//
//   epoch            The node's epoch::DurableState, followed by its CRC-32C.
//   epoch-N.new/     The log for configuration N. It counts once `epoch` says that N is entered.
//   epoch-N.ready/   The same, after the old log has been moved away.
//   epoch.old/       The old log, until the node has the data of the new epoch.
//   epoch-N.missed/  The old log and `epoch` of a node that was no keeper. The others may have lost
//                    their disks, so only the operator removes it.
//
// All functions require the lock on the directory.

#ifndef DISTDB_NODE_MEMBERS_EPOCH_FILES_H_
#define DISTDB_NODE_MEMBERS_EPOCH_FILES_H_

#include <cstdint>
#include <string>
#include <vector>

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
// Makes SwapLogs keep the old log, which belongs to the epoch that `state` has entered.
absl::Status KeepOldLog(const std::string& data_dir, uint32_t configuration,
                        const epoch::DurableState& state);
// The folders with such logs.
std::vector<std::string> KeptLogs(const std::string& data_dir);
// Puts the log of the configuration that was entered into place, unless it is there. After a crash
// at any point, another call completes this.
absl::Status SwapLogs(const std::string& data_dir, uint32_t configuration);
// Removes the old log, and new ones that were never entered. Requires SwapLogs.
void RemoveUnusedLogs(const std::string& data_dir);

}  // namespace distdb

#endif  // DISTDB_NODE_MEMBERS_EPOCH_FILES_H_
