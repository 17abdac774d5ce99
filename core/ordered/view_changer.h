// ViewChanger: replaces the leader without losing a committed entry.
//
//   1. LEFT (view change). Once LeaderMonitor calls for it, a node enters the
//      next view, and broadcasts a signed statement of what it has accepted.
//   2. CHOICE (new view). The new leader selects a safe log (log_selector.h), and
//      broadcasts it with the statements that prove it safe.
//   3. SAFE. Each node fetches that log, repeats the check, writes the log to
//      disk, and broadcasts a signed endorsement.
//   4. f + 1 endorsements are a progress certificate: a correct node has checked
//      the log and can supply it. A node that has both installs the view. A node
//      that lags gets the certificate in a BEGUN message.
//
// The initial log is not committed by this. It is voted on in the new view.
//
// Invariants: LEFT and SAFE are sent only after what they promise is durable. A
// process endorses at most one log per view. An installed view keeps every entry
// that is committed here.

#ifndef DISTDB_CORE_ORDERED_VIEW_CHANGER_H_
#define DISTDB_CORE_ORDERED_VIEW_CHANGER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/fields.h"
#include "core/base/little_endian.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/ordered/choice.h"
#include "core/ordered/leader_monitor.h"
#include "core/ordered/log_fetcher.h"
#include "core/ordered/log_selector.h"
#include "core/ordered/node_state.h"
#include "core/ordered/normal_case.h"
#include "core/ordered/proofs.h"
#include "core/ordered/quorums.h"
#include "core/ordered/recovery.h"
#include "core/ordered/view_change_messages.h"
#include "core/ordered/view_state.h"
#include "core/ordered/voted_log.h"
#include "core/ordered/wal.h"
#include "core/protocol/message.h"

namespace distdb::ordered {

class ViewChanger {
 public:
  ViewChanger(const NodeState& node, ViewState* views, VotedLog* log, Wal* wal,
              ViewChangeMessages* messages, LeaderMonitor* monitor,
              NormalCase* normal_case, LogFetcher* fetcher)
      : node_(node),
        views_(*views),
        log_(*log),
        wal_(*wal),
        messages_(*messages),
        monitor_(*monitor),
        normal_case_(*normal_case),
        fetcher_(*fetcher),
        selector_(node, log, fetcher),
        peers_(static_cast<size_t>(node.config.nodes)) {}
  // To be called last in recovery. `has_run` is false for an empty disk.
  void Restore(const RecoveredState& state, bool has_run);

  // Whether this node will not endorse the new-view proposal of its view.
  bool has_rejected() const { return round_.is_rejected; }

  // Step 1.
  void MaybeEnterView(Effects& effects);
  // Steps 2 to 4. Returns whether it has installed a view.
  bool Advance(Effects& effects);
  // The first view of a configuration starts with a log that is committed.
  void InstallFirstView(Effects& effects);
  // The proposed log is too long to fetch. The leader may still be correct, and
  // nodes that hold more of its log can certify the view.
  void RejectProposal();
  void Retransmit(NodeSet to, Effects& effects) const;

  void HandleProposal(NodeId from, const Message& message);
  void HandleEndorsement(NodeId from, const Message& message);
  void HandleCertificate(NodeId from, const Beginning& certificate,
                         Effects& effects);
  void Forget(NodeId peer) { peers_[peer.value()] = {}; }

  void Fields(auto& archive) {
    archive(selector_, InPlace{peers_}, round_, endorsed_view_, entered_at_);
  }

 private:
  struct Peer {
    std::optional<Message> proposal;
    View endorsed_view = 0;
    std::optional<SignedPlace>
        endorsement;  // Unset if its signature is invalid.

    void Fields(auto& archive) {
      archive(proposal, endorsed_view, endorsement);
    }
  };
  // This node's part in the change to its current view.
  struct Round {
    Payload statement;
    bool is_rejected = false;
    std::optional<SignedPlace> endorsement;
    uint64_t entries_needed = 0;  // It holds once these records are durable.

    void Fields(auto& archive) {
      archive(statement, is_rejected, endorsement, entries_needed);
    }
  };

  // These return null unless there is one for the current view.
  const Message* ProposalOf(NodeId node) const;
  const SignedPlace* EndorsementOf(NodeId node) const;
  Payload SignStatement() const;
  bool MayLeaveView();
  void Enter(View view, Effects& effects);
  void MaybePropose(Effects& effects);
  void MaybeJudge(Effects& effects);
  bool IsValidProposal(const SignedPlace& head, ByteReader& statements,
                       Effects& effects);
  void Endorse(const Place& head, Effects& effects);
  void ReportEquivocation(absl::Span<const Witness> witnesses,
                          Effects& effects) const;
  void MaybeCertify();
  bool InstallOrFetch(const Beginning& certificate, Effects& effects);
  void Install(Beginning certificate, Effects& effects);

  const NodeState& node_;
  ViewState& views_;
  VotedLog& log_;
  Wal& wal_;
  ViewChangeMessages& messages_;
  LeaderMonitor& monitor_;
  NormalCase& normal_case_;
  LogFetcher& fetcher_;
  LogSelector selector_;
  std::vector<Peer> peers_;  // By node.
  Round round_;
  View endorsed_view_ = 0;
  Time entered_at_ = kNever;  // A new process does not know.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_VIEW_CHANGER_H_
