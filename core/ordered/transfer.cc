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
  const Duration long_time = 4 * config_.resend_interval_max;
  const bool is_first =
      now_ >= std::exchange(lists_.wanted_at, now_) + long_time;
  if (is_first) lists_.state_at = now_;
  const Index last = snapshots.empty() ? 0 : snapshots.back().index;
  const bool lacks_members = last < configuration_.first_view().place.index;
  // A liar may ask for ever.
  const Duration wait = long_time << std::min(lists_.states, kDoubledMax);
  const bool is_time =
      last < log_.applied_index() && now_ >= lists_.state_at + wait;
  if (is_time) ++lists_.states;
  if (lacks_members || is_time) {
    lists_.state_at = now_;
    at_mark_ = MayBeginSnapshot(/*soon=*/true);
  }
  // An old state may have members who are gone: who takes that one finds nobody.
  if (configuration_.number() > 0)
    std::reverse(snapshots.begin(), snapshots.end());
  for (const Snapshot& snapshot : snapshots) {
    Say(to, Vouch{.index = snapshot.index, .pieces = snapshot.runs.size()},
        effects, std::string(snapshot.state.bytes()));
  }
}

void Engine::FindStable(Effects& effects) {
  for (const Snapshot& snapshot : shelf_.all()) {
    const Vouched own{snapshot.index, 0, snapshot.state};
    const int same =
        WhoVouches(own, /*has_pieces=*/false).size() + configuration_.IsVoter();
    if (same > 2 * configuration_.quorums().faults)
      shelf_.SetStable(snapshot.index);
    for (const Peer& peer : peers_) {
      for (const Vouched& other : peer.states) {
        const bool contradicts =
            other.index == own.index && other.state != own.state;
        if (contradicts && WhoVouches(other, /*has_pieces=*/false).size() >
                               configuration_.Attesters().faults) {
          return LoseState(effects);
        }
      }
    }
  }
  shelf_.Clean(now_, 4 * config_.resend_interval_max);
}

// Somebody correct has another state: a bit has flipped here, in memory or on the way to the
// disk. What this node holds is worth nothing, and reads wait until it has the state of others.
void Engine::LoseState(Effects& effects) {
  if (wal_.snapshots().is_under_way() && !wal_.snapshots().IsEnding())
    wal_.snapshots().GiveUp();
  writing_ = {};

  shelf_ = Shelf();
  seals_.clear();
  draft_.reset();
  vouched_.clear();
  fetch_.reset();
  intake_.reset();
  configuration_.DropPending();
  votes_.DropVotes();

  // The log may come from its beginning.
  effects.restored = {
      .after = log_.applied_index(), .position = 0, .entries = {}};
  log_.Reset();
  sealed_ = 0;
  LoseDisk(effects);
}

void Engine::HandleLoaded(const Record& record, Effects& effects) {
  const std::optional<Shelf::Served> served = shelf_.Take(record.token);
  if (!served.has_value()) return;
  effects.send.push_back(
      {served->to, Tell(served->piece, Self(), record.payload)});
}

void Engine::HandleLoadFailed(Token token, Effects& effects) {
  if (token != Token(0) && !shelf_.NoteUnread(token)) return;
  wal_.snapshots().Want();  // Another one takes its place.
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
  if (vouch.index <= log_.commit_index()) return;
  // Others may have the same.
  if (is_first) Say(configuration_.others().Without(from), Get(), effects);
  MaybeTakeState(effects);
}

bool Engine::IsStateTold() const {
  const auto tells = [this](NodeId other) {
    const std::deque<Vouched>& states = PeerOf(other).states;
    return std::any_of(states.begin(), states.end(),
                       [this](const Vouched& each) {
                         return each.index > log_.commit_index();
                       });
  };
  return !configuration_.others().Where(tells).empty();
}

