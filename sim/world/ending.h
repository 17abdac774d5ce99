// Ending: when a run is over.
//
// The run has settled once its clients have no more to ask for (clients.h) and
// every checker says that what was promised has come. It is over when it has
// stayed so for Plan::linger, or else when no client has got anything for
// Plan::settle_time. (A load can take minutes on slow links with a window of 1.)

#ifndef DISTDB_SIM_WORLD_ENDING_H_
#define DISTDB_SIM_WORLD_ENDING_H_

#include <optional>

#include "core/base/types.h"
#include "sim/world/clients.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class Ending {
 public:
  // Neither is owned; both outlive this.
  Ending(RunState* run, const Clients* clients)
      : run_(*run), clients_(*clients) {}

  // The run has healed: from now on a kLook comes up again and again. The last
  // action that asks for something does so at `last_ask`.
  void Begin(Time last_ask);

  // A kLook has come up. Returns whether the run is over.
  bool Look();

 private:
  bool IsSettled() const;

  RunState& run_;
  const Clients& clients_;
  Time last_ask_;
  std::optional<Time> settled_since_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_ENDING_H_
