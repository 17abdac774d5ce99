// HeldMemory: MemoryBound for the modes whose row states no bound, since their log
// grows with the store between snapshots.
//
//   always    waiting requests, own proposals and evidence stay within the configuration
//   at rest   the committed log in memory is within retained_bytes_max, plus the entries of
//             kIntervals snapshot intervals. An interval lasts until its snapshot is durable.
//             It is measured in bytes of the log, and small entries take more in memory.
//
// As in memory_bound.h, a payload counts as the largest one that has been seen.
// ordered_bounds.h covers what Byzantine peers can make a node hold.

#ifndef DISTDB_SIM_CHECKERS_HELD_MEMORY_H_
#define DISTDB_SIM_CHECKERS_HELD_MEMORY_H_

#include <cstddef>
#include <map>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/config.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class HeldMemory final : public StateChecker {
 public:
  static constexpr size_t kIntervals = 3;

  HeldMemory(const Population& population, Verdict* verdict)
      : StateChecker(population, verdict),
        nodes_(static_cast<size_t>(population.nodes)) {}

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  void OnCrash(Time, NodeId node, Token) override { nodes_[node.value()] = {}; }
  void Finish(Time at) override;

 private:
  struct Node {
    const Replica* replica = nullptr;
    size_t snapshot_bytes = 0;  // Of the latest one.
    uint64_t applied = 0;
    Token snapshot_end;        // Its last record, until that is durable.
    size_t applied_bytes = 0;  // Since it began.
  };

  void NoteSnapshots(Node& node, const Event& event, const Effects& effects);
  void Expect(Time at, NodeId node, absl::string_view term, size_t held,
              size_t bound);

  std::vector<Node> nodes_;
  size_t largest_payload_ = 0;
  // Of all nodes, for the mean size of an entry.
  size_t entries_ = 0;
  size_t payload_bytes_ = 0;
  size_t interval_ = 0;              // The longest of any node.
  std::map<NodeId, Seq> delivered_;  // The highest of each origin.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_HELD_MEMORY_H_
