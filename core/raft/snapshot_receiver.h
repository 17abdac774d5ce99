// SnapshotReceiver: collects the parts of a leader's snapshot (InstallSnapshot).
//
// Snapshotter writes them to the local log as they arrive. The node's state does
// not change until the last record is durable, so a transfer can be aborted at
// any time before that record is written.
//
// Parts that name stored values wait until all parts are here, and these values too.
//
// Invariant: the parts are handed on in order, without gaps.

#ifndef DISTDB_CORE_RAFT_SNAPSHOT_RECEIVER_H_
#define DISTDB_CORE_RAFT_SNAPSHOT_RECEIVER_H_

#include <cstdint>
#include <map>
#include <vector>

#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/raft/node_state.h"
#include "core/raft/snapshot_header.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/snapshot/value_fetcher.h"

namespace distdb::raft {

class SnapshotReceiver {
 public:
  struct Received {
    SnapshotMetadata metadata;
    uint64_t parts = 0;            // The total, including the header.
    std::vector<Payload> entries;  // The parts after the header, so far.

    void Fields(auto& archive) { archive(metadata, parts, entries); }
  };

  SnapshotReceiver(const NodeState& node, SnapshotWriter* writer,
                   ValueFetcher* values)
      : node_(node), writer_(*writer), values_(*values) {}

  bool IsActive() const { return is_active_; }
  // The leader has offered a snapshot that is still needed, while the disk was full.
  bool IsExpected() const { return declined_index_ > node_.log.last_index(); }
  bool IsWriting() const { return is_writing_; }
  bool LacksValues() const { return lacks_values_; }
  // The snapshot is about to replace the log, and cannot be aborted any more.
  bool IsInstalling() const { return is_active_ && writer_.IsEnding(); }
  const Received& received() const { return received_; }
  // When the transfer should be aborted for lack of progress.
  Time AbortAt() const;

  // Requires a part from the leader, of a snapshot past the commit index. Returns
  // whether it belongs to the transfer in progress, which it may have started.
  bool HandlePart(NodeId from, const Message& message, Effects& effects);
  void NoteTransit(NodeId peer) {
    if (peer == sender_) progress_at_ = node_.now;
  }
  // Takes the outcome of fetching the values. Returns whether there was one.
  bool PollValues();
  void StartWriting() { is_writing_ = true; }
  void Abort();
  Received Finish();

  void Fields(auto& archive) {
    archive(is_active_, is_writing_, lacks_values_, sender_, number_, received_,
            out_of_order_, progress_at_, declined_index_);
  }

 private:
  bool Start(NodeId from, const Message& message, Effects& effects);
  void Add(Payload run);
  void Clear();

  const NodeState& node_;
  SnapshotWriter& writer_;
  ValueFetcher& values_;
  bool is_active_ = false;
  bool is_writing_ = false;
  bool lacks_values_ = false;
  NodeId sender_;
  Seq number_;  // The sender's number of the snapshot.
  Received received_;
  std::map<uint64_t, Payload> out_of_order_;
  Time progress_at_;
  Index declined_index_ = 0;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_SNAPSHOT_RECEIVER_H_
