// What this mode adds to the snapshots of the replica (core/snapshot/snapshot_writer.h):
// where each stream stood, and the own votes in open slots; and what of the log
// before one is still needed.

#include "core/snapshot/snapshot.h"

#include <algorithm>
#include <utility>

#include "core/bracha/engine.h"

namespace distdb::bracha {

void Engine::MaybeBeginSnapshot(Effects& effects) {
  if (!snapshots_.IsDue() || renewal_.under_way > 0) return;
  BeginSkip();
  SnapshotHeader header{.positions = {},
                        .is_doubtful = snapshots_.is_doubtful(),
                        .abstains_to = {},
                        .note = next_note_};
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    const Stream& stream = StreamOf(origin);
    if (stream.skips) {
      const StreamPoint& point = skip_[origin.value()];
      header.positions.push_back(
          {point.seq + 1, point.seq + 1, point.position});
      continue;
    }
    // What is being delivered is so once this record is durable, which is
    // later in the log.
    const Seq low = stream.next();
    uint64_t position = stream.collected() + stream.kept();
    for (Seq seq = stream.low(); seq < low; ++seq) {
      position += RetainedCharge(stream.At(seq).DecidedPayload().size());
    }
    header.positions.push_back({stream.floor(), low, position});
  }
  const bool abstains = std::any_of(
      streams_.begin(), streams_.end(),
      [](const Stream& stream) { return stream.abstains_to >= stream.low(); });
  if (abstains) {
    for (const Stream& stream : streams_) {
      header.abstains_to.push_back(stream.abstains_to);
    }
  }
  snapshots_.Begin(EncodeSnapshotHeader(header), effects);
}

void Engine::RequestSnapshot(Effects& effects) {
  snapshots_.Want();
  MaybeBeginSnapshot(effects);
}

void Engine::SetSnapshotTrailer(Payload trailer) {
  trailer_ = std::move(trailer);
}

void Engine::AppendEntries(Payload entries, bool last, Effects& effects) {
  snapshots_.AppendEntries(std::move(entries), last, effects,
                           std::exchange(trailer_, {}));
}

void Engine::FinishSnapshotRecord(const Record& record, Effects& effects) {
  if (record.kind == RecordKind::kSnapshotBegin && !IsRenewing()) {
    NoteGeneration(record);
  }
  if (record.kind == RecordKind::kSnapshotEcho) {
    Slot* slot = FindSlot(record.instance);
    if (slot != nullptr) slot->echo_token = record.token;
  }
  const bool can_discard = snapshots_.Finish(
      record, [&](Dot& at) { return AppendNextVotes(at, effects); });
  if (!can_discard) return;
  if (skip_snapshot_) FinishSkip(effects);
  DiscardBefore(effects);
}

bool Engine::AppendNextVotes(Dot& at, Effects& effects) {
  while (at.origin < NodeId(config_.nodes)) {
    const Stream& stream = StreamOf(at.origin);
    at.seq = std::max(at.seq + 1, stream.next());
    if (at.seq <= stream.top()) {
      if (at.seq <= stream.abstains_to) continue;
      AppendVotesOf(IdOf(at.origin, at.seq), effects);
      return true;
    }
    at = {NodeId(at.origin.value() + 1), Seq(0)};
  }
  return false;
}

void Engine::AppendVotesOf(const InstanceId& id, Effects& effects) {
  Slot& slot = StreamOf(id.origin).At(id.seq);
  if (const Digest* echoed = slot.instance.echoed()) {
    slot.echo_snapshot = snapshots_.number();
    snapshots_.Append({.kind = RecordKind::kSnapshotEcho,
                       .instance = id,
                       .digest = *echoed,
                       .payload = slot.echoed_payload},
                      effects);
  }
  const Digest* readied = slot.instance.readied();
  if (readied != nullptr) {
    snapshots_.Append({.kind = RecordKind::kSnapshotReady,
                       .instance = id,
                       .digest = *readied},
                      effects);
  }
}

bool Engine::LeansOnOldEcho(const Slot& slot) const {
  return snapshots_.is_under_way() && slot.echo_snapshot < snapshots_.number();
}

void Engine::DiscardBefore(Effects& effects) const {
  Token needed = snapshots_.begin();
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    needed = StreamOf(origin).OldestToken(NeededByNobody(origin), needed);
  }
  effects.discard_before = needed;
}

}  // namespace distdb::bracha
