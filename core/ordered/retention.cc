// What this mode forgets, and the snapshots that allow it: as in mode raft
// (raft/retention.cc). BEGIN says which entry the state is of, and what else a start must
// know that earlier records said:
//
//   header  = index place view accepted locked seen log_bytes disk beginning order
//             [count beginning{count}] origins
//   disk    = its number, or 0 where the node does not take part
//   place   = index digest                     where the entries begin that are kept
//
// Where the members have changed, it also has how the time of the last lists began. For the
// rest see proofs.h.
//
// An entry stays until all members know that it is decided, or until there are too many and a
// stable snapshot has what they did: then who lacks it gets that state (transfer.cc).
//
// All nodes begin their snapshots at the same places, whenever the log has grown by a power of
// two. So they can say to each other that they have the same state.

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "core/check.h"
#include "core/foreign_record.h"
#include "core/ordered/checkpoint_header.h"
#include "core/ordered/engine.h"

namespace distdb::ordered {

void Engine::NoteFloor() {
  Index floor = node_.log.applied_index();
  for (const NodeId other : node_.others()) {
    floor = std::min(floor, node_.peers.CommitIndexOf(other));
  }
  node_.log.Compact(compactor_.Advance(floor, node_.log.entries(),
                                       node_.log.applied_index()));
  if (compactor_.ExceedsSoftLimit(node_.log.entries())) ForgetMore();
  // A start computes the digests of the entries that are left.
  node_.log.CompactDigests();
  if (node_.log.chain().base() > 0)
    normal_case_.DropUnmatchedSeals(node_.log.chain().base() - 1);
}

void Engine::ForgetMore() {
  shelf_.Clean(node_.now, 4 * node_.config.resend_interval_max);
  Index end =
      std::min({shelf_.first(), shelf_.stable(), node_.log.applied_index()});
  // Who is up and nearly has what would go need not be sent a state soon.
  std::vector<Index> connected;
  for (const NodeId other : node_.others()) {
    if (node_.peers.IsUp(other))
      connected.push_back(node_.peers.CommitIndexOf(other));
  }
  node_.log.Compact(compactor_.Shed(node_.log.entries(),
                                    node_.log.applied_index(), end, connected));
}

bool Engine::WantsEntries() const {
  return !transfer_.IsWriting() && node_.wal.snapshots().WantsEntries();
}

SnapshotPoint Engine::SnapshotOf() const {
  const bool is_own =
      node_.wal.snapshots().is_under_way() && !transfer_.IsWriting();
  return {node_.wal.snapshots().number(),
          is_own ? std::optional(snapshot_of_.place.index) : std::nullopt};
}

// Where the settings of nodes differ, or their last snapshots do, each still has some of the
// places of the others.
uint64_t Engine::MarkBytes() const {
  return std::bit_ceil(uint64_t{node_.wal.snapshots().LogBytes()});
}

bool Engine::MayBeginSnapshot(bool soon) const {
  const bool has_room = node_.wal.snapshots().MayBegin() ||
                        (soon && node_.wal.snapshots().IsSettling());
  return !transfer_.IsActive() && has_room &&
         !node_.configuration.pending().has_value() &&
         (node_.disk.is_admitted() || !node_.votes.IsConfigurationStale());
}

void Engine::MarkHere() {
  lists_.state_at = node_.now;
  // One that is under way is of an earlier place.
  if (node_.wal.snapshots().is_under_way() &&
      !node_.wal.snapshots().IsEnding() &&
      !node_.wal.snapshots().IsMakingRoom() && !transfer_.IsWriting()) {
    node_.wal.snapshots().GiveUp();
  }
  at_mark_ = MayBeginSnapshot(/*soon=*/true);
}

void Engine::MaybeBeginSnapshot(Effects& effects) {
  if (node_.configuration.pending().has_value()) return;  // The state has them.
  // Nothing more is delivered here until it begins: others have theirs at this place.
  if (at_mark_ && node_.wal.snapshots().IsSettling()) return;
  const bool is_due =
      std::exchange(at_mark_, false) || node_.wal.snapshots().IsOverdue();
  if (!is_due || !MayBeginSnapshot()) return;
  BeginSnapshot({.place = node_.log.chain().PlaceAt(node_.log.applied_index()),
                 .sum = {},
                 .log_bytes = node_.log.applied_bytes(),
                 .sessions = node_.log.applied_sessions(),
                 .members = node_.configuration.number() == 0
                                ? std::nullopt
                                : std::optional(node_.configuration.members()),
                 .listed = node_.configuration.first_view().place},
                effects);
}

void Engine::BeginSnapshot(const State& state, Effects& effects) {
  const Index index = state.place.index;
  const Place base =
      transfer_.IsWriting()
          ? state.place
          : node_.log.chain().PlaceAt(node_.log.entries().base());
  std::string header = WriteCheckpointHeader(
      {state, base, node_.view(), node_.views.installed(),
       node_.log.accepted_index(), node_.log.accepted_head(),
       node_.log.locked_index(), node_.log.read_index(), node_.disk.Recorded(),
       node_.configuration.history()});
  snapshot_of_ = state;
  // An entry may stand behind one that was written later.
  compactor_.BeginSnapshot(node_.wal.journal().FirstPending());
  for (Index i = std::max(base.index, node_.log.entries().base()) + 1;
       i <= node_.log.entries().durable(); ++i) {
    compactor_.Pin(node_.log.entries().RecordOf(i));
  }
  const auto need = [this](const Draft& draft) {
    for (const Draft::Item& item : draft.items) {
      if (item.token == Token()) continue;  // Not written, or not durable.
      compactor_.Pin(item.token);
    }
  };
  std::for_each(fetcher_.endorsed().begin(), fetcher_.endorsed().end(), need);

  sum_ = StateSum(node_.config.digester);
  node_.wal.snapshots().Begin(Payload(std::move(header)), effects);
  writing_ = {.number = node_.wal.snapshots().number(), .index = index};
}

void Engine::AppendEntries(Payload entries, bool last, Effects& effects) {
  const absl::Status added = sum_.Add(entries.bytes());
  DISTDB_CHECK(added.ok(), "the store's own entries are well formed");
  if (last) {
    snapshot_of_.sum = sum_.Finish();
    writing_.state = Payload(WriteState(snapshot_of_));
  }
  node_.wal.snapshots().AppendEntries(std::move(entries), last, effects,
                                      writing_.state);
}

void Engine::NoteSnapshotRecord(const Record& record) {
  const bool is_that = writing_.number == record.instance.seq;
  if (record.kind == RecordKind::kSnapshotBegin) {
    if (!is_that) {
      // A start finds one that an earlier process has written.
      ByteReader reader(record.payload.bytes());
      writing_ = {.number = record.instance.seq, .index = reader.ReadU64()};
    }
    writing_.begin = record.token;
  } else if (record.kind == RecordKind::kSnapshotEntries && is_that) {
    writing_.runs.push_back(record.token);
  } else if (record.kind == RecordKind::kSnapshotEnd && is_that) {
    writing_.state = record.payload;
    shelf_.Add(std::exchange(writing_, {}));
  }
}

void Engine::FinishSnapshotRecord(const Record& record, Effects& effects) {
  const bool is_complete = node_.wal.snapshots().Finish(record);
  NoteSnapshotRecord(record);
  if (!is_complete) return;
  if (transfer_.IsWriting()) Install(effects);
  if (shelf_.all().empty()) return;  // It was of a state that has proven wrong.
  const Checkpoint& last = shelf_.all().back();
  node_.Send(node_.others(),
             Vouch{.index = last.index, .pieces = last.runs.size()}, effects,
             std::string(last.state.bytes()));
  FindStable(effects);
  NoteFloor();
  if (shelf_.all().empty()) return;
  effects.discard_before = std::min(
      {node_.wal.snapshots().begin(), compactor_.pinned(), shelf_.begin()});
}

}  // namespace distdb::ordered
