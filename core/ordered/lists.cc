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

// Of the machine before a new one.
void NoteLife(const std::vector<Session>& sessions, Members& next) {
  if (!next.is_new_machine) return;
  next.lives[next.changed] = sessions[next.changed.value()].life;
}

// A peer that has not spoken of the next list is noted with an earlier end, or with the empty log.
// A liar could name such a place, and have that peer counted with it.
bool MayBeEnd(const Lists& lists, const Place& place) {
  return place.index > lists.first.place.index;
}

}  // namespace

void Engine::SetMembers(const Members& members, const Place& place) {
  members_ = members;
  members_.PlaceAt(place.index);
  // Who has only come may read of a time in which another machine had its number.
  const auto machine = members.machines.find(config_.self);
  const std::string text = "distdb: my own key";
  lists_.has_this_machine =
      machine == members.machines.end() ||
      config_.signer->VerifyBy(machine->second.key, text,
                               config_.signer->Sign(text));
  quorums_ = Quorums(members.voters);
  others_ = members.All().Without(config_.self);
  lists_.is_ahead =
      !MembersOf(config_).Contains(config_.self) &&
      !(lists_.has_this_machine && members.All().Contains(config_.self));
  if (lists_.is_ahead) others_ = others_ | MembersOf(config_);
  lists_.first = {
      .view = FirstViewOf(members.number), .place = place, .safes = {}};
  if (lists_.proof.has_value() && lists_.proof->view == lists_.first.view) {
    lists_.first = lists_.begun[members.number] = *lists_.proof;
  }
  if (lists_.begun.size() > Lists::kKept) {
    lists_.begun.erase(lists_.begun.begin());
  }
  lists_.proof.reset();
  lists_.next.reset();
  lists_.counted = place.index;
  lists_.given_up = 0;
  reads_.SetQuorums(quorums_);
}

void Engine::RecoverMembers() {
  for (Index index = log_.base() + 1; index <= log_.last(); ++index) {
    const Entry& entry = log_.At(index);
    if (!entry.ListsMembers()) continue;
    std::optional<Members> next = ReadMembers(BodyOf(entry.payload.bytes()));
    if (!next.has_value()) return;
    if (next->number <= members_.number) continue;
    // They hold where it has come to one of their views.
    if (next->number > ListOf(view_)) return;
    decided_ = std::max(decided_, index);
    NoteLife(log_.SessionsAt(index), *next);
    SetMembers(*next, chain_.PlaceAt(index));
  }
  if (begun_.view >= lists_.first.view) return;
  begun_ = lists_.first;
  view_ = std::max(view_, lists_.first.view);
  seen_ = std::max(seen_, lists_.first.place.index);
  locked_ = 0;
  seals_.clear();
  if (view_ > begun_.view) return;  // It has left that one.
  seals_.push_back({.at = {begun_.place, {}}, .is_true = true});
}

void Engine::NoteNextMembers() {
  const Entry& entry = log_.At(applied_);
  // It may know later ones by a state that came from others.
  if (!MayList(entry)) return;
  lists_.next = ReadMembers(BodyOf(entry.payload.bytes()));
  lists_.next_at = applied_;
}

SignedPlace Engine::EndOfMembers() const {
  const Place place = chain_.PlaceAt(lists_.next_at);
  return {place, notary().Sign(Purpose::kSafe, FirstViewOf(members_.number + 1),
                               place)};
}

void Engine::SayEnd(NodeSet to, Effects& effects) const {
  if (!lists_.next.has_value() || !TakesPart()) return;
  Say(to, Safe{FirstViewOf(members_.number + 1), lists_.next_at}, effects,
      WriteSigned(EndOfMembers()));
}

