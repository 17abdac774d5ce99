// Roster: the machines that a node knows, as its configuration file and the
// members files in its data directory list them.
//
// A log is interpreted relative to the roster with which it began. A node that
// loses its log must not fall back to its configuration file, whose members may
// all be gone. So it keeps two files:
//
//   members         The last configuration that it has applied.
//   members.first   The roster with which the present log began, if that was not
//                   the one of the configuration file.

#ifndef DISTDB_CORE_MEMBERSHIP_ROSTER_H_
#define DISTDB_CORE_MEMBERSHIP_ROSTER_H_

#include <map>
#include <string>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/protocol/members.h"

namespace distdb::membership {

struct RosterEntry {
  Machine machine;
  // It did not found the cluster, and votes only once the log says so.
  bool joins = false;

  friend bool operator==(const RosterEntry&, const RosterEntry&) = default;
};
using Roster = std::map<NodeId, RosterEntry>;

// The words of Machine::place. An empty address is discovered, and the founding
// machines have no time.
struct Location {
  std::string peer_address;
  std::string client_address;
  std::string since;  // In seconds since the Unix epoch.
};
Location LocationOf(const Machine& machine);

NodeSet NodesOf(const Roster& roster);
// Config::members for a log that begins with this roster.
NodeSet FoundersOf(const Roster& roster, Mode mode);
// The roster with which `self` can join `members` without a log.
Roster RosterToJoin(const Members& members, NodeId self);
// The roster to start with in place of `configured`, or an empty one if there is
// none. `saved` is members.first if there is a log, and members otherwise. In the
// latter case, the result must be stored as members.first before the log begins.
Roster RosterAtStart(const Roster& configured, Roster saved, NodeId self);

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_ROSTER_H_
