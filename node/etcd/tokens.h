// Tokens: what etcd's clients present in place of a password.
//
// A client has one token for all its endpoints, so a token is valid at every
// member. It names the cluster, the issuing node, the time of issue and a digest
// of the user's name and salted password hash, and the issuer signs it. That
// needs no log entry and no shared secret. Nodes without keys use an HMAC, keyed
// by the password hash.
//
// A token lasts kTokenLife from its issue, or from its last use at this node. It
// ends earlier if the password changes or the issuer leaves the cluster. A node
// remembers kTokensMax tokens of each user, and forgets the least recently used first.

#ifndef DISTDB_NODE_ETCD_TOKENS_H_
#define DISTDB_NODE_ETCD_TOKENS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/tls/keys.h"
#include "node/api/users.h"

namespace distdb {

inline constexpr Duration kTokenLife = 300 * kSecond;
inline constexpr size_t kTokensMax = 10'000;

class Tokens {
 public:
  // The keys as they are now. Both functions are empty if nodes have no keys.
  struct Keys {
    std::function<std::string(absl::string_view text)> sign;
    // Not set for a node that is no member. Members count from 1.
    std::function<std::optional<PublicKey>(uint64_t member)> of_member;
  };

  Tokens(uint64_t cluster, uint64_t member, Keys keys)
      : cluster_(cluster), member_(member), keys_(std::move(keys)) {}

  std::string Issue(const User& user, WallTime now) const;
  // The token's user, one of `users`. Null if the token is not valid.
  const User* Use(absl::string_view token, const Users& users, WallTime now);
  // Whether it may be valid for a user or a password of which this node has not heard yet.
  bool MayBeGenuine(absl::string_view token, WallTime now) const;

 private:
  // A token whose signature has been checked.
  struct Verified {
    User user;  // Only the name and the password hash.
    uint64_t issuer = 0;
    std::optional<PublicKey> issuer_key;
    WallTime used;
    std::list<std::string>::iterator place;  // In by_last_use_.
  };

  std::optional<Verified> Check(absl::string_view token, const Users& users,
                                WallTime now) const;
  std::optional<PublicKey> KeyOf(uint64_t member) const;

  const uint64_t cluster_;
  const uint64_t member_;
  const Keys keys_;
  // By the digest of the token, so that the time of a lookup reveals nothing.
  std::map<std::string, Verified> verified_;
  // The digests of each user's tokens, oldest first.
  std::map<std::string, std::list<std::string>> by_last_use_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_TOKENS_H_
