#include "core/ordered/view_changer.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/fields.h"
#include "core/consensus/index.h"
#include "core/numbers.h"
#include "core/ordered/draft.h"
#include "core/ordered/equivocation.h"
#include "core/ordered/legacy.h"
#include "core/ordered/messages.h"

namespace distdb::ordered {

void ViewChanger::Restore(const RecoveredState& state, bool has_run) {
  views_.Restore(state.view, state.installed);
  endorsed_view_ = state.endorsed_view;
  // Nobody has seen the signatures of a sole voter.
  if (has_run && !node_.OtherVoters().empty()) views_.Fence();
  if (views_.MayLead() && node_.leader() == node_.self()) views_.Lead();
  if (!views_.IsNormal()) round_.statement = SignStatement();
}

bool ViewChanger::Advance(Effects& effects) {
  if (!views_.IsNormal()) {
    if (node_.CanVote() && !round_.endorsement.has_value() &&
        views_.CertifiedView() < node_.view()) {
      if (node_.leader() == node_.self()) {
        MaybePropose(effects);
      } else {
        MaybeJudge(effects);
      }
    }
    if (!views_.certified().has_value()) MaybeCertify();
  }
  const std::optional<Beginning>& certified = views_.certified();
  return certified.has_value() && InstallOrFetch(*certified, effects);
}

void ViewChanger::Retransmit(NodeSet to, Effects& effects) const {
  if (views_.IsNormal() || !wal_.IsViewDurable() || to.empty()) return;
  effects.send.push_back(
      {to, node_.MessageOf(Left{node_.view()}, round_.statement)});
  if (const Message* const proposal = ProposalOf(node_.self())) {
    effects.send.push_back({to, *proposal});
  }
  if (const SignedPlace* const own = EndorsementOf(node_.self())) {
    node_.Send(to, Safe{node_.view(), own->place.index}, effects,
               WriteSigned(*own));
  }
}

// --- 1. Leaving a view ---

// A carry into the next configuration's views would halt the cluster, and recovery would take
// that configuration for committed.
bool ViewChanger::MayLeaveView() {
  const OrderedLimits& limits = node_.config.ordered;
  if (!AreViewsScarce(limits, node_.view())) return true;
  entered_at_ = std::min(entered_at_, node_.now);
  return CounterOf(node_.view()) < limits.views &&
         node_.now >= entered_at_ + kScarceViewTime;
}

void ViewChanger::MaybeEnterView(Effects& effects) {
  if (!node_.CanVote()) return;
  if (monitor_.CountRequests(effects) && MayLeaveView())
    Enter(node_.view() + 1, effects);
  const View later = monitor_.ViewOfPeers();
  if (later > node_.view()) Enter(later, effects);
}

void ViewChanger::Enter(View view, Effects& effects) {
  DISTDB_CHECK(ListOf(view) == ListOf(node_.view()),
               "a view change stays in its configuration");
  views_.Enter(view);
  entered_at_ = node_.now;
  wal_.AppendView(node_.disk.Recorded(), effects);
  fetcher_.NoteViewEntered();
  selector_.Reset();
  round_ = {.statement = SignStatement()};
  if (!node_.others().empty()) {
    effects.send_after_persist.push_back(
        {node_.others(), node_.MessageOf(Left{view}, round_.statement)});
  }
  monitor_.NoteViewEntered(effects);
}

Payload ViewChanger::SignStatement() const {
  const Index commit = log_.commit_index();
  Statement statement{.disk = node_.disk.generation(),
                      .begun = views_.installed(),
                      .base = log_.chain().PlaceAt(commit),
                      .order = log_.accepted_head(),
                      .locked = normal_case_.written_lock()};
  for (Index index = commit + 1; index <= log_.accepted_index(); ++index) {
    statement.contents.push_back(log_.chain().ContentAt(index));
  }
  return Payload(WriteStatement(node_.notary(), node_.view(), statement));
}

// --- 2. The new leader's proposal ---

void ViewChanger::MaybePropose(Effects& effects) {
  if (!views_.MayLead() || !wal_.IsViewDurable()) return;
  const View view = node_.view();
  // A Byzantine node may show a log that it sends slowly, or never.
  const bool is_early =
      node_.now < monitor_.waiting_since() + monitor_.Timeout() / 4;
  if (is_early && fetcher_.IsFetching(view) && !fetcher_.has_stalled()) return;

  messages_.Add(node_.self(), view, round_.statement);
  std::vector<Witness> witnesses;
  for (const NodeId voter : node_.quorums().voters) {
    const Witness* const witness = messages_.WitnessOf(voter);
    if (witness != nullptr) witnesses.push_back(*witness);
  }
  const auto selection =
      selector_.Select(witnesses, /*is_strict=*/is_early, effects);
  if (!selection.has_value()) return;
  ReportEquivocation(witnesses, effects);

  const Place& head = selection->head;
  std::string payload =
      WriteSigned({head, node_.notary().Sign(Purpose::kOrder, view, head)});
  for (const Witness& witness : selection->witnesses) {
    const Payload& statement = messages_.StatementOf(witness.node);
    AppendNumbers(payload, static_cast<uint8_t>(witness.node.value()),
                  static_cast<uint32_t>(statement.size()));
    absl::StrAppend(&payload, statement.bytes());
  }
  const Message proposal =
      node_.MessageOf(Choice{view, head.index}, Payload(std::move(payload)));
  HandleProposal(node_.self(), proposal);
  if (!node_.others().empty()) {
    effects.send.push_back({node_.others(), proposal});
  }
  Endorse(head, effects);
}

void ViewChanger::HandleProposal(NodeId from, const Message& message) {
  const View view = ReadNumbers<Choice>(message.digest).view;
  if (view >= node_.view() && ListOf(view) == node_.configuration.number() &&
      from == node_.quorums().LeaderOf(view)) {
    peers_[from.value()].proposal = message;
  }
}

const Message* ViewChanger::ProposalOf(NodeId node) const {
  const std::optional<Message>& proposal = peers_[node.value()].proposal;
  if (!proposal.has_value()) return nullptr;
  return ReadNumbers<Choice>(proposal->digest).view == node_.view() ? &*proposal
                                                                    : nullptr;
}

// --- 3. Endorsements ---

void ViewChanger::MaybeJudge(Effects& effects) {
  const Message* const proposal = ProposalOf(node_.leader());
  if (proposal == nullptr || monitor_.Suspects() || round_.is_rejected) return;
  ByteReader reader(proposal->payload.bytes());
  const SignedPlace head =
      ReadSigned(ReadNumbers<Choice>(proposal->digest).index, reader);
  if (!fetcher_.Holds(head.place)) {
    // A fetch of the same log for an earlier view may be asking a Byzantine node.
    if (!fetcher_.IsFetching(head.place) ||
        !fetcher_.IsFetching(node_.view())) {
      fetcher_.Fetch({node_.view(), head.place}, node_.leader(), effects);
    }
  } else if (IsValidProposal(head, reader, effects)) {
    Endorse(head.place, effects);
  } else {
    RejectProposal();
    monitor_.Suspect(effects);
  }
}

bool ViewChanger::IsValidProposal(const SignedPlace& head,
                                  ByteReader& statements, Effects& effects) {
  const Notary notary = node_.notary();
  if (!notary.Verify(node_.leader(), Purpose::kOrder, node_.view(), head.place,
                     head.signature)) {
    return false;
  }
  std::vector<Witness> witnesses;
  NodeSet unseen = node_.quorums().voters;
  while (statements.ok() && statements.remaining() > 0) {
    const NodeId voter(statements.ReadU8());
    const absl::string_view bytes = statements.ReadBytes(statements.ReadU32());
    if (!statements.ok() || voter.value() >= peers_.size() ||
        !unseen.Contains(voter)) {
      return false;
    }
    unseen.Erase(voter);
    std::optional<Witness> witness =
        ReadStatement(notary, voter, node_.view(), bytes);
    if (!witness.has_value()) return false;
    witnesses.push_back(*std::move(witness));
  }
  // Only now may it show that the old leader has signed two conflicting logs.
  ReportEquivocation(witnesses, effects);
  return statements.ok() && selector_.IsValid(head.place, witnesses);
}

void ViewChanger::ReportEquivocation(absl::Span<const Witness> witnesses,
                                     Effects& effects) const {
  if (const auto logs = FindTwoLogs(witnesses))
    node_.ReportEquivocation(*logs, effects);
  if (const auto proof = FindEquivocation(node_.notary(), witnesses))
    effects.proofs.emplace_back(proof->leader, ToPayload(*proof));
}

void ViewChanger::RejectProposal() {
  if (node_.leader() != node_.self()) round_.is_rejected = true;
}

void ViewChanger::Endorse(const Place& head, Effects& effects) {
  DISTDB_CHECK(!round_.endorsement.has_value(), "one log is endorsed per view");
  DISTDB_CHECK(head.index >= log_.commit_index(),
               "an endorsed log reaches the commit index");
  const View view = endorsed_view_ = node_.view();
  // Installing an earlier view now would drop the log that this node endorses.
  views_.DropCertificate();
  fetcher_.Endorse(head, wal_, effects);
  const SignedPlace own{head, node_.notary().Sign(Purpose::kSafe, view, head)};
  round_.endorsement = own;
  round_.entries_needed = wal_.appended_entries();
  if (node_.others().empty()) return;
  effects.send_after_persist.push_back(
      {node_.others(),
       node_.MessageOf(Safe{view, head.index}, Payload(WriteSigned(own)))});
}

void ViewChanger::HandleEndorsement(NodeId from, const Message& message) {
  const auto safe = ReadNumbers<Safe>(message.digest);
  Peer& peer = peers_[from.value()];
  if (safe.view <= peer.endorsed_view ||
      ListOf(safe.view) != node_.configuration.number() ||
      !node_.quorums().voters.Contains(from)) {
    return;
  }
  ByteReader reader(message.payload.bytes());
  const SignedPlace head = ReadSigned(safe.index, reader);
  const bool is_valid =
      reader.ok() && node_.notary().Verify(from, Purpose::kSafe, safe.view,
                                           head.place, head.signature);
  peer.endorsed_view = safe.view;
  peer.endorsement = is_valid ? std::optional(head) : std::nullopt;
}

const SignedPlace* ViewChanger::EndorsementOf(NodeId node) const {
  const Peer& peer = peers_[node.value()];
  const bool is_own = node == node_.self();
  const bool counts = is_own ? wal_.durable_entries() >= round_.entries_needed
                             : peer.endorsed_view == node_.view();
  const auto& endorsement = is_own ? round_.endorsement : peer.endorsement;
  return counts && endorsement.has_value() ? &*endorsement : nullptr;
}

// --- 4. Installing the view ---

void ViewChanger::MaybeCertify() {
  const auto needed = static_cast<size_t>(node_.quorums().faults) + 1;
  for (const NodeId first : node_.OtherVoters()) {
    const SignedPlace* const head = EndorsementOf(first);
    if (head == nullptr) continue;
    Beginning certificate{.view = node_.view(), .place = head->place};
    const auto add = [&](NodeId voter) {
      const SignedPlace* const each = EndorsementOf(voter);
      if (each != nullptr && each->place == head->place &&
          certificate.safes.size() < needed) {
        certificate.safes.emplace_back(voter, each->signature);
      }
    };
    add(node_.self());
    for (const NodeId voter : node_.OtherVoters()) add(voter);
    if (certificate.safes.size() == needed) {
      return views_.Certify(std::move(certificate));
    }
  }
}

void ViewChanger::HandleCertificate(NodeId from, const Beginning& certificate,
                                    Effects& effects) {
  // A Byzantine leader can get two logs certified for its view, and one of them
  // may be lost. A node that is asked for that one may answer with the other.
  const std::optional<Beginning>& known = views_.certified();
  const bool is_alternative =
      known.has_value() && known->view == certificate.view &&
      known->place != certificate.place && fetcher_.IsFetching(known->place) &&
      fetcher_.source() == from && fetcher_.has_stalled();
  // A node follows even a view that it has left, until it endorses a later log.
  const bool is_new =
      certificate.view >= endorsed_view_ &&
      certificate.view > node_.installed_view() &&
      (certificate.view > views_.CertifiedView() || is_alternative);
  if (!is_new || !certificate.IsProven(node_.notary())) return;
  views_.Certify(certificate);
  if (is_alternative) {
    fetcher_.Fetch({certificate.view, certificate.place}, from, effects);
  }
}

bool ViewChanger::InstallOrFetch(const Beginning& certificate,
                                 Effects& effects) {
  const Place& head = certificate.place;
  // After a state transfer, the commit index may be past the initial log.
  if (fetcher_.Holds(head) || head.index <= log_.commit_index()) {
    Install(certificate, effects);
    return true;
  }
  // Following a view that this node has left interrupts only a fetch for an earlier view, whose
  // uncommitted entries may exist nowhere any more.
  const bool is_fetching =
      fetcher_.IsFetching(head) && fetcher_.IsFetching(certificate.view);
  if (fetcher_.target() == nullptr ||
      fetcher_.target()->view < certificate.view ||
      (certificate.view >= node_.view() && !is_fetching)) {
    // A Byzantine endorser could list itself first, and then send nothing.
    const NodeId leader = node_.quorums().LeaderOf(certificate.view);
    DISTDB_CHECK(!certificate.safes.empty(), "a certified log has endorsers");
    fetcher_.Fetch(
        {certificate.view, head},
        node_.peers.IsUp(leader) ? leader : certificate.safes.front().first,
        effects);
  }
  return false;
}

void ViewChanger::InstallFirstView(Effects& effects) {
  views_.EnterConfiguration(node_.configuration.number());
  round_ = {};
  selector_.Reset();
  Install(node_.configuration.first_view(), effects);
}

void ViewChanger::Install(Beginning certificate, Effects& effects) {
  const Place head = certificate.place;
  const bool is_first =
      certificate.view == node_.configuration.first_view().view;
  const bool has_proposed =
      round_.endorsement.has_value() && round_.endorsement->place == head;
  const bool leads = certificate.view == node_.view() &&
                     node_.leader() == node_.self() && views_.MayLead() &&
                     (is_first || has_proposed);

  std::optional<Draft> draft;
  if (const Draft* const held = fetcher_.DraftOf(head);
      held != nullptr && head.index > log_.commit_index()) {
    wal_.AppendDraft(draft.emplace(*held), certificate.view, effects);
  }
  fetcher_.Clear();
  views_.Install(std::move(certificate));
  if (leads) views_.Lead();
  const uint64_t record = wal_.AppendInstalledView(effects);
  // No view change has recorded this view, and it must not be led twice.
  if (is_first && node_.disk.is_admitted()) {
    wal_.AppendView(node_.disk.Recorded(), effects);
  }
  if (draft.has_value()) {
    log_.Replace(*std::move(draft), wal_.durable_entries());
  }
  log_.StartView(head.index);
  if (!legacy::HasUnboundedTail(node_.configuration)) {
    const Index inferred = head.index - std::min(head.index, node_.Window());
    log_.Commit(inferred, CommitReason::kInference);
  }
  normal_case_.StartView(record);
  monitor_.NoteViewInstalled(effects);

  if (views_.IsNormal()) round_.is_rejected = false;
  for (const NodeId node : NodeSet::FirstN(node_.config.nodes)) {
    if (views_.IsNormal() || ProposalOf(node) == nullptr) {
      peers_[node.value()].proposal.reset();
    }
  }
}

}  // namespace distdb::ordered
