// Audience: all who watch a run, and who of them is told of what.
//
// Observers are told of everything, in the order in which they were added.
// Checkers are observers that judge. Most of what happens cannot bear on a
// property, and the inner loop must be fast. So a checker hears of a step only if
// that may concern it, and after all others. It never hears of a transmission or an
// fsync.

#ifndef DISTDB_SIM_WORLD_AUDIENCE_H_
#define DISTDB_SIM_WORLD_AUDIENCE_H_

#include <array>
#include <variant>
#include <vector>

#include "core/base/always_inline.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/message.h"
#include "sim/checkers/checker.h"
#include "sim/observe/observer.h"

namespace distdb {
class Replica;
}

namespace distdb::sim {

class Audience {
 public:
  // None is owned; all outlive the run, and are added before it.
  void Add(Observer* observer);
  void AddChecker(Checker* checker);
  void AddStateChecker(StateChecker* checker);

  // For what does not happen often: the caller tells each of them.
  const std::vector<Observer*>& all() const { return all_; }
  // All but the checkers.
  const std::vector<Observer*>& watchers() const { return watchers_; }

  // Whether anybody wants to hear of transmissions. Most runs have nobody.
  bool HearsTransmissions() const { return !listeners_.empty(); }
  void TellTransmission(Time at, const Transmission& transmission,
                        const Message& message) const {
    for (Observer* listener : listeners_) {
      listener->OnTransmission(at, transmission, message);
    }
  }

  // `replica`, that of `node`, has handled `event`. `has_effects`: whether
  // `effects` holds anything.
  DISTDB_ALWAYS_INLINE void TellStep(Time at, NodeId node, const Event& event,
                                     const Effects& effects, bool has_effects,
                                     const Replica& replica) const {
    for (Observer* watcher : watchers_) {
      watcher->OnStep(at, node, event, effects);
    }
    for (StateChecker* checker : state_checkers_) {
      checker->OnState(at, node, event, effects, replica);
    }
    // Most steps are votes that complete no quorum: they concern no checker.
    if (!has_effects && std::holds_alternative<Receive>(event)) return;
    for (Checker* checker : interested_[InterestsOf(event, effects)]) {
      checker->OnStep(at, node, event, effects);
    }
  }

  // Whether every checker says that what was promised has come, or what was
  // promised before the healing.
  bool IsSettled() const;
  bool HasCaughtUp() const;
  // The run is over.
  void Finish(Time at) const;

 private:
  std::vector<Observer*> all_;
  std::vector<Observer*> watchers_;
  std::vector<Observer*> listeners_;  // Of the watchers.
  std::vector<Checker*> checkers_;
  // Those of them that a step concerns, by what interests in it.
  std::array<std::vector<Checker*>, kInterestSets> interested_;
  std::vector<StateChecker*> state_checkers_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_AUDIENCE_H_
