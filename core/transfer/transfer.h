// Transfer: how a node gets entries of the store that it lacks, where nobody
// keeps the writes any more: it was away for long, or its disk was empty or old.
//
//   the node                                         peers
//   its streams stand still
//   a range of keys ── COMPARE(floor, digest) ──►    delivered up to the floor?
//                   ◄── COMPARED ──                  the same, or what there is
//   … range by range, until the last key …
//   Streams::SkipTo: a snapshot with all of this. Once that is on disk, the
//   store has it, and the streams go on behind the floor.
//
// The floor lies where nobody needs this node's votes any more, or else elsewhere
// (floors.h).
//
// It works while writes go on: range_verdict.h says why. Until the snapshot is on disk
// the store and the streams are as they were, so a crash only costs time: then it
// begins anew. It begins anew, too, where the streams stand still again because
// the peers have moved on.
//
// After that some keys are in doubt, until the streams have brought what is newer
// of them (doubts.h). Of those that stay in doubt the node asks again, without a
// floor that lies behind: what is proven then goes into the store at once. The
// snapshot lists them for a restart (snapshot_trailer.h).
//
// One question is under way at a time, to as many peers as prove something. Who
// is slow to answer is asked last. Memory: an answer per peer, each a run of the
// store; and what the node lacks, which is on its way into the store.

#ifndef DISTDB_CORE_TRANSFER_TRANSFER_H_
#define DISTDB_CORE_TRANSFER_TRANSFER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/digest.h"
#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/message.h"
#include "core/protocol/state_listener.h"
#include "core/protocol/streams.h"
#include "core/store/store.h"
#include "core/transfer/collected.h"
#include "core/transfer/doubts.h"
#include "core/transfer/floors.h"
#include "core/transfer/inquiry.h"
#include "core/transfer/range.h"
#include "core/transfer/range_verdict.h"

namespace distdb::transfer {

class Transfer {
 public:
  struct Progress {
    int percent = 0;     // Of the keys.
    uint64_t bytes = 0;  // That were lacking until now.
  };

  // `config` outlives it. `proof`: one more than may lie.
  Transfer(const Config& config, int proof)
      : config_(config),
        proof_(proof),
        is_best_effort_(config.mode == Mode::kBroadcast),
        others_(MembersOf(config).Without(config.self)),
        floors_(config, proof),
        seen_(static_cast<size_t>(config.nodes)),
        doubts_(proof, config.waiting_reads_bytes_max),
        found_(proof, config.waiting_reads_bytes_max) {}

  // The store is that of a snapshot in which these keys were in doubt; not set: all keys.
  void RestoreDoubts(std::optional<std::vector<Doubt>> doubts, Timestamp named);
  // Those of a snapshot that begins now. `skips`: see Streams::SnapshotSkips.
  std::optional<std::vector<Doubt>> DoubtsOfSnapshot(bool skips) const;
  // The key is in doubt until the store has this version of it, or a newer one. Mostly
  // the streams bring it in a moment.
  void DoubtUntil(const std::string& key, const Version& version,
                  const Store& store);

  // A peer has told of more than this node has. Most of the time that comes by
  // itself.
  void NoteLag(Time now, const Streams& streams);
  void HandleTick(Time now, WallTime wall_now, const Store& store,
                  Streams& streams, Effects& effects) {
    now_ = now;
    // No answer to a question of an earlier process may pass for one of this process.
    if (inquiry_.number == Seq(0) && wall_now > WallTime(0)) {
      inquiry_.number =
          Seq(static_cast<uint64_t>(wall_now.value() / kMillisecond));
    }
    if (now < deadline_) return;
    has_ = WatermarksOf(streams, config_.nodes);
    Act(store, streams, effects);
    if (!IsAsking()) has_.clear();
  }
  // A COMPARED. Returns what is to go into the store at once, if anything is.
  Payload HandleAnswer(NodeId from, const Message& message, const Store& store,
                       Streams& streams, Effects& effects);
  void HandlePeerUp(NodeId peer, Effects& effects);
  void HandlePeerDown(NodeId peer) {
    up_.Erase(peer);
    brings_.Erase(peer);
  }
  void HandleTransit(const Transit& transit) {
    brings_.Erase(transit.peer);
    if (transit.from_peer) brings_.Insert(transit.peer);
  }
  // Something was delivered here, or skipped: it may have brought all that was
  // lacking.
  void NoteDelivered(const Streams& streams) {
    doubts_.NoteOwnOfRest(streams.Watermark(config_.self));
    if (phase_ == Phase::kComparing && HasReached(floor_, streams)) {
      Watch(now_);
    }
    if (!begun_.empty() && HasReached(begun_, streams)) begun_.clear();
  }
  // Streams have skipped something: perhaps what this node had written itself.
  void NoteSkipped(const Streams& streams) {
    doubts_.NoteOwn(streams.Watermark(config_.self));
  }
  Time NextDeadline() const { return deadline_; }
  // While this is set, a key that peers lack is kept, and not taken for a deleted one.
  void set_distrusts_peers(bool distrusts) { distrusts_peers_ = distrusts; }

