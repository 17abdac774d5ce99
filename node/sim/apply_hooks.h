// ApplyHooks: sees each log entry before a replica applies it, and makes short writes pause as
// long ones do. The linker's --wrap puts it around the replica's ApplyLoop.
//
// An entry may find its slice almost used up, as it would after a long entry. Once it has paused,
// it takes several event-loop iterations and some virtual time, so that requests arrive meanwhile.
// A few pauses are longer, and a client then reads at that node.

#ifndef DISTDB_NODE_SIM_APPLY_HOOKS_H_
#define DISTDB_NODE_SIM_APPLY_HOOKS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/effects.h"
#include "core/replica/apply_loop.h"
#include "core/store/slicer.h"
#include "core/store/store.h"
#include "node/sim/cluster.h"
#include "node/sim/plan.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

// At most one exists at a time.
class ApplyHooks {
 public:
  // It is called in the process that owns the replica.
  using OnEntry = std::function<void(const Delivery&)>;

  // `plan`, `cluster` and `story` outlive it.
  ApplyHooks(const Plan& plan, const Cluster& cluster, OnEntry on_entry,
             Story* story);
  ~ApplyHooks();
  ApplyHooks(const ApplyHooks&) = delete;
  ApplyHooks& operator=(const ApplyHooks&) = delete;

  // Only the wrappers call these.
  void Show(const std::vector<Delivery>& entries) const;
  void BeginEntry(const Store& store, Slicer& slicer);
  bool Advance(const ApplyLoop& loop, bool ends_turn,
               absl::FunctionRef<bool(bool ends_turn)> advance);

 private:
  struct Entry {
    const host::Process* process = nullptr;
    const Store* store = nullptr;
    uint64_t changes = 0;  // In the MVCC history before it.
  };

  void MaybeSendReader();

  const Plan& plan_;
  const Cluster& cluster_;
  const OnEntry on_entry_;
  Story& story_;
  Dice dice_;
  std::optional<Entry> entry_;           // The last one that has begun.
  const host::Process* held_ = nullptr;  // Its write stays paused,
  Time held_until_;                      // until then.
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_APPLY_HOOKS_H_
