// Authenticator: finds the user of an etcd request, by token or certificate.

#ifndef DISTDB_NODE_ETCD_AUTHENTICATOR_H_
#define DISTDB_NODE_ETCD_AUTHENTICATOR_H_

#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/etcd/account.h"
#include "core/store/auth_table.h"
#include "node/api/sign_in_pace.h"
#include "node/api/users.h"
#include "node/etcd/rpc.pb.h"
#include "node/etcd/tokens.h"

namespace distdb {

// Clients compare it with etcd's to the letter. They authenticate again after InvalidToken and
// NoCredentials. In JSON all three have the HTTP status 401.
inline absl::Status WrongPassword() {
  return absl::InvalidArgumentError(
      "etcdserver: authentication failed, invalid user ID or password");
}
inline bool NeedsAuthentication(const absl::Status& status) {
  return absl::IsUnauthenticated(status) || status == NoCredentials() ||
         status == WrongPassword();
}

class Authenticator {
 public:
  Authenticator(Users users, Tokens tokens) : tokens_(std::move(tokens)) {
    set_users(std::move(users));
  }

  const Users& users() const { return users_; }
  void set_users(Users users);

  // Null on a node without users. `common_name`: of the client's certificate.
  absl::StatusOr<const User*> Identify(absl::string_view token,
                                       absl::string_view common_name,
                                       WallTime now);
  // After Identify has found no user: whether it could find one, or none might be needed, once this
  // node has caught up. A certificate at an open node does not count: its Account has the name.
  bool MayBeKnownLater(absl::string_view token, absl::string_view common_name,
                       WallTime now) const;

  // For the service. `user` is what Identify has returned, and is not of the configuration.
  etcd::Account AccountOf(const User* user, bool has_token,
                          absl::string_view common_name) const;

  // Authenticate in two steps, between which UserSource may verify the password.
  absl::Status Admit(const SignInTry& attempt, Time now) const;
  absl::Status SignIn(const SignInTry& attempt, absl::string_view matched,
                      Time now, WallTime wall_now,
                      etcdserverpb::AuthenticateResponse& response);

  uint64_t failures() const { return pace_.failures(); }

 private:
  Users users_;
  bool has_configured_users_ = false;
  Tokens tokens_;
  // By user, not by address: all clients of a proxy have the same one.
  SignInPace pace_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_AUTHENTICATOR_H_
