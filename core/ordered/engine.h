// Engine: one node of mode ordered. There is one log, as in mode raft, though f of the
// nodes lie. A leader signs what comes next, and one round of votes decides it.
//
//   Propose ── PROPOSE ──► leader ── ORDER, SEAL ──► all ── ACCEPT ──► all: decided
//                          its own disk at the same time
//
// The parts, one idea per file, beside the log (sequence/log.h):
//   choice.h      which log a new view may begin with
//   proofs.h      what is signed, and what nodes show each other
//   orders.cc     the leader's line, the votes on it, and what is decided
//   views.cc      when a leader is given up, and how the next one begins
//   pace.h        whether a leader is slow; times.h: whether its time is true
//   members.cc    nodes whose disk is new
//   lists.cc      nodes that come and go
//   fetch.cc      what this node lacks, and gets from others
//   proposals.cc  the own writes, handed to one leader after the other
//   reads.h       reads that see all that was answered before them
//   retention.cc  what is forgotten, and the snapshots that allow it
//   recovery.cc   what a start makes of the records
//   transfer.cc   the state, for who lacks what is forgotten; checkpoint_store.h has the snapshots
//
// Guarantees, while at most f = ⌊(n−1)/3⌋ nodes lie or are down: as in mode raft. What a
// correct node answers is true, whoever leads.

#ifndef DISTDB_CORE_ORDERED_ENGINE_H_
#define DISTDB_CORE_ORDERED_ENGINE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/config.h"
#include "core/journal.h"
#include "core/little_endian.h"
#include "core/message.h"
#include "core/node_set.h"
#include "core/ordered/attestations.h"
#include "core/ordered/chain.h"
#include "core/ordered/checkpoint_store.h"
#include "core/ordered/checkpoints.h"
#include "core/ordered/choice.h"
#include "core/ordered/configuration.h"
#include "core/ordered/disk_status.h"
#include "core/ordered/entry_validator.h"
#include "core/ordered/leader_monitor.h"
#include "core/ordered/log_fetcher.h"
#include "core/ordered/messages.h"
#include "core/ordered/node_state.h"
#include "core/ordered/normal_case.h"
#include "core/ordered/notes.h"
#include "core/ordered/pace.h"
#include "core/ordered/proofs.h"
#include "core/ordered/proposer.h"
#include "core/ordered/quorums.h"
#include "core/ordered/readmission.h"
#include "core/ordered/reads.h"
#include "core/ordered/state_sum.h"
#include "core/ordered/state_transfer.h"
#include "core/ordered/times.h"
#include "core/ordered/view_change_messages.h"
#include "core/ordered/view_changer.h"
#include "core/ordered/view_state.h"
#include "core/ordered/vote_tally.h"
#include "core/ordered/voted_log.h"
#include "core/ordered/wal.h"
#include "core/replicator.h"
#include "core/sequence/compactor.h"
#include "core/sequence/index.h"
#include "core/sequence/log.h"
#include "core/sequence/proposal_queue.h"
#include "core/snapshot_writer.h"

namespace distdb::ordered {

class Engine final : public Replicator {
 public:
  // See ModeRow::make. InvalidArgument where Config::signer is missing.
  static absl::StatusOr<std::unique_ptr<Engine>> Create(
      const Config& config, WellFormed well_formed,
      absl::Span<const Record> records, std::vector<Delivery>& recovered);

  absl::Status Admission() const override;
  bool HasRoom() const override { return proposer_.HasRoom(); }
  InstanceId Propose(Payload payload, Effects& effects) override;
  uint64_t BeginRead() override { return reads_.Begin(); }
  uint64_t ReadableUpTo() const override { return reads_.readable(); }

  void NoteTime(WallTime time) override { node_.times.NoteTime(time); }
  void NoteClocks(WallTime latest) override { node_.times.NoteClocks(latest); }
  void NoteFirstExpiry(int64_t at) override { node_.times.NoteFirstExpiry(at); }
  void HandleTick(Time now, Effects& effects) override;
  void HandleMessage(NodeId from, const Message&, Effects&) override;
  void HandlePersisted(Token token, Effects& effects) override;
  void HandlePersistFailed(Token token, Effects& effects) override;
  void HandleLoaded(const Record& record, Effects& effects) override {
    checkpoints_.HandleLoaded(record, effects);
  }
  void HandleLoadFailed(Token token, Effects& effects) override {
    checkpoints_.HandleLoadFailed(token, effects);
  }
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
  bool WantsEntries() const override { return checkpoints_.WantsEntries(); }
  SnapshotPoint SnapshotOf() const override { return checkpoints_.Point(); }
  void NotePassed(absl::string_view key) override {
    checkpoints_.NotePassed(key);
  }
  void AppendEntries(Payload entries, bool last, Effects& effects) override {
    checkpoints_.AppendEntries(std::move(entries), last, effects);
  }

