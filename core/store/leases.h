// Leases: keys that live as long as somebody keeps their lease alive, by the time of the
// log.
//
// A lease whose time is over stays until a write ends it (etcd/apply.h). It cannot be
// kept alive then, but a write that extends all leases still saves it. In protocol 2 of
// mode ordered it can be kept alive until f + 1 voters have voted for its expiry.

#ifndef DISTDB_CORE_STORE_LEASES_H_
#define DISTDB_CORE_STORE_LEASES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/store/entry.h"

namespace distdb {

struct Lease {
  // The owner of a restored lease, until a grant that covers its keys renews it. A backup does not
  // say whose it was. The grant of the empty prefix pays for it. No grant has this name.
  static constexpr char kUnclaimed[] = "*";

  int64_t ttl = 0;      // In seconds, as granted.
  int64_t ends_at = 0;  // In milliseconds, as Store::time().
  std::set<std::string> keys;
  // These are set in protocol 2 only.
  uint64_t renewal =
      0;          // The index of the entry that has last granted or renewed it.
  NodeSet votes;  // These voters say that the TTL has passed since.
  std::string owner;  // The grant that has created it, if any.

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(ttl, ends_at, keys, renewal, votes, owner);
  }
  friend bool operator==(const Lease&, const Lease&) = default;
};

class Leases {
 public:
  const std::map<int64_t, Lease>& all() const { return all_; }
  // Null: there is none.
  const Lease* Find(int64_t id) const;

  // Also one that is there gets another time.
  void Grant(int64_t id, int64_t ttl, int64_t ends_at);
  // None ends before that.
  void Extend(int64_t until);
  // These require that the lease exists.
  void SetOwner(int64_t id, const std::string& owner);
  void SetRenewal(int64_t id, uint64_t renewal, NodeSet votes = {});
  // Returns how many votes the lease has now, or 0 if this is not its last renewal.
  int Vote(int64_t id, uint64_t renewal, NodeId voter);
  void DropVotes();
  size_t CountOwnedBy(const std::string& owner) const;
  // Requires that it has no keys.
  void Remove(int64_t id);

  // `key` leaves one lease, and comes to another one. 0: none.
  void Move(absl::string_view key, int64_t from, int64_t to);
  // Of all. Returns them, since freeing many takes a while.
  std::vector<std::set<std::string>> ForgetKeys();

  // When the first one ends; kNoExpiry: there is none. That one is `NextToEnd`.
  int64_t next_end() const {
    return ends_.empty() ? kNoExpiry : ends_.begin()->first;
  }
  int64_t NextToEnd() const { return ends_.begin()->second; }

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(all_, owned_);
    if constexpr (std::is_same_v<Archive, FieldReader>) {
      for (const auto& [id, lease] : all_) ends_.emplace(lease.ends_at, id);
    }
  }

  friend bool operator==(const Leases& a, const Leases& b) {
    return a.all_ == b.all_;
  }

 private:
  std::map<int64_t, Lease> all_;
  std::map<std::string, size_t> owned_;         // How many, by owner.
  std::set<std::pair<int64_t, int64_t>> ends_;  // When, and which.
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_LEASES_H_
