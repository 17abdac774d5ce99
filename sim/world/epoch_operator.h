// EpochOperator: carries out a plan's changes in modes bracha and broadcast.
//
// In the fault phase it runs several commands at once, and cancels some changes. Afterwards it runs
// one at a time, until all changes are done and no correct member is paused or in an earlier epoch
// (ChangesEnd). Then a write must succeed at each (Liveness), and the stores must be right
// (checkers/epoch_history.h).

#ifndef DISTDB_SIM_WORLD_EPOCH_OPERATOR_H_
#define DISTDB_SIM_WORLD_EPOCH_OPERATOR_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "sim/checkers/checker.h"
#include "sim/checkers/epoch_guards.h"
#include "sim/checkers/epoch_history.h"
#include "sim/world/epoch_commands.h"
#include "sim/world/epoch_hosts.h"
#include "sim/world/epoch_world.h"

namespace distdb::sim {

class EpochOperator final : public Checker {
 public:
  // Adds itself to the run's checkers.
  explicit EpochOperator(EpochWorld world);

  EpochHosts& hosts() { return hosts_; }
  // For a kCallback.
  void Handle(const Agenda::Entry& entry) { world_.Handle(entry); }
  // Sees each action of the plan first. Returns whether the world must skip it.
  bool Intercept(const ActionBody& action);

  bool IsSettled() const override {
    return is_done_ && !FindOutstanding().has_value();
  }
  void Finish(Time at) override;

 private:
  // The latest members that must end with all data, and those of them that take no writes yet.
  NodeSet Core() const;
  NodeSet Stuck() const;
  std::optional<Violation> FindOutstanding() const;

  void Look();
  void Disturb();
  void InjectFault(NodeId node);
  Request NextRequest(Command command);
  void SendRequest(NodeId node);
  void AskForFinalWrites();

  EpochWorld world_;
  RunState& run_ = *world_.run;
  EpochHistory history_;
  EpochGuards guards_;
  EpochHosts hosts_;
  EpochCommands commands_;
  const uint64_t rival_per_mille_;
  const uint64_t fault_per_mille_;
  size_t requested_ = 0;  // The changes whose time has come.
  uint64_t requests_ = 0;
  bool is_done_ = false;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_EPOCH_OPERATOR_H_
