// Snapshotter: writes snapshots into the write-ahead log, local or received.
//
// A local snapshot has the store as of one applied entry, although writes go on
// meanwhile (store/past.h). So recovery can apply every later entry to it.
//
// Invariant: no local snapshot starts while one is being received.

#ifndef DISTDB_CORE_RAFT_SNAPSHOTTER_H_
#define DISTDB_CORE_RAFT_SNAPSHOTTER_H_

#include <cstddef>
#include <optional>
#include <utility>

#include "absl/types/span.h"
#include "core/base/types.h"
#include "core/consensus/compactor.h"
#include "core/effects.h"
#include "core/protocol/record.h"
#include "core/protocol/streams.h"
#include "core/raft/node_state.h"
#include "core/raft/snapshot_header.h"
#include "core/raft/snapshot_receiver.h"
#include "core/snapshot/snapshot_writer.h"

namespace distdb::raft {

class Snapshotter {
 public:
  Snapshotter(const NodeState& node, SnapshotWriter* writer,
              sequence::Compactor* compactor, SnapshotReceiver* receiver)
      : node_(node),
        writer_(*writer),
        compactor_(*compactor),
        receiver_(*receiver) {}
  // `records` are the recovered log, which the writer has seen already.
  void Restore(StoredSnapshot latest, absl::Span<const Record> records);

  // The last complete snapshot. It has no records if it cannot be sent.
  const StoredSnapshot& latest() const { return latest_; }
  // Neither recovery nor the entries in memory need an earlier record.
  Token FirstNeededRecord() const;
  Token FirstNeededRun() const { return writer_.begin(); }
  // Replica supplies the store's entries by these; see replicator.h.
  bool WantsEntries() const {
    return !receiver_.IsActive() && writer_.WantsEntries();
  }
  SnapshotPoint Point() const;

  void MaybeStart(Effects& effects) {
    // It would take the room that the leader's snapshot needs.
    if (receiver_.IsExpected() && !writer_.IsMakingRoom()) return;
    if (writer_.IsDue() && !receiver_.IsActive()) StartLocal(effects);
  }
  // Takes a snapshot soon, however little the log has grown.
  void Request(Effects& effects);
  // Writes the next part of the snapshot being received.
  void WriteReceived(Effects& effects);
  // A snapshot's record is durable. Returns whether that completes it.
  bool NoteDurable(const Record& record);
  void NoteUnreadable(Seq number) {
    if (latest_.number == number) latest_.records.clear();
  }

  void Fields(auto& archive) {
    archive(latest_, writing_, parts_written_, latest_pinned_);
  }

 private:
  void StartLocal(Effects& effects);
  void Start(SnapshotMetadata metadata, Effects& effects);

  const NodeState& node_;
  SnapshotWriter& writer_;
  sequence::Compactor& compactor_;
  SnapshotReceiver& receiver_;
  StoredSnapshot latest_;
  StoredSnapshot writing_;
  size_t parts_written_ = 0;
  // What the latest snapshot has pinned, while the compactor holds the pin of a later one.
  std::optional<Token> latest_pinned_;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_SNAPSHOTTER_H_
