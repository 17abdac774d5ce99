// Generates Redis commands on a few keys, each with the operations that it stands for in //sim's
// model (sim/checkers/plain_transactions.h). It shares no parsing with node/redis.

#ifndef DISTDB_NODE_SIM_REDIS_REQUESTS_H_
#define DISTDB_NODE_SIM_REDIS_REQUESTS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/client/transaction.h"
#include "net/resp/reply_parser.h"
#include "node/sim/plan.h"

namespace distdb::node_sim {

struct RedisRequest {
  using Results = std::vector<Result>;

  std::vector<std::string> words;
  std::vector<Operation> operations;
  // The reply, from the results of the operations.
  std::function<RespValue(const Results&)> reply;
  // By how much an integer reply may differ, since it depends on a clock. Null: not at all.
  std::function<int64_t(const Results&)> tolerance = nullptr;
};

RespValue BulkReply(std::string text);
RespValue IntegerReply(int64_t integer);
RespValue SimpleReply(std::string text);

class RedisRequests {
 public:
  // `plan` outlives it. No key expires by itself within a run.
  RedisRequests(const Plan& plan, Dice dice) : plan_(plan), dice_(dice) {}

  const std::string& prefix() const { return prefix_; }
  void set_prefix(std::string prefix) { prefix_ = std::move(prefix); }

  std::string Key();
  // These keep to the commands of the plan's mode.
  RedisRequest Read();
  RedisRequest Write();
  RedisRequest Any();

 private:
  // An option of SET, and the command that does the same.
  struct Deadline {
    std::string option;
    std::string command;
    std::string number;
    Expiry expiry;
  };

  std::string NewValue();
  Deadline NewDeadline();
  RedisRequest OfSeveralKeys(std::string name, OperationKind kind);
  RedisRequest ReadRange();
  RedisRequest ReadExpiry();
  RedisRequest Set();
  RedisRequest SetSeveral();
  RedisRequest Modify();
  RedisRequest Increment();
  RedisRequest Expire();
  RedisRequest Invalid();

  const Plan& plan_;
  Dice dice_;
  std::string prefix_;
  int64_t deadlines_ = 0;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_REDIS_REQUESTS_H_
