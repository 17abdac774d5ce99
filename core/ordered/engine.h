// Engine: one node of mode ordered, a replicated log that tolerates
// f = ⌊(n−1)/3⌋ Byzantine nodes. README.md describes the protocol.
//
// The engine dispatches events to the components listed at the end of this file,
// and runs the steps that span several of them. A component uses only those
// listed before it, and changes only what it is given a pointer to.
//
// For safety, start with voted_log.h. For liveness, start with leader_monitor.h.

#ifndef DISTDB_CORE_ORDERED_ENGINE_H_
#define DISTDB_CORE_ORDERED_ENGINE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/ordered/attestations.h"
#include "core/ordered/checkpoints.h"
#include "core/ordered/disk_certificates.h"
#include "core/ordered/leader_monitor.h"
#include "core/ordered/log_fetcher.h"
#include "core/ordered/node_state.h"
#include "core/ordered/normal_case.h"
#include "core/ordered/proposer.h"
#include "core/ordered/read_fallback.h"
#include "core/ordered/readmission.h"
#include "core/ordered/reads.h"
#include "core/ordered/reassembler.h"
#include "core/ordered/reconfiguration.h"
#include "core/ordered/state_transfer.h"
#include "core/ordered/view_change_messages.h"
#include "core/ordered/view_changer.h"
#include "core/protocol/members.h"
#include "core/protocol/memory_use.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/protocol/state_listener.h"
#include "core/protocol/streams.h"
#include "core/replicator.h"

namespace distdb::ordered {

class Engine final : public Replicator {
 public:
  // See ModeRow::make. InvalidArgument where Config::signer is missing.
  static absl::StatusOr<std::unique_ptr<Engine>> Create(
      const Config& config, WellFormed well_formed,
      absl::Span<const Record> records, std::vector<Delivery>& recovered);

  absl::Status Admission() const override;
  bool HasRoom() const override {
    return proposer_.HasRoom() && node_.log_time != WallTime(0);
  }
  InstanceId Propose(Payload payload, Effects& effects) override;
  uint64_t BeginRead() override { return reads_.Begin(); }
  uint64_t ReadableUpTo() const override { return reads_.readable(); }

  void NoteTime(WallTime time) override { node_.log_time = time; }
  void BeginBarrier() override;
  bool MayTick() const override;
  InstanceId ProposeTick(const Payload& tick, Effects& effects) override;
  void HandleTick(Time now, Effects& effects) override;
  void HandleMessage(NodeId from, const Message&, Effects&) override;
  void HandlePersisted(Token token, Effects& effects) override;
  void HandlePersistFailed(Token token, Effects& effects) override;
  void HandleLoaded(const Record& record, Effects& effects) override {
    checkpoints_.HandleLoaded(record, effects);
  }
  void HandleLoadFailed(Token token, Effects& effects) override {
    checkpoints_.HandleLoadFailed(token, effects);
    UpdateTimers();
  }
  void HandleReclaim(const Reclaim& reclaim, Effects& effects) override {
    checkpoints_.HandleReclaim(reclaim, effects);
    checkpoints_.DiscardRecords(effects);
    UpdateTimers();
  }
  void HandlePeerUp(NodeId peer, Effects& effects) override;
  void HandlePeerDown(NodeId peer) override;
  void NoteTakesSlices(NodeId peer, bool takes) override {
    node_.peers.NoteTakesSlices(peer, takes);
  }
  void HandleRoundTrip(NodeId peer, Duration time) override;
  void HandleTransit(const Transit& transit) override;

  bool PauseDelivery(bool is_paused, Effects& effects) override {
    node_.log.set_paused(is_paused);
    if (!is_paused) Advance(effects);
    return true;
  }

  bool IsMakingRoom() const override {
    return node_.wal.snapshots().IsMakingRoom();
  }
  void NoteStateBytes(size_t bytes) override {
    checkpoints_.NoteStateBytes(bytes);
  }
  bool IsWritingSnapshot() const override {
    return node_.wal.snapshots().is_under_way();
  }
  bool WantsEntries() const override { return checkpoints_.WantsEntries(); }
  uint64_t LastSnapshotPosition() const override {
    return checkpoints_.latest_index();
  }
  SnapshotPoint SnapshotOf() const override { return checkpoints_.Point(); }
  void NotePassed(absl::string_view key) override {
    checkpoints_.NotePassed(key);
  }
  void AppendEntries(Payload entries, bool last, Effects& effects) override {
    checkpoints_.AppendEntries(std::move(entries), last, effects);
  }
  ValueFetcher* value_fetcher() override { return &node_.wal.values(); }
  Token RecordOfRun(NodeId peer, uint64_t index, uint64_t run) override {
    return checkpoints_.RecordOfRun(peer, index, run);
  }

