#include "node/run/driver.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/client/out_of_memory.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/journal.h"
#include "core/log/segmented_log.h"
#include "core/modes.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/replica.h"
#include "core/service/command_bytes.h"

namespace distdb {
namespace {

// Records read back per turn, so that catching up a peer does not hold up the
// clients.
constexpr int kLoadsPerTurn = 64;
constexpr size_t kLoadBytesPerTurn = 4 * 1024 * 1024;

// Records for which nobody waits are written after so long, or with the next ones.
// Peers hear of them later than that anyway (Config::watermark_interval), but readers
// at this node do not see before what others have written.
constexpr Duration kPatience = kMillisecond;

// The mark is synced after so long without another sync.
constexpr Duration kMarkSyncDelay = 100 * kMillisecond;
// Where there was no room for it, it is tried again after so long: looking for
// room is hard work for a file system.
constexpr Duration kMarkRetryDelay = 5 * kSecond;

// As in etcd, a write that is invalid, forbidden or over a quota is no failed proposal.
bool IsFailedProposal(const absl::Status& status) {
  return absl::IsDeadlineExceeded(status) || absl::IsUnavailable(status) ||
         (absl::IsResourceExhausted(status) && !IsOutOfMemory(status));
}

}  // namespace

Driver::Driver(std::unique_ptr<Replica> replica,
               std::unique_ptr<SegmentedLog> log, Clock clock, DriverHost* host)
    : log_(std::move(log)),
      replica_(std::move(replica)),
      clock_(std::move(clock)),
      host_(host) {}

void Driver::Handle(const Event& event) {
  DISTDB_CHECK(!is_suspended_ || !std::holds_alternative<Request>(event),
               "a request gets a reply");
  if (is_suspended_) return;
  TellTime();
  if (const auto* request = std::get_if<Request>(&event)) NoteWrite(*request);
  if (std::holds_alternative<PeerUp>(event)) reclaimer_.NotePeerUp();
  Step(event);
}

void Driver::Mend(uint64_t segment, const std::string& why) {
  log_->Leave(segment);
  log_->values().NoteCorrupted(segment);
  mend_after_ = log_->last();
  // A lone node would otherwise keep its last entries until the next heartbeat.
  if (replica_->Members().size() == 1)
    return Handle(Reclaim{Reclaim::Need::kShort, /*wants_snapshot=*/true});
  Handle(LoadFailed{Token(0), why});
}

bool Driver::HasLogOrder() const {
  return (RowOf(replica_->config().mode).commands & kMayTransact) != 0;
}

absl::Status Driver::FinishTurn() {
  if (is_suspended_) return disk_status_;
  TellTime();  // What the disk refuses or reads back comes up now, too.
  const Now now = clock_();
  if (owed_.IsDue(now.monotonic)) Tick(now, /*ends_turn=*/true);
  ServeLoads();
  if (const std::optional<Reclaim> reclaim =
          reclaimer_.Poll(now.monotonic, refused_bytes_.has_value()))
    Step(*reclaim);
  Persist();
  MaybeSyncMark(now.monotonic);
  if (absl::IsAborted(disk_status_)) return disk_status_;  // It answers nobody.
  AnswerAll();
  if (observer_ != nullptr) observer_->OnTurnEnd(*replica_);
  turn_began_.reset();
  return disk_status_;
}

Time Driver::NextDeadline() const {
  if (is_suspended_) return kNever;
  if (!loads_.empty() || replica_->store().IsFreeing()) return Time(0);
  const Time next = std::min(owed_.deadline(), reclaimer_.NextDeadline());
  if (syncing_) return next;
  if (IsWriteDue()) return Time(0);
  return std::min({next, mark_due_, patient_until_});
}

absl::Status Driver::Close() {
  if (disk_status_.ok() && log_->has_pending()) {
    const absl::Status written =
        log_->Write(reclaimer_.RoomForWrite(/*has_records=*/true));
    // What a full disk does not take has been promised to nobody.
    if (!absl::IsResourceExhausted(written)) disk_status_ = written;
  }
  return disk_status_.ok() ? log_->Close() : disk_status_;
}

void Driver::AnswerWhoWaits() {
  if (is_suspended_) return;
  TellTime();
  Tick({turn_began_->monotonic +
            std::max(replica_->config().request_timeout, kRequestTimeoutMax),
        turn_began_->wall},
       /*ends_turn=*/false);
  AnswerAll();
}

void Driver::TellTime() {
  if (!turn_began_.has_value()) turn_began_ = clock_();
  if (owed_.IsOwedBefore(turn_began_->monotonic))
    Tick(*turn_began_, /*ends_turn=*/false);
}

void Driver::Tick(Now now, bool ends_turn) {
  owed_.Give(now.monotonic);
  Step(distdb::Tick{now.monotonic, now.wall, ends_turn});
}

void Driver::Step(const Event& event) {
  if (observer_ != nullptr) observer_->BeforeStep();
  replica_->Step(event, effects_);
  ++stats_.steps;
  if (observer_ != nullptr) observer_->OnStep(event, effects_);
  host_->OnStepped(event, effects_);
  if (effects_.differs) {
    disk_status_ = absl::AbortedError(
        replica_->AwaitsRepair()
            ? "a write needs a value that is damaged on this node's disk, and "
              "that no peer still has: this node's data is moved aside (or "
              "deleted, if the disk lacks room), and it recovers by state "
              "transfer; check the disk for faults"
            : "this node's state digest differs from the majority's at the "
              "same log index: its data is moved aside (or deleted, if the "
              "disk lacks room), and it recovers by state transfer; if this "
              "happens again, check the memory of this machine");
  }
  CarryOut();
  effects_.Clear();
  MaybeClearDiskFull();
}

void Driver::CarryOut() {
  if (InstanceTimes::HasNews(effects_)) {
    stats_.instances.Note(effects_, clock_().monotonic);
  }
  for (const Record& record : effects_.persist) {
    log_->Add(record);
    unwritten_bytes_ += record.payload.size();
  }
  stats_.records += effects_.persist.size();
  if (effects_.persist.size() > effects_.patient ||
      !effects_.send_after_persist.empty()) {
    is_urgent_ = true;
  } else if (!effects_.persist.empty() && patient_until_ == kNever) {
    patient_until_ = turn_began_->monotonic + kPatience;
  }
  for (const Envelope& envelope : effects_.send) host_->Send(envelope);
  held_.HandOver(effects_.persist);
  for (Envelope& envelope : effects_.send_after_persist) {
    held_.Add(std::move(envelope));
  }
  Release();
  for (Reply& reply : effects_.replies) replies_.push_back(std::move(reply));
  for (const Token token : effects_.load) loads_.push_back({token});
  if (effects_.restored.has_value()) ++snapshots_installed_;
  if (effects_.restored.has_value() || !effects_.skipped.empty()) {
    host_->OnRestored();
  }
  if (!effects_.expired.empty()) host_->OnExpired(effects_.expired);
  stats_.expired += effects_.expired.size();
  effects_.ForEachNew([this](const Delivery& delivery) {
    host_->OnDelivered(delivery);
    ++stats_.delivered;
  });
  if (!effects_.delivered.empty()) host_->OnApplied();
  for (const Fault& fault : effects_.faults) host_->OnFault(fault);
  for (const auto& [accused, proof] : effects_.proofs)
    host_->OnProof(accused, proof);
  NoteSnapshot();
  if (effects_.discard_before > Token(0)) {
    log_->Discard(effects_.discard_before, effects_.snapshots_before);
  }
  owed_.Ask(effects_.next_deadline);
}

void Driver::NoteSnapshot() {
  for (const Record& record : effects_.persist) {
    if (record.kind == RecordKind::kSnapshotBegin) {
      snapshot_begin_ = record.token;
      has_end_ = false;
    }
    has_end_ |= record.kind == RecordKind::kSnapshotEnd;
  }
  // It is on disk when the replica says what can go.
  if (effects_.discard_before > Token(0) && has_end_ &&
      mend_after_ < snapshot_begin_) {
    mend_after_.reset();
  }
}

void Driver::ServeLoads() {
  size_t bytes = 0;
  for (int i = 0; i < kLoadsPerTurn && !loads_.empty(); ++i) {
    if (bytes > kLoadBytesPerTurn) return;
    const Token token = loads_.front().token;
    const bool is_prefetched = loads_.front().is_prefetched;
    loads_.pop_front();
    absl::StatusOr<Record> record = log_->Load(token);
    if (record.ok()) {
      bytes += record->payload.size();
      const auto load_again = [this, token] {
        loads_.push_back({token, /*is_prefetched=*/true});
      };
      if (is_prefetched ||
          !host_->Prefetch(replica_->ValuesToRead(*record), load_again))
        Step(Loaded{*std::move(record)});
    } else {
      Step(LoadFailed{token, std::string(record.status().message())});
    }
  }
}

void Driver::Clean() {
  log_->Clean([this](absl::Span<const Value> values) {
    const bool waits =
        cleaned_values_ == Cache::kUnknown && host_->Prefetch(values, [this] {
          cleaned_values_ = Cache::kPrefetched;
        });
    cleaned_values_ = waits ? Cache::kPrefetching : Cache::kUnknown;
    return waits;
  });
}

void Driver::Persist() {
  if (syncing_ || !disk_status_.ok()) return;
  if (!IsWriteDue() && clock_().monotonic < patient_until_) return;
  is_urgent_ = false;
  patient_until_ = kNever;
  // On a full disk, copies may fit where records do not.
  if (MayClean() && !(disk_full_ && log_->has_pending())) Clean();
  if (!log_->has_pending()) return;
  log_->BeginWrite(reclaimer_.RoomForWrite(log_->first_pending() != Token(0)));
  writing_bytes_ = unwritten_bytes_;
  stats_.commit_latency.Begin(clock_().monotonic);
  BeginSync(log_->last(), /*mark=*/false);
}

void Driver::BeginSync(Token token, bool mark) {
  log_->BeginSync(mark);
  syncing_ = true;
  sync_began_ = clock_().monotonic;
  if (log_->syncs_files()) stats_.fsync_latency.Begin(sync_began_);
  sync_token_ = token;
  mark_due_ = kNever;
  host_->StartSync();
}

void Driver::MaybeSyncMark(Time now) {
  if (syncing_ || !disk_status_.ok()) return;
  if (!log_->HasUnsyncedMark() && !log_->wants_measurement()) return;
  if (mark_due_ == kNever) {
    mark_due_ = now + (log_->mark_lags() ? kMarkRetryDelay : kMarkSyncDelay);
  }
  if (mark_due_ <= now) BeginSync(held_.durable(), /*mark=*/true);
}

void Driver::OnSynced(const absl::Status& status) {
  syncing_ = false;
  if (!status.ok()) {
    disk_status_ = status;
    return;
  }
  const Time now = clock_().monotonic;
  if (log_->syncs_files()) stats_.syncs.Add(now - sync_began_);
  stats_.fsync_latency.End(now);
  stats_.commit_latency.End(now);
  // No Tick may add records between a refusal and the news of it.
  if (log_->is_write_refused()) TellTime();
  const Token first = log_->first_pending();
  const absl::Status written = log_->EndWrite();
  log_->EndSync();
  if (!written.ok()) return Refuse(first, std::string(written.message()));
  unwritten_bytes_ -= std::exchange(writing_bytes_, 0);
  if (sync_token_ <= held_.durable()) return;  // It covered no record.
  refused_bytes_.reset();
  held_.Persist(sync_token_);
  Release();
  Handle(Persisted{sync_token_});
}

void Driver::Refuse(Token first, const std::string& why) {
  writing_bytes_ = 0;
  const uint64_t bytes = std::exchange(unwritten_bytes_, 0);
  if (first == Token(0)) return;  // It only copied values.
  refused_bytes_ = bytes;
  if (!std::exchange(disk_full_, true)) host_->OnDisk(why);
  held_.Refuse(first);
  Step(PersistFailed{first, why});
}

// This must not wait for a client's write, which a load balancer would not send to a full node.
void Driver::MaybeClearDiskFull() {
  if (!disk_full_ || refused_bytes_.has_value() || replica_->IsMakingRoom())
    return;
  disk_full_ = false;
  host_->OnDisk("");
}

void Driver::Release() {
  while (const std::optional<Envelope> next = held_.Release()) {
    const Message& message = next->message;
    if (message.kind == MessageKind::kEcho) {
      stats_.instances.NoteEcho(message.instance, clock_().monotonic);
    }
    host_->Send(*next);
  }
}

void Driver::NoteWrite(const Request& request) {
  if (!IsWrite(request.command)) return;
  const Time came =
      request.came == Time() ? turn_began_->monotonic : request.came;
  writes_.insert_or_assign({request.client, request.request}, came);
}

void Driver::NoteAnswer(const Reply& reply, Time now) {
  // That of a read that was served names no write.
  if (writes_.empty() || (reply.status.ok() && reply.token.seq == Seq(0))) {
    return;
  }
  const auto found = writes_.find({reply.client, reply.request});
  if (found == writes_.end()) return;
  if (reply.status.ok() || absl::IsDeadlineExceeded(reply.status)) {
    stats_.writes.Add(now - found->second);
  }
  if (IsFailedProposal(reply.status)) ++stats_.writes_failed;
  writes_.erase(found);
}

void Driver::AnswerAll() {
  if (replies_.empty()) return;
  const Time now = clock_().monotonic;
  // An answer may make its connection ask the next thing, which may be
  // answered at once.
  while (!replies_.empty()) {
    Reply reply = std::move(replies_.front());
    replies_.pop_front();
    NoteAnswer(reply, now);
    host_->Answer(std::move(reply));
  }
}

}  // namespace distdb
