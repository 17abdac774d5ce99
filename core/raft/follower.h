// Follower: the receiving side of AppendEntries.
//
// Invariants: an entry is appended only after its predecessor has matched (the
// Log Matching Property). What is acknowledged is durable, and matches the
// leader's log. A leader's own log is never truncated.

#ifndef DISTDB_CORE_RAFT_FOLLOWER_H_
#define DISTDB_CORE_RAFT_FOLLOWER_H_

#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/raft/node_state.h"
#include "core/raft/raft_log.h"

namespace distdb::raft {

class Follower {
 public:
  Follower(const NodeState& node, RaftLog* log) : node_(node), log_(*log) {}

  // Requires a message of the current leader. Returns false if the entry does
  // not fit, and tells the leader where to continue.
  bool HandleAppend(NodeId leader, const Message& message, Effects& effects);
  // Acknowledges what has become durable; with `again`, even if nothing has.
  void Acknowledge(bool again, Effects& effects);
  void NoteNewLeader() { acknowledged_ = 0; }

  void Fields(auto& archive) { archive(acknowledged_); }

 private:
  Index RetryHint(Index rejected) const;

  const NodeState& node_;
  RaftLog& log_;
  Index acknowledged_ = 0;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_FOLLOWER_H_
