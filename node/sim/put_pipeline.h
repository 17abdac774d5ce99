// PutPipeline: a connection of either API that sends puts without waiting for earlier responses.

#ifndef DISTDB_NODE_SIM_PUT_PIPELINE_H_
#define DISTDB_NODE_SIM_PUT_PIPELINE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "node/sim/cluster.h"

namespace distdb::node_sim {

class PutPipeline {
 public:
  using Results = std::map<int32_t, absl::Status>;  // By the number of the put.

  // Both block, and return null if they cannot connect.
  static std::unique_ptr<PutPipeline> OverGrpc(const Access& access);
  static std::unique_ptr<PutPipeline> OverRedis(const Access& access);

  explicit PutPipeline(int fd) : fd_(fd) {}
  virtual ~PutPipeline() = default;

  // Queues a put, and returns its number. The numbers ascend.
  virtual int32_t Put(const std::string& key, const std::string& value,
                      Duration timeout) = 0;
  // Returns false if the API cancels a request only by closing the connection.
  virtual bool Cancel(int32_t put) = 0;
  // Sends and receives without blocking. Returns false if the connection is unusable.
  virtual bool Exchange(Results& results) = 0;
  // Blocks until Exchange can make progress, or the deadline has passed.
  void Await(Time deadline) const;

 private:
  const int fd_;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_PUT_PIPELINE_H_
