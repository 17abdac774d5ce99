// Engine: one node of mode raft, after D. Ongaro, "Consensus: Bridging Theory
// and Practice", 2014. It tolerates ⌊(n−1)/2⌋ nodes that are down or have lost
// their disks, and no Byzantine ones.
//
// The engine dispatches events to the components listed at the end of this file,
// and runs the steps that span several of them. A component uses only those
// listed before it, and changes only what it is given a pointer to.
//
// For safety, start with raft_log.h. For liveness, start with election.h.

#ifndef DISTDB_CORE_RAFT_ENGINE_H_
#define DISTDB_CORE_RAFT_ENGINE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/base/fields.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/members.h"
#include "core/protocol/memory_use.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/protocol/state_listener.h"
#include "core/protocol/streams.h"
#include "core/raft/election.h"
#include "core/raft/election_timer.h"
#include "core/raft/follower.h"
#include "core/raft/messages.h"
#include "core/raft/node_state.h"
#include "core/raft/proposer.h"
#include "core/raft/read_index.h"
#include "core/raft/reconfiguration.h"
#include "core/raft/replication.h"
#include "core/raft/snapshot_receiver.h"
#include "core/raft/snapshot_sender.h"
#include "core/raft/snapshotter.h"
#include "core/replicator.h"

namespace distdb::raft {

class Engine final : public Replicator {
 public:
  // See ModeRow::make.
  static absl::StatusOr<std::unique_ptr<Engine>> Create(
      const Config& config, WellFormed well_formed,
      absl::Span<const Record> records, std::vector<Delivery>& recovered);

  absl::Status Admission() const override;
  bool HasRoom() const override;
  bool Counts(NodeId node) const override;
  InstanceId Propose(Payload payload, Effects& effects) override;
  uint64_t BeginRead() override { return reads_.Begin(); }
  uint64_t ReadableUpTo() const override { return reads_.readable(); }

  void NoteTime(WallTime time) override { proposer_.NoteTime(time); }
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
  void HandleRoundTrip(NodeId peer, Duration time) override;
  void HandleTransit(const Transit& transit) override;

  bool PauseDelivery(bool is_paused, Effects& effects) override {
    node_.log.set_paused(is_paused);
    if (!is_paused) ApplyCommitted(effects);
    return true;
  }

  bool IsMakingRoom() const override {
    return node_.wal.snapshots().IsMakingRoom();
  }
  void NoteStateBytes(size_t bytes) override;
  bool IsWritingSnapshot() const override {
    return node_.wal.snapshots().is_under_way();
  }
  bool WantsEntries() const override { return snapshotter_.WantsEntries(); }
  uint64_t LastSnapshotPosition() const override {
    return snapshotter_.latest().index;
  }
  SnapshotPoint SnapshotOf() const override { return snapshotter_.Point(); }
  void AppendEntries(Payload entries, bool last, Effects& effects) override {
    node_.wal.snapshots().AppendEntries(std::move(entries), last, effects);
  }
  ValueFetcher* value_fetcher() override { return &node_.wal.values(); }
  Token RecordOfRun(NodeId peer, uint64_t index, uint64_t run) override {
    return sender_.RecordOfRun(peer, index, run);
  }

  Time NextDeadline() const override;
  Seq Watermark(NodeId origin) const override {
    return node_.log.AppliedSession(origin).seq;
  }
  PeerView View(NodeId peer) const override;
  std::optional<Leadership> Leads() const override {
    return Leadership{node_.soft.leader, node_.hard.term()};
  }
  const Members* AppliedMembers() const override {
    return &node_.log.members().applied();
  }
  const Members* LastMembers() const override {
    return &node_.log.members().last();
  }
  void HandleChangeMembers(const ChangeMembers& change,
                           Effects& effects) override {
    reconfiguration_.RequestChange(change.next, effects);
  }
  void HandleLetLead(NodeId node, Effects& effects) override {
    reconfiguration_.RequestTransfer(node, effects);
  }
  MemoryUse Memory() const override;
  void Describe(StateListener& listener) const override;

  void Save(FieldWriter& writer) const override;
  void Load(FieldReader& reader) override;

  void Fields(auto& archive) {
    archive(node_, follower_, receiver_, snapshotter_, sender_, replication_,
            reads_, timer_, reconfiguration_, proposer_, election_, has_ticked_,
            recovered_index_, shed_index_);
  }

  // For an operator and for checkers.
  Role role() const { return node_.soft.role; }
  Term term() const { return node_.hard.term(); }
  // Not set: none is known.
  std::optional<NodeId> leader() const { return node_.soft.leader; }
  const Log& log() const { return node_.log.entries(); }
  Index commit() const { return node_.log.commit_index(); }
  Index applied() const { return node_.log.applied_index(); }
  Delivery DeliveryOf(Index index) const { return node_.log.DeliveryOf(index); }

 private:
  Engine(const Config& config, WellFormed well_formed);
  absl::Status Recover(absl::Span<const Record> records,
                       std::vector<Delivery>& recovered);

  // These messages concern more than one component.
  void HandleAppend(NodeId from, const Message& message, Effects& effects);
  void HandleHeartbeat(NodeId from, const Message& message, Effects& effects);
  void HandleReadAt(NodeId from, const ReadAt& read, Effects& effects);
  void HandlePart(NodeId from, const Message& message, Effects& effects);
  // Any answer of a follower to its leader.
  void HandleAnswer(NodeId from, const Message& message, Effects& effects);
  void HandleDenied(NodeId from, const Denied& denied, Effects& effects);

  // Returns false if the sender's term is over.
  bool HearLeader(NodeId from, Term term, Effects& effects);
  void StartLeading(Effects& effects);
  void MaybeCommit(Effects& effects);
  void LearnCommit(Index commit, Effects& effects);
  void ApplyCommitted(Effects& effects);
  // Every member has the log up to `replicated`.
  void Compact(Index replicated);
  void CompactRecovered(Effects& effects);
  // Frees all that the latest snapshot covers, without a new one.
  void DiscardCovered(bool cancels_transfer, Effects& effects);
  void CompleteSnapshot(Effects& effects);
  void InstallSnapshot(Effects& effects);

  NodeState node_;
  Follower follower_{node_, &node_.log};
  SnapshotReceiver receiver_{node_, &node_.wal.snapshots(),
                             &node_.wal.values()};
  Snapshotter snapshotter_{node_, &node_.wal.snapshots(), &node_.compactor,
                           &receiver_};
  SnapshotSender sender_{node_, &snapshotter_};
  Replication replication_{node_, &node_.log, &sender_};
  ReadIndex reads_{node_, &replication_};
  ElectionTimer timer_{node_};
  Reconfiguration reconfiguration_{node_, timer_, &node_.wal, &replication_};
  Proposer proposer_;
  Election election_{node_,         &node_.hard, &node_.soft,
                     &node_.log,    &timer_,     &sender_,
                     &replication_, &reads_,     &reconfiguration_};
  bool has_ticked_ = false;
  sequence::Index recovered_index_ = 0;  // The end of the log at the start.
  // Up to here entries are kept for no follower, once a snapshot covers them.
  sequence::Index shed_index_ = 0;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_ENGINE_H_