  // The next of what the store will have, for the snapshot that says so; absent:
  // that was all.
  Payload NextRun();
  // This is to go into the store. `has_skipped`: streams have, and the keys that
  // were found to be doubtful are so from now on.
  std::vector<Payload> Finish(Time now, bool has_skipped);

  // The latest write that peers have named, of which the store may know nothing.
  // A node whose streams have skipped that comes after it all the same.
  Timestamp named() const { return named_; }
  // What the peers lacked whose entries are in the store, or in the snapshot that skips.
  const Collected& inherited() const { return inherited_; }
  // Whether this node has nothing yet, and enough peers have told of something. So
  // its disk may be new, and nobody shall take its store for that of the cluster.
  bool HasYetToBegin() const { return !begun_.empty(); }
  // The peers that are up.
  NodeSet up() const { return up_; }
  // How many keys the peers have turned out to have lost, since the last call.
  uint64_t TakeLostByPeers() { return std::exchange(lost_by_peers_, 0); }
  // Whether there is nothing that the store should have and may not.
  bool IsAtRest() const { return phase_ == Phase::kIdle && IsWhole(); }
  // Whether this node asks peers for nothing. The streams may bring more: under load they
  // always do.
  bool SeeksNothing() const { return !IsTakingOver() && IsWhole(); }
  // As far as a correct peer is in each stream, or this node.
  Floor Told(const Streams& streams) const { return floors_.Told(streams); }
  // Whether the store has all that this node may be asked for.
  bool IsWhole() const { return doubts_.empty() && begun_.empty(); }
  // Of which keys the store may have less than this node has told to have.
  const Doubts& doubts() const { return doubts_; }
  // In mode broadcast: whether the last check has stopped waiting for writes that no peer supplies.
  // The store then keeps older values than the skipped writes had.
  bool HasGivenUp() const;
  // The same for peers. What there are records of is more than this node has told.
  const Doubts& DoubtsOfTold() const {
    return has_records_ ? no_doubts_ : doubts_;
  }
  void Review(absl::string_view key, const Store& store) {
    doubts_.Review(key, store);
  }
  void ReviewAll(const Store& store) { doubts_.ReviewAll(store); }
  // See Streams::SetDoubtful.
  bool IsDoubtful() const {
    return (!doubts_.empty() && !has_records_) ||
           (phase_ == Phase::kSkipping && !found_.empty());
  }

  // While this node takes over what it lacks.
  bool IsTakingOver() const {
    return phase_ == Phase::kComparing || phase_ == Phase::kSkipping;
  }
  std::optional<Progress> progress() const;
  void Describe(StateListener& listener) const;

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(inquiry_, phase_, deadline_, now_, wait_, rounds_, floors_, named_,
            has_seen_, seen_, seen_at_, rests_first_, has_records_, up_, late_,
            floor_, next_floor_, floor_at_, positions_, has_, runs_, next_run_,
            bytes_, percent_, keys_, keys_told_, doubts_, found_, begun_,
            brings_, number_at_, first_took_, looks_, vain_checks_,
            distrusts_peers_, inherited_, found_collected_, lost_by_peers_);
  }

