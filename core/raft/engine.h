// Engine: one node of mode raft. A leader that a majority has elected puts all
// writes in one order; what a majority has on disk is committed, and delivered
// everywhere in that order.
//
//   Propose ── PROPOSE ──► leader ── APPEND ──► all ── APPENDED ──► committed
//                          its own disk at the same time
//
// The parts, one idea per file, beside the log (sequence/log.h):
//   election.cc      terms and votes; when a leader is sought, when one gives up
//   replication.cc   how the leader's log gets to the others; what is committed
//   proposals.cc     the own writes, handed to one leader after the other
//   reads.cc         reads that see all that was answered before them
//   retention.cc     what is forgotten, and the snapshots that allow it
//   transfer.cc      the snapshot for a node that lacks what is forgotten
//   disks.cc         a node that has lost its disk, or is new
//   members.cc       nodes that come, go, or lead next; membership.h has the lists
//
// Guarantees, while at most f = ⌊(n−1)/2⌋ nodes are down or have lost their
// disks, and none lies: a write that is delivered survives; reads and writes are
// linearizable; a write is delivered once, however often it was handed over.
// After a restart a node may deliver again what it had delivered last, in the
// same order.
//
// Source: D. Ongaro, "Consensus: Bridging Theory and Practice", 2014.

#ifndef DISTDB_CORE_RAFT_ENGINE_H_
#define DISTDB_CORE_RAFT_ENGINE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/journal.h"
#include "core/memory_use.h"
#include "core/message.h"
#include "core/node_set.h"
#include "core/payload.h"
#include "core/raft/election.h"
#include "core/raft/election_timer.h"
#include "core/raft/hard_state.h"
#include "core/raft/membership.h"
#include "core/raft/messages.h"
#include "core/raft/node_state.h"
#include "core/raft/proposer.h"
#include "core/raft/raft_log.h"
#include "core/raft/read_index.h"
#include "core/raft/reconfiguration.h"
#include "core/raft/replication.h"
#include "core/raft/snapshot_receiver.h"
#include "core/raft/snapshot_sender.h"
#include "core/raft/snapshotter.h"
#include "core/raft/wal.h"
#include "core/record.h"
#include "core/replicator.h"
#include "core/sequence/compactor.h"
#include "core/sequence/index.h"
#include "core/sequence/proposal_queue.h"
#include "core/snapshot_writer.h"
#include "core/state_listener.h"
#include "core/types.h"

namespace distdb::raft {

class Engine final : public Replicator {
 public:
  // See ModeRow::make.
  static absl::StatusOr<std::unique_ptr<Engine>> Create(
      const Config& config, WellFormed well_formed,
      absl::Span<const Record> records, std::vector<Delivery>& recovered);

  absl::Status Admission() const override;
  bool HasRoom() const override;
  bool Counts(NodeId node) const override { return replication_.Counts(node); }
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
  void HandlePeerUp(NodeId peer, Effects& effects) override;
  void HandlePeerDown(NodeId peer) override;
  void HandleRoundTrip(NodeId peer, Duration time) override;
  void HandleTransit(const Transit& transit) override;

  bool IsMakingRoom() const override {
    return node_.wal.snapshots().IsMakingRoom();
  }
  size_t SnapshotBytesMax() const override {
    return node_.wal.snapshots().BytesMax();
  }
  bool WantsEntries() const override { return snapshotter_.WantsEntries(); }
  SnapshotPoint SnapshotOf() const override { return snapshotter_.Point(); }
  void AppendEntries(Payload entries, bool last, Effects& effects) override {
    node_.wal.snapshots().AppendEntries(std::move(entries), last, effects);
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
  // All that is not const. See core/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(node_, has_ticked_, acknowledged_, receiver_, snapshotter_, sender_,
            replication_, reads_, timer_, reconfiguration_, proposer_,
            election_);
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

  void HandleAppend(NodeId from, const Message& message, Effects& effects);
  void Differ(NodeId from, Index refused, Effects& effects);
  void Acknowledge(bool again, Effects& effects);
  void LearnCommit(Index commit, Effects& effects);
  void Deliver(Effects& effects);
  void HandleHeartbeat(NodeId from, const Message& message, Effects& effects);

  void HandleReadAt(NodeId from, const ReadAt& read, Effects& effects);

  void Compact(Index replicated);
  void CompleteSnapshot(Effects& effects);
  void InstallSnapshot(Effects& effects);
  void HandlePart(NodeId from, const Message& message, Effects& effects);

  void HandleAnswer(NodeId from, const Message& message, Effects& effects);
  void MaybeCommit(Effects& effects);

  bool HearLeader(NodeId from, Term term, Effects& effects);
  void StartLeading(Effects& effects);
  void HandleDenied(NodeId from, const Denied& denied, Effects& effects);

  NodeState node_;
  const WellFormed well_formed_;
  bool has_ticked_ = false;

  Index acknowledged_ = 0;  // The leader has been told so.

  SnapshotReceiver receiver_{node_, &node_.wal.snapshots()};
  Snapshotter snapshotter_{node_, &node_.wal.snapshots(), &node_.compactor,
                           &receiver_};
  SnapshotSender sender_{node_, &snapshotter_};
  Replication replication_{node_, &node_.log, &sender_};
  ReadIndex reads_{node_, &replication_};
  ElectionTimer timer_{node_};
  Reconfiguration reconfiguration_{node_, timer_, &node_.wal, &replication_};
  Proposer proposer_{node_,       well_formed_,  &node_.proposals,
                     &node_.hard, &replication_, &reconfiguration_};
  Election election_{node_,         &node_.hard, &node_.soft,
                     &node_.log,    &timer_,     &sender_,
                     &replication_, &reads_,     &reconfiguration_};
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_ENGINE_H_
