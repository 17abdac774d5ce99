#include "core/raft/snapshotter.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "core/base/payload.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/protocol/members.h"
#include "core/raft/messages.h"

namespace distdb::raft {

void Snapshotter::Restore(StoredSnapshot latest,
                          absl::Span<const Record> records) {
  latest_ = std::move(latest);
  compactor_.BeginSnapshot(writer_.begin());
  // Even an entry that was replaced since is needed: those after it must follow something.
  for (const Record& record : records) {
    if (record.kind == RecordKind::kEntry &&
        ReadNumbers<EntryRecord>(record.digest).index > latest_.index)
      return compactor_.Pin(record.token);
  }
}

Token Snapshotter::FirstNeededRecord() const {
  const Log& log = node_.log.entries();
  const Token needed =
      std::min(writer_.begin(), latest_pinned_.value_or(compactor_.pinned()));
  if (log.base() >= log.durable()) return needed;
  return std::min(needed, log.RecordOf(log.base() + 1));
}

SnapshotPoint Snapshotter::Point() const {
  const bool is_local = writer_.is_under_way() && !receiver_.IsActive();
  return {writer_.number(),
          is_local ? std::optional(writing_.index) : std::nullopt};
}

void Snapshotter::Request(Effects& effects) {
  writer_.Want();
  MaybeStart(effects);
}

void Snapshotter::StartLocal(Effects& effects) {
  const Index index = node_.log.applied_index();
  SnapshotMetadata metadata{index, node_.log.entries().TermAt(index),
                            node_.log.applied_sessions()};
  const Members& members = node_.members().applied();
  if (members.number > 0) metadata.members = members;
  Start(std::move(metadata), effects);
}

void Snapshotter::Start(SnapshotMetadata metadata, Effects& effects) {
  // A machine that joined later may know fewer node numbers than the cluster
  // began with. Only a header with a list of members can hold more sessions.
  if (!metadata.members.has_value() &&
      sequence::NumbersInUse(metadata.sessions) >
          static_cast<size_t>(NumbersAtFirst(node_.config))) {
    metadata.members = node_.members().applied();
  }
  // Recovery needs the entries that the snapshot does not cover.
  const Log& log = node_.log.entries();
  const Index applied = node_.log.applied_index();
  if (!latest_pinned_.has_value()) latest_pinned_ = compactor_.pinned();
  compactor_.BeginSnapshot(node_.wal.journal().FirstPending());
  if (applied < log.durable()) compactor_.Pin(log.RecordOf(applied + 1));
  writer_.Begin(Payload(WriteSnapshotHeader({metadata, node_.hard.Ballot()},
                                            node_.config)),
                effects);
  writing_ = {writer_.number(), metadata.index, metadata.term};
  parts_written_ = 1;
}

void Snapshotter::WriteReceived(Effects& effects) {
  if (!receiver_.IsActive() || receiver_.LacksValues()) return;
  const SnapshotReceiver::Received& received = receiver_.received();
  if (!receiver_.IsWriting()) {
    // The log has passed it meanwhile. It would replace entries that it does not cover.
    if (received.metadata.index < node_.log.applied_index())
      return receiver_.Abort();
    if (!writer_.MayBegin()) return;
    receiver_.StartWriting();
    return Start(received.metadata, effects);
  }
  if (!writer_.WantsEntries() || parts_written_ > received.entries.size()) {
    return;
  }
  const Payload& entries = received.entries[parts_written_ - 1];
  writer_.AppendEntries(entries, ++parts_written_ == received.parts, effects);
}

bool Snapshotter::NoteDurable(const Record& record) {
  if (record.instance.seq == writing_.number) {
    if (record.kind == RecordKind::kSnapshotEnd) {
      latest_ = std::exchange(writing_, {});
      latest_pinned_.reset();
    } else {
      writing_.records.push_back(record.token);
    }
  }
  return writer_.Finish(record);
}

}  // namespace distdb::raft
