// DiskWatch: whether the disk of a node's log answers, and how much room it has left.
//
//   DiskWatch disk(loop, driver, narrator);
//   … once per turn, and again by NextDeadline(): disk.Turn();
//
// A disk may hang, as one does that is reached over a network: there is no error, and no
// answer. Then each write at this node times out. The disk counts as one that hangs when a
// sync has taken kPatience, or a small read, which is tried every kInterval.
//
// It counts as nearly full when it has less room than the next snapshot may take, and the
// log until then. Only a snapshot lets old log go. Where the log holds the store's values, it
// also needs room for deletes and for cleaning.
//
// The node's log tells when each of these begins and ends.
//
// Not thread-safe.

#ifndef DISTDB_NODE_RUN_DISK_WATCH_H_
#define DISTDB_NODE_RUN_DISK_WATCH_H_

#include <cstdint>
#include <optional>

#include "core/types.h"
#include "net/event_loop.h"
#include "node/log/sync_thread.h"
#include "node/run/driver.h"
#include "node/tell/narrator.h"

namespace distdb {

// Of the file system that holds `path`, if it tells.
std::optional<uint64_t> FreeBytes(const std::string& path);

class DiskWatch {
 public:
  // No healthy disk takes so long, and writes time out before that.
  static constexpr Duration kPatience = 2 * kSecond;
  static constexpr Duration kInterval = 5 * kSecond;
  // Whether it still hangs is looked at again after so long. For where this process itself
  // stood still, as in a virtual machine that was moved, the answer is there already.
  static constexpr Duration kSecondLook = 500 * kMillisecond;

  // All of them outlive it.
  DiskWatch(EventLoop* loop, const Driver* driver, Narrator* narrator);

  void Turn();
  Time NextDeadline() const;

  bool hangs() const { return hangs_; }
  // For so long that clients with deadlines of their own should go elsewhere, too.
  bool is_lost() const {
    return hangs_ && loop_.now() >= late_since_ + 5 * kSecond;
  }
  bool is_nearly_full() const {
    return is_nearly_full_ || driver_.log().is_on_reserve();
  }
  // It has less than twice the margin left.
  bool is_filling() const { return is_filling_ || is_nearly_full(); }
  bool holds_values() const { return driver_.log().HasManyValues(); }
  // Whether writes that add data must be refused, so that deletes still fit.
  bool is_short() const {
    return (is_nearly_full_ && holds_values()) || driver_.log().is_on_reserve();
  }
  // Not set: not known yet, or the system does not say.
  std::optional<uint64_t> free_bytes() const { return free_bytes_; }
  // How often that has been measured.
  uint64_t measurements() const { return measurements_; }

 private:
  // The oldest question that the disk has not answered; kNever: there is none.
  Time AskedSince() const;
  void Look();
  void OnLooked();

  EventLoop& loop_;
  const Driver& driver_;
  Narrator& narrator_;
  bool hangs_ = false;
  Time late_since_ = kNever;  // Since when its answer is known to be overdue.
  bool is_nearly_full_ = false;
  bool is_filling_ = false;
  std::optional<uint64_t> free_bytes_;
  uint64_t measurements_ = 0;
  Time look_at_;  // When to look next; kNever while it looks.
  Time looks_since_ = kNever;
  uint64_t looked_at_position_ = 0;  // Of the log.
  std::optional<uint64_t> found_;    // Of the thread, until it is done.
  SyncThread thread_;                // After what it uses.
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_DISK_WATCH_H_
