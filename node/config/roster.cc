#include "node/config/roster.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/types.h"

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

membership::Location Relocate(membership::Location logged, NodeId node,
                              const std::string& key,
                              const membership::Roster& files) {
  const auto entry = files.find(node);
  if (entry == files.end() || entry->second.machine.key != key) return logged;
  const membership::Location at = membership::LocationOf(entry->second.machine);
  if (!at.peer_address.empty()) logged.peer_address = at.peer_address;
  if (!at.client_address.empty()) logged.client_address = at.client_address;
  return logged;
}

membership::Roster Relocate(membership::Roster logged,
                            const membership::Roster& files) {
  for (auto& [node, entry] : logged) {
    Machine& machine = entry.machine;
    const membership::Location at =
        Relocate(membership::LocationOf(machine), node, machine.key, files);
    machine.place = absl::StrCat(at.peer_address, " ", at.client_address);
  }
  return logged;
}

}  // namespace distdb
