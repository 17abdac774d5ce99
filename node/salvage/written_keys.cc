#include "node/salvage/written_keys.h"

#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/etcd/apply.h"
#include "core/etcd/request.h"
#include "core/ordered/proofs.h"
#include "core/store/entries_codec.h"

namespace distdb {
namespace {

// A visitor of etcd requests.
struct EtcdKeyCollector {
  void operator()(const etcd::Put& put) const {
    if (takes_all || put.lease != 0 || put.ignore_value || put.ignore_lease)
      keys.insert(put.key);
  }
  void operator()(const etcd::DeleteRange& range) const {
    if (takes_all) keys.insert(range.keys.key);
  }
  void operator()(const etcd::Txn& txn) const {
    for (const auto* const branch : {&txn.success, &txn.failure}) {
      for (const etcd::Operation& operation : *branch)
        std::visit(EtcdKeyCollector{true, keys}, operation.is);
    }
  }
  void operator()(const etcd::Restricted& request) const {
    std::visit(*this, request.is);
  }
  void operator()(const etcd::Restore& restore) const {
    for (const etcd::Restore::Key& each : restore.keys) {
      if (takes_all || each.lease != 0) keys.insert(each.key);
    }
  }
  void operator()(const etcd::Import& request) const {
    (*this)(request.restore);
  }
  void operator()(const auto& /*other*/) const {}

  bool takes_all;
  Findings::Keys& keys;
};

void CollectKeys(const TransactionView& transaction, bool takes_all,
                 Findings::Keys& keys) {
  using enum OperationKind;
  takes_all |= !transaction.guards.empty();
  for (const OperationView& operation : transaction.operations) {
    const OperationKind kind = operation.kind;
    if (kind == kEtcd) {
      etcd::Request request;
      if (etcd::Decode(operation.value, request))
        std::visit(EtcdKeyCollector{takes_all, keys}, request);
    } else if (kind == kSkipIfThere) {
      takes_all = true;
    } else if (kind != kGet && kind != kLook && kind != kFlush) {
      const bool is_blind =
          (kind == kSet || kind == kDelete) &&
          operation.condition == OperationCondition::kAlways &&
          operation.expiry.kind != Expiry::Kind::kKeep;
      if (takes_all || !is_blind) keys.emplace(operation.key);
      if (kind == kRename) keys.emplace(operation.value);
    }
  }
}

}  // namespace

void AddWrittenKeys(const BatchView& batch, Findings::Keys& keys) {
  for (const MutationView& mutation : batch.mutations)
    keys.emplace(mutation.key);
  for (const TransactionView& transaction : batch.transactions)
    CollectKeys(transaction, /*takes_all=*/true, keys);
}

void AddDependentKeys(const BatchView& batch, Findings::Keys& keys) {
  for (const TransactionView& transaction : batch.transactions)
    CollectKeys(transaction, /*takes_all=*/false, keys);
}

void AddKeysOfRecord(const Record& record, Findings::Keys& keys) {
  absl::string_view bytes = record.payload.bytes();
  if (record.kind == RecordKind::kSnapshotEntries) {
    VisitEntries(bytes, [&](const EntryItem& item) {
      if (item.is_entry && item.kind != EntryKind::kTombstone)
        keys.emplace(item.key);
    }).IgnoreError();
    return;
  }
  if (record.kind == RecordKind::kHeld) bytes = ordered::BodyOf(bytes);
  const absl::StatusOr<BatchView> batch = CarriesNumbers(record.kind)
                                              ? DecodeOrderedBatch(bytes)
                                              : DecodeBatch(bytes);
  if (batch.ok()) AddWrittenKeys(*batch, keys);
}

}  // namespace distdb
