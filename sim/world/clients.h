// Clients: who asks after the healing.
//
// Before it, requests are among the plan's actions, and a refusal is an answer
// like any other. After it those at a correct node must succeed (see
// sim/plan/must_succeed.h): a client that is refused, or not answered in time, asks
// the same again. That goes for
//   * what the plan's actions ask then, where their clients ask again at all
//     (Plan::ask_again_after),
//   * one more write at each correct node (Plan::final_writes),
//   * the load of a plan that has one (Plan::load). It goes on until all has
//     come that was promised as the faults ended, because a timer that waits for
//     a quiet moment must not be what brings it.

#ifndef DISTDB_SIM_WORLD_CLIENTS_H_
#define DISTDB_SIM_WORLD_CLIENTS_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/types.h"
#include "core/client/command.h"
#include "core/client_model.h"
#include "core/event.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class Clients {
 public:
  // `run` is not owned and outlives this.
  explicit Clients(RunState* run);

  // The run has healed: from now on a kRequest comes up for each request, and a
  // kClient for each moment of the load.
  void Begin();
  bool HaveBegun() const { return have_begun_; }
  // A client asks this then, and again until it succeeds.
  void Ask(Time at, NodeId node, Request request);

  // An action asks `node` this.
  void HearAsked(NodeId node, const Request& request);
  // A kRequest with this number has come up. What its node is asked; nothing if
  // it has answered meanwhile.
  std::optional<Request> Take(uint64_t number);
  // A kClient has come up.
  void GoOn();
  // `node` has answered. `is_done`: it need not be asked again.
  void HearReply(NodeId node, RequestId request, bool is_done);

  // Whether all that must succeed has, and nobody is to ask for more.
  bool AreDone() const {
    return !has_load_ &&
           std::all_of(wanted_.begin(), wanted_.end(),
                       [](const Wanted& wanted) { return wanted.may_fail; });
  }

  // When they last got what they wanted; the healing where they have not.
  Time last_success() const { return last_success_; }

  // Whether a request with this number is one of the load. No action has it.
  static bool IsOfLoad(RequestId request) {
    return request >= kFirstOfLoad && request < kFirstFinalWrite;
  }

 private:
  // Above all that a plan asks.
  static constexpr RequestId kFirstOfLoad{500'000'000};
  static constexpr RequestId kFirstFinalWrite{1'000'000'000};

  // What is not answered OK yet.
  struct Wanted {
    uint64_t number;
    NodeId node;
    Request request;
    int tries = 0;  // That have failed.
    // A stream may stand still where its node has lost its disk and yet another
    // one fails (core/transfer/vote_recovery.h).
    bool may_fail = false;
    // Its success gives the run more time. Of what the plan's actions ask only
    // writes do that.
    bool is_progress = true;
  };

  // What `node` is asked last.
  Command FinalOf(NodeId node);

  Request NextOfLoad(NodeId& node);

  RunState& run_;
  const ClientModel* const model_;  // Null where they write and read keys.
  uint64_t calls_ = 0;              // So many requests there are so far.
  std::vector<Wanted> wanted_;
  Time last_success_;
  uint64_t last_number_ = 0;
  uint64_t asked_by_load_ = 0;
  bool have_begun_ = false;
  bool has_load_ = false;
  bool has_read_ = false;  // With its last request.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_CLIENTS_H_
