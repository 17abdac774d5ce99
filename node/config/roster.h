// Between the members of a configuration and a roster.

#ifndef DISTDB_NODE_CONFIG_ROSTER_H_
#define DISTDB_NODE_CONFIG_ROSTER_H_

#include <vector>

#include "core/membership/roster.h"
#include "node/config/config.pb.h"

namespace distdb {

membership::Roster RosterOf(const std::vector<Member>& members);
membership::Roster RosterOf(const NodeConfig& config);
std::vector<Member> MembersIn(const membership::Roster& roster);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_ROSTER_H_
