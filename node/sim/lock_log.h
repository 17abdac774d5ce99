// LockLog: takes one lock through etcd's Lock or Election service, and checks that it never has
// two owners.
//
// A client owns it from the response until it asks for the release, or until a TTL has passed since
// it sent the last renewal that was acknowledged. So a lease that expires early is a violation too.

#ifndef DISTDB_NODE_SIM_LOCK_LOG_H_
#define DISTDB_NODE_SIM_LOCK_LOG_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "node/sim/connections.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

class LockLog {
 public:
  explicit LockLog(Story* story) : story_(*story) {}

  // Or it leaves the lock to expire.
  absl::Status TakeAndRelease(const std::string& who, Dice& dice,
                              EtcdConnection& etcd);
  void Check();

 private:
  struct Ownership {
    std::string who;
    Time from;
    Time until;
  };

  Story& story_;
  std::vector<Ownership> all_;  // By their beginning.
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_LOCK_LOG_H_
