// Checks a healed node's metrics and its list of nodes against what the simulator knows.

#ifndef DISTDB_NODE_SIM_MONITORING_CHECK_H_
#define DISTDB_NODE_SIM_MONITORING_CHECK_H_

#include "absl/status/status.h"
#include "node/sim/cluster.h"

namespace distdb::node_sim {

// Histograms are consistent, no counter falls, and known requests raise theirs by the right amount.
absl::Status CheckMetrics(const Node& node);
// It shows each member as up, with its client port and its peer port.
absl::Status CheckNodeList(const Node& node, Cluster& cluster);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_MONITORING_CHECK_H_
