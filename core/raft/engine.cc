#include "core/raft/engine.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/check.h"
#include "core/fields.h"
#include "core/foreign_record.h"
#include "core/raft/recovery.h"
#include "core/rare_event.h"
#include "core/snapshot.h"
#include "core/value_fields.h"

namespace distdb::raft {

Engine::Engine(const Config& config, WellFormed well_formed)
    : config_(config),
      well_formed_(well_formed),
      peers_(static_cast<size_t>(config.nodes)) {}

absl::StatusOr<std::unique_ptr<Engine>> Engine::Create(
    const Config& config, WellFormed well_formed,
    absl::Span<const Record> records, std::vector<Delivery>& recovered) {
  std::unique_ptr<Engine> engine(new Engine(config, well_formed));
  absl::Status status = engine->Recover(records, recovered);
  if (!status.ok()) return status;
  return engine;
}

// --- Requests ---

absl::Status Engine::Admission() const { return wal_.snapshots().Admission(); }

bool Engine::HasRoom() const {
  return proposals_.HasRoom(config_.window, config_.window_bytes_max);
}

// --- Events ---

void Engine::HandleTick(Time now, Effects& effects) {
  if (now >= NextDeadline() + config_.raft.election_timeout / 2) {
    NotePause(now);
  }
  now_ = now;
  if (!has_ticked_) {
    has_ticked_ = true;
    proposals_.SetRetryInterval(OwnInterval());
    WaitForLeader();
  }

  // A full disk that is tried again has taken nothing yet. But where the others
  // commit nothing without it, their disks may be full, too: then nobody else
  // could be elected, and this leader still answers reads.
  const bool is_needed =
      IsLeader() && log_.commit_index() <= log_.durable_index();
  wal_.Tick(now, is_needed, effects);
  if (IsLeader() && now >= speak_at_) {
    const bool is_heard =
        Rarely(config_.rare_events, RareEvent::kLeadOn,
               {config_.epoch, config_.self, Seq(hard_.term())}) ||
        IsHeard();
    // It takes no part where it has found out that its disk is an old copy.
    if (is_heard && !IsDiskStuck() && hard_.IsAdmitted()) {
      // This node may have been the last to have an entry, or be alone.
      NoteFloor(LeastMatch());
      Speak(effects);
    } else {
      StepDown();
    }
  }
  // Also while entries make heartbeats needless.
  if (IsLeader() && hard_.IsAdmitted() &&
      now >= told_commit_.at + config_.raft.heartbeat_interval) {
    TendMembers(effects);
  }
  if (now >= GiveUpIncomingAt()) {
    GiveUpIncoming();
    MaybeBeginSnapshot(effects);  // It may have waited for that one.
  }
  if (IsLeader()) {
    SendAgain(effects);
  } else if (now >= elect_at_) {
    AskForVotes(effects);
  }
  if (now >= HandOverAt()) {
    proposals_.SetRetryInterval(
        std::min(2 * proposals_.retry_interval(), config_.resend_interval_max));
    HandOverAll(effects);
  }
  const bool is_overdue =
      reads_.readable < reads_.ticket && now >= reads_.sent_at + OwnInterval();
  if (proposals_.is_open() && (reads_.is_wanted || is_overdue))
    AskToRead(effects);
}

void Engine::NotePause(Time now) {
  const Duration moment = config_.raft.heartbeat_interval;
  // Once: who is late at each Tick would else wait for ever.
  const auto put_off = [&](Time deadline) {
    return deadline - now_ > moment ? std::max(deadline, now + moment)
                                    : deadline;
  };
  elect_at_ = put_off(elect_at_);
  wal_.NotePause(now);
  served_at_ = now;
  for (Peer& peer : peers_) {
    peer.heard_at = put_off(peer.heard_at + patience_) - patience_;
  }
}

void Engine::HandleMessage(NodeId from, const Message& message,
                           Effects& effects) {
  DISTDB_CHECK(from != config_.self, "a channel is that of another node");
  const InstanceId& id = message.instance;
  if (id.epoch != config_.epoch) return;
  const bool is_known =
      Has(message.kind, message_traits::kNumbers) &&
      id.origin.value() < static_cast<uint32_t>(config_.nodes);
  if (!is_known) {
    effects.faults.push_back(
        {.node = from, .kind = FaultKind::kMalformedMessage, .instance = id});
    return;
  }
  const Digest& numbers = message.digest;
  switch (message.kind) {
    case MessageKind::kPreVote:
      return HandlePreVote(from, ReadNumbers<PreVote>(numbers), effects);
    case MessageKind::kPreVoted:
      return HandlePreVoted(from, ReadNumbers<PreVoted>(numbers), effects);
    case MessageKind::kVote:
      return HandleVote(from, ReadNumbers<Vote>(numbers), effects);
    case MessageKind::kVoted:
      return HandleVoted(from, ReadNumbers<Voted>(numbers), effects);
    case MessageKind::kDenied:
      return HandleDenied(from, ReadNumbers<Denied>(numbers), effects);
    case MessageKind::kCampaign:
      return HandleCampaign(from, ReadNumbers<raft::Campaign>(numbers),
                            effects);
    case MessageKind::kPropose:
      return HandlePropose(from, message, effects);
    case MessageKind::kAppend:
      return HandleAppend(from, message, effects);
    case MessageKind::kAppended:
      return HandleAppended(from, ReadNumbers<Appended>(numbers), effects);
    case MessageKind::kDiffers:
      return HandleDiffers(from, ReadNumbers<Differs>(numbers), effects);
    case MessageKind::kHeartbeat:
      return HandleHeartbeat(from, message, effects);
    case MessageKind::kHeard:
      return HandleHeard(from, ReadNumbers<Heard>(numbers), effects);
    case MessageKind::kRead:
      return HandleRead(from, ReadNumbers<Read>(numbers), effects);
    case MessageKind::kReadAt:
      return HandleReadAt(from, ReadNumbers<ReadAt>(numbers), effects);
    case MessageKind::kSnapshot:
    case MessageKind::kPart:
      return HandlePart(from, message, effects);
    case MessageKind::kTaken:
      return HandleTaken(from, message, effects);
    default:
      return;
  }
}

void Engine::HandlePersisted(Token token, Effects& effects) {
  wal_.NoteSync(now_);
  const Duration took = wal_.slow_sync();
  while (const std::optional<Record> record = wal_.PopDurable(token)) {
    if (record->kind == RecordKind::kBallot) {
      // The ballots of others may take as long, and wait for one fsync before.
      if (took > 0 && !leader_.has_value())
        elect_at_ = std::max(elect_at_, now_ + Draw(2 * took));
    } else if (record->kind == RecordKind::kEntry) {
      log_.NoteDurable(record->token);
    } else if (IsOfSnapshot(record->kind)) {
      FinishSnapshotRecord(*record, effects);
    }
  }
  MaybeWin(effects);
  MaybeCommit(effects);
  Acknowledge(/*again=*/false, effects);
  Deliver(effects);
  WriteIncoming(effects);
  MaybeBeginSnapshot(effects);
}

void Engine::HandlePersistFailed(Token token, Effects&) {
  GiveUpIncoming();  // There is no room for it, and an own one may make some.
  wal_.snapshots().Refuse(token, now_);
}

void Engine::HandlePeerUp(NodeId peer, Effects& effects) {
  DISTDB_CHECK(peer != config_.self, "a channel is that of another node");
  Peer& other = PeerOf(peer);
  other.up = true;
  // What was under way to it is lost. If its disk does not count, it may be another one.
  if (other.disk == 0) other.match = 0;
  other.is_known = false;
  other.next = other.match > 0 ? other.match + 1 : term_begin_;
  other.refused = 0;
  EndTransfer(peer);
  other.way.Reopen();
  other.wait = other.way.ResendInterval(config_);
  if (IsLeader()) {
    speak_at_ = now_;
    SendOne(peer, effects);
  }
  HurryAtFirst();
}

void Engine::HandlePeerDown(NodeId peer) {
  DISTDB_CHECK(peer != config_.self, "a channel is that of another node");
  PeerOf(peer).up = false;
  PeerOf(peer).way.Reopen();
  EndTransfer(peer);
  if (leader_ != peer) return;
  leader_.reset();
  Hurry(config_.raft.heartbeat_interval / 8 + 1);
}

void Engine::HandleRoundTrip(NodeId peer, Duration time) {
  PeerOf(peer).way.HearRoundTrip(time);
}

void Engine::HandleTransit(const Transit& transit) {
  DISTDB_CHECK(transit.peer != config_.self,
               "a channel is that of another node");
  Peer& peer = PeerOf(transit.peer);
  const bool has_arrived = peer.way.sends() && !transit.to_peer;
  peer.way.HearTransit(transit);
  // It may take as long as ever to show progress.
  if (has_arrived) {
    peer.sent_at = now_;
    if (transfer_.has_value() && transfer_->to == transit.peer) {
      transfer_->heard_at = now_;
    }
  }
  const bool has_all = !transit.to_peer && !transit.from_peer;
  if (leader_ == transit.peer && has_all) proposals_.NoteSent(now_);
  if (incoming_.has_value() && incoming_->from == transit.peer) {
    incoming_->heard_at = now_;
  }
}

// --- Records ---

bool Engine::IsDiskStuck() const {
  // Nobody could do better.
  if (log_.members().voters() == NodeSet::Of(config_.self)) return false;
  Duration patience = std::max(
      {patience_, config_.raft.election_timeout, 2 * wal_.slow_sync()});
  // While the others commit nothing without this disk, theirs are no faster.
  if (IsLeader() && log_.commit_index() <= log_.durable_index() &&
      !wal_.journal().full())
    patience = std::max(patience, config_.raft.SlowSyncMax());
  return wal_.journal().size() > 0 && now_ - wal_.stalled_since() >= patience;
}

absl::Status Engine::Recover(absl::Span<const Record> records,
                             std::vector<Delivery>& recovered) {
  absl::StatusOr<RecoveredState> state = RecoverState(config_, records);
  if (!state.ok()) return state.status();
  for (const Record& record : records) {
    if (!wal_.Recover(record)) return NoSuchInstance(record);
  }

  complete_ = state->snapshot;
  if (!log_.Restore(*state)) {
    return absl::DataLossError("the log has a list of members that is none");
  }
  const bool is_new = records.empty() && config_.raft.has_its_disk;
  if (is_new || log_.members().others().empty()) {
    state->ballot.disk = std::max<uint64_t>(state->ballot.disk, 1);
  }
  hard_.Restore(state->ballot);

  proposals_.Renew(log_.entries().SessionOf(config_.self).life + 1, now_);
  while (log_.applied_index() < log_.commit_index()) {
    const Entry& entry = log_.ApplyNext();
    if (entry.IsWrite()) recovered.push_back(DeliveryOf(log_.applied_index()));
  }

  return absl::OkStatus();
}

// --- What others ask ---

Time Engine::NextDeadline() const {
  Time next = wal_.journal().NextDeadline();
  if (IsLeader()) {
    next = std::min(next, speak_at_);
    const bool has_to_tend = heir_.has_value() ||
                             !log_.members().last().listeners.empty() ||
                             !log_.members().voters().Contains(config_.self);
    if (has_to_tend && hard_.IsAdmitted()) {
      next = std::min(next, told_commit_.at + config_.raft.heartbeat_interval);
    }
    for (const NodeId other : log_.members().others()) {
      const Peer& peer = peers_[other.value()];
      if (peer.up && peer.match < log_.last_index() && !peer.way.sends()) {
        next = std::min(next, peer.sent_at + peer.wait);
      }
    }
  } else {
    next = std::min(next, elect_at_);
  }
  next = std::min(next, HandOverAt());
  if (!wal_.snapshots().IsEnding()) next = std::min(next, GiveUpIncomingAt());
  if (proposals_.is_open() && reads_.is_wanted) return now_;
  if (proposals_.is_open() && reads_.readable < reads_.ticket) {
    next = std::min(next, reads_.sent_at + OwnInterval());
  }
  // A wait may have ended as it became shorter: another leader is not as far away.
  return std::max(next, now_);
}

PeerView Engine::View(NodeId peer) const {
  const Peer& other = peers_[peer.value()];
  // Of what is delivered here, it may lack what stands behind this.
  const Index known = IsLeader()        ? other.match
                      : peer == leader_ ? log_.commit_index()
                                        : 0;
  return {.up = other.up,
          .watermarks = log_.entries().WritesUpTo(
              std::max(known, compactor_.replicated_index()),
              log_.applied_index(), log_.applied_sessions())};
}

MemoryUse Engine::Memory() const {
  return {.open_payloads = proposals_.bytes(),
          .retained_payloads = log_.entries().bytes(),
          .journal = wal_.journal().size() * sizeof(Record) +
                     wal_.snapshots().payload_bytes()};
}

void Engine::Describe(StateListener& listener) const {
  static constexpr absl::string_view kRoles[] = {"?", "follows", "asks",
                                                 "stands", "leads"};
  listener.OnLine("raft", kRoles[static_cast<size_t>(role_)],
                  absl::StrCat("in term ", hard_.term()));
  if (leader_.has_value() && !IsLeader()) {
    listener.OnLine("raft", "leader", absl::StrCat("p", leader_->value()));
  }
  if (hard_.disk() == 0) {
    listener.OnLine("raft", "disk",
                    "was empty: this node does not count until the others have "
                    "let it in");
  }
  listener.OnLine("raft", "log",
                  absl::StrCat("up to ", log_.last_index(),
                               ", committed up to ", log_.commit_index()));
}

void Engine::Save(FieldWriter& writer) const { writer(*this); }

void Engine::Load(FieldReader& reader) {
  reader(*this);
  const size_t nodes = static_cast<size_t>(config_.nodes);
  const bool fits = peers_.size() == nodes &&
                    log_.applied_sessions().size() == nodes &&
                    log_.entries().sessions().size() == nodes &&
                    log_.entries().base() <= log_.applied_index() &&
                    log_.applied_index() <= log_.last_index() &&
                    failed_ <= kFailedMax && hasty_ <= kHastyMax;
  if (!fits) reader.Fail();
}

}  // namespace distdb::raft
