// Checker: an observer that holds a run to one property.
//
// Checkers are incremental: each looks at an event's effects and keeps only
// what it needs to compare later ones with, so that all of them are always on.
// The safety of a prefix is judged at once, what must come "in the end" when
// the world asks: IsSettled() during the liveness phase, Finish() at its end.
//
// Most steps are votes that complete no quorum. For checkers they are nothing:
// the world calls OnStep only for steps of which something interests the
// checker, and OnTransmission never.

#ifndef DISTDB_SIM_CHECKERS_CHECKER_H_
#define DISTDB_SIM_CHECKERS_CHECKER_H_

#include <cstdint>
#include <functional>
#include <utility>
#include <variant>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/event.h"
#include "sim/observe/describe.h"
#include "sim/observe/observer.h"
#include "sim/observe/verdict.h"

namespace distdb {
class Replica;
}

namespace distdb::sim {

// Who is judged. `correct` nodes must have everything in the end; `honest` ones
// (the correct and those that died) never contradict anyone while they are up.
struct Population {
  int nodes = 0;
  NodeSet correct;
  NodeSet honest;
  // Where the members change: those that vote first. Empty: all vote, always.
  NodeSet first = {};
  // Their old machine restarts beside the new one, and is not observed.
  NodeSet with_old_machine = {};
  bool has_one_log = false;
  bool damages_values = false;
  // Whether enough clocks agree now that this node must grant TTLs, and expire them.
  std::function<bool(NodeId)> can_know_time = [](NodeId) { return true; };

  NodeSet FirstVoters() const {
    return first.empty() ? NodeSet::FirstN(nodes) : first;
  }
};

// What of a step can bear on a property, as bits.
enum Interest : uint32_t {
  kInNothing = 0,
  kInProposals = 1 << 0,   // It proposed something, or never will.
  kInDeliveries = 1 << 1,  // It delivered something, or took it from others.
  kInFaults = 1 << 2,      // It proved that someone lies.
  kInRequests = 1 << 3,    // A client asked for something.
  kInRecords = 1 << 4,     // Some are new, or may be durable now.
};
// So many combinations of them are there.
inline constexpr uint32_t kInterestSets = 1 << 5;

inline uint32_t InterestsOf(const Event& event, const Effects& effects) {
  const bool has_records = !effects.persist.empty() ||
                           std::holds_alternative<Persisted>(event) ||
                           std::holds_alternative<PersistFailed>(event);
  return (effects.proposed.empty() && effects.released.empty() &&
                  effects.forgotten == 0
              ? kInNothing
              : kInProposals) |
         (has_records ? kInRecords : kInNothing) |
         (effects.delivered.empty() && effects.decided.empty() &&
                  effects.skipped.empty()
              ? kInNothing
              : kInDeliveries) |
         (effects.faults.empty() ? kInNothing : kInFaults) |
         (std::holds_alternative<Request>(event) ? kInRequests : kInNothing);
}

class Checker : public Observer {
 public:
  // `interests`: some of Interest.
  Checker(const Population& population, Verdict* verdict, uint32_t interests)
      : population_(population), verdict_(verdict), interests_(interests) {}

  uint32_t interests() const { return interests_; }

  bool WatchesTransmissions() const override { return false; }

  // Whether nothing that was promised is outstanding. Cheap.
  virtual bool IsSettled() const { return true; }
  // The same of what had been promised as the faults ended, whatever clients go
  // on to ask.
  virtual bool HasCaughtUp() const { return true; }
  // The run is over: what is outstanding now never came.
  virtual void Finish(Time) {}

 protected:
  const Population& population() const { return population_; }
  void Report(Violation violation) { verdict_->Report(std::move(violation)); }
  // It could not look at everything, or not in reasonable time.
  void GiveUp() { verdict_->GiveUp(); }
  // See Verdict::Defer.
  void Defer(Property property, Time at, NodeId node, const std::string& what) {
    verdict_->Defer({.property = property,
                     .at = at,
                     .nodes = NodeSet::Of(node),
                     .what = Describe(node) + " " + what});
  }
  void SetObstacle(std::optional<Violation> obstacle) {
    verdict_->SetObstacle(std::move(obstacle));
  }

 private:
  Population population_;
  Verdict* verdict_;
  uint32_t interests_;
};

// A checker that looks at a replica after each of its steps, also where the
// step bears on nothing else.
class StateChecker : public Checker {
 public:
  StateChecker(const Population& population, Verdict* verdict)
      : Checker(population, verdict, kInNothing) {}

  // `replica` is that of `node`, which has just handled `event`.
  virtual void OnState(Time at, NodeId node, const Event& event,
                       const Effects& effects, const Replica& replica) = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_CHECKER_H_
