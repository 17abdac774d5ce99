#include "core/ordered/engine.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/check.h"
#include "core/foreign_record.h"
#include "core/ordered/log_server.h"
#include "core/ordered/recovery.h"

namespace distdb::ordered {

Engine::Engine(const Config& config, WellFormed well_formed)
    : node_(config, well_formed),
      peers_(static_cast<size_t>(config.nodes)),
      again_wait_(config.resend_interval) {}

absl::StatusOr<std::unique_ptr<Engine>> Engine::Create(
    const Config& config, WellFormed well_formed,
    absl::Span<const Record> records, std::vector<Delivery>& recovered) {
  if (config.signer == nullptr) {
    return absl::InvalidArgumentError(
        "nodes of this mode sign what they say: give the members keys");
  }
  std::unique_ptr<Engine> engine(new Engine(config, well_formed));
  absl::Status status = engine->Recover(records, recovered);
  if (!status.ok()) return status;
  return engine;
}

// --- Events ---

void Engine::GoOn(Effects& effects) {
  fetcher_.CancelIfCommitted();
  normal_case_.Advance(effects);
  Deliver(effects);
  if (monitor_.pace().IsSlow(node_.now) && node_.views.IsNormal())
    monitor_.Suspect(effects);
  MaybeTakeMembers(effects);
  view_changer_.MaybeEnterView(effects);
  fetcher_.DropConflictingDrafts();
  // A new view would have it fetch another log, and drop the one that it needs.
  const bool fetches_end =
      fetcher_.target() != nullptr &&
      node_.configuration.certificate().has_value() &&
      fetcher_.target()->head == node_.configuration.certificate()->place;
  if (!fetches_end) {
    if (view_changer_.Advance(effects)) StartView(effects);
  }
  if (!view_changer_.has_rejected()) monitor_.MaybeWithdraw(effects);
  monitor_.UnwatchOrdered();
  NoteWaiting();
  if (!HasToSayAgain()) {
    again_at_ = kNever;
    again_wait_ = node_.configuration.IsVoter()
                      ? node_.config.resend_interval
                      : node_.config.watermark_interval;
  } else if (node_.configuration.IsVoter() && node_.views.IsNormal() &&
             normal_case_.HasUnreportedProgress()) {
    // A node that lacks the votes of liars learns from this word alone what is decided. So news
    // does not wait as long as what has been said in vain.
    again_wait_ = node_.config.resend_interval;
    again_at_ = std::min(again_at_, node_.now + again_wait_);
  } else if (again_at_ == kNever) {
    again_at_ = node_.now + again_wait_;
  }
  checkpoints_.WriteDownload(effects);
  checkpoints_.MaybeStart(effects);
}

void Engine::NoteWaiting() {
  monitor_.UpdateTimer();
  if (!std::exchange(lacks_, Lacks()) && lacks_) behind_since_ = node_.now;
}

void Engine::HandleTick(Time now, Effects& effects) {
  node_.times.Tick(now);
  const bool is_due = now >= NextDeadline();
  node_.now = now;
  if (has_ticked_ && !is_due) return;
  if (!has_ticked_) {
    has_ticked_ = true;
    monitor_.Start();
    node_.proposals.RestartWait(node_.now);
    readmission_.Start(effects);
  }
  readmission_.Tick(effects);
  AskToCount(effects);
  node_.wal.Tick(now, effects);
  normal_case_.Tick(effects);
  monitor_.Tick(effects);
  proposer_.Tick(effects);
  const bool is_overdue =
      reads_.waits() && node_.now >= reads_.asked_at() + node_.RetryInterval();
  if (reads_.is_wanted() || is_overdue) {
    const Look look = reads_.Ask(
        node_.now,
        node_.CanVote() ? std::optional(node_.log.read_index()) : std::nullopt);
    node_.Send(node_.others(), look, effects);
    FindReadable();
  }
  if (lacks_ && node_.now >= behind_since_ + node_.RetryInterval()) {
    CatchUp(effects);
  }
  if (node_.now >= again_at_) {
    SayAgain(node_.others(), effects);
    if (node_.configuration.IsVoter()) {
      again_wait_ = std::min(2 * again_wait_, node_.config.resend_interval_max);
    }
    again_at_ = node_.now + again_wait_;
  }
  GoOn(effects);
}

void Engine::HandleMessage(NodeId from, const Message& message,
                           Effects& effects) {
  const InstanceId& id = message.instance;
  if (id.epoch != node_.config.epoch || !node_.others().Contains(from)) return;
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
      if (const auto order = ReadNumbers<Order>(numbers); order.asked != 0) {
        HandleFetchFailure(fetcher_.HandleEntry(from, message, effects),
                           effects);
      } else if (normal_case_.HandleOrder(from, message, effects)) {
        behind_since_ = node_.now;
      }
      // Nothing follows from a part of a log. And to weigh long statements anew for each is slow.
      if (fetcher_.target() != nullptr &&
          ReadNumbers<ordered::Order>(numbers).asked != 0)
        return;
      break;
    case MessageKind::kSeal:
      normal_case_.HandleSeal(from, message, effects);
      break;
    case MessageKind::kAccept:
      if (normal_case_.HandleAccept(from, message, effects))
        readmission_.NoteVote(from, ReadNumbers<Accept>(numbers).view);
      break;
    case MessageKind::kAsk:
      AnswerFetch(node_, fetcher_, checkpoints_, from, message, effects);
      break;
    case MessageKind::kGiveUp:
      monitor_.NoteRequest(from, ReadNumbers<GiveUp>(numbers).view);
      break;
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
      if (!node_.CanVote()) break;
      node_.Send(
          NodeSet::Of(from),
          Looked{ReadNumbers<Look>(numbers).ticket, node_.log.read_index()},
          effects);
      break;
    case MessageKind::kLooked:
      reads_.Hear(from, ReadNumbers<Looked>(numbers));
      FindReadable();
      break;
    case MessageKind::kVouch:
      HandleVouch(from, message, effects);
      break;
    case MessageKind::kGet:
      checkpoints_.HandleGet(from, ReadNumbers<Get>(numbers), effects);
      break;
    case MessageKind::kPiece:
      if (transfer_.HandlePiece(from, message, effects))
        checkpoints_.WriteDownload(effects);
      break;
    case MessageKind::kKnow:
      readmission_.HandleKnow(from, ReadNumbers<Know>(numbers), effects);
      break;
    default:
      return;
  }
  GoOn(effects);
}

