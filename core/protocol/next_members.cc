#include "core/protocol/next_members.h"

#include <utility>

namespace distdb {
namespace {

void BeginChange(Members& list, NodeId node, bool is_new_machine) {
  ++list.number;
  list.changed_grant.clear();
  list.changed = node;
  list.is_new_machine = is_new_machine;
}

void RetireMachine(Members& list, NodeId node) {
  if (const auto old = list.machines.extract(node)) {
    list.gone.push_back(old.mapped().key);
  }
}

}  // namespace

Members ListWithout(Members last, NodeId node) {
  BeginChange(last, node, /*is_new_machine=*/false);
  RetireMachine(last, node);
  last.voters.Erase(node);
  last.listeners.Erase(node);
  last.observers.Erase(node);
  if (last.grants.has_value()) {
    for (auto& [name, grant] : *last.grants) grant.nodes.Erase(node);
  }
  return last;
}

Members ListWith(Members last, NodeId node, Machine machine, Arrival arrival) {
  BeginChange(last, node, /*is_new_machine=*/true);
  RetireMachine(last, node);
  last.machines[node] = std::move(machine);
  if (arrival == Arrival::kListens) last.listeners.Insert(node);
  if (arrival == Arrival::kObserves) last.observers.Insert(node);
  return last;
}

Members ListWithFormat(Members last, NodeId member, uint32_t format) {
  BeginChange(last, member, /*is_new_machine=*/false);
  last.formats[format] = 0;
  return last;
}

Members ListWithVoter(Members last, NodeId node) {
  BeginChange(last, node, /*is_new_machine=*/false);
  last.listeners.Erase(node);
  last.voters.Insert(node);
  return last;
}

Members ListWithGrant(Members last, NodeId member, const std::string& name,
                      const std::optional<Grant>& grant) {
  BeginChange(last, member, /*is_new_machine=*/false);
  if (!last.grants.has_value()) last.grants.emplace();
  last.changed_grant = name;
  last.grants->erase(name);
  if (grant.has_value()) last.grants->emplace(name, *grant);
  return last;
}

Members ListAgain(Members last, NodeId member) {
  BeginChange(last, member, /*is_new_machine=*/false);
  return last;
}

}  // namespace distdb
