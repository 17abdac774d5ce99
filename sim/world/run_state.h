// RunState: what the parts of a world share: the plan, who decides, who watches,
// what is to come, and what was counted.
//
// The world owns it. Each part is given a pointer to it, which outlives the
// part, and keeps to itself what is its own.

#ifndef DISTDB_SIM_WORLD_RUN_STATE_H_
#define DISTDB_SIM_WORLD_RUN_STATE_H_

#include <cstdint>

#include "core/base/digest.h"
#include "core/base/types.h"
#include "sim/adversary/signatures.h"
#include "sim/choice/choice.h"
#include "sim/choice/fingerprint_table.h"
#include "sim/mutants/knobs.h"
#include "sim/observe/digest_names.h"
#include "sim/observe/fault_counters.h"
#include "sim/observe/verdict.h"
#include "sim/plan/plan.h"
#include "sim/world/agenda.h"
#include "sim/world/audience.h"
#include "sim/world/stand_in_digester.h"

namespace distdb::sim {

struct RunState {
  // `chooser` and `verdict` are not owned and outlive the run.
  RunState(const Plan& the_plan, Chooser* the_chooser, Verdict* the_verdict);
  ~RunState();
  RunState(const RunState&) = delete;
  RunState& operator=(const RunState&) = delete;

  Time now() const { return agenda.now(); }
  void Count(FaultName name) { faults.Count(name); }

  // Draws a time in [0, at_most]. Where that is 0, nothing is asked.
  Duration Draw(const About& about, Duration at_most) {
    if (at_most <= 0) return 0;
    return static_cast<Duration>(
        chooser->Choose(about, static_cast<uint64_t>(at_most) + 1));
  }
  // For what may be decided any number of times: `about` with the occurrence
  // that is next.
  About Again(About about) {
    about.occurrence = 0;
    about.occurrence = occurrences.Count(FingerprintOf(about));
    return about;
  }

  const Plan plan;
  const ScopedKnobs knobs{plan.knobs};
  Chooser* const chooser;
  Verdict* const verdict;
  const StandInDigester stand_in;
  const Digester* const digester;  // The plan's, or else the stand-in.
  Signatures signatures{digester};
  DigestNames names;
  FaultCounters faults;
  FingerprintTable occurrences;
  Audience audience;
  Agenda agenda;
  bool healed = false;       // Since Plan::heal_at.
  bool values_fail = false;  // See ValueDamage::Scope.
  Time last_delivery;        // By any node.
  Time last_offer;           // By the open-loop clients.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_RUN_STATE_H_
