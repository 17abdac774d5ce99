// How an Account names the password of a user of etcd's Auth API.

#ifndef DISTDB_CORE_ETCD_ACCOUNT_H_
#define DISTDB_CORE_ETCD_ACCOUNT_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/base/mix.h"
#include "core/client/account.h"
#include "core/store/user.h"

namespace distdb::etcd {

using distdb::Account;

// Tells the salted hashes of a user's passwords apart. Never 0.
inline uint64_t PasswordId(absl::string_view hash) {
  PairMixer mixer;
  MixBytes(hash, mixer);
  return mixer.Low() | 1;
}

// Of a client that has authenticated with the password of this replicated user.
inline Account AccountOf(const User& user, bool has_configured_users) {
  return {.name = user.name,
          .password = PasswordId(user.password),
          .only_if_enabled = !has_configured_users};
}

}  // namespace distdb::etcd

#endif  // DISTDB_CORE_ETCD_ACCOUNT_H_
