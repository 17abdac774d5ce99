// Broadcast: naive fan-out, best effort. The baseline that the other modes are
// compared with.
//
// A payload is sent once to every peer and applied by each on receipt. Nothing
// is voted on, nothing sent again: a lying origin makes replicas diverge, and a
// lost message is missing until the next synchronization. When a channel opens,
// the two ends tell each other how far they have come, and the one behind asks
// for the rest up to there, in chunks, from that one peer, which it believes.
// For each stream it asks one peer at a time, the *source*, or every peer would send it the same.
//
// Payloads are applied as they come, which may be out of order. The watermark
// of a stream is its gapless applied prefix, and synchronization starts there.
// What is too far beyond that prefix is not believed, or one forged number would
// end a stream: it makes a node ask the sender for what lies before it. A node
// numbers its own payloads without a gap, whatever others say that it has sent.
// A node tells its watermarks now and then as they move, and a payload that all
// members have applied is forgotten. So is the oldest of the rest where a stream
// takes more than its share of config.retained_bytes_max. Who lacks that, or has
// lost its disk, takes ranges of keys from any one peer (core/transfer), which it
// believes. Snapshots of the store take the place of the log, but for the records
// of payloads that some member may still ask for.
//
// Guarantees: what was applied and answered survives a crash of this node. Where
// a channel opens and loses nothing, each end gets what the other one had applied
// without a gap. Claims nothing else. What others send is taken without a bound.

#ifndef DISTDB_CORE_BROADCAST_BROADCAST_H_
#define DISTDB_CORE_BROADCAST_BROADCAST_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/base/types.h"
#include "core/bracha/retention.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/journal.h"
#include "core/protocol/hello.h"
#include "core/protocol/memory_use.h"
#include "core/protocol/record.h"
#include "core/replicator.h"
#include "core/snapshot/snapshot_writer.h"

namespace distdb::broadcast {

class Broadcast final : public Replicator {
 public:
  // See ModeRow::make.
  static absl::StatusOr<std::unique_ptr<Broadcast>> Create(
      const Config& config, WellFormed well_formed,
      absl::Span<const Record> records, std::vector<Delivery>& recovered);

  absl::Status Admission() const override;
  bool HasRoom() const override {
    return now_ >= goes_on_at_ ||
           streams_[config_.self.value()].received >= own_end_;
  }
  InstanceId Propose(Payload payload, Effects& effects) override;

  void HandleTick(Time now, Effects& effects) override;
  void HandleMessage(NodeId from, const Message& message,
                     Effects& effects) override;
  void HandlePersisted(Token token, Effects& effects) override;
  void HandlePersistFailed(Token token, Effects& effects) override;
  void HandleLoadFailed(Token token, Effects& effects) override;
  void HandleReclaim(const Reclaim& reclaim, Effects& effects) override;
  bool IsMakingRoom() const override { return snapshots_.IsMakingRoom(); }
  bool WantsEntries() const override { return snapshots_.WantsEntries(); }
  void AppendEntries(Payload entries, bool last, Effects& effects) override {
    snapshots_.AppendEntries(std::move(entries), last, effects);
  }
  void HandlePeerUp(NodeId peer, Effects& effects) override;
  void HandlePeerDown(NodeId peer) override;

  // skip.cc
  bool MaySkip() const override { return config_.bracha.transfers; }
  std::optional<uint64_t> PositionAt(NodeId /*origin*/,
                                     Seq /*seq*/) const override {
    return 0;  // This mode has none.
  }
  void SkipTo(std::vector<StreamPoint> points, Effects& effects) override;
  bool IsSkipping() const override { return !skip_.empty(); }
  bool IsWritingSnapshot() const override { return snapshots_.is_under_way(); }
  bool SnapshotSkips() const override { return skip_snapshot_; }
  void SetDoubtful(bool is_doubtful) override {
    snapshots_.SetDoubtful(is_doubtful);
  }
  bool IsDoubtful() const override { return snapshots_.is_doubtful(); }
  bool IsLogDoubtful() const override { return snapshots_.IsLogDoubtful(); }
  void Settle(Effects& effects) override;
  Seq NextOwn() const override { return next_own_; }
  Known KnownOf(NodeId node) const override;
  void Abstain(const std::vector<Seq>& votes) override;

  Time NextDeadline() const override;
  Seq Watermark(NodeId origin) const override;
  PeerView View(NodeId peer) const override;
  // Of what this mode is sent, it states no bound.
  MemoryUse Memory() const override {
    return {.retained_payloads = held_bytes_,
            .journal =
                journal_.size() * sizeof(Record) + snapshots_.payload_bytes()};
  }
  KeptPayload Kept(const InstanceId& id) const override;

