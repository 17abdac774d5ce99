// LogReserve: disk space that a log has allocated for later, so that no other program takes it.
// core/space/budget.h says how much that is, and which writes may use it.
//
//   DIR/log.reserve   a file that is only there for the room that it takes
//
// Nothing in it is read, so that it needs no sync, and what a crash leaves of
// it is taken over. Where the system cannot set room aside (File::Reserve), it
// is of no use, and does no harm.
//
// Not thread-safe.

#ifndef DISTDB_CORE_LOG_LOG_RESERVE_H_
#define DISTDB_CORE_LOG_LOG_RESERVE_H_

#include <cstdint>
#include <memory>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "core/log/directory.h"

namespace distdb {

inline constexpr char kReserveName[] = "log.reserve";

class LogReserve {
 public:
  // `directory` outlives it.
  LogReserve(Directory* directory, uint64_t segment_bytes)
      : directory_(directory), segment_bytes_(segment_bytes) {}

  // Takes over the file of an earlier life, if there is one.
  absl::Status Open();

  // Calls `write` until there is room for it, and gives a segment of the reserve back to the disk
  // each time that there is none. ResourceExhausted if that would leave less than `floor_bytes`.
  absl::Status MakeRoomFor(absl::FunctionRef<absl::Status()> write,
                           uint64_t floor_bytes = 0);
  // Resizes it, a segment at a time if the disk lacks room. False: it is smaller than that.
  bool Approach(uint64_t bytes);

  uint64_t bytes() const { return bytes_; }
  bool exists() const { return file_ != nullptr; }

 private:
  // ResourceExhausted when there is no room: then it is as it was.
  absl::Status Resize(uint64_t bytes);

  Directory* directory_;
  const uint64_t segment_bytes_;
  std::unique_ptr<File> file_;
  uint64_t bytes_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_LOG_RESERVE_H_
