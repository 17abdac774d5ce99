// Chooses the snapshot and the entries to replay in modes raft and ordered.
//
// The commit index on disk lags, so a plan includes the entries after it, as does the backup of a
// node without a quorum.

#ifndef DISTDB_NODE_SALVAGE_LOG_PLAN_H_
#define DISTDB_NODE_SALVAGE_LOG_PLAN_H_

#include "absl/status/statusor.h"
#include "core/config.h"
#include "node/salvage/findings.h"
#include "node/salvage/replay.h"
#include "node/salvage/stopped_log.h"

namespace distdb {

// By the recovery of the mode. Requires a log without gaps.
absl::StatusOr<ReplayPlan> PlanIntactLog(const Config& config, StoppedLog& log,
                                         Findings& findings);

// Skips what is lost. It replaces a damaged snapshot with earlier records, if those are complete.
ReplayPlan PlanDamagedLog(const Config& config, StoppedLog& log,
                          Findings& findings);

}  // namespace distdb

#endif  // DISTDB_NODE_SALVAGE_LOG_PLAN_H_
