// Recovery: how a node gets back what it has lost or was not told, in modes in which it
// may skip a part of a stream (Streams::MaySkip), and how it helps others to that.
//
//   Transfer           gets entries of the store that nobody keeps the writes of
//   Scrub              corrects entries that the store holds wrongly
//   VoteRecovery       finds out what the node said before it lost its disk
//   TombstoneHorizon   says which deleted keys can be forgotten without harm to this
//   Rollbacks          notices peers that have lost their data
//   Server             answers peers that ask
//
// It is told of each event, changes the store where peers prove that it is to, and makes
// the streams skip. In other modes it does nothing.

#ifndef DISTDB_CORE_TRANSFER_RECOVERY_H_
#define DISTDB_CORE_TRANSFER_RECOVERY_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/types/span.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/hello.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/protocol/streams.h"
#include "core/store/batch.h"
#include "core/store/hybrid_clock.h"
#include "core/store/store.h"
#include "core/transfer/scrub.h"
#include "core/transfer/server.h"
#include "core/transfer/tombstone_horizon.h"
#include "core/transfer/transfer.h"
#include "core/transfer/vote_recovery.h"

namespace distdb::transfer {

class Rollbacks;

class Recovery {
 public:
  // How many peers the mode needs for what (ModeRow).
  struct Bounds {
    int proof = 0;        // One more than may lie.
    int scrub_proof = 0;  // One more than may fail.
    int absent_max = 0;   // See VoteRecovery.
    int spare_max = 0;
  };
  // What an answer has changed.
  struct Change {
    bool store = false;
    bool doubts = false;
  };

  // All outlive it.
  Recovery(const Config& config, const Bounds& bounds, Streams& streams,
           Store& store, HybridClock& clock);
  ~Recovery();

  // Before the first event, with what the records say in the store.
  void Start(absl::Span<const Record> records);

  void HandleTick(Time now, WallTime wall_now, Effects& effects);
  void HandlePeerUp(NodeId peer, Effects& effects);
  void HandlePeerDown(NodeId peer) { transfer_.HandlePeerDown(peer); }
  void HandleTransit(const Transit& transit) {
    transfer_.HandleTransit(transit);
  }
  // After the streams have heard it: which process speaks is a part of the answer.
  void HandleHello(NodeId from, const Hello& hello, Effects& effects);
  // A peer has told of this.
  void HandleWatermark(NodeId from, const InstanceId& id);
  void HandleCompare(NodeId from, const Message& message, Effects& effects);
  Change HandleCompared(NodeId from, const Message& message, Effects& effects);
  void HandleDelivered() { transfer_.NoteDelivered(streams_); }
  // A snapshot is on disk with what was taken from peers. `has_skipped`: streams have.
  void HandleSkipped(bool has_skipped);

  // Forgets deleted keys that can come to no harm. Only for a tick that may have effects.
  void ForgetDeleted(Effects& effects);
  // The next of what the snapshot under way has beside the store; absent: that is all.
  Payload NextRun() { return transfer_.NextRun(); }
  // Before each run of entries that a snapshot gets, and again once it is known to be the last.
  void NoteSnapshotRun();
  void WriteSnapshotTrailer();
  // Its mutations are in the store now.
  void Review(const BatchView& batch);

  // All streams skip to Config::start at once (Floors::Get).
  bool HasReachedStart() const {
    return config_.start == Seq(0) ||
           streams_.Watermark(config_.self) >= config_.start;
  }
  // Whether the node may propose something, and whether that has to be what it once said.
  bool MayPropose() const {
    return HasReachedStart() && !transfer_.HasYetToBegin() && !recall_.Holds();
  }
  bool HasSaid() const { return recall_.HasSaid(); }
  Payload NextSaid() { return recall_.NextSaid(streams_); }

  // Whether the store may lack all that there is.
  bool MayLackAll() const {
    return transfer_.HasYetToBegin() || recall_.MayLackAll();
  }
  // Whether this node may vote for what an origin has written at this time.
  bool Allows(const InstanceId& id, Timestamp time) const {
    return horizon_.Allows(id, time);
  }

  Time NextDeadline() const {
    return Earliest(transfer_.NextDeadline(), scrub_.NextDeadline(),
                    recall_.NextDeadline(), horizon_.NextDeadline());
  }

  const Transfer& transfer() const { return transfer_; }
  const Server& server() const { return server_; }
  const Scrub& scrub() const { return scrub_; }
  const Rollbacks& rollbacks() const { return *rollbacks_; }
  const VoteRecovery& recall() const { return recall_; }
  const TombstoneHorizon& horizon() const { return horizon_; }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(now_, transfer_, server_, scrub_, recall_, horizon_, *rollbacks_,
            snapshot_, snapshot_doubts_, has_saved_loss_);
  }

 private:
  void ReadSnapshotTrailer(absl::Span<const Record> records);
  // Before this start clients may have seen what no record says (Effects::decided).
  void DoubtWhatMayBeDecided();
  // The clock goes on from what peers have named.
  void HearNamed();
  void TakeRun(const Payload& run);

  const Config& config_;
  Streams& streams_;
  Store& store_;
  HybridClock& clock_;
  Time now_;
  Transfer transfer_;
  Server server_;
  Scrub scrub_;
  VoteRecovery recall_;
  TombstoneHorizon horizon_;
  const std::unique_ptr<Rollbacks> rollbacks_;
  Seq snapshot_;  // The last one that has got entries.
  std::optional<std::vector<Doubt>> snapshot_doubts_;  // For its trailer.
  // Whether the latest snapshot says that peers have lost keys. Promises follow it in the log.
  bool has_saved_loss_ = false;
};

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_RECOVERY_H_
