// The users of the client port, as a node's configuration has them.

#ifndef DISTDB_NODE_CONFIG_CLIENT_USERS_H_
#define DISTDB_NODE_CONFIG_CLIENT_USERS_H_

#include <string>

#include "absl/status/status.h"
#include "node/api/users.h"
#include "node/config/config.pb.h"

namespace distdb {

// 128 bits of the system's randomness, in letters and digits.
std::string DrawPassword();

// With a salt of its own.
ClientUser MakeUser(const std::string& name, const std::string& password);
// The user `default`, with all rights.
ClientUser MakeDefaultUser(const std::string& password);

// The same user with another password, beside which the one until now stays good.
ClientUser ChangePassword(ClientUser user, const std::string& password);

// InvalidArgument that names what is wrong, and the mend.
absl::Status CheckUser(const ClientUser& user);

// As a configuration has it.
std::string TextOf(const ClientUser& user);

Users UsersOf(const NodeConfig& config);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_CLIENT_USERS_H_
