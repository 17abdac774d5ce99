// For a node whose memory or data have proven to be wrong: the disk, or the others, have what is
// right.

#ifndef DISTDB_NODE_COMMAND_START_AGAIN_H_
#define DISTDB_NODE_COMMAND_START_AGAIN_H_

#include <string>

#include "absl/status/status.h"

namespace distdb {

// Puts a new process with the same arguments in the place of this one. Returns only where that
// has failed, or was done a moment ago: then it would not help. Safe wherever the program is.
absl::Status StartAgain();

// Moves the log in a node's folder to the subfolder "differs", in place of what is there.
// Deletes it instead if the disk would lack room for the state transfer.
absl::Status PutLogAside(const std::string& data_dir);
// Whether that was interrupted, and must be repeated.
bool IsLogAbandoned(const std::string& data_dir);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_START_AGAIN_H_
