// SnapshotSender: sends the leader's latest snapshot to a follower whose next
// entry is compacted.
//
//   leader ── SNAPSHOT, PART … ──► follower ── TAKEN … APPENDED ──► leader
//
// The parts are read back from the write-ahead log, for one follower at a time.
// Meanwhile the engine keeps their records, and the entries after the snapshot.
// A transfer that makes no progress gives way to the next one. So does one whose
// follower ignores repeated parts or starts again, as on a full disk.
//
// Invariant: acknowledged parts are among the snapshot's parts.

#ifndef DISTDB_CORE_RAFT_SNAPSHOT_SENDER_H_
#define DISTDB_CORE_RAFT_SNAPSHOT_SENDER_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/effects.h"
#include "core/protocol/record.h"
#include "core/raft/node_state.h"
#include "core/raft/snapshot_header.h"
#include "core/raft/snapshotter.h"

namespace distdb::raft {

class SnapshotSender {
 public:
  SnapshotSender(const NodeState& node, Snapshotter* snapshotter)
      : node_(node), snapshotter_(*snapshotter) {}

  // The snapshot being sent, or null.
  const StoredSnapshot* snapshot() const {
    return follower_.has_value() ? &snapshot_ : nullptr;
  }

  // Starts or resumes a transfer, unless it is another follower's turn.
  void Send(NodeId to, Effects& effects);
  // Returns whether further parts are on their way because of this answer.
  bool HandleTaken(NodeId from, Seq number, uint64_t parts, Effects& effects);
  void HandleLoaded(const Record& record, Effects& effects) const;
  // If the record is a part, ends the transfer and returns its follower.
  std::optional<NodeId> HandleLoadFailed(Token token);
  // See Replicator.
  Token RecordOfRun(NodeId peer, Index index, uint64_t run);
  void NoteProgress(NodeId peer) {
    if (follower_ == peer) progress_at_ = node_.now;
  }
  void NoteMatch(NodeId peer, Index match) {
    if (match >= snapshot_.index) CancelTo(peer);
  }
  void CancelTo(NodeId peer) {
    if (follower_ == peer) Cancel();
  }
  void CancelIfUnanswered() {
    if (acknowledged_ == 0) Cancel();
  }
  void Cancel() { follower_.reset(); }

  void Fields(auto& archive) {
    archive(follower_, snapshot_, acknowledged_, next_part_, progress_at_,
            unanswered_since_, has_failed_);
  }

 private:
  std::optional<uint32_t> PartOf(Token token) const;
  bool IsRefused() const;
  void LoadParts(Effects& effects);

  const NodeState& node_;
  Snapshotter& snapshotter_;
  std::optional<NodeId> follower_;
  StoredSnapshot snapshot_;
  size_t acknowledged_ = 0;
  size_t next_part_ = 0;
  Time progress_at_;
  Time unanswered_since_ = kNever;  // The first retry since the last answer.
  bool has_failed_ = false;         // The follower has started again.
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_SNAPSHOT_SENDER_H_
