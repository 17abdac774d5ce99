// Wal: writes the records of mode ordered (messages.h) to the write-ahead log,
// and tracks which of them are durable.
//
// A record that a full disk refuses gets a new token. So records are identified
// by number instead: each process counts its entries, seals and views from 1.
//
// Invariant: no more records of a kind become durable than were appended.

#ifndef DISTDB_CORE_ORDERED_WAL_H_
#define DISTDB_CORE_ORDERED_WAL_H_

#include <cstdint>
#include <map>
#include <optional>

#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/journal.h"
#include "core/ordered/draft.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/ordered/quorums.h"
#include "core/ordered/view_state.h"
#include "core/ordered/voted_log.h"
#include "core/protocol/record.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/snapshot/value_fetcher.h"

namespace distdb::ordered {

class Wal {
 public:
  // All references outlive this object.
  Wal(const Config& config, const ViewState& views, const VotedLog& log)
      : config_(config),
        views_(views),
        log_(log),
        journal_(config.resend_interval),
        snapshots_(config, &journal_) {}

  // Takes note of a record that survived. Returns false unless tokens ascend.
  bool Recover(const Record& record);

  // Each of these returns the number of its record.
  //
  // The entry that is about to be appended to the log.
  uint64_t AppendEntry(const Entry& entry, Effects& effects);
  // A signed log head of the installed view, the index locked in it, and a commit index or 0.
  uint64_t AppendSeal(const SignedPlace& head, Index locked, Index commit,
                      Effects& effects);
  // All that disk_certificates.h keeps. It counts as a seal.
  uint64_t AppendCertificates(Payload certificates, Effects& effects);
  // The view just installed. It counts as the seal of the initial log.
  uint64_t AppendInstalledView(Effects& effects);
  // The current view, and the generation of the disk if it may vote.
  uint64_t AppendView(uint32_t disk, Effects& effects);
  // Writes the items that have no record yet. They take effect with `view`.
  void AppendDraft(Draft& draft, View view, Effects& effects);

  // Returns the next record that is durable now that `token` is.
  std::optional<Record> PopDurable(Token token);
  void Tick(Time now, Effects& effects) { journal_.HandleTick(now, effects); }
  // Whether fetched entries may be appended. A retry needs room for all that was refused, and a
  // checkpoint that makes room needs the whole reserve.
  bool TakesEntries() const {
    return !journal_.full() && !journal_.IsBackedUp() &&
           !(snapshots_.IsMakingRoom() && snapshots_.is_under_way());
  }

  uint64_t appended_entries() const { return entries_.appended; }
  // The highest commit index in the records of this process, and in the durable ones.
  Index appended_commit() const { return commit_.appended; }
  Index durable_commit() const { return commit_.durable; }
  uint64_t durable_entries() const { return entries_.durable; }
  uint64_t durable_seals() const { return seals_.durable; }
  uint64_t durable_views() const { return view_records_.durable; }
  bool IsViewDurable() const {
    return view_records_.durable == view_records_.appended;
  }

  // About what the records take that the first entry in memory keeps on disk. They include
  // replaced entries and outdated checkpoints.
  uint64_t PinnedBytes() const;

  const Journal& journal() const { return journal_; }
  // Checkpoints are written into the same log.
  SnapshotWriter& snapshots() { return snapshots_; }
  const SnapshotWriter& snapshots() const { return snapshots_; }
  // And so are the values that a downloaded one names.
  ValueFetcher& values() { return values_; }
  const ValueFetcher& values() const { return values_; }

  void Fields(auto& archive) {
    archive(journal_, snapshots_, values_, entries_, seals_, view_records_,
            commit_, durable_bytes_, offsets_);
  }

 private:
  struct Count {
    uint64_t appended = 0;
    uint64_t durable = 0;

    void Fields(auto& archive) { archive(appended, durable); }
  };

  std::optional<Token> FirstPinned() const;
  void CountBytes(const Record& record);
  uint64_t AppendHeld(const Entry& entry, HeldRecord held, Effects& effects);
  template <typename Numbers>
  void Append(const Numbers& numbers, Payload payload, Effects& effects);

  const Config& config_;
  const ViewState& views_;
  const VotedLog& log_;
  Journal journal_;
  SnapshotWriter snapshots_;
  ValueFetcher values_{config_, snapshots_, &journal_};
  Count entries_;
  Count seals_;
  Count view_records_;
  Count commit_;
  uint64_t durable_bytes_ = 0;

  // What that was before some of the records.
  std::map<Token, uint64_t> offsets_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_WAL_H_
