// How a node that lacks entries which are gone gets the state instead.
//
//   the node                                       others
//   ASK ───────────────────────────────────────►   "what you want is gone"
//   f + 1 that say the same   ◄───────── VOUCH ──   "the state after entry k has this sum"
//   GET ──► one of them  ──── PIECE, PIECE … ──►   its snapshot, read back from its log
//   the sum is right: its own log: BEGIN(k) … END(k). The state takes the place of what it had
//
// Nodes begin their snapshots at the same places of the log (retention.cc), and tell each other
// what these are of. One of f + 1 is correct: then it does not matter who sends the pieces. If
// their sum is wrong, the next one is asked.
//
// A snapshot is *stable* here once 2f + 1 nodes, this one among them, vouch for the same. Then
// f + 1 correct ones have it, and may forget the entries before it. They keep it until a later one
// is stable (checkpoint_store.h).

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "core/largest.h"
#include "core/ordered/engine.h"
#include "core/ordered/state_sum.h"

namespace distdb::ordered {
namespace {

constexpr uint32_t kDoubledMax = 6;

}  // namespace

// --- Who has it ---

void Engine::SayVouches(NodeSet to, Effects& effects) {
  std::deque<Checkpoint> snapshots = shelf_.all();
  // Its disk may have been full when the members changed. And where all have snapshots of other
  // places, nobody can believe one: soon they have some of the same, if nobody writes.
  const Duration long_time = 4 * node_.config.resend_interval_max;
  const bool is_first =
      node_.now >= std::exchange(lists_.wanted_at, node_.now) + long_time;
  if (is_first) lists_.state_at = node_.now;
  const Index last = snapshots.empty() ? 0 : snapshots.back().index;
  const bool lacks_members =
      last < node_.configuration.first_view().place.index;
  // A liar may ask for ever.
  const Duration wait = long_time << std::min(lists_.states, kDoubledMax);
  const bool is_time =
      last < node_.log.applied_index() && node_.now >= lists_.state_at + wait;
  if (is_time) ++lists_.states;
  if (lacks_members || is_time) {
    lists_.state_at = node_.now;
    at_mark_ = MayBeginSnapshot(/*soon=*/true);
  }
  // An old state may have members who are gone: who takes that one finds nobody.
  if (node_.configuration.number() > 0)
    std::reverse(snapshots.begin(), snapshots.end());
  for (const Checkpoint& snapshot : snapshots) {
    node_.Send(to,
               Vouch{.index = snapshot.index, .pieces = snapshot.runs.size()},
               effects, std::string(snapshot.state.bytes()));
  }
}

void Engine::FindStable(Effects& effects) {
  for (const Checkpoint& snapshot : shelf_.all()) {
    const int same =
        attestations_.AttestersOf(snapshot.index, snapshot.state).size() +
        node_.configuration.IsVoter();
    if (same > 2 * node_.quorums().faults) shelf_.SetStable(snapshot.index);
    if (attestations_.Contradict(snapshot.index, snapshot.state))
      return LoseState(effects);
  }
  shelf_.Clean(node_.now, 4 * node_.config.resend_interval_max);
}

// Somebody correct has another state: a bit has flipped here, in memory or on the way to the
// disk. What this node holds is worth nothing, and reads wait until it has the state of others.
void Engine::LoseState(Effects& effects) {
  if (node_.wal.snapshots().is_under_way() && !node_.wal.snapshots().IsEnding())
    node_.wal.snapshots().GiveUp();
  writing_ = {};

  shelf_ = CheckpointStore();
  normal_case_.Reset();
  fetcher_.Clear();
  transfer_.Cancel();
  node_.configuration.DropPending();

  // The log may come from its beginning.
  effects.restored = {
      .after = node_.log.applied_index(), .position = 0, .entries = {}};
  node_.log.Reset();

  readmission_.Revoke(effects);
}

void Engine::HandleLoaded(const Record& record, Effects& effects) {
  const std::optional<CheckpointStore::Served> served =
      shelf_.Take(record.token);
  if (!served.has_value()) return;
  effects.send.push_back(
      {served->to, Tell(served->piece, Self(), record.payload)});
}

void Engine::HandleLoadFailed(Token token, Effects& effects) {
  if (token != Token(0) && !shelf_.NoteUnread(token)) return;
  node_.wal.snapshots().Want();  // Another one takes its place.
  MaybeBeginSnapshot(effects);
}

// --- Who lacks it ---

void Engine::HandleVouch(NodeId from, const Message& message,
                         Effects& effects) {
  const auto vouch = ReadNumbers<Vouch>(message.digest);
  if (message.payload.size() == 0) {
    attestations_.NoteCompacted(from, vouch.index);
    return;
  }
  const bool is_first =
      attestations_.Add(from, {vouch.index, vouch.pieces, message.payload});
  FindStable(effects);
  if (vouch.index <= node_.log.commit_index()) return;
  // Others may have the same.
  if (is_first) node_.Send(node_.others().Without(from), Get(), effects);
  node_.log.Commit(transfer_.MaybeStart(effects));
}

void Engine::WriteIntake(Effects& effects) {
  transfer_.CancelIfObsolete();
  if (!transfer_.IsVerified()) return;
  const auto& intake = transfer_.download();
  if (!transfer_.IsWriting()) {
    // An own one would be of an old state.
    if (node_.wal.snapshots().is_under_way() &&
        !node_.wal.snapshots().IsEnding()) {
      node_.wal.snapshots().GiveUp();
    }
    if (!node_.wal.snapshots().MayBegin()) return;
    transfer_.StartWriting();
    pieces_written_ = 0;
    return BeginSnapshot(intake.state, effects);
  }
  if (!node_.wal.snapshots().WantsEntries() ||
      pieces_written_ == intake.pieces.size()) {
    return;
  }
  const Payload& run = intake.pieces[pieces_written_++];
  writing_.state = intake.attestation.state;
  node_.wal.snapshots().AppendEntries(
      run, pieces_written_ == intake.pieces.size(), effects, writing_.state);
}

void Engine::Install(Effects& effects) {
  auto intake = transfer_.Finish();
  const Place& place = intake.state.place;
  const std::optional<Members> members = intake.state.members;
  if (place.index <= node_.log.applied_index()) {
    // The log has got there by itself in the meantime. But the disk has forgotten it.
    node_.log.Compact(std::max(node_.log.entries().base(), place.index));
    return;
  }
  effects.restored = {.after = node_.log.applied_index(),
                      .position = place.index,
                      .entries = std::move(intake.pieces)};
  if (!node_.log.Has(place)) {
    // It was lied to, or has led a view that is over.
    normal_case_.YieldToCheckpoint(place.index, effects);
  }
  const bool has_later_members =
      members.has_value() && members->number > node_.configuration.number();
  for (size_t node = 0; has_later_members && node < peers_.size(); ++node) {
    const bool is_same = intake.state.sessions[node].disk ==
                         node_.log.applied_sessions()[node].disk;
    if (!is_same && node != node_.self().value())
      ForgetPeer(NodeId(static_cast<uint32_t>(node)));
  }
  node_.log.Install(intake.state);

  fetcher_.Cancel();
  if (has_later_members) {
    node_.configuration.Adopt(*members, intake.state.listed);
    BeginMembers(effects);
  }
  // It was lost when it drew this life (proposer_.RenewSession).
  readmission_.NoteCheckpointInstalled(effects);
  proposer_.NoteApplied(nullptr);
  FindReadable();
}

void Engine::HandleAsk(NodeId from, const Message& message, Effects& effects) {
  const auto ask = ReadNumbers<Ask>(message.digest);
  if (ask.index == 0) {
    if (ask.view >= node_.installed_view()) return;
    Beginning told = node_.views.installed();
    if (ListOf(ask.view) < node_.configuration.number()) {
      // First it is to know who the next ones are.
      const auto next =
          node_.configuration.history().find(ListOf(ask.view) + 1);
      if (next == node_.configuration.history().end()) {
        return SayVouches(NodeSet::Of(from), effects);
      }
      told = next->second;
    }
    std::string payload;
    AppendBeginning(payload, told);
    return node_.Send(NodeSet::Of(from), Begun{told.view, told.place.index},
                      effects, std::move(payload));
  }
  if (ask.after < node_.log.entries().base()) {
    node_.Send(NodeSet::Of(from), Vouch{.index = node_.log.entries().base()},
               effects);
    SayVouches(NodeSet::Of(from), effects);
  }
  ByteReader reader(message.payload.bytes());
  const Place place{ask.index, ReadDigest(reader)};
  if (!reader.ok() || !fetcher_.Holds(place)) return;
  const Draft* const draft = fetcher_.DraftOf(place);
  // Who has all that it names gets the rest from its leader, as the others have got it.
  const bool goes_on =
      ask.after == ask.index && ask.after >= node_.log.entries().base() &&
      node_.IsLeading() && ask.view == node_.view() && draft == nullptr;
  const Index last = goes_on ? node_.log.last_index() : place.index;
  const Index fork = draft != nullptr ? draft->fork.index : last;
  size_t bytes = 0;
  // What is forgotten here was on the disks of all.
  const Index after =
      std::min(std::max(ask.after, node_.log.entries().base()), place.index);
  for (Index index = after + 1; index <= last && bytes < kFetchBytes; ++index) {
    const Entry& entry = index <= fork ? node_.log.entries().At(index)
                                       : draft->items[index - fork - 1].entry;
    bytes += entry.payload.size();
    effects.send.push_back(
        {NodeSet::Of(from),
         Tell(ordered::Order{.view = ask.view,
                             .life = entry.life,
                             .index = index,
                             .asked = goes_on ? 0 : ask.number},
              entry.instance, entry.payload)});
  }
  // With its leader's word it can be accepted.
  if (ask.view != node_.installed_view() ||
      !node_.log.accepted_head().place.index)
    return;
  node_.Send(
      NodeSet::Of(from),
      Seal{node_.installed_view(), node_.log.accepted_head().place.index},
      effects, WriteSigned(node_.log.accepted_head()));
}

}  // namespace distdb::ordered
