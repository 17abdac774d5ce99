// Replication: the leader's side of AppendEntries, and the commit rule.
//
// An entry is sent as it is appended, in parallel with the leader's own fsync.
// A follower whose log is known to match gets entries in a pipeline. Any other is
// probed with one entry at a time, going back until one fits, and gets a snapshot
// if that entry is compacted.
//
// An entry is committed once a majority has it on disk, and it is of the leader's
// own term: an earlier one could still be overwritten (Raft's figure 8). Only
// admitted disks count (hard_state.h).
//
// Invariants: only a leader appends, and only entries of its term. A match index
// is of the current term and of the follower's current disk.

#ifndef DISTDB_CORE_RAFT_REPLICATION_H_
#define DISTDB_CORE_RAFT_REPLICATION_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/raft/messages.h"
#include "core/raft/node_state.h"
#include "core/raft/raft_log.h"
#include "core/raft/snapshot_sender.h"

namespace distdb::raft {

class Replication {
 public:
  Replication(const NodeState& node, RaftLog* log, SnapshotSender* sender)
      : node_(node),
        log_(*log),
        sender_(*sender),
        progress_(static_cast<size_t>(node.config.nodes)) {}

  // Whether the disk of `node` counts for majorities. A follower knows this from
  // its leader's heartbeats.
  bool Counts(NodeId node) const;
  NodeSet Uncounted() const;
  void SetUncounted(NodeSet nodes) { uncounted_ = nodes; }
  void SetCounted(NodeId node, bool counts) {
    uncounted_ = counts ? uncounted_.Without(node) : uncounted_.With(node);
  }

  // The rest is for the leader.
  Index MatchOf(NodeId peer) const { return Of(peer).match; }
  // Whether `peer` is connected, has answered this leader, and counts.
  bool IsLive(NodeId peer) const {
    return node_.links.IsUp(peer) && Of(peer).has_answered && Counts(peer);
  }
  // Every member has the log up to this index on disk.
  Index ReplicatedIndex() const;
  // Whether a majority has answered within `timeout` (CheckQuorum).
  bool HasQuorum(Duration timeout) const;
  // The last heartbeat round, and the last one that a majority has answered.
  uint64_t round() const { return round_; }
  uint64_t ConfirmedRound() const;
  Time heartbeat_at() const { return heartbeat_at_; }
  Time NextDeadline() const;

  void StartTerm();
  // Forgets the progress of `peer`, because another machine has its number.
  void ResetProgress(NodeId peer);
  void Append(Entry entry, Effects& effects);
  void SendHeartbeat(Effects& effects);
  // Returns whether the commit index has risen.
  bool MaybeCommit(Effects& effects);
  void RetryStalled(Effects& effects);
  void SendSnapshot(NodeId to, Effects& effects);

  // Answers of the current term.
  enum class Match : uint8_t { kStale, kSame, kAdvanced };
  Match HandleAppended(NodeId from, const Appended& appended);
  // Refills the pipeline after an answer that is not stale.
  void SendMore(NodeId to, Effects& effects);
  void HandleDiffers(NodeId from, const Differs& differs, Effects& effects);
  // Returns whether `from` has confirmed a later round than before.
  bool HandleHeard(NodeId from, const Heard& heard, Effects& effects);
  void HandleTaken(NodeId from, Seq number, uint64_t parts, Effects& effects);

  void NoteLinkUp(NodeId peer, Effects& effects);
  // What was in transit to `peer` has arrived, so its time to answer starts now.
  void NoteArrived(NodeId peer);
  // The process was not running until `now`; see AfterPause.
  void NotePause(Time now, Duration timeout);

  void Fields(auto& archive) {
    archive(InPlace{progress_}, uncounted_, round_, heartbeat_at_);
  }

 private:
  static constexpr Index kInFlightMax = 1024;

  struct Progress {
    uint32_t disk = 0;
    uint32_t lost_disk = 0;  // This generation has less than it acknowledged.
    Index match = 0;
    uint64_t match_round = 0;  // The last round when `match` was acknowledged.
    Index next = 1;
    Index rejected = 0;  // The follower lacks something before this entry.
    bool is_pipelining = false;
    Index in_flight_max = kInFlightMax;
    Time sent_at;  // Or the time of the last progress.
    Duration timeout = 0;
    bool has_answered = false;
    Time answered_at;
    uint64_t round = 0;

    void Fields(auto& archive) {
      archive(disk, lost_disk, match, match_round, next, rejected,
              is_pipelining, in_flight_max, sent_at, timeout, has_answered,
              answered_at, round);
    }
  };

  Progress& Of(NodeId peer) { return progress_[peer.value()]; }
  const Progress& Of(NodeId peer) const { return progress_[peer.value()]; }
  uint64_t ReachedByMajority(uint64_t own, uint64_t Progress::*reached) const;
  Message AppendMessage(Index index) const;
  Message HeartbeatMessage(uint64_t round) const;
  bool HasWindow(const Progress& progress) const;
  Duration BaseTimeout(NodeId peer) const {
    return node_.links.WayTo(peer).ResendInterval(node_.config);
  }
  Duration TimeoutFor(NodeId peer) const;
  Time RetryAt(NodeId peer) const;
  void Probe(NodeId to, Effects& effects);
  void NoteDisk(Progress& progress, uint32_t disk) const;
  Progress& NoteAnswer(NodeId from, uint32_t disk);

  const NodeState& node_;
  RaftLog& log_;
  SnapshotSender& sender_;
  std::vector<Progress> progress_;  // By node.
  NodeSet uncounted_;
  uint64_t round_ = 0;
  Time heartbeat_at_;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_REPLICATION_H_
