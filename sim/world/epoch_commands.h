// EpochCommands: the processes of `distdb members`, each around an epoch::Coordinator.
//
// In the fault phase a command may start from a stale directory, have a wrong clock, fail to reach
// some members, and be interrupted or killed. Its queries and their responses are lost, duplicated
// and delayed, also beyond its end.

#ifndef DISTDB_SIM_WORLD_EPOCH_COMMANDS_H_
#define DISTDB_SIM_WORLD_EPOCH_COMMANDS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "sim/adversary/bracha/false_reports.h"
#include "sim/adversary/named_signer.h"
#include "sim/checkers/epoch_history.h"
#include "sim/world/epoch_hosts.h"
#include "sim/world/epoch_world.h"

namespace distdb::sim {

class EpochCommands {
 public:
  // The pointers outlive it. It calls `on_directive` whenever a command signs one.
  EpochCommands(EpochWorld* world, EpochHosts* hosts, EpochHistory* history,
                std::function<void(const epoch::Directive&)> on_directive);

  // The command makes the next of the plan's first `requested` changes. If it finds them all done,
  // it is `members cancel`.
  void Launch(size_t requested);

  const std::vector<Change>& changes() const { return changes_; }
  int running() const { return running_; }
  bool HasQueriesInFlight() const { return in_flight_ > 0; }
  const std::string& last_error() const { return last_error_; }

 private:
  struct Process;

  Time ClockOf(const Process& process) const;
  bool MayPassYes(const Process& process) const;
  void Narrate(const Process& process, absl::string_view text);
  void Poll(const std::shared_ptr<Process>& process);
  void Advance(Process& process);
  void BeginBallots(Process& process);
  void NoteSigned(Process& process, const epoch::Directive& directive);
  void End(Process& process, absl::string_view how);
  void Kill(Process& process);

  // `to` is kNobody for a response.
  void Transmit(NodeId to, const std::function<void()>& arrive);
  void Serve(const std::shared_ptr<Process>& process, NodeId node,
             const std::string& query);
  std::optional<std::string> LieTo(NodeId liar, const epoch::Query& query);

  EpochWorld& world_;
  RunState& run_;
  EpochHosts& hosts_;
  EpochHistory& history_;
  const std::function<void(const epoch::Directive&)> on_directive_;
  const std::vector<Change> changes_;
  const NamedSigner admin_;
  FalseReports false_reports_;
  const uint64_t kill_per_mille_;
  const uint64_t loss_per_mille_;
  const Duration latency_;
  std::map<std::pair<NodeId, epoch::Ballot>, uint64_t>
      tactics_;  // Seeds of dice.
  uint64_t launched_ = 0;
  int running_ = 0;
  int in_flight_ = 0;
  std::string last_error_ = "none";
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_EPOCH_COMMANDS_H_
