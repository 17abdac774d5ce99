#include "node/etcd/rights.h"

#include <algorithm>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "net/resp/glob.h"

namespace distdb {
namespace {

// Whether every key of the range begins with `prefix`.
bool IsWithin(const KeyRange& range, const std::string& prefix) {
  if (!absl::StartsWith(range.key, prefix)) return false;
  if (range.IsOpen()) return prefix.empty();
  if (range.end <= range.key || absl::StartsWith(range.end, prefix)) {
    return true;
  }
  // The first key behind those with the prefix.
  std::string behind = prefix;
  while (!behind.empty() && behind.back() == '\xff') behind.pop_back();
  if (behind.empty()) return true;
  behind.back() =
      static_cast<char>(static_cast<unsigned char>(behind.back()) + 1);
  return range.end <= behind;
}

bool Allows(const std::string& pattern, const KeyRange& range) {
  if (range.IsOne()) return MatchesGlob(pattern, range.key);
  const std::string prefix = GlobPrefix(pattern);
  return pattern.size() > 0 && pattern.back() == '*' &&
         absl::string_view(pattern).substr(0, pattern.size() - 1) == prefix &&
         IsWithin(range, prefix);
}

// `Variant` is a request, or an operation of a transaction.
template <typename Variant>
void AddLeasesOfPuts(const Variant& request, std::set<int64_t>& leases) {
  if (const auto* put = std::get_if<etcd::Put>(&request)) {
    if (put->lease != 0) leases.insert(put->lease);
  } else if (const auto* txn = std::get_if<etcd::Txn>(&request)) {
    for (const auto& each : txn->success) AddLeasesOfPuts(each.is, leases);
    for (const auto& each : txn->failure) AddLeasesOfPuts(each.is, leases);
  }
}

}  // namespace

absl::Status MayTouch(const User* user, Right right, const KeyRange& range) {
  if (user == nullptr) return absl::OkStatus();
  const absl::string_view does = right == kRightToWrite ? "write" : "read";
  if ((user->rights & right) == 0) {
    return absl::PermissionDeniedError(
        absl::StrCat("user ", user->name, " may not ", does,
                     "; `distdb user` makes one who may"));
  }
  if (user->keys.empty() || std::any_of(user->keys.begin(), user->keys.end(),
                                        [&](const std::string& each) {
                                          return Allows(each, range);
                                        })) {
    return absl::OkStatus();
  }
  return absl::PermissionDeniedError(absl::StrCat(
      "user ", user->name, " may not ", does, " ",
      range.IsOne() ? "the key " : "all keys from ", absl::CEscape(range.key),
      range.IsOne() ? "" : " on in this range", ", only ",
      absl::CEscape(user->keys.front()),
      user->keys.size() > 1 ? " and others" : ""));
}

std::set<int64_t> LeasesOf(const etcd::Request& request) {
  if (const auto* revoke = std::get_if<etcd::LeaseRevoke>(&request))
    return {revoke->id};
  std::set<int64_t> leases;
  AddLeasesOfPuts(request, leases);
  return leases;
}

bool MayWriteKeysOf(const User& user, const std::set<int64_t>& leases,
                    const Store& store) {
  if (store.leases() == nullptr) return true;
  for (const int64_t id : leases) {
    const Lease* const lease = store.leases()->Find(id);
    if (lease == nullptr) continue;
    for (const std::string& key : lease->keys) {
      if (!MayTouch(&user, kRightToWrite, {key, ""}).ok()) return false;
    }
  }
  return true;
}

}  // namespace distdb
