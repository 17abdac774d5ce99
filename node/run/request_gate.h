// RequestGate: whether this node takes a client's request now, as far as its own state decides it.
//
// Each error says that the request was not applied.

#ifndef DISTDB_NODE_RUN_REQUEST_GATE_H_
#define DISTDB_NODE_RUN_REQUEST_GATE_H_

#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/check.h"
#include "core/base/types.h"
#include "core/event.h"
#include "node/run/local_replica.h"
#include "node/run/member_links.h"
#include "node/run/peers.h"
#include "node/run/unconfirmed_tail.h"
#include "node/status/cluster_stats.h"

namespace distdb {

class RequestGate {
 public:
  // All arguments outlive this object.
  RequestGate(const LocalReplica& local, const Peers& peers,
              const MemberLinks& members, const UnconfirmedTail& tail,
              ClusterStats* stats)
      : local_(local),
        peers_(peers),
        members_(members),
        tail_(tail),
        stats_(*stats) {}

  // From now on it refuses all.
  void BeginDrain(Time now) {
    DISTDB_CHECK(!drains_since_.has_value(), "a node drains once");
    drains_since_ = now;
  }
  const std::optional<Time>& drains_since() const { return drains_since_; }

  absl::Status CheckAny() const;
  // Fails until the node has founded its cluster, or has recovered.
  absl::Status CheckHasData() const;
  // For each read that no quorum confirms.
  absl::Status CheckStaleRead() const;
  // Requires that CheckAny has passed. The steps of a restore may use more memory.
  // The result is its cost in disk space (core/space/budget.h).
  absl::StatusOr<uint64_t> CheckWrite(const Request& write, bool restores);

 private:
  const LocalReplica& local_;
  const Peers& peers_;
  const MemberLinks& members_;
  const UnconfirmedTail& tail_;
  ClusterStats& stats_;
  std::optional<Time> drains_since_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_REQUEST_GATE_H_
