// Account: on whose behalf a request is made, if users are replicated.
//
// A node authenticates a client by a state that may lag. So the account travels with the request,
// and is checked where that takes effect (etcd/permissions.h, apply/authorize.h).

#ifndef DISTDB_CORE_CLIENT_ACCOUNT_H_
#define DISTDB_CORE_CLIENT_ACCOUNT_H_

#include <cstdint>
#include <string>

namespace distdb {

// Log entries hold its Fields, from entry format 2 on.
struct Account {
  std::string name;  // Empty: the client has no credentials.
  // The etcd::PasswordId with which the client's token or session began. 0: any password.
  uint64_t password = 0;
  // Whether the client may do everything while authentication is disabled, as one without
  // credentials may. Not so at a node whose configuration has users.
  bool only_if_enabled = false;

  void Fields(auto& archive) { archive(name, password, only_if_enabled); }
  friend bool operator==(const Account&, const Account&) = default;
};

}  // namespace distdb

#endif  // DISTDB_CORE_CLIENT_ACCOUNT_H_
