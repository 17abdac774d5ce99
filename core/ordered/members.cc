// Who takes part: a node whose disk is new may have had another one.
//
// What a node said stands on its disk. One that starts with an empty folder may have accepted
// what others count on. So it asks all whether they know it, and says nothing else.
//
//   n − f do not, itself among them   It is new, and takes part.
//   f + 1 do                          It has lost its disk, and asks to be let in.
//   n − f answer, and neither holds   After a long time it does the same.
//
// It is let in by an entry of the log that opens its session, and which the others decide without
// it. There they begin a snapshot, from which the node takes the state. And that entry ends the
// view. From the next one on the node takes part again, and STATEs of its earlier disk count no
// more (choice.h). Until then it is one of the f that may fail.
//
// Each further disk of a node has to wait twice as long as the last one, as an entry that lets one
// in costs all others a view.
//
// The same goes for one that starts from an old copy of its folder. It finds in the log that
// another disk was let in since. Or it lacks what nobody has any more, as it had told to have it.
//
// spec/Ordered.tla has this as `Losers`.

#include <algorithm>
#include <utility>
#include <vector>

#include "core/largest.h"
#include "core/ordered/engine.h"

namespace distdb::ordered {
namespace {

// A liar could end one view after the other by its new disks.
Duration Pause(uint32_t earlier) {
  constexpr uint32_t kDoubledMax = 12;
  return kSecond << std::min(earlier, kDoubledMax);
}

}  // namespace

bool Engine::Counts(NodeId node) const {
  if (node_.quorums().voters.Contains(node)) {
    return node == node_.self() ? node_.CanVote() : !PeerOf(node).is_new;
  }
  // Once it has the list that names it.
  const Index has = node == node_.self() ? node_.log.applied_index()
                                         : node_.peers.CommitIndexOf(node);
  return node_.configuration.members().All().Contains(node) &&
         has >= node_.configuration.first_view().place.index;
}

void Engine::AskWhoKnows(NodeSet to, Effects& effects) {
  own_disk_.ask_at =
      node_.now + (node_.disk.is_lost() ? node_.config.resend_interval_max
                                        : node_.config.resend_interval);
  const bool waits = node_.disk.is_lost() && node_.disk.readmitted_at() != 0;
  node_.Send(to, waits ? Know{Know::kWaits, node_.disk.generation()} : Know{},
             effects);
}

void Engine::HandleKnow(NodeId from, const Know& know, Effects& effects) {
  if (!node_.quorums().voters.Contains(from)) return;
  Peer& peer = PeerOf(from);
  if (know.answer == Know::kAsks) {
    peer.is_new = true;
    // Behind what is checked, a leader may have forged any life.
    const Index checked =
        std::clamp(node_.log.verified_index(), node_.log.applied_index(),
                   node_.log.last_index());
    const uint32_t life =
        node_.log.entries().SessionsAt(checked)[from.value()].life;
    const auto before = node_.configuration.members().lives.find(from);
    const bool is_known =
        peer.has_spoken ||
        life > (before == node_.configuration.members().lives.end()
                    ? 0
                    : before->second);
    return node_.Send(NodeSet::Of(from),
                      is_known
                          ? Know{Know::kIsKnown, life}
                          : Know{Know::kIsNew, node_.configuration.number()},
                      effects);
  }
  if (know.answer == Know::kWaits) {
    // Who has started since does not know that the view was to end.
    const bool was_let_in =
        know.life > 1 &&
        know.life == node_.log.applied_sessions()[from.value()].disk;
    if (!was_let_in || node_.now < peer.let_in_at + Pause(peer.waits)) return;
    peer.let_in_at = node_.now;
    ++peer.waits;
    monitor_.EndView(node_.installed_view());
    return;
  }
  if (node_.disk.is_admitted() || node_.disk.readmitted_at() != 0) return;
  // That is of the members that the other one knows.
  if (know.answer == Know::kIsNew && know.life != node_.configuration.number())
    return;
  if (know.answer == Know::kIsNew) {
    own_disk_.new_to.Insert(from);
    const bool is_new = !node_.disk.is_lost() &&
                        own_disk_.new_to.size() + 1 >=
                            node_.quorums().nodes - node_.quorums().faults;
    if (is_new) Join(effects);
    return;
  }
  // A later answer may name the session that this process has asked for meanwhile.
  const bool is_first = !(own_disk_.known_by | own_disk_.new_to).Contains(from);
  if (is_first || know.life != node_.proposals.session()) {
    peer.knows_life = std::max(peer.knows_life, know.life);
  }
  own_disk_.new_to.Erase(from);
  own_disk_.known_by.Insert(from);
  // With another node down, neither kind of answer may ever be enough. Where the others decide
  // without this node, it does no harm to be let in.
  const bool is_undecided =
      (own_disk_.known_by | own_disk_.new_to).size() >=
          node_.quorums().nodes - node_.quorums().faults &&
      node_.log.applied_index() > 0 &&
      node_.now >= node_.proposals.waiting_since() +
                       4 * node_.config.resend_interval_max;
  if (own_disk_.known_by.size() <= node_.quorums().faults && !is_undecided)
    return;
  if (!node_.disk.is_lost())
    own_disk_.ask_at = node_.now + node_.config.resend_interval_max;
  const bool was_lost = node_.disk.is_lost();
  node_.disk.MarkLost();
  // Of the last session that somebody correct knows.
  std::vector<uint32_t> lives;
  for (const NodeId other : node_.OtherVoters())
    lives.push_back(PeerOf(other).knows_life);
  const uint32_t told = Largest(std::move(lives), node_.quorums().faults + 1);
  if (!was_lost || told >= node_.proposals.session()) {
    proposer_.RenewSession(std::max(node_.proposals.session(), told + 1));
  }
}

void Engine::LoseDisk(Effects& effects) {
  // What it has led, it does not lead again.
  node_.views.Fence();
  node_.disk.Revoke();

  own_disk_.known_by = own_disk_.new_to = NodeSet();
  node_.wal.AppendView(node_.disk.Recorded(),
                       effects);  // No restart forgets it.
  AskWhoKnows(node_.OtherVoters(), effects);
}

void Engine::Join(Effects& effects) {
  const uint32_t disk = node_.disk.is_lost()
                            ? node_.disk.generation()
                            : node_.log.AppliedSession(node_.self()).disk;
  node_.disk.Admit(disk, node_.wal.AppendView(disk, effects));
  own_disk_.ask_at = kNever;
  monitor_.RestartTimer();
  node_.proposals.RestartTimer(node_.now, 0);
}

void Engine::MaybeJoin(Effects& effects) {
  if (node_.disk.is_lost() && node_.disk.readmitted_at() != 0 &&
      node_.views.installed().place.index >= node_.disk.readmitted_at()) {
    Join(effects);
  }
}

void Engine::NoteNewDisk(const Entry& entry, Index index, Effects& effects) {
  const NodeId origin = entry.instance.origin;
  PeerOf(origin).let_in_at = node_.now;
  if (origin != node_.self()) {
    // Where the view has changed since, nothing has to end.
    if (index > node_.views.installed().place.index)
      monitor_.EndView(node_.installed_view());
    return;
  }
  if (node_.disk.is_lost() && entry.payload == proposer_.Opening()) {
    node_.disk.NoteReadmission(
        node_.log.applied_sessions()[origin.value()].disk, index);
    MaybeJoin(effects);  // The next view may have begun before this was known.
  } else if (node_.disk.is_admitted() &&
             node_.log.applied_sessions()[origin.value()].disk >
                 node_.disk.generation()) {
    LoseDisk(effects);
  }
}

bool Engine::IsTooSoon(const Entry& entry) const {
  const NodeId origin = entry.instance.origin;
  const uint32_t disk = node_.log.entries().SessionOf(origin).disk;
  return entry.LetsInDisk() && disk >= 2 &&
         node_.now < PeerOf(origin).let_in_at + Pause(disk - 2);
}

}  // namespace distdb::ordered
