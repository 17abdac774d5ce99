// Health: how many more nodes may fail, by what one replica knows.
//
//   const Health health = HealthOf(replica, up, now);
//   health.MayFail();     // "2 more may fail"
//   health.WritesGoOn();
//
// A node has failed if it is down, gives no sign of life, has a disk that is full or does not
// answer, lacks data, or has been proven to lie. Each counts once. What nobody could notice yet
// does not count.

#ifndef DISTDB_CORE_REPLICA_HEALTH_H_
#define DISTDB_CORE_REPLICA_HEALTH_H_

#include <optional>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/replica.h"
#include "core/replicator.h"

namespace distdb {

struct Health {
  NodeSet members;      // Whose word counts.
  int faults_max = 0;   // f
  int needed = 0;       // So many must be up for writes, as things stand.
  NodeSet up;           // This node included.
  NodeSet silent;       // Up, and nothing has come from them for a while.
  NodeSet full;         // Up, and their disks take no writes.
  NodeSet hung;         // Up, and their disks do not answer.
  NodeSet nearly_full;  // Up, and their disks soon take no writes: a warning.
  NodeSet lacking;      // Up, and they still get their data.
  NodeSet lying;        // Proven.

  NodeSet Failed() const;
  int MayFail() const;
  // Up, and of no help to a write.
  NodeSet Idle() const { return full | hung; }
  bool WritesGoOn() const { return up.size() - Idle().size() >= needed; }
};

// `up`: this node, and those with a link to it. Who is silent, and how
// their disks are, only links know.
Health HealthOf(const Replica& replica, NodeSet up, Time now);

// Who leads, as an operator is told. A new node of mode ordered goes through the views of
// former lists, and knows no leader until it has come to the list that names it.
std::optional<Leadership> LeadershipOf(const Replica& replica);

// How many nodes must be up for writes.
int NodesNeeded(const Replica& replica, NodeSet up);

// The members that are down, if this node needs more than a quorum to learn its earlier votes
// (transfer/vote_recovery.h), and too few are up.
NodeSet AwaitedForVoteRecovery(const Replica& replica, NodeSet up);

// Whether this node has all that it may be asked for: not after its disk was lost, until
// the others have given it back.
bool HasItsData(const Replica& replica);
// The same, but an empty node disregards peers that are too few to prove that there is data.
bool HasAllProvenData(const Replica& replica);

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_HEALTH_H_
