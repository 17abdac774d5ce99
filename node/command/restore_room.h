// Whether a backup fits into a cluster, by what a node's `distdb status` says.

#ifndef DISTDB_NODE_COMMAND_RESTORE_ROOM_H_
#define DISTDB_NODE_COMMAND_RESTORE_ROOM_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "node/backup/report.h"
#include "node/backup/source.h"
#include "node/command/restore.h"

namespace distdb {

// Both refuse what cannot fit, with InvalidArgument, and warn of what may not. A limit that the
// status does not name is not checked.
absl::Status CheckMemoryAndDisk(const Demands& demands,
                                absl::string_view status,
                                const ReportLine& warn);
// With several grants it reads `backup` to its end, and rewinds it.
absl::Status CheckQuotas(BackupSource& backup, const Demands& demands,
                         absl::string_view status, const ReportLine& warn);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_RESTORE_ROOM_H_
