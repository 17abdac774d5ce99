// Admissions: the admission control and the write gate of each running node (core/flow), through
// which the writes of the open-loop clients reach its replica, as in node/run/client_backend.cc.

#ifndef DISTDB_SIM_WORLD_ADMISSIONS_H_
#define DISTDB_SIM_WORLD_ADMISSIONS_H_

#include <cstdint>
#include <map>

#include "core/flow/admission.h"
#include "core/flow/baseline.h"
#include "core/flow/write_gate.h"
#include "sim/checkers/checker.h"
#include "sim/world/nodes.h"
#include "sim/world/open_loop.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

// It is a Checker only to be spared the steps that deliver nothing.
class Admissions final : public Checker {
 public:
  // The pointers are not owned, and outlive this.
  Admissions(RunState* run, Nodes* nodes, OpenLoop* clients)
      : Checker({}, run->verdict, kInDeliveries),
        run_(*run),
        nodes_(*nodes),
        clients_(*clients) {}

  // A kOfferedWrite has come up.
  void Receive(NodeId node, uint64_t number);
  // A kAdmit has come up.
  void Admit(NodeId node);
  // `peer` answers a ping of `node`, which is running.
  void Ping(NodeId node, NodeId peer);

  void OnRecovered(Time at, NodeId node, const Recovered& recovered) override;
  void OnReply(Time at, NodeId node, const Reply& reply) override;
  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;

 private:
  struct Process {
    explicit Process(const Config& config)
        : admission(config, config.waiting_bytes_max), baseline(config) {}

    flow::Admission admission;
    flow::Baseline baseline;
    WriteGate gate;
    Time admit_at = kNever;  // Of the earliest kAdmit on the agenda.
  };

  void Schedule(NodeId node, Time at);

  RunState& run_;
  Nodes& nodes_;
  OpenLoop& clients_;
  std::map<NodeId, Process> processes_;  // The latest of each node.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_ADMISSIONS_H_
