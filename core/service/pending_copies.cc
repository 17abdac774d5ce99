#include "core/service/pending_copies.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>

#include "core/apply/operations.h"
#include "core/base/check.h"
#include "core/etcd/apply.h"
#include "core/etcd/request.h"

namespace distdb {

class PendingCopies::Estimator {
 public:
  Estimator(const PendingCopies* pending, Cost* cost)
      : pending_(*pending), cost_(*cost) {}

  void operator()(const Write& write) {
    for (const Mutation& each : write.mutations)
      Set(each.key, each.value.size());
  }
  void operator()(const Transaction& transaction) {
    for (const Operation& each : transaction.operations) (*this)(each);
  }
  void operator()(const Operation& operation) {
    using enum OperationKind;
    const OperationKind kind = operation.kind;
    const std::string& key = operation.key;
    const size_t bytes = operation.value.size();
    if (kind == kSet) {
      Set(key, bytes);
    } else if (kind == kAppend) {
      Grow(key, Copy(key) + bytes);
    } else if (kind == kSetRange) {
      Copy(key);
      Grow(key, bytes + static_cast<size_t>(std::clamp<int64_t>(
                            operation.number, 0, kValueBytesCeiling)));
    } else if (kind == kRename) {
      Grow(operation.value, Copy(key));
    } else if (kind == kExpire || kind == kPersist) {
      Copy(key);
    } else if (etcd::Request request;
               kind == kEtcd && etcd::DecodeInPlace(operation.value, request)) {
      std::visit(*this, request);
    }
  }
  void operator()(const etcd::Put& put) {
    Set(put.key, put.ignore_value ? Copy(put.key) : put.bytes().size());
  }
  void operator()(const etcd::Txn& txn) {
    for (const auto& each : txn.success) std::visit(*this, each.is);
    for (const auto& each : txn.failure) std::visit(*this, each.is);
  }
  void operator()(const etcd::Restricted& request) {
    std::visit(*this, request.is);
  }
  template <typename Other>
  void operator()(const Other&) {}

 private:
  // Ordinary puts leave no note.
  static constexpr size_t kSmallBytes = 1024;

  void Set(const std::string& key, size_t bytes) {
    if (bytes > kSmallBytes) Grow(key, bytes);
  }
  // A write may fail, so no value is expected to shrink.
  void Grow(const std::string& key, size_t bytes) {
    size_t& size = cost_.sizes[key];
    size = std::clamp(bytes, size, kValueBytesCeiling);
  }
  // Returns the size of the value.
  size_t Copy(const std::string& key) {
    const EntryPtr entry = pending_.store_->Peek(key);
    size_t size = entry == nullptr ? 0 : entry->value.size();
    if (const auto own = cost_.sizes.find(key); own != cost_.sizes.end())
      size = std::max(size, own->second);
    if (const auto other = pending_.sizes_.find(key);
        other != pending_.sizes_.end())
      size = std::max(size, *other->second.rbegin());
    cost_.bytes += size;
    return size;
  }

  const PendingCopies& pending_;
  Cost& cost_;
};

// Only the first write to a key loads its value. After a RENAME, one to another key may.
void PendingCopies::AddLoaded(const Operation& operation, Cost& cost) const {
  if (!ComputesValue(operation.kind) &&
      operation.kind != OperationKind::kRename)
    return;
  const EntryPtr entry = store_->Peek(operation.key);
  if (entry != nullptr && entry->value.is_stored() &&
      !sizes_.contains(operation.key) &&
      cost.sizes.emplace(operation.key, entry->value.size()).second)
    cost.bytes += entry->value.size();
}

PendingCopies::Cost PendingCopies::Estimate(const Command& command) const {
  Cost cost;
  if (store_ == nullptr) return cost;
  if (store_->history() != nullptr) {
    std::visit(Estimator(this, &cost), command);
  } else if (const auto* transaction = std::get_if<Transaction>(&command)) {
    for (const Operation& each : transaction->operations) AddLoaded(each, cost);
  }
  return cost;
}

void PendingCopies::Add(Id id, const Command& command) {
  Cost cost = Estimate(command);
  if (cost.bytes == 0 && cost.sizes.empty()) return;
  bytes_ += cost.bytes;
  for (const auto& [key, size] : cost.sizes) sizes_[key].insert(size);
  in_flight_.emplace(id, std::move(cost));
}

void PendingCopies::Remove(Id id) {
  const auto write = in_flight_.extract(id);
  if (write.empty()) return;
  bytes_ -= write.mapped().bytes;
  for (const auto& [key, size] : write.mapped().sizes) {
    std::multiset<size_t>& sizes = sizes_.at(key);
    sizes.erase(sizes.find(size));
    if (sizes.empty()) sizes_.erase(key);
  }
  DISTDB_CHECK(!in_flight_.empty() || (bytes_ == 0 && sizes_.empty()),
               "only writes in flight count");
}

}  // namespace distdb
