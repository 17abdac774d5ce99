// Engine: Bracha reliable broadcast for a node that lives for years: windows,
// durability, retransmission and catch-up around Instance.
//
// Three message delays in the good case (SEND, ECHO, READY), two of them votes
// of a digest; the payload crosses each link once, in SEND.
//
// What it adds to the algorithm, and why:
//   * Durable before visible. Own seq, ECHO (with its payload) and READY are
//     records first, and sent once these are durable: a node that forgot an
//     ECHO would contradict itself (Agreement), one that forgot a READY would
//     leave others short of a quorum that someone has delivered on (Totality).
//     So the own vote counts, and a delivery is visible, only once durable.
//   * Window. Per origin only seq in [low, low + W) is held; a sender keeps to
//     the window that the receiver's watermark implies. A byte budget gates the
//     ECHO, but never at low. What that bounds is told in memory_bound.h.
//   * Retransmission is state. No message is kept to be sent again: a peer's
//     watermark says what it lacks, and it is sent the votes (or DELIVERED) for
//     that. This happens when it tells its first watermark after PeerUp, when
//     its window moves, and by a timer with back-off while it is stuck.
//   * Catch-up. f + 1 DELIVERED of one digest prove a delivery (one of them is
//     correct); the payload may come from anyone, its digest is the proof. It
//     is asked of one peer after the other who says to have it.
//   * Snapshots. When the log has grown, the replica writes its state into it
//     and names the records that are not needed any more: all before the
//     snapshot, but for payloads that peers lack. Those that stand far back are
//     written again (renewal.h).
//   * Collection. A delivered payload is kept until every member has told a
//     watermark beyond it, or there is no room for it; what is not in memory is
//     loaded from its record. How much is kept per origin, and how the others
//     know of it: retention.h.
//
// Guarantees, with at most f faulty nodes, whatever the network does to
// messages and wherever crashes strike: Agreement, Integrity, and as long as
// messages between correct nodes arrive now and then, Validity and Totality.
//
// Not handled: a pull that a late SEND overtakes brings the payload twice.

#ifndef DISTDB_CORE_BRACHA_ENGINE_H_
#define DISTDB_CORE_BRACHA_ENGINE_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/base/rare_event.h"
#include "core/base/types.h"
#include "core/bracha/instance.h"
#include "core/bracha/loads.h"
#include "core/bracha/peer.h"
#include "core/bracha/quorum.h"
#include "core/bracha/renewal.h"
#include "core/bracha/retention.h"
#include "core/bracha/stream.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/journal.h"
#include "core/protocol/hello.h"
#include "core/protocol/memory_use.h"
#include "core/protocol/record.h"
#include "core/replicator.h"
#include "core/snapshot/snapshot_writer.h"

namespace distdb::bracha {

class Engine final : public Replicator {
 public:
  // See ModeRow::make.
  static absl::StatusOr<std::unique_ptr<Engine>> Create(
      const Config& config, WellFormed well_formed,
      absl::Span<const Record> records, std::vector<Delivery>& recovered);

  absl::Status Admission() const override;
  bool DecidesEarly() const override { return decides_early_; }
  bool HasRoom() const override;
  InstanceId Propose(Payload payload, Effects& effects) override;

  void HandleTick(Time now, Effects& effects) override;
  void HandleMessage(NodeId from, const Message& message,
                     Effects& effects) override;
  void HandlePersisted(Token token, Effects& effects) override;
  void HandlePersistFailed(Token token, Effects& effects) override;
  void HandleLoaded(const Record& record, Effects& effects) override;
  void HandleLoadFailed(Token token, Effects& effects) override;
  void HandleReclaim(const Reclaim& reclaim, Effects& effects) override;
  void HandlePeerUp(NodeId peer, Effects& effects) override;
  void HandlePeerDown(NodeId peer) override;
  void HandleRoundTrip(NodeId peer, Duration time) override {
    peers_[peer.value()].way.HearRoundTrip(time);
  }
  void HandleTransit(const Transit& transit) override;

  bool IsMakingRoom() const override { return snapshots_.IsMakingRoom(); }
  bool WantsEntries() const override {
    return snapshots_.WantsEntries() && renewal_.under_way == 0;
  }

  // snapshot.cc
  void AppendEntries(Payload entries, bool last, Effects& effects) override;
  void SetSnapshotTrailer(Payload trailer) override;
  void RequestSnapshot(Effects& effects) override;

