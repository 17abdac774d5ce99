// In bracha and broadcast, the log holds votes that were counted against quorums of one cluster
// size, but does not name that size. The file `member_count` beside it does, for one epoch.

#ifndef DISTDB_NODE_CONFIG_MEMBER_COUNT_H_
#define DISTDB_NODE_CONFIG_MEMBER_COUNT_H_

#include "absl/status/status.h"
#include "node/config/config.pb.h"

namespace distdb {

// FailedPrecondition if the data directory has a log that was written with another number of
// members. A log of an earlier release has no such file until its first start. Then only added
// members are noticed, and only if the node has an address file.
absl::Status CheckMemberCount(const NodeConfig& config);

// Requires that the log has been read with this configuration. If the disk refuses the file, the
// next start tries again.
void RecordMemberCount(const NodeConfig& config);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_MEMBER_COUNT_H_
