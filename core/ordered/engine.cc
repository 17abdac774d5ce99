#include "core/ordered/engine.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/little_endian.h"
#include "core/consensus/log.h"
#include "core/numbers.h"
#include "core/ordered/disk_certificates.h"
#include "core/ordered/log_server.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/ordered/recovery.h"
#include "core/ordered/voted_log.h"
#include "core/protocol/fault.h"
#include "core/protocol/foreign_record.h"
#include "core/protocol/value_fields.h"

namespace distdb::ordered {

absl::StatusOr<std::unique_ptr<Engine>> Engine::Create(
    const Config& config, WellFormed well_formed,
    absl::Span<const Record> records, std::vector<Delivery>& recovered) {
  if (config.signer == nullptr) {
    return absl::InvalidArgumentError(
        "this mode signs its messages: configure a key for each member");
  }
  std::unique_ptr<Engine> engine(new Engine(config, well_formed));
  absl::Status status = engine->Recover(records, recovered);
  if (!status.ok()) return status;
  return engine;
}

absl::Status Engine::Recover(absl::Span<const Record> records,
                             std::vector<Delivery>& recovered) {
  absl::StatusOr<RecoveredState> state =
      RecoverState(node_.config, records, node_.validator, node_.configuration);
  if (!state.ok()) return state.status();
  for (const Record& record : records) {
    if (!node_.wal.Recover(record)) return NoSuchInstance(record);
    if (IsOfSnapshot(record.kind)) checkpoints_.Track(record);
  }
  VotedLog& log = node_.log;
  log.Restore(*state);
  checkpoints_.FindFirstNeeded(records);
  // A crash has prevented this checkpoint. It is taken before the rest is applied.
  const Index missed = checkpoints_.LastMandatory();
  while (log.CanApply() && (missed == 0 || log.applied_index() < missed)) {
    if (log.ApplyNext().IsWrite()) {
      const Index index = log.applied_index();
      recovered.push_back(log.DeliveryOf(
          index, std::prev(state->configurations.lower_bound(index))->second));
    }
  }
  if (const Index last = log.applied_index(); log.entries().Holds(last)) {
    node_.configuration.NoteApplied(log.entries().At(last), last);
  }
  if (missed != 0) checkpoints_.TakeHere();
  // In unverified entries, a leader may have forged a session of this node.
  const auto sessions = log.entries().SessionsAt(log.verified_index());
  node_.proposals.Renew(sessions[node_.self().value()].life + 1, node_.now);
  reads_.SetQuorums(node_.quorums());
  reconfiguration_.NoteConfigurationStarted();
  certificates_.Restore(state->certificates);
  readmission_.Restore(*state);
  fetcher_.Restore(std::move(state->endorsed));
  normal_case_.Resume(state->abstains_in);
  view_changer_.Restore(*state, /*has_run=*/!records.empty());
  return absl::OkStatus();
}

// --- Events ---

InstanceId Engine::Propose(Payload payload, Effects& effects) {
  DISTDB_CHECK(Admission().ok() && HasRoom(), "the caller asks first");
  const InstanceId id = proposer_.Propose(payload, effects);
  read_fallback_.NoteProposed(id.seq);
  UpdateTimers();
  return id;
}

void Engine::BeginBarrier() {
  held_.BeginBarrier();
  barrier_read_ = reads_.Begin();
}

bool Engine::MayTick() const {
  return reads_.readable() >= barrier_read_ && !held_.BlocksBarrier() &&
         node_.proposals.is_open() && node_.CanVote() && Admission().ok();
}

InstanceId Engine::ProposeTick(const Payload& tick, Effects& effects) {
  DISTDB_CHECK(MayTick(), "a tick waits for its barrier");
  held_.EndBarrier();
  const InstanceId id = proposer_.Propose(tick, effects);
  UpdateTimers();
  return id;
}

void Engine::HandleTick(Time now, Effects& effects) {
  const bool is_due = now >= NextDeadline();
  node_.now = now;
  if (!std::exchange(has_ticked_, true)) {
    monitor_.Start();
    node_.proposals.RestartWait(now);
    // An earlier release began to replay the log here, under old configurations.
    if (node_.configuration.IsJoining() && node_.log.last_index() > 0 &&
        !node_.disk.is_admitted())
      DiscardState(effects);
    readmission_.Start(effects);
  } else if (!is_due) {
    return;
  }
  readmission_.Tick(view_changes_, effects);
  reconfiguration_.Tick(effects);
  node_.wal.Tick(now, effects);
  normal_case_.Tick(effects);
  if (reassembler_.AwaitsNext()) leader_sent_at_ = now;
  reassembler_.Tick(effects);
  monitor_.Tick(effects);
  proposer_.Tick(effects);
  if (now >= ReadRoundAt()) {
    node_.Send(node_.others(), reads_.Ask(now, OwnReadIndex()), effects);
    ReleaseReads();
  }
  read_fallback_.Tick(effects);
  if (now >= CatchUpAt()) CatchUp(effects);
  fetcher_.Tick(reassembler_.AwaitsNext(), effects);
  if (now >= retransmit_at_) {
    checkpoints_.Retransmit(effects);
    Retransmit(node_.others(), effects);
    if (node_.configuration.IsVoter()) {
      retransmit_interval_ =
          std::min(2 * retransmit_interval_, node_.config.resend_interval_max);
    }
    retransmit_at_ = now + retransmit_interval_;
  }
  Advance(effects);
}

void Engine::HandleMessage(NodeId from, const Message& message,
                           Effects& effects) {
  const InstanceId& id = message.instance;
  if (id.epoch != node_.config.epoch) return;
  if (IsDiskCertificate(message)) {
    // The sender may be a member of a configuration that this node has lost.
    readmission_.HandleCertificate(from, message, effects);
    return Advance(effects);
  }
  if (!node_.others().Contains(from) || Ignores(from, message)) return;
  if (!Has(message.kind, message_traits::kNumbers) ||
      id.origin.value() >= static_cast<uint32_t>(node_.config.nodes)) {
    effects.faults.push_back(
        {.node = from, .kind = FaultKind::kMalformedMessage, .instance = id});
    return;
  }
  const Digest& numbers = message.digest;
  switch (message.kind) {
    case MessageKind::kPropose:
      HandlePropose(from, message, effects);
      break;
    case MessageKind::kOrder:
      if (ReadNumbers<Order>(numbers).asked != 0) {
        HandleFetchFailure(fetcher_.HandleEntry(from, message, effects),
                           effects);
        // Part of a log changes nothing, and Advance is slow in a view change.
        if (fetcher_.target() != nullptr) return;
      } else {
        HandleOrder(from, message, effects);
        if (from == node_.InstalledLeader())
          reassembler_.NoteOrder(ReadNumbers<Order>(numbers).index);
      }
      break;
    case MessageKind::kHeader:
    case MessageKind::kSlice: {
      const std::optional<Message> order =
          message.kind == MessageKind::kHeader
              ? reassembler_.HandleHeader(from, message, effects)
              : reassembler_.HandleSlice(from, message, effects);
      if (!order.has_value() || Ignores(node_.InstalledLeader(), *order))
        return;
      HandleOrder(node_.InstalledLeader(), *order, effects);
      break;
    }
    case MessageKind::kMissing:
      return normal_case_.disseminator().HandleMissing(
          from, ReadNumbers<Missing>(numbers), effects);
    case MessageKind::kDigests:
      return fetcher_.HandleDigests(from, message, effects);
    case MessageKind::kSeal:
      normal_case_.HandleSeal(from, message, effects);
      break;
    case MessageKind::kAccept:
      if (normal_case_.HandleAccept(from, message, effects)) {
        readmission_.NoteVote(from, ReadNumbers<Accept>(numbers).view);
        fetcher_.NoteVote();
      }
      break;
    case MessageKind::kAsk:
      AnswerFetch(node_, fetcher_, checkpoints_, from, message, effects);
      break;
    case MessageKind::kGiveUp: {
      const auto [view, transferee] = ReadNumbers<GiveUp>(numbers);
      monitor_.NoteRequest(from, view, transferee);
      break;
    }
    case MessageKind::kLeft:
      readmission_.NoteViewChange(from);
      view_changes_.Add(from, ReadNumbers<Left>(numbers).view, message.payload);
      break;
    case MessageKind::kChoice:
      view_changer_.HandleProposal(from, message);
      break;
    case MessageKind::kSafe:
      HandleSafe(from, message, effects);
      break;
    case MessageKind::kBegun:
      HandleBegun(from, message, effects);
      break;
    case MessageKind::kLook:
      if (const std::optional<Index> index = OwnReadIndex()) {
        node_.Send(NodeSet::Of(from),
                   Looked{ReadNumbers<Look>(numbers).ticket, *index}, effects);
      }
      break;
    case MessageKind::kLooked:
      reads_.Hear(from, ReadNumbers<Looked>(numbers));
      ReleaseReads();
      break;
    case MessageKind::kVouch:
      HandleVouch(from, message, effects);
      break;
    case MessageKind::kGet:
      checkpoints_.HandleGet(from, ReadNumbers<Get>(numbers), effects);
      break;
    case MessageKind::kPiece:
      transfer_.HandlePiece(from, message, effects);
      if (transfer_.IsVerifying()) checkpoints_.WriteDownload(effects);
      break;
    case MessageKind::kKnow:
      readmission_.HandleKnow(from, ReadNumbers<Know>(numbers), effects);
      break;
    default:
      return;
  }
  Advance(effects);
}

bool Engine::Ignores(NodeId from, const Message& message) const {
  const MessageKind kind = message.kind;
  if (certificates_.is_refounded()) return true;
  if (certificates_.IsRefounded(from))
    return kind != MessageKind::kKnow && kind != MessageKind::kPropose;
  if (node_.configuration.IsJoining()) {
    return kind != MessageKind::kKnow && kind != MessageKind::kVouch &&
           kind != MessageKind::kPiece;
  }
  if (node_.MayReplayReconfiguration()) return false;
  const Digest& numbers = message.digest;
  return (kind == MessageKind::kOrder &&
          ReadNumbers<Order>(numbers).life == 0) ||
         (kind == MessageKind::kSafe &&
          ListOf(ReadNumbers<Safe>(numbers).view) > 0) ||
         (kind == MessageKind::kBegun &&
          ListOf(ReadNumbers<Begun>(numbers).view) > 0);
}

void Engine::HandleOrder(NodeId from, const Message& message,
                         Effects& effects) {
  if (normal_case_.HandleOrder(from, message, effects) &&
      node_.log.commit_index() >= awaited_commit_)
    RestartCatchUpTimer();
}

void Engine::HandlePropose(NodeId from, const Message& message,
                           Effects& effects) {
  const auto propose = ReadNumbers<sequence::Propose>(message.digest);
  const Entry entry{.life = propose.life,
                    .instance = message.instance,
                    .payload = message.payload};
  if (node_.validator.IsTooLargeForOrigin(entry)) return;
  if (node_.validator.IsMalformed(entry)) {
    node_.ReportMalformed(from, effects);
  } else if (entry.ListsMembers()) {
    // A request from the leader would only be forwarded back to it.
    if (from != node_.leader()) reconfiguration_.HandleRequest(entry, effects);
  } else if (!readmission_.IsThrottled(entry)) {
    proposer_.HandleProposal(from, propose.term, entry, effects);
  }
}

void Engine::HandleSafe(NodeId from, const Message& message, Effects& effects) {
  const auto safe = ReadNumbers<Safe>(message.digest);
  if (safe.view != node_.configuration.NextFirstView()) {
    return view_changer_.HandleEndorsement(from, message);
  }
  ByteReader reader(message.payload.bytes());
  reconfiguration_.HandleEndorsement(from, ReadSigned(safe.index, reader),
                                     effects);
}

void Engine::HandleBegun(NodeId from, const Message& message,
                         Effects& effects) {
  ByteReader reader(message.payload.bytes());
  const auto certificate = ReadBeginning(reader, node_.config.nodes);
  if (!certificate.has_value() || reader.remaining() > 0) {
    node_.ReportMalformed(from, effects);
  } else if (certificate->view == node_.configuration.NextFirstView()) {
    reconfiguration_.HandleCertificate(from, *certificate, effects);
  } else {
    view_changer_.HandleCertificate(from, *certificate, effects);
  }
}

void Engine::HandleVouch(NodeId from, const Message& message,
                         Effects& effects) {
  const auto vouch = ReadNumbers<Vouch>(message.digest);
  if (message.payload.size() == 0) {
    return attestations_.NoteCompacted(from, vouch.index);
  }
  const bool is_first =
      attestations_.Add(from, {vouch.index, vouch.pieces, message.payload});
  if (!checkpoints_.CompareWithPeers()) DiscardState(effects);
  Compact();
  if (vouch.index <= node_.log.commit_index()) return;
  // A transfer needs the attestations of f more nodes.
  if (is_first)
    node_.Send(node_.others().Without(from), kWhichCheckpoints, effects);
  node_.log.Commit(transfer_.MaybeStart(effects, normal_case_.IsFollowing()),
                   CommitReason::kCheckpoint);
}

void Engine::HandlePersisted(Token token, Effects& effects) {
  while (const std::optional<Record> record = node_.wal.PopDurable(token)) {
    switch (record->kind) {
      case RecordKind::kView:
        if (node_.wal.durable_views() == node_.disk.admission_record())
          Retransmit(node_.others(), effects);
        break;
      case RecordKind::kHeld:

        node_.log.NoteDurable(node_.wal.durable_entries(), record->token);
        fetcher_.NoteDurable(node_.wal.durable_entries(), record->token);
        break;
      case RecordKind::kSealed:
      case RecordKind::kBegin:
        monitor_.pace().NoteDurable(node_.now, node_.wal.durable_seals());
        break;
      default:
        if (checkpoints_.NoteDurable(*record)) CompleteCheckpoint(effects);
    }
  }
  Advance(effects);
}

void Engine::HandlePersistFailed(Token token, Effects&) {
  node_.wal.snapshots().Refuse(token, node_.now);
}

void Engine::HandlePeerUp(NodeId peer, Effects& effects) {
  node_.peers.SetLink(peer, true);
  normal_case_.disseminator().NoteLink(peer, /*is_backed_up=*/false);
  certificates_.NoteLinkUp(peer, effects);
  if (!node_.others().Contains(peer)) return;  // It is no member.
  if (node_.configuration.IsJoining())
    node_.Send(NodeSet::Of(peer), Get(), effects);
  if (peer == node_.leader()) node_.proposals.SetRetryInterval(0);
  readmission_.NoteLinkUp(peer, effects);
  proposer_.BroadcastAgain();
  Retransmit(NodeSet::Of(peer), effects);
  Advance(effects);
}

void Engine::HandlePeerDown(NodeId peer) {
  node_.peers.SetLink(peer, false);
  normal_case_.disseminator().NoteLink(peer, /*is_backed_up=*/false);
  monitor_.NoteLinkDown(peer);
}

void Engine::HandleRoundTrip(NodeId peer, Duration time) {
  node_.peers.NoteRoundTrip(peer, time);
  monitor_.NoteRoundTrip(peer, time);
}

void Engine::HandleTransit(const Transit& transit) {
  if (IsLeaderSending()) leader_sent_at_ = node_.now;
  node_.peers.NoteTransit(transit);
  normal_case_.disseminator().NoteLink(transit.peer, transit.is_backed_up);
}

void Engine::HandleLetLead(NodeId node, Effects& effects) {
  if (!node_.quorums().voters.Contains(node)) return;
  monitor_.TransferLeadership(node);
  Advance(effects);
}

void Engine::HandleChangeMembers(const ChangeMembers& change,
                                 Effects& effects) {
  reconfiguration_.Request(change, effects);
}

// --- Steps that span several components ---

void Engine::Advance(Effects& effects) {
  fetcher_.CancelIfCommitted();
  normal_case_.Advance(effects);
  if (node_.log.CanApply()) ApplyCommitted(effects);
  reconfiguration_.OrderDeferred(effects);
  monitor_.SuspectIfSlow(effects);
  if (reconfiguration_.MaybeSwitch()) CompleteReconfiguration(effects);
  view_changer_.MaybeEnterView(effects);
  fetcher_.DropConflictingDrafts();
  if (!reconfiguration_.IsFetchingEnd() && view_changer_.Advance(effects)) {
    StartView(effects);
  }
  if (!view_changer_.has_rejected()) monitor_.MaybeWithdraw(effects);
  reassembler_.DropObsolete();
  monitor_.UnwatchOrdered();
  proposer_.AdvanceHeld(effects);
  normal_case_.RecordCommitIndex(effects);
  if (readmission_.IsAsking() && !LacksState()) readmission_.NoteHasState();
  UpdateTimers();
  ScheduleRetransmission();
  checkpoints_.DiscardRecords(effects);
  checkpoints_.WriteDownload(effects);
  checkpoints_.MaybeStart(effects);
  certificates_.Advance(effects);
  if (normal_case_.abstains() || DownloadConflicts())
    normal_case_.Abstain(effects);
}

bool Engine::DownloadConflicts() const {
  if (!transfer_.IsWriting()) return false;
  const Place& place = transfer_.download().state.place;
  return node_.log.commit_index() < place.index &&
         place.index < node_.log.last_index() && !node_.log.Has(place);
}

void Engine::ApplyCommitted(Effects& effects) {
  VotedLog& log = node_.log;
  const Duration latency = monitor_.UsualLatency(node_.leader());
  while (log.CanApply() && !checkpoints_.IsDue()) {
    const uint64_t bytes_before = log.applied_bytes();
    const Entry& entry = log.ApplyNext();
    monitor_.NoteApplied(entry, latency);
    if (entry.LetsInDisk()) {
      readmission_.NoteApplied(entry, effects);
      checkpoints_.NoteReadmission(entry);
    } else {
      checkpoints_.NoteApplied(entry, bytes_before);
    }
    if (entry.ListsMembers()) {
      reconfiguration_.NoteApplied(entry, effects);
      break;  // The next configuration commits what follows.
    }
    if (entry.IsWrite()) {
      effects.delivered.push_back(
          log.DeliveryOf(log.applied_index(), node_.configuration.shared()));
    }
    if (entry.instance.origin == node_.self()) proposer_.NoteApplied(&entry);
  }
  ReleaseReads();
  Compact();
}

void Engine::Compact() {
  checkpoints_.CompactLog();
  const Index oldest = node_.log.chain().base();
  if (oldest > 0) normal_case_.DropUnmatchedSeals(oldest - 1);
}

void Engine::StartView(Effects& effects) {
  retransmit_interval_ = node_.config.resend_interval;
  node_.proposals.SetRetryInterval(node_.RetryInterval());
  readmission_.NoteViewInstalled(effects);
  proposer_.Retry(/*broadcast=*/false, effects);
}

void Engine::CompleteReconfiguration(Effects& effects) {
  const Members& members = node_.configuration.members();
  const NodeId changed = members.changed;
  if (changed == node_.self()) {
    if (members.is_new_machine) readmission_.NoteReplaced(changed);
  } else if (members.is_new_machine || !node_.others().Contains(changed)) {
    ForgetPeer(changed);
    node_.peers.ForgetCommitIndex(changed);
  }
  StartConfiguration(effects);
  // A download may have begun on the word of fewer voters than can now be Byzantine.
  if (transfer_.IsActive() && !transfer_.IsWriting()) transfer_.Cancel();
  // A new machine starts from this one.
  checkpoints_.TakeHere();
}

void Engine::StartConfiguration(Effects& effects) {
  reconfiguration_.NoteConfigurationStarted();
  reads_.SetQuorums(node_.quorums());
  certificates_.DropInvalid();
  monitor_.UnwatchAll();  // Origins that are still members broadcast again.
  proposer_.NoteConfigurationStarted();
  view_changer_.InstallFirstView(effects);
  StartView(effects);
  readmission_.NoteConfigurationStarted(effects);
  monitor_.ShortenTimeout(node_.leader());
  monitor_.SuspectIfUnreachable(effects);
}

// Another machine has this node number now, so the old one's messages are void.
void Engine::ForgetPeer(NodeId node) {
  reconfiguration_.Forget(node);
  node_.votes.Forget(node);
  view_changer_.Forget(node);
  attestations_.Forget(node);
  readmission_.NoteReplaced(node);
  view_changes_.Forget(node);
  monitor_.NoteRequest(node, 0);
}

void Engine::CompleteCheckpoint(Effects& effects) {
  if (transfer_.IsWriting()) InstallCheckpoint(effects);
  if (checkpoints_.empty()) return;  // Its state was discarded meanwhile.
  checkpoints_.AttestLatest(effects);
  if (!checkpoints_.CompareWithPeers()) DiscardState(effects);
  Compact();
}

void Engine::InstallCheckpoint(Effects& effects) {
  StateTransfer::Download download = transfer_.Finish();
  const State& state = download.state;
  const Index index = state.place.index;
  VotedLog& log = node_.log;
  // The log may have caught up meanwhile, but the disk no longer has its start.
  if (index <= log.applied_index()) return log.Compact(index);

  effects.restored = {.after = log.applied_index(),
                      .position = index,
                      .entries = std::move(download.pieces)};
  if (!log.Has(state.place)) normal_case_.YieldToCheckpoint(index, effects);
  const std::vector<Session> before = log.applied_sessions();
  log.Install(state);
  fetcher_.Cancel();
  if (state.members.has_value() &&
      state.members->number > node_.configuration.number()) {
    for (const NodeId peer :
         NodeSet::FirstN(node_.config.nodes).Without(node_.self())) {
      if (log.AppliedSession(peer).disk != before[peer.value()].disk) {
        ForgetPeer(peer);
      }
    }
    node_.configuration.Adopt(*state.members, state.listed);
    StartConfiguration(effects);
  }
  readmission_.NoteCheckpointInstalled(effects);
  proposer_.NoteApplied(nullptr);
  ReleaseReads();
}

// The node starts over as if it had lost its disk.
void Engine::DiscardState(Effects& effects) {
  effects.restored = {.after = node_.log.applied_index(), .position = 0};
  node_.log.Reset();
  node_.configuration.DropPending();
  checkpoints_.Reset();
  normal_case_.Reset();
  fetcher_.Clear();
  readmission_.Revoke(effects);
}

bool Engine::LacksState() const {
  return node_.AwaitsCheckpoint() || attestations_.AreNeededEntriesCompacted();
}

void Engine::RestartCatchUpTimer() {
  behind_since_ = node_.now;
  awaited_commit_ = node_.KnownCommitIndex();
}

void Engine::CatchUp(Effects& effects) {
  RestartCatchUpTimer();
  if (node_.wal.journal().IsBackedUp()) return;
  if (transfer_.IsActive()) {
    transfer_.Retry(effects);
    // Its source may be Byzantine, so entries that are still to be had are fetched meanwhile.
    if (transfer_.IsVerified() || LacksState()) return;
  } else if (LacksState()) {
    node_.Send(node_.others(), Get(), effects);
    if (node_.AwaitsCheckpoint()) return;
    readmission_.NoteLacksState(effects);
  } else if (attestations_.IsCorrectVoterAhead()) {
    node_.Send(node_.others(), kWhichCheckpoints, effects);
  }
  fetcher_.AskForCertificates(effects);
  fetcher_.AskForCommittedHeads(effects);
  if (fetcher_.target() == nullptr) return fetcher_.FetchMissing(effects);
  HandleFetchFailure(fetcher_.Retry(effects), effects);
}

void Engine::HandleFetchFailure(LogFetcher::Failure failure, Effects& effects) {
  if (failure == LogFetcher::Failure::kTooLong) view_changer_.RejectProposal();
  if (failure != LogFetcher::Failure::kUnavailable) return;
  node_.views.DropCertificate();
  // Entries are compacted without a checkpoint only once every member has
  // reported them. So this node had them, and runs on an old copy of its disk.
  if (node_.disk.is_admitted() && attestations_.AreNeededEntriesCompacted() &&
      !attestations_.IsAnyAhead()) {
    readmission_.Revoke(effects);
  }
}

std::optional<Index> Engine::OwnReadIndex() const {
  if (!node_.CanVote()) return std::nullopt;
  return node_.log.read_index();
}

void Engine::ReleaseReads() {
  // The next configuration may already have acknowledged later writes.
  if (!node_.configuration.pending().has_value()) {
    reads_.Find(node_.log.applied_index());
  }
  read_fallback_.NoteApplied();
}

// Lost messages are never queued. A node repeats its current state instead.
void Engine::Retransmit(NodeSet to, Effects& effects) {
  if (node_.configuration.IsVoter()) {
    if (!node_.CanVote()) return;
    reconfiguration_.SendEndorsement(to, effects);
    view_changer_.Retransmit(to, effects);
    if (monitor_.suspected_view() != 0) {
      node_.Send(to, monitor_.Request(), effects);
    }
  }
  normal_case_.Retransmit(to, effects);
}

// --- Timers ---

void Engine::ScheduleRetransmission() {
  const Config& config = node_.config;
  const bool is_voter = node_.configuration.IsVoter();
  const bool has_news = normal_case_.HasUnreportedProgress();
  const Index commit = node_.log.commit_index();
  // The leader may be waiting for a durable commit index whose report was lost.
  const bool may_block_window = monitor_.ProposalPendingSince() != kNever;
  const bool is_needed =
      has_news ||
      (is_voter && (node_.log.last_index() > commit ||
                    !node_.views.IsNormal() || monitor_.suspected_view() != 0 ||
                    node_.configuration.pending().has_value() ||
                    node_.peers.IsAnyBehind(commit) || may_block_window));
  if (!is_needed) {
    retransmit_at_ = kNever;
    retransmit_interval_ =
        is_voter ? config.resend_interval : config.watermark_interval;
  } else if (has_news && is_voter && node_.views.IsNormal()) {
    // A node that Byzantine voters ignore learns of commits from this report
    // alone, so a new commit index resets the backoff.
    retransmit_interval_ = config.resend_interval;
    retransmit_at_ = std::min(retransmit_at_, node_.now + retransmit_interval_);
  } else if (retransmit_at_ == kNever) {
    retransmit_at_ = node_.now + retransmit_interval_;
  }
}

void Engine::UpdateTimers() {
  monitor_.UpdateTimer();
  if (!is_behind_) behind_since_ = node_.now;
  is_behind_ = fetcher_.target() != nullptr || transfer_.IsActive() ||
               normal_case_.LacksSealedEntries() || LacksState() ||
               attestations_.IsCorrectVoterAhead() ||
               node_.votes.IsAnyAhead(node_.installed_view());
}

Time Engine::CatchUpAt() const {
  if (certificates_.is_refounded() || !is_behind_) return kNever;
  const Duration interval = node_.CatchUpInterval();
  const Time usual = behind_since_ + interval;
  if (fetcher_.target() != nullptr || transfer_.IsActive()) return usual;
  // Votes overtake entries. A Byzantine leader may only claim to send them, so the wait is bounded.
  const Time arrival = IsLeaderSending() ? kNever : leader_sent_at_ + interval;
  return std::max(
      usual,
      std::min(arrival, behind_since_ + node_.config.raft.election_timeout));
}

Time Engine::ReadRoundAt() const {
  if (reads_.is_wanted()) return node_.now;
  return reads_.waits() ? reads_.asked_at() + node_.RetryInterval() : kNever;
}

Time Engine::NextDeadline() const {
  if ((node_.log.CanApply() && !checkpoints_.IsDue()) ||
      checkpoints_.IsOverdue() || transfer_.IsVerifying() ||
      node_.wal.values().HasOutcome()) {
    return node_.now;
  }
  return std::max(
      node_.now,
      std::min({node_.wal.journal().NextDeadline(), normal_case_.NextDeadline(),
                monitor_.NextDeadline(), proposer_.NextDeadline(),
                readmission_.NextDeadline(), reconfiguration_.NextDeadline(),
                read_fallback_.NextDeadline(), fetcher_.NextDeadline(),
                checkpoints_.NextDeadline(), ReadRoundAt(), CatchUpAt(),
                reassembler_.NextDeadline(), retransmit_at_}));
}

void Engine::Save(FieldWriter& writer) const { writer(*this); }

void Engine::Load(FieldReader& reader) { reader(*this); }

}  // namespace distdb::ordered
