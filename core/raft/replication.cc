// How the leader's log gets to the others, and what is committed.
//
// An entry goes out as it is appended, while the disk is still busy with it, and
// others behind it before it is acknowledged. A node takes an entry only where
// its log is the leader's up to there. Else it says from where on to send again,
// and the leader tries one entry at a time until one fits. Where that one is
// gone, and the first that is left does not fit, it sends a snapshot.
//
// What a node acknowledges is on its disk, and as the leader has it. What a
// majority has acknowledged is committed once that holds of an entry of the
// leader's own term: an earlier one could still be overwritten.

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "core/raft/engine.h"

namespace distdb::raft {
namespace {

// A node drops all that follows a gap. So after one, only so many entries may be on their way to
// it, and one more for each that it acknowledges.
constexpr Index kFlyingAfterGap = 64;

}  // namespace

// --- The leader ---

void Engine::Order(Entry entry, Effects& effects) {
  node_.log.Append(std::move(entry), node_.term(), effects);
  const Index index = node_.log.last_index();
  NodeSet to;
  for (const NodeId other : node_.others()) {
    Peer& peer = PeerOf(other);
    if (!peer.up || peer.next != index || !MayFly(peer)) continue;
    if (!peer.is_known || peer.match + 1 == index) peer.sent_at = node_.now;
    if (peer.is_known) ++peer.next;
    peer.wait = std::max(peer.wait, WaitFor(peer));
    to.Insert(other);
  }
  if (!to.empty()) effects.send.push_back({to, MessageOf(index)});
}

Message Engine::MessageOf(Index index) const {
  const Entry& entry = node_.log.entries().At(index);
  return Tell(Append{.term = node_.term(),
                     .entry_term = entry.term,
                     .previous_term = node_.log.entries().TermAt(index - 1),
                     .life = entry.life,
                     .index = index,
                     .commit = node_.log.commit_index()},
              entry.instance, entry.payload);
}

bool Engine::MayFly(const Peer& peer) const {
  if (!peer.is_known) return true;  // One at a time.
  const Index has = std::max(peer.match, node_.log.entries().base());
  return peer.next - has <= peer.may_fly &&
         node_.log.entries().BytesBetween(has, peer.next - 1) <
             node_.config.window_bytes_max;
}

Duration Engine::WaitFor(const Peer& peer) const {
  const Index has = std::max(peer.match, node_.log.entries().base());
  const Index sent = std::min(peer.is_known ? peer.next - 1 : peer.next,
                              node_.log.last_index());
  return peer.way.ResendInterval(
      node_.config,
      sent > has ? node_.log.entries().BytesBetween(has, sent) : 0);
}

void Engine::SendOne(NodeId to, Effects& effects) {
  Peer& peer = PeerOf(to);
  if (!peer.up || peer.next > node_.log.last_index()) return;
  if (peer.next <= node_.log.entries().base()) {
    const Index first = node_.log.entries().base() + 1;
    const bool lacks_more = peer.refused != 0 && peer.refused <= first;
    if (lacks_more || first > node_.log.last_index())
      return SendSnapshot(to, effects);
    peer.next = first;
  }
  peer.sent_at = node_.now;
  peer.wait = std::max(peer.wait, WaitFor(peer));
  effects.send.push_back({NodeSet::Of(to), MessageOf(peer.next)});
}

void Engine::SendMore(NodeId to, Effects& effects) {
  Peer& peer = PeerOf(to);
  if (peer.next <= node_.log.entries().base()) return SendOne(to, effects);
  while (peer.next <= node_.log.last_index() && MayFly(peer)) {
    effects.send.push_back({NodeSet::Of(to), MessageOf(peer.next)});
    ++peer.next;
  }
}

Peer& Engine::HearPeer(NodeId from, uint32_t disk) {
  NoteDisk(from, disk);
  Peer& peer = PeerOf(from);
  // It was cut off, and what it lacks was sent in vain.
  const bool was_silent = node_.now - peer.heard_at >=
                          std::max(peer.way.ResendInterval(node_.config),
                                   2 * node_.config.raft.heartbeat_interval);
  if (was_silent) {
    peer.wait = peer.way.ResendInterval(node_.config);
    peer.sent_at = std::max(peer.sent_at, node_.now - peer.wait);
  }
  peer.has_spoken = true;
  peer.heard_at = node_.now;
  return peer;
}

void Engine::HandleDiffers(NodeId from, const Differs& differs,
                           Effects& effects) {
  if (!node_.IsLeader() || differs.term != node_.term())
    return NoteTerm(differs.term, effects);
  Peer& peer = HearPeer(from, differs.disk);
  // It answers an entry that was sent before the last news of it.
  const Index refused = differs.refused;
  const bool is_late =
      peer.is_known ? refused >= peer.next : refused != peer.next;
  // It goes back over all entries of one term, also over some that it has said to
  // have as they are here.
  const Index next = std::max(differs.next, peer.match + 1);
  if (is_late || next >= refused) return;
  if (peer.is_known && peer.next - next > kFlyingAfterGap) {
    peer.may_fly = kFlyingAfterGap;
  }
  peer.is_known = false;
  peer.next = next;
  peer.refused = refused;
  SendOne(from, effects);
}

void Engine::HandleAppended(NodeId from, const Appended& appended,
                            Effects& effects) {
  if (!node_.IsLeader() || appended.term != node_.term())
    return NoteTerm(appended.term, effects);
  Peer& peer = HearPeer(from, appended.disk);
  if (appended.index < peer.match || appended.index > node_.log.last_index())
    return;
  if (appended.index > peer.match) {
    peer.may_fly = std::min(peer.may_fly + (appended.index - peer.match),
                            kFlyingEntriesMax);
    peer.match = appended.index;
    peer.told_in = round_;
    peer.refused = 0;
    peer.sent_at = node_.now;
    peer.wait = WaitFor(peer);
    sender_.NoteMatch(from, appended.index);
    Compact(LeastMatch());
    MaybeCommit(effects);
    MaybeHandOver(effects);
  }
  if (!peer.is_known && peer.match < peer.next) return;  // An earlier answer.
  peer.is_known = true;
  peer.next = std::max(peer.next, peer.match + 1);
  SendMore(from, effects);
}

Index Engine::LeastMatch() const {
  Index least = node_.log.durable_index();
  for (const NodeId other : node_.others()) {
    least = std::min(least, peers_[other.value()].match);
  }
  return least;
}

uint64_t Engine::OfMajority(std::vector<uint64_t> reached) const {
  const auto last = reached.begin() + node_.members().Majority() - 1;
  std::nth_element(reached.begin(), last, reached.end(), std::greater<>());
  return *last;
}

void Engine::MaybeCommit(Effects& effects) {
  if (!node_.IsLeader()) return;
  std::vector<Index> have;
  for (const NodeId node : node_.members().voters()) {
    const bool is_own = node == node_.self();
    have.push_back(is_own         ? node_.log.durable_index()
                   : Counts(node) ? PeerOf(node).match
                                  : 0);
  }
  const Index committed = OfMajority(std::move(have));
  if (committed <= node_.log.commit_index()) return;
  if (committed < node_.soft.term_start) return;
  // Who has clients that wait hears of it at once.
  NodeSet wait;
  for (Index index = node_.log.commit_index() + 1; index <= committed;
       ++index) {
    const Entry& entry = node_.log.entries().At(index);
    if (entry.life != 0) wait.Insert(entry.instance.origin);
    if (entry.ListsMembers()) wait = wait | node_.others();
  }
  node_.log.Commit(committed);
  wait = wait.Without(node_.self());
  if (!wait.empty()) effects.send.push_back({wait, Heartbeat(0)});
  Deliver(effects);
  MaybeSpeak(effects);
}

bool Engine::IsHeard() const {
  NodeSet heard = NodeSet::Of(node_.self());
  for (const NodeId other : node_.others()) {
    // Who does not count keeps no leader that can commit nothing.
    if (Counts(other) &&
        node_.now - peers_[other.value()].heard_at < patience_) {
      heard.Insert(other);
    }
  }
  return node_.members().IsMajority(heard);
}

void Engine::SendAgain(Effects& effects) {
  for (const NodeId other : node_.others()) {
    Peer& peer = PeerOf(other);
    if (!peer.up || peer.match >= node_.log.last_index() || peer.way.sends() ||
        node_.now < peer.sent_at + peer.wait) {
      continue;
    }
    peer.wait = std::min(2 * peer.wait, node_.config.resend_interval_max);
    if (peer.is_known) {
      peer.is_known = false;
      peer.next = peer.match + 1;
    }
    SendOne(other, effects);
  }
}

// --- The others ---

void Engine::HandleAppend(NodeId from, const Message& message,
                          Effects& effects) {
  const auto append = ReadNumbers<Append>(message.digest);
  if (!HearLeader(from, append.term, effects) || append.index == 0) return;
  // A snapshot is about to void what stands here, and what came behind it.
  if (receiver_.IsActive() && node_.wal.snapshots().IsEnding()) return;
  const Index index = append.index;
  bool is_new = false;
  if (index >
      node_.log.commit_index()) {  // What is committed is the same everywhere.
    const Index before = index - 1;
    if (before > node_.log.last_index() ||
        node_.log.entries().TermAt(before) != append.previous_term) {
      return Differ(from, index, effects);
    }
    is_new = !node_.log.entries().Holds(index) ||
             node_.log.entries().TermAt(index) != append.entry_term;
    // The room that is left is for the snapshot. Writes come again. What else is
    // in the log is short, and reads may wait for it.
    const bool is_write = message.instance.seq != Seq(0);
    if (is_new && is_write && node_.wal.snapshots().IsMakingRoom()) {
      return LearnCommit(append.commit, effects);
    }
    if (is_new) {
      if (node_.log.entries().Holds(index)) {
        node_.log.Truncate(index - 1);
      }
      node_.log.Append({.term = append.entry_term,
                        .life = append.life,
                        .instance = message.instance,
                        .payload = message.payload},
                       node_.term(), effects);
    }
    node_.log.NoteLeaderHas(index, append.entry_term);
  }
  if (!is_new) Acknowledge(/*again=*/true, effects);
  LearnCommit(append.commit, effects);
}

void Engine::Differ(NodeId from, Index refused, Effects& effects) {
  Index from_here = std::min(node_.log.last_index() + 1, refused - 1);
  // Of a term that differs, all entries may.
  if (from_here <= node_.log.last_index()) {
    const Term term = node_.log.entries().TermAt(from_here);
    while (from_here > node_.log.commit_index() + 1 &&
           node_.log.entries().TermAt(from_here - 1) == term) {
      --from_here;
    }
  }
  node_.Send(NodeSet::Of(from),
             Differs{.disk = node_.hard.DurableDisk(),
                     .next = from_here,
                     .refused = refused},
             effects);
}

void Engine::Acknowledge(bool again, Effects& effects) {
  if (!node_.soft.leader.has_value() || node_.IsLeader()) return;
  Index index = std::min(node_.log.durable_index(), node_.log.matched_index());
  if (index <= acknowledged_ && !again) return;
  acknowledged_ = index;
  node_.Send(NodeSet::Of(*node_.soft.leader),
             Appended{.disk = node_.hard.DurableDisk(), .index = index},
             effects);
}

void Engine::LearnCommit(Index commit, Effects& effects) {
  if (node_.log.LearnCommit(commit)) {
    served_at_ = node_.now;
  }
  Deliver(effects);
}

void Engine::Deliver(Effects& effects) {
  const Index end =
      std::min(node_.log.commit_index(), node_.log.durable_index());
  if (node_.log.applied_index() >= end) return;
  while (node_.log.applied_index() < end) {
    const Entry& entry = node_.log.ApplyNext();
    if (entry.IsWrite())
      effects.delivered.push_back(DeliveryOf(node_.log.applied_index()));
    if (entry.instance.origin != node_.self()) continue;
    // Others take it for another machine than it was.
    if (entry.BringsMachine()) node_.proposals.Close();
    NoteOwn(&entry, effects);
  }

  FindReadable();
  Compact(node_.compactor.replicated_index());
}

void Engine::HandleHeartbeat(NodeId from, const Message& message,
                             Effects& effects) {
  const auto told = ReadNumbers<raft::Heartbeat>(message.digest);
  if (!HearLeader(from, told.term, effects)) return;
  const NodeSet uncounted(uint64_t{told.uncounted_high} << 32 |
                          told.uncounted_low);
  uncounted_ = uncounted.Without(from);
  is_leader_full_ = uncounted.Contains(from);
  // Where that entry is the leader's, all before it are.
  const Index index = told.commit;
  node_.log.NoteLeaderHas(index, told.commit_term);
  LearnCommit(index, effects);
  Compact(message.instance.seq.value());
  if (told.round == 0) return;
  node_.Send(NodeSet::Of(from),
             Heard{.disk = node_.hard.DurableDisk(),
                   .round = told.round,
                   .durable = node_.log.durable_index()},
             effects);
}

}  // namespace distdb::raft
