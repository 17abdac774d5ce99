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
  const Place place = log_.chain().PlaceAt(configuration_.pending_index());
  return {place,
          configuration_.notary().Sign(
              Purpose::kSafe, FirstViewOf(configuration_.number() + 1), place)};
}

void Engine::SayEnd(NodeSet to, Effects& effects) const {
  if (!configuration_.pending().has_value() || !TakesPart()) return;
  Say(to,
      Safe{FirstViewOf(configuration_.number() + 1),
           configuration_.pending_index()},
      effects, WriteSigned(EndOfMembers()));
}

void Engine::HearOfEnd(NodeId from, const SignedPlace& at, Effects& effects) {
  const ordered::View view = FirstViewOf(configuration_.number() + 1);
  if (!configuration_.quorums().voters.Contains(from) ||
      !MayBeEnd(configuration_, at.place) ||
      !configuration_.notary().Verify(from, Purpose::kSafe, view, at.place,
                                      at.signature)) {
    return;
  }
  PeerOf(from).next_members = at;
  Beginning begun{.view = view, .place = at.place, .safes = {}};
  if (configuration_.pending().has_value() && TakesPart() &&
      log_.Has(at.place) && at.place.index == configuration_.pending_index()) {
    begun.safes.emplace_back(config_.self, EndOfMembers().signature);
  }
  for (const NodeId other : configuration_.OtherVoters()) {
    const SignedPlace& its = PeerOf(other).next_members;
    if (its.place == at.place) begun.safes.emplace_back(other, its.signature);
  }
  if (static_cast<int>(begun.safes.size()) > configuration_.quorums().faults) {
    HearOfNextMembers(begun, from, effects);
  }
}

bool Engine::ProvesNextMembers(const Beginning& begun) const {
  // Who has only come does not know who was there first. It believes those whom its files name.
  const bool is_new = configuration_.number() == 0 && !configuration_.IsVoter();
  const NodeSet say_so =
      configuration_.quorums().voters.Where([&](NodeId other) {
        if (is_new) return PeerOf(other).next_told == begun.place;
        const auto its =
            std::find_if(begun.safes.begin(), begun.safes.end(),
                         [&](const auto& safe) { return safe.first == other; });
        return its != begun.safes.end() &&
               configuration_.notary().Verify(other, Purpose::kSafe, begun.view,
                                              begun.place, its->second);
      });
  return MayBeEnd(configuration_, begun.place) &&
         say_so.size() > configuration_.quorums().faults;
}

void Engine::HearOfNextMembers(const Beginning& begun, NodeId from,
                               Effects& effects) {
  configuration_.Certify(begun);
  const Place& place = begun.place;
  if (place.index <= log_.commit_index()) return;
  if (place.index <= log_.last_index() && log_.Has(place)) {
    log_.Commit(place.index);  // It only did not know that.
    return;
  }
  views_.DropCertificate();  // What came after that view is in there, too.
  log_.NoteForeign(place.index);
  if (fetch_.has_value() && fetch_->place == place) {
    // It may have asked before it knew that. Then it would keep what it has accepted.
    if (fetch_->view == views_.installed().view) fetch_->decided = place.index;
    return;
  }
  Want(views_.installed().view, place, /*decided=*/place.index, from, effects);
}

void Engine::MaybeTakeMembers(Effects& effects) {
  if (!configuration_.pending().has_value()) return;
  if (configuration_.IsVoter() && configuration_.OtherVoters().empty()) {
    const SignedPlace end = EndOfMembers();
    configuration_.Certify({.view = FirstViewOf(configuration_.number() + 1),
                            .place = end.place,
                            .safes = {{config_.self, end.signature}}});
  }
  if (!configuration_.certificate().has_value()) return;
  const bool goes = configuration_.pending()->changed == config_.self &&
                    (configuration_.pending()->is_new_machine ||
                     !configuration_.pending()->All().Contains(config_.self));
  // Who goes is the last to do so: somebody has to be there who can show it. What that one has
  // accepted since is on its disk.
  const NodeSet have_gone_on =
      configuration_.OtherVoters().Where([&](NodeId other) {
        return ListOf(votes_.ViewOf(other)) > configuration_.number() &&
               !votes_.Unmatched(other).empty() &&
               votes_.Unmatched(other).back().place.index > 0;
      });
  const NodeSet have_to = configuration_.OtherVoters().Where(
      [&](NodeId other) { return PeerOf(other).up; });
  if (goes && configuration_.IsVoter() &&
      (have_gone_on.empty() || (have_gone_on | have_to) != have_gone_on)) {
    return;
  }
  TakeMembers(effects);
}

void Engine::TakeMembers(Effects& effects) {
  Members next = *configuration_.pending();
  configuration_.AdoptEntry(next, log_.chain().PlaceAt(log_.applied_index()),
                            log_.applied_sessions());
  const bool stays =
      !next.is_new_machine && configuration_.others().Contains(next.changed);
  if (next.changed == config_.self && next.is_new_machine) {
    own_disk_ = Membership();
    disk_ = DiskStatus();
  } else if (next.changed != config_.self && !stays) {
    // What the machine before it has said counts no more.
    ForgetPeer(next.changed);
    Peer& peer = PeerOf(next.changed);
    peer = {.up = peer.up, .way = peer.way, .is_new = true};
  }
  BeginMembers(effects);
  // A machine that is new, or loses its disk later, learns who votes from f + 1 equal
  // checkpoints. Those that are made on request differ while clients write.
  MarkHere();
}

