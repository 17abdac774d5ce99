// SnapshotOfOneIndex: a snapshot has the state after one entry of the log, and
// nothing later. Who starts from it applies what follows once, and as it was.
//
//   ∀ snapshots s: the entries that s has = the store when s began
//
// In modes that promise it (Replicator::SnapshotOf).

#ifndef DISTDB_SIM_CHECKERS_SNAPSHOT_OF_ONE_INDEX_H_
#define DISTDB_SIM_CHECKERS_SNAPSHOT_OF_ONE_INDEX_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/types.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class SnapshotOfOneIndex final : public StateChecker {
 public:
  SnapshotOfOneIndex(const Population& population, Verdict* verdict)
      : StateChecker(population, verdict),
        under_way_(static_cast<size_t>(population.nodes)) {}

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  void OnStart(Time, NodeId node, absl::Span<const Record>) override {
    under_way_[node.value()] = Snapshot();
  }

 private:
  // Hashes of sets of entries. They are sums, so that order does not matter.
  struct Snapshot {
    Seq number;
    std::optional<uint64_t> position;
    std::optional<uint64_t> store;
    std::map<Token, uint64_t> written;  // By record.
  };

  std::vector<Snapshot> under_way_;  // By node.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_SNAPSHOT_OF_ONE_INDEX_H_
