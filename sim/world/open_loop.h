// OpenLoop: the clients of a run with Plan::overload, and the check that they are served again.
//
// They send writes at a fixed rate, whatever the responses. A write fails if it is refused or not
// answered within Config::request_timeout, and is then retried at the next node. They stop once
// all writes sent in one such timeout after the healing have succeeded. Liveness demands:
//
//   ∀ writes w: sent(w) > heal_at + RecoveryBound ⇒ w succeeds
//   bytes sent by all nodes ≤ TrafficBound(bytes committed), as the clients stop
//   in a light run, ∀ writes w: w succeeds

#ifndef DISTDB_SIM_WORLD_OPEN_LOOP_H_
#define DISTDB_SIM_WORLD_OPEN_LOOP_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "sim/checkers/checker.h"
#include "sim/world/link_queues.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class OpenLoop final : public Checker {
 public:
  // The pointers are not owned, and outlive this. Requires a correct node.
  OpenLoop(RunState* run, const LinkQueues* links);

  // A kOffer has come up.
  void Offer();
  // A kOfferedWrite has come up. Returns nothing if its client has given up.
  std::optional<Request> Take(uint64_t number) const;

  void OnReply(Time at, NodeId node, const Reply& reply) override;
  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  bool IsSettled() const override { return has_stopped_; }

 private:
  struct Attempt {
    NodeId node;
    Time sent_at;
    uint32_t retries = 0;  // That are left.
  };

  // To the origin whose turn it is, unless that has not begun to write.
  void Send(uint32_t writes, uint32_t retries);
  void Fail(const Attempt& attempt, absl::string_view why);
  void Stop();
  int64_t CommittedBytes() const;
  void Violate(NodeSet nodes, absl::string_view what);

  RunState& run_;
  const LinkQueues& links_;
  std::vector<NodeId> origins_;
  std::map<RequestId, Attempt> pending_;  // In the order of their sending.
  std::vector<uint32_t> to_retry_;        // Attempt::retries of each.
  uint64_t turns_ = 0;
  uint64_t attempts_ = 0;
  uint64_t successes_ = 0;
  Time served_since_;                     // No later write has failed.
  std::vector<int64_t> delivered_bytes_;  // By node.
  bool has_stopped_ = false;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_OPEN_LOOP_H_
