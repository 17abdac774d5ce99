// EpochHosts: runs an epoch::Participant beside each replica, as node/run/epochs.h does.
//
// A node number has one machine at a time, so a replacement starts once the old machine is off. The
// participant's file and the swap of logs are atomic.

#ifndef DISTDB_SIM_WORLD_EPOCH_HOSTS_H_
#define DISTDB_SIM_WORLD_EPOCH_HOSTS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/epoch/messages.h"
#include "sim/checkers/epoch_guards.h"
#include "sim/checkers/epoch_history.h"
#include "sim/world/epoch_world.h"

namespace distdb::sim {

std::string DirectivePhrase(const epoch::Directive& directive);

class EpochHosts {
 public:
  // All outlive it.
  EpochHosts(EpochWorld* world, EpochHistory* history, EpochGuards* guards);
  ~EpochHosts();

  // Of the machine that the configuration `since` brings.
  static std::string KeyOf(NodeId node, uint32_t since);

  // The cluster directory. A command records each SWITCH there before it sends it.
  void RecordSwitch(const epoch::Directive& directive);
  const std::vector<epoch::Directive>& switches() const { return switches_; }
  uint32_t latest() const { return static_cast<uint32_t>(switches_.size()); }
  const Members& MembersAt(uint32_t number) const;

  bool IsPaused(NodeId node) const;
  // Whether it runs in the latest epoch, and is not paused.
  bool IsCurrent(NodeId node) const;
  // Whether the machine with this key will never run again.
  bool IsGone(NodeId node, const std::string& key) const;
  bool HasRelaysInFlight() const { return relays_ > 0; }

  // May switch off removed machines. Starts those of new members, and of the next to be `added`.
  void Provision(std::optional<NodeId> added);
  // Before and after a replica starts. Open returns whether it may.
  bool Open(NodeId node);
  void NoteStart(NodeId node);
  void NoteLostDisk(NodeId node);
  void CrashFor(NodeId node, Duration at_most);

  // Requires that both are up. Returns whether they get a channel.
  bool Handshake(NodeId a, NodeId b);
  void Relay(NodeId from, NodeId to, const epoch::Directive& directive);
  std::optional<std::string> HandleQuery(NodeId node, const std::string& query);

 private:
  struct Server;

  Server* Running(NodeId node) const;  // Null if it is down or Byzantine.
  Config ConfigOf(const Server& server) const;
  bool Knows(const Server& server, const Server& peer) const;
  void CheckGuards(const Server& server);
  void NoteDirective(NodeId node, const epoch::Directive& directive);
  void Switch(NodeId node);
  // Ends the process. Returns false, and does nothing, if the disk is full.
  bool SwapLogs(Server& server, bool is_keeper);

  EpochWorld& world_;
  RunState& run_;
  Nodes& nodes_ = *world_.nodes;
  EpochHistory& history_;
  EpochGuards& guards_;
  const Duration relay_time_;
  const Duration switch_time_;
  Members founders_;
  std::vector<epoch::Directive> switches_;
  std::vector<std::unique_ptr<Server>> servers_;  // By node; may be null.
  int relays_ = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_EPOCH_HOSTS_H_
