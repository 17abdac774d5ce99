// The subcommands that ask a running node: put, get, delete, list, watch,
// retention. Results go to standard output, errors to standard error.
//
// A value that goes to a file or a pipe is written as it is, so that a file
// that was put is got again; a terminal is shown escapes in place of what is
// not printable, and so is everybody in lists, whose entries are lines.

#ifndef DISTDB_NODE_COMMAND_CLIENT_COMMANDS_H_
#define DISTDB_NODE_COMMAND_CLIENT_COMMANDS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

// The flags that they read, for the table of subcommands.
std::vector<absl::string_view> ClientFlags();
std::vector<absl::string_view> PutFlags();
std::vector<absl::string_view> ListFlags();
std::vector<absl::string_view> WatchFlags();
std::vector<absl::string_view> ReadFlags();
std::vector<absl::string_view> RetentionFlags();

// Each takes its arguments and returns the exit code.
int RunPut(const std::vector<std::string>& arguments);
int RunGet(const std::vector<std::string>& arguments);
int RunDelete(const std::vector<std::string>& arguments);
int RunList(const std::vector<std::string>& arguments);
int RunWatch(const std::vector<std::string>& arguments);
int RunRetention(const std::vector<std::string>& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_CLIENT_COMMANDS_H_