NodeSet Engine::WhoVouches(const Vouched& state, bool has_pieces) const {
  NodeSet nodes;
  for (const NodeId other :
       configuration_.Attesters().voters.Without(config_.self)) {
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
      if (each.index <= log_.commit_index() || each.pieces == 0 ||
          (best != nullptr && each.index <= best->index) ||
          WhoVouches(each, /*has_pieces=*/false).size() <=
              configuration_.Attesters().faults) {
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
      ReadState(best->state.bytes(), config_.nodes);
  // Somebody correct has said it.
  if (!state.has_value() || state->place.index != best->index) return;
  // Whose log that was, only those know who were there.
  if (!state->members.has_value() && votes_.IsConfigurationStale()) {
    return;
  }
  if (state->place.index <= log_.last_index() && log_.Has(state->place)) {
    log_.Commit(state->place.index);  // It only did not know that.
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
      if (intake.tried.Contains(node) || !PeerOf(node).up) continue;
      if (!next.has_value() || each.pieces < next->first) {
        next = {each.pieces, node};
      }
    }
  }
  // Nor does it take many more than somebody correct has: all stay in memory.
  const uint64_t usual =
      Largest(std::move(counts), configuration_.Attesters().faults + 1);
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
  Say(configuration_.others(), Get(), effects);
}

void Engine::AskForPieces(Effects& effects) {
  Intake& intake = *intake_;
  intake.asked_at = now_;
  intake.asked = intake.runs.size();
  const uint64_t count =
      std::min<uint64_t>(Shelf::kPiecesMax, intake.pieces - intake.asked);
  Say(NodeSet::Of(intake.from),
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
  intake.asked_at = now_;
  intake.tries = 0;
  while (!intake.ahead.empty() && intake.ahead.begin()->first == runs.size()) {
    runs.push_back(std::move(intake.ahead.begin()->second));
    intake.ahead.erase(intake.ahead.begin());
  }
  if (runs.size() < intake.pieces) {
    if (runs.size() == intake.asked) AskForPieces(effects);
    return;
  }
  StateSum sum(config_.digester);
  const bool is_whole = std::all_of(
      runs.begin(), runs.end(),
      [&](const Payload& run) { return sum.Add(run.bytes()).ok(); });
  intake.is_true = is_whole && sum.Finish() == intake.state.sum;
  if (!intake.is_true) return TakeFromNext(effects);
  WriteIntake(effects);
}

void Engine::GoOnWithIntake(Effects& effects) {
  Intake& intake = *intake_;
  const Peer& from = PeerOf(intake.from);
  const bool is_on_its_way =
      from.way.brings() && now_ < intake.asked_at + kOnItsWayMax;
  if (intake.is_true || is_on_its_way ||
      now_ < intake.asked_at + 2 * OwnInterval()) {
    return;
  }
  if (++intake.tries > kTries || !from.up) return TakeFromNext(effects);
  AskForPieces(effects);
}

bool Engine::IsWritingIntake() const {
  return intake_.has_value() && intake_->has_begun;
}

void Engine::WriteIntake(Effects& effects) {
  if (intake_.has_value() && !intake_->has_begun &&
      intake_->told.index <= log_.commit_index()) {
    intake_.reset();  // The entries have come.
  }
  if (!intake_.has_value() || !intake_->is_true) return;
  Intake& intake = *intake_;
  if (!intake.has_begun) {
    // An own one would be of an old state.
    if (wal_.snapshots().is_under_way() && !wal_.snapshots().IsEnding()) {
      wal_.snapshots().GiveUp();
    }
    if (!wal_.snapshots().MayBegin()) return;
    intake.has_begun = true;
    return BeginSnapshot(intake.state, effects);
  }
  if (!wal_.snapshots().WantsEntries() ||
      intake.written == intake.runs.size()) {
    return;
  }
  const Payload& run = intake.runs[intake.written++];
  writing_.state = intake.told.state;
  wal_.snapshots().AppendEntries(run, intake.written == intake.runs.size(),
                                 effects, writing_.state);
}

void Engine::Install(Effects& effects) {
  Intake intake = *std::exchange(intake_, std::nullopt);
  const Place& place = intake.state.place;
  const std::optional<Members> members = intake.state.members;
  if (place.index <= log_.applied_index()) {
    // The log has got there by itself in the meantime. But the disk has forgotten it.
    log_.Compact(std::max(log_.entries().base(), place.index));
    return;
  }
  effects.restored = {.after = log_.applied_index(),
                      .position = place.index,
                      .entries = std::move(intake.runs)};
  if (!log_.Has(place)) {
    // It was lied to, or has led a view that is over.
    if (log_.accepted_index() > place.index || IsLeading()) LeaveLine(effects);

    seals_.clear();
    // It may have known more to be decided. That comes again.
    sealed_ = place.index;
    votes_.UncountAfter(0);
  }
  const bool has_later_members =
      members.has_value() && members->number > configuration_.number();
  for (size_t node = 0; has_later_members && node < peers_.size(); ++node) {
    const bool is_same =
        intake.state.sessions[node].disk == log_.applied_sessions()[node].disk;
    if (!is_same && node != config_.self.value())
      ForgetPeer(NodeId(static_cast<uint32_t>(node)));
  }
  log_.Install(intake.state);

  fetch_.reset();
  draft_.reset();
  if (has_later_members) {
    configuration_.Adopt(*members, intake.state.listed);
    BeginMembers(effects);
  }
  // It was lost when it drew this life (OpenAnew).
  const Session& own = log_.applied_sessions()[config_.self.value()];
  if (disk_.NeedsReadmission() && own.disk > 1 &&
      own.life == proposals_.session()) {
    disk_.NoteReadmission(own.disk, place.index);
    own_disk_.ask_at = now_ + config_.resend_interval_max;
    MaybeJoin(effects);
  }
  // The log knows another one than it took its own for.
  if (disk_.is_admitted() && own.disk > disk_.generation()) LoseDisk(effects);
  NoteOwn(nullptr);
  FindReadable();
}

}  // namespace distdb::ordered
