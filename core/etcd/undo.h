// Undo: the writes that return the keys of a prefix to what they were at an earlier revision.
//
//   UndoPage page = PlanUndo(undo, start, user, store);
//   // Commit the `txn` of each pending step, as a request of its own. Then:
//   step.state = StateAfter(answer, step.key, undo, store);
//
// An undo concerns the keys whose value, lease or existence differs between its two revisions.
// That set does not depend on later writes, so a page may be repeated, at any replica: keys that
// the first attempt has written are then found already undone.

#ifndef DISTDB_CORE_ETCD_UNDO_H_
#define DISTDB_CORE_ETCD_UNDO_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/etcd/request.h"
#include "core/store/history.h"
#include "core/store/lineage.h"
#include "core/store/store.h"
#include "core/store/user.h"

namespace distdb::etcd {

// Reverts the changes after revision `to`, up to and including revision `from`.
struct Undo {
  std::string prefix;
  Revision to = 0;
  Revision from = 0;
  // Whether to write the versions of which this replica does not know if they had a Redis expiry.
  bool assumes_no_expiry = false;
};

struct UndoStep {
  enum class Action : uint8_t { kRestore, kRecreate, kDelete };
  enum class State : uint8_t {
    kPending,
    kDone,
    kAlreadyDone,  // A write after `from` has had the same effect.
    // In the other states the key is left as it is.
    kConflict,    // It has changed after `from`.
    kLeaseEnded,  // Without its old lease it would never expire.
    kHasExpiry,   // A put would remove its Redis expiry.
    kDenied,
    kHadExpiry,  // The old version had a Redis expiry, and would return without it.
    kExpiryUnknown,  // See HadExpiry.
  };

  std::string key;
  Action action = Action::kRestore;
  State state = State::kPending;
  Txn txn;  // If pending: a compare-and-swap of this key alone.
};

// What writes add, or the room for that.
struct UndoBytes {
  int64_t memory = 0;
  int64_t history = 0;
  // Of what is added: `history` without stored values.
  int64_t history_in_memory = 0;

  void operator+=(const UndoBytes& more) {
    memory += more.memory;
    history += more.history;
    history_in_memory += more.history_in_memory;
  }
};

// What one page does to a grant's usage. Its deletes earn no credit until it is applied
// (core/apply/quotas.h), so the quota must have room for `growth`.
struct UndoCharge {
  int64_t growth = 0;  // Of the keys that become larger.
  int64_t net = 0;
};
using UndoCharges = std::map<std::string, UndoCharge>;  // By grant.

struct UndoPage {
  std::vector<UndoStep> steps;      // In key order. There may be none.
  std::optional<std::string> next;  // Where the next page starts, if any.
  UndoBytes added;                  // By the pending steps.
  UndoCharges charges;              // For the pending steps.
  absl::Status status;              // Not OK: a value cannot be read.
};

// With one more value of the largest size, the writes of a page still fit into a log entry.
inline constexpr size_t kUndoPageBytes = 256 * 1024;

// Plans the keys from `start` on, until their bytes and changes have used up `budget`, which is
// positive. Requires intact() <= to <= from <= now() of the store's history. The caller checks
// that `user` may access the prefix; this checks only the leases.
UndoPage PlanUndo(const Undo& undo, const std::string& start, const User* user,
                  const Store& store, size_t budget = kUndoPageBytes);

// What became of a pending step, whose transaction `store` has applied with this answer.
UndoStep::State StateAfter(const Answer& answer, const std::string& key,
                           const Undo& undo, const Store& store);

// All keys that begin with `prefix`.
KeyRange RangeOfPrefix(const std::string& prefix);

// The candidates for the revision that was current at `time` of the log clock. They are equal if
// this replica knows it. A candidate below compacted() stands for any such revision. `has_ticks`:
// only the ticks of voters move the store's time. Requires a history.
KeyHistory::Bounds RevisionsAt(int64_t time, bool has_ticks,
                               const Store& store);

}  // namespace distdb::etcd

#endif  // DISTDB_CORE_ETCD_UNDO_H_
