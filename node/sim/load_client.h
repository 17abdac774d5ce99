// An open-loop client: it offers puts at the plan's rate, whatever becomes of the earlier ones.

#ifndef DISTDB_NODE_SIM_LOAD_CLIENT_H_
#define DISTDB_NODE_SIM_LOAD_CLIENT_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "node/sim/cluster.h"
#include "node/sim/plan.h"
#include "node/sim/put_pipeline.h"

namespace distdb::node_sim {

// What has happened to puts in some period.
struct PutCounts {
  void Add(const PutCounts& other);
  std::string Text() const;

  int offered = 0;
  int retried = 0;
  int served = 0;
  int refused = 0;
  int timed_out = 0;         // Including those whose connection broke.
  Duration latency_max = 0;  // Of the attempts that were served.
  std::string last_error;
};

class LoadClient {
 public:
  // It is one of `clients`, which share the load evenly. Those with an odd `index` use Redis. The
  // plan and the cluster outlive it.
  LoadClient(const Plan& plan, int index, int clients, const Node* node,
             Cluster* cluster);

  [[noreturn]] void Run();

  std::string name() const;
  // Of the whole seconds from `from` until before `to`.
  PutCounts Between(Time from, Time to) const;

 private:
  struct Attempt {
    Time began;
    int number = 1;
  };

  PutCounts& counts() { return seconds_[host_.now().value() / kSecond]; }
  void SendDue();
  void Collect();
  void Finish(Attempt attempt, const absl::Status& status);
  void Disconnect();

  const Plan& plan_;
  const LoadPlan& load_ = plan_.load;
  const int index_;
  const int clients_;
  const Node* node_;
  Cluster& cluster_;
  host::Host& host_ = *host::Host::Current();
  Dice dice_;
  int puts_ = 0;
  std::unique_ptr<PutPipeline> pipeline_;
  std::multimap<Time, int> due_;  // The numbers of future attempts.
  std::map<int32_t, Attempt> pending_;
  std::map<int64_t, PutCounts> seconds_;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_LOAD_CLIENT_H_
