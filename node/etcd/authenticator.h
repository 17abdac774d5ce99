// Authenticator: finds the user of an etcd request, by token or certificate.

#ifndef DISTDB_NODE_ETCD_AUTHENTICATOR_H_
#define DISTDB_NODE_ETCD_AUTHENTICATOR_H_

#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/store/auth_table.h"
#include "core/types.h"
#include "node/api/sign_in_pace.h"
#include "node/api/users.h"
#include "node/etcd/rpc.pb.h"
#include "node/etcd/tokens.h"

namespace distdb {

// Clients compare these with etcd's to the letter, and authenticate again after
// the first and after NoCredentials. In JSON all three have the HTTP status 401.
inline absl::Status InvalidToken() {
  return absl::UnauthenticatedError("etcdserver: invalid auth token");
}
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
  Authenticator(Users users, Tokens tokens)
      : users_(std::move(users)), tokens_(std::move(tokens)) {}

  const Users& users() const { return users_; }
  void set_users(Users users) { users_ = std::move(users); }

  // Null on a node without users. `common_name`: of the client's certificate.
  absl::StatusOr<const User*> Identify(absl::string_view token,
                                       absl::string_view common_name,
                                       WallTime now);
  // After Identify has failed: whether later changes of replicated users could make it succeed.
  bool MayBeKnownLater(absl::string_view token, absl::string_view common_name,
                       WallTime now) const;

  // Authenticate in two steps, between which UserSource may verify the password.
  absl::Status Admit(const SignInTry& attempt, Time now) const;
  absl::Status SignIn(const SignInTry& attempt, absl::string_view matched,
                      Time now, WallTime wall_now,
                      etcdserverpb::AuthenticateResponse& response);

  uint64_t failures() const { return pace_.failures(); }

 private:
  Users users_;
  Tokens tokens_;
  // By user, not by address: all clients of a proxy have the same one.
  SignInPace pace_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_AUTHENTICATOR_H_
