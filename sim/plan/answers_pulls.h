// Whether who lacks something soon has it: not where its peers ignore most of
// its PULLs, as they may.

#ifndef DISTDB_SIM_PLAN_ANSWERS_PULLS_H_
#define DISTDB_SIM_PLAN_ANSWERS_PULLS_H_

#include <cstddef>
#include <cstdint>

#include "core/base/rare_event.h"
#include "sim/plan/changes.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

inline bool AnswersPulls(const Plan& plan) {
  constexpr uint32_t kSeldom = 150;
  return plan.rare_per_mille[static_cast<size_t>(RareEvent::kIgnorePull)] <=
         kSeldom;
}

// Nor where Raft's leader sends a new machine one entry for each round trip. A sole voter commits
// as fast as that, and later changes wait for that machine. Nor where each fetch of mode ordered
// is as slow.
inline bool CatchesUpSoon(const Plan& plan) {
  constexpr size_t kOneEntry = 100;
  const Config& config = plan.config;
  const bool crawls = config.mode == Mode::kOrdered
                          ? config.ordered.fetch_bytes <= kOneEntry
                          : config.mode == Mode::kRaft &&
                                config.window_bytes_max <= kOneEntry &&
                                HasChanges(plan);
  return AnswersPulls(plan) && !crawls;
}

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_ANSWERS_PULLS_H_
