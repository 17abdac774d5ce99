// LogCheck: reads the log of a running node again and again, and verifies it as
// a start would (core/log/log_reader.h), so that damage is found while there is
// a mend.
//
//   if (now >= check.due()) {
//     check.Begin(now);
//     … absl::Status status = check.Read(), on another thread
//     const std::optional<LogCheck::Finding> finding = check.End(now, status);
//   }
//
// It reads what is complete and on disk, a piece at a time and at a steady rate,
// so that a pass over all of it takes `interval`. It takes longer where it would
// else use more than a hundredth of a processor or a fifth of the disk's time.
//
// The mark is not looked at: a node writes it again with each commit.
//
// Not thread-safe; between Begin and End only Read is called.

#ifndef DISTDB_NODE_WAL_LOG_CHECK_H_
#define DISTDB_NODE_WAL_LOG_CHECK_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/log/log_reader.h"
#include "core/log/segmented_log.h"

namespace distdb {

class LogCheck {
 public:
  // What became of a segment.
  struct Finding {
    uint64_t segment = 0;
    std::string path;
    absl::Status status;  // OK: it is whole. Else it says what is damaged.
  };

  // `log` outlives it. The first pass begins an `interval` after `now`: a start
  // has read all of the log but for the segments that only hold values.
  LogCheck(const SegmentedLog* log, Duration interval, Time now);

  // When to Begin; kNever until End.
  Time due() const { return due_; }
  void Begin(Time now);
  absl::Status Read();
  // False: the file system does not let it read past the memory of the system, where what
  // is damaged on the disk may still be whole. As of the last Read.
  bool sees_disk() const { return sees_disk_; }
  // With what Read returned. Not set: the segment goes on, is no longer needed,
  // or could not be opened, which says nothing about it.
  std::optional<Finding> End(Time now, const absl::Status& status);

 private:
  const SegmentedLog& log_;
  const Duration interval_;
  Time due_;
  // The segment that is being read; not set: the next one is to come.
  std::optional<SyncedSegment> segment_;
  std::optional<SegmentCheck> check_;
  std::string path_;
  uint64_t next_ = 0;  // The number of the segment that comes then, or more.
  Time began_;
  uint64_t left_ = 0;            // Of the segment, when that piece began.
  Duration processor_time_ = 0;  // That Read has taken.
  bool sees_disk_ = true;
};

}  // namespace distdb

#endif  // DISTDB_NODE_WAL_LOG_CHECK_H_
