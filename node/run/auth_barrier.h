// AuthBarrier: holds writes whose permission rests on replicated users, until those are current.
//
// A front end checks a request against the users that this node has applied. The node may lag, as
// after a pause or a partition, and so have missed `auth enable` or a revocation. A write therefore
// waits for a linearizable read that begins after its arrival. If that read makes the node apply a
// change that takes rights from the client, the write is refused.
//
// Reads need no such wait: they are answered after their own barrier, and a front end checks them
// again. Neither do scripts, nor writes that the log checks: etcd's from entry format 2 on, and
// anonymous ones from entry format 4 on.
//
// Invariant: writes leave in the order of their arrival.

#ifndef DISTDB_NODE_RUN_AUTH_BARRIER_H_
#define DISTDB_NODE_RUN_AUTH_BARRIER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "core/event.h"
#include "core/types.h"
#include "node/api/user_source.h"

namespace distdb {

class AuthBarrier {
 public:
  // Each write goes to one of the two, with the reason if it is refused.
  AuthBarrier(std::function<void(Request)> pass,
              std::function<void(const Request&, const absl::Status&)> refuse)
      : pass_(std::move(pass)), refuse_(std::move(refuse)) {}

  bool empty() const { return held_.empty(); }
  void Hold(Request write, UserSource& users);
  // Somebody has lost rights. Refuses the writes of clients not known to have kept theirs.
  void Revoke(absl::FunctionRef<bool(ClientId)> has_kept_rights);

 private:
  void Release(uint64_t number, const absl::Status& read);

  std::function<void(Request)> pass_;
  std::function<void(const Request&, const absl::Status&)> refuse_;
  std::map<uint64_t, Request> held_;  // By the order of arrival.
  uint64_t last_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_AUTH_BARRIER_H_
