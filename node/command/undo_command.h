// `distdb undo`: shows, and with --yes reverts, the changes of a prefix since a revision.
//
// It drives DISTDB.UNDO (node/redis/commands/undo_command.h) page by page, so values never leave
// the cluster. Standard output gets a line for each key; progress and the summary go to standard
// error.

#ifndef DISTDB_NODE_COMMAND_UNDO_COMMAND_H_
#define DISTDB_NODE_COMMAND_UNDO_COMMAND_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

std::vector<absl::string_view> UndoFlags();
int RunUndo(const std::vector<std::string>& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_UNDO_COMMAND_H_
