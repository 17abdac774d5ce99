// The leader's line, the votes on it, and what is decided.
//
// An entry goes out as it is put into the log, while the disk is still busy with it. At the
// end of the turn the leader signs its log: that is one signature, however many entries
// there are. A node looks at signatures while its own disk works. What it has accepted is on
// its disk, is signed by the leader, and each write in it by its origin: so no leader writes
// in the name of others.
//
// The ACCEPTs of enough nodes for a log that has an entry decide it, and all before it.

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "core/fault.h"
#include "core/ordered/engine.h"
#include "core/store/batch.h"

namespace distdb::ordered {
namespace {

// So far an entry may have overtaken others.
constexpr Index kEarlyMax = 16;
// What is noted of each node: ACCEPTs for a log that is not here, and signed places.
constexpr size_t kVotesMax = 1024;
constexpr Duration kEaseTime = 10 * kSecond;

}  // namespace

void Engine::Blame(NodeId node, Effects& effects) const {
  effects.faults.push_back(
      {.node = node,
       .kind = FaultKind::kMalformedPayload,
       .instance = {config_.epoch, node, Seq(views_.current())}});
}

// --- The leader ---

void Engine::OrderNext(Entry entry, Effects& effects) {
  const Index index = log_.last_index() + 1;
  const ordered::Order order{
      .view = views_.current(), .life = entry.life, .index = index};
  if (!configuration_.others().empty()) {
    effects.send.push_back(
        {configuration_.others(), Tell(order, entry.instance, entry.payload)});
  }
  AppendEntry(std::move(entry), effects);
  log_.MarkAllVerified();  // It has looked at it before.
}

void Engine::SealLine(Effects& effects) {
  if (!IsLeading() || sealed_ >= log_.last_index()) return;
  sealed_ = log_.last_index();
  const Place place = log_.chain().PlaceAt(sealed_);
  const SignedPlace at{place, configuration_.notary().Sign(
                                  Purpose::kOrder, views_.current(), place)};
  // Not to those without a vote: a sole voter may sign another log after a crash.
  Say(configuration_.OtherVoters(), Seal{views_.current(), sealed_}, effects,
      WriteSigned(at));
  seals_.push_back({.at = at, .is_true = true});
}

// --- Entries ---

Digest Engine::ContentOf(const Entry& entry) const {
  return config_.digester->Compute(entry.instance, entry.payload.bytes());
}

void Engine::AppendEntry(Entry entry, Effects& effects) {
  wal_.AppendEntry(entry, effects);
  log_.Append(std::move(entry), wal_.appended_entries());
}

void Engine::HandleOrder(NodeId from, const Message& message,
                         Effects& effects) {
  const auto order = ReadNumbers<ordered::Order>(message.digest);
  if (order.asked != 0) return HandleAnswer(from, order, message, effects);
  // Also one that has left the view follows it, until the next one begins.
  if (order.view != views_.installed().view || from != LineLeader() ||
      views_.is_abandoned())
    return;
  if (HasTooMuchToDecide()) return;
  if (order.index != log_.last_index() + 1) {
    // What is missing is asked for, unless it comes in a moment.
    const bool is_near = order.index > log_.last_index() &&
                         order.index <= log_.last_index() + kEarlyMax;
    if (is_near) early_.emplace(order.index, message);
    return;
  }
  if (wal_.snapshots().IsMakingRoom() && message.instance.seq != Seq(0)) return;
  Entry entry{.term = 0,
              .life = order.life,
              .instance = message.instance,
              .payload = message.payload};
  if (EndsAt(log_.last_index()) ||
      !validator_.CanFollow(entry, log_.entries().sessions())) {
    return LeaveLine(effects);
  }
  // One clock may be slow. Then it is asked for later.
  if (!validator_.IsTimely(entry)) return;
  AppendEntry(std::move(entry), effects);
  behind_since_ = now_;
  early_.erase(early_.begin(), early_.upper_bound(log_.last_index()));
  if (early_.empty() || early_.begin()->first != log_.last_index() + 1) return;
  const Message next = early_.extract(early_.begin()).mapped();
  HandleOrder(from, next, effects);
}

bool Engine::HasTooMuchToDecide() const {
  const Index from =
      std::clamp(log_.commit_index(), log_.entries().base(), log_.last_index());
  return log_.last_index() - from >=
             UndecidedEntriesMax(configuration_.quorums()) ||
         log_.entries().BytesBetween(from, log_.last_index()) >
             UndecidedMax(config_, configuration_.others().size() + 1);
}

void Engine::LeaveLine(Effects& effects) {
  views_.Abandon();
  if (views_.IsNormal()) GiveUpLeader(effects);
}

// --- What is signed ---

void Engine::HandleSeal(NodeId from, const Message& message, Effects& effects) {
  const auto seal = ReadNumbers<Seal>(message.digest);
  if (!configuration_.IsVoter()) return;  // It goes by the votes.
  if (seal.view != views_.installed().view ||
      seal.index <= log_.accepted_index() || seal.index < log_.chain().base() ||
      seals_.size() >= kVotesMax ||
      (!seals_.empty() && seals_.back().at.place.index >= seal.index)) {
    return;
  }
  ByteReader reader(message.payload.bytes());
  const SignedPlace at = ReadSigned(seal.index, reader);
  if (!reader.ok() || reader.remaining() > 0) return Blame(from, effects);
  // Others pass on what it has signed, or say so.
  const bool is_its_own = from == LineLeader() ||
                          configuration_.notary().Verify(
                              LineLeader(), Purpose::kOrder,
                              views_.installed().view, at.place, at.signature);
  if (is_its_own) seals_.push_back({.at = at});
}

uint64_t Engine::AppendSeal(const SignedPlace& at, Index locked,
                            Effects& effects) {
  const uint64_t record = wal_.AppendSeal(at, locked, effects);
  pace_.NoteWritten(now_, record);
  return record;
}

void Engine::MatchSeals(Effects& effects) {
  if (!views_.IsNormal()) return;
  for (size_t i = 0; i < seals_.size(); ++i) {
    Sealed& seal = seals_[i];
    if (seal.record != 0) continue;
    const Place& place = seal.at.place;
    if (place.index > log_.last_index()) break;
    if (!log_.Has(place)) {
      // It has signed another log than it has sent. Or this is no word of it.
      const bool has_lied = configuration_.notary().Verify(
          LineLeader(), Purpose::kOrder, views_.installed().view, place,
          seal.at.signature);
      seals_.resize(i);
      if (!has_lied) return;
      // What has come from others may be of a later view.
      if (log_.foreign_index() <= views_.installed().place.index) {
        effects.faults.push_back(
            {.node = LineLeader(),
             .kind = FaultKind::kConflictingSend,
             .instance = {config_.epoch, LineLeader(), Seq(place.index)},
             .first = *log_.chain().At(place.index),
             .second = place.digest});
      }
      return LeaveLine(effects);
    }
    // A view only adds to its first log. What a later view has decided may have replaced that here.
    const Place& first = views_.installed().place;
    if (first.index >= log_.chain().base() &&
        (place.index < first.index || !log_.Has(first))) {
      seals_.resize(i);
      return LeaveLine(effects);
    }
    seal.record = AppendSeal(seal.at, log_.locked_index(), effects);
  }
}

bool Engine::HasToCheck() const {
  if (!views_.IsNormal() || views_.is_abandoned()) return false;
  const auto last =
      std::find_if(seals_.rbegin(), seals_.rend(),
                   [](const Sealed& seal) { return seal.record != 0; });
  return last != seals_.rend() &&
         (!last->is_true || last->at.place.index > log_.verified_index());
}

void Engine::CheckSignatures(Effects& effects) {
  if (!HasToCheck()) return;
  // What came in this turn goes to the disk at its end. Its signature is for the next one,
  // while the disk works. The last one is enough: what it is for has all before it.
  size_t last = seals_.size();
  for (size_t i = 0; i < seals_.size(); ++i) {
    if (seals_[i].record == 0) continue;
    if (std::exchange(seals_[i].is_on_its_way, true)) last = i;
  }
  if (last == seals_.size()) return;
  Sealed& seal = seals_[last];
  const Place place = seal.at.place;
  seal.is_true = seal.is_true ||
                 configuration_.notary().Verify(LineLeader(), Purpose::kOrder,
                                                views_.installed().view, place,
                                                seal.at.signature);
  if (!seal.is_true) {
    seals_.erase(seals_.begin() + static_cast<ptrdiff_t>(last));
    return;
  }
  if (log_.VerifyUpTo(place.index, validator_)) return;
  Blame(LineLeader(), effects);
  LeaveLine(effects);
}

void Engine::MaybeAccept(Effects& effects) {
  if (!views_.IsNormal() || views_.is_abandoned() || !TakesPart() ||
      seals_.empty())
    return;
  // A node that is far behind first hears what is decided.
  const Index most = std::clamp(
      views_.installed().place.index,
      log_.commit_index() + UndecidedEntriesMax(configuration_.quorums()),
      log_.commit_index() + ContentsMax(configuration_.quorums()));
  const Index end =
      std::min({log_.entries().durable(), log_.verified_index(), most});
  const auto last =
      std::find_if(seals_.rbegin(), seals_.rend(), [&](const Sealed& seal) {
        return seal.is_true && seal.record != 0 &&
               seal.record <= wal_.durable_seals() &&
               seal.at.place.index <= end;
      });
  if (last == seals_.rend()) return;
  const SignedPlace order = last->at;
  // It speaks for those before it.
  seals_.erase(seals_.begin(), last.base());
  if (order.place.index <= log_.accepted_index()) return;
  log_.Accept(order);
  SayAccepted(configuration_.others(), effects);
}

void Engine::SayAccepted(NodeSet to, Effects& effects) {
  // Who does not vote says what it has.
  if (configuration_.IsVoter() && !TakesPart()) return;
  told_ = log_.applied_index();
  // What it has accepted is void where another log is decided. It does not call that decided.
  const bool is_void = !log_.Has(log_.accepted_head().place);
  Say(to,
      Accept{views_.installed().view, is_void ? 0 : log_.accepted_index(),
             log_.applied_index(), log_.locked_index()},
      effects,
      WriteDigest(is_void ? Digest() : log_.accepted_head().place.digest));
}

// --- Votes ---

void Engine::HandleAccept(NodeId from, const Message& message,
                          Effects& effects) {
  const auto accept = ReadNumbers<Accept>(message.digest);
  ByteReader reader(message.payload.bytes());
  const Place place{accept.index, ReadDigest(reader)};
  if (!reader.ok() || reader.remaining() > 0) return Blame(from, effects);
  Peer& peer = PeerOf(from);
  // A voter repeats itself until it has heard that all have as much.
  const bool is_repeated =
      accept.index <= accept.decided && accept.decided == peer.decided;
  if (!configuration_.IsVoter() &&
      configuration_.quorums().voters.Contains(from) && is_repeated &&
      accept.decided <= log_.applied_index()) {
    told_ = 0;
  }
  peer.decided = std::max(peer.decided, accept.decided);
  // Not as one that only listened, or that still reads what came before it.
  if (configuration_.quorums().voters.Contains(from) &&
      ListOf(accept.view) >= configuration_.number()) {
    if (ListOf(accept.view) == configuration_.number()) peer.has_spoken = true;
    peer.is_new = false;
  }
  votes_.Add(from, accept, place.digest);
}

void Engine::MaybeLock(Effects& effects) {
  if (configuration_.quorums().decides == configuration_.quorums().most ||
      !views_.IsNormal() || views_.is_abandoned() || !TakesPart()) {
    lock_.at = kNever;
    return;
  }
  if (lock_.record != 0 && lock_.record <= wal_.durable_seals()) {
    lock_.record = 0;
    log_.Lock(lock_.up_to);
    SayAccepted(configuration_.others(), effects);
  }
  if (log_.accepted_index() <= lock_.up_to) {
    lock_.at = kNever;
    return;
  }
  const Index reached = votes_.LockableIndex(views_.installed().view);
  // What is decided here may wait for this node's word elsewhere.
  const bool is_wanted =
      reached > log_.commit_index() ||
      !NodeSet::FirstN(config_.nodes)
           .Where([&](NodeId other) {
             return PeerOf(other).up &&
                    votes_.ViewOf(other) == views_.installed().view &&
                    PeerOf(other).decided < reached;
           })
           .empty();
  if (reached <= lock_.up_to || !is_wanted || lock_.record != 0) {
    lock_.at = kNever;
    return;
  }
  if (lock_.at == kNever) {
    // The votes that are missing may be a little late, and then save a sync.
    const Duration soon = std::min(std::max(UsualTime(leader()), kMillisecond),
                                   OwnInterval() / 4);
    lock_.at = now_ + (reached > log_.commit_index() ? soon : OwnInterval());
  }
  if (now_ < lock_.at) return;
  lock_.up_to = reached;
  lock_.at = kNever;
  lock_.record = AppendSeal(log_.accepted_head(), lock_.up_to, effects);
}

void Engine::MaybeDecide() {
  if (log_.commit_index() >= log_.last_index())
    return;  // Votes count for the own log alone.
  const Index decided = votes_.CommitIndex(views_.installed().view);
  if (decided <= log_.commit_index()) return;
  log_.Commit(decided);
  wait_.since = now_;
  // Where leaders were given up too early, it stays patient for a while.
  if (wait_.vain > 0 && now_ >= wait_.eased_at + kEaseTime) {
    --wait_.vain;
    wait_.eased_at = now_;
  }
}

void Engine::Deliver(Effects& effects) {
  const Index end = std::min(log_.commit_index(), log_.entries().durable());
  if (log_.applied_index() >= end) return;
  const Duration usual = UsualTime(leader());
  // A snapshot is of one place of the log. What follows is delivered next.
  while (log_.applied_index() < end && !at_mark_) {
    const uint64_t before = log_.applied_bytes();
    const Entry& entry = log_.ApplyNext();
    pace_.NoteApplied(now_, entry, usual, Patience());
    if (entry.LetsInDisk()) NoteNewDisk(entry, log_.applied_index(), effects);

    if (entry.LetsInDisk()) {
      MarkHere();
    } else if (log_.applied_bytes() / MarkBytes() > before / MarkBytes()) {
      at_mark_ = MayBeginSnapshot(/*soon=*/true);
    }

    if (entry.ListsMembers()) {
      configuration_.NoteApplied(log_.entries().At(log_.applied_index()),
                                 log_.applied_index());
      SayEnd(configuration_.others(), effects);
      break;  // Others decide what follows.
    }
    if (entry.IsWrite())
      effects.delivered.push_back(log_.DeliveryOf(log_.applied_index()));
    if (entry.instance.origin == config_.self) NoteOwn(&entry);
  }
  // By others.
  FindReadable();
  NoteFloor();
}

}  // namespace distdb::ordered
