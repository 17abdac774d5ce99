// `distdb backup FILE`: everything that a node holds, in one file: a backup of distdb, or
// with --format=etcd a snapshot that etcd restores.
//
// A backup is the state of the node that was asked at the moment when the last
// page was made. It is that node's word: a liar may give anything. Ask a node
// that is trusted, and compare it with another's where none is.

#ifndef DISTDB_NODE_COMMAND_BACKUP_COMMAND_H_
#define DISTDB_NODE_COMMAND_BACKUP_COMMAND_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

// Returns the exit code.
int RunBackup(const std::vector<std::string>& arguments);

std::vector<absl::string_view> BackupFlags();
// By --signature, or beside the backup.
std::string SignaturePath(const std::string& backup);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_BACKUP_COMMAND_H_
