#include "core/membership/roster.h"

#include <string>
#include <vector>

#include "absl/strings/str_split.h"

namespace distdb::membership {

Location LocationOf(const Machine& machine) {
  std::vector<std::string> words = absl::StrSplit(machine.place, ' ');
  words.resize(3);
  return {words[0], words[1], words[2]};
}

NodeSet NodesOf(const Roster& roster) {
  NodeSet nodes;
  for (const auto& [node, entry] : roster) nodes.Insert(node);
  return nodes;
}

NodeSet FoundersOf(const Roster& roster, Mode mode) {
  return NodesOf(roster).Where([&](NodeId node) {
    return mode != Mode::kOrdered || !roster.at(node).joins;
  });
}

Roster RosterToJoin(const Members& members, NodeId self) {
  Roster roster;
  for (const auto& [node, machine] : members.machines) {
    roster[node] = {machine, node == self || !members.voters.Contains(node)};
  }
  return roster;
}

Roster RosterAtStart(const Roster& configured, Roster saved, NodeId self) {
  const Machine& machine = configured.at(self).machine;
  const auto own = saved.find(self);
  // The file may be left over from an earlier machine with this number.
  if (own == saved.end() || own->second.machine.key != machine.key) return {};
  own->second = {machine, /*joins=*/true};
  return saved;
}

}  // namespace distdb::membership
