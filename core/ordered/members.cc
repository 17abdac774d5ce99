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

// Whatever it says as one that takes part waits for the record that it does.
bool Engine::TakesPart() const {
  return disk_.is_admitted() && configuration_.IsVoter() &&
         wal_.durable_views() >= disk_.admission_record();
}

bool Engine::Counts(NodeId node) const {
  if (configuration_.quorums().voters.Contains(node)) {
    return node == config_.self ? TakesPart() : !PeerOf(node).is_new;
  }
  // Once it has the list that names it.
  const Index has =
      node == config_.self ? log_.applied_index() : PeerOf(node).decided;
  return configuration_.members().All().Contains(node) &&
         has >= configuration_.first_view().place.index;
}

void Engine::AskWhoKnows(NodeSet to, Effects& effects) {
  own_disk_.ask_at = now_ + (disk_.is_lost() ? config_.resend_interval_max
                                             : config_.resend_interval);
  const bool waits = disk_.is_lost() && disk_.readmitted_at() != 0;
  Say(to, waits ? Know{Know::kWaits, disk_.generation()} : Know{}, effects);
}

void Engine::HandleKnow(NodeId from, const Know& know, Effects& effects) {
  if (!configuration_.quorums().voters.Contains(from)) return;
  Peer& peer = PeerOf(from);
  if (know.answer == Know::kAsks) {
    peer.is_new = true;
    // Behind what is checked, a leader may have forged any life.
    const Index checked = std::clamp(log_.verified_index(),
                                     log_.applied_index(), log_.last_index());
    const uint32_t life = log_.entries().SessionsAt(checked)[from.value()].life;
    const auto before = configuration_.members().lives.find(from);
    const bool is_known = peer.has_spoken ||
                          life > (before == configuration_.members().lives.end()
                                      ? 0
                                      : before->second);
    return Say(NodeSet::Of(from),
               is_known ? Know{Know::kIsKnown, life}
                        : Know{Know::kIsNew, configuration_.number()},
               effects);
  }
  if (know.answer == Know::kWaits) {
    // Who has started since does not know that the view was to end.
    const bool was_let_in =
        know.life > 1 &&
        know.life == log_.applied_sessions()[from.value()].disk;
    if (!was_let_in || now_ < peer.let_in_at + Pause(peer.waits)) return;
    peer.let_in_at = now_;
    ++peer.waits;
    over_ = views_.installed().view;
    return;
  }
  if (disk_.is_admitted() || disk_.readmitted_at() != 0) return;
  // That is of the members that the other one knows.
  if (know.answer == Know::kIsNew && know.life != configuration_.number())
    return;
  if (know.answer == Know::kIsNew) {
    own_disk_.new_to.Insert(from);
    const bool is_new =
        !disk_.is_lost() &&
        own_disk_.new_to.size() + 1 >=
            configuration_.quorums().nodes - configuration_.quorums().faults;
    if (is_new) Join(effects);
    return;
  }
  // A later answer may name the session that this process has asked for meanwhile.
  const bool is_first = !(own_disk_.known_by | own_disk_.new_to).Contains(from);
  if (is_first || know.life != proposals_.session()) {
    peer.knows_life = std::max(peer.knows_life, know.life);
  }
  own_disk_.new_to.Erase(from);
  own_disk_.known_by.Insert(from);
  // With another node down, neither kind of answer may ever be enough. Where the others decide
  // without this node, it does no harm to be let in.
  const bool is_undecided =
      (own_disk_.known_by | own_disk_.new_to).size() >=
          configuration_.quorums().nodes - configuration_.quorums().faults &&
      log_.applied_index() > 0 &&
      now_ >= proposals_.waiting_since() + 4 * config_.resend_interval_max;
  if (own_disk_.known_by.size() <= configuration_.quorums().faults &&
      !is_undecided)
    return;
  if (!disk_.is_lost()) own_disk_.ask_at = now_ + config_.resend_interval_max;
  const bool was_lost = disk_.is_lost();
  disk_.MarkLost();
  // Of the last session that somebody correct knows.
  std::vector<uint32_t> lives;
  for (const NodeId other : configuration_.OtherVoters())
    lives.push_back(PeerOf(other).knows_life);
  const uint32_t told =
      Largest(std::move(lives), configuration_.quorums().faults + 1);
  if (!was_lost || told >= proposals_.session()) {
    OpenAnew(std::max(proposals_.session(), told + 1));
  }
}

void Engine::LoseDisk(Effects& effects) {
  // What it has led, it does not lead again.
  views_.Fence();
  disk_.Revoke();

  own_disk_.known_by = own_disk_.new_to = NodeSet();
  wal_.AppendView(disk_.Recorded(),
                  effects);  // No restart forgets it.
  AskWhoKnows(configuration_.OtherVoters(), effects);
}

void Engine::Join(Effects& effects) {
  const uint32_t disk = disk_.is_lost()
                            ? disk_.generation()
                            : log_.AppliedSession(config_.self).disk;
  disk_.Admit(disk, wal_.AppendView(disk, effects));
  own_disk_.ask_at = kNever;
  wait_.since = now_;
  proposals_.RestartTimer(now_, 0);
}

void Engine::MaybeJoin(Effects& effects) {
  if (disk_.is_lost() && disk_.readmitted_at() != 0 &&
      views_.installed().place.index >= disk_.readmitted_at()) {
    Join(effects);
  }
}

void Engine::NoteNewDisk(const Entry& entry, Index index, Effects& effects) {
  const NodeId origin = entry.instance.origin;
  PeerOf(origin).let_in_at = now_;
  if (origin != config_.self) {
    // Where the view has changed since, nothing has to end.
    if (index > views_.installed().place.index) over_ = views_.installed().view;
    return;
  }
  if (disk_.is_lost() && entry.payload == Opening()) {
    disk_.NoteReadmission(log_.applied_sessions()[origin.value()].disk, index);
    MaybeJoin(effects);  // The next view may have begun before this was known.
  } else if (disk_.is_admitted() &&
             log_.applied_sessions()[origin.value()].disk >
                 disk_.generation()) {
    LoseDisk(effects);
  }
}

bool Engine::IsTooSoon(const Entry& entry) const {
  const NodeId origin = entry.instance.origin;
  const uint32_t disk = log_.entries().SessionOf(origin).disk;
  return entry.LetsInDisk() && disk >= 2 &&
         now_ < PeerOf(origin).let_in_at + Pause(disk - 2);
}

}  // namespace distdb::ordered
