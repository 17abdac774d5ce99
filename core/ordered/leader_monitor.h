// LeaderMonitor: decides when this node suspects the leader, and when enough
// nodes do for a view change. Only liveness depends on it.
//
// A voter suspects the leader of its view, and broadcasts GIVE_UP, when
//   1. work has been pending for Timeout() without a commit, or one proposal has
//      been pending that long while others commit (censorship), or a quorum has
//      waited that long for the view to start; distance, a slow disk or large entries extend this,
//      and a proposal's timer stands still while a short queue commits ahead of it;
//   2. the link to the leader closes, or is down as the view is entered;
//   3. the leader equivocates or orders an invalid entry, or a committed log
//      supersedes its log (Abandon); or it proposes an unsafe initial log;
//   4. the leader is consistently slow (pace.h);
//   5. it is this node's turn to lead, but an earlier process may have done so;
//   6. the view must end (EndView): f + 1 others suspect the leader, or it ignores
//      a reconfiguration or the backoff of readmissions; or
//   7. leadership is being transferred: the operator has asked for another leader,
//      or a readmission needs a new view, which the same node is to lead.
//
// A request for a transfer names the transferee, and counts apart from suspicions
// when a node decides to join f + 1 others. Otherwise a Byzantine voter could add
// its suspicion to the first such request, and so choose another leader.
//
// Suspicion alone promises nothing: the node keeps voting, and withdraws it once
// the cause is gone and no work is pending, or under load ten seconds after the last timeout.
// EndView and Abandon are final for the view, and Abandon also ends the node's votes in it.
//
// The node leaves the view when a quorum suspects the leader, or when f + 1 nodes
// are in later views. So f Byzantine nodes cannot force a view change.
//
// The timeout doubles each time that a view ends by it, up to a minute, so that all correct nodes
// meet in one view. So no leader can raise it and stay in office. While entries commit, it halves
// every ten seconds.

#ifndef DISTDB_CORE_ORDERED_LEADER_MONITOR_H_
#define DISTDB_CORE_ORDERED_LEADER_MONITOR_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/fields.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/ordered/messages.h"
#include "core/ordered/node_state.h"
#include "core/ordered/pace.h"
#include "core/ordered/quorums.h"
#include "core/ordered/view_change_messages.h"
#include "core/ordered/view_state.h"

namespace distdb::ordered {

class LeaderMonitor {
 public:
  // A proposal that another node has broadcast because the leader ignored it.
  struct Forwarded {
    uint32_t session = 0;
    Seq seq;
    Payload payload;
    Time since;
    Time sent_at;  // When this node last passed it on to the leader.

    void Fields(auto& archive) {
      archive(session, seq, payload, since, sent_at);
    }
  };

  LeaderMonitor(const NodeState& node, const ViewChangeMessages& messages,
                ViewState* views)
      : node_(node),
        messages_(messages),
        views_(*views),
        pace_(node.config.nodes),
        requests_(static_cast<size_t>(node.config.nodes)),
        distances_(static_cast<size_t>(node.config.nodes)) {}

  // The view whose leader this node suspects, or 0.
  View suspected_view() const { return suspected_view_; }
  bool Suspects() const { return suspected_view_ == node_.view(); }
  bool SuspectsByTimeout() const { return has_timed_out_ && Suspects(); }
  GiveUp Request() const;
  bool MustViewEnd() const { return node_.view() <= ended_view_; }
  bool IsLeaderSlow() const { return pace_.IsSlow(node_.now); }
  Time installed_at() const { return installed_at_; }
  Time waiting_since() const { return waiting_since_; }
  Duration Timeout() const;
  // The same, or more while the local disk is slow, voters are distant or entries are large.
  Duration ExtendedTimeout() const { return TimeoutWith(pace_.sync()); }
  // What the largest recent entry extends it to.
  Duration LargeEntriesTimeout() const;
  // A round trip and an fsync, measured so that `leader` cannot inflate them.
  Duration UsualLatency(NodeId leader) const;
  void NoteRoundTrip(NodeId peer, Duration time);
  // Since when the oldest own or forwarded proposal is pending, or kNever.
  Time ProposalPendingSince() const;
  Time NextDeadline() const;
  // Tells the operator why the leader of the installed view was replaced.
  const char* Verdict() const;

