// Frees the space of a snapshot that a restart has interrupted.
//
// Only a complete snapshot frees log. On a full disk it is written into the reserve, which holds
// just one. So a start truncates the store's entries that end the log, and returns their space to
// the reserve. Without an end mark they mean nothing, and no message has depended on them.

#ifndef DISTDB_CORE_LOG_UNFINISHED_SNAPSHOT_H_
#define DISTDB_CORE_LOG_UNFINISHED_SNAPSHOT_H_

#include <cstdint>

#include "absl/status/status.h"
#include "core/log/directory.h"
#include "core/log/log_recovery.h"

namespace distdb {

// Requires that `log` has its mark and its segment headers, but no contents yet. Every step leaves
// a valid log, whose last segment the caller must then make durable. It changes nothing if the
// log's end is corrupted, or if the mark cannot be written.
absl::Status DropUnfinishedSnapshot(Directory& directory,
                                    uint64_t segment_bytes, RecoveredLog& log);

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_UNFINISHED_SNAPSHOT_H_
