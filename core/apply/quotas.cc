#include "core/apply/quotas.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "core/etcd/apply.h"
#include "core/etcd/txn_writer.h"
#include "core/store/decimal.h"

namespace distdb {
namespace {

constexpr size_t kIntegerBytesMax = 20;

bool HasRoom(const std::string& grant, uint64_t bytes, const WriteRules& rules,
             const Store& store) {
  return store.BytesUsedBy(grant) + bytes <= rules.grants->at(grant).quota;
}

// What a key is charged now. One that has expired counts until it is removed.
uint64_t CostNow(absl::string_view key, const Store& store) {
  const EntryPtr entry = store.entries().Peek(key);
  return entry == nullptr ? 0 : Usage::CostOf(key, entry->value.size());
}

// An upper bound on what the operations of one transaction add.
class Growth {
 public:
  // With `is_exact`, the transaction has one operation, which sees the store as it is.
  Growth(const Store& store, bool is_exact)
      : store_(store), is_exact_(is_exact) {}

  void Add(const OperationView& operation) {
    const absl::string_view key = operation.key;
    const size_t bytes = operation.value.size();
    switch (operation.kind) {
      case OperationKind::kSet:
        return Reach(key, bytes);
      case OperationKind::kAppend:
        return Reach(key, SizeOf(key) + bytes);
      case OperationKind::kSetRange: {
        // Any other offset is an error, and changes nothing.
        const auto offset = static_cast<size_t>(operation.number);
        if (bytes > 0 && offset <= kValueBytesCeiling)
          Reach(key, offset + bytes);
        return;
      }
      case OperationKind::kIncrement:
        return Reach(key, kIntegerBytesMax);
      case OperationKind::kIncrementFloat:
        return Reach(key, Decimal::kTextBytesMax);
      case OperationKind::kRename:
        if (is_exact_ && store_.usage().PayerOf(key) != nullptr) {
          by_grant_[*store_.usage().PayerOf(key)] -=
              static_cast<int64_t>(CostNow(key, store_));
        }
        return Reach(operation.value, SizeOf(key));
      case OperationKind::kEtcd:
        if (etcd::Request request;
            etcd::DecodeInPlace(operation.value, request))
          std::visit(*this, request);
        return;
      case OperationKind::kGet:
      case OperationKind::kLook:
      case OperationKind::kDelete:
      case OperationKind::kExpire:
      case OperationKind::kPersist:
      case OperationKind::kFlush:
      case OperationKind::kSkipIfThere:
        return;
    }
  }

  void operator()(const etcd::Put& put) { Reach(put.key, put.bytes().size()); }
  void operator()(const etcd::LeaseGrant&) { ++leases_; }
  void operator()(const etcd::Restricted& request) {
    std::visit(*this, request.is);
  }
  void operator()(const etcd::Restore& restore) {
    leases_ += restore.leases.size();
    for (const etcd::Restore::Key& each : restore.keys)
      Reach(each.key, each.bytes().size());
  }
  void operator()(const etcd::Import& import) { (*this)(import.restore); }
  void operator()(const etcd::Txn& txn) {
    const auto add = [this](const std::vector<etcd::Operation>& branch) {
      for (const etcd::Operation& each : branch) std::visit(*this, each.is);
    };
    add(txn.success);
    add(txn.failure);
  }
  void operator()(const auto& /*adds_nothing*/) {}

  bool Fits(const WriteRules& rules) {
    by_grant_[rules.own->first] +=
        static_cast<int64_t>(leases_ * Usage::kLeaseBytes);
    return absl::c_all_of(by_grant_, [&](const auto& each) {
      return each.second <= 0 ||
             HasRoom(each.first, static_cast<uint64_t>(each.second), rules,
                     store_);
    });
  }

 private:
  size_t SizeOf(absl::string_view key) const {
    if (const auto found = sizes_.find(key); found != sizes_.end())
      return found->second;
    const EntryPtr entry = store_.entries().Peek(key);
    return entry == nullptr ? 0 : entry->value.size();
  }

  void Reach(absl::string_view key, size_t size) {
    const auto [known, is_new] = sizes_.try_emplace(key, 0);
    size_t& reached = known->second;
    const EntryPtr entry = is_new ? store_.entries().Peek(key) : nullptr;
    if (entry != nullptr) reached = entry->value.size();
    const uint64_t charged =
        is_new && entry == nullptr ? 0 : Usage::CostOf(key, reached);
    reached = std::max(reached, size);
    const uint64_t added = Usage::CostOf(key, reached) - charged;
    if (added == 0) return;
    if (const std::string* const payer = store_.usage().PayerOf(key))
      by_grant_[*payer] += static_cast<int64_t>(added);
  }

  const Store& store_;
  const bool is_exact_;
  // Of values, by key. `by_grant_` has been charged for these.
  absl::flat_hash_map<std::string, size_t> sizes_;  // not iterated
  uint64_t leases_ = 0;
  std::map<std::string, int64_t> by_grant_;
};

// Of a transaction of one operation. The compares of a Txn are evaluated twice then.
Sliced<bool> FitsExactly(const OperationView& operation,
                         const WriteRules& rules, const Store& store,
                         Slicer& slicer) {
  Growth growth(store, /*is_exact=*/true);
  etcd::Request request;
  const etcd::Txn* txn = nullptr;
  if (operation.kind == OperationKind::kEtcd && store.history() != nullptr &&
      etcd::DecodeInPlace(operation.value, request))
    txn = etcd::TxnOf(request);
  if (txn == nullptr) {
    growth.Add(operation);
  } else {
    etcd::Branches branches;
    co_await etcd::Choose(*txn, store, slicer, branches);
    for (const etcd::Operation* const each : branches.operations)
      std::visit(growth, each->is);
  }
  co_return growth.Fits(rules);
}

}  // namespace

Sliced<bool> FitsQuotas(const TransactionView& transaction,
                        const WriteRules& rules, const Store& store,
                        Slicer& slicer) {
  Growth growth(store, /*is_exact=*/false);
  for (const OperationView& operation : transaction.operations)
    growth.Add(operation);
  const bool fits = growth.Fits(rules);
  if (fits || transaction.operations.size() != 1) return fits;
  return FitsExactly(transaction.operations[0], rules, store, slicer);
}

bool FitsQuotas(const MutationView& mutation, const WriteRules& rules,
                const Store& store) {
  const std::string* const payer = store.usage().PayerOf(mutation.key);
  if (mutation.kind != MutationKind::kPut || payer == nullptr) return true;
  const uint64_t before = CostNow(mutation.key, store);
  const uint64_t after = Usage::CostOf(mutation.key, mutation.value.size());
  return after <= before || HasRoom(*payer, after - before, rules, store);
}

}  // namespace distdb
