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
// is stable (shelf.h).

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

// A node is asked so often for a piece.
constexpr int kTries = 4;
constexpr uint32_t kDoubledMax = 6;
constexpr uint64_t kMorePieces = 8;

}  // namespace

// --- Who has it ---

void Engine::SayVouches(NodeSet to, Effects& effects) {
  std::deque<Snapshot> snapshots = shelf_.all();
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
  for (const Snapshot& snapshot : snapshots) {
    node_.Send(to,
               Vouch{.index = snapshot.index, .pieces = snapshot.runs.size()},
               effects, std::string(snapshot.state.bytes()));
  }
}

void Engine::FindStable(Effects& effects) {
  for (const Snapshot& snapshot : shelf_.all()) {
    const Vouched own{snapshot.index, 0, snapshot.state};
    const int same = WhoVouches(own, /*has_pieces=*/false).size() +
                     node_.configuration.IsVoter();
    if (same > 2 * node_.quorums().faults) shelf_.SetStable(snapshot.index);
    for (const Peer& peer : peers_) {
      for (const Vouched& other : peer.states) {
        const bool contradicts =
            other.index == own.index && other.state != own.state;
        if (contradicts && WhoVouches(other, /*has_pieces=*/false).size() >
                               node_.configuration.Attesters().faults) {
          return LoseState(effects);
        }
      }
    }
  }
  shelf_.Clean(node_.now, 4 * node_.config.resend_interval_max);
}

// Somebody correct has another state: a bit has flipped here, in memory or on the way to the
// disk. What this node holds is worth nothing, and reads wait until it has the state of others.
void Engine::LoseState(Effects& effects) {
  if (node_.wal.snapshots().is_under_way() && !node_.wal.snapshots().IsEnding())
    node_.wal.snapshots().GiveUp();
  writing_ = {};

  shelf_ = Shelf();
  normal_case_.Reset();
  draft_.reset();
  vouched_.clear();
  fetch_.reset();
  intake_.reset();
  node_.configuration.DropPending();

  // The log may come from its beginning.
  effects.restored = {
      .after = node_.log.applied_index(), .position = 0, .entries = {}};
  node_.log.Reset();

  readmission_.Revoke(effects);
}

void Engine::HandleLoaded(const Record& record, Effects& effects) {
  const std::optional<Shelf::Served> served = shelf_.Take(record.token);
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
    PeerOf(from).forgotten = vouch.index;
    return;
  }
  std::deque<Vouched>& states = PeerOf(from).states;
  std::erase_if(states,
                [&](const Vouched& each) { return each.index == vouch.index; });
  const bool is_first = !IsStateTold();
  if (states.size() == Shelf::kMax) states.pop_front();
  states.push_back({vouch.index, vouch.pieces, message.payload});
  FindStable(effects);
  if (vouch.index <= node_.log.commit_index()) return;
  // Others may have the same.
  if (is_first) node_.Send(node_.others().Without(from), Get(), effects);
  MaybeTakeState(effects);
}

bool Engine::IsStateTold() const {
  const auto tells = [this](NodeId other) {
    const std::deque<Vouched>& states = PeerOf(other).states;
    return std::any_of(states.begin(), states.end(),
                       [this](const Vouched& each) {
                         return each.index > node_.log.commit_index();
                       });
  };
  return !node_.others().Where(tells).empty();
}

NodeSet Engine::WhoVouches(const Vouched& state, bool has_pieces) const {
  NodeSet nodes;
  for (const NodeId other :
       node_.configuration.Attesters().voters.Without(node_.self())) {
    for (const Vouched& each : PeerOf(other).states) {
      const bool is_same =
          each.index == state.index && each.state == state.state;
      if (is_same && (each.pieces > 0 || !has_pieces)) nodes.Insert(other);
    }
  }
  return nodes;
}

const Vouched* Engine::FindState() const {
  const Vouched* best = nullptr;
  for (const Peer& peer : peers_) {
    for (const Vouched& each : peer.states) {
      if (each.index <= node_.log.commit_index() || each.pieces == 0 ||
          (best != nullptr && each.index <= best->index) ||
          WhoVouches(each, /*has_pieces=*/false).size() <=
              node_.configuration.Attesters().faults) {
        continue;
      }
      best = &each;
    }
  }
  return best;
}

void Engine::MaybeTakeState(Effects& effects) {
  if (intake_.has_value()) return;
  const Vouched* const best = FindState();
  if (best == nullptr) return;
  const std::optional<State> state =
      ReadState(best->state.bytes(), node_.config.nodes);
  // Somebody correct has said it.
  if (!state.has_value() || state->place.index != best->index) return;
  // Whose log that was, only those know who were there.
  if (!state->members.has_value() && node_.votes.IsConfigurationStale()) {
    return;
  }
  if (state->place.index <= node_.log.last_index() &&
      node_.log.Has(state->place)) {
    node_.log.Commit(state->place.index);  // It only did not know that.
    return;
  }
  intake_ = {.told = *best, .state = *state};
  TakeFromNext(effects);
}

