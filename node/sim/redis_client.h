// RedisClient: sends generated commands to one node, in pipelines, transactions and scripts, and
// compares each reply with that of //sim's model.
//
// It has its own keys, so each command has exactly one right reply. After a request whose outcome
// it does not know, it takes new keys.

#ifndef DISTDB_NODE_SIM_REDIS_CLIENT_H_
#define DISTDB_NODE_SIM_REDIS_CLIENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "node/sim/cluster.h"
#include "node/sim/connections.h"
#include "node/sim/plan.h"
#include "node/sim/redis_requests.h"
#include "node/sim/story.h"
#include "sim/checkers/plain_revisions.h"

namespace distdb::node_sim {

class RedisClient {
 public:
  // All arguments outlive it.
  RedisClient(const Plan& plan, const Node& node, Dice dice, Story* story);

  // Sends a few commands. A wrong reply is a violation. It fails if the node is unable to serve.
  absl::Status Step();

 private:
  struct Expected {
    bool Fits(const RespValue& got) const;

    RespValue reply;
    int64_t tolerance = 0;
    std::vector<int64_t> tolerances =
        {};  // Of the elements, if they are commands' replies.
  };

  void TakeNewKeys();
  Expected Execute(const RedisRequest& request);
  Expected ExecuteAll(const std::vector<RedisRequest>& requests);
  void Queue(RedisConnection::Words words, Expected expected);
  void QueueTransaction(const std::vector<RedisRequest>& requests);
  void QueueScript(const std::vector<RedisRequest>& requests);
  void QueueListing();
  absl::Status SendAndJudge(Property property);

  const Plan& plan_;
  const Node& node_;
  Dice dice_;
  Story& story_;
  RedisConnection redis_;
  RedisRequests requests_;
  sim::PlainKeys keys_;
  std::vector<RedisConnection::Words> queued_;
  std::vector<Expected> expected_;  // For each of those.
  Transcript transcript_;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_REDIS_CLIENT_H_
