#include "core/replica/apply_loop.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/check.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/grants.h"
#include "core/replica/protocol.h"
#include "core/store/entries_codec.h"
#include "core/store/value_factory.h"
#include "core/store/write_trace.h"

namespace distdb {
namespace {

bool HasOperation(const BatchView& batch, OperationKind kind) {
  return std::ranges::any_of(
      batch.transactions, [kind](const TransactionView& each) {
        return std::ranges::count(each.operations, kind, &OperationView::kind) >
               0;
      });
}

bool Flushes(const Delivery& delivery) {
  const Payload payload = delivery.payload.Borrow();
  const absl::StatusOr<BatchView> batch = DecodeOrderedBatch(payload.bytes());
  return batch.ok() && HasOperation(*batch, OperationKind::kFlush);
}

TracedEntry Traced(const Delivery& delivery, const BatchView& batch,
                   std::vector<TracedWrite> writes) {
  const NodeId origin = delivery.instance.origin;
  const Members* const members = delivery.configuration.get();
  const Grants::value_type* const grant =
      members != nullptr && members->grants.has_value()
          ? GrantOf(*members->grants, origin)
          : nullptr;
  return {origin, delivery.position, batch.timestamp,
          grant == nullptr ? "" : grant->first, std::move(writes)};
}

// The store traces its writes while this lives. A snapshot may end an entry halfway.
class Tracing {
 public:
  explicit Tracing(Store* store) : store_(*store) { store_.set_trace(&trace_); }
  ~Tracing() { store_.set_trace(nullptr); }
  Tracing(const Tracing&) = delete;
  Tracing& operator=(const Tracing&) = delete;

  std::vector<TracedWrite> Finish() {
    store_.EndTracedWrite();
    return trace_.TakeWrites();
  }

