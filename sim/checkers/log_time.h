// LogTime: in the log, time passes as it does in truth, whatever a minority of the clocks
// shows. So a key lives as long as it was told.
//
//   ∀ moments s, t, and the times S, T of whoever leads then: |(T - S) - (t - s)| <= apart
//
// where `apart` is what correct clocks may differ by, and drift. In modes with one log
// (core/store/log_clock.h).

#ifndef DISTDB_SIM_CHECKERS_LOG_TIME_H_
#define DISTDB_SIM_CHECKERS_LOG_TIME_H_

#include <optional>

#include "core/base/types.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class LogTime final : public StateChecker {
 public:
  // `apart_max`: between the clocks that are correct, at the start.
  LogTime(const Population& population, Verdict* verdict, Duration apart_max)
      : StateChecker(population, verdict), apart_max_(apart_max) {}

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;

 private:
  const Duration apart_max_;
  // How far the log was ahead of virtual time.
  struct Range {
    Duration least = 0;
    Duration most = 0;
  };
  std::optional<Range> ahead_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_LOG_TIME_H_
