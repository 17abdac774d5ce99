// Users: who may use a node's client port, and for what.
//
//   const User* user = users.SignIn("app", "secret");    // null: no such pair
//
// Passwords are kept as the digest of a salt and the password. That is quick to
// compute, so a password that people have thought up can be guessed by who has the
// configuration: `distdb user` draws one.

#ifndef DISTDB_NODE_API_USERS_H_
#define DISTDB_NODE_API_USERS_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/service/user.h"

namespace distdb {

// "sha256:SALT:DIGEST", in hexadecimal digits.
std::string HashPassword(absl::string_view password, absl::string_view salt);
bool IsPasswordHash(absl::string_view text);

// A user that may sign in with either of two passwords is there twice.
class Users {
 public:
  Users() = default;
  explicit Users(std::vector<User> users) : users_(std::move(users)) {}

  // Then whoever connects may do everything.
  bool empty() const { return users_.empty(); }
  const std::vector<User>& all() const { return users_; }

  // Null: there is no such user, or that is not its password. The user stays valid.
  const User* SignIn(absl::string_view name, absl::string_view password) const;

  // Who has shown a certificate of this name. Null: there is no such user.
  const User* Certified(absl::string_view name) const;

  // Who `earlier`, one of other Users, is here: the user of the same name, if it has the
  // same password; else null.
  const User* Find(const User& earlier) const;

  friend bool operator==(const Users&, const Users&) = default;

 private:
  std::vector<User> users_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_API_USERS_H_
