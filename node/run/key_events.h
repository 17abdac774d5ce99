// What clients hear that subscribe to changes of keys (node/redis/subscriptions.h),
// as a node's store goes on.

#ifndef DISTDB_NODE_RUN_KEY_EVENTS_H_
#define DISTDB_NODE_RUN_KEY_EVENTS_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/effects.h"
#include "core/store/change_cursor.h"
#include "core/store/store.h"
#include "node/redis/subscriptions.h"

namespace distdb {

class KeyEvents {
 public:
  using Publish = absl::FunctionRef<void(absl::string_view, KeyEvent)>;

  // Tells what has become of each key that the delivery names. `store` has applied the whole step.
  // Nothing of a key that a later write has changed since: that one tells.
  // A delete is told also where the key was not there.
  void Deliver(const Delivery& delivery, const Store& store, Publish tell);
  void NoteExpired(const std::string& key) {
    told_.emplace(key, KeyEvent::kDeleted);
  }
  // Tells what etcd requests and expired leases have changed, which only the history shows.
  // To be called after each step with deliveries, also if nobody subscribes. More changes than one
  // slice join the backlog.
  static constexpr uint64_t kSliceChanges = 4'096;
  void FinishStep(const Store& store, Publish tell);
  bool HasBacklog() const { return !backlog_.empty(); }
  // Tells one slice of it. Returns false, and drops it, if the history has lost these changes.
  bool TellBacklog(const Store& store, Publish tell);
  // For a store that was loaded or transferred: its history is no news.
  void Reset(const Store& store) {
    changes_ = {};
    changes_.Skip(store);
    backlog_.clear();
  }

 private:
  // Changes, by their numbers in the history.
  struct Burst {
    uint64_t next = 0;
    uint64_t end = 0;
    std::shared_ptr<const void> pin;
  };

  ChangeCursor changes_;
  std::deque<Burst> backlog_;
  // In this step.
  std::set<std::pair<std::string, KeyEvent>> told_;
  bool needs_history_ = false;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_KEY_EVENTS_H_