void Engine::BeginMembers(Effects& effects) {
  lists_.counted = configuration_.first_view().place.index;
  lists_.given_up = 0;
  reads_.SetQuorums(configuration_.quorums());
  views_.EnterConfiguration(configuration_.number());
  next_log_ = NextLog();
  pleas_.clear();  // Who is there still says it again.
  Begin(configuration_.first_view(), effects);
  own_disk_.ask_at = kNever;
  if (configuration_.IsVoter() && !disk_.is_admitted()) {
    if (configuration_.OtherVoters().empty()) return Join(effects);
    // Liars that have gone would count beside those that stay.
    own_disk_.known_by = own_disk_.known_by & configuration_.quorums().voters;
    own_disk_.new_to = own_disk_.new_to & configuration_.quorums().voters;
    proposals_.RestartWait(now_);  // These members get their time to answer.
    AskWhoKnows(configuration_.OtherVoters(), effects);
  }
  if (leader() != config_.self && !PeerOf(leader()).up) GiveUpLeader(effects);
}

bool Engine::EndsAt(Index index) const {
  return (configuration_.pending().has_value() &&
          index == configuration_.pending_index()) ||
         (index > log_.applied_index() &&
          log_.entries().At(index).ListsMembers());
}

// --- A change ---

void Engine::HandleChangeMembers(const ChangeMembers& change,
                                 Effects& effects) {
  if (change.signature.size() != sizeof(Signature::bytes)) return;
  const Entry entry{
      .term = 0,
      .life = 0,
      .instance = {config_.epoch, change.next.changed, Seq(0)},
      .payload = Payload(WriteMembers(change.next) + change.signature)};
  if (leader() != config_.self) {
    effects.send.push_back(
        {configuration_.OtherVoters(), ProposalOf(views_.current(), entry)});
  }
  OrderMembers(entry, effects);
}

void Engine::OrderMembers(const Entry& entry, Effects& effects) {
  if (!TakesPart() || !views_.IsNormal() || EndsAt(log_.last_index()) ||
      !configuration_.IsNext(entry) || !validator_.IsSigned(entry)) {
    return;
  }
  const Members next = *ReadMembers(BodyOf(entry.payload.bytes()));
  if (!MayChangeTo(next)) return;
  if (leader() != config_.self) {
    return PleadForMembers(entry, OnlyLetsCount(configuration_.members(), next),
                           effects);
  }
  const bool may_order =
      IsLeading() && !wal_.snapshots().IsMakingRoom() && wal_.IsViewDurable();
  if (may_order) OrderNext(entry, effects);
}

bool Engine::MayChangeTo(const Members& next) {
  if (OnlyLetsCount(configuration_.members(), next)) {
    // A listener has to reach what was decided a moment ago. Who was late tries again.
    const Peer& listener = PeerOf(next.changed);
    if (listener.decided >= lists_.counted && now_ > lists_.count_at) {
      lists_.counted = log_.commit_index();
      lists_.count_at = now_ + kLagMax;
    }
    if (!listener.up || listener.decided < lists_.counted) return false;
  }
  // Nothing begins that too few could go on with: most have to know the members that hold.
  const auto is_there = [&](NodeId node) {
    if (node == next.changed) return !next.is_new_machine;  // It has listened.
    const Peer& peer = PeerOf(node);
    return node == config_.self ||
           (peer.up && !peer.is_new &&
            peer.decided >= configuration_.first_view().place.index);
  };
  return next.voters.Where(is_there).size() >= Quorums(next.voters).most;
}

// Who wants the change asks again and again, so this needs no timer.
void Engine::PleadForMembers(const Entry& entry, bool of_listener,
                             Effects& effects) {
  const bool is_new =
      now_ >= std::exchange(lists_.asked_last, now_) + kAskedFor;
  // Each leader has its time from the first request in its view.
  if (is_new || lists_.asked_at <= wait_.begun_at) lists_.asked_at = now_;
  const Duration waited = now_ - lists_.asked_at;
  // A listener that lies could have one correct leader after the other given up.
  const Duration patience = Patience() << (of_listener ? lists_.given_up : 0);
  if (waited >= 2 * patience && over_ < views_.current()) {
    over_ = views_.current();
    // It may only have been slow.
    uint32_t& doubled = of_listener ? lists_.given_up : wait_.vain;
    doubled = std::min(doubled + 1, kDoubledMax);
    GiveUpLeader(effects);
  }
  if (waited < patience) return;
  // It may have been kept from the leader.
  effects.send.push_back(
      {NodeSet::Of(leader()), ProposalOf(views_.current(), entry)});
}

void Engine::AskToCount(Effects& effects) {
  if (!configuration_.members().listeners.Contains(config_.self) ||
      now_ < lists_.count_at) {
    return;
  }
  lists_.count_at = now_ + config_.resend_interval;
  std::string list =
      WriteMembers(ListWithVoter(configuration_.members(), config_.self));
  AppendSignature(list,
                  config_.signer->Sign(OperatorsText(config_.epoch, list)));
  const Entry entry{.term = 0,
                    .life = 0,
                    .instance = {config_.epoch, config_.self, Seq(0)},
                    .payload = Payload(std::move(list))};
  // It may not know yet who leads.
  effects.send.push_back(
      {configuration_.OtherVoters(), ProposalOf(views_.current(), entry)});
}

}  // namespace distdb::ordered
