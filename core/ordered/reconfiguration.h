// Reconfiguration: changes the membership through an entry of the log.
//
//   … x  y  RECONFIGURATION │ a  b …
//    the old voters commit  │ the new voters commit
//
// The old configuration commits the reconfiguration entry and no later one. Each
// old voter that applies it signs the log up to there (SAFE). With f + 1 of these
// signatures a node switches to the new configuration, and can prove the switch
// to any node that was away. The first new view starts with a committed log, so
// it needs no view change.
//
// The operator signs each entry that adds or removes a machine, so no member can
// remove another. A learner signs its own promotion, and the leader waits until
// it has caught up. A request goes to all voters, which depose a leader that
// ignores it. A replacement machine votes after readmission (readmission.h).
//
// spec/OrderedMembers.tla is the model.

#ifndef DISTDB_CORE_ORDERED_RECONFIGURATION_H_
#define DISTDB_CORE_ORDERED_RECONFIGURATION_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/ordered/choice.h"
#include "core/ordered/configuration.h"
#include "core/ordered/leader_monitor.h"
#include "core/ordered/log_fetcher.h"
#include "core/ordered/node_state.h"
#include "core/ordered/normal_case.h"
#include "core/ordered/proofs.h"
#include "core/ordered/readmission.h"
#include "core/ordered/view_state.h"
#include "core/ordered/voted_log.h"
#include "core/protocol/members.h"

namespace distdb::ordered {

class Reconfiguration {
 public:
  Reconfiguration(const NodeState& node, const Readmission& readmission,
                  Configuration* configuration, ViewState* views, VotedLog* log,
                  LeaderMonitor* monitor, NormalCase* normal_case,
                  LogFetcher* fetcher)
      : node_(node),
        readmission_(readmission),
        configuration_(*configuration),
        views_(*views),
        log_(*log),
        monitor_(*monitor),
        normal_case_(*normal_case),
        fetcher_(*fetcher),
        ends_(static_cast<size_t>(node.config.nodes)) {}

  // Whether the log that ends this configuration is being fetched. A view change
  // must wait for that, or it would replace the fetch.
  bool IsFetchingEnd() const {
    const std::optional<Beginning>& certificate = configuration_.certificate();
    return certificate.has_value() && fetcher_.IsFetching(certificate->place);
  }
  Time NextDeadline() const {
    return configuration_.members().listeners.Contains(node_.self())
               ? promote_at_
               : kNever;
  }

  // Getting the entry into the log. Requesters repeat themselves until it is there.
  void Request(const ChangeMembers& change, Effects& effects);
  void HandleRequest(const Entry& entry, Effects& effects);
  // A request that found the window full gets the first free place. Otherwise a Byzantine
  // member could prevent its removal by writing without a pause.
  void OrderDeferred(Effects& effects);
  // A learner requests its promotion.
  void Tick(Effects& effects);

  // Switching once it is committed.
  void NoteApplied(const Entry& entry, Effects& effects);
  void SendEndorsement(NodeSet to, Effects& effects) const;
  void HandleEndorsement(NodeId from, const SignedPlace& end, Effects& effects);
  void HandleCertificate(NodeId from, const Beginning& certificate,
                         Effects& effects);
  // Returns whether it has put the pending configuration into force.
  bool MaybeSwitch();
  void NoteConfigurationStarted();
  void Forget(NodeId peer) { ends_[peer.value()] = {}; }

  void Fields(auto& archive) {
    archive(InPlace{ends_}, promote_index_, promote_at_, requested_since_,
            last_request_at_, promotion_backoff_, deferred_);
  }

 private:
  Entry EntryOf(NodeId changed, std::string signed_members) const;
  void Forward(NodeSet to, const Entry& entry, Effects& effects) const;
  bool HasCaughtUp(NodeId learner);
  bool HasLiveQuorum(const Members& next) const;
  void WatchLeader(const Entry& entry, bool is_promotion, Effects& effects);
  SignedPlace SignEnd() const;
  bool CanBeEnd(const Place& place) const;
  void AdoptCertificate(const Beginning& certificate, NodeId from,
                        Effects& effects);
  bool HaveOthersSwitched() const;

  const NodeState& node_;
  const Readmission& readmission_;
  Configuration& configuration_;
  ViewState& views_;
  VotedLog& log_;
  LeaderMonitor& monitor_;
  NormalCase& normal_case_;
  LogFetcher& fetcher_;
  std::vector<SignedPlace> ends_;  // By node: where this configuration ends.
  // A learner must reach this index by that time. On the learner itself, the
  // time is that of its next request.
  Index promote_index_ = 0;
  Time promote_at_;
  Time requested_since_;
  Time last_request_at_;
  uint32_t promotion_backoff_ = 0;
  std::optional<Entry> deferred_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_RECONFIGURATION_H_
