// LeaderLog: logs each change of the leader that a replica knows.

#ifndef DISTDB_NODE_RUN_LEADER_LOG_H_
#define DISTDB_NODE_RUN_LEADER_LOG_H_

#include <optional>

#include "core/replica.h"
#include "core/replicator.h"
#include "node/logging/narrator.h"
#include "node/status/cluster_stats.h"

namespace distdb {

class LeaderLog {
 public:
  // Once in each iteration in which the replica runs.
  void Update(const Replica& replica, Narrator& narrator, ClusterStats& stats);

 private:
  std::optional<Leadership> logged_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_LEADER_LOG_H_
