// Reporter: gathers the NodeView from which status, INFO and metrics are written.

#ifndef DISTDB_NODE_RUN_REPORTER_H_
#define DISTDB_NODE_RUN_REPORTER_H_

#include <optional>

#include "absl/time/time.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/flow/admission.h"
#include "net/event_loop.h"
#include "node/config/config.h"
#include "node/etcd/api.h"
#include "node/members/own_addresses.h"
#include "node/redis/server.h"
#include "node/run/fault_record.h"
#include "node/run/local_replica.h"
#include "node/run/member_links.h"
#include "node/run/peers.h"
#include "node/run/read_probe.h"
#include "node/run/request_gate.h"
#include "node/run/unconfirmed_tail.h"
#include "node/status/bottleneck.h"
#include "node/status/cluster_stats.h"
#include "node/status/command_rate.h"
#include "node/status/iteration_times.h"
#include "node/status/status_text.h"

namespace distdb {

class Reporter {
 public:
  // All of it outlives this object.
  struct Uses {
    const NodeConfig& config;
    const OwnAddresses& own;
    const LocalReplica& local;
    const Peers& peers;
    const MemberLinks& members;
    const FaultRecord& faults;
    const RequestGate& request_gate;
    const UnconfirmedTail& tail;
    const ClusterStats& stats;
  };
  explicit Reporter(const Uses& uses)
      : config_(uses.config),
        own_(uses.own),
        local_(uses.local),
        peers_(uses.peers),
        members_(uses.members),
        faults_(uses.faults),
        request_gate_(uses.request_gate),
        tail_(uses.tail),
        stats_(uses.stats) {}

  // The front ends are built later, since they serve the reports. The first two
  // must be set before View is called.
  void SetAdmission(const flow::Admission* admission) {
    admission_ = admission;
  }
  void SetRedis(const RespServer* server) { clients_ = server; }
  void SetEtcd(const EtcdApi* api) { etcd_ = api; }
  // In modes with a leader.
  void SetProbe(const ReadProbe* probe) { probe_ = probe; }
  // The uptime counts from this, which may lie in an earlier epoch.
  Time first_start() const { return first_start_; }
  void set_first_start(Time time) { first_start_ = time; }
  void NoteCertificate(absl::Time ends) { certificate_ends_ = ends; }
  void NoteIteration(const EventLoop& loop);
  void NoteLink(NodeId peer, bool is_congested) {
    bottleneck_.NoteLink(peer, is_congested);
  }
  NodeView View() const;
  const FaultRecord& faults() const { return faults_; }

 private:
  NodeView ViewWhileLoading() const;
  void AddFaults(NodeView& view) const;
  void AddMembers(NodeSet lacking, Time now, NodeView& view) const;

  const NodeConfig& config_;
  const OwnAddresses& own_;
  const LocalReplica& local_;
  const Peers& peers_;
  const MemberLinks& members_;
  const FaultRecord& faults_;
  const RequestGate& request_gate_;
  const UnconfirmedTail& tail_;
  const ClusterStats& stats_;
  const Time started_ = EventLoop::ReadClock();
  Time first_start_ = started_;
  IterationTimes iterations_;
  Bottleneck bottleneck_;
  const flow::Admission* admission_ = nullptr;
  std::optional<absl::Time> certificate_ends_;
  const ReadProbe* probe_ = nullptr;
  const RespServer* clients_ = nullptr;
  const EtcdApi* etcd_ = nullptr;
  // Each report is a sample for these rates.
  mutable CommandRate command_rate_{started_};
  mutable CommandRate input_rate_{started_};
  mutable CommandRate output_rate_{started_};
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_REPORTER_H_
