#include "core/replica/write_checks.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/apply/operations.h"
#include "core/base/types.h"
#include "core/client/answer.h"
#include "core/etcd/apply.h"
#include "core/store/batch.h"
#include "core/store/entry.h"
#include "core/store/transaction_codec.h"

namespace distdb {
namespace {

absl::Status CheckValuesIn(const etcd::KeyRange& keys, const Store& store) {
  absl::Status status;
  const Store::Map& entries = store.unsettled_entries();
  for (auto at = entries.lower_bound(keys.key);
       status.ok() && at != entries.end() && keys.Contains(at.key()); ++at) {
    ValueReader reader;
    if (at->entry.value.is_stored()) reader.Read(at->entry.value);
    status = reader.status();
  }
  return status;
}

absl::Status CheckCompared(const etcd::Txn* txn, const Store& store) {
  absl::Status status;
  if (txn == nullptr) return status;
  for (const etcd::Compare& compare : txn->compares) {
    if (compare.target == etcd::Compare::Target::kValue)
      status.Update(CheckValuesIn(compare.keys, store));
  }
  for (const auto* const branch : {&txn->success, &txn->failure}) {
    for (const etcd::Operation& each : *branch)
      status.Update(CheckCompared(std::get_if<etcd::Txn>(&each.is), store));
  }
  return status;
}

}  // namespace

absl::Status CheckValuesRead(const Transaction& transaction,
                             const Store& store) {
  using enum OperationKind;
  absl::Status status;
  for (const Operation& each : transaction.operations) {
    // What is renamed may be appended to next.
    if (ComputesValue(each.kind) || each.kind == kRename) {
      status.Update(CheckValuesIn({each.key, ""}, store));
    } else if (etcd::Request request;
               each.kind == kEtcd && etcd::DecodeInPlace(each.value, request)) {
      status.Update(CheckCompared(etcd::TxnOf(request), store));
    }
  }
  return status;
}

size_t BytesInBatch(const Command& command) {
  if (const auto* const transaction = std::get_if<Transaction>(&command))
    return 1 + EncodedBytes(*transaction);
  size_t bytes = 0;
  for (const Mutation& each : std::get<Write>(command).mutations)
    bytes += EncodedBytes(each);
  return bytes;
}

bool SetsTtl(const Command& command) {
  const auto has_ttl = [](const auto& each) {
    return each.expiry.kind == Expiry::Kind::kIn ||
           each.expiry.kind == Expiry::Kind::kAt;
  };
  if (const auto* const write = std::get_if<Write>(&command))
    return std::ranges::any_of(write->mutations, has_ttl);
  const auto* const transaction = std::get_if<Transaction>(&command);
  return transaction != nullptr &&
         std::ranges::any_of(
             transaction->operations, [&](const Operation& each) {
               return has_ttl(each) || (each.kind == OperationKind::kEtcd &&
                                        etcd::StartsLeases(each.value));
             });
}

absl::Status CheckWrite(const Write& write, const Config& config) {
  if (write.mutations.empty()) {
    return absl::InvalidArgumentError(
        "a write must contain at least one mutation");
  }
  for (const Mutation& mutation : write.mutations) {
    if (mutation.key.size() > kKeyBytesMax) {
      return TooLong("a key", mutation.key.size(), kKeyBytesMax);
    }
    if (mutation.value.size() > config.value_bytes_max) {
      return TooLong("a value", mutation.value.size(), config.value_bytes_max);
    }
    if (mutation.kind == MutationKind::kDelete &&
        (!mutation.value.empty() || mutation.expiry != Expiry())) {
      return absl::InvalidArgumentError(
          "a delete must not have a value or an expiry");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckTransaction(const Transaction& transaction,
                              const Config& config) {
  for (const Guard& guard : transaction.guards) {
    if (guard.key.size() > kKeyBytesMax) {
      return TooLong("a key", guard.key.size(), kKeyBytesMax);
    }
  }
  for (size_t i = 0; i < transaction.operations.size(); ++i) {
    if (const char* wrong =
            WhatIsWrong(transaction.operations[i], config.value_bytes_max)) {
      return absl::InvalidArgumentError(
          absl::StrCat("operation ", i + 1, " has ", wrong));
    }
  }
  return absl::OkStatus();
}

void ResolveExpiries(std::vector<Mutation>& mutations, const Store& store) {
  // When each key ends, as the mutations so far leave it.
  std::map<absl::string_view, int64_t> ends;
  for (Mutation& mutation : mutations) {
    const auto [known, is_first] = ends.emplace(mutation.key, kNoExpiry);
    int64_t& end = known->second;
    Expiry& expiry = mutation.expiry;
    if (expiry.kind == Expiry::Kind::kIn) {
      end = std::min(expiry.milliseconds, kExpiryMax) + store.time();
    } else if (expiry.kind == Expiry::Kind::kAt) {
      end = expiry.milliseconds;
    } else if (expiry.kind == Expiry::Kind::kKeep && is_first) {
      const EntryPtr held = store.Find(mutation.key);
      if (held != nullptr) end = held->expires_at;
    } else if (expiry.kind == Expiry::Kind::kNone || end <= store.time()) {
      end = kNoExpiry;  // Or it keeps that of a key that has ended already.
    }
    expiry = Expiry();
    if (end == kNoExpiry) continue;
    end = std::clamp<int64_t>(end, 0, kExpiryMax);
    expiry = {Expiry::Kind::kAt, end};
  }
}

}  // namespace distdb