  void Save(FieldWriter& writer) const override;
  void Load(FieldReader& reader) override;
  // All that is not const. See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(now_, streams_, peers_, syncs_, next_own_, journal_, held_bytes_,
            tell_at_, snapshots_, snapshot_needs_, process_, own_end_,
            goes_on_at_, skip_, skip_snapshot_, sources_, heard_at_,
            waiting_streams_);
  }

 private:
  // What some member may ask for.
  struct Held {
    Payload payload;
    Token token;  // Of its record; 0: on its way to the disk.

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(payload, token);
    }
  };
  // One origin's payloads, applied or on their way to the disk.
  struct Stream {
    std::map<Seq, Held> payloads;
    Seq received;   // All up to here have come,
    Seq watermark;  // all up to here are durable,
    Seq told;       // and the peers have been told up to here.
    std::set<Seq> durable_beyond;
    uint64_t kept = 0;  // Of the budget, by payloads up to the watermark.

    // Whether it has come, and perhaps been forgotten.
    bool Has(Seq seq) const {
      return seq <= received || payloads.contains(seq);
    }

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(payloads, received, watermark, told, durable_beyond, kept);
    }
  };
  // With one peer, of one stream, on the channel that is open.
  struct Sync {
    bool began = false;
    Seq end;         // The peer had so much when it first told, or since.
    Seq pulled;      // From which seq on it was last asked,
    Time pulled_at;  // and when.
    // Whether the word that ends an answer has come before what it is about.
    bool overtaken = false;
    bool waits = false;  // It is to be asked once another peer is done.

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(began, end, pulled, pulled_at, overtaken, waits);
    }
  };

  Broadcast(const Config& config, WellFormed well_formed);

  Stream& StreamOf(NodeId origin) { return streams_[origin.value()]; }
  void HandleSend(NodeId from, const Message& message, Effects& effects);
  // The peer has all up to `id.seq`: asks for what is missing here, if the
  // channel has just opened.
  void HandleWatermark(NodeId from, const InstanceId& id, Effects& effects);
  // `from` has more than this node can take in before what it lacks.
  void HandleTooFar(NodeId from, const InstanceId& id, Effects& effects);
  // Asks `from` for what is missing here, as soon as no other peer is the source.
  void Pull(NodeId from, NodeId origin, Effects& effects);
  void ResumePulls(Effects& effects);
  // When another peer may become the source, unless this one sends more. Not before now.
  Time SourceEndsAt(NodeId origin) const;
  // Sends the next chunk from `id.seq` on, and then the own watermark, so that
  // the peer asks for more.
  void HandlePull(NodeId from, const InstanceId& id, Effects& effects);
  void TellWatermark(NodeId to, NodeId origin, Effects& effects) const;
  // Takes a payload in, to be applied once its record is durable.
  void Accept(const InstanceId& id, const Payload& payload, Effects& effects);
  void Insert(const InstanceId& id, const Payload& payload);
  // The next number of the own stream that nobody has used, as far as is known.
  void FindNextOwn();
  void MarkDurable(const InstanceId& id, Token token);
  // All up to `last` has been applied, and perhaps more.
  static void Advance(Stream& stream, Seq last);
  Delivery DeliveryOf(const Record& record) const;

  // retention.cc: what is forgotten, and the snapshots that allow it.
  void NoteWatermark(NodeId from, NodeId origin, Seq seq);
  // Forgets what all members have applied.
  void Collect(NodeId origin);
  void Forget(Stream& stream);  // The oldest payload.
  // Forgets a half of what is kept of a stream where that is more than its share.
  void MaybeEvict(Stream& stream);
  // Frees the disk of what only disconnected members lack.
  void DropRetained(Effects& effects);
  void Discard(Effects& effects) const;
  void TellApplied(Effects& effects);
  void MaybeBeginSnapshot(Effects& effects);
  void FinishSnapshotRecord(const Record& record, Effects& effects);
  // What the last complete snapshot says of the streams.
  absl::Status RecoverSnapshot(absl::Span<const Record> records);

  // skip.cc: streams that go on behind what the store has from a peer.
  void FinishSkip(Effects& effects);

  const Config config_;
  const WellFormed well_formed_;
  const NodeSet others_;
  const bracha::Retention retention_;
  Time now_;
  std::vector<Stream> streams_;           // By origin.
  std::vector<PeerView> peers_;           // By node.
  std::vector<std::vector<Sync>> syncs_;  // By node and origin.
  std::vector<NodeId> sources_;           // By origin.
  std::vector<Time>
      heard_at_;  // By node: its last payload as a source, or when it became one.
  NodeSet waiting_streams_;  // Those of which some Sync waits.
  Seq next_own_{1};
  Journal journal_;
  size_t held_bytes_ = 0;  // Of all streams' payloads.
  Time tell_at_ = kNever;

  SnapshotWriter snapshots_;  // Of the journal: all records go through it.
  // A start from the last one begun needs the records from here on.
  Token snapshot_needs_;
  Seq process_;  // See hello.h.
  // This node proposes nothing until it has its own stream up to here, or until
  // then.
  Seq own_end_;
  Time goes_on_at_;
  std::vector<StreamPoint> skip_;  // By origin; empty: none is to skip.
  bool skip_snapshot_ = false;     // The snapshot under way says so.
};

}  // namespace distdb::broadcast

#endif  // DISTDB_CORE_BROADCAST_BROADCAST_H_
