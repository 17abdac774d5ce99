#include "core/replica.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/apply/permits.h"
#include "core/base/fields.h"
#include "core/client/answer.h"
#include "core/protocol/hello.h"
#include "core/protocol/value_fields.h"
#include "core/replica/calls.h"
#include "core/snapshot/snapshot.h"
#include "core/store/entries_codec.h"
#include "core/transfer/recovery.h"
#include "core/transfer/rollbacks.h"

namespace distdb {
namespace {

template <typename... Handlers>
struct Overloaded : Handlers... {
  using Handlers::operator()...;
};
template <typename... Handlers>
Overloaded(Handlers...) -> Overloaded<Handlers...>;

// Whether there is something for the store.
bool HasNews(const Effects& effects) {
  return !effects.delivered.empty() || !effects.decided.empty();
}

}  // namespace

absl::StatusOr<std::unique_ptr<Replica>> Replica::Create(
    const Config& config, absl::Span<const Record> records,
    std::vector<Delivery>* recovered) {
  if (absl::Status status = ValidateConfig(config); !status.ok()) return status;
  const ModeRow* mode = FindMode(config.mode);
  if (mode == nullptr) {
    return absl::InvalidArgumentError(
        absl::StrCat("mode is ", static_cast<int>(config.mode),
                     ", which is unknown; expected ", ModeNames()));
  }
  std::vector<Delivery> delivered;
  absl::StatusOr<std::unique_ptr<Replicator>> replicator = mode->make(
      config,
      {(mode->commands & kMayTransact) != 0 ? &IsWellFormedOrderedBatch
                                            : &IsWellFormedBatch,
       config.value_bytes_max},
      records, delivered);
  if (!replicator.ok()) return replicator.status();
  std::unique_ptr<Replica> replica(
      new Replica(config, *mode, *std::move(replicator)));
  if (absl::Status status = replica->horizon().CheckLog(*replica->replicator_);
      !status.ok()) {
    return status;
  }
  if (absl::Status status = replica->RestoreStore(records); !status.ok()) {
    return status;
  }
  replica->values_.Recover(records);
  // Earlier versions kept what was deleted also where a node is alone.
  if (IsAlone(config)) replica->store_.DropTombstones();
  replica->NoteMembers();
  if (recovered != nullptr) {
    recovered->insert(recovered->end(), delivered.begin(), delivered.end());
  }
  replica->apply_.Replay(std::move(delivered));
  replica->values_.Keep(replica->apply_.TakeConsumed());
  // What this node has proposed and not delivered is in no store, but its next
  // write comes after it.
  for (const Proposal& own : replica->replicator_->Undelivered()) {
    replica->clock_.Observe(TimestampOfBatch(own.payload.bytes()));
  }
  replica->replicator_->NoteStateBytes(replica->StateBytes());
  replica->recovery_->Start(records);
  return replica;
}

Replica::Replica(const Config& config, const ModeRow& mode,
                 std::unique_ptr<Replicator> replicator)
    : config_(config),
      mode_(mode),
      replicator_(std::move(replicator)),
      evidence_(config.nodes),
      recovery_(std::make_unique<transfer::Recovery>(
          config_,
          transfer::Recovery::Bounds{
              .proof = mode.Proof(MembersOf(config).size()),
              .scrub_proof = FaultBudget(config) + 1,
              .absent_max =
                  mode.IsBestEffort() ? config.nodes - 1 : FaultBudget(config),
              .spare_max = MembersOf(config).size() -
                           mode.nodes_needed(MembersOf(config).size())},
          *replicator_, store_, clock_)),
      calls_(mode.clients == nullptr
                 ? nullptr
                 : std::make_unique<Calls>(config_.raft.process)),
      time_(config.nodes, store_) {}

Replica::~Replica() = default;

const transfer::Transfer& Replica::transfer() const {
  return recovery_->transfer();
}
const transfer::Server& Replica::transfer_server() const {
  return recovery_->server();
}
const transfer::VoteRecovery& Replica::recall() const {
  return recovery_->recall();
}
const transfer::TombstoneHorizon& Replica::horizon() const {
  return recovery_->horizon();
}
const transfer::Scrub& Replica::scrub() const { return recovery_->scrub(); }

absl::StatusOr<std::unique_ptr<Replica>> Replica::Resume(
    const Config& config, Store store, absl::string_view state) {
  absl::StatusOr<std::unique_ptr<Replica>> replica = Create(config, {});
  if (!replica.ok()) return replica;
  (*replica)->store_ = std::move(store);
  FieldReader reader(state, config.nodes);
  (*replica)->replicator_->Load(reader);
  (*replica)->Fields(reader);
  reader((*replica)->next_deadline_);
  if (IsAlone(config)) (*replica)->store_.DropTombstones();
  if (!reader.ok() || reader.remaining() > 0) {
    return absl::DataLossError(absl::StrCat("malformed replica state at byte ",
                                            reader.offset(), " of ",
                                            state.size()));
  }
  return replica;
}

void Replica::Save(std::string& state) const {
  DISTDB_CHECK(!IsApplying(), "a coroutine cannot be saved");
  FieldWriter writer(&state);
  replicator_->Save(writer);
  // The list is the reader's, too; a writer changes nothing.
  const_cast<Replica*>(this)->Fields(writer);
  // A Tick before then only tells the time.
  writer(next_deadline_);
}

absl::Status Replica::RestoreStore(absl::Span<const Record> records) {
  const std::optional<SnapshotPlace> place = FindSnapshot(records);
  if (!place.has_value()) return absl::OkStatus();
  store_.BeginRestore();
  for (size_t index = place->begin; index <= place->end; ++index) {
    if (records[index].kind != RecordKind::kSnapshotEntries) continue;
    const Payload run = records[index].payload.Borrow();
    absl::Status status = DecodeEntries(run.bytes(), store_, run.values());
    if (!status.ok()) return status;
  }
  store_.EndRestore();
  // With a replicated log, versions are log positions, not timestamps.
  if (MayTransact()) return absl::OkStatus();
  // The largest timestamp applied is that of an entry: no later write of its
  // key has taken its place.
  for (const auto& [key, entry] : store_.entries()) {
    clock_.Observe(entry.version.timestamp);
  }
  return absl::OkStatus();
}

size_t Replica::StateBytes() const {
  if (store_.history() == nullptr) return 0;
  return store_.snapshot_bytes() +
         store_.unsettled_entries().size() * (kLineageBytes + kExpiryBytes) +
         store_.history()->SnapshotBytes() + store_.auth().bytes() +
         store_.leases()->all().size() * kLeaseBytes;
}

void Replica::SupplyEntries(Effects& effects) {
  apply_.KeepForSnapshot();
  recovery_->NoteSnapshotRun();
  if (replicator_->SnapshotSkips()) {
    Payload run = recovery_->NextRun();
    if (run.has_value()) {
      return replicator_->AppendEntries(std::move(run), /*last=*/false,
                                        effects);
    }
  }
  bool last = false;
  // Each chunk waits for an fsync, and history that is compacted meanwhile waits for its chunk.
  constexpr size_t kLargeStateBytes = 256 * 1024 * 1024;
  const size_t omitted = store_.bytes() - store_.snapshot_bytes();
  const size_t chunk = config_.snapshot_chunk_bytes *
                       (StateBytes() + omitted > kLargeStateBytes ? 8 : 1);
  std::vector<Value> values;
  std::string entries = EncodeSnapshot(store_, last, chunk, &values);
  const std::optional<std::string> passed = store_.past().after();
  if (last) recovery_->WriteSnapshotTrailer();
  replicator_->AppendEntries(Payload(std::move(entries), std::move(values)),
                             last, effects);
  if (!last) replicator_->NotePassed(passed.value_or(""));
}

void Replica::Step(const Event& event, Effects& effects) {
  const Tick* const tick = std::get_if<Tick>(&event);
  if (tick != nullptr && tick->now < next_deadline_) {
    TellTime(*tick, effects);
    effects.next_deadline = next_deadline_;
    return;
  }
  if (const auto* clock = std::get_if<PeerClock>(&event)) {
    if (members_.Contains(clock->peer)) {
      // Any number of the others may have false clocks.
      if (Voters().Contains(clock->peer)) {
        if (!mode_.survives_liars) time_.CheckForStop(*clock);
        time_.NotePeerClock(*clock,
                            /*has_log_clock=*/config_.mode == Mode::kOrdered);
      }
      CompareStates(*clock, effects);
    }
    KeepTime();
    time_.NoteChanges();
    if (time_.has_news()) next_deadline_ = time_.now();
    next_deadline_ = std::min(next_deadline_, values_.RepairAt());
    effects.next_deadline = next_deadline_;
    return;
  }
  Replicator& replicator = *replicator_;
  bool has_mended = false;
  std::visit(
      Overloaded{
          [&](const Tick&) { HandleTick(*tick, effects); },
          [&](const Receive& receive) {
            if (ignored_.Contains(receive.from) ||
                values_.HandleMessage(receive, effects) ||
                !MayHandle(receive, effects))
              return;
            has_mended = HandleMessage(receive, effects);
          },
          [&](const Request& request) { HandleRequest(request, effects); },
          [&](const Persisted& persisted) {
            replicator.HandlePersisted(persisted.token, effects);
          },
          [&](const PersistFailed& failed) {
            replicator.HandlePersistFailed(failed.token, effects);
          },
          [&](const Loaded& loaded) {
            const Record& record = loaded.record;
            if (!values_.HandleLoaded(record.token, &record.payload))
              replicator.HandleLoaded(record, effects);
          },
          [&](const LoadFailed& failed) {
            values_.HandleLoaded(failed.token, nullptr);
            replicator.HandleLoadFailed(failed.token, effects);
          },
          [&](const PeerUp& up) {
            replicator.NoteTakesSlices(up.peer, up.takes_slices);
            replicator.HandlePeerUp(up.peer, effects);
            recovery_->HandlePeerUp(up.peer, effects);
          },
          [&](const PeerDown& down) {
            recovery_->HandlePeerDown(down.peer);
            values_.HandlePeerDown(down.peer);
            replicator.HandlePeerDown(down.peer);
          },
          [&](const RoundTrip& trip) {
            replicator.HandleRoundTrip(trip.peer, trip.time);
          },
          [&](const Transit& transit) {
            replicator.HandleTransit(transit);
            recovery_->HandleTransit(transit);
            values_.HandleTransit(transit);
          },
          [](const PeerClock&) {},  // It only told something.
          [&](const ChangeMembers& change) {
            replicator.HandleChangeMembers(change, effects);
          },
          [&](const LetLead& lead) {
            replicator.HandleLetLead(lead.node, effects);
          },
          [&](const SealEpoch& seal) {
            writes_.set_sealed(seal.is_sealed);
            ignored_ = seal.ignored;
            replicator.Settle(effects);
          },
          [&](const HoldStore& hold) { apply_.Hold(hold.is_held, effects); },
          [&](const Reclaim& reclaim) {
            replicator.HandleReclaim(reclaim, effects);
          },
      },
      event);
  if (calls_ != nullptr) {
    calls_->Address(effects.replies);
    calls_->Expire(time_.now(), effects.replies);
  }
  if (!effects.faults.empty()) evidence_.Sift(effects.faults);
  if (effects.restored.has_value()) {
    effects.installed = effects.restored->position;
    writes_.CompleteUnseen(Watermark(config_.self), effects);
  }
  if (!effects.skipped.empty()) TakeSkipped(effects);
  // Who watches the store must know that it has changed.
  if (has_mended) effects.skipped.push_back({config_.self, Seq(0)});
  if (!effects.delivered.empty()) recovery_->HandleDelivered();
  const bool has_applied =
      apply_.Advance(time_.now(), tick != nullptr && tick->ends_turn, effects);
  if (has_applied) CompleteApplied(effects);
  if (!IsApplying()) {
    reads_.Poll(effects);
    if (store_.history() != nullptr && (HasNews(effects) || tick != nullptr))
      replicator_->NoteStateBytes(StateBytes());
    // With what was delivered in this step.
    if (replicator_->WantsEntries()) SupplyEntries(effects);
  }
  writes_.Poll(effects);
  if (!apply_.HasBacklog()) PollExpiry(tick == nullptr || has_applied, effects);
  // Only a Tick takes that news.
  next_deadline_ = effects.next_deadline =
      time_.has_news() ? time_.now() : NextDeadline();
  if (reads_.bytes() > 0) effects.patient = 0;
}

void Replica::PollExpiry(bool may_be_stale, Effects& effects) {
  if (ExpiresByVotes()) {
    // An operator sees the usage of a new grant before its first write.
    if (grants() != nullptr)
      store_.CountUsage(replicator_->AppliedMembers()->number, *grants());
    return expiry_voter_.Poll(mode_.Liars(Voters().size()), effects);
  }
  if (MayTransact()) expiry_.NoteLeadership();
  if (may_be_stale) expiry_.Reschedule();
}

const Grants* Replica::grants() const {
  const distdb::Members* const members = replicator_->AppliedMembers();
  return members != nullptr && members->grants.has_value() ? &*members->grants
                                                           : nullptr;
}

bool Replica::HandleMessage(const Receive& receive, Effects& effects) {
  const auto& [from, message] = receive;
  switch (message.kind) {
    case MessageKind::kSend: {
      replicator_->HandleMessage(from, message, effects);
      // The origin may acknowledge this write long before it is applied here. But it may also have
      // shown it to this node alone, so the timestamp is only hearsay.
      const Timestamp timestamp = TimestampOfBatch(message.payload.bytes());
      if (!MayTransact() && effects.faults.empty() &&
          message.instance.epoch == config_.epoch && timestamp < kHearsayEnd)
        clock_.Hear(timestamp);
      return false;
    }
    case MessageKind::kCompare:
      if (!replicator_->MaySkip()) break;
      recovery_->HandleCompare(from, message, effects);
      return false;
    case MessageKind::kCompared: {
      if (!replicator_->MaySkip()) break;
      const transfer::Recovery::Change change =
          recovery_->HandleCompared(from, message, effects);
      if (change.doubts && !HasNews(effects)) reads_.ServeReady(effects);
      return change.store;
    }
    case MessageKind::kHello:
      replicator_->HandleMessage(from, message, effects);
      if (replicator_->MaySkip()) {
        recovery_->HandleHello(from, ReadHello(message), effects);
      }
      return false;
    case MessageKind::kWatermark:
      // In this order, since recovery counts the peers that have told of more, this one included.
      replicator_->HandleMessage(from, message, effects);
      recovery_->HandleWatermark(from, message.instance);
      return false;
    case MessageKind::kPayload: {
      const InstanceId& id = message.instance;
      if (from != id.origin || !replicator_->LacksSend(id)) break;
      const Receive send{from,
                         {.kind = MessageKind::kSend,
                          .instance = id,
                          .payload = message.payload}};
      return MayHandle(send, effects) && HandleMessage(send, effects);
    }
    default:
      break;
  }
  replicator_->HandleMessage(from, message, effects);
  return false;
}

bool Replica::MayHandle(const Receive& receive, Effects& effects) const {
  const Message& message = receive.message;
  const InstanceId& id = message.instance;
  if (message.kind == MessageKind::kPart) {
    const absl::string_view run = message.payload.bytes();
    if ((MayTransact() ? VisitEntries(run, [](const EntryItem&) {})
                       : CheckEntries(run))
            .ok())
      return true;
    effects.faults.push_back({.node = receive.from,
                              .kind = FaultKind::kMalformedPayload,
                              .instance = id});
    return false;
  }
  if (message.kind != MessageKind::kSend || !mode_.may_ignore_sends ||
      id.origin != receive.from || id.epoch != config_.epoch ||
      id.seq <= Watermark(id.origin)) {
    return true;
  }
  if (writes_.is_sealed() || id.seq <= config_.start) return false;
  const Timestamp timestamp = TimestampOfBatch(message.payload.bytes());
  if (clock_.Accepts(timestamp)) return recovery_->Allows(id, timestamp);
  if (!IsPossible(timestamp)) {
    effects.faults.push_back(
        {.node = receive.from,
         .kind = FaultKind::kMalformedPayload,
         .instance = id,
         .first = config_.digester->Compute(id, message.payload.bytes())});
  }
  return false;
}

NodeSet Replica::Members() const {
  const distdb::Members* const listed = replicator_->AppliedMembers();
  return listed == nullptr ? MembersOf(config_) : listed->All();
}

NodeSet Replica::Voters() const {
  const distdb::Members* const listed = replicator_->LastMembers();
  return listed == nullptr ? MembersOf(config_) : listed->voters;
}

void Replica::NoteMembers() {
  const distdb::Members* const list = replicator_->AppliedMembers();
  const uint32_t number = list == nullptr ? 0 : list->number;
  const uint32_t before = std::exchange(list_, number);
  if (members_ == Members() && number == before) return;
  // What is proven of a machine says nothing of the next one. Of several lists at once nobody
  // knows whom they have changed.
  for (const NodeId node : members_) {
    const bool is_other = number == before + 1 && node == list->changed &&
                          (list->is_new_machine || !list->All().Contains(node));
    if (!is_other && number <= before + 1) continue;
    evidence_.Forget(node);
    time_.ForgetReport(node);
  }
  members_ = Members();
  time_.SetVoters(Voters().With(config_.self));
}

void Replica::CompareStates(const PeerClock& told, Effects& effects) {
  if (told.states.empty())
    return;  // It is of another mode, or an earlier release.
  marks_.Hear(told.peer, told.states);
  if (!IsApplying()) {
    effects.differs = marks_.Differs(Voters(), store_.entries().checksum());
  } else if (apply_.IsRepairOverdue(time_.now())) {
    // Without its log this node is faulty, so no other voter may be.
    const NodeSet faulty =
        Voters().Without(config_.self).Where([this](NodeId peer) {
          return !View(peer).up || !replicator_->Counts(peer);
        });
    effects.differs = faulty.empty() && marks_.IsOvertaken(Voters());
  }
}

void Replica::TellTime(const Tick& tick, Effects& effects) {
  NoteMembers();
  time_.Tick(tick.now, tick.wall_now);
  store_.FreeCleared();
  KeepTime();
  time_.NoteChanges();
  values_.NoteTime(time_.now());
  replicator_->HandleTick(time_.now(), effects);
  recovery_->HandleTick(time_.now(), time_.wall_now(), effects);
}

void Replica::HandleTick(const Tick& tick, Effects& effects) {
  const bool is_due = MayTransact() ? tick.now >= NextDeadline()
                                    : tick.now >= expiry_.deadline();
  TellTime(tick, effects);
  const bool has_time_news = time_.TakeNews();
  if (has_time_news && !ExpiresByVotes() && !apply_.HasBacklog())
    PollExpiry(/*may_be_stale=*/true, effects);
  if (has_time_news && !MayTransact() && !HasNews(effects))
    reads_.ServeReady(effects);
  PollTtlGate(effects);
  recovery_->ForgetDeleted(effects);
  values_.Tick(effects);
  writes_.Flush(effects);
  if (is_due && !ExpiresByVotes() && !apply_.HasBacklog())
    expiry_.Expire(effects);
  if (tick.ends_turn) apply_.ResumeDelivery(effects);
  if (time_.now() >= std::min(writes_.timeout_at(), reads_.timeout_at())) {
    writes_.TimeOut(effects);
    reads_.TimeOut(effects);
  }
}

void Replica::HandleRequest(const Request& request, Effects& effects) {
  const CommandSet asked = CommandSet{1} << request.command.index();
  if ((mode_.commands & asked) == 0) {
    const std::string others = ModeNames(asked);
    effects.replies.push_back(
        Answer(request.client, request.request,
               absl::UnimplementedError(absl::StrCat(
                   "mode ", mode_.name, " does not support this command",
                   others.empty() ? "" : "; use ", others))));
    return;
  }
  const Get* const probe = std::get_if<Get>(&request.command);
  if (!ServesData() && (probe == nullptr || !probe->key.empty())) {
    return effects.replies.push_back(
        Answer(request.client, request.request, HoldsNoGrant()));
  }
  if (ttl_gate_.MustHold(request) && !writes_.IsInvalid(request.command)) {
    if (ttl_gate_.Hold(request, effects)) return;
    return effects.replies.push_back(
        Answer(request.client, request.request,
               time_.Refusal(Voters().Without(config_.self))));
  }
  std::visit(
      Overloaded{
          [&](const Write& write) { writes_.Add(request, write, effects); },
          [&](const Get& get) {
            reads_.Add(request, get.at_least, get.stale, effects);
          },
          [&](const List& list) {
            reads_.Add(request, list.at_least, list.stale, effects);
          },
          [&](const Transaction& transaction) {
            writes_.Add(request, transaction, effects);
          },
          [&](const Call& call) { HandleCall(request, call, effects); },
      },
      request.command);
}

void Replica::PollTtlGate(Effects& effects) {
  if (ttl_gate_.deadline() == kNever) return;
  for (const Request& request : ttl_gate_.TakeReleased(effects))
    HandleRequest(request, effects);
  if (time_.now() >= ttl_gate_.deadline())
    ttl_gate_.RefuseOverdue(CheckKnowsTime(), effects);
}

void Replica::HandleCall(const Request& request, const Call& call,
                         Effects& effects) {
  if (calls_->IsFull()) {
    effects.replies.push_back(Answer(
        request.client, request.request,
        absl::ResourceExhaustedError("too many pending requests; retry")));
    return;
  }
  const CallId id = calls_->Add(request.client, request.request,
                                time_.now() + config_.request_timeout);
  replicator_->HandleCall(id, call.words, effects);
}

void Replica::TakeSkipped(Effects& effects) {
  apply_.KeepForSnapshot();
  const bool has_skipped =
      std::any_of(effects.skipped.begin(), effects.skipped.end(),
                  [](const Dot& last) { return last.seq != Seq(0); });
  recovery_->HandleSkipped(has_skipped);
  // Not up to the watermark, which includes what this step delivers.
  for (const Dot& last : effects.skipped) {
    if (last.origin == config_.self) writes_.CompleteUnseen(last.seq, effects);
  }
  // A read sees all that this step brings.
  if (!HasNews(effects)) reads_.ServeReady(effects);
}

void Replica::CompleteApplied(Effects& effects) {
  if (effects.restored.has_value()) {
    expiry_voter_.NoteRestored();
    values_.NoteInstalled();
  }
  values_.Keep(apply_.TakeConsumed());
  auto next = apply_.applied().begin();
  effects.ForEachNew([&](const Delivery& delivery) {
    Applied applied = std::move(*next++);
    expiry_voter_.NoteChanged(applied.changed_leases);
    std::move(applied.expired.begin(), applied.expired.end(),
              std::back_inserter(effects.expired));
    if (delivery.instance.origin == config_.self) {
      writes_.Complete(delivery, std::move(applied), effects);
    }
  });
  reads_.ServeReady(effects);
}

size_t Replica::SnapshotBytesMax() const {
  if (!MayTransact())
    return store_.snapshot_bytes() + replicator_->Memory().open_payloads;
  if (store_.history() != nullptr) return StateBytes();
  // Any etcd request begins the history, which enlarges each entry.
  return store_.snapshot_bytes() + store_.auth().bytes() +
         store_.unsettled_entries().size() * (kLineageBytes + kExpiryBytes);
}

Time Replica::NextDeadline() const {
  if (writes_.is_flush_due()) return time_.now();
  const Time expiry =
      ExpiresByVotes() ? expiry_voter_.deadline() : expiry_.deadline();
  const Time requests = Earliest(reads_.NextDeadline(), writes_.NextDeadline(),
                                 ttl_gate_.deadline());
  return Earliest(replicator_->NextDeadline(), requests,
                  apply_.HasBacklog() ? kNever : expiry,
                  recovery_->NextDeadline(), values_.NextDeadline(),
                  apply_.NextDeadline(time_.now()),
                  calls_ == nullptr ? kNever : calls_->NextDeadline());
}

void Replica::KeepTime() {
  if (!MayTransact()) {
    time_.FollowClocks();
    return expiry_.NoteWallTime();
  }
  if (!ExpiresByVotes()) return replicator_->NoteTime(time_.FollowLog());
  const NodeSet voters = Voters();
  replicator_->NoteTime(time_.FollowVoters(voters, mode_.Liars(voters.size()),
                                           voters.Contains(config_.self)));
}

absl::Status Replica::CheckKnowsTime() const {
  return time_.knows_time() ? absl::OkStatus()
                            : time_.Refusal(Voters().Without(config_.self));
}

int64_t Replica::TimeLeftOf(int64_t lease) const {
  const Lease& found = *store_.leases()->Find(lease);
  const std::optional<Time> end = expiry_voter_.EndOf(lease, found.renewal);
  return std::max<int64_t>(end.has_value() ? (*end - time_.now()) / kMillisecond
                                           : found.ends_at - LogTime(),
                           0);
}

}  // namespace distdb
