#include "core/raft/wal.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/numbers.h"

namespace distdb::raft {

bool Wal::Recover(const Record& record) {
  snapshots_.Recover(record);
  return journal_.Recover(record.token);
}

uint64_t Wal::AppendBallot(const BallotRecord& ballot, Effects& effects) {
  snapshots_.Append(
      {.kind = RecordKind::kBallot,
       .instance = {config_.epoch, config_.self, Seq(ballot.term)},
       .digest = WriteNumbers(ballot)},
      effects);
  return ++ballots_;
}

uint64_t Wal::AppendEntry(const EntryRecord& numbers,
                          const sequence::Entry& entry, Effects& effects) {
  snapshots_.Append({.kind = RecordKind::kEntry,
                     .instance = entry.instance,
                     .digest = WriteNumbers(numbers),
                     .payload = entry.payload},
                    effects);
  return ++entries_;
}

void Wal::AppendMembersMarker(uint32_t number, Effects& effects) {
  snapshots_.Append({.kind = RecordKind::kMembers,
                     .instance = {config_.epoch, config_.self, Seq(number)}},
                    effects);
}

void Wal::Tick(Time now, bool retry_is_progress, Effects& effects) {
  const bool was_full = journal_.full();
  journal_.HandleTick(now, effects);
  const bool has_retried = was_full && !journal_.full();
  if (journal_.size() == 0 || (has_retried && retry_is_progress)) {
    stalled_since_ = now;
  }
}

void Wal::NoteSync(Time now) {
  constexpr Duration kSlowSyncMin = 200 * kMillisecond;
  const Duration took = now - std::exchange(stalled_since_, now);
  const bool is_slow =
      took >= kSlowSyncMin && took <= config_.raft.SlowSyncMax();
  slow_sync_ = is_slow ? took : 0;
}

std::optional<Record> Wal::PopDurable(Token token) {
  std::optional<Record> record = journal_.PopDurable(token);
  for (; record.has_value() && record->kind == RecordKind::kValues;
       record = journal_.PopDurable(token))
    values_.NoteDurable(*record);
  if (!record.has_value()) return record;
  if (record->kind == RecordKind::kBallot) ++durable_ballots_;
  if (record->kind == RecordKind::kEntry) ++durable_entries_;
  DISTDB_CHECK(durable_ballots_ <= ballots_ && durable_entries_ <= entries_,
               "a durable record was appended");
  return record;
}

}  // namespace distdb::raft
