// Shrinks a failing run by its tape. This works for every drawn run, also where
// no scenario reproduces it, but the result is harder to read.
//
// Decisions are made calm, first by kind and then in ever smaller ranges, as long
// as the same property breaks in no more events than at first. Deterministic.

#ifndef DISTDB_SIM_SHRINK_TAPE_SHRINKER_H_
#define DISTDB_SIM_SHRINK_TAPE_SHRINKER_H_

#include <cstddef>
#include <cstdint>
#include <functional>

#include "sim/choice/choice.h"
#include "sim/plan/run_options.h"
#include "sim/run/run.h"

namespace distdb::sim {

struct ShrunkTape {
  Tape tape;  // Without calm answers.
  RunResult run;
  size_t decisions_before = 0;
  uint64_t runs = 0;
  bool is_minimal = false;  // No single decision can go.
};

// A run of any simulator. `record`, if given, becomes its tape.
using DriverRunner = std::function<RunResult(Driver* driver, Tape* record)>;

// Requires that the run of `driver` fails.
// Ends once it has simulated `events_max` events, or `may_go_on` returns false.
ShrunkTape ShrinkTape(Driver* driver, const DriverRunner& simulate,
                      uint64_t events_max,
                      const std::function<bool(const ShrunkTape&)>& may_go_on);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_SHRINK_TAPE_SHRINKER_H_
