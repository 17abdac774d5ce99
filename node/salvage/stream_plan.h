// Chooses the snapshots and the writes to replay in modes bracha and broadcast.
//
// There the latest timestamp wins, so whatever is intact can be merged in any order, without
// knowing the members. A write may be acknowledged before its delivery is durable, so a plan
// includes those that the node has only echoed.

#ifndef DISTDB_NODE_SALVAGE_STREAM_PLAN_H_
#define DISTDB_NODE_SALVAGE_STREAM_PLAN_H_

#include "core/config.h"
#include "node/salvage/findings.h"
#include "node/salvage/replay.h"
#include "node/salvage/stopped_log.h"

namespace distdb {

ReplayPlan PlanStreams(Mode mode, StoppedLog& log, Findings& findings);

}  // namespace distdb

#endif  // DISTDB_NODE_SALVAGE_STREAM_PLAN_H_
