// What the changes of a plan make of its members, and whether the cluster survives its faults on
// the way.

#ifndef DISTDB_SIM_PLAN_CHANGES_H_
#define DISTDB_SIM_PLAN_CHANGES_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "core/base/node_set.h"
#include "sim/plan/action.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

// In the order of the actions.
std::vector<Change> ChangesOf(const Plan& plan);
// Whether the run needs to know keys and lists of members.
bool HasChanges(const Plan& plan);
// Whether the mode changes its members by ending an epoch (core/epoch/README.md).
bool HasEpochs(Mode mode);
bool HasEpochChanges(const Plan& plan);

struct Roster {
  NodeSet voters;
  NodeSet observers;
  // They have got a machine that was not there first.
  NodeSet renewed;
  bool has_latest_format = false;
  Grants grants = {};

  NodeSet All() const { return voters | observers; }
  void Apply(const Change& change);
};
// Once all changes are done.
Roster LastRoster(const Plan& plan);

// The number under which a machine signs that was not there first.
NodeId SignerOfNew(NodeId node);
// A liar has one machine: it is there first, or a change brings it.
NodeSet NewLiars(const Plan& plan);
NodeId SignerOfLiar(const Plan& plan, NodeId liar);

// Sets Plan::outsiders, and counts each first member that gets a new machine as an amnesiac.
void FindRolesOfChanges(Plan& plan);

// The first change that no operator could make.
struct WrongChange {
  size_t number = 0;  // Among the changes, from 0.
  std::string why;
};
std::optional<WrongChange> FindWrongChange(const Plan& plan);

// Who lies, stays down, forgets, has a false clock or is left out.
NodeSet FaultyOf(const Plan& plan);
// Voters that the run may come to, of which more are faulty than the mode survives.
std::optional<NodeSet> FindTooFaulty(const Plan& plan);

// "add p4", ….
std::string ChangePhrase(const Change& change);

// Also counts replaced machines that turn Byzantine.
bool HasByzantineMachines(const Plan& plan);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_CHANGES_H_