  Time NextDeadline() const override;
  Seq Watermark(NodeId origin) const override;
  PeerView View(NodeId peer) const override;
  std::optional<Leadership> Leads() const override;
  bool LacksViews() const override {
    return AreViewsScarce(node_.config.ordered, node_.view());
  }
  bool Counts(NodeId node) const override;
  const Members* AppliedMembers() const override {
    return &node_.configuration.members();
  }
  const Members* LastMembers() const override {
    return &node_.configuration.members();
  }
  void HandleChangeMembers(const ChangeMembers&, Effects& effects) override;
  void HandleLetLead(NodeId node, Effects& effects) override;
  MemoryUse Memory() const override;
  void Describe(StateListener& listener) const override;
  void Save(FieldWriter& writer) const override;
  void Load(FieldReader& reader) override;

  void Fields(auto& archive) {
    archive(node_, reads_, view_changes_, monitor_, normal_case_, reassembler_,
            held_, proposer_, read_fallback_, certificates_, readmission_,
            attestations_, transfer_, fetcher_, checkpoints_, view_changer_,
            reconfiguration_, has_ticked_, retransmit_at_, retransmit_interval_,
            is_behind_, behind_since_, awaited_commit_, leader_sent_at_,
            barrier_read_);
  }

 private:
  friend class Inspector;  // Read-only, for tests and checkers.

  Engine(const Config& config, WellFormed well_formed)
      : node_(config, well_formed) {}
  absl::Status Recover(absl::Span<const Record> records,
                       std::vector<Delivery>& recovered);

  // Whether this node, in its present state, must not act on the message.
  bool Ignores(NodeId from, const Message& message) const;
  // These messages concern more than one component.
  void HandleOrder(NodeId from, const Message& message, Effects& effects);
  void HandlePropose(NodeId from, const Message& message, Effects& effects);
  void HandleSafe(NodeId from, const Message& message, Effects& effects);
  void HandleBegun(NodeId from, const Message& message, Effects& effects);
  void HandleVouch(NodeId from, const Message& message, Effects& effects);

  // Takes every step that the last event has enabled.
  void Advance(Effects& effects);
  void ApplyCommitted(Effects& effects);
  void Compact();
  // Whether the checkpoint being installed will replace entries beyond its own index.
  bool DownloadConflicts() const;
  void StartView(Effects& effects);
  void CompleteReconfiguration(Effects& effects);
  void StartConfiguration(Effects& effects);
  void ForgetPeer(NodeId node);
  void CompleteCheckpoint(Effects& effects);
  void InstallCheckpoint(Effects& effects);
  void DiscardState(Effects& effects);
  // Whether no entries can bring this node further.
  bool LacksState() const;
  bool IsLeaderSending() const {
    return fetcher_.IsLeaderSending() || reassembler_.AwaitsNext();
  }
  void RestartCatchUpTimer();
  void CatchUp(Effects& effects);
  void HandleFetchFailure(LogFetcher::Failure failure, Effects& effects);
  std::optional<Index> OwnReadIndex() const;
  void ReleaseReads();
  void Retransmit(NodeSet to, Effects& effects);

  void ScheduleRetransmission();
  void UpdateTimers();
  Time CatchUpAt() const;
  Time ReadRoundAt() const;

  NodeState node_;
  Reads reads_{node_.quorums(), node_.config.nodes, node_.self(),
               node_.config.raft.process};
  ViewChangeMessages view_changes_{node_};
  LeaderMonitor monitor_{node_, view_changes_, &node_.views};
  NormalCase normal_case_{node_,        &node_.log, &node_.votes,
                          &node_.peers, &node_.wal, &monitor_};
  Reassembler reassembler_{node_, monitor_};
  HeldWrites held_{node_};
  Proposer proposer_{node_, &node_.proposals, &held_, &normal_case_, &monitor_};
  ReadFallback read_fallback_{node_, &reads_, &proposer_};
  DiskCertificates certificates_{node_, &node_.wal};
  Readmission readmission_{node_,      &node_.disk,      &node_.views,
                           &node_.wal, &node_.proposals, &proposer_,
                           &monitor_,  &certificates_};
  Attestations attestations_{node_};
  StateTransfer transfer_{node_, &attestations_, &node_.wal.values()};
  LogFetcher fetcher_{node_, &view_changes_, &normal_case_, &monitor_};
  Checkpoints checkpoints_{node_,      attestations_,          fetcher_,
                           &node_.log, &node_.wal.snapshots(), &transfer_,
                           &proposer_};
  ViewChanger view_changer_{node_,         &node_.views,   &node_.log,
                            &node_.wal,    &view_changes_, &monitor_,
                            &normal_case_, &fetcher_};
  Reconfiguration reconfiguration_{
      node_,      readmission_, &node_.configuration, &node_.views,
      &node_.log, &monitor_,    &normal_case_,        &fetcher_};

  bool has_ticked_ = false;
  Time retransmit_at_ = kNever;
  Duration retransmit_interval_ = node_.config.resend_interval;
  // Missing entries get one retry interval to arrive before they are fetched.
  bool is_behind_ = false;
  Time behind_since_;
  // Known to be committed by then. Until it is here, the leader's entries gain it no more time.
  Index awaited_commit_ = 0;
  Time leader_sent_at_;  // When the leader's link last had entries in transit.
  uint64_t barrier_read_ = 0;  // The ticket of the read in a tick's barrier.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_ENGINE_H_
