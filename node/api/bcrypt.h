// The slow hash of passwords that people choose: bcrypt, from libxcrypt. etcd uses it too, so users
// can move in both directions. Hashing and matching take about 60 ms: keep them off the event loop.

#ifndef DISTDB_NODE_API_BCRYPT_H_
#define DISTDB_NODE_API_BCRYPT_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace distdb {

// Why bcrypt would ignore a part of it.
absl::Status CheckChosenPassword(absl::string_view password);
// With a new salt. Requires that the password passes that check.
std::string BcryptHash(const std::string& password);

// False also for a cost above 16, at which one attempt would take many seconds.
bool IsBcryptHash(absl::string_view text);
bool MatchesBcrypt(const std::string& password, const std::string& hash);

}  // namespace distdb

#endif  // DISTDB_NODE_API_BCRYPT_H_
