// EtcdAdmin: etcd's Cluster service, and the Maintenance calls that concern a node
// rather than its keys.

#ifndef DISTDB_NODE_ETCD_ADMIN_H_
#define DISTDB_NODE_ETCD_ADMIN_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/store/user.h"
#include "node/api/backend.h"
#include "node/etcd/methods.h"
#include "node/etcd/rpc.pb.h"

namespace distdb {

// The least that kubeadm accepts of an external etcd.
inline constexpr absl::string_view kEtcdVersion = "3.5.24";

// What etcd tells of a node.
struct EtcdStatus {
  // As etcd's metrics have them (node/status/etcd_metrics.h).
  uint64_t bytes = 0;
  uint64_t quota = 0;
  // As people count; 0: none is known, or the mode has none.
  uint64_t leader = 0;
  uint64_t term = 0;
  // The member that has no memory for more data; 0: none.
  uint64_t full_member = 0;
  // Of each member, as far as it has told.
  struct Member {
    uint64_t id = 0;
    std::string url;  // Empty: it is not known.
    bool is_learner = false;
    bool observes = false;     // It stays a learner.
    bool is_expected = false;  // It is to count, and does not run yet.
  };
  std::vector<Member> members;
};

class EtcdAdmin {
 public:
  struct Options {
    Backend* backend = nullptr;
    uint64_t member = 0;  // Counts from 1.
    std::function<EtcdStatus()> status;
    // Clears NOSPACE, unless there is still no memory at all.
    std::function<void()> disarm;
    // Calls `then` once `holds` says so, or with false after a while.
    std::function<void(std::function<bool()> holds,
                       std::function<void(bool)> then)>
        await;
  };
  using Done = std::function<void(absl::Status)>;

  explicit EtcdAdmin(Options options) : options_(std::move(options)) {}

  // Completes `response`, which has its header, and calls `done`, now or later.
  // The response lives as long as `done` does.
  void Handle(const User* user, EtcdMessage& request, EtcdMessage& response,
              const Done& done);

 private:
  void Status(etcdserverpb::StatusResponse& response) const;
  absl::Status Alarm(const etcdserverpb::AlarmRequest& request,
                     etcdserverpb::AlarmResponse& response) const;
  void Remove(uint64_t node, const Done& done);
  void Promote(uint64_t node, const Done& done);
  void MoveLeader(uint64_t node, const Done& done);
  // `words`: those of DISTDB.MEMBERS, or none if the change comes by itself.
  void Change(const std::vector<std::string>& words,
              const std::function<bool(const EtcdStatus&)>& is_done,
              const Done& done);

  const Options options_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_ADMIN_H_
