// CommandNeeds: what a front end checks before it starts a Redis command or an etcd call.
//
// Each row of their tables has one. A row that states nothing gets every check.

#ifndef DISTDB_NODE_API_COMMAND_NEEDS_H_
#define DISTDB_NODE_API_COMMAND_NEEDS_H_

#include <cstdint>

#include "core/read/read_gate.h"

namespace distdb {

// Whether the node first catches up with the changes of the users (UserSource::MustConfirm).
enum class UserCheck : uint8_t {
  kNone,
  kIfPossible,  // If that fails, the users that it knows decide.
  kRequired,
};

struct CommandNeeds {
  AllowedStates allowed = {};
  UserCheck user_check = UserCheck::kRequired;
};

// The log or the read gate checks restores and users, at the moment that counts.
inline constexpr CommandNeeds kOfKeys{{.restoring = true}, UserCheck::kNone};
// It names no keys, or has its own rule for a node without a grant.
inline constexpr CommandNeeds kOfLoadedNode{kOnceLoaded, UserCheck::kNone};
// It needs no replica. So a client may sign in, and ask how far a start has come.
inline constexpr CommandNeeds kOfProcess{
    {.loading = true, .no_grant = true, .restoring = true}, UserCheck::kNone};
// A survivor without a quorum gives one too, and its log may hold the end of a restore.
inline constexpr CommandNeeds kOfBackup{kOnceLoaded, UserCheck::kIfPossible};
inline constexpr CommandNeeds kOfReconfiguration{kOnceLoaded};

}  // namespace distdb

#endif  // DISTDB_NODE_API_COMMAND_NEEDS_H_
