// LogCare: has the log of a running node checked all the time, says what is
// damaged, and has the node do without it.
//
//   LogCare care(interval, loop, driver, narrator);
//   … once per turn, before the driver's FinishTurn: care.Turn();
//     and again by NextDeadline()
//
// A damaged segment can go when a new snapshot is complete. Where it cannot,
// because another node lacks something in it, another snapshot is tried after
// one pass, two, four and so on, at most kPassesMax; after one when a peer comes
// up. Snapshots in the normal course let it go, too.
//
// Not thread-safe.

#ifndef DISTDB_NODE_RUN_LOG_CARE_H_
#define DISTDB_NODE_RUN_LOG_CARE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "node/logging/narrator.h"
#include "node/run/driver.h"
#include "node/wal/log_check.h"
#include "node/wal/sync_thread.h"

namespace distdb {

class LogCare {
 public:
  static constexpr uint32_t kPassesMax = 64;

  // The others outlive it. See LogCheck for the interval.
  LogCare(Duration interval, EventLoop* loop, Driver* driver,
          Narrator* narrator);

  void Turn();
  Time NextDeadline() const { return check_.due(); }
  // It may get what it lacks.
  void OnPeerUp();

  // So many files of the log are damaged.
  size_t damaged() const { return damaged_.size(); }

 private:
  struct Damage {
    std::string path;
    bool stays = false;   // That was said.
    uint32_t passes = 1;  // From one snapshot for it to the next,
    uint32_t left = 1;    // and those that are left of them.
  };

  void OnRead(const absl::Status& status);
  void OnDamaged(const LogCheck::Finding& finding);
  // Drops what is mended, and says what is not yet.
  void Review();

  EventLoop& loop_;
  Driver& driver_;
  Narrator& narrator_;
  std::map<uint64_t, Damage> damaged_;  // By number of the segment.
  LogCheck check_;
  bool is_blind_told_ = false;  // That it may not see the disk itself.
  SyncThread thread_;           // After what it uses.
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_LOG_CARE_H_
