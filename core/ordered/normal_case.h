// NormalCase: orders entries, votes on them and commits them within one view.
//
//   leader ── ORDER … ORDER, SEAL ──► all ── ACCEPT ──► all: committed
//
// The leader sends each entry as it appends it, and signs its log head (a seal)
// once per event-loop iteration. A node writes the entries and the seal, verifies
// their signatures while its disk syncs, and then votes. So every vote can be
// backed by the leader's signature, which exposes a leader that equivocates.
//
// With f > 1, committing in one round takes more than a quorum. If those votes
// are late, a node that has seen a quorum accept casts a second vote, the lock.
//
// A node orders and accepts only within W entries of the commit index that
// 2f + 1 voters have recorded. A view change can then always keep what it accepted (choice.h).
//
// Invariants: a node votes only in a view that it has installed and not left,
// and only after the seal or lock is durable. Only the leader orders.

#ifndef DISTDB_CORE_ORDERED_NORMAL_CASE_H_
#define DISTDB_CORE_ORDERED_NORMAL_CASE_H_

#include <cstdint>
#include <deque>
#include <limits>
#include <optional>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/ordered/choice.h"
#include "core/ordered/disseminator.h"
#include "core/ordered/draft.h"
#include "core/ordered/leader_monitor.h"
#include "core/ordered/node_state.h"
#include "core/ordered/peers.h"
#include "core/ordered/proofs.h"
#include "core/ordered/reorder_buffer.h"
#include "core/ordered/vote_tally.h"
#include "core/ordered/voted_log.h"
#include "core/ordered/wal.h"
#include "core/protocol/message.h"

namespace distdb::ordered {

class NormalCase {
 public:
  NormalCase(const NodeState& node, VotedLog* log, VoteTally* votes,
             Peers* peers, Wal* wal, LeaderMonitor* monitor)
      : node_(node),
        log_(*log),
        votes_(*votes),
        peers_(*peers),
        wal_(*wal),
        monitor_(*monitor) {}
  // To be called once the log is restored.
  void Resume(View abstains_in);
  // A committed log conflicts with the one that this node may have voted for. It must not vote for
  // a second log in the view, not even after a restart.
  void Abstain(Effects& effects);
  bool abstains() const {
    return abstains_in_ != 0 && abstains_in_ == node_.view();
  }

  // Whether so much is uncommitted that no further entry is taken (limits.h).
  bool IsWindowFull() const;
  // Whether the others have yet to learn how far this node has applied.
  bool HasUnreportedProgress() const {
    return reported_index_ < log_.applied_index();
  }
  // Whether a seal names entries that have not arrived.
  bool LacksSealedEntries() const {
    return !seals_.empty() &&
           seals_.back().head.place.index > log_.last_index();
  }
  // Whether the leader's entries keep arriving, and fit the log.
  bool IsFollowing() const {
    return node_.now < follows_until_ && buffered_.size() == 0;
  }
  // The highest lock written, durable or not. A view change must report it.
  Index written_lock() const { return written_lock_; }
  Time NextDeadline() const;
  const ReorderBuffer& buffered() const { return buffered_; }
  Disseminator& disseminator() { return disseminator_; }
  size_t queued_seals() const { return seals_.size(); }

  // Appends and broadcasts an entry whose signature the caller has verified.
  void OrderEntry(Entry entry, Effects& effects);
  // Returns whether the log has grown.
  bool HandleOrder(NodeId from, const Message& message, Effects& effects);
  void HandleSeal(NodeId from, const Message& message, Effects& effects);
  // Returns false if the message is malformed.
  bool HandleAccept(NodeId from, const Message& message, Effects& effects);
  // Does the signature work that waits for the end of an event-loop iteration.
  void Tick(Effects& effects);
  // Appends, votes and commits as far as the state allows.
  void Advance(Effects& effects);
  // Each record and vote carries the commit index. If the last ones lag by W / 4, this adds one.
  void RecordCommitIndex(Effects& effects);
  // Sends this node's vote again, and as the leader its last seal.
  void Retransmit(NodeSet to, Effects& effects);

  // Returns the head of LacksSealedEntries() if the leader has really signed it.
  std::optional<Place> VerifyMissingHead();
  // Merges a fetched log of the installed view, which is known to be committed
  // up to `committed`. Only that part may replace accepted entries.
  void Merge(Draft draft, Index committed, Effects& effects);
  // Forgets the seals up to `index` that were never matched with entries.
  void DropUnmatchedSeals(Index index = std::numeric_limits<Index>::max());

  // The log now ends with the initial log of a new view. This node votes for
  // that once the seal record `record` is durable.
  void StartView(uint64_t record);
  // The log is about to be replaced by a checkpoint at `index` that it lacks.
  void YieldToCheckpoint(Index index, Effects& effects);
  // The log has been discarded.
  void Reset();

  void Fields(auto& archive) {
    archive(buffered_, follows_until_, seals_, sealed_index_, reported_index_,
            reported_record_, written_lock_, lock_record_, lock_at_,
            abstains_in_, abstention_checkpoint_, replaced_bytes_,
            disseminator_);
  }

 private:
  // A seal that this node has not voted for yet.
  struct PendingSeal {
    SignedPlace head;
    uint64_t record = 0;      // 0 until it matches the log and is written.
    bool is_syncing = false;  // It was written in an earlier iteration.
    bool is_verified = false;

    void Fields(auto& archive) {
      archive(head, record, is_syncing, is_verified);
    }
  };

  bool IsViewActive() const;
  // Whether the leader has made this node write so many entries in vain that it gets to add no
  // more.
  bool HasWastedDisk() const {
    return node_.quorums().faults > 0 &&
           replaced_bytes_ > node_.config.ordered.fetch_bytes;
  }
  bool IsInStableWindow(Index index) const;
  Index RecordedIndex() const;
  bool IsSignedByLeader(const SignedPlace& head) const;
  bool HasUnverifiedSeal() const;
  bool HasUnsealedEntries() const {
    return sealed_index_ < log_.last_index() && node_.IsLeading();
  }
  SignedPlace SignHead() const;
  void Append(Entry entry, Effects& effects);
  // These two return whether the log has grown.
  bool AppendOrdered(const Message& message, Effects& effects);
  bool AppendBuffered(Effects& effects);
  void VoteAndCommit(Effects& effects);
  uint64_t WriteSeal(const SignedPlace& head, Index locked, Effects& effects);
  void MatchSeals(Effects& effects);
  void VerifySeals(Effects& effects);
  void MaybeAccept(Effects& effects);
  void MaybeLock(Effects& effects);

  void SendVote(NodeSet to, Effects& effects);

  const NodeState& node_;
  VotedLog& log_;
  VoteTally& votes_;
  Peers& peers_;
  Wal& wal_;
  LeaderMonitor& monitor_;
  Disseminator disseminator_{node_, monitor_};
  ReorderBuffer buffered_;  // Of the installed view.
  Time follows_until_;
  std::deque<PendingSeal> seals_;
  Index sealed_index_ = 0;  // The leader has signed its log up to here.
  Index reported_index_ = 0;
  Index reported_record_ = 0;  // The last durable commit index sent to all.
  Index written_lock_ = 0;
  uint64_t lock_record_ = 0;  // 0 unless a lock is waiting for the disk.
  Time lock_at_ = kNever;
  uint64_t replaced_bytes_ = 0;  // Of entries, within the installed view.
  View abstains_in_ = 0;
  // The checkpoint after whose start that was recorded. The next one discards the record.
  std::optional<Seq> abstention_checkpoint_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_NORMAL_CASE_H_
