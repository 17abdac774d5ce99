// AtRest: what nobody waits for any more takes no memory.
//
//   ◇ ∀ p ∈ Correct: p holds nothing for clients
//   Correct = all ⇒ ◇ ∀ p: MemoryUse(p) <= MemoryUse(a new replica),
//     and the state of p has as many bytes as that of a new one
//
// It is a part of MemoryBound. What grows a little with each write shows after a
// few of them, long before it reaches a limit: in what a replica says to hold,
// or in what it holds and does not count.

#ifndef DISTDB_SIM_CHECKERS_AT_REST_H_
#define DISTDB_SIM_CHECKERS_AT_REST_H_

#include <cstddef>
#include <functional>
#include <optional>
#include <utility>

#include "core/protocol/memory_use.h"
#include "core/replica.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class AtRest : public Checker {
 public:
  // Null for a node that is down.
  using FindReplica = std::function<const Replica*(NodeId)>;

  AtRest(const Population& population, Verdict* verdict,
         FindReplica find_replica)
      : Checker(population, verdict, kInNothing),
        is_whole_(population.correct == NodeSet::FirstN(population.nodes)),
        find_replica_(std::move(find_replica)) {}

  void OnStart(Time at, NodeId node, absl::Span<const Record> records) override;
  bool IsSettled() const override { return !FindBusy().has_value(); }
  void Finish(Time at) override;

 private:
  // A correct node that holds what it should not.
  std::optional<NodeId> FindBusy() const;

  const bool is_whole_;  // Every member is correct.
  const FindReplica find_replica_;
  // Of a new replica.
  std::optional<MemoryUse> least_;
  size_t state_bytes_ = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_AT_REST_H_
