// How long things take at most in a run, once its faults have healed.

#ifndef DISTDB_SIM_PLAN_LATENCY_H_
#define DISTDB_SIM_PLAN_LATENCY_H_

#include "core/base/types.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

// A write that nobody holds up: three messages and four fsyncs.
Duration WriteLatency(const Plan& plan);

// What nodes measure as a round trip and an fsync, also before the healing.
Duration UsualLatency(const Plan& plan);

// A probe (world/probes.h), although faulty nodes may lead. `timeout_now` is the longest timeout to
// which a correct node has backed off as it begins.
Duration ProbeBound(const Plan& plan, Duration timeout_now, bool is_expiry);

// The most that any probe may take, whatever the timeouts.
Duration ProgressBound(const Plan& plan);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_LATENCY_H_