 private:
  Store& store_;
  WriteTrace trace_;
};

}  // namespace

void ApplyLoop::Replay(std::vector<Delivery> delivered) {
  if (WriteSink* const sink = uses_.config.write_sink)
    sink->OnSnapshot(uses_.replicator.LastSnapshotPosition());
  delivered_ = std::move(delivered);
  is_replaying_ = true;
  BeginSlice(Time());
  work_ = Run();
  while (is_busy() && !awaits_repair()) {
    BeginSlice(Time());
    work_.Resume();
  }
  if (!is_busy()) return EndReplay();
  Pause();
  EndSlice(Time());
}

void ApplyLoop::EndReplay() {
  if (std::exchange(is_replaying_, false)) delivered_ = std::vector<Delivery>();
}

void ApplyLoop::Hold(bool is_held, Effects& effects) {
  is_held_ = is_held && Pause();
  // At once, so that entries are applied even if the next hold follows in the same turn.
  ResumeDelivery(effects);
}

void ApplyLoop::ResumeDelivery(Effects& effects) {
  if (!HasBacklog() && std::exchange(is_paused_, false))
    uses_.replicator.PauseDelivery(false, effects);
}

bool ApplyLoop::Advance(Time now, bool ends_turn, Effects& effects) {
  if (effects.restored.has_value() || !effects.delivered.empty() ||
      !effects.decided.empty()) {
    Begin(effects);
    BeginSlice(now);
    work_ = Run();
    if (is_busy() && !Pause()) slicer_.Finish(std::move(work_));
  } else if (is_busy() && ends_turn && now >= retry_at_) {
    uses_.store.set_mid_write(false);
    BeginSlice(now);
    work_.Resume();
  } else {
    return false;
  }
  EndSlice(now);
  if (is_busy()) return false;
  EndReplay();
  effects.restored = std::exchange(restored_, std::nullopt);
  effects.delivered.swap(delivered_);
  effects.decided.swap(decided_);
  return true;
}

void ApplyLoop::Begin(Effects& effects) {
  if (is_busy()) {
    DISTDB_CHECK(effects.restored.has_value(),
                 "a protocol that is paused delivers nothing");
    // The snapshot replaces what the abandoned work has changed.
    work_ = {};
    uses_.store.set_mid_write(false);
    if (restored_.has_value()) {
      effects.restored->after = restored_->after;
    } else if (!is_replaying_) {
      effects.restored->after = delivered_.front().position - 1;
    }
    delivered_.clear();
    is_replaying_ = false;
  }
  restored_ = std::exchange(effects.restored, std::nullopt);
  delivered_.swap(effects.delivered);
  decided_.swap(effects.decided);
  applied_.clear();
  has_flush_.reset();
}

void ApplyLoop::BeginSlice(Time now) {
  const Members* const members = uses_.replicator.AppliedMembers();
  const bool has_peers = members != nullptr && members->All().size() > 1;
  slicer_.BeginSlice(/*awaits_repairs=*/has_peers && now < gives_up_at_);
}

void ApplyLoop::EndSlice(Time now) {
  // A replay has no clock, so its patience begins with the first retry.
  if (slicer_.awaited().shared() != awaited_.shared() || !awaits_repair()) {
    awaited_ = slicer_.awaited();
    gives_up_at_ = kNever;
  } else if (gives_up_at_ == kNever) {
    gives_up_at_ = now + kRepairPatience;
  }
  retry_at_ = awaits_repair() ? now + uses_.config.resend_interval : now;
  if (is_busy()) uses_.store.set_mid_write(true);
}

bool ApplyLoop::Pause() {
  Effects none;
  is_paused_ = uses_.replicator.PauseDelivery(true, none);
  return is_paused_;
}

Time ApplyLoop::NextDeadline(Time now) const {
  if (!is_paused_) return kNever;
  if (is_busy()) return std::max(now, retry_at_);
  return is_held_ ? kNever : now;
}

void ApplyLoop::KeepForSnapshot() {
  const SnapshotPoint point = uses_.replicator.SnapshotOf();
  uses_.store.past().Begin(point.number, point.position);
}

Sliced<> ApplyLoop::Run() {
  if (restored_.has_value() ||
      (!delivered_.empty() && delivered_.front().position != 0))
    return RunInOrder();
  // Modes without one order of all writes have no long ones, and allocate no coroutine.
  if (!is_replaying_) KeepForSnapshot();
  for (const auto* const deliveries : {&delivered_, &decided_}) {
    for (const Delivery& delivery : *deliveries) {
      if (delivery.is_applied && !is_replaying_) continue;
      NoteApplied(ApplyUnordered(delivery));
    }
  }
  return {};
}

Sliced<> ApplyLoop::RunInOrder() {
  DISTDB_CHECK(decided_.empty(), "a log delivers each entry once, in order");
  if (restored_.has_value()) {
    if (WriteSink* const sink = uses_.config.write_sink)
      sink->OnSnapshot(restored_->position);
    co_await Install(restored_->entries);
  }
  if (!delivered_.empty() && !is_replaying_) KeepForSnapshot();
  for (const Delivery& delivery : delivered_) {
    if (delivery.is_applied && !is_replaying_) continue;
    const Payload payload = delivery.payload.Borrow();
    Applied applied = co_await Apply(delivery, payload.bytes());
    NoteApplied(std::move(applied));
  }
}

void ApplyLoop::NoteApplied(Applied applied) {
  if (!is_replaying_) return applied_.push_back(std::move(applied));
  while (uses_.store.IsFreeing()) uses_.store.FreeCleared();
}

// The old keys go first, and the runs as they are read: there may be no room for both.
Sliced<> ApplyLoop::Install(std::vector<Payload>& runs) {
  uses_.marks.Forget();
  Store other = uses_.store.TakeKeys();
  while (other.IsFreeing()) {
    co_await slicer_.Pause();
    other.FreeCleared();
    slicer_.Spend(Slicer::kSliceBytes / 4);
  }
  other = Store();
  for (Payload& next : runs) {
    co_await slicer_.Pause();
    const Payload run = std::exchange(next, Payload());
    const absl::Status status = DecodeEntries(run.bytes(), other, run.values());
    DISTDB_CHECK(status.ok(), "a run was looked at when it came");
    slicer_.Spend(run.size());
  }
  Arrivals* const arrivals = uses_.store.arrivals();
  uses_.store = std::move(other);
  uses_.store.set_arrivals(arrivals);
  if (arrivals != nullptr) arrivals->NoteAll();
}

// Correct nodes echo no malformed payload, so only more than f liars get one delivered. It means
// nothing, everywhere alike.
absl::StatusOr<BatchView> ApplyLoop::Decode(absl::string_view payload) {
  absl::StatusOr<BatchView> batch =
      uses_.may_transact ? DecodeOrderedBatch(payload) : DecodeBatch(payload);
  if (batch.ok()) uses_.clock.Observe(batch->timestamp);
  return batch;
}

etcd::AnswerKeys ApplyLoop::KeysToAnswer(const Delivery& delivery,
                                         const BatchView& batch) {
  if (delivery.instance.origin != uses_.config.self || is_replaying_ ||
      !uses_.writes.HasProposed())
    return etcd::AnswerKeys::kNone;
  // Replies leave after the last of these entries. Deferred keys would be gone by then.
  if (!has_flush_.has_value() && HasOperation(batch, OperationKind::kEtcd)) {
    has_flush_ = std::ranges::any_of(delivered_, [&](const Delivery& each) {
      return &each == &delivery
                 ? HasOperation(batch, OperationKind::kFlush)
                 : each.position > delivery.position && Flushes(each);
    });
  }
  return has_flush_ == true ? etcd::AnswerKeys::kAll : etcd::AnswerKeys::kFew;
}

Sliced<Applied> ApplyLoop::Apply(const Delivery& delivery,
                                 absl::string_view payload) {
  const Config& config = uses_.config;
  const absl::StatusOr<BatchView> batch = Decode(payload);
  if (!batch.ok()) co_return Applied();
  uses_.marks.BeforeEntry(delivery.position, uses_.store.entries().checksum());
  const etcd::AnswerKeys keys = KeysToAnswer(delivery, *batch);
  const uint32_t format =
      EntryFormatAt(config, uses_.replicator, delivery.position);
  const ValueFactory factory(config.digester, config.value_log, delivery.record,
                             payload);
  const ValueFactory* const values =
      format >= kEntryFormat4 ? &factory : nullptr;
  WriteSink* const sink = config.write_sink;
  std::optional<Tracing> tracing;
  if (sink != nullptr && delivery.position > sink->TracedUpTo())
    tracing.emplace(&uses_.store);
  Applied applied = co_await ApplyInOrder(
      delivery.instance, delivery.position, *batch, config.value_bytes_max,
      uses_.store, keys, format, delivery.configuration.get(), values, slicer_);
  if (tracing.has_value())
    sink->OnApplied(Traced(delivery, *batch, tracing->Finish()));
  co_return std::move(applied);
}

Applied ApplyLoop::ApplyUnordered(const Delivery& delivery) {
  const Payload payload = delivery.payload.Borrow();
  const absl::StatusOr<BatchView> decoded = Decode(payload.bytes());
  if (!decoded.ok()) return {};
  const BatchView& batch = *decoded;
  if (uses_.config.write_sink != nullptr && !is_replaying_) {
    std::vector<TracedWrite> writes;
    writes.reserve(batch.mutations.size());
    for (const MutationView& each : batch.mutations)
      writes.push_back(
          {.operation = NameOf(each.kind), .keys = {std::string(each.key)}});
    uses_.config.write_sink->OnApplied(
        Traced(delivery, batch, std::move(writes)));
  }
  const InstanceId& instance = delivery.instance;
  Store& store = uses_.store;
  const transfer::Doubts& doubts = uses_.recovery.transfer().doubts();
  // A state transfer may have brought a delete, or a later write of this node, before its delivery.
  // That hides its result.
  const auto is_done = [&](const MutationView& mutation) {
    if (mutation.kind != MutationKind::kDelete ||
        instance.origin != uses_.config.self)
      return false;
    const EntryPtr held = store.entries().Find(mutation.key);
    return held != nullptr && held->version.origin == instance.origin &&
           held->version.seq >= instance.seq &&
           held->version.timestamp >= batch.timestamp;
  };
  if (doubts.empty() && std::ranges::none_of(batch.mutations, is_done)) {
    return {.existed = IsAlone(uses_.config) ? store.ApplyAlone(instance, batch)
                                             : store.Apply(instance, batch)};
  }
  Applied applied;
  for (const MutationView& mutation : batch.mutations) {
    applied.guessed.push_back(doubts.IsAbout(mutation.key) ||
                              is_done(mutation));
  }
  applied.existed = store.Apply(instance, batch);
  uses_.recovery.Review(batch);
  return applied;
}

}  // namespace distdb
