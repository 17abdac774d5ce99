// `distdb verify`: checks a backup's signature, or a proof of equivocation. It asks no node,
// and takes each key from the operator's folder, never from the file.

#ifndef DISTDB_NODE_COMMAND_VERIFY_COMMAND_H_
#define DISTDB_NODE_COMMAND_VERIFY_COMMAND_H_

#include <string>
#include <vector>

namespace distdb {

int RunVerify(const std::vector<std::string>& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_VERIFY_COMMAND_H_
