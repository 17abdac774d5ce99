// `distdb restore FILE`: writes a backup or an etcd snapshot to a running cluster.
//
// A restore verifies the whole file before it writes anything. It writes like
// any client does, through the node that is asked, so every correct node gets
// the same, whatever cluster the backup is from; nothing of the former log,
// keys or tokens comes back. A cluster that holds keys is left alone, unless it
// is forced: then the file's keys are written over what is there, and others
// stay. One that was cut short is simply run again, with force.

#ifndef DISTDB_NODE_COMMAND_RESTORE_COMMAND_H_
#define DISTDB_NODE_COMMAND_RESTORE_COMMAND_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

std::vector<absl::string_view> RestoreFlags();
// Returns the exit code.
int RunRestore(const std::vector<std::string>& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_RESTORE_COMMAND_H_