void Engine::HearOfEnd(NodeId from, const SignedPlace& at, Effects& effects) {
  const ordered::View view = FirstViewOf(members_.number + 1);
  if (!quorums_.voters.Contains(from) || !MayBeEnd(lists_, at.place) ||
      !notary().Verify(from, Purpose::kSafe, view, at.place, at.signature)) {
    return;
  }
  PeerOf(from).next_members = at;
  Beginning begun{.view = view, .place = at.place, .safes = {}};
  if (lists_.next.has_value() && TakesPart() && chain_.Has(at.place) &&
      at.place.index == lists_.next_at) {
    begun.safes.emplace_back(config_.self, EndOfMembers().signature);
  }
  for (const NodeId other : OtherVoters()) {
    const SignedPlace& its = PeerOf(other).next_members;
    if (its.place == at.place) begun.safes.emplace_back(other, its.signature);
  }
  if (static_cast<int>(begun.safes.size()) > quorums_.faults) {
    HearOfNextMembers(begun, from, effects);
  }
}

bool Engine::ProvesNextMembers(const Beginning& begun) const {
  // Who has only come does not know who was there first. It believes those whom its files name.
  const bool is_new = members_.number == 0 && !IsVoter();
  const NodeSet say_so = quorums_.voters.Where([&](NodeId other) {
    if (is_new) return PeerOf(other).next_told == begun.place;
    const auto its =
        std::find_if(begun.safes.begin(), begun.safes.end(),
                     [&](const auto& safe) { return safe.first == other; });
    return its != begun.safes.end() &&
           notary().Verify(other, Purpose::kSafe, begun.view, begun.place,
                           its->second);
  });
  return MayBeEnd(lists_, begun.place) && say_so.size() > quorums_.faults;
}

void Engine::HearOfNextMembers(const Beginning& begun, NodeId from,
                               Effects& effects) {
  lists_.proof = begun;
  const Place& place = begun.place;
  if (place.index <= decided_) return;
  if (place.index <= log_.last() && chain_.Has(place)) {
    decided_ = place.index;  // It only did not know that.
    return;
  }
  next_.reset();  // What came after that view is in there, too.
  restored_ = std::max(restored_, place.index);
  if (fetch_.has_value() && fetch_->place == place) {
    // It may have asked before it knew that. Then it would keep what it has accepted.
    if (fetch_->view == begun_.view) fetch_->decided = place.index;
    return;
  }
  Want(begun_.view, place, /*decided=*/place.index, from, effects);
}

void Engine::MaybeTakeMembers(Effects& effects) {
  if (!lists_.next.has_value()) return;
  if (IsVoter() && OtherVoters().empty()) {
    const SignedPlace end = EndOfMembers();
    lists_.proof = {.view = FirstViewOf(members_.number + 1),
                    .place = end.place,
                    .safes = {{config_.self, end.signature}}};
  }
  if (!lists_.proof.has_value()) return;
  const bool goes = lists_.next->changed == config_.self &&
                    (lists_.next->is_new_machine ||
                     !lists_.next->All().Contains(config_.self));
  // Who goes is the last to do so: somebody has to be there who can show it. What that one has
  // accepted since is on its disk.
  const NodeSet have_gone_on = OtherVoters().Where([&](NodeId other) {
    const Peer& peer = PeerOf(other);
    return ListOf(peer.votes_in) > members_.number && !peer.votes.empty() &&
           peer.votes.back().place.index > 0;
  });
  const NodeSet have_to =
      OtherVoters().Where([&](NodeId other) { return PeerOf(other).up; });
  if (goes && IsVoter() &&
      (have_gone_on.empty() || (have_gone_on | have_to) != have_gone_on)) {
    return;
  }
  TakeMembers(effects);
}

void Engine::TakeMembers(Effects& effects) {
  Members next = *lists_.next;
  NoteLife(delivered_, next);
  SetMembers(next, chain_.PlaceAt(applied_));
  const bool stays = !next.is_new_machine && others_.Contains(next.changed);
  if (next.changed == config_.self && next.is_new_machine) {
    own_disk_ = Membership();
  } else if (next.changed != config_.self && !stays) {
    // What the machine before it has said counts no more.
    Peer& peer = PeerOf(next.changed);
    peer = {.up = peer.up, .way = peer.way, .is_new = true};
  }
  BeginMembers(effects);
  // A machine that is new, or loses its disk later, learns who votes from f + 1 equal
  // checkpoints. Those that are made on request differ while clients write.
  MarkHere();
}

