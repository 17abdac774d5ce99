// Between the members of a configuration and a roster.

#ifndef DISTDB_NODE_CONFIG_ROSTER_H_
#define DISTDB_NODE_CONFIG_ROSTER_H_

#include <string>
#include <vector>

#include "core/base/types.h"
#include "core/membership/roster.h"
#include "node/config/config.pb.h"

namespace distdb {

membership::Roster RosterOf(const std::vector<Member>& members);
membership::Roster RosterOf(const NodeConfig& config);
std::vector<Member> MembersIn(const membership::Roster& roster);

// Keys identify members, and addresses only locate them. The log keeps the addresses with which a
// member joined, so those that `files` has for the same node and key take precedence.
membership::Location Relocate(membership::Location logged, NodeId node,
                              const std::string& key,
                              const membership::Roster& files);
membership::Roster Relocate(membership::Roster logged,
                            const membership::Roster& files);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_ROSTER_H_
