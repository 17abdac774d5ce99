// Trial: whether a scenario still shows what is to be shown.
//
// It does if its run breaks the property first of all; and, where the failure
// at hand is the fault of a planted bug or of unsafe quorums, if the same run
// without that holds everything.
//
// A liveness violation does not count if an fsync after the healing takes longer than any did at
// first. One that was recorded to end at a fixed time would otherwise become the cause.
//
// In a declared mode, the run must stay within the declaration, and a crash must keep its cause.
//
// Any change to a scenario with random faults shifts all of them. So a trial may
// also try other seeds for it, and accepts no run that is much longer.

#ifndef DISTDB_SIM_SHRINK_TRIAL_H_
#define DISTDB_SIM_SHRINK_TRIAL_H_

#include <bitset>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "core/base/types.h"
#include "sim/observe/verdict.h"
#include "sim/run/run.h"
#include "sim/scenario/scenario.h"

namespace distdb::sim {

class Trial {
 public:
  // `may_go_on` is asked before each run; once it says no, nothing shows
  // anything any more.
  Trial(Property property, uint64_t runs_max, std::function<bool()> may_go_on);

  // Whether the scenario breaks the property. If it blames a planted bug or
  // unsafe quorums, looks whether it holds without, and from now on demands
  // that if it does; and demands that no more nodes fail than the cluster
  // survives, unless more of them do here.
  bool Begin(const Scenario& scenario);

  // Whether this one shows the same, if need be with another seed, which it then
  // has. After Begin.
  bool Shows(Scenario& scenario);

  // From now on each scenario with a seed is also tried with so many others.
  void TryOtherSeeds(uint64_t count) { other_seeds_ = count; }
  // The trial is exhausted after so many more simulated events.
  void LimitEvents(uint64_t events);

  bool is_exhausted() const { return exhausted_; }
  uint64_t runs() const { return runs_; }
  Property property() const { return property_; }

 private:
  bool ShowsWithItsSeed(const Scenario& scenario);
  // These end the run after `events_max`.
  bool Breaks(const Scenario& scenario, uint64_t events_max, RunResult& result);
  bool HoldsWithoutBlame(Scenario scenario, uint64_t events_max);
  bool Run(const Scenario& scenario, uint64_t events_max, RunResult& result);

  const Property property_;
  const uint64_t runs_max_;
  const std::function<bool()> may_go_on_;
  uint64_t runs_ = 0;
  uint64_t events_left_ = UINT64_MAX;
  uint64_t shown_events_ = 0;  // Of the last run that showed it.
  Duration late_fsync_ = 0;  // The longest after the healing, in the last run.
  std::optional<Duration> late_fsync_max_;
  uint64_t other_seeds_ = 0;
  uint64_t last_seed_ = 0;
  bool exhausted_ = false;
  // Whether the planted bug, or the unsafe quorums, are what is to blame.
  bool has_control_ = false;
  bool keeps_budget_ = false;
  // Of Tolerance::Kept: in the last run, and in the first.
  std::bitset<3> last_kept_;
  std::bitset<3> must_keep_;
  std::optional<std::string> cause_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_SHRINK_TRIAL_H_
