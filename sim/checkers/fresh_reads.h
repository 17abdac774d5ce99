// FreshReads: what makes reads linearizable, whichever keys the writes have. A stale
// read then shows even where it happens to return the right value.
//
//   ∀ linearizable reads r at p, ∀ writes w that any node had applied as r began:
//     p has applied w when it answers r

#ifndef DISTDB_SIM_CHECKERS_FRESH_READS_H_
#define DISTDB_SIM_CHECKERS_FRESH_READS_H_

#include <cstdint>
#include <map>

#include "sim/checkers/checker.h"

namespace distdb::sim {

class FreshReads final : public StateChecker {
 public:
  using StateChecker::StateChecker;

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;

 private:
  uint64_t last_write_ = 0;  // Its index.
  std::map<std::tuple<NodeId, ClientId, RequestId>, uint64_t> needed_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_FRESH_READS_H_
