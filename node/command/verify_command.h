// `distdb verify`: checks a backup's signature, or a proof of equivocation. It asks no node,
// and takes each key from the operator's folder, never from the file.

#ifndef DISTDB_NODE_COMMAND_VERIFY_COMMAND_H_
#define DISTDB_NODE_COMMAND_VERIFY_COMMAND_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace distdb {

// Whether a signature lies beside this backup.
bool HasSignature(const std::string& path);
// DataLoss unless that signature names this PagesDigest. An etcd snapshot has none. The signer is
// not checked.
absl::Status MatchSignature(const std::string& path,
                            const std::optional<std::string>& pages);

int RunVerify(const std::vector<std::string>& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_VERIFY_COMMAND_H_
