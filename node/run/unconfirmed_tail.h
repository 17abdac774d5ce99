// UnconfirmedTail: the entries at the end of the log that a node without a quorum cannot apply,
// although some may have been acknowledged.
//
// A backup includes them. So if they change the users, clients are judged by the new ones, and get
// no stale read or new watch, whose data is older than those users.

#ifndef DISTDB_NODE_RUN_UNCONFIRMED_TAIL_H_
#define DISTDB_NODE_RUN_UNCONFIRMED_TAIL_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/replica/log_tail.h"
#include "core/store/auth_table.h"
#include "node/run/local_replica.h"
#include "node/run/peers.h"

namespace distdb {

class UnconfirmedTail {
 public:
  // Both outlive this object.
  UnconfirmedTail(const LocalReplica& local, const Peers& peers)
      : local_(local), peers_(peers) {}

  // The number of writes in it, or 0 if there is a quorum.
  size_t CountEntries() const;
  // Null unless it changes them.
  const AuthTable* users() const { return users_ ? &*users_ : nullptr; }

  void NoteLogRead();
  // An entry was applied, or a quorum has confirmed a request.
  void NoteProgress();
  // Follows the log and the quorum. Returns whether users() has changed. It runs in every
  // iteration of the event loop, so it must be cheap while nothing changes.
  bool Update();

 private:
  const LocalReplica& local_;
  const Peers& peers_;
  // The node started with unapplied entries, and has made no progress since.
  // Peers that are up need not be a quorum: they may have lost their disks.
  bool is_recovered_ = false;
  mutable UnappliedCounter counter_;
  // The counter's changes as of users_, unless that is out of date. 0 for an empty tail.
  std::optional<uint64_t> changes_;
  std::optional<AuthTable> users_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_UNCONFIRMED_TAIL_H_
