#include "core/ordered/state_transfer.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/knob.h"
#include "core/base/largest.h"
#include "core/numbers.h"
#include "core/ordered/checkpoint_store.h"
#include "core/ordered/messages.h"

namespace distdb::ordered {
namespace {

constexpr int kRetriesMax = 4;
constexpr size_t kVerifiedItemsMax = 10'000;  // In one step.
// A source may have about this many times the pieces of a correct node.
constexpr uint64_t kPiecesFactor = 8;
// A Byzantine leader that trickles entries delays a transfer by this many election timeouts.
constexpr int kAwaitedTimeouts = 4;

// A leader could raise its own round trip.
Duration TypicalInterval(const NodeState& node) {
  return node.RetryIntervalFor(node.TypicalVoter());
}

}  // namespace

// Attestations overtake large entries. A checkpoint costs more than those, and hides the results
// of this node's pending writes. Returns false once the wait is over.
bool StateTransfer::WaitForEntries(Index index) {
  if (node_.log.commit_index() >= awaited_index_) {
    awaited_index_ = index;
    awaits_until_ =
        node_.now + kAwaitedTimeouts * node_.config.raft.election_timeout;
  }
  return node_.now < awaits_until_;
}

Index StateTransfer::MaybeStart(Effects& effects, bool is_following) {
  const Attestation* const best =
      IsActive() ? nullptr : attestations_.FindBest();
  if (best == nullptr) return 0;
  const std::optional<State> state =
      ReadState(best->state.bytes(), node_.config.nodes);
  if (!state.has_value() || state->place.index != best->index) return 0;
  const std::optional<Members>& members = state->members;
  if (node_.configuration.IsJoining()
          ? !members.has_value() || !node_.configuration.MayJoin(*members)
          : !members.has_value() && node_.votes.IsConfigurationStale()) {
    return 0;
  }
  if (node_.log.Has(state->place)) return best->index;
  if (node_.wal.journal().IsBackedUp())
    return 0;  // It would only pin that checkpoint.
  if (is_following && WaitForEntries(best->index)) return 0;
  download_ = {.attestation = *best, .state = *state};
  // The first source may have held up the last attempt until the others dropped its checkpoint.
  tried_ = std::exchange(first_source_, NodeSet());
  TryNextSource(effects);
  if (IsActive() && state->size.has_value())
    first_source_ = NodeSet::Of(source_);
  return 0;
}

void StateTransfer::TryNextSource(Effects& effects) {
  phase_ = Phase::kDownloading;
  download_.pieces.clear();
  sum_ = StateSum(node_.config.digester);
  names_values_ = false;
  received_bytes_ = 0;
  out_of_order_.clear();
  retries_ = 0;
  // A Byzantine source may delay each transfer, or announce pieces without end.
  const auto rank = [this](NodeId peer, uint64_t pieces) {
    return std::pair(download_.state.size.has_value() ? delays_[peer] : 0,
                     pieces);
  };
  const Attestation& wanted = download_.attestation;
  std::vector<uint64_t> totals;
  total_ = 0;
  for (const NodeId peer :
       attestations_.AttestersOf(wanted.index, wanted.state)) {
    const uint64_t pieces = attestations_.Find(peer, wanted.index)->pieces;
    totals.push_back(pieces);
    if (pieces == 0 || tried_.Contains(peer) || !node_.peers.IsUp(peer)) {
      continue;
    }
    if (total_ == 0 || rank(peer, pieces) < rank(source_, total_)) {
      total_ = pieces;
      source_ = peer;
    }
  }
  if (total_ == 0) {
    // The attesters may have later checkpoints by now.
    Cancel();
    attestations_.Clear();
    return node_.Send(node_.others(), kWhichCheckpoints, effects);
  }
  // All pieces stay in memory, and in protocol 1 only their number bounds them. Further
  // attesters may still confirm it.
  const uint64_t usual =
      Largest(std::move(totals), node_.configuration.Attesters().faults + 1);
  if (!download_.state.size.has_value() &&
      total_ / kPiecesFactor > usual + kPiecesFactor) {
    return Cancel();
  }
  tried_.Insert(source_);
  source_since_ = node_.now;
  Request(effects);
}

void StateTransfer::Request(Effects& effects) {
  const uint64_t first = download_.pieces.size();
  DISTDB_CHECK(first < total_, "only missing pieces are requested");
  const uint64_t count =
      std::min(Lowered(Knob::kCheckpointPieces, CheckpointStore::kPiecesMax),
               total_ - first);
  progress_at_ = node_.now;
  requested_ = first + count;
  node_.Send(
      NodeSet::Of(source_),
      Get{download_.attestation.index, first, static_cast<uint32_t>(count)},
      effects);
}

void StateTransfer::HandlePiece(NodeId from, const Message& message,
                                Effects& effects) {
  const auto piece = ReadNumbers<Piece>(message.digest);
  std::vector<Payload>& pieces = download_.pieces;
  if (phase_ != Phase::kDownloading || from != source_ ||
      piece.index != download_.attestation.index ||
      piece.piece < pieces.size() || piece.piece >= requested_ ||
      !out_of_order_.emplace(piece.piece, message.payload).second) {
    return;
  }
  received_bytes_ += message.payload.size();
  if (received_bytes_ > attested_bytes()) {
    return TryNextSource(effects);
  }
  progress_at_ = node_.now;
  retries_ = 0;
  while (auto next = out_of_order_.extract(pieces.size())) {
    const Payload& run = pieces.emplace_back(std::move(next.mapped()));
    if (!sum_.Add(run.bytes()).ok()) return TryNextSource(effects);
    names_values_ = names_values_ || NamesValues(run);
  }
  if (pieces.size() == total_) {
    phase_ = Phase::kVerifying;
  } else if (pieces.size() == requested_) {
    Request(effects);
  }
}

void StateTransfer::Verify(Effects& effects) {
  if (!sum_.FoldSome(Lowered(Knob::kVerifiedItems, kVerifiedItemsMax))) return;
  if (sum_.Finish() != download_.state.sum) return TryNextSource(effects);
  sum_ = StateSum(node_.config.digester);
  if (!names_values_) return Complete();
  // Without an attested size, a source can add items that the digest does not cover.
  if (!download_.state.size.has_value()) return TryNextSource(effects);
  phase_ = Phase::kFetchingValues;
  values_.Start(source_, download_.attestation.index,
                std::exchange(download_.pieces, {}), TypicalInterval(node_));
}

void StateTransfer::Complete() {
  phase_ = Phase::kVerified;
  first_source_ = NodeSet();
  slow_sources_ = 0;
}

void StateTransfer::Poll(Effects& effects) {
  if (IsVerifying()) {
    Verify(effects);
  } else if (values_.IsDone()) {
    download_.pieces = values_.Finish();
    Complete();
  } else if (values_.HasFailed()) {
    values_.Cancel();
    TryNextSource(effects);
  }
}

// A Byzantine source could send a piece a minute. On a slow link, the next one gets more time.
bool StateTransfer::IsSourceSlow() const {
  constexpr int kIntervalsPerMiB = 8;
  const auto mebibytes = static_cast<int64_t>(received_bytes_ >> 20) + 1;
  return download_.state.size.has_value() &&
         (node_.now - source_since_) >> std::min<int>(slow_sources_, 30) >
             mebibytes * kIntervalsPerMiB * TypicalInterval(node_);
}

void StateTransfer::Retry(Effects& effects) {
  if (!IsVerified()) delays_[source_] += node_.CatchUpInterval();
  // A source that has dropped the checkpoint says so in place of a piece. What it has in transit
  // then is no answer.
  const bool is_dropped =
      attestations_.CompactedBy(source_) > download_.attestation.index;
  if (phase_ == Phase::kDownloading && is_dropped)
    return TryNextSource(effects);
  if (phase_ == Phase::kDownloading && IsSourceSlow()) {
    ++slow_sources_;
    return TryNextSource(effects);
  }
  if (phase_ != Phase::kDownloading ||
      node_.peers.IsAnswering(source_, progress_at_, node_.now) ||
      node_.now < progress_at_ + 2 * TypicalInterval(node_)) {
    return;
  }
  if (++retries_ > kRetriesMax || !node_.peers.IsUp(source_)) {
    return TryNextSource(effects);
  }
  Request(effects);
}

void StateTransfer::CancelIfObsolete() {
  if (!IsActive() || IsWriting()) return;
  // The log may have been fetched meanwhile, and its sources may have dropped this checkpoint.
  if (download_.attestation.index <= node_.log.commit_index() ||
      node_.log.Has(download_.state.place)) {
    slow_sources_ = 0;
    Cancel();
  } else if (node_.wal.journal().full()) {
    // This checkpoint may be from before the deletes that make the data fit.
    const Attestation* const best = attestations_.FindBest();
    if (best != nullptr && best->index > download_.attestation.index) Cancel();
  }
}

void StateTransfer::Cancel() {
  values_.Cancel();
  phase_ = Phase::kIdle;
  download_ = {};
  sum_ = StateSum(node_.config.digester);
  out_of_order_.clear();
}

void StateTransfer::StartWriting() {
  DISTDB_CHECK(phase_ == Phase::kVerified,
               "only a verified checkpoint is written");
  phase_ = Phase::kWriting;
}

StateTransfer::Download StateTransfer::Finish() {
  DISTDB_CHECK(IsWriting(), "only a written checkpoint is installed");
  phase_ = Phase::kIdle;
  return std::exchange(download_, {});
}

}  // namespace distdb::ordered
