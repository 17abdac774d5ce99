// FakeTransactions: what a replica does with a Transaction, as far as the tests
// of commands need it. The texts of errors, and what numbers look like, are for
// the replica to get right.
//
// Time stands still at 0: an expiry is a number that is kept and told.

#ifndef DISTDB_NODE_REDIS_FAKE_TRANSACTION_TEST_UTIL_H_
#define DISTDB_NODE_REDIS_FAKE_TRANSACTION_TEST_UTIL_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/client/transaction.h"
#include "core/store/arrivals.h"
#include "gtest/gtest.h"

namespace distdb {

class FakeTransactions {
 public:
  // Both outlive it.
  FakeTransactions(std::map<std::string, std::string>* map, Arrivals* arrivals)
      : map_(map), arrivals_(arrivals) {}

  // The key has been written or deleted.
  void Touch(const std::string& key) {
    versions_[key] = ++last_version_;
    expiries_.erase(key);
  }
  // Of a put that is no transaction.
  void Expire(const std::string& key, const Expiry& expiry, int64_t before) {
    if (expiry.kind == Expiry::Kind::kKeep && before >= 0) {
      expiries_[key] = before;
    } else if (expiry.milliseconds != 0) {
      expiries_[key] = expiry.milliseconds;
    }
  }
  uint64_t VersionOf(const std::string& key) const {
    if (!map_->contains(key)) return 0;
    const auto found = versions_.find(key);
    return found == versions_.end() ? 1 : found->second;
  }
  int64_t ExpiryOf(const std::string& key) const {
    const auto found = expiries_.find(key);
    return found == expiries_.end() ? -1 : found->second;
  }

  // False: a guard does not hold.
  bool Execute(const Transaction& transaction, std::vector<Result>& results) {
    for (const Guard& guard : transaction.guards) {
      if (VersionOf(guard.key) != guard.version) return false;
    }
    int64_t skipped = 0;
    for (const Operation& each : transaction.operations) {
      if (skipped > 0) {
        --skipped;
        results.emplace_back();
        continue;
      }
      results.push_back(Do(each));
      if (each.kind == OperationKind::kSkipIfThere &&
          results.back().integer == 1) {
        skipped = each.number;
      }
    }
    return true;
  }

 private:
  static Result Integer(int64_t value) {
    return {.kind = Result::Kind::kInteger, .integer = value};
  }
  static Result Bytes(const std::string& bytes) {
    return {.kind = Result::Kind::kBytes, .bytes = bytes};
  }
  static Result Error(const char* text) {
    return {.kind = Result::Kind::kError, .bytes = text};
  }

  Result Tell(const std::string& key) const {
    const auto found = map_->find(key);
    if (found == map_->end()) return {};
    Result told = Bytes(found->second);
    told.left = told.expires_at_ms = ExpiryOf(key);
    return told;
  }

  Result Put(const std::string& key, std::string value) {
    const int64_t expiry = ExpiryOf(key);
    if (!map_->contains(key)) arrivals_->Note(key);
    (*map_)[key] = std::move(value);
    Touch(key);
    if (expiry >= 0) expiries_[key] = expiry;
    return Integer(static_cast<int64_t>((*map_)[key].size()));
  }

  static bool Holds(OperationCondition condition, bool there) {
    return condition == OperationCondition::kAlways ||
           there == (condition == OperationCondition::kIfPresent);
  }

  Result Do(const Operation& operation) {
    const std::string& key = operation.key;
    const bool there = map_->contains(key);
    Result old = Tell(key);
    switch (operation.kind) {
      case OperationKind::kGet:
        return old;
      case OperationKind::kLook: {
        Result look = Integer(there ? 1 : 0);
        look.left = look.expires_at_ms = old.left;
        return look;
      }
      case OperationKind::kSkipIfThere:
        return Integer(there ? 1 : 0);
      case OperationKind::kEtcd:
        break;  // No command of Redis makes one.
      case OperationKind::kSet: {
        const bool holds = Holds(operation.condition, there);
        if (holds) {
          Put(key, operation.value);
          if (operation.expiry.kind != Expiry::Kind::kKeep) {
            expiries_.erase(key);
          }
          if (operation.expiry.milliseconds != 0) {
            expiries_[key] = operation.expiry.milliseconds;
          }
        }
        if (operation.returns_old) return old;
        return {.kind = holds ? Result::Kind::kOk : Result::Kind::kNothing};
      }
      case OperationKind::kDelete:
        map_->erase(key);
        Touch(key);
        return operation.returns_old ? old : Integer(there ? 1 : 0);
      case OperationKind::kAppend:
        return Put(key, old.bytes + operation.value);
      case OperationKind::kSetRange: {
        std::string value = old.bytes;
        const auto offset = static_cast<size_t>(operation.number);
        value.resize(std::max(value.size(), offset + operation.value.size()));
        value.replace(offset, operation.value.size(), operation.value);
        return Put(key, value);
      }
      case OperationKind::kIncrement: {
        int64_t value = 0;
        if (there && !absl::SimpleAtoi(old.bytes, &value)) {
          return Error("ERR value is not an integer or out of range");
        }
        value += operation.number;
        Put(key, absl::StrCat(value));
        return Integer(value);
      }
      case OperationKind::kIncrementFloat: {
        double value = 0;
        double by = 0;
        if ((there && !absl::SimpleAtod(old.bytes, &value)) ||
            !absl::SimpleAtod(operation.value, &by)) {
          return Error("ERR value is not a valid float");
        }
        Put(key, absl::StrCat(value + by));
        return Bytes((*map_)[key]);
      }
      case OperationKind::kExpire:
        if (!there || !Holds(operation.condition, ExpiryOf(key) >= 0)) {
          return Integer(0);
        }
        expiries_[key] = operation.expiry.milliseconds;
        return Integer(1);
      case OperationKind::kPersist:
        return Integer(expiries_.erase(key) > 0 ? 1 : 0);
      case OperationKind::kRename: {
        const bool if_absent =
            operation.condition == OperationCondition::kIfAbsent;
        if (!there) return Error("ERR no such key");
        if (if_absent && map_->contains(operation.value)) return Integer(0);
        map_->erase(key);
        Touch(key);
        Put(operation.value, old.bytes);
        return if_absent ? Integer(1) : Result{.kind = Result::Kind::kOk};
      }
      case OperationKind::kFlush:
        map_->clear();
        expiries_.clear();
        return {.kind = Result::Kind::kOk};
    }
    ADD_FAILURE() << "an operation that the model does not know";
    return {};
  }

  std::map<std::string, std::string>* map_;
  Arrivals* arrivals_;
  std::map<std::string, uint64_t> versions_;
  std::map<std::string, int64_t> expiries_;
  uint64_t last_version_ = 1;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_FAKE_TRANSACTION_TEST_UTIL_H_
