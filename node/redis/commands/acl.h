// Which Redis commands and keys a user may use.

#ifndef DISTDB_NODE_REDIS_COMMANDS_ACL_H_
#define DISTDB_NODE_REDIS_COMMANDS_ACL_H_

#include <string>

#include "absl/strings/string_view.h"
#include "core/read/read_scope.h"
#include "core/store/user.h"
#include "node/api/users.h"
#include "node/redis/commands/command_context.h"

namespace distdb {

// Why `user` may not ask for this, as Redis says it; empty: it may. Null is a client
// that has not signed in. Commands that there are not are for others to refuse.
std::string Denial(const User* user, const CommandArguments& arguments);

// The same for the scope of the node, which may be null.
std::string DenialByScope(const ReadScope* scope,
                          const CommandArguments& arguments);

// Whether a client that subscribes is told of a change of this key.
bool MayHearOf(const User& user, absl::string_view key);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_ACL_H_
