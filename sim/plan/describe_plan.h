// DescribePlan: a drawn configuration, for a person who replays a seed.

#ifndef DISTDB_SIM_PLAN_DESCRIBE_PLAN_H_
#define DISTDB_SIM_PLAN_DESCRIBE_PLAN_H_

#include <string>

#include "sim/observe/fault_counters.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

// Each of these returns lines like `name: values`, which end with a newline.
// The cluster, and its faulty nodes.
std::string SummarizeCluster(const Plan& plan);
// The faults that have struck in a run, with their counts.
std::string SummarizeFaults(const Plan& plan, const FaultCounters& faults);
// All settings of the plan's mode.
std::string DescribePlan(const Plan& plan);

// "1.5ms", "20us": the shortest exact form.
std::string DescribeTime(Duration time);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_DESCRIBE_PLAN_H_
