// Probes: bounded liveness under an active adversary, in the modes with one log.
//
// They begin once the backlog of the faults is gone. Byzantine nodes go on attacking.
// At every correct or recovered node, each of these must take no longer than ProbeBound and
// Plan::progress_bound, with the retries of its client:
//
//   a read    that is linearizable, while nobody else writes
//   a write   after that, under its grant; the first that may sets a key with a TTL
//   expiry    reads find that key gone, counted from the end of its TTL
//   writes    one after the other, while a Byzantine node leads (checkers/ordered/not_slow.h)

#ifndef DISTDB_SIM_WORLD_PROBES_H_
#define DISTDB_SIM_WORLD_PROBES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "sim/checkers/checker.h"
#include "sim/world/clients.h"
#include "sim/world/nodes.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class Probes final : public Checker {
 public:
  // The pointers are not owned, and outlive this.
  Probes(RunState* run, Clients* clients, const Nodes* nodes)
      : Checker({}, run->verdict, kInDeliveries),
        run_(*run),
        clients_(*clients),
        nodes_(*nodes) {}

  // To be called regularly after the healing. The plan asks nothing after `last_ask`.
  void Look(Time last_ask, bool has_byzantine_leader);

  void OnStart(Time at, NodeId, absl::Span<const Record>) override {
    last_start_ = at;
  }
  void OnReply(Time at, NodeId node, const Reply& reply) override;
  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  bool IsSettled() const override { return waiting_.empty(); }

 private:
  enum class Stage : uint8_t { kIdle, kRead, kWrite, kExpiry, kSteady, kDone };

  void BeginNextStage();
  void CheckBound();
  void Ask(Time at, NodeId node, Command command);
  Duration Ttl() const;
  Duration LongestTimeout() const;
  // Of keys that the node may write, if there are any.
  std::optional<std::string> PrefixOf(NodeId node) const;

  RunState& run_;
  Clients& clients_;
  const Nodes& nodes_;
  Stage stage_ = Stage::kIdle;
  bool has_byzantine_leader_ = false;
  int rounds_ = 0;   // Of steady writes.
  Time last_start_;  // Of any node.
  Time since_;
  Duration bound_ = 0;
  std::map<NodeId, RequestId> waiting_;
  std::set<uint64_t> byzantine_entries_;   // Their log indexes.
  RequestId last_request_{1'100'000'000};  // Above those of Clients.
  uint64_t version_ = 0;                   // Of the key, as it was first read.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_PROBES_H_
