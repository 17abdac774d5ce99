// FairRefusals: a replica refuses as invalid what is beyond a limit, and nothing
// else.
//
//   ∀ p ∈ Honest, requests r at p:
//     r is answered InvalidArgument ⇔ r is beyond a limit
//
// The limits are those of core/client/command.h, and of Config::payload_bytes_max. It is
// a part of TrueReplies.

#ifndef DISTDB_SIM_CHECKERS_FAIR_REFUSALS_H_
#define DISTDB_SIM_CHECKERS_FAIR_REFUSALS_H_

#include "core/client/command.h"
#include "core/config.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class FairRefusals : public Checker {
 public:
  FairRefusals(const Population& population, Verdict* verdict,
               const Config& config)
      : Checker(population, verdict, kInRequests),
        payload_bytes_max_(config.payload_bytes_max) {}

  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;

 private:
  bool IsWithinLimits(const Command& command) const;

  const size_t payload_bytes_max_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_FAIR_REFUSALS_H_
