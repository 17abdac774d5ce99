// The lines that start a node whose files `init` or `members` has written, for whoever reads
// them.

#ifndef DISTDB_NODE_COMMAND_HOW_TO_START_H_
#define DISTDB_NODE_COMMAND_HOW_TO_START_H_

#include <cstdint>
#include <string>

namespace distdb {

// How that person runs this program.
std::string HowToRun();

// On this machine. `discovers`: it has no addresses, and finds the others.
std::string HowToServe(const std::string& dir, uint32_t id, bool discovers);

// On another one, which has the Debian package. Where there is another node, it changes
// nothing; it may be given again.
std::string HowToInstall(const std::string& dir, uint32_t id,
                         const std::string& host);

// The same for a new member of a running cluster. For a pod, it is a comment that says what to do.
std::string HowToJoin(const std::string& dir, uint32_t id,
                      const std::string& host);

// Lines that say how the members on other machines get the directory's members.current. Empty if
// there are none, or no such file.
std::string HowToCopyMembers(const std::string& dir);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_HOW_TO_START_H_
