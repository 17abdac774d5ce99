#include "core/raft/engine.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/knob.h"
#include "core/base/node_set.h"
#include "core/consensus/compactor.h"
#include "core/event.h"
#include "core/numbers.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/fault.h"
#include "core/protocol/foreign_record.h"
#include "core/protocol/value_fields.h"
#include "core/raft/recovery.h"
#include "core/raft/snapshot_header.h"

namespace distdb::raft {
namespace {

constexpr size_t kSoleLogBytesMax = 1 << 20;

}  // namespace

Engine::Engine(const Config& config, WellFormed well_formed)
    : node_(config),
      proposer_(node_, well_formed, &node_.proposals, &node_.hard,
                &replication_, &reconfiguration_) {}

absl::StatusOr<std::unique_ptr<Engine>> Engine::Create(
    const Config& config, WellFormed well_formed,
    absl::Span<const Record> records, std::vector<Delivery>& recovered) {
  std::unique_ptr<Engine> engine(new Engine(config, well_formed));
  absl::Status status = engine->Recover(records, recovered);
  if (!status.ok()) return status;
  return engine;
}

absl::Status Engine::Recover(absl::Span<const Record> records,
                             std::vector<Delivery>& recovered) {
  absl::StatusOr<RecoveredState> state = RecoverState(node_.config, records);
  if (!state.ok()) return state.status();
  for (const Record& record : records) {
    if (!node_.wal.Recover(record)) return NoSuchInstance(record);
  }

  snapshotter_.Restore(state->snapshot, records);
  if (!node_.log.Restore(*state)) {
    return absl::DataLossError(
        "the log contains a malformed membership configuration");
  }
  recovered_index_ = node_.log.entries().last();
  // An unfinished snapshot restores no ballot, so it counts as an empty log.
  const bool is_new = node_.config.raft.has_its_disk &&
                      state->snapshot.records.empty() &&
                      std::ranges::all_of(records, IsOfSnapshot, &Record::kind);
  if (is_new || node_.others().empty()) {
    state->ballot.disk = std::max<uint64_t>(state->ballot.disk, 1);
  }
  node_.hard.Restore(state->ballot);

  node_.proposals.Renew(node_.log.entries().SessionOf(node_.self()).life + 1,
                        node_.now);
  while (node_.log.CanApply()) {
    const Entry& entry = node_.log.ApplyNext();
    if (entry.IsWrite())
      recovered.push_back(DeliveryOf(node_.log.applied_index()));
  }

  return absl::OkStatus();
}

// --- Events ---

InstanceId Engine::Propose(Payload payload, Effects& effects) {
  DISTDB_CHECK(Admission().ok() && HasRoom(), "the caller asks first");
  return proposer_.Propose(payload, effects);
}

void Engine::HandleTick(Time now, Effects& effects) {
  if (now >= NextDeadline() + node_.config.raft.election_timeout / 2) {
    // This process was not running, so others only seem to have been silent.
    election_.NotePause(now);
    node_.wal.NotePause(now);
  }
  node_.now = now;
  if (!std::exchange(has_ticked_, true)) {
    node_.proposals.SetRetryInterval(node_.RetryInterval());
    election_.RestartTimer();
    election_.HurryIfStarting();  // A sole voter needs no link.
  }
  node_.wal.Tick(now, /*retry_is_progress=*/election_.IsDiskNeeded(), effects);
  if (node_.IsLeader() && now >= replication_.heartbeat_at() &&
      election_.CheckLeadership()) {
    Compact(replication_.ReplicatedIndex());
    reads_.StartRound(effects);
  }
  reconfiguration_.Tick(effects);
  if (now >= receiver_.AbortAt()) {
    receiver_.Abort();
    snapshotter_.MaybeStart(effects);
  }
  if (receiver_.PollValues()) {
    snapshotter_.WriteReceived(effects);
    snapshotter_.MaybeStart(effects);
  }
  if (node_.IsLeader()) {
    replication_.RetryStalled(effects);
  } else if (now >= timer_.deadline()) {
    election_.HandleTimeout(effects);
  }
  proposer_.Tick(effects);
  reads_.Tick(effects);
}

// Whether its numbers fit the tables and counters that they reach.
static bool IsWithinLimits(const Message& message, const Config& config) {
  const auto fits = [&](const std::optional<Members>& members) {
    const NodeSet known = NodeSet::FirstN(config.nodes);
    return members.has_value() && (members->All() & known) == members->All() &&
           members->changed.value() < static_cast<uint32_t>(config.nodes);
  };
  const absl::string_view bytes = message.payload.bytes();
  const auto has_valid_entry = [&](uint32_t life) {
    const sequence::Entry entry{
        .life = life, .instance = message.instance, .payload = message.payload};
    return !entry.ListsMembers() || fits(ReadMembers(bytes));
  };
  switch (message.kind) {
    case MessageKind::kPropose:
      return has_valid_entry(ReadNumbers<raft::Propose>(message.digest).life);
    case MessageKind::kAppend:
      return has_valid_entry(ReadNumbers<Append>(message.digest).life);
    case MessageKind::kSnapshot: {
      const auto part = ReadNumbers<Part>(message.digest);
      const auto header = ReadSnapshotHeader(bytes, config);
      // SnapshotReceiver reports a header that it cannot read.
      return part.part == 0 && part.index < Index{1} << 62 &&
             (!header.has_value() || !header->metadata.members.has_value() ||
              fits(header->metadata.members));
    }
    default:
      return true;
  }
}

void Engine::HandleMessage(NodeId from, const Message& message,
                           Effects& effects) {
  DISTDB_CHECK(from != node_.self(), "a channel is that of another node");
  const InstanceId& id = message.instance;
  if (id.epoch != node_.config.epoch) return;
  const bool is_known =
      Has(message.kind, message_traits::kNumbers) &&
      id.origin.value() < static_cast<uint32_t>(node_.config.nodes);
  if (!is_known || !IsWithinLimits(message, node_.config)) {
    effects.faults.push_back(
        {.node = from, .kind = FaultKind::kMalformedMessage, .instance = id});
    return;
  }
  const Digest& numbers = message.digest;
  switch (message.kind) {
    case MessageKind::kPreVote:
      return election_.HandlePreVote(from, ReadNumbers<PreVote>(numbers),
                                     effects);
    case MessageKind::kPreVoted:
      return election_.HandlePreVoted(from, ReadNumbers<PreVoted>(numbers),
                                      effects);
    case MessageKind::kVote:
      return election_.HandleVote(from, ReadNumbers<Vote>(numbers), effects);
    case MessageKind::kVoted:
      if (election_.HandleVoted(from, ReadNumbers<Voted>(numbers))) {
        StartLeading(effects);
      }
      return;
    case MessageKind::kDenied:
      return HandleDenied(from, ReadNumbers<Denied>(numbers), effects);
    case MessageKind::kCampaign:
      return election_.HandleCampaign(from, ReadNumbers<Campaign>(numbers),
                                      effects);
    case MessageKind::kPropose:
      return proposer_.HandleProposal(from, message, effects);
    case MessageKind::kAppend:
      return HandleAppend(from, message, effects);
    case MessageKind::kAppended:
    case MessageKind::kDiffers:
    case MessageKind::kHeard:
    case MessageKind::kTaken:
      return HandleAnswer(from, message, effects);
    case MessageKind::kHeartbeat:
      return HandleHeartbeat(from, message, effects);

    case MessageKind::kRead:
      return reads_.HandleRequest(from, ReadNumbers<Read>(numbers), effects);
    case MessageKind::kReadAt:
      return HandleReadAt(from, ReadNumbers<ReadAt>(numbers), effects);
    case MessageKind::kSnapshot:
    case MessageKind::kPart:
      return HandlePart(from, message, effects);

    default:
      return;
  }
}

void Engine::HandleAppend(NodeId from, const Message& message,
                          Effects& effects) {
  const auto append = ReadNumbers<Append>(message.digest);
  if (!HearLeader(from, append.term, effects) || append.index == 0) return;
  if (receiver_.IsInstalling()) return;
  proposer_.NoteAppend(message.payload.size());
  if (follower_.HandleAppend(from, message, effects)) {
    LearnCommit(append.commit, effects);
  }
}

void Engine::HandleHeartbeat(NodeId from, const Message& message,
                             Effects& effects) {
  const auto heartbeat = ReadNumbers<Heartbeat>(message.digest);
  if (!HearLeader(from, heartbeat.term, effects)) return;
  const NodeSet uncounted(uint64_t{heartbeat.uncounted_high} << 32 |
                          heartbeat.uncounted_low);
  replication_.SetUncounted(uncounted.Without(from));
  election_.NoteLeaderFull(uncounted.Contains(from));
  const Index index = heartbeat.commit;
  node_.log.NoteLeaderHas(index, heartbeat.commit_term);
  LearnCommit(index, effects);
  Compact(message.instance.seq.value());
  if (heartbeat.round == 0) return;
  node_.Send(NodeSet::Of(from),
             Heard{.disk = node_.hard.DurableDisk(),
                   .round = heartbeat.round,
                   .durable = node_.log.durable_index()},
             effects);
}

void Engine::HandleReadAt(NodeId from, const ReadAt& read, Effects& effects) {
  if (!HearLeader(from, read.term, effects) ||
      read.life != node_.proposals.session())
    return;
  LearnCommit(read.commit, effects);
  reads_.HandleGrant(read.ticket, read.commit);
}

void Engine::HandlePart(NodeId from, const Message& message, Effects& effects) {
  const auto part = ReadNumbers<Part>(message.digest);
  if (!HearLeader(from, part.term, effects)) return;
  // A snapshot is of a committed entry, which the log may have already.
  if (node_.log.NoteLeaderHas(part.index, part.entry_term)) {
    LearnCommit(part.index, effects);
  }
  if (part.index <= node_.log.commit_index()) {
    follower_.Acknowledge(/*again=*/true, effects);
  } else if (receiver_.HandlePart(from, message, effects)) {
    snapshotter_.WriteReceived(effects);
  }
}

void Engine::HandleAnswer(NodeId from, const Message& message,
                          Effects& effects) {
  // Every message of this mode has the term in the same place.
  const Digest& numbers = message.digest;
  const Term term = ReadNumbers<Taken>(numbers).term;
  if (!node_.IsLeader() || term != node_.term()) {
    return election_.NoteLateAnswer(term, effects);
  }
  if (message.kind == MessageKind::kAppended) {
    const auto match =
        replication_.HandleAppended(from, ReadNumbers<Appended>(numbers));
    if (match == Replication::Match::kStale) return;
    if (match == Replication::Match::kAdvanced) {
      Compact(replication_.ReplicatedIndex());
      MaybeCommit(effects);
      reconfiguration_.MaybeCompleteTransfer(effects);
    }
    replication_.SendMore(from, effects);
  } else if (message.kind == MessageKind::kDiffers) {
    replication_.HandleDiffers(from, ReadNumbers<Differs>(numbers), effects);
  } else if (message.kind == MessageKind::kTaken) {
    replication_.HandleTaken(from, message.instance.seq,
                             ReadNumbers<Taken>(numbers).parts, effects);
  } else if (replication_.HandleHeard(from, ReadNumbers<Heard>(numbers),
                                      effects)) {
    reads_.GrantConfirmed(effects);
  }
}

void Engine::HandleDenied(NodeId from, const Denied& denied, Effects& effects) {
  if (denied.lost_disk != 0 && denied.lost_disk == node_.hard.disk() &&
      node_.soft.leader == from) {
    proposer_.RequestReadmission(effects);
  }
  election_.NoteTerm(denied.term, effects);
  election_.NoteAnswer(from);
}

void Engine::HandlePersisted(Token token, Effects& effects) {
  node_.wal.NoteSync(node_.now);

  while (const std::optional<Record> record = node_.wal.PopDurable(token)) {
    if (record->kind == RecordKind::kBallot) {
      election_.NoteBallotDurable();
    } else if (record->kind == RecordKind::kEntry) {
      node_.log.NoteDurable(record->token);
    } else if (IsOfSnapshot(record->kind)) {
      if (snapshotter_.NoteDurable(*record)) CompleteSnapshot(effects);
    }
  }
  if (election_.MaybeWin()) StartLeading(effects);
  MaybeCommit(effects);
  follower_.Acknowledge(/*again=*/false, effects);
  ApplyCommitted(effects);
  snapshotter_.WriteReceived(effects);
  snapshotter_.MaybeStart(effects);
}

void Engine::HandlePersistFailed(Token token, Effects&) {
  receiver_.Abort();  // A local snapshot may free space instead.
  node_.wal.snapshots().Refuse(token, node_.now);
}

void Engine::HandleLoaded(const Record& record, Effects& effects) {
  sender_.HandleLoaded(record, effects);
}

void Engine::HandleReclaim(const Reclaim& reclaim, Effects& effects) {
  if (reclaim.is_urgent) node_.wal.snapshots().Hurry();
  if (reclaim.is_short()) {
    DiscardCovered(
        reclaim.need == Reclaim::Need::kStuck || node_.wal.journal().full(),
        effects);
  }
  if (!reclaim.wants_snapshot) return;
  if (reclaim.is_short()) shed_index_ = node_.log.applied_index();
  node_.wal.snapshots().WantSpace();
  snapshotter_.MaybeStart(effects);
}

void Engine::HandleLoadFailed(Token token, Effects& effects) {
  if (token == Token(0)) return snapshotter_.Request(effects);
  if (token == LoadFailed::kRecoveredEntry) return CompactRecovered(effects);
  if (const auto follower = sender_.HandleLoadFailed(token)) {
    replication_.SendSnapshot(*follower, effects);
  }
}

// Followers then get a snapshot instead. Until that is written, each retransmission fails anew.
void Engine::CompactRecovered(Effects& effects) {
  const Index end = std::min(recovered_index_, node_.log.applied_index());
  if (end <= node_.log.entries().base()) return;
  if (snapshotter_.latest().index < end) {
    if (!node_.wal.snapshots().is_under_way()) snapshotter_.Request(effects);
    return;
  }
  if (sender_.snapshot() != nullptr && sender_.snapshot()->index < end)
    sender_.Cancel();
  node_.log.Compact(end);
}

// That log was kept for lagging members, or a crash right after the snapshot's end has left it.
void Engine::DiscardCovered(bool cancels_transfer, Effects& effects) {
  const Index covered = snapshotter_.latest().index;
  if (covered == 0 || node_.wal.snapshots().is_under_way()) return;
  if (const StoredSnapshot* const sent = sender_.snapshot();
      sent != nullptr && sent->number != snapshotter_.latest().number) {
    if (!cancels_transfer) return;
    sender_.Cancel();  // The follower gets the latest one instead.
  }
  if (covered > node_.log.entries().base()) node_.log.Compact(covered);
  effects.discard_before = snapshotter_.FirstNeededRecord();
  effects.snapshots_before = snapshotter_.FirstNeededRun();
}

void Engine::HandlePeerUp(NodeId peer, Effects& effects) {
  DISTDB_CHECK(peer != node_.self(), "a channel is that of another node");
  node_.links.SetLink(peer, true);
  sender_.CancelTo(peer);
  replication_.NoteLinkUp(peer, effects);
  election_.HurryIfStarting();
}

bool Engine::Counts(NodeId node) const {
  // After a restart, only the log tells that an observer has yet to join.
  const bool is_joining = node_.members().last().observers.Contains(node) &&
                          node_.log.entries().SessionOf(node).life == 0;
  return replication_.Counts(node) && !is_joining;
}

void Engine::HandlePeerDown(NodeId peer) {
  DISTDB_CHECK(peer != node_.self(), "a channel is that of another node");

  node_.links.SetLink(peer, false);

  sender_.CancelTo(peer);
  election_.NoteLinkDown(peer);
}

void Engine::HandleRoundTrip(NodeId peer, Duration time) {
  node_.links.NoteRoundTrip(peer, time);
}

void Engine::HandleTransit(const Transit& transit) {
  DISTDB_CHECK(transit.peer != node_.self(),
               "a channel is that of another node");
  if (node_.links.WayTo(transit.peer).sends() && !transit.to_peer) {
    replication_.NoteArrived(transit.peer);
  }
  node_.links.NoteTransit(transit);
  const bool has_all = !transit.to_peer && !transit.from_peer;
  if (node_.soft.leader == transit.peer && has_all)
    node_.proposals.NoteSent(node_.now);
  receiver_.NoteTransit(transit.peer);
}

// --- Steps that span several components ---

bool Engine::HearLeader(NodeId from, Term term, Effects& effects) {
  const Election::Sender sender = election_.HearLeader(from, term, effects);
  if (sender == Election::Sender::kNewLeader) {
    follower_.NoteNewLeader();
    node_.proposals.SetRetryInterval(node_.RetryInterval());
    proposer_.Retry(effects);
    reads_.NoteNewLeader(effects);
  }
  return sender != Election::Sender::kStaleLeader;
}

void Engine::StartLeading(Effects& effects) {
  receiver_.Abort();
  replication_.StartTerm();
  reconfiguration_.StartTerm();
  reads_.DropRequests();
  // Committing this empty entry commits those of earlier terms.
  replication_.Append({.term = node_.term(),
                       .instance = node_.Instance(Seq(0)),
                       .payload = Payload(std::string())},
                      effects);
  reads_.StartRound(effects);
  proposer_.Retry(effects);
  reads_.NoteNewLeader(effects);
}

void Engine::MaybeCommit(Effects& effects) {
  if (!replication_.MaybeCommit(effects)) return;
  ApplyCommitted(effects);
  reads_.MaybeStartRound(effects);
}

void Engine::LearnCommit(Index commit, Effects& effects) {
  if (node_.log.LearnCommit(commit)) {
    election_.NoteCommit();
  }
  ApplyCommitted(effects);
}

void Engine::ApplyCommitted(Effects& effects) {
  if (!node_.log.CanApply()) return;
  while (node_.log.CanApply()) {
    const Entry& entry = node_.log.ApplyNext();
    if (entry.IsWrite())
      effects.delivered.push_back(DeliveryOf(node_.log.applied_index()));
    if (entry.instance.origin != node_.self()) continue;
    proposer_.NoteApplied(&entry, effects);
  }

  reads_.Release();
  // Without followers no acknowledgement compacts the log, and a burst of writes cannot wait for
  // the next heartbeat.
  const bool is_urgent = node_.IsLeader() && node_.others().empty() &&
                         node_.log.entries().bytes() >=
                             Lowered(Knob::kRaftSoleLogBytes, kSoleLogBytesMax);
  Compact(is_urgent ? replication_.ReplicatedIndex()
                    : node_.compactor.replicated_index());
}

void Engine::Compact(Index replicated) {
  const Log& entries = node_.log.entries();
  const Index applied = node_.log.applied_index();
  sequence::Compactor& compactor = node_.compactor;
  node_.log.Compact(compactor.Advance(replicated, entries, applied));
  if (!compactor.ExceedsSoftLimit(entries) && shed_index_ <= entries.base())
    return;
  Index covered = snapshotter_.latest().index;
  if (const StoredSnapshot* const sent = sender_.snapshot();
      sent != nullptr && sent->index < covered) {
    // A transfer holds back compaction only up to the hard limit.
    if (compactor.ExceedsHardLimit(entries)) {
      sender_.Cancel();
    } else {
      covered = sent->index;
    }
  }
  std::vector<Index> connected;
  for (const NodeId peer : node_.others() & node_.links.up()) {
    if (node_.IsLeader()) connected.push_back(replication_.MatchOf(peer));
  }
  node_.log.Compact(compactor.Shed(entries, applied, covered, connected));
  if (const Index shed = std::min(shed_index_, covered); shed > entries.base())
    node_.log.Compact(shed);
}

void Engine::CompleteSnapshot(Effects& effects) {
  if (receiver_.IsActive()) InstallSnapshot(effects);
  // A follower with a full disk does not answer, and would pin all since an old snapshot.
  if (shed_index_ > node_.log.entries().base()) sender_.CancelIfUnanswered();
  Compact(node_.compactor.replicated_index());
  effects.discard_before = snapshotter_.FirstNeededRecord();
  effects.snapshots_before = snapshotter_.FirstNeededRun();
  if (const StoredSnapshot* const sent = sender_.snapshot()) {
    effects.discard_before =
        std::min(effects.discard_before, sent->records.front());
    effects.snapshots_before = sent->records.front();
  }
}

void Engine::InstallSnapshot(Effects& effects) {
  SnapshotReceiver::Received snapshot = receiver_.Finish();
  // The log may have caught up meanwhile.
  if (snapshot.metadata.index > node_.log.applied_index()) {
    effects.restored = {.after = node_.log.applied_index(),
                        .position = snapshot.metadata.index,
                        .entries = std::move(snapshot.entries)};
    node_.log.Install(snapshot.metadata);
    proposer_.NoteApplied(nullptr, effects);
    reads_.Release();
  }
  follower_.Acknowledge(/*again=*/true, effects);
}

// --- Queries ---

Time Engine::NextDeadline() const {
  if (node_.wal.values().HasOutcome()) return node_.now;
  Time next =
      std::min({node_.wal.journal().NextDeadline(), proposer_.NextDeadline(),
                receiver_.AbortAt(), reads_.NextDeadline()});
  if (node_.IsLeader()) {
    next = std::min(
        {next, replication_.NextDeadline(), reconfiguration_.NextDeadline()});
  } else {
    next = std::min(next, timer_.deadline());
  }
  // A retry interval may have shrunk, because the new leader is closer.
  return std::max(next, node_.now);
}

// Recovered entries stay on disk, and show no lag: after a restart no peer has reported yet.
void Engine::NoteStateBytes(size_t bytes) {
  const sequence::Log& entries = node_.log.entries();
  const size_t in_memory = entries.BytesBetween(
      std::clamp(recovered_index_, entries.base(), entries.last()),
      entries.last());
  const uint32_t format =
      node_.members().applied().NextFormat(FirstEntryFormat(node_.config));
  node_.wal.snapshots().NoteState(
      bytes, in_memory > node_.config.retained_memory_bytes_max,
      format >= kEntryFormat4);
}

absl::Status Engine::Admission() const {
  return node_.wal.snapshots().Admission();
}

bool Engine::HasRoom() const {
  return node_.proposals.HasRoom(node_.config.window,
                                 node_.config.window_bytes_max);
}

PeerView Engine::View(NodeId peer) const {
  // The peer may lack the applied entries after this index.
  const Index known = node_.IsLeader()            ? replication_.MatchOf(peer)
                      : peer == node_.soft.leader ? node_.log.commit_index()
                                                  : 0;
  return {.up = node_.links.IsUp(peer),
          .watermarks = node_.log.entries().WritesUpTo(
              std::max(known, node_.compactor.replicated_index()),
              node_.log.applied_index(), node_.log.applied_sessions())};
}

MemoryUse Engine::Memory() const {
  return {.open_payloads = node_.proposals.bytes(),
          .retained_payloads = node_.log.entries().bytes(),
          .journal = node_.wal.journal().size() * sizeof(Record) +
                     node_.wal.snapshots().payload_bytes()};
}

void Engine::Describe(StateListener& listener) const {
  static constexpr absl::string_view kRoles[] = {
      "?", "follows", "is a pre-candidate", "is a candidate", "leads"};
  listener.OnLine("raft", kRoles[static_cast<size_t>(node_.soft.role)],
                  absl::StrCat("in term ", node_.term()));
  if (node_.soft.leader.has_value() && !node_.IsLeader()) {
    listener.OnLine("raft", "leader",
                    absl::StrCat("p", node_.soft.leader->value()));
  }
  if (node_.hard.disk() == 0) {
    listener.OnLine(
        "raft", "disk",
        "was empty: this node does not vote until it is readmitted");
  }
  listener.OnLine("raft", "log",
                  absl::StrCat("up to ", node_.log.last_index(),
                               ", committed up to ", node_.log.commit_index()));
}

void Engine::Save(FieldWriter& writer) const { writer(*this); }

void Engine::Load(FieldReader& reader) { reader(*this); }

}  // namespace distdb::raft
