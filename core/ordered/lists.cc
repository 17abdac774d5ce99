// Members that change. Each list of them is an entry of the log.
//
//   … x  y  LIST │ a  b …
//   the old ones │ the new ones vote
//
// The members before a list decide it, and nothing behind it. Then those that it names go on, in
// views of their own. What they begin with is decided, so nobody has to choose it, and writes
// wait no longer than for another write. spec/OrderedMembers.tla has this.
//
// The operator signs each list that lets a machine in, or takes one out: no member can remove
// another one. That a machine counts which has listened, it signs itself: so nobody lets one
// count that was never started. The leader waits until it has the data.
//
// All voters hear of a change that is asked for. They give up a leader that leaves it out.
//
// A new machine that takes the place of another one is let in as after a lost disk (members.cc).
//
// **Nobody is left behind.** Whoever knows that the next list is decided signs that. With f + 1 of
// these words a node goes on, and can show them to anybody who was away. Until a correct node has
// done so, all of them are still there to decide in the old way.

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "core/next_members.h"
#include "core/ordered/engine.h"
#include "core/sequence/messages.h"

namespace distdb::ordered {
namespace {

constexpr uint32_t kDoubledMax = 12;
// A change that nobody has asked for again within so long is not wanted any more.
constexpr Duration kAskedFor = 5 * kSecond;
// A listener may be so far behind as it begins to count.
constexpr Duration kLagMax = kSecond;

Message ProposalOf(View view, const Entry& list) {
  return Tell(sequence::Propose{view, /*life=*/0}, list.instance, list.payload);
}

// A peer that has not spoken of the next list is noted with an earlier end, or with the empty log.
// A liar could name such a place, and have that peer counted with it.
bool MayBeEnd(const Configuration& configuration, const Place& place) {
  return place.index > configuration.first_view().place.index;
}

}  // namespace

SignedPlace Engine::EndOfMembers() const {
  const Place place =
      node_.log.chain().PlaceAt(node_.configuration.pending_index());
  return {place, node_.notary().Sign(
                     Purpose::kSafe,
                     FirstViewOf(node_.configuration.number() + 1), place)};
}

void Engine::SayEnd(NodeSet to, Effects& effects) const {
  if (!node_.configuration.pending().has_value() || !node_.CanVote()) return;
  node_.Send(to,
             Safe{FirstViewOf(node_.configuration.number() + 1),
                  node_.configuration.pending_index()},
             effects, WriteSigned(EndOfMembers()));
}

void Engine::HearOfEnd(NodeId from, const SignedPlace& at, Effects& effects) {
  const ordered::View view = FirstViewOf(node_.configuration.number() + 1);
  if (!node_.quorums().voters.Contains(from) ||
      !MayBeEnd(node_.configuration, at.place) ||
      !node_.notary().Verify(from, Purpose::kSafe, view, at.place,
                             at.signature)) {
    return;
  }
  PeerOf(from).next_members = at;
  Beginning begun{.view = view, .place = at.place, .safes = {}};
  if (node_.configuration.pending().has_value() && node_.CanVote() &&
      node_.log.Has(at.place) &&
      at.place.index == node_.configuration.pending_index()) {
    begun.safes.emplace_back(node_.self(), EndOfMembers().signature);
  }
  for (const NodeId other : node_.OtherVoters()) {
    const SignedPlace& its = PeerOf(other).next_members;
    if (its.place == at.place) begun.safes.emplace_back(other, its.signature);
  }
  if (static_cast<int>(begun.safes.size()) > node_.quorums().faults) {
    HearOfNextMembers(begun, from, effects);
  }
}

bool Engine::ProvesNextMembers(const Beginning& begun) const {
  // Who has only come does not know who was there first. It believes those whom its files name.
  const bool is_new =
      node_.configuration.number() == 0 && !node_.configuration.IsVoter();
  const NodeSet say_so = node_.quorums().voters.Where([&](NodeId other) {
    if (is_new) return PeerOf(other).next_told == begun.place;
    const auto its =
        std::find_if(begun.safes.begin(), begun.safes.end(),
                     [&](const auto& safe) { return safe.first == other; });
    return its != begun.safes.end() &&
           node_.notary().Verify(other, Purpose::kSafe, begun.view, begun.place,
                                 its->second);
  });
  return MayBeEnd(node_.configuration, begun.place) &&
         say_so.size() > node_.quorums().faults;
}

void Engine::HearOfNextMembers(const Beginning& begun, NodeId from,
                               Effects& effects) {
  node_.configuration.Certify(begun);
  const Place& place = begun.place;
  if (place.index <= node_.log.commit_index()) return;
  if (place.index <= node_.log.last_index() && node_.log.Has(place)) {
    node_.log.Commit(place.index);  // It only did not know that.
    return;
  }
  node_.views.DropCertificate();  // What came after that view is in there, too.
  node_.log.NoteForeign(place.index);
  fetcher_.FetchCommitted(place, from, effects);
}

void Engine::MaybeTakeMembers(Effects& effects) {
  if (!node_.configuration.pending().has_value()) return;
  if (node_.configuration.IsVoter() && node_.OtherVoters().empty()) {
    const SignedPlace end = EndOfMembers();
    node_.configuration.Certify(
        {.view = FirstViewOf(node_.configuration.number() + 1),
         .place = end.place,
         .safes = {{node_.self(), end.signature}}});
  }
  if (!node_.configuration.certificate().has_value()) return;
  const bool goes =
      node_.configuration.pending()->changed == node_.self() &&
      (node_.configuration.pending()->is_new_machine ||
       !node_.configuration.pending()->All().Contains(node_.self()));
  // Who goes is the last to do so: somebody has to be there who can show it. What that one has
  // accepted since is on its disk.
  const NodeSet have_gone_on = node_.OtherVoters().Where([&](NodeId other) {
    return ListOf(node_.votes.ViewOf(other)) > node_.configuration.number() &&
           !node_.votes.Unmatched(other).empty() &&
           node_.votes.Unmatched(other).back().place.index > 0;
  });
  const NodeSet have_to = node_.OtherVoters().Where(
      [&](NodeId other) { return node_.peers.IsUp(other); });
  if (goes && node_.configuration.IsVoter() &&
      (have_gone_on.empty() || (have_gone_on | have_to) != have_gone_on)) {
    return;
  }
  TakeMembers(effects);
}

void Engine::TakeMembers(Effects& effects) {
  Members next = *node_.configuration.pending();
  node_.configuration.AdoptEntry(
      next, node_.log.chain().PlaceAt(node_.log.applied_index()),
      node_.log.applied_sessions());
  const bool stays =
      !next.is_new_machine && node_.others().Contains(next.changed);
  if (next.changed == node_.self() && next.is_new_machine) {
    readmission_.NoteReplaced(next.changed);
  } else if (next.changed != node_.self() && !stays) {
    // What the machine before it has said counts no more.
    ForgetPeer(next.changed);

    node_.peers.ForgetCommitIndex(next.changed);
    readmission_.NoteReplaced(next.changed);
  }
  BeginMembers(effects);
  // A machine that is new, or loses its disk later, learns who votes from f + 1 equal
  // checkpoints. Those that are made on request differ while clients write.
  checkpoints_.TakeHere();
}

void Engine::BeginMembers(Effects& effects) {
  lists_.counted = node_.configuration.first_view().place.index;
  lists_.given_up = 0;
  reads_.SetQuorums(node_.quorums());

  monitor_.UnwatchAll();  // Who is there still says it again.
  view_changer_.InstallFirstView(effects);
  StartView(effects);
  readmission_.NoteConfigurationStarted(effects);
  if (node_.leader() != node_.self() && !node_.peers.IsUp(node_.leader()))
    monitor_.Suspect(effects);
}

// --- A change ---

void Engine::HandleChangeMembers(const ChangeMembers& change,
                                 Effects& effects) {
  if (change.signature.size() != sizeof(Signature::bytes)) return;
  const Entry entry{
      .term = 0,
      .life = 0,
      .instance = {node_.config.epoch, change.next.changed, Seq(0)},
      .payload = Payload(WriteMembers(change.next) + change.signature)};
  if (node_.leader() != node_.self()) {
    effects.send.push_back(
        {node_.OtherVoters(), ProposalOf(node_.view(), entry)});
  }
  OrderMembers(entry, effects);
}

void Engine::OrderMembers(const Entry& entry, Effects& effects) {
  if (!node_.CanVote() || !node_.views.IsNormal() ||
      node_.ConfigurationEndsAt(node_.log.last_index()) ||
      !node_.configuration.IsNext(entry) || !node_.validator.IsSigned(entry)) {
    return;
  }
  const Members next = *ReadMembers(BodyOf(entry.payload.bytes()));
  if (!MayChangeTo(next)) return;
  if (node_.leader() != node_.self()) {
    return PleadForMembers(
        entry, OnlyLetsCount(node_.configuration.members(), next), effects);
  }
  const bool may_order = node_.IsLeading() &&
                         !node_.wal.snapshots().IsMakingRoom() &&
                         node_.wal.IsViewDurable();
  if (may_order) normal_case_.OrderEntry(entry, effects);
}

bool Engine::MayChangeTo(const Members& next) {
  if (OnlyLetsCount(node_.configuration.members(), next)) {
    // A listener has to reach what was decided a moment ago. Who was late tries again.

    if (node_.peers.CommitIndexOf(next.changed) >= lists_.counted &&
        node_.now > lists_.count_at) {
      lists_.counted = node_.log.commit_index();
      lists_.count_at = node_.now + kLagMax;
    }
    if (!node_.peers.IsUp(next.changed) ||
        node_.peers.CommitIndexOf(next.changed) < lists_.counted)
      return false;
  }
  // Nothing begins that too few could go on with: most have to know the members that hold.
  const auto is_there = [&](NodeId node) {
    if (node == next.changed) return !next.is_new_machine;  // It has listened.
    return node == node_.self() ||
           (node_.peers.IsUp(node) && !readmission_.IsAwaited(node) &&
            node_.peers.CommitIndexOf(node) >=
                node_.configuration.first_view().place.index);
  };
  return next.voters.Where(is_there).size() >= Quorums(next.voters).most;
}

// Who wants the change asks again and again, so this needs no timer.
void Engine::PleadForMembers(const Entry& entry, bool of_listener,
                             Effects& effects) {
  const bool is_new =
      node_.now >= std::exchange(lists_.asked_last, node_.now) + kAskedFor;
  // Each leader has its time from the first request in its view.
  if (is_new || lists_.asked_at <= monitor_.installed_at())
    lists_.asked_at = node_.now;
  const Duration waited = node_.now - lists_.asked_at;
  // A listener that lies could have one correct leader after the other given up.
  const Duration patience = monitor_.Timeout()
                            << (of_listener ? lists_.given_up : 0);
  if (waited >= 2 * patience && !monitor_.MustViewEnd()) {
    monitor_.EndView(node_.view());
    // It may only have been slow.
    if (of_listener) {
      lists_.given_up = std::min(lists_.given_up + 1, kDoubledMax);
    } else {
      monitor_.BackOff();
    }
    monitor_.Suspect(effects);
  }
  if (waited < patience) return;
  // It may have been kept from the leader.
  effects.send.push_back(
      {NodeSet::Of(node_.leader()), ProposalOf(node_.view(), entry)});
}

void Engine::AskToCount(Effects& effects) {
  if (!node_.configuration.members().listeners.Contains(node_.self()) ||
      node_.now < lists_.count_at) {
    return;
  }
  lists_.count_at = node_.now + node_.config.resend_interval;
  std::string list =
      WriteMembers(ListWithVoter(node_.configuration.members(), node_.self()));
  AppendSignature(
      list, node_.config.signer->Sign(OperatorsText(node_.config.epoch, list)));
  const Entry entry{.term = 0,
                    .life = 0,
                    .instance = {node_.config.epoch, node_.self(), Seq(0)},
                    .payload = Payload(std::move(list))};
  // It may not know yet who leads.
  effects.send.push_back(
      {node_.OtherVoters(), ProposalOf(node_.view(), entry)});
}

}  // namespace distdb::ordered
