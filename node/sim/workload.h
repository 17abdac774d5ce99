// Workload: the clients of a plan, and the checks of what they see.
//
// RedisClient and EtcdClient send every shape of request. The few shapes here contend for shared
// keys through both APIs, and History judges them without a look at the log.

#ifndef DISTDB_NODE_SIM_WORKLOAD_H_
#define DISTDB_NODE_SIM_WORKLOAD_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "node/sim/cluster.h"
#include "node/sim/connections.h"
#include "node/sim/etcd_client.h"
#include "node/sim/history.h"
#include "node/sim/lock_log.h"
#include "node/sim/plan.h"
#include "node/sim/redis_client.h"
#include "node/sim/reference.h"
#include "node/sim/story.h"
#include "sim/host/host.h"

namespace distdb::node_sim {

class Workload {
 public:
  // All arguments outlive it.
  Workload(const Plan& plan, Cluster* cluster, host::Host* host, Story* story,
           Reference* reference)
      : plan_(plan),
        cluster_(*cluster),
        host_(*host),
        story_(*story),
        reference_(*reference),
        locks_(story) {}

  void Start();
  // Returns when each client has finished its request.
  void Stop();
  // Whether any write has been acknowledged.
  bool has_written() const { return has_written_; }

  // Writes a key at the node, reads all shared keys there into `values`, and tries the etcd API.
  absl::Status Probe(const Node& node, std::vector<RespValue>& values);
  // Asks the node for a key with a TTL at that time, and checks that it lasts.
  void TakeLock(const Node& node, Time at);
  bool HasKeysToKeep() const;
  // One of those that the node lacks, or why it does not answer.
  std::optional<std::string> FindLostWrite(const Node& node) const;
  // Whether the node answers that each key with a short TTL is gone.
  bool HaveKeysExpired(const Node& node) const;
  void Check();

 private:
  using Operation = History::Operation;
  using Value = History::Value;

  struct Client {
    std::string who;
    Dice dice;
    std::vector<Value> last_seen;  // By key.
    std::string expiring;  // Its last acknowledged key with a short TTL.
    Time expires_after;
  };

  // Of one client to one node.
  struct Connections {
    RedisConnection redis;
    EtcdConnection etcd;
    RedisClient redis_client;
    EtcdClient etcd_client;
  };

  void Run(const ClientPlan& plan, Dice dice, const std::string& name);
  absl::Status Step(ClientPlan::Kind kind, Client& client, Connections& at);
  void WriteBulk();
  // With one or two different keys.
  Operation Begin(Client& client, size_t keys);
  Value NewValue(Client& client);
  absl::Status Finish(Client& client, Operation operation,
                      const absl::Status& status);

  absl::Status UseRedis(Client& client, RedisConnection& redis);
  absl::Status ReadAll(Client& client, RedisConnection& redis,
                       std::vector<RespValue>& values);
  absl::Status WatchAndSet(Client& client, RedisConnection& redis);
  absl::Status RunScript(Client& client, RedisConnection& redis);
  std::string KeptValue(const std::string& key) const;
  absl::Status WriteToKeep(Client& client, RedisConnection& redis);
  absl::Status WriteToExpire(Client& client, RedisConnection& redis);
  absl::Status UseEtcd(Client& client, EtcdConnection& etcd);

  const Plan& plan_;
  Cluster& cluster_;
  host::Host& host_;
  Story& story_;
  Reference& reference_;
  History history_;
  LockLog locks_;
  std::vector<host::Process*> writers_;
  std::vector<host::Process*> listeners_;
  std::vector<std::string>
      kept_;  // Keys that are written once, and acknowledged.
  std::vector<std::string> expiring_;  // The same, with a short TTL.
  bool is_stopped_ = false;
  bool has_written_ = false;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_WORKLOAD_H_
