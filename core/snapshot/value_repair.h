// ValueRepair: fetches the stored values that this node cannot read from its peers, for as long as
// any is damaged.
//
// A *pass* walks the store, and asks for the damaged values by key, one batch at a time. What a
// peer lacks or withholds is asked of the next one. A batch grows while answers are quick, and a
// slow peer loses its turn. After a pass that has repaired nothing, the peers are asked to search
// their stores, since a value may have another key there, or none here.
//
// It has no saved state: which values are damaged is known only to the log.

#ifndef DISTDB_CORE_SNAPSHOT_VALUE_REPAIR_H_
#define DISTDB_CORE_SNAPSHOT_VALUE_REPAIR_H_

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/base/value.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/store/store.h"
#include "core/store/value_walk.h"

namespace distdb {

class ValueRepair {
 public:
  // Both outlive it.
  ValueRepair(const Config& config, const Store& store)
      : config_(config), store_(store) {}
  // It knows no keys, so the peers must search their stores.
  explicit ValueRepair(const Config& config);

  // `peers` are those that are up.
  void Tick(Time now, NodeSet peers, Effects& effects);
  void HandleValues(Time now, NodeId from, const Message& message);
  // From the peer that was asked last.
  void HandleValues(Time now, const Message& message) {
    HandleValues(now, source_, message);
  }
  Time NextDeadline(Time now) const;

 private:
  static constexpr size_t kBatchBytesMin = 64 * 1024;

  enum class Phase : uint8_t { kIdle, kByKey, kSearching };
  struct Wanted {
    Value value;
    std::string key;
  };

  void BeginPass(Time now, NodeSet peers);
  // Takes one step towards the next batch.
  void FillBatch(Time now);
  void EndPass(Time now);
  void Ask(Time now, NodeSet peers, Effects& effects);
  // The peer has answered all that it will, or its time is up.
  void EndRequest(Time now, bool is_answered);
  // How long a peer may be silent. It may take four times that in all.
  Duration Patience() const;
  Duration Pause() const;

  const Config& config_;
  const Store& store_;
  Phase phase_ = Phase::kIdle;
  Time due_at_;

  // Of the pass.
  std::optional<ValueWalk> walk_;
  int slices_ = 0;
  std::deque<Wanted> queue_;
  bool has_repaired_ = false;
  int futile_passes_ = 0;

  // Of the batch.
  std::multimap<Digest, Wanted> batch_;
  size_t batch_bytes_max_ = kBatchBytesMin;
  NodeSet tried_;
  int timeouts_ = 0;
  NodeId source_;  // It or the next peer is asked.
  Time asked_at_;
  bool is_asking_ = false;
  int doublings_ = 0;  // Of the patience, while most peers time out.
  Value last_received_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_SNAPSHOT_VALUE_REPAIR_H_
