// Election: roles, pre-votes and votes, and when a leader is given up.
//
// A follower starts a pre-vote when
//   1. it has not heard from a leader for the timeout of election_timer.h;
//   2. its link to the leader closes;
//   3. it has just started, and a majority is connected; or
//   4. the leader is alive but ineffective: for seconds it has committed none of
//      the entries that this node has on disk, or has had a full disk.
// Others grant it only if they have no working leader either, so a partitioned
// node disturbs nobody. Slow disks cannot trigger case 4 in a majority, because
// what is on the disks of a majority is committed.
//
// A leader steps down when no majority answers (CheckQuorum), or when its disk is
// stuck. It stays, up to a limit, while the others commit nothing without it:
// their disks are no better, and it can still serve reads. If it loses its
// quorum soon after it was elected, and an answer then comes after all, its timeout
// backs off. Otherwise a link that is busy with what each new term resends would
// depose every leader.
//
// In a new cluster no disk is admitted (hard_state.h), so nobody could readmit
// anybody. A blank node, with neither a term nor entries, admits itself once all
// voters tell this process that they are blank too. Had it ever voted or
// acknowledged an entry, that candidate would have a term on disk, unless the
// candidacy was lost with that disk. The question is a pre-vote for term 0.
//
// Invariant: a vote is counted or sent only once it is durable.

#ifndef DISTDB_CORE_RAFT_ELECTION_H_
#define DISTDB_CORE_RAFT_ELECTION_H_

#include <cstdint>

#include "core/base/node_set.h"
#include "core/base/rare_event.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/effects.h"
#include "core/raft/election_timer.h"
#include "core/raft/hard_state.h"
#include "core/raft/messages.h"
#include "core/raft/node_state.h"
#include "core/raft/raft_log.h"
#include "core/raft/read_index.h"
#include "core/raft/reconfiguration.h"
#include "core/raft/replication.h"
#include "core/raft/snapshot_sender.h"

namespace distdb::raft {

class Election {
 public:
  // Stepping down ends the leader's work in the last four components.
  Election(const NodeState& node, HardState* hard, SoftState* soft,
           RaftLog* log, ElectionTimer* timer, SnapshotSender* sender,
           Replication* replication, ReadIndex* reads,
           Reconfiguration* reconfiguration)
      : node_(node),
        hard_(*hard),
        soft_(*soft),
        log_(*log),
        timer_(*timer),
        sender_(*sender),
        replication_(*replication),
        reads_(*reads),
        reconfiguration_(*reconfiguration) {}

  // Whether this node leads, and the others have committed nothing ahead of its disk.
  bool IsDiskNeeded() const {
    return node_.IsLeader() && log_.commit_index() <= log_.durable_index();
  }

  // Any role. A higher term makes this node a follower.
  void NoteTerm(Term term, Effects& effects);
  void RestartTimer();
  void HurryIfStarting();
  void NoteLinkDown(NodeId peer);
  void NoteBallotDurable();
  void NotePause(Time now);

  // The follower. HearLeader takes any message that only a leader sends.
  enum class Sender : uint8_t { kStaleLeader, kLeader, kNewLeader };
  Sender HearLeader(NodeId from, Term term, Effects& effects);
  void NoteLeaderFull(bool is_full) { is_leader_full_ = is_full; }
  void NoteCommit() { served_at_ = node_.now; }
  void HandlePreVote(NodeId from, const PreVote& request, Effects& effects);
  void HandleVote(NodeId from, const Vote& request, Effects& effects);

  // The candidate. The last two return whether this node has become the leader.
  void HandleTimeout(Effects& effects);
  void HandleCampaign(NodeId from, const Campaign& request, Effects& effects);
  void HandlePreVoted(NodeId from, const PreVoted& answer, Effects& effects);
  bool HandleVoted(NodeId from, const Voted& answer);
  // The peer has granted or denied its vote.
  void NoteAnswer(NodeId from);
  bool MaybeWin();

  // The leader, before each heartbeat. Returns false if it has stepped down.
  bool CheckLeadership();
  // A follower has answered in `term`, which this node does not lead, or no longer.
  void NoteLateAnswer(Term term, Effects& effects);

  void Fields(auto& archive) {
    archive(heard_at_, served_at_, is_leader_full_, is_leader_ineffective_,
            votes_, round_trip_, slowest_, campaign_began_, transfer_term_,
            won_at_);
  }

 private:
  bool IsBlank() const { return node_.term() == 0 && log_.last_index() == 0; }
  bool HasWorkingLeader() const;
  bool IsWaitingForLeader() const;
  bool IsDiskStuck() const;
  bool CanPersist() const {
    return !IsDiskStuck() && !node_.wal.journal().full();
  }
  // Whether the simulator takes a path here that is legal but unusual.
  bool Happens(RareEvent event) const;
  void StepDown();
  void StartPreVote(Effects& effects);
  void StartCampaign(Effects& effects);
  void RequestVotes(Effects& effects) const;
  void YieldTo(NodeId candidate);
  void HandleBlank(NodeId from, Effects& effects);

  const NodeState& node_;
  HardState& hard_;
  SoftState& soft_;
  RaftLog& log_;
  ElectionTimer& timer_;
  SnapshotSender& sender_;
  Replication& replication_;
  ReadIndex& reads_;
  Reconfiguration& reconfiguration_;
  Time heard_at_;   // The last message from a leader that was effective.
  Time served_at_;  // The last time that the leader owed this node nothing.
  bool is_leader_full_ = false;
  bool is_leader_ineffective_ = false;
  NodeSet votes_;
  Time won_at_;
  Duration round_trip_ = 0;  // Of the pre-vote, to `slowest_`.
  NodeId slowest_;
  Time campaign_began_;
  Term transfer_term_ =
      0;  // The leader has asked this node to campaign for it.
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_ELECTION_H_