void Engine::BeginMembers(Effects& effects) {
  view_ = lists_.first.view;
  next_log_ = NextLog();
  next_.reset();
  pleas_.clear();  // Who is there still says it again.
  Begin(lists_.first, effects);
  own_disk_.ask_at = kNever;
  if (IsVoter() && !own_disk_.has_joined) {
    if (OtherVoters().empty()) return Join(effects);
    // Liars that have gone would count beside those that stay.
    own_disk_.known_by = own_disk_.known_by & quorums_.voters;
    own_disk_.new_to = own_disk_.new_to & quorums_.voters;
    proposals_.RestartWait(now_);  // These members get their time to answer.
    AskWhoKnows(OtherVoters(), effects);
  }
  if (leader() != config_.self && !PeerOf(leader()).up) GiveUpLeader(effects);
}

bool Engine::EndsAt(Index index) const {
  return (lists_.next.has_value() && index == lists_.next_at) ||
         (index > applied_ && log_.At(index).ListsMembers());
}

bool Engine::MayList(const Entry& entry) const {
  if (!entry.ListsMembers()) return false;
  const std::optional<Members> next =
      ReadMembers(BodyOf(entry.payload.bytes()));
  return next.has_value() && next->changed == entry.instance.origin &&
         next->number == members_.number + 1 && next->number <= kListsMax;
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
    effects.send.push_back({OtherVoters(), ProposalOf(view_, entry)});
  }
  OrderMembers(entry, effects);
}

void Engine::OrderMembers(const Entry& entry, Effects& effects) {
  if (!TakesPart() || !IsAtWork() || EndsAt(log_.last()) || !MayList(entry) ||
      !IsSigned(entry)) {
    return;
  }
  const Members next = *ReadMembers(BodyOf(entry.payload.bytes()));
  if (!MayChangeTo(next)) return;
  if (leader() != config_.self) {
    return PleadForMembers(entry, OnlyLetsCount(members_, next), effects);
  }
  const bool may_order = IsLeading() && !snapshots_.IsMakingRoom() &&
                         written_.durable_views == written_.views;
  if (may_order) OrderNext(entry, effects);
}

bool Engine::MayChangeTo(const Members& next) {
  if (OnlyLetsCount(members_, next)) {
    // A listener has to reach what was decided a moment ago. Who was late tries again.
    const Peer& listener = PeerOf(next.changed);
    if (listener.decided >= lists_.counted && now_ > lists_.count_at) {
      lists_.counted = decided_;
      lists_.count_at = now_ + kLagMax;
    }
    if (!listener.up || listener.decided < lists_.counted) return false;
  }
  // Nothing begins that too few could go on with: most have to know the members that hold.
  const auto is_there = [&](NodeId node) {
    if (node == next.changed) return !next.is_new_machine;  // It has listened.
    const Peer& peer = PeerOf(node);
    return node == config_.self || (peer.up && !peer.is_new &&
                                    peer.decided >= lists_.first.place.index);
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
  if (waited >= 2 * patience && over_ < view_) {
    over_ = view_;
    // It may only have been slow.
    uint32_t& doubled = of_listener ? lists_.given_up : wait_.vain;
    doubled = std::min(doubled + 1, kDoubledMax);
    GiveUpLeader(effects);
  }
  if (waited < patience) return;
  // It may have been kept from the leader.
  effects.send.push_back({NodeSet::Of(leader()), ProposalOf(view_, entry)});
}

void Engine::AskToCount(Effects& effects) {
  if (!members_.listeners.Contains(config_.self) || now_ < lists_.count_at) {
    return;
  }
  lists_.count_at = now_ + config_.resend_interval;
  std::string list = WriteMembers(ListWithVoter(members_, config_.self));
  AppendSignature(list,
                  config_.signer->Sign(OperatorsText(config_.epoch, list)));
  const Entry entry{.term = 0,
                    .life = 0,
                    .instance = {config_.epoch, config_.self, Seq(0)},
                    .payload = Payload(std::move(list))};
  // It may not know yet who leads.
  effects.send.push_back({OtherVoters(), ProposalOf(view_, entry)});
}

int Engine::HowManyHaveLaterMembers() const {
  const NodeSet later = OtherVoters().Where([&](NodeId other) {
    return ListOf(PeerOf(other).votes_in) > members_.number;
  });
  return later.size();
}

}  // namespace distdb::ordered
