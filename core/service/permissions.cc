#include "core/service/permissions.h"

#include <cstdint>
#include <set>
#include <string>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "core/store/glob.h"

namespace distdb::service {
namespace {

using etcd::KeyRange;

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

// There is no catch-all, so that a new request does not compile without a rule.
class Rules {
 public:
  explicit Rules(const User* user) : user_(user) {}

  bool operator()(const etcd::Range& range) const { return Reads(range.keys); }
  bool operator()(const etcd::Put& put) const {
    return Writes({put.key, ""}, put.prev_kv);
  }
  bool operator()(const etcd::DeleteRange& range) const {
    return Writes(range.keys, range.prev_kv);
  }
  bool operator()(const etcd::Compare& compare) const {
    return Reads(compare.keys);
  }
  bool operator()(const etcd::Operation& operation) const {
    return std::visit(*this, operation.is);
  }
  bool operator()(const etcd::Txn& txn) const {
    return absl::c_all_of(txn.compares, *this) &&
           absl::c_all_of(txn.success, *this) &&
           absl::c_all_of(txn.failure, *this);
  }
  bool operator()(const Read& read) const { return (*this)(read.range); }
  bool operator()(const Transact& call) const { return (*this)(call.txn); }
  bool operator()(const etcd::Compact&) const {
    const std::string all(1, '\0');
    return Writes({all, all}, /*also_reads=*/false);
  }
  // The hash reveals something of every value.
  bool operator()(const HashKv&) const {
    const std::string all(1, '\0');
    return Reads({all, all});
  }
  bool operator()(const CreateWatch& watch) const { return Reads(watch.keys); }
  bool operator()(const Acquire& call) const {
    return Writes(QueueOf(call.name), /*also_reads=*/true);
  }
  bool operator()(const Proclaim& call) const {
    return Writes({call.key, ""}, /*also_reads=*/true);
  }
  bool operator()(const FindOwner& call) const {
    return Reads(QueueOf(call.name));
  }

  // These name no keys. The keys of a lease are checked against the store.
  bool operator()(const etcd::LeaseGrant&) const { return true; }
  bool operator()(const etcd::LeaseRevoke&) const { return true; }
  bool operator()(const etcd::LeaseKeepAlive&) const { return true; }
  bool operator()(const TimeToLive&) const { return true; }
  bool operator()(const ListLeases&) const { return true; }
  bool operator()(const CancelWatch&) const { return true; }
  bool operator()(const RequestProgress&) const { return true; }

 private:
  bool Reads(const KeyRange& keys) const {
    return MayAccess(user_, kRightToRead, keys);
  }
  bool Writes(const KeyRange& keys, bool also_reads) const {
    return MayAccess(user_, kRightToWrite, keys) &&
           (!also_reads || Reads(keys));
  }

  const User* user_;
};

}  // namespace

bool MayAccess(const User* user, Right right, const KeyRange& range) {
  if (HasUnrestricted(user, right)) return true;
  return (user->rights & right) != 0 &&
         absl::c_any_of(user->keys, [&](const std::string& pattern) {
           return Allows(pattern, range);
         });
}

bool HasUnrestricted(const User* user, uint8_t rights) {
  return user == nullptr ||
         ((user->rights & rights) == rights && user->keys.empty());
}

bool Permits(const User* user, const Request& request) {
  return user == nullptr || std::visit(Rules(user), request);
}

std::set<int64_t> LeasesOf(const etcd::Request& request) {
  if (const auto* revoke = std::get_if<etcd::LeaseRevoke>(&request))
    return {revoke->id};
  std::set<int64_t> leases;
  AddLeasesOfPuts(request, leases);
  return leases;
}

etcd::Restricted Restrict(const etcd::Request& request, const User& user) {
  const std::set<int64_t> leases = LeasesOf(request);
  etcd::Restricted restricted{.leases = {leases.begin(), leases.end()}};
  if ((user.rights & kRightToWrite) != 0) restricted.patterns = user.keys;
  if (const auto* txn = std::get_if<etcd::Txn>(&request)) {
    restricted.is = *txn;
  } else if (const auto* put = std::get_if<etcd::Put>(&request)) {
    restricted.is = *put;
  } else {
    restricted.is = std::get<etcd::LeaseRevoke>(request);
  }
  return restricted;
}

bool MayAccessKeysOf(const User* user, Right right,
                     const std::set<int64_t>& leases, const Store& store) {
  if (HasUnrestricted(user, right) || store.leases() == nullptr) return true;
  for (const int64_t id : leases) {
    const Lease* const lease = store.leases()->Find(id);
    if (lease == nullptr) continue;
    for (const std::string& key : lease->keys) {
      if (!MayAccess(user, right, {key, ""})) return false;
    }
  }
  return true;
}

}  // namespace distdb::service
