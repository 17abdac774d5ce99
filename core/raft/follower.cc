#include "core/raft/follower.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/base/node_set.h"
#include "core/consensus/log.h"
#include "core/numbers.h"
#include "core/raft/messages.h"

namespace distdb::raft {

bool Follower::HandleAppend(NodeId leader, const Message& message,
                            Effects& effects) {
  DISTDB_CHECK(!node_.IsLeader(), "a leader never overwrites its log");
  const auto append = ReadNumbers<Append>(message.digest);
  const Index index = append.index;
  // Committed entries are the same everywhere, and may be compacted here.
  const bool is_committed = index <= log_.commit_index();
  if (!is_committed && !log_.entries().Fits(index - 1, append.previous_term)) {
    node_.Send(NodeSet::Of(leader),
               Differs{.disk = node_.hard.DurableDisk(),
                       .next = RetryHint(index),
                       .refused = index},
               effects);
    return false;
  }
  if (is_committed || log_.NoteLeaderHas(index, append.entry_term)) {
    Acknowledge(/*again=*/true, effects);
    return true;
  }
  Entry entry{append.entry_term, append.life, message.instance,
              message.payload};
  // The last free space on a disk is reserved for the snapshot. Other entries
  // than writes are small, and reads may be waiting for them.
  if (entry.IsWrite() && node_.wal.snapshots().IsMakingRoom()) return true;
  if (node_.wal.journal().IsBackedUp()) return true;
  if (index <= log_.last_index()) log_.Truncate(index - 1);
  log_.Append(std::move(entry), node_.term(), effects);
  log_.NoteLeaderHas(index, append.entry_term);
  return true;
}

Index Follower::RetryHint(Index rejected) const {
  const Log& log = log_.entries();
  Index hint = rejected - 1;
  if (hint > log.last()) return log.last() + 1;
  // If one entry of a term conflicts, all of them may.
  const Term term = log.TermAt(hint);
  while (hint > log_.commit_index() + 1 && log.TermAt(hint - 1) == term) --hint;
  return hint;
}

void Follower::Acknowledge(bool again, Effects& effects) {
  const std::optional<NodeId> leader = node_.soft.leader;
  if (!leader.has_value() || node_.IsLeader()) return;
  const Index index = std::min(log_.durable_index(), log_.matched_index());
  if (index <= acknowledged_ && !again) return;
  acknowledged_ = index;
  node_.Send(NodeSet::Of(*leader),
             Appended{.disk = node_.hard.DurableDisk(), .index = index},
             effects);
}

}  // namespace distdb::raft
