// Users: who may use a node's client port, and for what.
//
//   const User* user = users.SignIn("app", "secret");    // null: no such pair
//
// A random password, as `distdb user` draws it, is kept as a salted SHA-256. One that a person has
// chosen is kept as a bcrypt hash, which UserSource matches off the event loop.

#ifndef DISTDB_NODE_API_USERS_H_
#define DISTDB_NODE_API_USERS_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/store/user.h"

namespace distdb {

// "sha256:SALT:DIGEST", in hexadecimal digits.
std::string HashPassword(absl::string_view password, absl::string_view salt);
// That, or a bcrypt hash.
bool IsPasswordHash(absl::string_view text);

// A user that may sign in with either of two passwords is there twice. So is a name that both the
// configuration and the Auth API have, and then the configuration's comes first.
class Users {
 public:
  Users() = default;
  explicit Users(std::vector<User> users);

  // Then whoever connects may do everything.
  bool empty() const { return users_.empty(); }
  const std::vector<User>& all() const { return users_; }
  absl::Span<const User> Named(absl::string_view name) const;

  // Null: there is no such user, or that is not its password. The user stays valid. `matched`: the
  // result of UserSource::Verify.
  const User* SignIn(absl::string_view name, absl::string_view password,
                     absl::string_view matched = "") const;

  // The same for a command, which may block.
  const User* SignInSlowly(absl::string_view name,
                           const std::string& password) const;

  // Who has shown a certificate of this name. Null: there is no such user.
  const User* Certified(absl::string_view name) const;

  // Who `earlier`, one of other Users, is here: the user of the same name, if it has the
  // same password; else null.
  const User* Find(const User& earlier) const;

  // Who loses a right or a password if these take the place of `earlier`. The empty name stands
  // for anonymous clients.
  std::set<std::string> RevokedSince(const Users& earlier) const;

  friend bool operator==(const Users&, const Users&) = default;

 private:
  std::vector<User> users_;  // By name.
};

}  // namespace distdb

#endif  // DISTDB_NODE_API_USERS_H_
