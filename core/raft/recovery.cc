#include "core/raft/recovery.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "core/base/types.h"
#include "core/numbers.h"
#include "core/protocol/foreign_record.h"
#include "core/snapshot/snapshot.h"

namespace distdb::raft {
namespace {

void RestartLog(sequence::Log& log, Index base, Term base_term) {
  log = sequence::Log(static_cast<int>(log.sessions().size()));
  log.Begin(base, base_term);
}

bool ReplayHeader(const Config& config, const Record& record,
                  RecoveredState& state) {
  const auto header = ReadSnapshotHeader(record.payload.bytes(), config);
  // Without a list of members, only the size shows a cluster of another size.
  const size_t expected =
      SnapshotHeader::kBytesBeforeOrigins +
      static_cast<size_t>(NumbersAtFirst(config)) * sequence::kSessionBytes;
  if (!header.has_value() || (!header->metadata.members.has_value() &&
                              record.payload.size() != expected)) {
    return false;
  }
  state.ballot = header->ballot;
  state.applied = header->metadata;
  state.snapshot = {record.instance.seq, state.applied.index,
                    state.applied.term};
  state.entries.Begin(state.applied.index, state.applied.term);
  return true;
}

void ReplayBallot(const BallotRecord& ballot, bool is_after_snapshot,
                  BallotRecord& latest) {
  // The disk generation can fall back to 0, so the last one written counts.
  if (is_after_snapshot) latest.disk = ballot.disk;
  if (ballot.term > latest.term ||
      (ballot.term == latest.term && ballot.vote != 0)) {
    latest.term = ballot.term;
    latest.vote = ballot.vote;
  }
}

absl::Status ReplayEntry(const Record& record, bool may_skip,
                         RecoveredState& state) {
  sequence::Log& log = state.entries;
  const auto entry = ReadNumbers<EntryRecord>(record.digest);
  const bool skips = entry.index > log.last() + 1;
  if (entry.index == 0 || (skips && !may_skip)) {
    return absl::DataLossError(absl::StrCat("record ", record.token.value(),
                                            ": entry ", entry.index,
                                            " follows entry ", log.last()));
  }
  // The entry's predecessor was compacted, or came in a leader's snapshot.
  if (!log.Fits(entry.index - 1, entry.previous_term)) {
    RestartLog(log, entry.index - 1, entry.previous_term);
  }
  if (log.Holds(entry.index)) log.Cut(entry.index);
  log.Append({entry.entry_term, entry.life, record.instance, record.payload},
             /*record=*/0, record.token);
  state.commit_index = std::max(state.commit_index, entry.commit);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<RecoveredState> RecoverState(const Config& config,
                                            absl::Span<const Record> records) {
  RecoveredState state{.entries = sequence::Log(config.nodes)};
  sequence::Log& log = state.entries;
  const SnapshotMetadata& applied = state.applied;
  state.applied.sessions = log.sessions();
  const std::optional<SnapshotPlace> place = FindSnapshot(records);
  if (place.has_value() &&
      !ReplayHeader(config, records[place->begin], state)) {
    return OfAnotherCluster(records[place->begin]);
  }
  // Entries may be missing before the first one, and until the snapshot ends.
  bool may_skip = true;
  for (size_t i = 0; i < records.size(); ++i) {
    const Record& record = records[i];
    const InstanceId& id = record.instance;
    if (id.epoch != config.epoch ||
        id.origin.value() >= static_cast<uint32_t>(config.nodes)) {
      return NoSuchInstance(record);
    }
    if (record.kind == RecordKind::kBallot) {
      ReplayBallot(ReadNumbers<BallotRecord>(record.digest),
                   !place.has_value() || i > place->begin, state.ballot);
    } else if (record.kind == RecordKind::kEntry) {
      absl::Status status = ReplayEntry(record, may_skip, state);
      if (!status.ok()) return status;
      if (!place.has_value()) may_skip = false;
    } else if (!IsOfSnapshot(record.kind)) {
      if (record.kind != RecordKind::kMembers &&
          record.kind != RecordKind::kValues)
        return OfAnotherMode(record);
    } else if (place.has_value() && i >= place->begin && i < place->end) {
      state.snapshot.records.push_back(record.token);
    } else if (place.has_value() && i == place->end) {
      // A leader's snapshot replaces a log that does not lead up to it.
      if (!log.Fits(applied.index, applied.term)) {
        RestartLog(log, applied.index, applied.term);
      }
      may_skip = false;
    }
  }
  if (applied.index < log.base() || applied.index > log.last()) {
    return absl::DataLossError(
        absl::StrCat("the log holds entries ", log.base() + 1, " to ",
                     log.last(), ", but the applied index is ", applied.index));
  }
  log.SetSessions(applied.index, applied.sessions);
  state.ballot.term = std::max(state.ballot.term, log.last_term());
  state.commit_index =
      std::clamp(state.commit_index, applied.index, log.last());
  return state;
}

}  // namespace distdb::raft
