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

}  // namespace

// --- The leader ---

void Engine::OrderNext(Entry entry, Effects& effects) {
  const Index index = node_.log.last_index() + 1;
  const ordered::Order order{
      .view = node_.view(), .life = entry.life, .index = index};
  if (!node_.others().empty()) {
    effects.send.push_back(
        {node_.others(), Tell(order, entry.instance, entry.payload)});
  }
  AppendEntry(std::move(entry), effects);
  node_.log.MarkAllVerified();  // It has looked at it before.
}

void Engine::SealLine(Effects& effects) {
  if (!node_.IsLeading() || sealed_ >= node_.log.last_index()) return;
  sealed_ = node_.log.last_index();
  const Place place = node_.log.chain().PlaceAt(sealed_);
  const SignedPlace at{
      place, node_.notary().Sign(Purpose::kOrder, node_.view(), place)};
  // Not to those without a vote: a sole voter may sign another log after a crash.
  node_.Send(node_.OtherVoters(), Seal{node_.view(), sealed_}, effects,
             WriteSigned(at));
  seals_.push_back({.at = at, .is_true = true});
}

// --- Entries ---

Digest Engine::ContentOf(const Entry& entry) const {
  return node_.config.digester->Compute(entry.instance, entry.payload.bytes());
}

void Engine::AppendEntry(Entry entry, Effects& effects) {
  node_.wal.AppendEntry(entry, effects);
  node_.log.Append(std::move(entry), node_.wal.appended_entries());
}

void Engine::HandleOrder(NodeId from, const Message& message,
                         Effects& effects) {
  const auto order = ReadNumbers<ordered::Order>(message.digest);
  if (order.asked != 0) return HandleAnswer(from, order, message, effects);
  // Also one that has left the view follows it, until the next one begins.
  if (order.view != node_.installed_view() || from != node_.InstalledLeader() ||
      node_.views.is_abandoned())
    return;
  if (HasTooMuchToDecide()) return;
  if (order.index != node_.log.last_index() + 1) {
    // What is missing is asked for, unless it comes in a moment.
    const bool is_near = order.index > node_.log.last_index() &&
                         order.index <= node_.log.last_index() + kEarlyMax;
    if (is_near) early_.emplace(order.index, message);
    return;
  }
  if (node_.wal.snapshots().IsMakingRoom() && message.instance.seq != Seq(0))
    return;
  Entry entry{.term = 0,
              .life = order.life,
              .instance = message.instance,
              .payload = message.payload};
  if (node_.ConfigurationEndsAt(node_.log.last_index()) ||
      !node_.validator.CanFollow(entry, node_.log.entries().sessions())) {
    return monitor_.Abandon(effects);
  }
  // One clock may be slow. Then it is asked for later.
  if (!node_.validator.IsTimely(entry)) return;
  AppendEntry(std::move(entry), effects);
  behind_since_ = node_.now;
  early_.erase(early_.begin(), early_.upper_bound(node_.log.last_index()));
  if (early_.empty() || early_.begin()->first != node_.log.last_index() + 1)
    return;
  const Message next = early_.extract(early_.begin()).mapped();
  HandleOrder(from, next, effects);
}

bool Engine::HasTooMuchToDecide() const {
  const Index from =
      std::clamp(node_.log.commit_index(), node_.log.entries().base(),
                 node_.log.last_index());
  return node_.log.last_index() - from >=
             UncommittedEntriesMax(node_.quorums()) ||
         node_.log.entries().BytesBetween(from, node_.log.last_index()) >
             UncommittedBytesMax(node_.config, node_.others().size() + 1);
}

// --- What is signed ---

void Engine::HandleSeal(NodeId from, const Message& message, Effects& effects) {
  const auto seal = ReadNumbers<Seal>(message.digest);
  if (!node_.configuration.IsVoter()) return;  // It goes by the votes.
  if (seal.view != node_.installed_view() ||
      seal.index <= node_.log.accepted_index() ||
      seal.index < node_.log.chain().base() || seals_.size() >= kVotesMax ||
      (!seals_.empty() && seals_.back().at.place.index >= seal.index)) {
    return;
  }
  ByteReader reader(message.payload.bytes());
  const SignedPlace at = ReadSigned(seal.index, reader);
  if (!reader.ok() || reader.remaining() > 0)
    return node_.ReportMalformed(from, effects);
  // Others pass on what it has signed, or say so.
  const bool is_its_own =
      from == node_.InstalledLeader() ||
      node_.notary().Verify(node_.InstalledLeader(), Purpose::kOrder,
                            node_.installed_view(), at.place, at.signature);
  if (is_its_own) seals_.push_back({.at = at});
}

