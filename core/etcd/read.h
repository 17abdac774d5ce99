// Reads a range of keys, as they are or were at a revision.
//
//   std::optional<Refusal> refusal = CheckRevision(range.revision, store);
//   const Found found = Read(range, store, reader);
//
// Requires a store with a history. Keys that have expired by the time of the log are there
// until the write that takes them away: so whoever watches hears of all that readers see.
//
// Stored values are read through a ValueReader, whose status the caller checks.

#ifndef DISTDB_CORE_ETCD_READ_H_
#define DISTDB_CORE_ETCD_READ_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/etcd/request.h"
#include "core/store/store.h"

namespace distdb::etcd {

// Valid until the store's next write.
struct KeyValueView {
  absl::string_view key;
  ValueView value;
  Lineage lineage;
};

struct Found {
  std::vector<KeyValueView>
      kvs;  // With `keys_only`, of a value only its size may be read.
  bool more = false;
  int64_t count = 0;  // All keys of the range.
};

// Why the store cannot be read at it.
std::optional<Refusal> CheckRevision(int64_t revision, const Store& store);
std::optional<Refusal> CheckRevision(int64_t revision, Revision compacted,
                                     Revision now);

// Requires that it can.
Found Read(const Range& range, const Store& store, ValueReader& reader,
           const std::optional<Overlay>& overlay = {});

// How many keys the range had at that revision. See RankIndex and KeyGrowth for the cost.
int64_t Count(const KeyRange& keys, Revision revision, const Store& store);

// Whether the answer is in ascending order of keys.
inline bool IsInKeyOrder(const Range& range) {
  return range.target == SortTarget::kKey && range.order != SortOrder::kDescend;
}

// What has to be read, in key order, to answer a range in another order.
inline Range BeforeSorting(Range range) {
  range.limit = 0;
  range.keys_only &= range.target != SortTarget::kValue;
  return range;
}

// Reads a range in the order of its keys, in slices between which the store may change.
class RangeCursor {
 public:
  // The work that visiting a key counts as, beside its bytes.
  static constexpr size_t kStepBytes = 128;

  // A range without a revision gets the current one.
  RangeCursor(Range range, const Store& store);

  Revision revision() const { return static_cast<Revision>(range_.revision); }
  bool is_done() const { return is_done_; }
  // Whether the limit has left keys out. Requires is_done().
  bool has_more() const { return has_more_; }

  // Returns the next keys, which may be none, and subtracts the work from `budget`. It stops
  // when that is used up. Requires that the history is intact from revision() on. All calls
  // pass the same `overlay`.
  std::vector<KeyValueView> Next(const Store& store, size_t& budget,
                                 const std::optional<Overlay>& overlay = {});

 private:
  Range range_;  // What is left of it.
  int64_t taken_ = 0;
  bool is_done_ = false;
  bool has_more_ = false;
};

// As Read, unless that takes more work than `budget`, from which it is subtracted.
std::optional<Found> ReadWithin(size_t& budget, const Range& range,
                                const Store& store, ValueReader& reader,
                                const std::optional<Overlay>& overlay = {});

// Equal ones stay in the order of their keys.
void Sort(SortTarget target, bool descends, std::vector<KeyValueView>& kvs,
          ValueReader& reader);

KeyValue Copy(const KeyValueView& view, ValueReader& reader);
RangeAnswer Copy(const Found& found, bool keys_only, ValueReader& reader);

// Null: the key does not exist.
bool Satisfies(const KeyValueView* kv, const Compare& compare,
               ValueReader& reader);

// Evaluates the compares of a transaction at one revision, in slices as RangeCursor does.
class Comparison {
 public:
  // `compares` outlive it.
  Comparison(const std::vector<Compare>& compares, const Store& store)
      : compares_(compares), revision_(store.history()->now()) {}

  // Whether all hold. Not set: `budget` is used up, or `reader` has failed, and the next call goes
  // on from there.
  std::optional<bool> Next(const Store& store, size_t& budget,
                           ValueReader& reader);
  // The stored values that the next call may read with that budget.
  std::vector<Value> NextValues(const Store& store, size_t budget) const;

 private:
  RangeCursor CursorOf(const Compare& compare, const Store& store) const;

  absl::Span<const Compare> compares_;  // Those that are left.
  Revision revision_;
  // These are of the first of them, if it takes several slices.
  std::optional<RangeCursor> cursor_;
  bool has_keys_ = false;
};

// Whether both branches hold only ranges. As in etcd, a nested transaction counts as a write.
bool IsReadOnly(const Txn& txn);

}  // namespace distdb::etcd

#endif  // DISTDB_CORE_ETCD_READ_H_
