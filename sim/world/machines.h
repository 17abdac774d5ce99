// Machines: which machine has each number, and whom it talks to, in a run whose members change.
//
// This does for simulated nodes what node/run/node_members.cc does for real ones. A machine has a
// key, and two machines have a channel while each knows the other one's key. It knows the keys
// of its lists of members, or of its files while it has no list. Its peers tell it of later
// members. Liars talk to anybody.

#ifndef DISTDB_SIM_WORLD_MACHINES_H_
#define DISTDB_SIM_WORLD_MACHINES_H_

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/config.h"
#include "core/members.h"
#include "core/replicator.h"
#include "core/signer.h"
#include "core/types.h"
#include "sim/world/agenda.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class Machines {
 public:
  // `run` is not owned and outlives this.
  explicit Machines(RunState* run);

  // False: the members stay, all know each other, and nothing else here may be called.
  bool may_change() const { return !hosts_.empty(); }

  // Of the machine that has the number first, and of the one that comes later.
  static std::string FirstKey(NodeId node);
  static std::string NewKey(NodeId node);
  // The last list that any node has applied. It names all machines.
  const Members& latest() const { return latest_; }
  // `members`, and with the first machines where it names none.
  Members Named(Members members) const;

  // Whether the number has its new machine.
  bool IsNew(NodeId node) const { return HostOf(node).key == NewKey(node); }
  void Renew(NodeId node) { HostOf(node).key = NewKey(node); }
  // The operator writes the files of its new machine, which starts only with these.
  void WriteFiles(NodeId node);
  bool MayStart(NodeId node) const;
  // Whether its new machine has applied a list that names it.
  bool HasArrived(NodeId node) const {
    return HostOf(node).has_started_anew && HostOf(node).last_files.number > 0;
  }

  // Whether a member that is behind would know too few of the others, once this one has gone.
  bool WouldStrand(NodeId going) const;

  // The node starts with `config`. `has_log`: its disk has records.
  void Configure(NodeId node, bool has_log, Config& config);
  // It has started, or a kRelink has come up: it knows the machines of its lists.
  void Learn(NodeId node, const Replicator& replicator);
  // After each of its steps. A kRelink comes up where its lists have changed.
  void HearStep(NodeId node, const Replicator& replicator);
  // A peer has told the list that it has applied.
  void HearOfList(NodeId node, NodeId peer, const Members& members);
  // Whether no later one takes the place of this kRelink.
  bool IsCurrent(const Agenda::Entry& relink) const {
    return HostOf(relink.node).relinks == relink.number;
  }

  bool AreLinked(NodeId a, NodeId b) const {
    return Knows(a, b) && Knows(b, a);
  }
  // Whether its own list says that the machine was removed or replaced.
  bool HasGone(NodeId node, const Replicator& replicator) const;

 private:
  struct Host final : Signer {
    explicit Host(const Digester* its_digester) : digester(its_digester) {}

    Signature Sign(absl::string_view text) const override;
    // It has the keys of its files.
    bool Verify(NodeId node, absl::string_view text,
                const Signature& signature) const override;
    bool VerifyBy(absl::string_view by, absl::string_view text,
                  const Signature& signature) const override;

    const Digester* digester;
    std::string key;
    Members files;      // With which its log began.
    Members new_files;  // Of its new machine; without voters: not written yet.
    // It keeps these beside its log, and starts with them where that is lost.
    Members last_files;
    bool has_started_anew = false;
    std::map<NodeId, Machine> known;
    std::map<NodeId, Members> told;       // By peer.
    std::pair<uint32_t, uint32_t> lists;  // Applied, and the last of its log.
    uint32_t relinks = 0;
  };

  Host& HostOf(NodeId node) { return hosts_[node.value()]; }
  const Host& HostOf(NodeId node) const { return hosts_[node.value()]; }
  bool Knows(NodeId node, NodeId other) const;
  // A later list than its own, of which it has heard from more peers than may lie.
  const Members* LaterList(const Host& host, const Members& last) const;
  void Relink(NodeId node, Duration after);

  RunState& run_;
  std::deque<Host> hosts_;  // By node.
  Members latest_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_MACHINES_H_
