// What holds of the lists of members, in a run in which they change.
//
//   OneListPerNumber  all nodes apply the same list under one number, and each list makes a change
//                       that the operator has asked for, and no other
//   ChangesEnd        in the end each member that is up has the last list, and each voter counts;
//                       a liar that was added need never come to vote
//
// The checkers of each mode count votes by these lists.

#ifndef DISTDB_SIM_CHECKERS_MEMBER_INVARIANTS_H_
#define DISTDB_SIM_CHECKERS_MEMBER_INVARIANTS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/members.h"
#include "sim/checkers/checker.h"
#include "sim/plan/changes.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

class MemberInvariants final : public StateChecker {
 public:
  using FindReplica = std::function<const Replica*(NodeId)>;

  // `find_replica` gives null for a node that is down.
  MemberInvariants(const Population& population, Verdict* verdict,
                   const Plan& plan, FindReplica find_replica);

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  bool IsSettled() const override { return !FindBehind().has_value(); }
  void Finish(Time at) override;

 private:
  bool WasAskedFor(const Members& list) const;
  // The first node at which the changes have not ended, and what it lacks.
  std::optional<std::pair<NodeId, std::string>> FindBehind() const;
  void Say(Property property, Time at, NodeId node, const std::string& what);

  const std::vector<Change> changes_;
  const Roster last_;
  const NodeSet new_liars_;
  const NodeSet staying_;
  const FindReplica find_replica_;
  std::map<uint32_t, Members> lists_;
  std::vector<uint32_t> looked_at_;  // By node: the number of its list.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_MEMBER_INVARIANTS_H_
