// Liveness: once the faults have stopped, every request is answered, and every
// one at a correct node succeeds, of whatever kind.
//
//   ∀ requests r at p ∈ Correct, p up since r: ◇ replied(r)
//   ∀ requests r at p ∈ Correct after the healing, MustSucceed(r):
//     ◇ replied(r) = OK, or r is invalid (FairRefusals looks whether it is)
//
// "Eventually" is bounded by Plan::settle_time, and after the healing an answer
// of any kind also by Config::request_timeout. A write may be refused for good
// where a member outside of the core tells no watermark, so that the share of
// its origin of what is kept stays used (World::IsHeldBack).

#ifndef DISTDB_SIM_CHECKERS_LIVENESS_H_
#define DISTDB_SIM_CHECKERS_LIVENESS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/config.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class Liveness : public Checker {
 public:
  // Whether writes at this node may be refused for want of room.
  using IsHeldBack = std::function<bool(NodeId)>;

  // `timeout`: that of requests.
  Liveness(const Population& population, Verdict* verdict,
           IsHeldBack is_held_back, Duration timeout, Mode mode)
      : Checker(population, verdict, kInRequests),
        mode_(mode),
        timeout_(timeout),
        is_held_back_(std::move(is_held_back)) {}

  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  void OnReply(Time at, NodeId node, const Reply& reply) override;
  void OnCrash(Time at, NodeId node, Token lost_from) override;
  void OnHeal(Time at) override;
  bool IsSettled() const override { return healed_ && waiting_.empty(); }
  void Finish(Time at) override;

  // How many writes were refused for good, with this reason.
  uint64_t excused() const { return excused_; }

 private:
  // More than any clock drifts, and more than any loop needs to get to it.
  static constexpr Duration kDriftShare = 16;
  static constexpr Duration kTurn = 5 * kMillisecond;

  struct Waiting {
    bool must_succeed = false;
    Time since;  // Of what was asked before the healing: since then.
    absl::string_view kind;  // "a write".
    Duration timeout = 0;
  };

  const Mode mode_;
  const Duration timeout_;
  std::map<std::pair<NodeId, RequestId>, Waiting> waiting_;
  bool healed_ = false;
  uint64_t excused_ = 0;
  const IsHeldBack is_held_back_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_LIVENESS_H_
