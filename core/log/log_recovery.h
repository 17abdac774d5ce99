// From the files that a crash left behind to a log that can be continued.
//
//   DIR/log-0000000001 …   its segments
//   DIR/log.synced         its mark
//   DIR/log.new            a segment on its way; never read, and removed
//
// What no mark vouches for may be in the memory of the system alone: a sync
// that failed leaves it there, and it counts as written. So it is written again
// before it is vouched for, to a new file that takes the place of the old one;
// a crash in the midst of that leaves either. (Writing it over itself would not
// do: where room was only reserved, ext4 then does not note that it is in use.)
// On a disk without room for that file, the segment is made durable in place.
//
// core/log/README.md says what the bytes mean, and why each order of steps here
// leaves a valid log wherever a crash cuts it.

#ifndef DISTDB_CORE_LOG_LOG_RECOVERY_H_
#define DISTDB_CORE_LOG_LOG_RECOVERY_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/payload.h"
#include "core/log/directory.h"
#include "core/log/log_format.h"
#include "core/log/log_reader.h"
#include "core/log/sync_mark.h"

namespace distdb {

inline constexpr char kSegmentDraftName[] = "log.new";
inline constexpr char kSyncMarkName[] = "log.synced";

inline constexpr char kCorruptedLogRemedy[] =
    "first save what is intact with `distdb backup FILE --data_dir=DIR "
    "--skip_damaged`. Then, "
    "to recover from the other nodes, move the files log* out of data_dir, "
    "keep the rest, and start the node: it counts as faulty until it has "
    "caught up. Do not restore an older copy of the log";

// Adds that to the error of a read, if it shows corruption.
absl::Status WithRemedy(const absl::Status& status);

std::string SegmentName(uint64_t number);

// So large is the file of a segment whose header and frames take `used` bytes.
uint64_t SegmentFileBytes(uint64_t segment_bytes, uint64_t used);

struct RecoveredLog {
  LogContents contents;
  // Those that are kept only for their values, in order. `end` is an upper bound.
  std::vector<SyncedSegment> retired;
  // Of all other segments, in order; at least one.
  std::vector<SegmentHeader> segments;
  // Of the last one.
  std::unique_ptr<File> file;
  // Written and synced: all that was found is on disk.
  std::unique_ptr<File> mark_file;
  SyncMark mark;
  bool mark_lags = false;  // There was no room to write it.
};

// The first `size` bytes. Blocks that the disk cannot read become zeros, which no checksum accepts.
std::string ReadAroundErrors(const File& file, uint64_t size);

// The whole file of a segment, with its header corrected if one byte of that is corrupted.
absl::StatusOr<std::string> ReadSegmentFile(const File& file,
                                            const SegmentHeader& header);

// Advances `from` to `synced`, and makes that the log's durable mark.
absl::Status WriteMark(SyncMark from, uint64_t synced, RecoveredLog& log);

// A file that no mark counts in, if it is there. Where there is no room even to
// remove it, it stays, and a later start removes it.
absl::Status RemoveUnneeded(Directory& directory, const std::string& name);

// Reads the log, or creates one. A torn tail is cut, and what is left is
// synced: a process that was killed may not have come to that.
// FailedPrecondition for a log of another node or of another format; DataLoss
// for a damaged one; otherwise what the system said: ResourceExhausted where
// the end of the log is not on disk, and there is no room to write it again,
// the reserve's included. All name the file and the mend.
//
// With a `source`, payloads stay on disk until somebody looks at them
// (recovered_payloads.h). If the disk's `free_bytes` are less than the recent segments take, an
// unfinished snapshot is truncated too (unfinished_snapshot.h).
absl::StatusOr<RecoveredLog> RecoverLog(Directory& directory,
                                        const LogIdentity& identity,
                                        uint64_t segment_bytes,
                                        PayloadSource* source = nullptr,
                                        uint64_t free_bytes = UINT64_MAX);

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_LOG_RECOVERY_H_
