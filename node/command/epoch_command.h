// `distdb members` in modes bracha and broadcast (core/epoch/README.md).

#ifndef DISTDB_NODE_COMMAND_EPOCH_COMMAND_H_
#define DISTDB_NODE_COMMAND_EPOCH_COMMAND_H_

#include <cstdint>
#include <string>

namespace distdb {

// Whether the files in `dir` name one of these modes.
bool IsLeaderlessByFiles(const std::string& dir);

// `verb` is add, replace, remove or cancel, or is empty to list the members. Returns the exit code.
int RunEpochCommand(const std::string& dir, const std::string& verb,
                    uint32_t id);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_EPOCH_COMMAND_H_
