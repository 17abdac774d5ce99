// SnapshotOfOneIndex: a snapshot has the state after one entry of the log, and
// nothing later. Who starts from it applies what follows once, and as it was.
//
//   ∀ snapshots s: the entries that s has = the store when s began
//
// In modes that promise it (Replicator::SnapshotOf).
//
// The step that begins a snapshot may go on to apply later writes. The checker then never sees what
// these replace: the snapshot must have all other entries, and none of the later writes.

#ifndef DISTDB_SIM_CHECKERS_SNAPSHOT_OF_ONE_INDEX_H_
#define DISTDB_SIM_CHECKERS_SNAPSHOT_OF_ONE_INDEX_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/base/types.h"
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
  using Hashes = std::vector<uint64_t>;  // Of entries, sorted.
  struct Snapshot {
    Seq number;
    std::optional<uint64_t> position;
    std::optional<Hashes> store;
    std::map<Token, Hashes> written;  // By record.
    bool is_overtaken = false;
    bool has_later_write = false;

    bool Matches() const;
  };

  std::vector<Snapshot> under_way_;  // By node.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_SNAPSHOT_OF_ONE_INDEX_H_
