// PipelinedWrites: the unanswered writes of each Redis connection. Once one of them is refused, the
// later ones must be refused too, wherever they wait.
//
// Invariant: it knows a connection only while that has unanswered writes. After that the front end
// has seen the refusal, and refuses the rest of the pipeline itself (node/redis/pipeline.h).

#ifndef DISTDB_NODE_API_PIPELINED_WRITES_H_
#define DISTDB_NODE_API_PIPELINED_WRITES_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "node/api/refusal.h"

namespace distdb {

class PipelinedWrites {
 public:
  // The ids of a connection's writes ascend.
  void Add(ClientId client, RequestId request) {
    if (writes_.insert({client, request}).second) ++connections_[client].writes;
  }

  // Takes any reply, as soon as it is decided. Returns whether it refuses one of these writes.
  bool NoteDecided(const Reply& reply) {
    if (reply.status.ok() || !IsTransientRefusal(reply.status) ||
        !writes_.contains({reply.client, reply.request}))
      return false;
    RequestId& first = connections_.at(reply.client).first_refused;
    first = std::min(first, reply.request);
    return true;
  }

  // Takes any reply, when the front end gets it.
  void NoteAnswered(const Reply& reply) {
    NoteDecided(reply);
    if (writes_.erase({reply.client, reply.request}) == 0) return;
    const auto connection = connections_.find(reply.client);
    if (--connection->second.writes == 0) connections_.erase(connection);
  }

  bool FollowsRefusal(ClientId client, RequestId request) const {
    const auto connection = connections_.find(client);
    return connection != connections_.end() &&
           connection->second.first_refused < request;
  }

 private:
  struct Connection {
    size_t writes = 0;
    RequestId first_refused{UINT64_MAX};
  };

  // Neither is iterated.
  absl::flat_hash_set<std::pair<ClientId, RequestId>> writes_;
  absl::flat_hash_map<ClientId, Connection> connections_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_API_PIPELINED_WRITES_H_
