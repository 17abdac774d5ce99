// Reading a log back, segment by segment, and telling a torn tail, which a
// crash explains, from damage, which it does not.
//
//   LogContents log;
//   for each segment, in order:
//     absl::Status status = ReadSegment(bytes, next, synced, log);
//     if (!status.ok()) …                 // damaged: refuse to start
//   … log.records; cut the last segment's file at log.FileBytes()
//
// What a crash can leave behind is a *torn tail*: of the bytes that were not
// yet synced, any sectors may be there and any may be missing. Reading stops at
// the first frame that does not hold, and the driver cuts the log there. But
// bytes that had been synced and do not read back are *damage*: to cut them
// would break promises that this node has made, so damage is an error. Only a
// record of copied or fetched values promises nothing, and is skipped.
//
// A frame that does not hold is damaged if anything says that the log had been
// synced beyond its beginning: the header of its segment or of a later one, the
// header of any later frame, or the mark (sync_mark.h); else it begins the torn
// tail. A seal binds a header to its position and its log, so headers are found
// again behind damage of any kind, in one pass over the bytes; and frames left
// over from an earlier life of the file, or copied into a client's value, are
// no frames where they stand.
//
// A member of the cluster that guesses a position can put a sealed header into
// a payload; it is looked at only where a crash tore off the header of the very
// frame that holds it, and then this node refuses to start, and forgets
// nothing.

#ifndef DISTDB_CORE_LOG_LOG_READER_H_
#define DISTDB_CORE_LOG_LOG_READER_H_

#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/log/log_format.h"
#include "core/protocol/record.h"

namespace distdb {

// What has been read so far.
struct LogContents {
  // If set, large payloads stay on disk, and are read from there.
  PayloadSource* source = nullptr;
  // Of the last segment; number 0 before the first.
  SegmentHeader segment{.number = 0};
  // With tokens 1, 2, 3, … in order.
  std::vector<Record> records;
  // Of each record's frame.
  std::vector<uint64_t> positions;
  std::vector<uint32_t> sizes;
  // The records that were INDEX records. They lack their values, which SegmentedLog::Load gives.
  std::vector<Token> indexes;
  // By where segments begin, as far as the caller lists them: the last of those records that
  // names a value there.
  std::map<uint64_t, Token> named_by;
  // Behind the last frame that holds, and that frame's seal.
  uint64_t end = 0;
  uint32_t chain = 0;
  // How many bytes of a torn tail stand there, zeros at its end left out.
  uint64_t torn_bytes = 0;

  // What is valid of the last segment's file.
  uint64_t FileBytes() const {
    return kSegmentHeaderBytes + (end - segment.begin);
  }
};

// Appends the next segment to `log`, the first being the oldest that is there.
// `next` is the header of the one after it, null for the last one; `synced`,
// the position up to which the mark says that the log was on disk.
// DataLoss, naming the byte of the file and what is wrong, where bytes that had
// been synced do not read back, or the segment does not follow the one before;
// InvalidArgument for bytes that are no log of this format.
absl::Status ReadSegment(absl::string_view bytes, const SegmentHeader* next,
                         uint64_t synced, LogContents& log);

// A segment, as far as it is complete and on disk.
struct SyncedSegment {
  SegmentHeader header;
  uint64_t end = 0;  // The position behind its last frame.
  // Frames from this position on are of no use, and `end` may lie beyond the last one.
  uint64_t needed = UINT64_MAX;

  // So much of its file that is.
  uint64_t FileBytes() const {
    return kSegmentHeaderBytes + (end - header.begin);
  }
};

// Checks a segment that is in use, by the same rules but a piece at a time, and
// keeps none of its records. All of it had been synced, so what does not hold is
// damaged.
//
//   SegmentCheck check(segment);
//   while (!check.is_done()) {
//     … read wanted() bytes or more of the file, from offset() on
//     absl::Status status = check.Take(bytes);
//   }
class SegmentCheck {
 public:
  explicit SegmentCheck(const SyncedSegment& segment);

  bool is_done() const {
    return offset_ == segment_.FileBytes() ||
           (offset_ > 0 && position() >= segment_.needed);
  }
  uint64_t offset() const { return offset_; }
  // Never more than is left.
  uint64_t wanted() const;
  // Fewer bytes than wanted: the file ends there. What it leaves of them it
  // wants again. DataLoss as from ReadSegment, and for a header that is another
  // one than was written; InvalidArgument for bytes that are none.
  absl::Status Take(absl::string_view bytes);

 private:
  uint64_t position() const {
    return segment_.header.begin + (offset_ - kSegmentHeaderBytes);
  }

  SyncedSegment segment_;
  uint32_t log_crc_;
  uint32_t chain_;
  uint64_t offset_ = 0;
  uint64_t frame_bytes_ = 0;  // Of the next frame, where that is known.
};

// Reads one frame back: `frame` is all its bytes, `position` its place in the
// log of `identity`. DataLoss where they are not what was written.
absl::StatusOr<Record> DecodeFrame(const LogIdentity& identity,
                                   absl::string_view frame, uint64_t position,
                                   Token token);

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_LOG_READER_H_
