// What this mode forgets, and the snapshots that allow it.
//
//   … BEGIN(k) … ENTRIES … END(k) …
//
// BEGIN says which entry the state is of, and whom this node has voted for. The
// store is written as it stood then, though writes go on (store/past.h). So a
// start may apply all that follows in the log, whatever it does to the store.
//
//   header  = index entry_term term vote disk origins
//
// index takes 8 bytes, and all others 4, little-endian. The vote is 0 for nobody, else the
// node, from 1. sequence/log.h has the origins.
//
// An entry stays, in memory and on disk, until all members have it, or until
// there are too many and a snapshot has what it did: then who lacks it gets that
// snapshot (transfer.cc). So nobody waits for a node that is away.

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/foreign_record.h"
#include "core/little_endian.h"
#include "core/raft/engine.h"

namespace distdb::raft {

void Engine::NoteFloor(Index floor) {
  node_.log.Compact(node_.compactor.Advance(floor, node_.log.entries(),
                                            node_.log.applied_index()));
  if (!node_.compactor.ExceedsSoftLimit(node_.log.entries())) return;
  // A transfer that takes so long has to begin anew.
  const bool is_urgent = node_.compactor.ExceedsHardLimit(node_.log.entries());
  if (is_urgent && transfer_.has_value() &&
      transfer_->snapshot.index < complete_.index) {
    transfer_.reset();  // Else nothing more could go.
  }
  Index end = std::min(complete_.index, node_.log.applied_index());
  if (transfer_.has_value()) end = std::min(end, transfer_->snapshot.index);
  // Who is up and has what is gone need not be sent a snapshot soon.
  std::vector<Index> connected;
  for (const NodeId other : node_.others()) {
    if (node_.IsLeader() && PeerOf(other).up)
      connected.push_back(PeerOf(other).match);
  }
  node_.log.Compact(node_.compactor.Shed(
      node_.log.entries(), node_.log.applied_index(), end, connected));
}

void Engine::MaybeBeginSnapshot(Effects& effects) {
  if (incoming_.has_value() || !node_.wal.snapshots().IsDue()) return;
  const Members& members = node_.members().applied();
  BeginSnapshot(node_.log.applied_index(),
                node_.log.entries().TermAt(node_.log.applied_index()),
                node_.log.applied_sessions(),
                members.number == 0 ? std::nullopt : std::optional(members),
                effects);
}

void Engine::BeginSnapshot(Index index, Term term,
                           const std::vector<Session>& sessions,
                           const std::optional<Members>& members,
                           Effects& effects) {
  // A machine that has come later may know fewer numbers than there were at first. Then the
  // list says how many sessions there are.
  const int first = NumbersAtFirst(node_.config);
  const bool has_more =
      sequence::NumbersInUse(sessions) > static_cast<size_t>(first);
  std::string header = WriteSnapshotHeader(
      {{index, term, sessions,
        !members.has_value() && has_more ? node_.members().applied() : members},
       node_.hard.Ballot()},
      node_.config);
  // What a start needs beside it.
  node_.compactor.BeginSnapshot(node_.wal.journal().FirstPending());
  if (node_.log.applied_index() < node_.log.durable_index()) {
    node_.compactor.Pin(
        node_.log.entries().RecordOf(node_.log.applied_index() + 1));
  }
  node_.wal.snapshots().Begin(Payload(std::move(header)), effects);
  writing_ = {node_.wal.snapshots().number(), index, term, {}};
}

void Engine::FinishSnapshotRecord(const Record& record, Effects& effects) {
  const bool is_complete = node_.wal.snapshots().Finish(record);
  if (record.instance.seq == writing_.number) NoteSnapshotRecord(record);
  if (!is_complete) return;
  if (incoming_.has_value() && record.kind == RecordKind::kSnapshotEnd) {
    Install(effects);
  }
  NoteFloor(node_.compactor.replicated_index());
  Token needed =
      std::min(node_.wal.snapshots().begin(), node_.compactor.pinned());
  if (node_.log.entries().base() < node_.log.durable_index()) {
    needed = std::min(
        needed, node_.log.entries().RecordOf(node_.log.entries().base() + 1));
  }
  if (transfer_.has_value()) {
    needed = std::min(needed, transfer_->snapshot.records.front());
  }
  effects.discard_before = needed;
}

void Engine::NoteSnapshotRecord(const Record& record) {
  if (record.kind != RecordKind::kSnapshotEnd) {
    return writing_.records.push_back(record.token);
  }
  complete_ = std::move(writing_);
  writing_ = StoredSnapshot();
}

}  // namespace distdb::raft
