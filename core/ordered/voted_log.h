// VotedLog: this node's log, and how far it has voted, committed and applied.
//
//   compacted │ applied │ committed │ accepted │ appended
//        base ┘         │           │          │        └ last_index
//         applied_index ┘           │          └ accepted_index
//                      commit_index ┘
//
// commit_index can exceed accepted_index: the votes of other nodes may suffice.
//
// Why a committed entry is never lost:
//   1. A node accepts only entries that are durable and signed by their origins,
//      and within a view it only extends what it has accepted (Accept). Its votes
//      survive a restart, and so does its promise to cast none in a view that it
//      has left (view_state.h).
//   2. An entry is committed once, in one view, 3 of 4 (6 of 7) voters have
//      accepted it, or 5 of 7 have locked it in a second round (vote_tally.h). Any
//      two such quorums share a correct node, so a view commits at most one entry
//      per index. All other ways to commit repeat one of these (CommitReason).
//   3. A node drops accepted entries only for a log that is committed instead
//      (Truncate, Install), or for the initial log of a later view (StartView).
//   4. A view starts only after f + 1 voters, so a correct one, have checked that
//      its initial log contains every entry that can have been committed, even if
//      f voters deny their votes (choice.h). Unlike in PBFT one round suffices: a
//      leader that signed two logs is exposed by them, and its report is ignored.
//   5. Nothing here removes an entry up to the commit index, except to replace
//      it by a checkpoint. The exception is Reset, after which the node counts
//      as one of the f faulty ones until it is readmitted (readmission.h).
//
// Invariants, checked in production:
//   base <= applied_index <= commit_index <= last_index
//   locked_index <= accepted_index <= verified_index <= last_index
//   No entry up to the commit index is truncated.
// A checkpoint conflicts with committed entries only if this node is corrupted,
// or more than f are faulty. Install then believes the checkpoint.

#ifndef DISTDB_CORE_ORDERED_VOTED_LOG_H_
#define DISTDB_CORE_ORDERED_VOTED_LOG_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "core/base/fields.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/ordered/chain.h"
#include "core/ordered/choice.h"
#include "core/ordered/draft.h"
#include "core/ordered/entry_validator.h"
#include "core/ordered/proofs.h"
#include "core/ordered/recovery.h"

namespace distdb::ordered {

using sequence::Entry;
using sequence::Session;

// Every way in which a node learns that entries are committed.
enum class CommitReason : uint8_t {
  // F votes or Q locks of one view, or the commit indexes of f + 1 voters (vote_tally.h).
  kQuorum,
  // The same or a certificate, for a log that the node had to fetch (log_fetcher.h).
  kFetchedLog,
  // They lie more than a window before the end of a view's initial log (choice.h).
  kInference,
  // f + 1 voters attest a checkpoint of them (attestations.h). Install commits for that reason too.
  kCheckpoint,
  // f + 1 voters have signed them as the end of the configuration (reconfiguration.h).
  kReconfiguration,
};

class VotedLog {
 public:
  // `config` outlives the log.
  explicit VotedLog(const Config& config);
  // Moves the log out of `state`. Requires an empty log.
  void Restore(RecoveredState& state);

  const sequence::Log& entries() const { return entries_; }
  const Chain& chain() const { return chain_; }
  // Whether the log that `place` names is a prefix of this one. It is false for
  // places that are too old to tell (chain.h).
  bool Has(const Place& place) const { return chain_.Has(place); }

  Index last_index() const { return entries_.last(); }
  // The signatures of the origins are valid up to this index.
  Index verified_index() const { return verified_index_; }
  // This node's vote in the installed view, and the leader's signature for it.
  // The head is kept as evidence even after Truncate has voided the vote.
  Index accepted_index() const { return accepted_index_; }
  const SignedPlace& accepted_head() const { return accepted_head_; }
  // This node's second-round vote: it has seen a quorum accept up to this index.
  Index locked_index() const { return locked_index_; }
  Index commit_index() const { return commit_index_; }
  Index applied_index() const { return applied_index_; }
  // Every entry that was committed with this node's vote, in any view, is at or
  // before this index. Linearizable reads rest on it (reads.h).
  Index read_index() const { return read_index_; }
  // Entries up to this index may come from a later view than the installed one,
  // so a conflict with them is no evidence against its leader.
  Index foreign_index() const { return foreign_index_; }

  const std::vector<Session>& applied_sessions() const {
    return applied_sessions_;
  }
  const Session& AppliedSession(NodeId origin) const {
    return applied_sessions_[origin.value()];
  }
  // The size of all entries ever applied. It is the same on every node.
  uint64_t applied_bytes() const { return applied_bytes_; }
  Delivery DeliveryOf(Index index,
                      std::shared_ptr<const Members> configuration) const;

  // `record` is the number of the entry's record (wal.h).
  void Append(Entry entry, uint64_t record);
  // Appends a fetched entry, whose digests are known.
  void Append(Draft::Item item);
  void NoteDurable(uint64_t record, Token token) {
    entries_.NoteDurable(record, token);
  }
  void NoteForeign(Index index) {
    foreign_index_ = std::max(foreign_index_, index);
  }
  // Verifies what is not verified yet, and returns false at a forged entry.
  bool VerifyUpTo(Index index, const EntryValidator& validator);
  // For the leader, which verifies proposals before it appends them.
  void MarkAllVerified() { verified_index_ = last_index(); }

  void Accept(const SignedPlace& head);
  void Lock(Index index);
  // An index below the commit index changes nothing.
  void Commit(Index index, CommitReason reason);
  bool CanApply() const {
    return !is_paused_ &&
           applied_index_ < std::min(commit_index_, entries_.durable());
  }
  // See Replicator::PauseDelivery.
  bool is_paused() const { return is_paused_; }
  void set_paused(bool is_paused) { is_paused_ = is_paused; }
  const Entry& ApplyNext();

  // Removes the entries after `index`, and voids this node's votes for them.
  void Truncate(Index index);
  // Replaces the uncommitted entries by those of a draft that has been written.
  // The first `durable_records` entry records are durable.
  void Replace(Draft draft, uint64_t durable_records);
  // Keeps only the initial log of a new view and what is committed, and clears
  // the votes of the old view.
  void StartView(Index initial_index);
  // Removes applied entries up to `index` from memory.
  void Compact(Index index);
  void CompactDigests();
  // Jumps to a durable checkpoint that f + 1 nodes attest. Later entries are
  // kept if they extend it.
  void Install(const State& checkpoint);
  // Discards all entries, because the local state is corrupted.
  void Reset();

  void Fields(auto& archive) {
    archive(entries_, chain_, verified_index_, accepted_index_, accepted_head_,
            locked_index_, commit_index_, applied_index_, read_index_,
            foreign_index_, InPlace{applied_sessions_}, applied_bytes_,
            is_paused_);
  }

 private:
  void VoidVotesAfter(Index index);
  void CheckInvariants() const;

  const Config& config_;
  sequence::Log entries_;
  Chain chain_;
  Index verified_index_ = 0;
  Index accepted_index_ = 0;
  SignedPlace accepted_head_;
  Index locked_index_ = 0;
  Index commit_index_ = 0;
  Index applied_index_ = 0;
  Index read_index_ = 0;
  Index foreign_index_ = 0;
  std::vector<Session> applied_sessions_;  // By node.
  uint64_t applied_bytes_ = 0;
  bool is_paused_ = false;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_VOTED_LOG_H_
