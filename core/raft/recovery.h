// Recovery: rebuilds a node's durable state from its write-ahead log.
//
// The commit index is only as recent as the last entry record. So a restarted
// node may apply its last entries again later, in the same order.

#ifndef DISTDB_CORE_RAFT_RECOVERY_H_
#define DISTDB_CORE_RAFT_RECOVERY_H_

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/protocol/record.h"
#include "core/raft/messages.h"
#include "core/raft/snapshot_header.h"

namespace distdb::raft {

struct RecoveredState {
  sequence::Log entries;
  sequence::Index commit_index = 0;
  BallotRecord ballot;
  // The last complete snapshot, or the empty state at index 0.
  SnapshotMetadata applied;
  StoredSnapshot snapshot;
};

// Fails if entries are missing, or if a record is of another mode or cluster.
absl::StatusOr<RecoveredState> RecoverState(const Config& config,
                                            absl::Span<const Record> records);

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_RECOVERY_H_
