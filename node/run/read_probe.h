// ReadProbe: whether this node serves, as shown by a linearizable read every few seconds.
//
// Links, a leader and a disk do not prove that: a follower may be unable to get an entry that it
// lacks. So a node is ready only from its first such read until one fails.

#ifndef DISTDB_NODE_RUN_READ_PROBE_H_
#define DISTDB_NODE_RUN_READ_PROBE_H_

#include "absl/status/status.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "node/api/user_source.h"

namespace distdb {

class ReadProbe {
 public:
  static constexpr Duration kInterval = 2 * kSecond;
  static constexpr Duration kRetryInterval = 50 * kMillisecond;
  static constexpr Duration kTimeout = 5 * kSecond;

  // Both outlive it, and call nothing back once it is gone.
  ReadProbe(EventLoop* loop, UserSource* reader)
      : loop_(*loop), reader_(*reader) {
    Read();
  }
  ~ReadProbe() { loop_.Cancel(timer_); }
  ReadProbe(const ReadProbe&) = delete;
  ReadProbe& operator=(const ReadProbe&) = delete;

  bool serves() const { return serves_; }

 private:
  void Read() {
    reader_.CatchUp(kTimeout, [this](const absl::Status& status) {
      serves_ = status.ok();
      timer_ =
          loop_.AddTimer(loop_.now() + (serves_ ? kInterval : kRetryInterval),
                         [this] { Read(); });
    });
  }

  EventLoop& loop_;
  UserSource& reader_;
  TimerId timer_;
  bool serves_ = false;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_READ_PROBE_H_
