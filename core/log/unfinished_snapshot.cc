#include "core/log/unfinished_snapshot.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/log/log_format.h"
#include "core/log/log_reader.h"
#include "core/log/log_reserve.h"
#include "core/log/sync_mark.h"
#include "core/protocol/record.h"

namespace distdb {
namespace {

// The log's new end.
struct Cut {
  size_t segments = 0;
  uint64_t position = 0;
};

std::optional<LogContents> ReadAlone(const Directory& directory,
                                     const RecoveredLog& log, size_t index) {
  const auto file = directory.Open(SegmentName(log.segments[index].number));
  if (!file.ok()) return std::nullopt;
  const std::string bytes =
      ReadSegmentFile(**file, log.segments[index]).value_or("");
  const bool is_last = index + 1 == log.segments.size();
  LogContents contents;
  if (!ReadSegment(bytes, is_last ? nullptr : &log.segments[index + 1],
                   log.mark.synced, contents)
           .ok())
    return std::nullopt;
  return contents;
}

// Copies of values among those entries go too, since no complete snapshot names them.
std::optional<Cut> FindCut(const Directory& directory,
                           const RecoveredLog& log) {
  bool has_entries = false;
  for (size_t index = log.segments.size(); index-- > 0;) {
    const std::optional<LogContents> read = ReadAlone(directory, log, index);
    if (!read.has_value()) break;
    size_t kept = read->records.size();
    while (kept > 0 &&
           read->records[kept - 1].kind == RecordKind::kSnapshotEntries)
      --kept;
    has_entries |= kept < read->records.size();
    if (kept == 0) continue;
    if (!has_entries) break;
    // The segment's header vouches for its first write.
    return Cut{index + 1,
               std::max(read->positions[kept - 1] + read->sizes[kept - 1],
                        log.segments[index].synced)};
  }
  return std::nullopt;
}

// In both slots, since either counts if the other is corrupted.
absl::Status LowerMark(uint64_t position, RecoveredLog& log) {
  SyncMark lower = log.mark;
  lower.synced = std::min(lower.synced, position);
  const absl::Status status = WriteMark(lower, lower.synced, log);
  return status.ok() ? WriteMark(log.mark, lower.synced, log) : status;
}

// The segment keeps its space, for the next records.
absl::Status TruncateLast(Directory& directory, uint64_t segment_bytes,
                          const SegmentHeader& header, uint64_t position) {
  const auto file = directory.Open(SegmentName(header.number));
  if (!file.ok()) return file.status();
  const uint64_t used = kSegmentHeaderBytes + position - header.begin;
  const absl::Status status = (*file)->Truncate(used);
  return status.ok() ? (*file)->Reserve(SegmentFileBytes(segment_bytes, used))
                     : status;
}

}  // namespace

absl::Status DropUnfinishedSnapshot(Directory& directory,
                                    uint64_t segment_bytes, RecoveredLog& log) {
  const std::optional<Cut> cut =
      log.mark_lags ? std::nullopt : FindCut(directory, log);
  if (!cut.has_value()) return absl::OkStatus();
  // Until the mark covers the last segment again, every start syncs it and the directory.
  absl::Status status = LowerMark(log.segments[cut->segments - 1].begin, log);
  log.mark_lags = absl::IsResourceExhausted(status);
  LogReserve reserve(&directory, segment_bytes);
  if (status.ok()) status = reserve.Open();
  // One at a time from the end, or a power failure could leave a gap.
  while (status.ok() && log.segments.size() > cut->segments) {
    status = directory.Sync();
    if (status.ok())
      status = directory.Remove(SegmentName(log.segments.back().number));
    if (!status.ok()) break;
    log.segments.pop_back();
    reserve.Approach(reserve.bytes() + segment_bytes);
  }
  if (status.ok()) status = directory.Sync();
  if (status.ok()) {
    status = TruncateLast(directory, segment_bytes, log.segments.back(),
                          cut->position);
  }
  return absl::IsResourceExhausted(status) ? absl::OkStatus() : status;
}

}  // namespace distdb
