// AuthBarrier: holds writes whose accounts the log cannot check, until this node can.
//
// A front end checks a request against the users that this node has applied. The node may lag, as
// after a pause or a partition, and so have missed `auth enable` or a revocation. The write
// therefore waits for a linearizable read that begins after its arrival. So does any write at a
// node with an old entry format, which may have missed `distdb upgrade`.
//
// Invariant: writes whose reads succeed leave in the order of their arrival.

#ifndef DISTDB_NODE_RUN_AUTH_BARRIER_H_
#define DISTDB_NODE_RUN_AUTH_BARRIER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/event.h"
#include "node/api/user_source.h"

namespace distdb {

class AuthBarrier {
 public:
  // `release` gets each write once, with the outcome of its read.
  explicit AuthBarrier(
      std::function<void(Request, const absl::Status&)> release)
      : release_(std::move(release)) {}

  bool HoldsAnyOf(ClientId client) const { return counts_.contains(client); }
  void Hold(Request write, UserSource& users);

 private:
  void Release(uint64_t number, const absl::Status& read);

  std::function<void(Request, const absl::Status&)> release_;
  std::map<uint64_t, Request> held_;   // By the order of arrival.
  std::map<ClientId, size_t> counts_;  // Of held_.
  uint64_t last_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_AUTH_BARRIER_H_