void Engine::TakeFromNext(Effects& effects) {
  Intake& intake = *intake_;
  intake.runs.clear();
  intake.ahead.clear();
  intake.tries = 0;
  // A liar may say that it has more of them than ever come. So the fewest are asked for first.
  std::optional<std::pair<uint64_t, NodeId>> next;
  std::vector<uint64_t> counts;
  for (const NodeId node : WhoVouches(intake.told, /*has_pieces=*/true)) {
    for (const Vouched& each : PeerOf(node).states) {
      if (each.index != intake.told.index) continue;
      counts.push_back(each.pieces);
      if (intake.tried.Contains(node) || !node_.peers.IsUp(node)) continue;
      if (!next.has_value() || each.pieces < next->first) {
        next = {each.pieces, node};
      }
    }
  }
  // Nor does it take many more than somebody correct has: all stay in memory.
  const uint64_t usual =
      Largest(std::move(counts), node_.configuration.Attesters().faults + 1);
  if (next.has_value() && next->first / kMorePieces <= usual + kMorePieces) {
    std::tie(intake.pieces, intake.from) = *next;
    intake.tried.Insert(intake.from);
    return AskForPieces(effects);
  }
  intake_.reset();
  if (next.has_value()) return;  // More may vouch for that number.
  // Those that have it may have later ones by now.
  for (Peer& peer : peers_) {
    peer.states.clear();
    peer.forgotten =
        0;  // Without its checkpoints, that would suggest a lost disk.
  }
  node_.Send(node_.others(), Get(), effects);
}

void Engine::AskForPieces(Effects& effects) {
  Intake& intake = *intake_;
  intake.asked_at = node_.now;
  intake.asked = intake.runs.size();
  const uint64_t count =
      std::min<uint64_t>(Shelf::kPiecesMax, intake.pieces - intake.asked);
  node_.Send(NodeSet::Of(intake.from),
             Get{.index = intake.told.index,
                 .piece = intake.asked,
                 .count = static_cast<uint32_t>(count)},
             effects);
  intake.asked += count;
}

void Engine::HandlePiece(NodeId from, const Message& message,
                         Effects& effects) {
  const auto piece = ReadNumbers<Piece>(message.digest);
  if (!intake_.has_value() || intake_->from != from || intake_->is_true ||
      intake_->told.index != piece.index) {
    return;
  }
  Intake& intake = *intake_;
  std::vector<Payload>& runs = intake.runs;
  if (piece.piece < runs.size() || piece.piece >= intake.asked) return;
  // The disk there may read one sooner than an earlier one.
  if (!intake.ahead.emplace(piece.piece, message.payload).second) return;
  intake.asked_at = node_.now;
  intake.tries = 0;
  while (!intake.ahead.empty() && intake.ahead.begin()->first == runs.size()) {
    runs.push_back(std::move(intake.ahead.begin()->second));
    intake.ahead.erase(intake.ahead.begin());
  }
  if (runs.size() < intake.pieces) {
    if (runs.size() == intake.asked) AskForPieces(effects);
    return;
  }
  StateSum sum(node_.config.digester);
  const bool is_whole = std::all_of(
      runs.begin(), runs.end(),
      [&](const Payload& run) { return sum.Add(run.bytes()).ok(); });
  intake.is_true = is_whole && sum.Finish() == intake.state.sum;
  if (!intake.is_true) return TakeFromNext(effects);
  WriteIntake(effects);
}

void Engine::GoOnWithIntake(Effects& effects) {
  Intake& intake = *intake_;

  const bool is_on_its_way = node_.peers.WayTo(intake.from).brings() &&
                             node_.now < intake.asked_at + kOnItsWayMax;
  if (intake.is_true || is_on_its_way ||
      node_.now < intake.asked_at + 2 * node_.RetryInterval()) {
    return;
  }
  if (++intake.tries > kTries || !node_.peers.IsUp(intake.from))
    return TakeFromNext(effects);
  AskForPieces(effects);
}

bool Engine::IsWritingIntake() const {
  return intake_.has_value() && intake_->has_begun;
}

void Engine::WriteIntake(Effects& effects) {
  if (intake_.has_value() && !intake_->has_begun &&
      intake_->told.index <= node_.log.commit_index()) {
    intake_.reset();  // The entries have come.
  }
  if (!intake_.has_value() || !intake_->is_true) return;
  Intake& intake = *intake_;
  if (!intake.has_begun) {
    // An own one would be of an old state.
    if (node_.wal.snapshots().is_under_way() &&
        !node_.wal.snapshots().IsEnding()) {
      node_.wal.snapshots().GiveUp();
    }
    if (!node_.wal.snapshots().MayBegin()) return;
    intake.has_begun = true;
    return BeginSnapshot(intake.state, effects);
  }
  if (!node_.wal.snapshots().WantsEntries() ||
      intake.written == intake.runs.size()) {
    return;
  }
  const Payload& run = intake.runs[intake.written++];
  writing_.state = intake.told.state;
  node_.wal.snapshots().AppendEntries(run, intake.written == intake.runs.size(),
                                      effects, writing_.state);
}

void Engine::Install(Effects& effects) {
  Intake intake = *std::exchange(intake_, std::nullopt);
  const Place& place = intake.state.place;
  const std::optional<Members> members = intake.state.members;
  if (place.index <= node_.log.applied_index()) {
    // The log has got there by itself in the meantime. But the disk has forgotten it.
    node_.log.Compact(std::max(node_.log.entries().base(), place.index));
    return;
  }
  effects.restored = {.after = node_.log.applied_index(),
                      .position = place.index,
                      .entries = std::move(intake.runs)};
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

  fetch_.reset();
  draft_.reset();
  if (has_later_members) {
    node_.configuration.Adopt(*members, intake.state.listed);
    BeginMembers(effects);
  }
  // It was lost when it drew this life (proposer_.RenewSession).
  readmission_.NoteCheckpointInstalled(effects);
  proposer_.NoteApplied(nullptr);
  FindReadable();
}

}  // namespace distdb::ordered