  // skip.cc
  bool MaySkip() const override { return config_.bracha.transfers; }
  std::optional<uint64_t> PositionAt(NodeId origin, Seq seq) const override;
  void SkipTo(std::vector<StreamPoint> points, Effects& effects) override;
  Seq GoneUpTo(NodeId origin) const override;
  Seq SilentUpTo(NodeId origin) const override {
    return StreamOf(origin).abstains_to;
  }
  bool IsSkipping() const override { return !skip_.empty(); }
  bool IsWritingSnapshot() const override { return snapshots_.is_under_way(); }
  SnapshotPoint SnapshotOf() const override { return {snapshots_.number()}; }
  bool SnapshotSkips() const override { return skip_snapshot_; }
  void SetDoubtful(bool is_doubtful) override {
    snapshots_.SetDoubtful(is_doubtful);
  }
  bool IsDoubtful() const override { return snapshots_.is_doubtful(); }
  bool IsLogDoubtful() const override { return snapshots_.IsLogDoubtful(); }
  void Settle(Effects& effects) override { MaybeBeginSnapshot(effects); }

  void WriteNote(Payload note, Effects& effects) override {
    next_note_ = note;
    snapshots_.Append({.kind = RecordKind::kNote,
                       .instance = IdOf(config_.self, Seq(1)),
                       .payload = std::move(note)},
                      effects);
  }
  Payload Note() const override { return note_; }

  bool LacksSend(const InstanceId& id) const override;

  // abstain.cc
  Seq NextOwn() const override { return next_own_; }
  bool HasVotesAhead() const override {
    const Stream& own = StreamOf(config_.self);
    return own.InWindow(next_own_) &&
           !own.At(next_own_).instance.tallies().empty();
  }
  Known KnownOf(NodeId node) const override;
  void Abstain(const std::vector<Seq>& votes) override;

  std::vector<Proposal> Undelivered() const override;
  Time NextDeadline() const override;
  Seq Watermark(NodeId origin) const override;
  Seq Seen(NodeId origin) const override { return StreamOf(origin).seen(); }
  std::vector<Proposal> MaybeDecided() const override;
  PeerView View(NodeId peer) const override;
  MemoryUse Memory() const override;
  KeptPayload Kept(const InstanceId& id) const override;

  // describe.cc: for people.
  // "with safe quorums: ECHO 3, READY 2 and 3".
  static std::string DescribeCluster(const Config& config);
  void Describe(StateListener& listener) const override;
  // "ECHO 2/3, READY 0/3, fast path 1/2": the votes for this digest against their
  // thresholds.
  std::string DescribeVotes(const InstanceId& id, const Digest& digest) const;

