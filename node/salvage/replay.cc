#include "node/salvage/replay.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/apply/operations.h"
#include "core/apply/ordered_batch.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "core/store/slicer.h"
#include "core/store/value_factory.h"
#include "node/salvage/written_keys.h"

namespace distdb {
namespace {

class StoreBuilder {
 public:
  StoreBuilder(const Config& config, StoppedLog* log, Findings* findings)
      : config_(config), log_(*log), findings_(*findings) {}

  void Restore(const std::vector<const Record*>& runs);
  void Apply(const ReplayPlan::Write& write);
  Store Finish();

 private:
  void ApplyEntry(const ReplayPlan::Write& write, const BatchView& batch,
                  absl::string_view payload);
  void SpreadDamage(const BatchView& batch,
                    std::map<absl::string_view, Value> damaged);

  const Config& config_;
  StoppedLog& log_;
  Findings& findings_;
  Store store_;
  bool has_loss_ = false;
};

void StoreBuilder::Restore(const std::vector<const Record*>& runs) {
  Revision latest = 0;
  bool has_revisions = false;
  store_.BeginRestore();
  for (const Record* const record : runs) {
    const Payload run = record->payload.Borrow();
    if (!DecodeEntries(run.bytes(), store_, run.values()).ok())
      findings_.damaged.emplace_back(
          "a part of the snapshot is malformed or depends on a lost part, so "
          "the rest of it is left out");
    VisitEntries(run.bytes(), [&](const EntryItem& item) {
      has_revisions |= item.kind == EntryKind::kRevisions;
      if (item.kind == EntryKind::kChange || item.kind == EntryKind::kCreation)
        latest = item.first;
    }).IgnoreError();
  }
  store_.EndRestore();
  if (store_.history() == nullptr || has_revisions) return;
  // The store's revision is lost, and must not be lower than that of any key.
  for (const auto& [key, entry] : store_.entries())
    latest = std::max(latest, LineageOf(entry).mod_revision);
  store_.RestoreRevisions(latest, /*compacted=*/0);
}

void StoreBuilder::Apply(const ReplayPlan::Write& write) {
  const Delivery& delivery = write.delivery;
  has_loss_ |= write.follows_loss;
  const Payload payload = delivery.payload.Borrow();
  const absl::StatusOr<BatchView> batch =
      DecodeDelivered(payload.bytes(), delivery.position);
  if (!batch.ok()) return;  // Every replica ignores it.
  if (!write.is_committed) AddWrittenKeys(*batch, findings_.uncommitted_keys);
  if (delivery.position == 0) {
    store_.Apply(delivery.instance, *batch);
  } else {
    ApplyEntry(write, *batch, payload.bytes());
  }
  while (store_.IsFreeing()) store_.FreeCleared();
}

void StoreBuilder::ApplyEntry(const ReplayPlan::Write& write,
                              const BatchView& batch,
                              absl::string_view payload) {
  const Delivery& delivery = write.delivery;
  bool reads_damaged = false;
  std::map<absl::string_view, Value> damaged;
  log_.SetDamageHandler([&](const Value& value) {
    reads_damaged = true;
    for (const TransactionView& transaction : batch.transactions) {
      for (const OperationView& operation : transaction.operations) {
        const EntryPtr entry = store_.Peek(operation.key);
        if (ComputesValue(operation.kind) && entry != nullptr &&
            entry->value.stored().shared() == value.shared())
          damaged[operation.key] = value;
      }
    }
  });
  const ValueFactory values(config_.digester, &log_, delivery.record, payload);
  Slicer slicer(config_.digester);
  const Applied applied = slicer.Finish(
      ApplyInOrder(delivery.instance, delivery.position, batch,
                   config_.value_bytes_max, store_, etcd::AnswerKeys::kNone,
                   write.format, delivery.configuration.get(),
                   write.format >= kEntryFormat4 ? &values : nullptr, slicer));
  log_.SetDamageHandler(nullptr);
  if (reads_damaged) {
    findings_.damaged.push_back(
        absl::StrCat("a value that log entry ", delivery.position, " reads"));
    has_loss_ = true;
    SpreadDamage(batch, std::move(damaged));
  }
  if (!has_loss_) return;
  // A refusal may be due to a lost user or grant, or to a lost step of a restore.
  if (!applied.refused.empty() ||
      std::ranges::any_of(applied.transactions, &Outcome::is_denied)) {
    AddWrittenKeys(batch, findings_.uncertain_keys);
  } else {
    AddDependentKeys(batch, findings_.uncertain_keys);
  }
}

// The batch has computed these keys from zeros, so they get their unreadable values back.
void StoreBuilder::SpreadDamage(const BatchView& batch,
                                std::map<absl::string_view, Value> damaged) {
  for (const TransactionView& transaction : batch.transactions) {
    for (const OperationView& operation : transaction.operations) {
      if (operation.kind == OperationKind::kRename &&
          damaged.contains(operation.key))
        damaged.emplace(operation.value, damaged.at(operation.key));
    }
  }
  for (const auto& [key, value] : damaged) {
    const EntryPtr found = store_.Peek(key);
    if (found == nullptr) continue;
    Entry entry = *found;
    entry.value = value;
    store_.Restore(key, entry);
  }
}

Store StoreBuilder::Finish() {
  if (findings_.missing.empty() || store_.leases() == nullptr)
    return std::move(store_);
  // Only their keys still name these leases. Without a TTL they would expire at once.
  std::vector<int64_t> lost;
  for (const auto& [id, lease] : store_.leases()->all()) {
    if (lease.ttl == 0) lost.push_back(id);
  }
  for (const int64_t id : lost) {
    findings_.missing.push_back(
        absl::StrCat("lease ", id, ", whose keys are saved without a lease"));
    store_.leases()->Remove(id);
  }
  return std::move(store_);
}

}  // namespace

Store ReplayStore(const Config& config, const ReplayPlan& plan, StoppedLog& log,
                  Findings& findings) {
  StoreBuilder builder(config, &log, &findings);
  builder.Restore(plan.runs);
  for (const ReplayPlan::Write& write : plan.writes) builder.Apply(write);
  return builder.Finish();
}

}  // namespace distdb
