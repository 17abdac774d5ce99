// Whether a backup fits into a cluster, by what a node's `distdb status` says.

#ifndef DISTDB_NODE_COMMAND_RESTORE_ROOM_H_
#define DISTDB_NODE_COMMAND_RESTORE_ROOM_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "node/backup/report.h"
#include "node/backup/source.h"
#include "node/command/restore.h"

namespace distdb {

// Both refuse what cannot fit, and warn of what may not. A limit that the status does not name is
// not checked. What probably exceeds the memory is refused unless `may_exceed`.
absl::Status CheckMemoryAndDisk(const Demands& demands,
                                absl::string_view status, bool may_exceed,
                                const ReportLine& warn);
// Also refuses what the node's grant does not cover. With grants it may read `backup` to its
// end, and rewind it.
absl::Status CheckQuotas(BackupSource& backup, const Demands& demands,
                         absl::string_view status, const ReportLine& warn);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_RESTORE_ROOM_H_