uint64_t Engine::AppendSeal(const SignedPlace& at, Index locked,
                            Effects& effects) {
  const uint64_t record = node_.wal.AppendSeal(at, locked, effects);
  monitor_.pace().NoteWritten(node_.now, record);
  return record;
}

void Engine::MatchSeals(Effects& effects) {
  if (!node_.views.IsNormal()) return;
  for (size_t i = 0; i < seals_.size(); ++i) {
    Sealed& seal = seals_[i];
    if (seal.record != 0) continue;
    const Place& place = seal.at.place;
    if (place.index > node_.log.last_index()) break;
    if (!node_.log.Has(place)) {
      // It has signed another log than it has sent. Or this is no word of it.
      const bool has_lied = node_.notary().Verify(
          node_.InstalledLeader(), Purpose::kOrder, node_.installed_view(),
          place, seal.at.signature);
      seals_.resize(i);
      if (!has_lied) return;
      // What has come from others may be of a later view.
      if (node_.log.foreign_index() <= node_.views.installed().place.index) {
        effects.faults.push_back(
            {.node = node_.InstalledLeader(),
             .kind = FaultKind::kConflictingSend,
             .instance = {node_.config.epoch, node_.InstalledLeader(),
                          Seq(place.index)},
             .first = *node_.log.chain().At(place.index),
             .second = place.digest});
      }
      return monitor_.Abandon(effects);
    }
    // A view only adds to its first log. What a later view has decided may have replaced that here.
    const Place& first = node_.views.installed().place;
    if (first.index >= node_.log.chain().base() &&
        (place.index < first.index || !node_.log.Has(first))) {
      seals_.resize(i);
      return monitor_.Abandon(effects);
    }
    seal.record = AppendSeal(seal.at, node_.log.locked_index(), effects);
  }
}

bool Engine::HasToCheck() const {
  if (!node_.views.IsNormal() || node_.views.is_abandoned()) return false;
  const auto last =
      std::find_if(seals_.rbegin(), seals_.rend(),
                   [](const Sealed& seal) { return seal.record != 0; });
  return last != seals_.rend() &&
         (!last->is_true || last->at.place.index > node_.log.verified_index());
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
  seal.is_true =
      seal.is_true ||
      node_.notary().Verify(node_.InstalledLeader(), Purpose::kOrder,
                            node_.installed_view(), place, seal.at.signature);
  if (!seal.is_true) {
    seals_.erase(seals_.begin() + static_cast<ptrdiff_t>(last));
    return;
  }
  if (node_.log.VerifyUpTo(place.index, node_.validator)) return;
  node_.ReportMalformed(node_.InstalledLeader(), effects);
  monitor_.Abandon(effects);
}

void Engine::MaybeAccept(Effects& effects) {
  if (!node_.views.IsNormal() || node_.views.is_abandoned() ||
      !node_.CanVote() || seals_.empty())
    return;
  // A node that is far behind first hears what is decided.
  const Index most = std::clamp(
      node_.views.installed().place.index,
      node_.log.commit_index() + UncommittedEntriesMax(node_.quorums()),
      node_.log.commit_index() + ContentsMax(node_.quorums()));
  const Index end = std::min(
      {node_.log.entries().durable(), node_.log.verified_index(), most});
  const auto last =
      std::find_if(seals_.rbegin(), seals_.rend(), [&](const Sealed& seal) {
        return seal.is_true && seal.record != 0 &&
               seal.record <= node_.wal.durable_seals() &&
               seal.at.place.index <= end;
      });
  if (last == seals_.rend()) return;
  const SignedPlace order = last->at;
  // It speaks for those before it.
  seals_.erase(seals_.begin(), last.base());
  if (order.place.index <= node_.log.accepted_index()) return;
  node_.log.Accept(order);
  SayAccepted(node_.others(), effects);
}

void Engine::SayAccepted(NodeSet to, Effects& effects) {
  // Who does not vote says what it has.
  if (node_.configuration.IsVoter() && !node_.CanVote()) return;
  told_ = node_.log.applied_index();
  // What it has accepted is void where another log is decided. It does not call that decided.
  const bool is_void = !node_.log.Has(node_.log.accepted_head().place);
  node_.Send(
      to,
      Accept{node_.installed_view(), is_void ? 0 : node_.log.accepted_index(),
             node_.log.applied_index(), node_.log.locked_index()},
      effects,
      WriteDigest(is_void ? Digest() : node_.log.accepted_head().place.digest));
}

// --- Votes ---