void Engine::HandlePersisted(Token token, Effects& effects) {
  while (const std::optional<Record> record = node_.wal.PopDurable(token)) {
    switch (record->kind) {
      case RecordKind::kView:
        if (node_.wal.durable_views() == node_.disk.admission_record())
          SayAgain(node_.others(), effects);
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
  GoOn(effects);
}

void Engine::HandlePersistFailed(Token token, Effects&) {
  node_.wal.snapshots().Refuse(token, node_.now);
}

void Engine::HandlePeerUp(NodeId peer, Effects& effects) {
  node_.peers.SetLink(peer, true);

  if (!node_.others().Contains(peer))
    return;  // It is about to come, or has gone.
  if (peer == node_.leader()) node_.proposals.SetRetryInterval(0);
  readmission_.NoteLinkUp(peer, effects);
  SayAgain(NodeSet::Of(peer), effects);
  GoOn(effects);
}

void Engine::HandlePeerDown(NodeId peer) {
  node_.peers.SetLink(peer, false);
  monitor_.NoteLinkDown(peer);
}

void Engine::HandleRoundTrip(NodeId peer, Duration time) {
  node_.peers.NoteRoundTrip(peer, time);
}

void Engine::HandleTransit(const Transit& transit) {
  node_.peers.NoteTransit(transit);
}

// --- What others may not have heard ---

bool Engine::HasToSayAgain() const {
  if (!node_.configuration.IsVoter())
    return normal_case_.HasUnreportedProgress();
  return !node_.views.IsNormal() || monitor_.suspected_view() != 0 ||
         node_.configuration.pending().has_value() ||
         node_.log.last_index() > node_.log.commit_index() ||
         normal_case_.HasUnreportedProgress() ||
         node_.peers.IsAnyBehind(node_.log.commit_index());
}

void Engine::SayAgain(NodeSet to, Effects& effects) {
  if (!node_.configuration.IsVoter())
    return normal_case_.Retransmit(to, effects);
  if (!node_.CanVote()) return;
  SayEnd(to, effects);
  view_changer_.Retransmit(to, effects);
  if (monitor_.suspected_view() != 0)
    node_.Send(to, GiveUp{monitor_.suspected_view()}, effects);
  normal_case_.Retransmit(to, effects);
}

void Engine::FindReadable() {
  // Those that the next list names may have answered later writes.
  if (!node_.configuration.pending().has_value())
    reads_.Find(node_.log.applied_index());
}

bool Engine::Lacks() const {
  const bool lacks_sealed = normal_case_.LacksSealedEntries();
  return fetcher_.target() != nullptr || lacks_sealed || transfer_.IsActive() ||
         attestations_.IsAnyAhead() ||
         node_.votes.IsAnyAhead(node_.installed_view());
}

// --- What others ask ---

Time Engine::NextDeadline() const {
  const bool has_more =
      !checkpoints_.IsDue() &&
      node_.log.applied_index() <
          std::min(node_.log.commit_index(), node_.log.entries().durable());
  const bool has_to_save = checkpoints_.IsOverdue();
  if (has_more || has_to_save || reads_.is_wanted()) {
    return node_.now;
  }
  Time next = std::min({node_.wal.journal().NextDeadline(), again_at_,
                        proposer_.NextDeadline(), normal_case_.NextDeadline(),
                        readmission_.NextDeadline()});
  if (node_.configuration.members().listeners.Contains(node_.self())) {
    next = std::min(next, lists_.count_at);
  }
  next = std::min(next, monitor_.NextDeadline());
  const Duration interval = node_.RetryInterval();
  if (reads_.waits()) next = std::min(next, reads_.asked_at() + interval);
  if (lacks_) next = std::min(next, behind_since_ + interval);
  return std::max(next, node_.now);
}

absl::Status Engine::Admission() const {
  if (node_.configuration.members().listeners.Contains(node_.self())) {
    return absl::UnavailableError(
        "this node has yet to get its data; ask another");
  }
  return node_.wal.snapshots().Admission();
}

std::optional<Leadership> Engine::Leads() const {
  // Who has started again does not lead the view in which it finds itself.
  const bool has_led = node_.leader() == node_.self() && !node_.views.MayLead();
  if (!node_.views.IsNormal() || has_led)
    return Leadership{std::nullopt, node_.view()};
  return Leadership{node_.leader(), node_.view()};
}

Seq Engine::Watermark(NodeId origin) const {
  return node_.log.applied_sessions()[origin.value()].seq;
}

PeerView Engine::View(NodeId peer) const {
  return {.up = node_.peers.IsUp(peer),
          .watermarks = node_.log.entries().WritesUpTo(
              std::max(node_.peers.CommitIndexOf(peer),
                       checkpoints_.replicated_index()),
              node_.log.applied_index(), node_.log.applied_sessions())};
}

MemoryUse Engine::Memory() const {
  return {.open_payloads = node_.proposals.bytes(),
          .retained_payloads = node_.log.entries().bytes(),
          .journal = node_.wal.journal().size() * sizeof(Record) +
                     node_.wal.snapshots().payload_bytes()};
}

void Engine::Describe(StateListener& listener) const {
  listener.OnLine("ordered", node_.views.IsNormal() ? "is in" : "comes to",
                  absl::StrCat("view ", node_.view(), ", led by p",
                               node_.leader().value()));
  if (monitor_.suspected_view() == node_.view()) {
    listener.OnLine("ordered", "leader", "is given up by this node");
  }
  if (!node_.views.IsNormal() && node_.InstalledLeader() != node_.self()) {
    const char* why = monitor_.Verdict();
    listener.OnLine("ordered", "last leader", why);
  }
  listener.OnLine("ordered", "log",
                  absl::StrCat("up to ", node_.log.last_index(),
                               ", accepted up to ", node_.log.accepted_index(),
                               ", decided up to ", node_.log.commit_index()));
  if (node_.configuration.pending().has_value()) {
    listener.OnLine(
        "ordered", "members",
        absl::StrCat("change with entry ", node_.configuration.pending_index(),
                     ", once enough nodes know"));
  }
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
  node_.log.Restore(*state);

  fetcher_.Restore(std::move(state->endorsed));

  lists_.counted = node_.configuration.first_view().place.index;
  reads_.SetQuorums(node_.quorums());
  while (node_.log.applied_index() < node_.log.commit_index()) {
    const Entry& entry = node_.log.ApplyNext();

    if (entry.IsWrite())
      recovered.push_back(node_.log.DeliveryOf(node_.log.applied_index()));
  }
  if (node_.log.applied_index() > node_.log.entries().base())
    node_.configuration.NoteApplied(
        node_.log.entries().At(node_.log.applied_index()),
        node_.log.applied_index());
  readmission_.Restore(*state);
  node_.proposals.Renew(
      node_.log.entries()
              .SessionsAt(node_.log.verified_index())[node_.self().value()]
              .life +
          1,
      node_.now);

  normal_case_.Resume();
  view_changer_.Restore(*state, /*has_run=*/!records.empty());
  return absl::OkStatus();
}

void Engine::ForgetPeer(NodeId node) {
  PeerOf(node).ForgetWords();
  node_.votes.Forget(node);
  view_changer_.Forget(node);
  attestations_.Forget(node);
  readmission_.Forget(node);
  view_changes_.Forget(node);
  monitor_.NoteRequest(node, 0);
}

void Engine::Deliver(Effects& effects) {
  const Index end =
      std::min(node_.log.commit_index(), node_.log.entries().durable());
  if (node_.log.applied_index() >= end) return;
  const Duration usual = monitor_.UsualLatency(node_.leader());
  // A snapshot is of one place of the log. What follows is delivered next.
  while (node_.log.applied_index() < end && !checkpoints_.IsDue()) {
    const uint64_t before = node_.log.applied_bytes();
    const Entry& entry = node_.log.ApplyNext();
    monitor_.pace().NoteApplied(node_.now, entry, usual, monitor_.Timeout());
    if (entry.LetsInDisk()) readmission_.NoteApplied(entry, effects);

    if (entry.LetsInDisk()) {
      checkpoints_.TakeHere();
    } else {
      checkpoints_.NoteApplied(before);
    }

    if (entry.ListsMembers()) {
      node_.configuration.NoteApplied(
          node_.log.entries().At(node_.log.applied_index()),
          node_.log.applied_index());
      SayEnd(node_.others(), effects);
      break;  // Others decide what follows.
    }
    if (entry.IsWrite())
      effects.delivered.push_back(
          node_.log.DeliveryOf(node_.log.applied_index()));
    if (entry.instance.origin == node_.self()) proposer_.NoteApplied(&entry);
  }
  // By others.
  FindReadable();
  Compact();
}

InstanceId Engine::Propose(Payload payload, Effects& effects) {
  DISTDB_CHECK(Admission().ok() && HasRoom(), "the caller asks first");
  const InstanceId id = proposer_.Propose(payload, effects);
  NoteWaiting();
  return id;
}

void Engine::HandlePropose(NodeId from, const Message& message,
                           Effects& effects) {
  const auto propose = ReadNumbers<sequence::Propose>(message.digest);
  const Entry entry{.life = propose.life,
                    .instance = message.instance,
                    .payload = message.payload};
  if (node_.validator.IsMalformed(entry)) {
    node_.ReportMalformed(from, effects);
  } else if (entry.ListsMembers()) {
    // A request from the leader would only be forwarded back to it.
    if (from != node_.leader()) OrderMembers(entry, effects);
  } else if (!readmission_.IsThrottled(entry)) {
    proposer_.HandleProposal(from, propose.term, entry, effects);
  }
}

bool Engine::Counts(NodeId node) const {
  if (node_.quorums().voters.Contains(node)) {
    return node == node_.self() ? node_.CanVote()
                                : !readmission_.IsAwaited(node);
  }
  // Once it has the list that names it.
  const Index has = node == node_.self() ? node_.log.applied_index()
                                         : node_.peers.CommitIndexOf(node);
  return node_.configuration.members().All().Contains(node) &&
         has >= node_.configuration.first_view().place.index;
}

void Engine::CatchUp(Effects& effects) {
  behind_since_ = node_.now;
  if (transfer_.IsActive()) return transfer_.Retry(effects);
  // A learner or observer asks until the voters take a checkpoint for it.
  if (attestations_.IsAnyAhead() ||
      (!node_.configuration.IsVoter() &&
       attestations_.AreNeededEntriesCompacted())) {
    node_.Send(node_.others(), Get(), effects);
  }
  fetcher_.AskForCertificates(effects);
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

void Engine::HandleVouch(NodeId from, const Message& message,
                         Effects& effects) {
  const auto vouch = ReadNumbers<Vouch>(message.digest);
  if (message.payload.size() == 0) {
    return attestations_.NoteCompacted(from, vouch.index);
  }
  const bool is_first =
      attestations_.Add(from, {vouch.index, vouch.pieces, message.payload});
  if (!checkpoints_.CompareWithPeers()) DiscardState(effects);
  if (vouch.index <= node_.log.commit_index()) return;
  // A transfer needs the attestations of f more nodes.
  if (is_first) node_.Send(node_.others().Without(from), Get(), effects);
  node_.log.Commit(transfer_.MaybeStart(effects));
}

void Engine::CompleteCheckpoint(Effects& effects) {
  if (transfer_.IsWriting()) InstallCheckpoint(effects);
  if (checkpoints_.empty()) return;  // Its state was discarded meanwhile.
  checkpoints_.AttestLatest(effects);
  if (!checkpoints_.CompareWithPeers()) DiscardState(effects);
  Compact();
  checkpoints_.DiscardRecords(effects);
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
    BeginMembers(effects);
  }
  readmission_.NoteCheckpointInstalled(effects);
  proposer_.NoteApplied(nullptr);
  FindReadable();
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

void Engine::Compact() {
  checkpoints_.CompactLog();
  const Index oldest = node_.log.chain().base();
  if (oldest > 0) normal_case_.DropUnmatchedSeals(oldest - 1);
}

void Engine::HandleLetLead(NodeId node, Effects& effects) {
  if (!node_.quorums().voters.Contains(node)) return;
  monitor_.TransferLeadership(node);
  GoOn(effects);
}

void Engine::HandleSafe(NodeId from, const Message& message, Effects& effects) {
  const auto safe = ReadNumbers<Safe>(message.digest);
  if (safe.view != node_.configuration.NextFirstView()) {
    return view_changer_.HandleEndorsement(from, message);
  }
  ByteReader reader(message.payload.bytes());
  HearOfEnd(from, ReadSigned(safe.index, reader), effects);
}

void Engine::HandleBegun(NodeId from, const Message& message,
                         Effects& effects) {
  ByteReader reader(message.payload.bytes());
  const auto certificate = ReadBeginning(reader, node_.config.nodes);
  if (!certificate.has_value() || reader.remaining() > 0) {
    node_.ReportMalformed(from, effects);
  } else if (certificate->view == node_.configuration.NextFirstView()) {
    PeerOf(from).next_told = certificate->place;
    if (ProvesNextMembers(*certificate))
      HearOfNextMembers(*certificate, from, effects);
  } else {
    view_changer_.HandleCertificate(from, *certificate, effects);
  }
}

void Engine::StartView(Effects& effects) {
  again_wait_ = node_.config.resend_interval;
  node_.proposals.SetRetryInterval(node_.RetryInterval());
  readmission_.MaybeRejoin(effects);
  proposer_.Retry(/*broadcast=*/false, effects);
}

}  // namespace distdb::ordered
