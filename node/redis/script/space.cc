#include "node/redis/script/space.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/apply/operations.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "core/etcd/apply.h"
#include "core/store/entry.h"
#include "core/store/transaction_codec.h"

namespace distdb {
namespace {

// Of entries as they are in the store, and of those that were written here.
constexpr Version kLoaded{.timestamp = Timestamp(1)};
constexpr Version kWritten{.timestamp = Timestamp(2)};

// What it may add to its key.
size_t BytesAdded(const Operation& operation) {
  return operation.value.size() +
         (operation.kind == OperationKind::kSetRange
              ? static_cast<size_t>(std::max<int64_t>(operation.number, 0))
              : 0);
}

// Replaces a stored value by its bytes, and adds them to `bytes`. Writes could not report damage.
void ReadIntoMemory(absl::string_view key, Store& copies, ValueReader& reader,
                    size_t& bytes) {
  const EntryPtr entry = copies.Peek(key);
  if (entry == nullptr || !entry->value.is_stored()) return;
  bytes += entry->value.size();
  if (bytes > kSpaceBytesMax) return;
  copies.Put(key, kLoaded, reader.Read(entry->value), entry->expires_at,
             LineageOf(*entry).lease);
}

// Adds the operations that give `key` this entry.
void AddWrite(const std::string& key, const Entry& entry,
              std::vector<Operation>& operations) {
  const bool expires = entry.expires_at != kNoExpiry;
  const Expiry expiry =
      expires ? Expiry{Expiry::Kind::kAt, entry.expires_at} : Expiry();
  std::string value(entry.value);
  if (LineageOf(entry).lease == 0) {
    operations.push_back({.kind = OperationKind::kSet,
                          .key = key,
                          .value = std::move(value),
                          .expiry = expiry});
    return;
  }
  // A SET would detach the key from its lease, which INCR or APPEND do not.
  operations.push_back(etcd::AsOperation(
      etcd::Put{.key = key, .value = std::move(value), .ignore_lease = true}));
  if (expires)
    operations.push_back(
        {.kind = OperationKind::kExpire, .key = key, .expiry = expiry});
}

}  // namespace

ScriptSpace::ScriptSpace(const Store& base, int64_t time,
                         size_t value_bytes_max, int64_t ahead,
                         bool expires_by_votes)
    : base_(base),
      value_bytes_max_(value_bytes_max),
      ahead_(ahead),
      time_(time) {
  copies_.RestoreTime(expires_by_votes ? base.time() - ahead : time);
  copies_.set_arrivals(&came_);
}

void ScriptSpace::Load(absl::string_view key) {
  const auto [known, is_new] = versions_.emplace(key, 0);
  if (!is_new) return;
  bytes_ += key.size();
  const EntryPtr entry = base_.Find(key);
  // One whose time has come is gone when the log goes on, unless that takes votes.
  if (entry == nullptr || entry->expires_at <= copies_.time() + ahead_) {
    came_.Expect(key);
    return;
  }
  known->second = entry->version.timestamp.value();
  if (is_flushed_) return;
  // A stored value stays on disk until a command may change its key.
  bytes_ += entry->value.inline_bytes().size();
  const int64_t expires_at =
      entry->expires_at == kNoExpiry ? kNoExpiry : entry->expires_at - ahead_;
  // Only a store with a history tracks which operations keep a lease.
  const int64_t lease = LineageOf(*entry).lease;
  if (lease != 0) copies_.BeginHistory(kLoaded.timestamp.value());
  // Beyond the limit all commands fail, so none sees the value.
  const ValueView value = bytes_ > kSpaceBytesMax ? ValueView() : entry->value;
  copies_.Put(key, kLoaded, value, expires_at, lease);
}

absl::StatusOr<std::vector<Result>> ScriptSpace::Do(
    const std::vector<Operation>& operations) {
  TransactionView transaction;
  for (const Operation& each : operations) {
    if (const char* wrong = WhatIsWrong(each, value_bytes_max_)) {
      return absl::InvalidArgumentError(
          absl::StrCat("the command has ", wrong));
    }
    if (each.kind == OperationKind::kFlush) {
      is_flushed_ = true;
    } else {
      Load(each.key);
      if (each.kind != OperationKind::kGet && each.kind != OperationKind::kLook)
        ReadIntoMemory(each.key, copies_, reader_, bytes_);
    }
    if (each.kind == OperationKind::kRename) Load(each.value);
    bytes_ += std::min(BytesAdded(each), value_bytes_max_);
    transaction.operations.push_back({.kind = each.kind,
                                      .key = each.key,
                                      .value = each.value,
                                      .number = each.number,
                                      .condition = each.condition,
                                      .expiry = each.expiry,
                                      .returns_old = each.returns_old});
  }
  if (!reader_.ok()) return reader_.status();
  if (bytes_ > kSpaceBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the script accesses more than ", kSpaceBytesMax,
                     " bytes of keys and values"));
  }
  // Nobody reads the earlier values, so they must not pile up.
  if (KeyHistory* history = copies_.history())
    *history = KeyHistory(history->now());
  std::vector<Result> results =
      Transact(transaction, kWritten, value_bytes_max_, copies_,
               etcd::AnswerKeys::kAll, kLatestEntryFormat, {.stamp = time_})
          .results;
  // A damaged value fails this command as Unavailable, and all later ones.
  for (size_t i = 0; i < results.size(); ++i) {
    if (results[i].kind == Result::Kind::kError)
      ReadIntoMemory(operations[i].key, copies_, reader_, bytes_);
  }
  if (!reader_.ok()) return reader_.status();
  return results;
}

bool ScriptSpace::HasChanged(const std::string& key, uint64_t version) {
  Load(key);
  const EntryPtr now = copies_.Find(key);
  if (versions_.find(key)->second != version) return true;
  return version == 0 ? HasCome(key)
                      : now == nullptr || now->version != kLoaded;
}

bool ScriptSpace::HasWritten() const {
  if (is_flushed_) return true;
  for (const auto& [key, version] : versions_) {
    const EntryPtr now = copies_.Find(key);
    if (now == nullptr ? version != 0 || HasCome(key)
                       : now->version == kWritten) {
      return true;
    }
  }
  return false;
}

Transaction ScriptSpace::Commit() const {
  Transaction transaction;
  if (is_flushed_) {
    transaction.operations.push_back({.kind = OperationKind::kFlush});
  }
  for (const auto& [key, version] : versions_) {
    transaction.guards.push_back({key, version});
    const EntryPtr now = copies_.Find(key);
    if (now == nullptr && version != 0) {
      transaction.operations.push_back(
          {.kind = OperationKind::kDelete, .key = key, .value = ""});
    } else if (now == nullptr && HasCome(key)) {
      // It expires as it comes.
      transaction.operations.push_back({.kind = OperationKind::kSet,
                                        .key = key,
                                        .value = "",
                                        .expiry = {Expiry::Kind::kAt, 0}});
    } else if (now != nullptr && now->version == kWritten) {
      AddWrite(key, *now, transaction.operations);
    }
  }
  return transaction;
}

}  // namespace distdb
