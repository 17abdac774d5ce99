// Operator: makes the changes of a plan, directly or by members_command.h.
//
// A command begins when its time has come and the commands before it are done, or with
// Change::at_once have begun. Until it is done it asks one node after the other for the list that
// follows that node's last one. So two commands may give two leaders different lists of one
// number. Nothing here is drawn: a scenario says all of it by its actions.
//
// The operator keeps to the manual (node/README.md): while a member is behind, enough of the
// machines that it knows stay.

#ifndef DISTDB_SIM_WORLD_OPERATOR_H_
#define DISTDB_SIM_WORLD_OPERATOR_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/event.h"
#include "core/protocol/members.h"
#include "sim/plan/action.h"
#include "sim/world/machines.h"
#include "sim/world/members_command.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class Operator {
 public:
  // Neither is owned; both outlive this.
  Operator(RunState* run, Machines* machines);

  // The time of this action has come. From now on a kOperator comes up again and again.
  void Begin(uint32_t action);
  // One has come up. Puts a kCommand on the agenda for each command under way, at one of the
  // nodes that are `up`. Returns the numbers that need their new machine now.
  NodeSet GoOn(NodeSet up);
  // A kCommand has come up at this node. Not set: there is nothing to ask of it.
  std::optional<ChangeMembers> Ask(uint32_t number, const Replica& replica,
                                   NodeSet connected);

 private:
  struct Command {
    uint32_t action = 0;
    Change change;
    bool is_due = false;
    bool has_begun = false;
    bool is_done = false;
    NodeId asked = {};                     // Last.
    std::unique_ptr<MembersCommand> real;  // Null for Change::How::kDirect.
  };

  // The configuration after `last`, without the checks of the real command.
  std::optional<Members> Next(const Change& change, const Members& last) const;
  // Whether an action of the plan will bring the new machine of this number.
  bool IsMachineToCome(NodeId node) const;

  RunState& run_;
  Machines& machines_;
  std::vector<Command> commands_;
  bool is_at_work_ = false;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_OPERATOR_H_
