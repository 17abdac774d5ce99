// Run: one seed or one hand-written plan, from its plan to its verdict.

#ifndef DISTDB_SIM_RUN_RUN_H_
#define DISTDB_SIM_RUN_RUN_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/checkers/claims.h"
#include "sim/choice/choice.h"
#include "sim/observe/fault_counters.h"
#include "sim/observe/observer.h"
#include "sim/observe/verdict.h"
#include "sim/plan/plan.h"
#include "sim/plan/run_options.h"
#include "sim/run/seed_report.h"

namespace distdb::sim {

struct RunResult {
  Mode mode{};
  int nodes = 1;
  uint64_t events = 0;
  std::string hash;
  Time end;
  std::optional<Violation> violation;
  FaultCounters faults;
  // Writes after the healing that were refused for good, with a reason
  // (checkers/liveness.h).
  uint64_t excused = 0;
  // Whether a checker could not judge some reply; see Checker::GiveUp.
  bool gave_up = false;
  PropertySet checked = {};
  std::vector<bool> fired = {};         // See World::fired.
  std::optional<Outputs> outputs = {};  // Of a declared mode.
};

// "held" or "violated:Totality".
std::string ResultWord(const RunResult& run);

// Runs a plan; what it leaves open is asked of `driver`. `observers` see the
// run; none is owned. `record`, if given, becomes the tape of the run.
RunResult RunPlan(const Plan& plan, Driver* driver,
                  absl::Span<Observer* const> observers = {},
                  Tape* record = nullptr);

// The plan of a seed, and the run of it. Everything that `options` do not fix
// is drawn from the seed.
Plan PlanOfSeed(uint64_t seed, const RunOptions& options);
RunResult RunSeed(uint64_t seed, const RunOptions& options,
                  absl::Span<Observer* const> observers = {});

// The plan that any driver draws, and the run of it; `record`, if given,
// becomes the tape of both.
Plan PlanOfDriver(Driver* driver, const RunOptions& options);
RunResult RunDriver(Driver* driver, const RunOptions& options,
                    absl::Span<Observer* const> observers = {},
                    Tape* record = nullptr);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_RUN_RUN_H_
