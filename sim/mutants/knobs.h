// ScopedKnobs: lowers the knobs of core (core/base/knob.h) for the replicas of this thread.

#ifndef DISTDB_SIM_MUTANTS_KNOBS_H_
#define DISTDB_SIM_MUTANTS_KNOBS_H_

#include "core/base/knob.h"

namespace distdb::sim {

class ScopedKnobs {
 public:
  explicit ScopedKnobs(const KnobValues& values);
  ~ScopedKnobs();
  ScopedKnobs(const ScopedKnobs&) = delete;
  ScopedKnobs& operator=(const ScopedKnobs&) = delete;

 private:
  const KnobValues before_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_MUTANTS_KNOBS_H_