  Time NextDeadline() const override;
  Seq Watermark(NodeId origin) const override;
  PeerView View(NodeId peer) const override;
  std::optional<Leadership> Leads() const override;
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

 private:
  friend class Inspector;
  Engine(const Config& config, WellFormed well_formed);
  template <typename Archive>
  void Fields(Archive& archive);  // saved.cc

  Peer& PeerOf(NodeId node) { return peers_[node.value()]; }
  const Peer& PeerOf(NodeId node) const { return peers_[node.value()]; }

  void GoOn(Effects& effects);  // Does whatever can be done now.
  void NoteWaiting();           // Since when something waits, or is lacking.
  // Says again what others may not have heard, where something is not done.
  bool HasToSayAgain() const;
  bool Lacks() const;  // Whether others have accepted what is not here.
  void FindReadable();
  void SayAgain(NodeSet to, Effects& effects);

  SignedPlace EndOfMembers() const;
  void SayEnd(NodeSet to, Effects& effects) const;
  void HearOfEnd(NodeId from, const SignedPlace& at, Effects& effects);
  bool ProvesNextMembers(const Beginning& begun) const;
  void HearOfNextMembers(const Beginning& begun, NodeId from, Effects& effects);
  void MaybeTakeMembers(Effects& effects);
  void TakeMembers(Effects& effects);
  void BeginMembers(Effects& effects);
  void OrderMembers(const Entry& entry, Effects& effects);
  bool MayChangeTo(const Members& next);
  void PleadForMembers(const Entry& entry, bool of_listener, Effects& effects);
  void AskToCount(Effects& effects);

  absl::Status Recover(absl::Span<const Record> records,
                       std::vector<Delivery>& recovered);

  void ForgetPeer(NodeId node);

  void Deliver(Effects& effects);

  void HandlePropose(NodeId from, const Message& message, Effects& effects);

  void CatchUp(Effects& effects);
  void HandleFetchFailure(LogFetcher::Failure failure, Effects& effects);

  void HandleVouch(NodeId from, const Message& message, Effects& effects);
  void CompleteCheckpoint(Effects& effects);
  void InstallCheckpoint(Effects& effects);
  void DiscardState(Effects& effects);
  void Compact();

  void HandleSafe(NodeId from, const Message& message, Effects& effects);
  void HandleBegun(NodeId from, const Message& message, Effects& effects);
  void StartView(Effects& effects);

  NodeState node_;
  Lists lists_;
  bool has_ticked_ = false;

  std::vector<Peer> peers_;

  Time again_at_ = kNever;
  Duration again_wait_ = 0;

  bool lacks_ = false;
  Time behind_since_;  // Or since it last asked, or got more.

  Reads reads_{node_.configuration.quorums(), node_.config.nodes,
               node_.config.self, node_.config.raft.process};
  ViewChangeMessages view_changes_{node_};
  LeaderMonitor monitor_{node_, view_changes_, &node_.views};
  NormalCase normal_case_{node_,        &node_.log, &node_.votes,
                          &node_.peers, &node_.wal, &monitor_};
  Proposer proposer_{node_, &node_.proposals, &normal_case_, &monitor_};
  Readmission readmission_{node_,      &node_.disk,      &node_.views,
                           &node_.wal, &node_.proposals, &proposer_,
                           &monitor_};
  Attestations attestations_{node_};
  StateTransfer transfer_{node_, &attestations_};
  LogFetcher fetcher_{node_, &view_changes_, &normal_case_, &monitor_};
  Checkpoints checkpoints_{node_,      attestations_,          fetcher_,
                           &node_.log, &node_.wal.snapshots(), &transfer_};
  ViewChanger view_changer_{node_,         &node_.views,   &node_.log,
                            &node_.wal,    &view_changes_, &monitor_,
                            &normal_case_, &fetcher_};
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_ENGINE_H_
