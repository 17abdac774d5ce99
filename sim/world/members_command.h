// MembersCommand: one change of a plan, made by the real `distdb members`
// (core/membership/change_command.h) in a simulated folder.
//
// With Change::How::kInterrupted, the command is killed once after each of its
// steps, before it learns the outcome. The operator runs it again then, and also
// when it fails. It checks that the command
//   * never discards or replaces a key that a node was asked to admit,
//   * places files and reports success only for a committed change, and
//   * in mode ordered would neither believe a lone voter, nor sign without a --yes that is due.
//
// With Change::lie, a Byzantine node answers in place of the node that is asked. It
// knows all that this node knows, and submits to it what the operator has signed.

#ifndef DISTDB_SIM_WORLD_MEMBERS_COMMAND_H_
#define DISTDB_SIM_WORLD_MEMBERS_COMMAND_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/membership/change_command.h"
#include "core/membership/planner.h"
#include "core/protocol/members.h"
#include "core/replica.h"
#include "sim/adversary/dice.h"
#include "sim/plan/action.h"
#include "sim/world/machines.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class MembersCommand {
 public:
  // Neither pointer is owned, and both outlive this.
  MembersCommand(RunState* run, Machines* machines, const Change& change)
      : run_(*run),
        machines_(*machines),
        change_(change),
        dice_(change.lie_seed) {}

  bool has_succeeded() const { return has_succeeded_; }
  // Takes the next step, for which it may ask this node. Returns the
  // configuration that the node is to propose, if any.
  std::optional<Members> Step(const Replica& replica, NodeSet connected);

 private:
  using Command = membership::ChangeCommand;

  void Launch();
  // Of the node that answers the next look or request.
  Change::Lie NextLie();
  absl::StatusOr<membership::Listing> Look(const membership::MembersView& view);
  std::optional<Members> Request(const membership::MembersView& view);

  void Draft();
  void DiscardKey();
  void Place();
  void ExpectCommitted(absl::string_view what);

  RunState& run_;
  Machines& machines_;
  const Change change_;
  Dice dice_;
  std::map<uint32_t, membership::Listing>
      seen_;                          // The first of each configuration.
  std::optional<Members> pretended_;  // For Lie::kFalseSuccess.
  std::unique_ptr<Command> command_;
  std::map<uint32_t, membership::UnfinishedNode> folder_;
  membership::Roster drafted_;
  int requests_ = 0;
  bool was_proposed_ = false;
  std::set<Command::Step> interrupted_after_;
  bool has_succeeded_ = false;
};

// Whether the configuration shows the change. A learner is promoted later.
bool HasChange(const Members& list, const Change& change);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_MEMBERS_COMMAND_H_
