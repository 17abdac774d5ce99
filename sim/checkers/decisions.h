// Decisions: the properties of a declared mode's decisions (plan/declaration.h).
//
//   Agreement  ∀ slots s, honest p, q: p decides (s, v) ∧ q decides (s, w) ⇒ v = w
//   Totality   ∀ slots s: an honest node decides s ⇒ ◇ every correct node decides s
//   Integrity  a slot is [origin, seq] in JSON, and a process decides it once. If its origin is
//              honest, a client has asked that node for the same `value`.
//   Validity   a client has asked some node for the `value` that is decided. It is not checked
//              beside Byzantine nodes, which may propose anything.
//
// A protocol may go on to decide new slots for ever. So Totality covers those that were first
// decided within four timeouts of the end of the faults, or of the last reply.

#ifndef DISTDB_SIM_CHECKERS_DECISIONS_H_
#define DISTDB_SIM_CHECKERS_DECISIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "sim/checkers/checker.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

class Decisions final : public Checker {
 public:
  // Checks those that the plan claims.
  Decisions(const Population& population, Verdict* verdict, const Plan& plan);

  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  void OnDecision(Time at, NodeId node, absl::string_view slot,
                  absl::string_view value) override;
  void OnReply(Time at, NodeId node, const Reply& reply) override;
  void OnCrash(Time at, NodeId node, Token lost_from) override;
  void OnHeal(Time at) override { last_cause_ = at; }
  bool IsSettled() const override { return FirstLacking() == nullptr; }
  void Finish(Time at) override;

  uint64_t decisions() const { return decisions_; }
  uint64_t replies() const { return replies_; }  // Without errors.

 private:
  struct Slot {
    Time first_at;
    std::string value;
    NodeSet deciders = {};
    NodeSet in_process = {};  // Those that have not crashed since.
  };
  using Slots = std::map<std::string, Slot>;

  const Slots::value_type* FirstLacking() const;
  // What is wrong with the decision, or "".
  std::string CheckIntegrity(NodeId node, const Slots::value_type& slot,
                             absl::string_view value) const;

  const bool checks_agreement_;
  const bool checks_totality_;
  const bool checks_integrity_;
  const bool checks_validity_;
  const Duration grace_;
  Slots slots_;
  std::map<std::string, NodeSet, std::less<>> asked_;  // By value.
  Time last_cause_;
  uint64_t decisions_ = 0;
  uint64_t replies_ = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_DECISIONS_H_