  // Reasons for suspicion.
  void Tick(Effects& effects);
  void Suspect(Effects& effects);
  void SuspectIfSlow(Effects& effects) {
    if (IsLeaderSlow() && views_.IsNormal()) Suspect(effects);
  }
  void SuspectIfUnreachable(Effects& effects);
  // Stops following the leader of the installed view, for good.
  void Abandon(Effects& effects);
  void EndView(View view) { ended_view_ = view; }
  void TransferLeadership(NodeId transferee);
  // Ends the installed view, and passes on the leadership until it is back at its leader.
  void RestartView();
  void MaybeWithdraw(Effects& effects);

  // The requests of other nodes. View 0 withdraws a request.
  void NoteRequest(NodeId from, View view, uint32_t transferee = 0) {
    requests_[from.value()] = {view, transferee};
  }
  void NoteLinkDown(NodeId peer);
  // Joins f + 1 requests, and returns whether a quorum wants to leave the view.
  bool CountRequests(Effects& effects);
  // The highest later view that f + 1 nodes have entered, or 0.
  View ViewOfPeers() const;

  // The timer. UpdateTimer starts it if work has become pending.
  void Start() { waiting_since_ = installed_at_ = node_.now; }
  void UpdateTimer();
  void RestartTimer() { waiting_since_ = node_.now; }
  void NoteTimeout();
  void BackOff();
  // For a leader that the operator has brought in, by a transfer or a reconfiguration.
  void ShortenTimeout(NodeId leader);
  void NoteCommit();
  // `latency` is the UsualLatency.
  void NoteApplied(const Entry& entry, Duration latency);
  void NoteViewEntered(Effects& effects);
  void NoteViewInstalled(Effects& effects);
  Pace& pace() { return pace_; }

  // The leader must order these as if they were this node's own: one per origin.
  const std::map<NodeId, Forwarded>& forwarded() const { return forwarded_; }
  void Watch(const Entry& proposal);
  void NoteForwarded(NodeId origin) {
    forwarded_.at(origin).sent_at = node_.now;
  }
  void UnwatchOrdered();
  void UnwatchAll() { forwarded_.clear(); }

  void Fields(auto& archive) {
    archive(pace_, suspected_view_, ended_view_, InPlace{requests_},
            has_lost_leader_, is_timer_running_, waiting_since_, installed_at_,
            backoff_, backoff_changed_at_, transferee_, transfer_until_,
            transfer_after_, has_timed_out_, insists_until_, forwarded_, queue_,
            InPlace{distances_});
  }

 private:
  struct PeerRequest {
    View view = 0;
    uint32_t transferee = 0;  // As in GiveUp.

    void Fields(auto& archive) { archive(view, transferee); }
  };

  // What has committed ahead of this node's oldest proposal.
  struct Queue {
    Time since;
    uint64_t bytes = 0;
    Time excused_until;

    void Fields(auto& archive) { archive(since, bytes, excused_until); }
  };

  // Since when that proposal is pending, without its time in the queue; or kNever.
  Time OwnPendingSince() const;
  bool AwaitsOwnStore(NodeId origin) const;
  // Since when the leader owes this node a proposal, or kNever.
  Time CensoredSince() const;
  void BeginTransfer(NodeId transferee, View after);
  void EndTransferIfDone();
  void JoinTransfer();
  bool IsWorkPending() const;
  Duration UsualOf(NodeId leader,
                   absl::FunctionRef<Duration(NodeId)> round_trip) const;
  Duration TimeoutWith(Duration sync) const;
  Time TimerStart() const;
  Time TimeoutAt() const;
  bool IsFencedLeader() const {
    return !views_.MayLead() && node_.leader() == node_.self();
  }
  bool IsTransferring() const { return node_.now < transfer_until_; }
  bool IsAhead(NodeId peer) const;

  const NodeState& node_;
  const ViewChangeMessages& messages_;
  ViewState& views_;
  Pace pace_;
  View suspected_view_ = 0;
  View ended_view_ = 0;
  std::vector<PeerRequest> requests_;  // By node.
  // By node, the round trip without pauses and jams: it falls at once, and rises slowly, up to an
  // election timeout. 0: unknown.
  std::vector<Duration> distances_;
  bool has_lost_leader_ = false;  // The link has closed since the last tick.
  bool is_timer_running_ = false;
  Time waiting_since_;
  Time installed_at_;
  uint32_t backoff_ = 0;  // The timeout is doubled this many times.
  Time backoff_changed_at_;
  bool has_timed_out_ = false;  // Recently, and in this view.
  Time insists_until_;
  NodeId transferee_;
  Time transfer_until_;
  View transfer_after_ =
      0;  // The transferee is to lead a later view than this.
  std::map<NodeId, Forwarded> forwarded_;
  Queue queue_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_LEADER_MONITOR_H_
