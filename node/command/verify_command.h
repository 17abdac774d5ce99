// `distdb verify`: checks a backup's signature, or a proof of equivocation. It asks no node,
// and takes each key from the operator's folder, never from the file.

#ifndef DISTDB_NODE_COMMAND_VERIFY_COMMAND_H_
#define DISTDB_NODE_COMMAND_VERIFY_COMMAND_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace distdb {

// Whether a signature lies beside the backup at `path`. Fails if that is not the signature of this
// backup. It does not check who has made the signature, which takes a trusted key.
absl::StatusOr<bool> HasMatchingSignature(const std::string& path);

int RunVerify(const std::vector<std::string>& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_VERIFY_COMMAND_H_
