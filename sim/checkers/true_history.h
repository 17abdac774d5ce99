// TrueHistory: every replica has the revisions, older versions, changes and leases that the
// log gives it, after restarts, snapshots and transfers, too.
//
//   ∀ p ∈ Honest, after each step, i the last entry that p has applied, M(i) the plain model
//   (plain_revisions.h) after entry i:
//     all that p says of leases, and of revisions that are not compacted, is what M(i) says
//   ∀ leases l: over for long, and their leader can end them ⇒ l has ended
//   a leader ends leases only after time enough to keep them alive, and never through the next one
//   it ends them only once an entry of a later time than their end is decided
//   in mode ordered instead: the run goes on until all short leases have ended
//
// So a client that watches one replica, and goes on at another one at the next revision,
// hears of each change once and in order.
//
// In the modes with one log, once clients of etcd's API have asked for something.

#ifndef DISTDB_SIM_CHECKERS_TRUE_HISTORY_H_
#define DISTDB_SIM_CHECKERS_TRUE_HISTORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "sim/checkers/batch_reader.h"
#include "sim/checkers/checker.h"
#include "sim/checkers/compare_history.h"
#include "sim/checkers/plain_transactions.h"
#include "sim/checkers/reference_store.h"

namespace distdb::sim {

class TrueHistory final : public StateChecker {
 public:
  TrueHistory(const Population& population, Verdict* verdict)
      : StateChecker(population, verdict),
        nodes_(static_cast<size_t>(population.nodes)) {}

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  void OnStart(Time, NodeId node, absl::Span<const Record>) override {
    nodes_[node.value()] = Node();
  }
  void OnRecovered(Time at, NodeId node, const Recovered& recovered) override;
  void OnHeal(Time at) override { healed_at_ = at; }
  bool IsSettled() const override;
  void Finish(Time at) override;

 private:
  struct Node {
    // As it was when it was looked at last.
    std::optional<uint64_t> applied;
    uint64_t first = 0;  // Change that it still had.
    // What comes later has not been compared.
    PlainMoment moment;
    // While it leads: which term, and since when.
    std::optional<std::pair<uint64_t, Time>> leads;
    // Since when it leads, and has a lease whose time is over.
    std::optional<Time> overdue;
    int64_t overdue_end = 0;  // Of that lease. The next one gets its own time.
  };

  void Deliver(const Delivery& delivery);
  void Compare(Time at, NodeId id, const Replica& replica);
  void NoteLeader(Time at, NodeId id, const Replica& replica);
  void CheckLeases(Time at, NodeId id, const Effects& effects,
                   const Replica& replica);
  void Say(Time at, NodeId node, const std::string& what);

  ReferenceStore log_;                       // All that any node has delivered.
  std::map<uint64_t, PlainMoment> moments_;  // After which entry.
  std::vector<Node> nodes_;
  Time healed_at_ = kNever;
  bool expires_by_votes_ = false;
  // These keep their memory.
  PlainBatch batch_;
  std::vector<bool> existed_;
  std::vector<PlainOutcome> outcomes_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_TRUE_HISTORY_H_
