// PctDriver: probabilistic concurrency testing (PCT), as a driver.
//
// Source: Burckhardt, Kothari, Musuvathi, Nagarakatte, "A Randomized Scheduler
// with Probabilistic Guarantees of Finding Bugs", ASPLOS 2010. There each
// thread has a priority, drawn at random; the one that runs is always the
// enabled one with the highest; and before d - 1 steps, drawn from all k, the
// priority of the thread whose step it is drops below all that were drawn at
// the start. A bug of depth d, which is one that shows whenever d pairs of
// steps have a certain order, is found with a probability of at least 1 / (n
// k^(d-1)).
//
// Here a thread is a link from one node to another. Its steps are the messages
// sent on it, numbered over all links as they are sent, and it is enabled while
// one of them is under way: the world lets the first of them arrive
// (arrival_order.h). All other decisions are those of the seed.
//
// The answer for a message is its link's priority at that step, and so depends
// on what was sent before it. On a tape it is by the message's identity.

#ifndef DISTDB_SIM_SCHEDULES_PCT_DRIVER_H_
#define DISTDB_SIM_SCHEDULES_PCT_DRIVER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "core/base/types.h"
#include "sim/choice/about.h"
#include "sim/choice/choice.h"

namespace distdb::sim {

class PctDriver final : public Driver {
 public:
  // The k from which the steps are drawn. Half of all seeds send at least 450
  // messages before the healing.
  static constexpr uint64_t kSteps = 450;

  // depth >= 1: with 1 priorities never change.
  PctDriver(uint64_t seed, int depth);

  uint64_t Answer(const About& about, uint64_t n) override;
  size_t AnswerNamed(const About& about,
                     absl::Span<const Option> options) override;

 private:
  SeedDriver seed_;
  std::vector<uint64_t> changes_;  // The steps before which a priority drops.
  uint64_t steps_ = 0;
  std::map<std::pair<NodeId, NodeId>, uint64_t> ranks_;  // By link.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_SCHEDULES_PCT_DRIVER_H_
