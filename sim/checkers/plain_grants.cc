#include "sim/checkers/plain_grants.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "core/etcd/apply.h"

namespace distdb::sim {
namespace {

// All that a request of etcd's API may write.
struct EtcdWrites {
  void operator()(const etcd::Put& put) {
    puts.emplace_back(put.key, put.value.size());
  }
  void operator()(const etcd::DeleteRange& range) {
    ranges.push_back(range.keys);
  }
  void operator()(const etcd::Txn& txn) {
    for (const bool succeeds : {true, false}) {
      if (branch != nullptr && branch(txn) != succeeds) continue;
      for (const etcd::Operation& each : succeeds ? txn.success : txn.failure)
        std::visit(*this, each.is);
    }
  }
  void operator()(const etcd::Restricted& request) {
    std::visit(*this, request.is);
  }
  void operator()(const etcd::Retain&) { needs_all = true; }
  void operator()(const etcd::ChangeAuth&) { changes_users = true; }
  void operator()(const etcd::Restore& restore) {
    needs_all = true;
    leases += std::ssize(restore.leases);
    for (const auto& each : restore.keys)
      puts.emplace_back(each.key, each.value.size());
  }
  void operator()(const etcd::Compact&) { needs_all = true; }
  void operator()(const etcd::LeaseGrant&) { ++leases; }
  void operator()(const etcd::EndLeases&) { is_valid = false; }
  void operator()(const etcd::ExtendLeases&) { is_valid = false; }
  void operator()(const auto&) {}

  void Add(const Operation& operation) {
    if (operation.kind != OperationKind::kEtcd) return;
    etcd::Request request;
    is_valid = is_valid && etcd::Decode(operation.value, request);
    if (is_valid) std::visit(*this, request);
  }

