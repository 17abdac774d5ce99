// Tracker: which machines a node talks to as the membership changes, and whether
// it is still a member itself. The node and the simulator both run it.
//
// A link needs each end to have the other's key in its roster(). That holds
//   * the members of the applied configuration and of the last one in the log, or
//     the roster of the start while the log has none; and
//   * the members of a later configuration that a weak quorum announces. A node that
//     was away could not otherwise reach a leader that has joined since.
//
// A machine is out once it applies a configuration without it, or once a weak quorum
// rejects its key as retired.
//
// The weak quorum is that of the last configuration. In mode ordered, a machine that
// is still joining takes its roster and its voters from its files alone: more than f
// keys of an earlier configuration in its log may have been stolen since.
//
// Invariants: the roster has one key per node number, names this machine, and changes only in
// Relink. A machine that is out stays out. It keeps one report of each kind per node number.

#ifndef DISTDB_CORE_MEMBERSHIP_TRACKER_H_
#define DISTDB_CORE_MEMBERSHIP_TRACKER_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/membership/roster.h"
#include "core/membership/weak_quorum.h"
#include "core/protocol/members.h"

namespace distdb::membership {

// The configuration that a peer has applied.
struct Announcement {
  uint32_t number = 0;
  std::map<NodeId, Machine> machines;

  friend bool operator==(const Announcement&, const Announcement&) = default;
};

class Tracker {
 public:
  // `roster` is that of the start, and names `self`. The link to a machine that
  // leaves stays open for `farewell`, so that it learns of its removal.
  Tracker(Mode mode, NodeId self, Roster roster, Duration farewell);

  const Roster& roster() const { return roster_; }
  // The first reconfiguration entry takes its machines from this one.
  const Roster& initial_roster() const { return initial_; }
  const std::vector<std::string>& retired_keys() const { return retired_; }
  bool Accepts(NodeId node, const std::string& key) const;
  // It follows the configuration, and keeps its address.
  const WeakQuorum& weak_quorum() const { return weak_quorum_; }
  // Whether the link to `peer` leads to a machine that the log has replaced. Its
  // messages must be dropped: they would count for the new machine, or against it.
  bool IsReplaced(NodeId peer) const { return replaced_.Contains(peer); }
  // What to tell a peer that connects, unless the number is 0.
  Announcement Announce() const { return {applied_.number, applied_.machines}; }

  // Whether this machine has yet to get the configuration that names it.
  bool IsJoining() const;
  // Whether it is a founder with its log, or has also applied that configuration.
  bool was_member() const { return was_member_; }
  // Whether it knows of its removal. It must serve no more clients.
  bool is_leaving() const { return is_leaving_; }
  // An error once it is out. Then the process must exit.
  const absl::Status& status() const { return status_; }
  Time relink_at() const { return relink_at_; }

  // To be called after each step of the replica. Returns whether a configuration
  // has changed. Then Departing() should get the announcement.
  bool Observe(const Members& applied, const Members& last, Time now);
  NodeSet Departing() const;

  // Reports of peers, each of which has proven the key that roster() names for it.
  // Returns whether it has scheduled a Relink.
  bool HandleAnnouncement(NodeId from, Announcement announcement, Time now);
  // `peer` has refused this machine's key as a retired one.
  void HandleRejection(NodeId peer);
  // `peer` is linked to another process with this machine's key. Returns whether
  // this process must withdraw from the cluster.
  bool HandleKeyInUse(NodeId peer);
  // `peer` has accepted this process after all, and will announce again.
  void NoteLinkUp(NodeId peer);
  // Whether `relay` has the same key for `peer`. If it lags, it may still be linked to
  // a replaced machine.
  bool MayRelay(NodeId relay, NodeId peer) const;

  struct Update {
    NodeSet rekeyed;         // The links to these lead to the wrong machine.
    bool announces = false;  // All peers should get the announcement.
    Roster to_save;          // The new `members` file, unless it is empty.
  };
  // Updates the roster: after the first Observe, and then at relink_at().
  Update Relink();
  // The operator has reloaded the configuration file, with these keys. Fails if
  // the log depends on a key that differs.
  absl::Status ReloadKeys(const KeysByNode& keys);

 private:
  const std::string& key() const { return initial_.at(self_).machine.key; }
  bool IsListedIn(const std::map<NodeId, Machine>& machines) const;
  bool HasAppliedRemoval() const;
  bool TrustsOnlyFiles() const;
  WeakQuorum QuorumInForce() const;
  // Returns false if `peer` is not in the roster.
  bool AddSender(NodeId peer, KeysByNode& senders) const;
  // Returns whether it has become the later configuration.
  bool MaybeBelieve(const Announcement& announcement);
  void UpdateLeaving();
  Roster NextRoster() const;

  const Mode mode_;
  const NodeId self_;
  const Duration farewell_;
  Roster initial_;
  Roster roster_;
  std::vector<std::string> retired_;
  Members applied_;
  Members last_;
  bool was_member_;
  NodeSet replaced_;
  WeakQuorum weak_quorum_;
  std::map<NodeId, Announcement> announcements_;
  KeysByNode announced_by_;
  // The latest one that was believed. It is committed, so no peer can take it back.
  Announcement later_;
  uint32_t announced_ = 0;
  KeysByNode rejected_by_;
  KeysByNode key_in_use_at_;
  Time relink_at_ = kNever;
  bool is_leaving_ = false;
  absl::Status status_;
};

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_TRACKER_H_
