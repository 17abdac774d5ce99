// Wal: writes the records of mode raft to the write-ahead log, and tracks which
// of them are durable and how long the disk takes.
//
// A record that a full disk refuses gets a new token. So records are identified
// by number instead: each process counts its entries and ballots from 1.
//
// Invariant: no more records of a kind become durable than were appended.

#ifndef DISTDB_CORE_RAFT_WAL_H_
#define DISTDB_CORE_RAFT_WAL_H_

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/journal.h"
#include "core/protocol/record.h"
#include "core/raft/messages.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/snapshot/value_fetcher.h"

namespace distdb::raft {

class Wal {
 public:
  // `config` outlives this object.
  explicit Wal(const Config& config)
      : config_(config),
        journal_(config.resend_interval),
        snapshots_(config, &journal_) {}

  // Takes note of a record that survived. Returns false unless tokens ascend.
  bool Recover(const Record& record);

  // These two return the number of their record.
  uint64_t AppendBallot(const BallotRecord& ballot, Effects& effects);
  uint64_t AppendEntry(const EntryRecord& numbers, const sequence::Entry& entry,
                       Effects& effects);
  // Makes a release that does not know reconfiguration refuse this log.
  void AppendMembersMarker(uint32_t number, Effects& effects);

  // Retries what a full disk has refused. With `retry_is_progress`, that resets
  // stalled_since().
  void Tick(Time now, bool retry_is_progress, Effects& effects);
  void NoteSync(Time now);
  // The process was not running, so the disk is not to blame for the delay.
  void NotePause(Time now) { stalled_since_ = std::max(stalled_since_, now); }
  // Returns the next record that is durable now that `token` is.
  std::optional<Record> PopDurable(Token token);

  uint64_t durable_entries() const { return durable_entries_; }
  uint64_t durable_ballots() const { return durable_ballots_; }
  bool IsBallotDurable() const { return durable_ballots_ == ballots_; }
  // The pending records, if any, have waited at least since then.
  Time stalled_since() const { return stalled_since_; }
  // The duration of the last fsync if it was slow but did not hang; else 0.
  Duration slow_sync() const { return slow_sync_; }

  const Journal& journal() const { return journal_; }
  // Snapshots are written into the same log.
  SnapshotWriter& snapshots() { return snapshots_; }
  const SnapshotWriter& snapshots() const { return snapshots_; }
  // And so are the values that a downloaded one names.
  ValueFetcher& values() { return values_; }
  const ValueFetcher& values() const { return values_; }

  void Fields(auto& archive) {
    archive(journal_, snapshots_, values_, ballots_, durable_ballots_, entries_,
            durable_entries_, stalled_since_, slow_sync_);
  }

 private:
  const Config& config_;
  Journal journal_;
  SnapshotWriter snapshots_;
  ValueFetcher values_{config_, snapshots_, &journal_};
  uint64_t ballots_ = 0;
  uint64_t durable_ballots_ = 0;
  uint64_t entries_ = 0;
  uint64_t durable_entries_ = 0;
  Time stalled_since_;
  Duration slow_sync_ = 0;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_WAL_H_
