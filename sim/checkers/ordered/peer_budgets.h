// PeerBudgets: what peers make a correct node of mode ordered spend stays within the budgets of
// core/ordered/README.md. ordered_bounds.h checks those of memory.
//
//   timeouts       one grows only as a view ends
//   readmissions   a leader orders those of one node no faster than their backoff
//   wasted writes  within a view, entries are replaced only a few times beyond the allowance
//   retention      entries that a stable checkpoint covers keep few records on disk
//
// It cannot observe CPU time or log lines, and does not time a transfer or a repair.

#ifndef DISTDB_SIM_CHECKERS_ORDERED_PEER_BUDGETS_H_
#define DISTDB_SIM_CHECKERS_ORDERED_PEER_BUDGETS_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "core/ordered/inspector.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class PeerBudgets final : public StateChecker {
 public:
  using StateChecker::StateChecker;

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  void OnCrash(Time, NodeId node, Token) override { processes_.erase(node); }

 private:
  // Each Check returns what the node has overspent, or nothing.
  class Process {
   public:
    std::string CheckTimeout(const ordered::Inspector& engine);
    std::string CheckReadmissions(Time at, const Effects& effects,
                                  const ordered::Inspector& engine);
    std::string CheckWaste(const Effects& effects, const Replica& replica);
    std::string CheckRetention(const Event& event, const Effects& effects,
                               const Replica& replica);

   private:
    ordered::View view_ = 0;
    Duration timeout_ = 0;
    struct Readmission {
      uint32_t generation = 0;
      uint32_t session = 0;
      Time at;
    };
    // By configuration and origin: the last one that it has ordered.
    std::map<std::pair<uint32_t, NodeId>, Readmission> readmitted_;
    // These four are of one installed view.
    ordered::View installed_ = 0;
    std::map<ordered::Index, uint64_t> uncommitted_;  // The sizes of entries.
    uint64_t replaced_bytes_ = 0;
    int late_replacements_ = 0;
    std::map<Token, uint64_t> offsets_;  // In the write-ahead log.
    uint64_t written_ = 0;
    uint64_t durable_ = 0;
    uint64_t largest_ = 0;
    bool is_applying_ = false;
  };

  std::map<NodeId, Process> processes_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ORDERED_PEER_BUDGETS_H_
