// Machines: the keys, files and membership trackers of a run whose members change.
//
// Each machine runs the tracker of a real node (core/membership/tracker.h), which
// decides whom it talks to. Byzantine nodes talk to anybody.
//
// A node number has at most two machines in a run. Usually the first one stops
// before the second one starts. With LoseDisk::old_machine_returns, both run.

#ifndef DISTDB_SIM_WORLD_MACHINES_H_
#define DISTDB_SIM_WORLD_MACHINES_H_

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/membership/roster.h"
#include "core/membership/tracker.h"
#include "core/protocol/members.h"
#include "core/protocol/signer.h"
#include "core/replicator.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

// One of the machines with a node number.
struct MachineId {
  NodeId node;
  bool is_old = false;  // It runs beside its replacement (old_machines.h).
};

class Machines {
 public:
  // `run` is not owned and outlives this.
  explicit Machines(RunState* run);

  // If it is false, all nodes know each other, and nothing else here may be called.
  bool may_change() const { return !hosts_.empty(); }

  // The keys of the first and the second machine with this number.
  static std::string FirstKey(NodeId node);
  static std::string NewKey(NodeId node);
  // The last configuration that any node has applied. It names all machines.
  const Members& latest() const { return latest_; }
  // Adds the founding machines to a configuration that names none.
  Members Named(Members members) const;

  // Whether the number has its second machine.
  bool IsNew(NodeId node) const { return HostOf({node}).key == NewKey(node); }
  // The first machine becomes the old one.
  void Renew(NodeId node);
  // From now on the machine is Byzantine.
  void Compromise(MachineId id) { HostOf(id).is_compromised = true; }
  // Writes the configuration file that the second machine needs to start.
  void WriteFiles(NodeId node, membership::Roster others);
  bool MayStart(NodeId node) const {
    return !IsNew(node) || new_files_.contains(node);
  }
  // Whether the second machine has applied a configuration that names it.
  bool HasArrived(NodeId node) const {
    return IsNew(node) && !HostOf({node}).members_file.empty();
  }
  // Whether a member that lags would know too few others once this one is gone.
  bool WouldStrand(NodeId going) const;

  // A machine starts with `config`, and then has recovered its log.
  void Configure(MachineId id, bool has_log, Config& config);
  void NoteStart(MachineId id, const Replicator& replicator);
  // The rest requires machines that have started.
  const membership::Tracker& tracker(MachineId id) const {
    return *HostOf(id).tracker;
  }
  // Each of these three may put a kRelink on the agenda.
  void NoteStep(MachineId id, const Replicator& replicator);
  void Announce(MachineId from, MachineId to);
  // A handshake has failed. `caller` may learn that its key is retired.
  void Refuse(MachineId caller, MachineId callee);
  // Returns whether the machine's roster or status was due for an update.
  bool Relink(MachineId id);
  // A replica is about to get a message. Checks that replaced machines are locked out.
  void NoteDelivery(MachineId from, MachineId to);
  bool AreLinked(MachineId a, MachineId b) const {
    return Accepts(a, b) && Accepts(b, a);
  }

 private:
  struct Host final : Signer {
    Signature Sign(absl::string_view text) const override;
    bool Verify(NodeId node, absl::string_view text,
                const Signature& signature) const override;
    bool VerifyBy(absl::string_view by, absl::string_view text,
                  const Signature& signature) const override;

    Signatures* signatures = nullptr;
    std::string key;
    bool is_compromised = false;
    // These files outlive the loss of the log (core/membership/roster.h).
    membership::Roster members_file;
    membership::Roster first_file;
    uint32_t first_number = 0;  // Of the configuration in first_file.
    // For WouldStrand: the applied configuration, and that of members_file.
    Members applied;
    Members saved;
    std::unique_ptr<membership::Tracker> tracker;
  };

  Host& HostOf(MachineId id) { return hosts_[2 * id.node.value() + id.is_old]; }
  const Host& HostOf(MachineId id) const {
    return hosts_[2 * id.node.value() + id.is_old];
  }
  bool IsByzantine(MachineId id) const {
    return run_.plan.liars.Contains(id.node) || HostOf(id).is_compromised;
  }
  bool Accepts(MachineId id, MachineId other) const;
  void Update(MachineId id);
  // Checks that f voters, together with all other keys, cannot deceive the machine
  // as it moves from Host::applied to `next`. A run may have fewer Byzantine machines.
  void CheckWeakQuorum(MachineId id, const Members& next);
  void Schedule(MachineId id, Time at);

  RunState& run_;
  std::deque<Host> hosts_;
  membership::Roster founders_;
  std::map<NodeId, membership::Roster> new_files_;
  Members latest_;
};

// Reports a violation of ChangesEnd. `what` follows the name of the node.
void ReportWrongChange(RunState& run, NodeId node, absl::string_view what);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_MACHINES_H_