 private:
  enum class Phase : uint8_t {
    kIdle,
    kWatching,
    kComparing,  // Of all keys it gets what it lacks up to the floor.
    kSkipping,
    kChecking,  // It asks about keys in doubt.
  };
  bool IsAsking() const {
    return phase_ == Phase::kComparing || phase_ == Phase::kChecking;
  }

  void Watch(Time now);
  bool HasReached(const Floor& floor, const Streams& streams) const;
  void Act(const Store& store, Streams& streams, Effects& effects);
  void Forget();
  void Look(const Store& store, const Streams& streams, Effects& effects);
  void Begin(Phase phase, const Store& store, const Streams& streams,
             Effects& effects);
  // Too few have answered.
  void AskOtherwise(const Store& store, const Streams& streams,
                    Effects& effects);
  void AskFromStart(Phase phase, const Store& store, const Streams& streams,
                    Effects& effects);
  // The next question of either.
  void GoOn(std::string first, const Store& store, Streams& streams,
            Effects& effects);
  void AskFrom(std::string first, const Store& store, Effects& effects);
  // Where a few did not help, time is what is short.
  void AskAll(Effects& effects);
  // Asks one peer more; false if there is none.
  bool AskAnother(Effects& effects);
  void Ask(NodeSet peers, Effects& effects);
  RangeVerdict Decide(const Store& store) const;
  // What peers hold of a key that is in doubt.
  void NoteNamed(const Doubt& doubt);
  // The answers have settled a range.
  void NoteCollected(const Streams& streams);
  Payload Consider(const Store& store, Streams& streams, Effects& effects);
  void End(Streams& streams, Effects& effects);
  // As `proof` peers have told it.
  std::optional<uint64_t> PositionOf(NodeId origin) const;
  bool HasPositions() const;
  // Whether the node could not go on from the floor.
  bool LacksPosition(const Streams& streams) const;

  const Config& config_;
  const int proof_;
  const bool is_best_effort_;  // What one node has may come to no other one.
  const NodeSet others_;

  Phase phase_ = Phase::kIdle;
  Time deadline_ = kNever;
  Time now_;
  Duration wait_ = 0;
  // How often all were asked the question under way.
  uint32_t rounds_ = 0;
  Floors floors_;
  Timestamp named_;
  // The own watermarks of the streams that lagged at the last check for progress, if there
  // has been one since it began to watch, and when that was.
  bool has_seen_ = false;
  Floor seen_;
  Time seen_at_;
  uint32_t looks_ = 0;        // In vain, as payloads were on their way.
  bool rests_first_ = false;  // It has just started.
  // Of all that is in doubt there are records (DoubtUntil): a start finds it again.
  bool has_records_ = false;
  bool distrusts_peers_ = false;
  NodeSet up_;
  NodeSet late_;
  Floor floor_;
  // As it checks, the floor follows the own watermarks, a moment behind: then
  // peers have reached it, too.
  Floor next_floor_;
  Time floor_at_;
  std::map<NodeId, std::vector<uint64_t>> positions_;  // By peer.
  Inquiry inquiry_;            // The question under way.
  Floor has_;                  // As the streams stood here.
  std::vector<Payload> runs_;  // What the node lacks.
  size_t next_run_ = 0;
  uint64_t bytes_ = 0;  // Of these.
  int percent_ =
      0;  // See Progress. It does not go back where a pass begins anew.
  // How many keys are settled, and how many there are in all, as a peer has told.
  uint64_t keys_ = 0;
  uint64_t keys_told_ = 0;
  const Doubts no_doubts_{proof_, 0};
  Doubts doubts_;
  Doubts found_;  // Those that there will be once the streams have skipped.
  Collected inherited_;
  Collected found_collected_;  // It is inherited once the streams skip.
  uint64_t lost_by_peers_ = 0;
  Floor begun_;     // See HasYetToBegin. Empty: it has.
  NodeSet brings_;  // Whose payloads are on their way here, as they say.
  // When the question under way was first asked, and how long the last one took
  // until somebody had answered it.
  Time number_at_;
  Duration first_took_ = 0;
  uint32_t vain_checks_ =
      0;  // So many left keys in doubt, one after the other.
};

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_TRANSFER_H_