  void Save(FieldWriter& writer) const override;
  void Load(FieldReader& reader) override;
  // All that is not const. See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(now_, resumed_, totals_, InPlace{streams_}, InPlace{peers_},
            next_own_, own_collected_, journal_, snapshots_, pull_at_, tell_at_,
            loads_, skip_, skip_snapshot_, process_, next_note_, note_,
            decides_early_, has_ready_, renewal_);
  }

 private:
  Engine(const Config& config, WellFormed well_formed);

  // recovery.cc: from records to streams.
  absl::Status RecoverAll(absl::Span<const Record> all,
                          std::vector<Delivery>& recovered);
  // What a complete snapshot that begins at this index says of the streams, with
  // what other records keep for peers.
  absl::Status RecoverBase(absl::Span<const Record> records, size_t begin);
  absl::Status RecoverInOrder(absl::Span<const Record> records,
                              std::vector<Delivery>& recovered);
  // Whether it is a vote beyond the window.
  bool IsAhead(const Record& record) const;
  absl::Status Recover(const Record& record, std::vector<Delivery>& recovered);
  absl::Status RecoverVote(const Record& record);
  absl::Status RecoverDelivery(const Record& record,
                               std::vector<Delivery>& recovered);
  absl::Status RecoverCollected(const Record& record);
  // What the recovered votes suffice for, once, before anything else.
  void Resume(Effects& effects);

  // votes.cc: the protocol.
  void HandleSend(NodeId from, const Message& message, Effects& effects);
  void HandleVote(NodeId from, const Message& message, Effects& effects);
  // Carries out what `outcome` asks for in `id`, and delivers what it decides.
  void Apply(const InstanceId& id, const Outcome& outcome, Effects& effects) {
    Apply(id, StreamOf(id.origin).At(id.seq), outcome, effects);
  }
  void Apply(const InstanceId& id, Slot& slot, const Outcome& outcome,
             Effects& effects) {
    Stream& stream = StreamOf(id.origin);
    stream.NoteTallies(slot);
    // Most votes complete nothing, and votes go on to come for what is being
    // delivered.
    const bool is_open =
        slot.instance.decided() != nullptr && id.seq >= stream.next();
    if (is_open || outcome.echo != nullptr || outcome.ready != nullptr) {
      CarryOut(id, slot, outcome, effects);
    }
  }
  void CarryOut(const InstanceId& id, Slot& slot, const Outcome& outcome,
                Effects& effects);
  Outcome CountVote(NodeId from, const Message& message,
                    Instance& instance) const;
  // Makes the own vote durable, then visible, then counted.
  void Vote(RecordKind kind, const InstanceId& id, const Digest& digest,
            const Payload& payload, Effects& effects);
  void CountOwnVote(const Record& record, Effects& effects);
  void MaybeDeliver(NodeId origin, Effects& effects);
  // Whether clients may see what is decided before the record of its delivery is
  // durable. After a crash a node must be able to ask others about it.
  bool ShowsEarly() const {
    return config_.bracha.early != Early::kNever && config_.bracha.transfers;
  }
  void MaybeShow(const Record& record, const Slot& slot, Effects& effects);
  void FinishDelivery(const Record& record, Effects& effects);

  // snapshot.cc: what snapshots hold of this mode, and the cut of the log.
  void MaybeBeginSnapshot(Effects& effects);
  void FinishSnapshotRecord(const Record& record, Effects& effects);
  // Those of the first open slot behind `at`; false if there is none.
  bool AppendNextVotes(Dot& at, Effects& effects);
  void AppendVotesOf(const InstanceId& id, Effects& effects);
  // Whether its ECHO record will be cut off by the snapshot under way.
  bool LeansOnOldEcho(const Slot& slot) const;
  void DiscardBefore(Effects& effects) const;

  // renew.cc: old payloads are written again, so that the log can be cut.
  // A snapshot begins with this record, and a generation of the log perhaps, too.
  void NoteGeneration(const Record& begin);
  // Whether some may still have to be written in this generation.
  bool IsRenewing() const { return renewal_.at.origin < NodeId(config_.nodes); }
  // Begins the next round, if it is time for one.
  void RenewOld(Effects& effects);
  // One of the round is in memory, or will not be written.
  void Renew(const InstanceId& id, const Payload& payload, Effects& effects);
  void GiveUpRenewal(Effects& effects);
  // `record` is durable. False: it is something else.
  bool FinishRenewal(const Record& record);

  // skip.cc: streams that go on behind what the store has from peers.
  // Those that are behind stand still from now on.
  void BeginSkip();
  // Where the streams have come so far by themselves, there is nothing to skip.
  void MaybeGiveUpSkip(Effects& effects);
  void FinishSkip(Effects& effects);

  // payloads.cc: what votes name and a node may lack.
  // `is_asked`: the origin has been, when it said that it has delivered this.
  void MaybePull(const InstanceId& id, Effects& effects, bool is_asked = false);
  // Whether the payload that a slot lacks may be among what its source brings.
  bool IsOnItsWay(const Slot& slot);
  void SendPull(const InstanceId& id, Slot& slot, Effects& effects);
  void RetryPulls(Effects& effects);
  void HandlePull(NodeId from, const Message& message, Effects& effects);
  void HandlePayload(NodeId from, const Message& message, Effects& effects);
  // Whether `peer`, who has asked for a payload of so many bytes, may have it.
  bool TakeShare(NodeId peer, size_t bytes);
  // `peer` has told its watermark, which was `before`: what it has delivered
  // since counts no longer.
  void GiveBackShare(Peer& peer, NodeId origin, Seq before) const;
  void OfferPayload(const InstanceId& id, const Digest& digest,
                    const Payload& payload, Effects& effects);

  // resend.cc: watermarks and retransmission.
  void HandleHello(NodeId from, const Hello& hello, Effects& effects);
  // Somebody decides on ECHOs alone from now on, or does not any more.
  void NoteEarly();
  void SayEarly(NodeSet to, Effects& effects) const;
  // Which process speaks (core/protocol/hello.h).
  void SayProcess(NodeId to, Effects& effects) const;
  void HandleWatermark(NodeId from, const InstanceId& id, Effects& effects);
  // Tells `peer` if what it lacks of the stream is not here any more. Returns whether
  // it is so.
  bool MaybeSayGone(NodeId peer, NodeId origin, Effects& effects) const;
  void ResendTo(NodeId peer, Effects& effects);
  // Sends `peer` what this node has to say of (after, last] of the stream.
  void Resend(NodeId peer, NodeId origin, Seq after, Seq last,
              Effects& effects);
  void TellWatermark(NodeId origin, Effects& effects);
  void TellWatermarks(Effects& effects);
  void NeedToTell(NodeId origin, NodeSet peers);
  void ArmResends();
  // After how long without progress the peer is sent again what it lacks.
  Duration WaitFor(const Peer& peer) const;
  bool IsLagging(NodeId peer, NodeId origin) const;
  Seq WindowEnd(NodeId peer, NodeId origin) const;
  NodeSet PeersWithWindow(const InstanceId& id) const;

  // collect.cc: what is kept for members that lack it.
  // As far as all members have told.
  Seq DeliveredEverywhere(NodeId origin) const;
  // As far as so many have as can decide anything.
  Seq DeliveredByEnough(NodeId origin) const;
  // As far as it may go, by rules 1 and 5 of retention.h.
  Seq NeededByNobody(NodeId origin) const;
  void MaybeCollect(NodeId origin, Effects& effects, Seq at_least = Seq(0));
  void DropRetained(Effects& effects);  // Rule 6.
  void FinishCollected(const Record& record, Effects& effects);
  void TellCollected(NodeId origin, NodeSet to, Effects& effects) const;
  void HandleCollected(NodeId from, const InstanceId& id, Effects& effects);
  void FindOwnRoom();
  // Of the own stream, in bytes of the budget: what enough members may keep,
  // and what is not delivered here.
  uint64_t OwnKept() const;
  uint64_t OwnUnderWay() const;
  // Whether enough members have spoken since the start. Until then nobody knows
  // what they have collected, and writes wait rather than be refused.
  bool KnowsOwnRoom() const;
  // Until MaybeCollect frees some of what is kept of it.
  void WaitForRoom(Stream& stream);
  // Whether something waits for the others to collect.
  bool LacksRoom() const;

  Stream& StreamOf(NodeId origin) { return streams_[origin.value()]; }
  const Stream& StreamOf(NodeId origin) const {
    return streams_[origin.value()];
  }
  // The open slot of `id`, or null where it is below or beyond the window.
  Slot* FindSlot(const InstanceId& id) {
    return StreamOf(id.origin).Find(id.seq);
  }
  // The same for a SEND or a vote of `from`, who is told the watermark again
  // where that shows that it has not heard it.
  Slot* FindSlotFor(NodeId from, const InstanceId& id);
  InstanceId IdOf(NodeId origin, Seq seq) const {
    return {config_.epoch, origin, seq};
  }
  // Those that hold for the origin's instances.
  Quorums QuorumsOf(NodeId origin) const {
    if (config_.bracha.early == Early::kNever) return quorums_;
    Quorums quorums = early_quorums_;
    quorums.origin = origin;
    quorums.support_follows = !decides_early_;
    quorums.has_ready = has_ready_;
    return quorums;
  }
  // Whether no correct node would echo it, whatever it is for.
  bool IsMalformed(const Payload& payload) const {
    return payload.size() > config_.payload_bytes_max ||
           !well_formed_(payload.bytes());
  }
  bool RareHappens(RareEvent event, const InstanceId& about) const {
    return Rarely(config_.rare_events, event, about);
  }

  const Config config_;
  const Quorums quorums_;
  // Without an origin; see Settings::early.
  const Quorums early_quorums_ = WithSupport(quorums_, NodeId(0));
  const WellFormed well_formed_;
  const NodeSet others_;
  const Retention retention_;

  Time now_;
  bool resumed_ = false;
  StreamTotals totals_;
  std::vector<Stream> streams_;  // By origin.
  std::vector<Peer> peers_;      // By node; the own one is not used.
  Seq process_;                  // See hello.h.
  Seq next_own_{1};
  // So far 2f + 1 members have collected the own stream.
  uint64_t own_collected_ = 0;
  Journal journal_;
  SnapshotWriter snapshots_;  // Of the journal: all records go through it.
  Time pull_at_ = kNever;
  Time tell_at_ = kNever;
  Loads loads_;
  std::vector<StreamPoint> skip_;  // By origin; empty: none is to skip.
  bool skip_snapshot_ = false;     // The snapshot under way says so.
  Payload next_note_;              // As it was written last,
  Payload note_;                   // and as it is on disk.
  bool decides_early_ = false;     // Now; see the settings.
  bool has_ready_ = true;          // See Quorums.
  Renewal renewal_;
  Payload trailer_;  // Absent between steps.
};

}  // namespace distdb::bracha

#endif  // DISTDB_CORE_BRACHA_ENGINE_H_
