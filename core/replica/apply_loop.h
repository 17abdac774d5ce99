// ApplyLoop: applies to the store what the protocol has delivered, or installs a snapshot.
//
// Nearly always that takes the one step which has brought it. Longer work (store/slicer.h) goes on
// in the following Ticks, so that the node keeps voting and sending heartbeats. Meanwhile
//   * the protocol delivers nothing more, so the backlog is that of one step,
//   * nobody reads the store, and
//   * Effects::delivered and Effects::restored are withheld. They come with the last slice.
//
// A long read pauses the protocol in the same way (HoldStore), but leaves the store readable.
//
// Work that needs a damaged value waits for its repair. If none comes, the peers have dropped
// the value or lost it too. Then the node takes their state (Effects::differs), or else exits.

#ifndef DISTDB_CORE_REPLICA_APPLY_LOOP_H_
#define DISTDB_CORE_REPLICA_APPLY_LOOP_H_

#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/apply/ordered_batch.h"
#include "core/base/sliced.h"
#include "core/base/types.h"
#include "core/base/value.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/protocol/state_marks.h"
#include "core/replica/write_queue.h"
#include "core/replicator.h"
#include "core/store/batch.h"
#include "core/store/hybrid_clock.h"
#include "core/store/slicer.h"
#include "core/store/store.h"
#include "core/transfer/recovery.h"

namespace distdb {

class ApplyLoop {
 public:
  static constexpr Duration kRepairPatience = 30 * kSecond;
  static constexpr Duration kRepairOverdue = kRepairPatience * 2 / 3;

  // All of it outlives the loop.
  struct Uses {
    const Config& config;
    bool may_transact;
    const WriteQueue& writes;
    Replicator& replicator;
    transfer::Recovery& recovery;
    Store& store;
    StateMarks& marks;
    HybridClock& clock;
  };
  explicit ApplyLoop(const Uses& uses)
      : uses_(uses), slicer_(uses.config.digester) {}

  bool is_busy() const { return !work_.done(); }
  // Whether committed entries may be waiting, among them renewals of what seems to have expired.
  bool HasBacklog() const { return is_busy() || is_held_; }
  bool awaits_repair() const { return slicer_.awaited().has_value(); }
  // Whether it has waited for kRepairOverdue.
  bool IsRepairOverdue(Time now) const {
    return awaits_repair() &&
           now >= gives_up_at_ - (kRepairPatience - kRepairOverdue);
  }

  // Applies what was delivered before a restart. Only a damaged value leaves it busy.
  void Replay(std::vector<Delivery> delivered);
  // See HoldStore.
  void Hold(bool is_held, Effects& effects);
  // In a Tick that ends a turn: lets the protocol deliver again, if the work is done.
  void ResumeDelivery(Effects& effects);
  // Takes what `effects` have for the store, or else runs the next slice if `ends_turn`. Returns
  // whether work has been finished. Then `effects` have all that it has applied, and applied() has
  // the outcomes, in the order of Effects::ForEachNew.
  bool Advance(Time now, bool ends_turn, Effects& effects);
  std::vector<Applied>& applied() { return applied_; }
  // The stored values that writes have consumed since the last call.
  std::vector<Value> TakeConsumed() { return slicer_.TakeRead(); }
  // A snapshot under way is of the entries as they are now, whatever changes
  // them before it comes to them.
  void KeepForSnapshot();
  Time NextDeadline(Time now) const;

  // Requires !is_busy().
  void Fields(auto& archive) { archive(is_paused_, is_held_); }

 private:
  void Begin(Effects& effects);
  void BeginSlice(Time now);
  void EndSlice(Time now);
  // False if the protocol cannot.
  bool Pause();
  void EndReplay();
  Sliced<> Run();
  Sliced<> RunInOrder();
  void NoteApplied(Applied applied);
  absl::StatusOr<BatchView> Decode(absl::string_view payload);
  Sliced<> Install(std::vector<Payload>& runs);
  Sliced<Applied> Apply(const Delivery& delivery, absl::string_view payload);
  etcd::AnswerKeys KeysToAnswer(const Delivery& delivery,
                                const BatchView& batch);
  // In modes without one order of all writes.
  Applied ApplyUnordered(const Delivery& delivery);

  const Uses uses_;
  Slicer slicer_;
  bool is_paused_ = false;
  bool is_held_ = false;
  bool is_replaying_ = false;
  // What is being applied.
  std::optional<Restoration> restored_;
  std::vector<Delivery> delivered_;
  std::vector<Delivery> decided_;
  std::vector<Applied> applied_;
  std::optional<bool> has_flush_;  // Among delivered_, once that has mattered.
  // Of the wait for a repair.
  Time retry_at_;
  Time gives_up_at_ = kNever;
  Value awaited_;
  Sliced<> work_;  // After all that it uses.
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_APPLY_LOOP_H_