  std::function<bool(const etcd::Txn&)> branch;  // Null: both.
  std::vector<std::pair<std::string, size_t>> puts;
  std::vector<etcd::KeyRange> ranges;
  int64_t leases = 0;
  bool needs_all = false;
  bool changes_users = false;
  bool is_valid = true;
};

bool PlainCoversRange(const Grant& grant, const etcd::KeyRange& range) {
  if (range.end.empty()) return PlainCovers(grant, range.key);
  if (!range.Contains(range.key)) return true;
  for (std::string prefix : grant.prefixes) {
    if (!range.key.starts_with(prefix)) continue;
    // The first key after those with this prefix must lie outside.
    prefix.erase(prefix.find_last_not_of('\xff') + 1);
    if (prefix.empty()) return true;
    ++prefix.back();
    if (!range.Contains(prefix)) return true;
  }
  return false;
}

// The largest value that each key may get.
std::map<std::string, size_t> LargestSizes(const Transaction& transaction,
                                           const PlainKeys& keys,
                                           EtcdWrites& etcd) {
  using enum OperationKind;
  std::map<std::string, size_t> sizes;
  const auto size = [&](const std::string& key) {
    return sizes.contains(key)  ? sizes.at(key)
           : keys.contains(key) ? keys.at(key).value.size()
                                : 0;
  };
  const auto reach = [&](const std::string& key, size_t bytes) {
    sizes.insert_or_assign(key, std::max(bytes, size(key)));
  };
  for (const Operation& each : transaction.operations) {
    const auto offset = static_cast<size_t>(each.number);
    if (each.kind == kSet) reach(each.key, each.value.size());
    if (each.kind == kAppend)
      reach(each.key, size(each.key) + each.value.size());
    if (each.kind == kSetRange && !each.value.empty() &&
        offset <= kValueBytesCeiling)
      reach(each.key, offset + each.value.size());
    if (each.kind == kIncrement) reach(each.key, 20);
    if (each.kind == kIncrementFloat) reach(each.key, 512);
    if (each.kind == kRename) reach(each.value, size(each.key));
    etcd.Add(each);
    for (const auto& [key, bytes] : etcd.puts) reach(key, bytes);
  }
  return sizes;
}

}  // namespace

std::string PlainGrantOf(const Members* configuration, NodeId node) {
  if (configuration == nullptr || !configuration->grants.has_value()) return "";
  for (const auto& [name, grant] : *configuration->grants) {
    if (grant.nodes.Contains(node)) return name;
  }
  return "";
}

bool PlainCovers(const Grant& grant, absl::string_view key) {
  return absl::c_any_of(grant.prefixes, [key](const std::string& prefix) {
    return key.substr(0, prefix.size()) == prefix;
  });
}

std::string PlainPayerOfLease(const Grants& grants, const std::string& owner) {
  return owner == kPlainUnclaimed ? PlainPayerOf(grants, "") : owner;
}

std::string PlainPayerOf(const Grants& grants, absl::string_view key) {
  std::pair<size_t, std::string> longest;
  for (const auto& [name, grant] : grants) {
    for (const std::string& prefix : grant.prefixes) {
      if (absl::StartsWith(key, prefix))
        longest = std::max(longest, {prefix.size(), name});
    }
  }
  return longest.second;
}

bool PlainPermits(const Members& configuration, NodeId origin,
                  const Transaction& transaction) {
  using enum OperationKind;
  Grant grant{.prefixes = {""}};
  if (configuration.grants.has_value()) {
    const std::string name = PlainGrantOf(&configuration, origin);
    if (name.empty()) return false;
    grant = configuration.grants->at(name);
  }
  EtcdWrites all;
  for (const Operation& each : transaction.operations) {
    all.Add(each);
    if (each.kind == kGet || each.kind == kLook || each.kind == kSkipIfThere ||
        each.kind == kEtcd)
      continue;
    all.needs_all |= each.kind == kFlush;
    all.ranges.push_back({each.key, ""});
    if (each.kind == kRename) all.ranges.push_back({each.value, ""});
  }
  for (const auto& [key, bytes] : all.puts) all.ranges.push_back({key, ""});
  return all.is_valid &&
         !(all.changes_users && configuration.grants.has_value()) &&
         (!all.needs_all || absl::c_linear_search(grant.prefixes, "")) &&
         absl::c_all_of(all.ranges, [&](const auto& range) {
           return PlainCoversRange(grant, range);
         });
}

bool PlainFits(const Members* configuration, NodeId origin,
               const Transaction& transaction, PlainKeys& keys,
               PlainRevisions& revisions) {
  if (configuration == nullptr || !configuration->grants.has_value())
    return true;
  const Grants& grants = *configuration->grants;
  const auto cost = [&](const std::string& key) {
    return keys.contains(key) ? kPlainKeyBytes + std::ssize(key) +
                                    std::ssize(keys.at(key).value)
                              : 0;
  };

  std::map<std::string, int64_t> added;
  EtcdWrites etcd;
  if (transaction.operations.size() == 1) {
    const Operation& only = transaction.operations[0];
    if (only.kind == OperationKind::kRename)
      added[PlainPayerOf(grants, only.key)] -= cost(only.key);
    if (revisions.now() != 0)
      etcd.branch = [&](const etcd::Txn& txn) {
        return revisions.Succeeds(txn, keys);
      };
  }
  for (const auto& [key, size] : LargestSizes(transaction, keys, etcd)) {
    added[PlainPayerOf(grants, key)] +=
        kPlainKeyBytes + static_cast<int64_t>(key.size() + size) - cost(key);
  }
  added[PlainGrantOf(configuration, origin)] += etcd.leases * kPlainLeaseBytes;

  for (auto [name, bytes] : added) {
    if (name.empty() || bytes <= 0) continue;
    for (const auto& [key, is] : keys)
      bytes += PlainPayerOf(grants, key) == name ? cost(key) : 0;
    for (const auto& [id, lease] : revisions.leases())
      bytes +=
          PlainPayerOfLease(grants, lease.owner) == name ? kPlainLeaseBytes : 0;
    if (static_cast<uint64_t>(bytes) > grants.at(name).quota) return false;
  }
  return true;
}

}  // namespace distdb::sim
