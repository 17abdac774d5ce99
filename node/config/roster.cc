#include "node/config/roster.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "core/types.h"

namespace distdb {

membership::Roster RosterOf(const std::vector<Member>& members) {
  membership::Roster roster;
  for (const Member& member : members) {
    roster[NodeId(member.id() - 1)] = {
        {member.public_key(),
         absl::StrCat(member.peer_address(), " ", member.client_address())},
        member.joins()};
  }
  return roster;
}

membership::Roster RosterOf(const NodeConfig& config) {
  return RosterOf(
      std::vector<Member>(config.members().begin(), config.members().end()));
}

std::vector<Member> MembersIn(const membership::Roster& roster) {
  std::vector<Member> members;
  for (const auto& [node, entry] : roster) {
    const membership::Location at = membership::LocationOf(entry.machine);
    Member& member = members.emplace_back();
    member.set_id(node.value() + 1);
    member.set_public_key(entry.machine.key);
    if (entry.joins) member.set_joins(true);
    if (!at.peer_address.empty()) member.set_peer_address(at.peer_address);
    if (!at.client_address.empty()) {
      member.set_client_address(at.client_address);
    }
  }
  return members;
}

}  // namespace distdb
