// Shrink: from a scenario with thousands of happenings that breaks a property
// to one that a person can read and that still breaks it.
//
// Rounds of delta debugging take away nodes, operations, faults, lies, rules
// for messages, disks and channels, and what makes nodes unlike each other,
// until no single one can go any more; then times, values and rules are made
// simple where that changes nothing. Deterministic.

#ifndef DISTDB_SIM_SHRINK_SHRINK_H_
#define DISTDB_SIM_SHRINK_SHRINK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "sim/observe/verdict.h"
#include "sim/plan/run_options.h"
#include "sim/run/run.h"
#include "sim/scenario/scenario.h"
#include "sim/shrink/trial.h"

namespace distdb::sim {

// What is known of a run that failed.
struct Failure {
  Scenario scenario;
  RunResult run;
};

// The scenario that takes the same steps as this seed's run. It leaves the fates of
// messages, fsyncs and the like to the same seed. Requires the default schedule.
Scenario ScenarioOfSeed(uint64_t seed, const RunOptions& options);

// Runs what `driver` draws, and lists all that happened in a scenario without chance
// (scenario_recorder.h). The mutant of `options` must be planted. Nothing if it holds.
std::optional<Failure> WriteDown(Driver* driver, const RunOptions& options);
// The same for a scenario with a seed.
std::optional<Failure> WriteDown(const Scenario& scenario);

// As the first of these, but for a seed it gives ScenarioOfSeed.
std::optional<Failure> FindFailure(Driver* driver, const RunOptions& options);

// Makes `scenario` as small as it gets with what `trial` has been begun with.
// `tell`: called after each part of a round with what that was and how many
// decisive events are left.
void Shrink(Scenario& scenario, Trial& trial,
            const std::function<void(const std::string&, size_t)>& tell);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_SHRINK_SHRINK_H_
