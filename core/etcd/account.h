// How an Account names the password of a user of etcd's Auth API.

#ifndef DISTDB_CORE_ETCD_ACCOUNT_H_
#define DISTDB_CORE_ETCD_ACCOUNT_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/account.h"
#include "core/mix.h"

namespace distdb::etcd {

using distdb::Account;

// Tells the salted hashes of a user's passwords apart. Never 0.
inline uint64_t PasswordId(absl::string_view hash) {
  PairMixer mixer;
  MixBytes(hash, mixer);
  return mixer.Low() | 1;
}

}  // namespace distdb::etcd

#endif  // DISTDB_CORE_ETCD_ACCOUNT_H_
