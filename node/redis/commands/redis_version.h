// The version of Redis that clients and tools are told, in HELLO and INFO.

#ifndef DISTDB_NODE_REDIS_COMMANDS_REDIS_VERSION_H_
#define DISTDB_NODE_REDIS_COMMANDS_REDIS_VERSION_H_

#include "absl/strings/string_view.h"

namespace distdb {

// Clients go by it when they choose commands. HELLO came with 6.0, so it cannot
// be less; 6.2 would promise GETDEL and GETEX, and 7.0 functions, which there
// are not. Commands of later versions that there are, clients simply try.
inline constexpr absl::string_view kRedisVersion = "6.0.0";

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_REDIS_VERSION_H_
