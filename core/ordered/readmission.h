// Readmission: keeps a node that has lost its disk from contradicting the votes
// that it no longer remembers.
//
// A voter that starts with an empty disk asks the others whether they know it:
//
//   n − f do not, counting itself     It is new, and votes.
//   f + 1 do                          It has lost a disk, and needs readmission.
//   neither, after a long wait        It is new if n − f others have answered, and n − f,
//                                     counting itself, know no session of it.
//
// The last rule ends the wait of a node whose first votes only a few have seen.
// A committed session is known to too many for it. Doubt never leads to
// readmission: that needs a quorum without this node, which f Byzantine voters
// could then deny for good. A node that is shown its own signature of an earlier
// disk is never new (disk_certificates.h).
//
// It is readmitted by the entry that opens its session, which the others commit
// without it. That is a compare-and-swap: the entry names the
// DiskVersion that it replaces, so an old request is void. The others take a
// checkpoint at the entry, and go on in a new view with the same leader. The node
// votes again in a view whose initial log has the entry; there, view-change
// messages of its earlier disk are void (choice.h). Until then it counts as one
// of the f faulty nodes.
//
// The same happens to a node that starts from an old copy of its data, once it
// finds a later disk in the log, or lacks entries that it had reported to have.
// An observer asks for a checkpoint by the same entry, which then ends no view.
//
// spec/Ordered.tla models this as `Losers`, and spec/OrderedDisks.tla the requests.

#ifndef DISTDB_CORE_ORDERED_READMISSION_H_
#define DISTDB_CORE_ORDERED_READMISSION_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/consensus/log.h"
#include "core/consensus/proposal_queue.h"
#include "core/effects.h"
#include "core/ordered/disk_certificates.h"
#include "core/ordered/disk_status.h"
#include "core/ordered/leader_monitor.h"
#include "core/ordered/messages.h"
#include "core/ordered/node_state.h"
#include "core/ordered/proposer.h"
#include "core/ordered/quorums.h"
#include "core/ordered/recovery.h"
#include "core/ordered/view_change_messages.h"
#include "core/ordered/view_state.h"
#include "core/ordered/wal.h"
#include "core/protocol/message.h"

namespace distdb::ordered {

class Readmission {
 public:
  Readmission(const NodeState& node, DiskStatus* disk, ViewState* views,
              Wal* wal, sequence::ProposalQueue* proposals, Proposer* proposer,
              LeaderMonitor* monitor, DiskCertificates* certificates)
      : node_(node),
        disk_(*disk),
        views_(*views),
        wal_(*wal),
        proposals_(*proposals),
        proposer_(*proposer),
        monitor_(*monitor),
        certificates_(*certificates),
        peers_(static_cast<size_t>(node.config.nodes)) {}
  // To be called once the committed entries are replayed.
  void Restore(const RecoveredState& state);

  // Whether `peer` is known to have a disk that is not admitted yet.
  bool IsAwaited(NodeId peer) const { return peers_[peer.value()].is_awaited; }
  // Each readmission costs a checkpoint and a view change, so those of one node back off with the
  // generation of its disk in the log. The others give the leader twice that time.
  bool IsThrottled(const Entry& proposal) const;
  bool IsAsking() const { return ask_at_ != kNever; }
  Time NextDeadline() const { return ask_at_; }

  // This node's own disk.
  void Start(Effects& effects);
  void Tick(const ViewChangeMessages& view_changes, Effects& effects);
  void NoteLinkUp(NodeId peer, Effects& effects) {
    if (IsAsking()) Ask(NodeSet::Of(peer), effects);
  }
  // Stops voting, because this disk lacks something that the node has promised.
  void Revoke(Effects& effects);
  void NoteCheckpointInstalled(Effects& effects);
  void NoteConfigurationStarted(Effects& effects);
  // An observer asks for a checkpoint only while no entries can bring it further.
  void NoteLacksState(Effects& effects);
  void NoteHasState();

  void HandleCertificate(NodeId from, const Message& message, Effects& effects);
  void HandleKnow(NodeId from, const Know& know, Effects& effects);
  // The entry just applied readmits its origin.
  void NoteApplied(const Entry& entry, Effects& effects);
  void NoteVote(NodeId from, View view);
  void NoteViewChange(NodeId from);
  void NoteViewInstalled(Effects& effects) { MaybeRejoin(effects); }
  // This machine was removed, or its number has another machine or disk now.
  void NoteReplaced(NodeId node);

  void Fields(auto& archive) {
    archive(InPlace{peers_}, new_to_, known_by_, only_voted_at_, ask_at_,
            view_waits_, started_at_);
  }

 private:
  struct Peer {
    bool has_voted = false;
    bool is_awaited = false;
    // The last session and DiskVersion of this node that the peer knows.
    uint32_t known_session = 0;
    uint32_t known_version = 0;
    // When this process has last applied a readmission of the peer, if it has.
    std::optional<Time> readmitted_at;
    // How many in a row this leader has ordered. Another one may have restarted since the last.
    NodeId ordered_by;
    uint32_t readmissions = 0;

    void Fields(auto& archive) {
      archive(has_voted, is_awaited, known_session, known_version,
              readmitted_at, ordered_by, readmissions);
    }
  };

  uint32_t LoggedGeneration() const {
    return node_.log.AppliedSession(node_.self()).disk;
  }
  bool IsObserver() const {
    return node_.configuration.members().observers.Contains(node_.self());
  }
  bool IsNew() const;
  void AskUnlessAdmitted(Effects& effects);
  void Ask(NodeSet to, Effects& effects);
  void Answer(NodeId to, Effects& effects);
  void HandleKnown(NodeId from, const Know& know);
  void NoteReadmitted(Effects& effects);
  void ForgetAnswers();
  void Join(Effects& effects);
  // Votes again if the installed view has the entry that readmits this node.
  void MaybeRejoin(Effects& effects);

  const NodeState& node_;
  DiskStatus& disk_;
  ViewState& views_;
  Wal& wal_;
  sequence::ProposalQueue& proposals_;
  Proposer& proposer_;
  LeaderMonitor& monitor_;
  DiskCertificates& certificates_;
  std::vector<Peer> peers_;  // By node.
  NodeSet new_to_;
  NodeSet known_by_;
  // Those of `known_by_` whose last answer names no session.
  NodeSet only_voted_at_;
  Time ask_at_ = kNever;
  uint32_t view_waits_ = 0;  // How often it has waited for a view in vain.
  Time
      started_at_;  // When this process got its log, from its disk or a checkpoint.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_READMISSION_H_
