#include "core/ordered/reconfiguration.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/payload.h"
#include "core/config.h"
#include "core/consensus/messages.h"
#include "core/ordered/messages.h"
#include "core/ordered/quorums.h"
#include "core/protocol/message.h"
#include "core/protocol/next_members.h"
#include "core/protocol/signer.h"

namespace distdb::ordered {
namespace {

constexpr uint32_t kBackoffMax = 12;
// A request that is not repeated within this time is withdrawn.
constexpr Duration kRequestLifetime = 5 * kSecond;
// A learner may lag by this much when it is promoted.
constexpr Duration kLagMax = kSecond;

}  // namespace

Entry Reconfiguration::EntryOf(NodeId changed,
                               std::string signed_members) const {
  return {.instance = {node_.config.epoch, changed, Seq(0)},
          .payload = Payload(std::move(signed_members))};
}

void Reconfiguration::Forward(NodeSet to, const Entry& entry,
                              Effects& effects) const {
  effects.send.push_back({to, Tell(sequence::Propose{.term = node_.view()},
                                   entry.instance, entry.payload)});
}

void Reconfiguration::Request(const ChangeMembers& change, Effects& effects) {
  if (change.signature.size() != sizeof(Signature::bytes)) return;
  const Entry entry = EntryOf(change.next.changed,
                              WriteMembers(change.next) + change.signature);
  if (node_.leader() != node_.self()) {
    Forward(node_.OtherVoters(), entry, effects);
  }
  HandleRequest(entry, effects);
}

void Reconfiguration::Tick(Effects& effects) {
  if (node_.now < NextDeadline()) return;
  const Config& config = node_.config;
  promote_at_ = node_.now + config.resend_interval;
  std::string members =
      WriteMembers(ListWithVoter(configuration_.members(), config.self));
  AppendSignature(members,
                  config.signer->Sign(OperatorsText(config.epoch, members)));
  Forward(node_.OtherVoters(), EntryOf(config.self, std::move(members)),
          effects);
}

void Reconfiguration::HandleRequest(const Entry& entry, Effects& effects) {
  if (!node_.CanVote() || !views_.IsNormal() ||
      node_.ConfigurationEndsAt(log_.last_index()) ||
      !configuration_.IsNext(entry) || !node_.validator.IsSigned(entry)) {
    return;
  }
  const std::optional<Members> next =
      ReadMembers(BodyOf(entry.payload.bytes()));
  DISTDB_CHECK(next.has_value(), "a verified reconfiguration can be decoded");
  const bool is_promotion = OnlyLetsCount(configuration_.members(), *next);
  if ((is_promotion && !HasCaughtUp(next->changed)) || !HasLiveQuorum(*next)) {
    return;
  }
  if (node_.leader() != node_.self()) {
    WatchLeader(entry, is_promotion, effects);
  } else if (node_.IsLeading() && node_.wal.IsViewDurable() &&
             !node_.wal.snapshots().IsMakingRoom()) {
    if (normal_case_.IsWindowFull()) {
      // A learner's promotion must not displace the operator's request.
      if (!is_promotion || !deferred_.has_value()) deferred_ = entry;
    } else {
      normal_case_.OrderEntry(entry, effects);
    }
  }
}

void Reconfiguration::OrderDeferred(Effects& effects) {
  if (!deferred_.has_value()) return;
  if (!node_.IsLeading()) return deferred_.reset();
  if (normal_case_.IsWindowFull()) return;
  const Entry entry = *std::move(deferred_);
  deferred_.reset();
  HandleRequest(entry, effects);
}

bool Reconfiguration::HasCaughtUp(NodeId learner) {
  const Index reached = node_.peers.CommitIndexOf(learner);
  // A learner that reaches its target too late gets a new one.
  if (reached >= promote_index_ && node_.now > promote_at_) {
    promote_index_ = log_.commit_index();
    promote_at_ = node_.now + kLagMax;
  }
  return node_.peers.IsUp(learner) && reached >= promote_index_;
}

// Without one, the new configuration could not even undo the change.
bool Reconfiguration::HasLiveQuorum(const Members& next) const {
  const auto is_live = [&](NodeId voter) {
    if (voter == next.changed) return !next.is_new_machine;
    return voter == node_.self() ||
           (node_.peers.IsUp(voter) && !readmission_.IsAwaited(voter) &&
            node_.peers.CommitIndexOf(voter) >=
                configuration_.first_view().place.index);
  };
  return next.voters.Where(is_live).size() >= Quorums(next.voters).most;
}

void Reconfiguration::WatchLeader(const Entry& entry, bool is_promotion,
                                  Effects& effects) {
  const Time now = node_.now;
  const bool is_new =
      now >= std::exchange(last_request_at_, now) + kRequestLifetime;
  // Each leader's time runs from the first request in its view.
  if (is_new || requested_since_ <= monitor_.installed_at()) {
    requested_since_ = now;
  }
  const Duration waited = now - requested_since_;
  // A Byzantine learner could otherwise depose one correct leader after another.
  const Duration timeout = monitor_.Timeout()
                           << (is_promotion ? promotion_backoff_ : 0);
  if (waited >= 2 * timeout && !monitor_.MustViewEnd()) {
    if (is_promotion) {
      promotion_backoff_ = std::min(promotion_backoff_ + 1, kBackoffMax);
    } else {
      monitor_.NoteTimeout();
    }
    monitor_.EndView(node_.view());
    monitor_.Suspect(effects);
  }
  // The requester may have kept the request from the leader.
  if (waited >= timeout) Forward(NodeSet::Of(node_.leader()), entry, effects);
}

// --- Switching ---

void Reconfiguration::NoteApplied(const Entry& entry, Effects& effects) {
  configuration_.NoteApplied(entry, log_.applied_index());
  SendEndorsement(node_.others(), effects);
}

SignedPlace Reconfiguration::SignEnd() const {
  const Index index = configuration_.pending_index();
  DISTDB_CHECK(index <= log_.commit_index(),
               "only a committed reconfiguration is endorsed");
  const Place end = log_.chain().PlaceAt(index);
  return {end, node_.notary().Sign(Purpose::kSafe,
                                   configuration_.NextFirstView(), end)};
}

void Reconfiguration::SendEndorsement(NodeSet to, Effects& effects) const {
  if (!configuration_.pending().has_value() || !node_.CanVote()) return;
  const SignedPlace end = SignEnd();
  node_.Send(to, Safe{configuration_.NextFirstView(), end.place.index}, effects,
             WriteSigned(end));
}

// A silent peer is recorded with an earlier end, or with the empty log. A
// Byzantine node could name that place, and have the peer counted for it.
bool Reconfiguration::CanBeEnd(const Place& place) const {
  return place.index > configuration_.first_view().place.index;
}

void Reconfiguration::HandleEndorsement(NodeId from, const SignedPlace& end,
                                        Effects& effects) {
  const View view = configuration_.NextFirstView();
  if (!node_.quorums().voters.Contains(from) || !CanBeEnd(end.place) ||
      !node_.notary().Verify(from, Purpose::kSafe, view, end.place,
                             end.signature)) {
    return;
  }
  ends_[from.value()] = end;
  Beginning certificate{.view = view, .place = end.place};
  if (configuration_.pending().has_value() && node_.CanVote() &&
      log_.Has(end.place) &&
      end.place.index == configuration_.pending_index()) {
    certificate.safes.emplace_back(node_.self(), SignEnd().signature);
  }
  for (const NodeId voter : node_.OtherVoters()) {
    const auto& [place, signature] = ends_[voter.value()];
    if (place == end.place) certificate.safes.emplace_back(voter, signature);
  }
  if (static_cast<int>(certificate.safes.size()) > node_.quorums().faults) {
    AdoptCertificate(certificate, from, effects);
  }
}

void Reconfiguration::HandleCertificate(NodeId from,
                                        const Beginning& certificate,
                                        Effects& effects) {
  const Place& end = certificate.place;
  const NodeSet support = node_.quorums().voters.Where([&](NodeId voter) {
    const auto found =
        absl::c_find_if(certificate.safes,
                        [&](const auto& each) { return each.first == voter; });
    return found != certificate.safes.end() &&
           node_.notary().Verify(voter, Purpose::kSafe, certificate.view, end,
                                 found->second);
  });
  if (CanBeEnd(end) && support.size() > node_.quorums().faults) {
    AdoptCertificate(certificate, from, effects);
  }
}

void Reconfiguration::AdoptCertificate(const Beginning& certificate,
                                       NodeId from, Effects& effects) {
  configuration_.Certify(certificate);
  const Place& end = certificate.place;
  if (end.index <= log_.commit_index()) return;
  if (log_.Has(end))
    return log_.Commit(end.index, CommitReason::kReconfiguration);
  // That log supersedes every view of this configuration.
  views_.DropCertificate();
  log_.NoteForeign(end.index);
  fetcher_.FetchCommitted(end, from, effects);
}

// A vote in the new configuration shows that the switch is on the voter's disk.
bool Reconfiguration::HaveOthersSwitched() const {
  const NodeSet switched = node_.OtherVoters().Where([this](NodeId voter) {
    const auto& votes = node_.votes.Unmatched(voter);
    return ListOf(node_.votes.ViewOf(voter)) > configuration_.number() &&
           !votes.empty() && votes.back().place.index > 0;
  });
  const NodeSet connected = node_.OtherVoters() & node_.peers.up();
  return !switched.empty() && (switched & connected) == connected;
}

bool Reconfiguration::MaybeSwitch() {
  const std::optional<Members>& next = configuration_.pending();
  if (!next.has_value()) return false;
  const NodeId self = node_.self();
  if (configuration_.IsVoter() && node_.OtherVoters().empty()) {
    const SignedPlace end = SignEnd();
    configuration_.Certify(
        {configuration_.NextFirstView(), end.place, {{self, end.signature}}});
  }
  // The keys of a cluster that was founded twice have certified two different logs.
  const std::optional<Beginning>& certificate = configuration_.certificate();
  const Place end = log_.chain().PlaceAt(log_.applied_index());
  if (!certificate.has_value() || certificate->place != end) return false;
  // A voter that leaves switches last, as the others may need its signature.
  const bool leaves = next->changed == self &&
                      (next->is_new_machine || !next->All().Contains(self));
  if (leaves && configuration_.IsVoter() && !HaveOthersSwitched()) return false;
  configuration_.AdoptEntry(*next, end, log_.applied_sessions());
  return true;
}

void Reconfiguration::NoteConfigurationStarted() {
  promote_index_ = configuration_.first_view().place.index;
  promotion_backoff_ = 0;
}

}  // namespace distdb::ordered
