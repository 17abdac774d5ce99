// RaftLog: this node's log, its commit index, and the membership that it holds.
//
// A node votes once per term, durably, so a term has one leader. Hence two logs
// with the same term at an index are equal up to it.
//
// Why a committed entry is never lost:
//   1. A leader commits an entry of its own term once a majority has it on disk
//      (replication.h). That commits all earlier entries too.
//   2. A node votes only for a candidate whose log is at least as up to date as
//      its own (IsUpToDate). Any two majorities share a node, so every later
//      leader has the entry. This also holds across configurations, which differ
//      by one voter.
//   3. A node truncates its log only where it conflicts with the leader's, which
//      is after that entry.
//   4. A follower commits only entries that it knows to match the leader's.
//   5. A node that has lost its disk is part of no majority until it is readmitted
//      (hard_state.h).
//
// Invariants, checked in production:
//   base <= applied_index <= commit_index <= last_index
//   The commit index never decreases, and no entry up to it is truncated.

#ifndef DISTDB_CORE_RAFT_RAFT_LOG_H_
#define DISTDB_CORE_RAFT_RAFT_LOG_H_

#include <algorithm>
#include <vector>

#include "core/base/fields.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/raft/membership.h"
#include "core/raft/recovery.h"
#include "core/raft/snapshot_header.h"
#include "core/raft/wal.h"

namespace distdb::raft {

using sequence::Entry;
using sequence::Log;
using sequence::Session;

class RaftLog {
 public:
  // `wal` outlives the log.
  RaftLog(const Config& config, Wal* wal)
      : wal_(*wal),
        entries_(config.nodes),
        members_(config),
        applied_sessions_(entries_.sessions()) {}
  // Moves the log out of `state`. Returns false if it has a reconfiguration entry
  // that cannot be decoded.
  bool Restore(RecoveredState& state);

  const Log& entries() const { return entries_; }
  const Membership& members() const { return members_; }
  Index last_index() const { return entries_.last(); }
  Index durable_index() const { return entries_.durable(); }
  Index commit_index() const { return commit_index_; }
  Index applied_index() const { return applied_index_; }
  // On a follower, the log is known to match the current leader's up to here.
  Index matched_index() const { return matched_index_; }
  const std::vector<Session>& applied_sessions() const {
    return applied_sessions_;
  }
  const Session& AppliedSession(NodeId origin) const {
    return applied_sessions_[origin.value()];
  }
  // Whether a log that ends with this entry is at least as up to date as this one.
  bool IsUpToDate(Term last_term, Index last) const;
  Delivery DeliveryOf(Index index) const;

  // Also writes the entry to disk. `term` is the node's current term.
  void Append(Entry entry, Term term, Effects& effects);
  // The entry record that the Wal has just returned has this token.
  void NoteDurable(Token token) {
    entries_.NoteDurable(wal_.durable_entries(), token);
  }
  // Removes the entries after `index`.
  void Truncate(Index index);
  // The leader has this entry. If it is here too, so are all entries before it.
  bool NoteLeaderHas(Index index, Term term);
  void NoteNewTerm() { matched_index_ = commit_index_; }

  void Commit(Index index);
  // Follows the leader's commit index, and returns whether the local one has risen.
  bool LearnCommit(Index leader_commit);
  bool CanApply() const {
    return !is_paused_ &&
           applied_index_ < std::min(commit_index_, durable_index());
  }
  // See Replicator::PauseDelivery.
  void set_paused(bool is_paused) { is_paused_ = is_paused; }
  const Entry& ApplyNext();
  // Removes applied entries up to `index` from memory.
  void Compact(Index index);
  // Jumps to a durable snapshot. Later entries are kept if they extend it.
  void Install(const SnapshotMetadata& snapshot);

  void Fields(auto& archive) {
    archive(entries_, members_, commit_index_, applied_index_, matched_index_,
            InPlace{applied_sessions_}, is_paused_);
    if constexpr (requires { archive.Fail(); }) {
      if (!IsConsistent()) archive.Fail();
    }
  }

 private:
  bool SetApplied(const SnapshotMetadata& snapshot);
  bool IsConsistent() const;

  Wal& wal_;
  Log entries_;
  Membership members_;
  Index commit_index_ = 0;
  Index applied_index_ = 0;
  Index matched_index_ = 0;
  std::vector<Session> applied_sessions_;
  bool is_paused_ = false;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_RAFT_LOG_H_