void Engine::HandleAccept(NodeId from, const Message& message,
                          Effects& effects) {
  const auto accept = ReadNumbers<Accept>(message.digest);
  ByteReader reader(message.payload.bytes());
  const Place place{accept.index, ReadDigest(reader)};
  if (!reader.ok() || reader.remaining() > 0)
    return node_.ReportMalformed(from, effects);
  Peer& peer = PeerOf(from);
  // A voter repeats itself until it has heard that all have as much.
  const bool is_repeated = accept.index <= accept.decided &&
                           accept.decided == node_.peers.CommitIndexOf(from);
  if (!node_.configuration.IsVoter() && node_.quorums().voters.Contains(from) &&
      is_repeated && accept.decided <= node_.log.applied_index()) {
    told_ = 0;
  }
  node_.peers.NoteCommitIndex(from, accept.decided);
  // Not as one that only listened, or that still reads what came before it.
  if (node_.quorums().voters.Contains(from) &&
      ListOf(accept.view) >= node_.configuration.number()) {
    if (ListOf(accept.view) == node_.configuration.number())
      peer.has_spoken = true;
    peer.is_new = false;
  }
  node_.votes.Add(from, accept, place.digest);
}

void Engine::MaybeLock(Effects& effects) {
  if (node_.quorums().decides == node_.quorums().most ||
      !node_.views.IsNormal() || node_.views.is_abandoned() ||
      !node_.CanVote()) {
    lock_.at = kNever;
    return;
  }
  if (lock_.record != 0 && lock_.record <= node_.wal.durable_seals()) {
    lock_.record = 0;
    node_.log.Lock(lock_.up_to);
    SayAccepted(node_.others(), effects);
  }
  if (node_.log.accepted_index() <= lock_.up_to) {
    lock_.at = kNever;
    return;
  }
  const Index reached = node_.votes.LockableIndex(node_.installed_view());
  // What is decided here may wait for this node's word elsewhere.
  const bool is_wanted =
      reached > node_.log.commit_index() ||
      !NodeSet::FirstN(node_.config.nodes)
           .Where([&](NodeId other) {
             return node_.peers.IsUp(other) &&
                    node_.votes.ViewOf(other) == node_.installed_view() &&
                    node_.peers.CommitIndexOf(other) < reached;
           })
           .empty();
  if (reached <= lock_.up_to || !is_wanted || lock_.record != 0) {
    lock_.at = kNever;
    return;
  }
  if (lock_.at == kNever) {
    // The votes that are missing may be a little late, and then save a sync.
    const Duration soon =
        std::min(std::max(monitor_.UsualLatency(node_.leader()), kMillisecond),
                 node_.RetryInterval() / 4);
    lock_.at =
        node_.now +
        (reached > node_.log.commit_index() ? soon : node_.RetryInterval());
  }
  if (node_.now < lock_.at) return;
  lock_.up_to = reached;
  lock_.at = kNever;
  lock_.record = AppendSeal(node_.log.accepted_head(), lock_.up_to, effects);
}

void Engine::MaybeDecide() {
  if (node_.log.commit_index() >= node_.log.last_index())
    return;  // Votes count for the own log alone.
  const Index decided = node_.votes.CommitIndex(node_.installed_view());
  if (decided <= node_.log.commit_index()) return;
  node_.log.Commit(decided);
  monitor_.NoteCommit();
}

void Engine::Deliver(Effects& effects) {
  const Index end =
      std::min(node_.log.commit_index(), node_.log.entries().durable());
  if (node_.log.applied_index() >= end) return;
  const Duration usual = monitor_.UsualLatency(node_.leader());
  // A snapshot is of one place of the log. What follows is delivered next.
  while (node_.log.applied_index() < end && !at_mark_) {
    const uint64_t before = node_.log.applied_bytes();
    const Entry& entry = node_.log.ApplyNext();
    monitor_.pace().NoteApplied(node_.now, entry, usual, monitor_.Timeout());
    if (entry.LetsInDisk())
      NoteNewDisk(entry, node_.log.applied_index(), effects);

    if (entry.LetsInDisk()) {
      MarkHere();
    } else if (node_.log.applied_bytes() / MarkBytes() > before / MarkBytes()) {
      at_mark_ = MayBeginSnapshot(/*soon=*/true);
    }

    if (entry.ListsMembers()) {
      node_.configuration.NoteApplied(
          node_.log.entries().At(node_.log.applied_index()),
          node_.log.applied_index());
      SayEnd(node_.others(), effects);
      break;  // Others decide what follows.
    }
    if (entry.IsWrite())
      effects.delivered.push_back(
          node_.log.DeliveryOf(node_.log.applied_index()));
    if (entry.instance.origin == node_.self()) NoteOwn(&entry);
  }
  // By others.
  FindReadable();
  NoteFloor();
}

}  // namespace distdb::ordered
