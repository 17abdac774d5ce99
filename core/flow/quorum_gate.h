// QuorumGate: keeps requests from the replica while too few nodes are up for them:
// writes, and in modes with a leader reads. Their clients are told soon, and that
// nothing was done; once the replica has a write, it may take effect however late.
//
//   gate.SetUp(links->Up().size() + 1, now);          // when a link changes
//   gate.Add(std::move(request), now);
//   for (Request& request : gate.TakePassing()) …
//   for (Request& request : gate.TakeRefused(now)) …  // with gate.Refusal(…)
//
// After a start, and after any link has come up or broken, others may be about
// to come up: a write waits for them until for kPatience none has, and itself
// no longer than that. When nothing has changed for longer, it is refused at
// once. RefuseNothingBefore extends both. The oldest are refused early where
// more than kBytesMax wait.

#ifndef DISTDB_CORE_FLOW_QUORUM_GATE_H_
#define DISTDB_CORE_FLOW_QUORUM_GATE_H_

#include <algorithm>
#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/event.h"
#include "core/modes.h"

namespace distdb {

// Why a node serves nothing while Founding::LacksFounders, and the remedy.
inline constexpr char kAwaitsFounders[] =
    "this node has no data, and serves nothing until a majority of the voters "
    "founds the cluster with it. If the cluster is new, start them, or repeat "
    "an interrupted `distdb found`. If they have lost their data, restore a "
    "backup into a new cluster";

// Why a node waits for `missing` of these nodes, and the remedy.
std::string DescribeAwaited(NodeSet awaited, int missing);

class QuorumGate {
 public:
  static constexpr Duration kPatience = 800 * kMillisecond;
  static constexpr size_t kBytesMax = 16 * 1024 * 1024;

  // At its start a node is alone.
  QuorumGate(const Config& config, Time now)
      : nodes_(MembersOf(config).size()),
        needed_(RowOf(config.mode).nodes_needed(nodes_)),
        changed_(now) {}

  // So many nodes are up, this one included.
  void SetUp(int up, Time now) {
    up_ = up;
    changed_ = now;
  }

  // Of `nodes`, where that is not what the mode says of as many as there were.
  void SetNeeded(int needed, int nodes) {
    needed_ = needed;
    nodes_ = nodes;
  }

  // Until then, missing nodes are expected back, and requests wait for them.
  void RefuseNothingBefore(Time time) { patient_until_ = time; }

  // Meanwhile requests wait as if too few nodes were up (Founding::LacksFounders).
  void set_lacks_founders(bool lacks) { lacks_founders_ = lacks; }

  // See AwaitedForVoteRecovery.
  void set_awaited(NodeSet awaited) { awaited_ = awaited; }
  NodeSet awaited() const { return awaited_; }

  // Requires a request that needs others.
  void Add(Request request, Time now);

  // Those that the replica may have now, in the order in which they came.
  std::vector<Request> TakePassing();
  // Those that have waited long enough.
  std::vector<Request> TakeRefused(Time now);
  // What they are answered.
  absl::Status Refusal(const Command& command) const;

  // When TakeRefused is to be called at the latest; kNever: nothing waits.
  Time RefusesAt() const;

  // From when on nothing that needs the others is to be expected any more;
  // kNever: enough nodes are up.
  Time HopelessAt() const {
    return IsOpen() ? kNever : std::max(changed_ + kPatience, patient_until_);
  }

 private:
  struct Waiting {
    Request request;
    size_t bytes;
    Time since;
  };

  bool IsOpen() const { return up_ >= needed_ && !lacks_founders_; }
  Request TakeFirst();

  int nodes_;
  int needed_;
  NodeSet awaited_;
  bool lacks_founders_ = false;
  int up_ = 1;
  Time changed_;
  Time patient_until_;
  std::deque<Waiting> waiting_;
  size_t bytes_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_FLOW_QUORUM_GATE_H_
