// LogCommitter: makes every change to the files of an open SegmentedLog. Any of its calls may wait
// for the disk, so the node makes them on another thread, one at a time.
//
// Not thread-safe. Others may read the last segment's file meanwhile.

#ifndef DISTDB_CORE_LOG_LOG_COMMITTER_H_
#define DISTDB_CORE_LOG_LOG_COMMITTER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/log/directory.h"
#include "core/log/log_format.h"
#include "core/log/log_reserve.h"
#include "core/log/sync_mark.h"

namespace distdb {

struct RecoveredLog;

// What a write must leave of the disk.
struct LogRoom {
  uint64_t reserve_bytes = 0;  // The reserve's whole size.
  uint64_t floor_bytes = 0;    // A new segment leaves at least so much of it,
  bool give_up = false;        // unless it is for a snapshot that frees space.
};

class LogCommitter {
 public:
  struct Frames {
    std::string bytes;
    uint64_t offset = 0;  // What the last segment's file holds already.
    std::optional<SegmentHeader> header;  // Set if they begin another segment.
    bool trims = false;  // Then the last one gives back its unused end.
    LogRoom room;
  };
  struct Space {
    uint64_t free_bytes = 0;  // UINT64_MAX: the system does not say.
    uint64_t reserve_bytes = 0;
    uint64_t file_bytes = 0;  // Allocated for the last segment.
  };

  // `directory` outlives it. It takes the open files of `recovered`.
  LogCommitter(Directory* directory, RecoveredLog& recovered,
               uint64_t segment_bytes);
  absl::Status Open();

  // ResourceExhausted: the files are as before.
  absl::Status Append(const Frames& frames);
  // Makes the last segment durable. A new one gets that name, unless it is empty.
  absl::Status SyncSegment(const std::string& name);

  // These two are OK, too, where there is no room for the mark: then it lags. One that `makes_room`
  // lets segments go, and may use up the reserve.
  absl::Status SetMark(uint64_t first, uint64_t synced, bool has_values,
                       bool makes_room = false);
  absl::Status SyncMark();

  // Resizes the reserve as far as the disk has room, and measures what is free. A log gets no
  // reserve before its second segment.
  void KeepReserve(uint64_t bytes);

  const std::shared_ptr<File>& file() const { return file_; }
  const SyncMarkWriter& mark() const { return mark_; }
  bool mark_lags() const { return mark_lags_; }
  Space space() const { return {free_bytes_, reserve_.bytes(), file_bytes_}; }

 private:
  absl::Status WriteToLast(const Frames& frames);
  // Writes zeros behind what stands up to `used`, for the next small writes.
  absl::Status FillAhead(uint64_t used);
  absl::Status BeginSegment(const Frames& frames);

  Directory& directory_;
  const uint64_t segment_bytes_;
  LogReserve reserve_;
  uint64_t wanted_reserve_bytes_ = 0;  // At the last KeepReserve.
  uint64_t free_bytes_ = 0;
  std::shared_ptr<File> file_;  // Of the last segment.
  uint64_t file_bytes_;
  uint64_t filled_ = 0;  // Up to here it has been written, not only reserved.
  std::unique_ptr<File> mark_file_;
  SyncMarkWriter mark_;
  bool mark_lags_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_LOG_COMMITTER_H_
