// DiskWatch: whether the disk of a node's log answers, and how much room it has left.
//
//   DiskWatch disk(loop, driver, narrator);
//   … once per turn, and again by NextDeadline(): disk.Turn();
//
// A disk may hang, as one does that is reached over a network: there is no error, and no
// answer. Then each write at this node times out. The disk counts as one that hangs when a
// sync has taken kPatience, or a small read, which is tried every kInterval.
//
// It counts as nearly full when its budget (core/space/budget.h) admits no more data.
//
// The node's log tells when each of these begins and ends.
//
// Not thread-safe.
//
// On a frozen file system the event loop still answers health checks and serializable reads. It
// blocks only to save a reconfiguration or a recording, or while the node founds or recovers.

#ifndef DISTDB_NODE_RUN_DISK_WATCH_H_
#define DISTDB_NODE_RUN_DISK_WATCH_H_

#include <string>

#include "core/base/types.h"
#include "net/event_loop.h"
#include "node/logging/narrator.h"
#include "node/run/driver.h"
#include "node/wal/sync_thread.h"

namespace distdb {

class DiskWatch {
 public:
  // No healthy disk takes so long, and writes time out before that.
  static constexpr Duration kPatience = 2 * kSecond;
  static constexpr Duration kInterval = 5 * kSecond;
  // Whether it still hangs is looked at again after so long. For where this process itself
  // stood still, as in a virtual machine that was moved, the answer is there already.
  static constexpr Duration kSecondLook = 500 * kMillisecond;

  // All of them outlive it.
  DiskWatch(EventLoop* loop, Driver* driver, Narrator* narrator);

  void Turn();
  Time NextDeadline() const;

  bool hangs() const { return hangs_; }
  // For so long that clients with deadlines of their own should go elsewhere, too.
  bool is_lost() const {
    return hangs_ && loop_.now() >= late_since_ + 5 * kSecond;
  }
  bool is_nearly_full() const { return is_nearly_full_; }
  // As in "at least 70 MiB more".
  std::string DescribeMissingBytes() const;

 private:
  // The oldest question that the disk has not answered; kNever: there is none.
  Time AskedSince() const;
  void Look();
  void FollowBudget();

  EventLoop& loop_;
  Driver& driver_;
  Narrator& narrator_;
  bool hangs_ = false;
  Time late_since_ = kNever;  // Since when its answer is known to be overdue.
  bool is_nearly_full_ = false;
  Time look_at_;  // When to look next; kNever while it looks.
  Time looks_since_ = kNever;
  SyncThread thread_;  // After what it uses.
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_DISK_WATCH_H_
