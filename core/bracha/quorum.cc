#include "core/bracha/quorum.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/node_set.h"

namespace distdb::bracha {

Quorums ComputeQuorums(int n, QuorumPolicy policy) {
  DISTDB_CHECK(n >= 1 && n <= kNodesMax, "a cluster has 1 to 64 nodes");
  const int f = FaultBudget(n);
  const int echo =
      policy == QuorumPolicy::kNMinus2F ? n - 2 * f : (n + f) / 2 + 1;
  Quorums quorums{
      .n = n, .f = f, .echo = echo, .ready = f + 1, .deliver = 2 * f + 1};
  return quorums;
}

Quorums WithSupport(Quorums quorums, NodeId origin) {
  const auto [n, f] = std::pair(quorums.n, quorums.f);
  if (f == 0) return quorums;
  quorums.origin = origin;
  quorums.support = f == 1 ? (n - 1) / 2 + 1 : (n + f) / 2 + f;
  return quorums;
}

int NodesNeeded(int n) {
  const Quorums quorums = ComputeQuorums(n, QuorumPolicy::kSafe);
  return std::max(quorums.echo, quorums.deliver);
}

}  // namespace distdb::bracha
