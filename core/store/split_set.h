// SplitSet: a hash set whose growth never stalls the event loop.
//
// A hash table rehashes all of its slots when it grows, which takes half a second for a million.
// So a large set is split by hash into tables that grow one at a time. Their order differs from
// one process to the next, and nothing outside this class can see it.
//
// Slots need not hold their keys. A caller names one by its hash, which `HashOf` must also give
// for the slot, and by a predicate.

#ifndef DISTDB_CORE_STORE_SPLIT_SET_H_
#define DISTDB_CORE_STORE_SPLIT_SET_H_

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/hash/hash.h"
#include "absl/strings/string_view.h"
#include "core/base/knob.h"

namespace distdb {

inline size_t HashOfKey(absl::string_view key) {
  return absl::Hash<absl::string_view>()(key);
}

template <typename Slot, typename HashOf>
class SplitSet {
 public:
  // No insertion or erasure rehashes more than kSplitAt slots, or about one in kTables.
  static constexpr size_t kSplitAt = 7'000;
  static constexpr size_t kTables = 256;

  // Null if there is none. Valid until the next insertion or erasure.
  template <typename Matches>
  const Slot* Find(size_t hash, Matches matches) const {
    const Table& table = TableOf(hash);
    const auto found = table.find(Probe<Matches>{hash, matches});
    return found == table.end() ? nullptr : &*found;
  }
  void Prefetch(size_t hash) const { TableOf(hash).prefetch(Hashed{hash}); }

  // Inserts `slot` unless one matches. Returns that one, or else null.
  template <typename Matches>
  const Slot* Insert(size_t hash, Matches matches, const Slot& slot) {
    if (small_.size() >= Lowered(Knob::kUnsplitIndexKeys, kSplitAt)) Split();
    bool is_new = false;
    const auto found = TableOf(hash).lazy_emplace(Probe<Matches>{hash, matches},
                                                  [&](const auto& construct) {
                                                    construct(slot);
                                                    is_new = true;
                                                  });
    return is_new ? nullptr : &*found;
  }

  // Returns whether there was one.
  template <typename Matches>
  bool Erase(size_t hash, Matches matches) {
    // A table with so many places per slot is made anew, unless it is small.
    constexpr size_t kShrinksAt = 16;
    constexpr size_t kSmallTable = 64;
    Table& table = TableOf(hash);
    if (table.erase(Probe<Matches>{hash, matches}) == 0) return false;
    if (table.capacity() > kSmallTable &&
        table.capacity() / kShrinksAt > table.size())
      table.rehash(0);
    return true;
  }

  // Makes room for so many slots in all.
  void Reserve(size_t slots) {
    if (tables_.empty() && slots <= Lowered(Knob::kUnsplitIndexKeys, kSplitAt))
      return small_.reserve(slots);
    if (tables_.empty()) Split();
    for (Table& table : tables_) table.reserve(slots / kTables);
  }

 private:
  struct Hashed {
    size_t hash;
  };
  template <typename Matches>
  struct Probe {
    size_t hash;
    const Matches& matches;
  };
  struct Hash {
    using is_transparent = void;
    size_t operator()(const Slot& slot) const { return HashOf()(slot); }
    size_t operator()(const Hashed& hashed) const { return hashed.hash; }
    template <typename Matches>
    size_t operator()(const Probe<Matches>& probe) const {
      return probe.hash;
    }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(const Slot& a, const Slot& b) const { return a == b; }
    template <typename Matches>
    bool operator()(const Slot& slot, const Probe<Matches>& probe) const {
      return probe.matches(slot);
    }
  };
  using Table = absl::flat_hash_set<Slot, Hash, Equal>;  // not iterated

  // By the highest bits of the hash, as a table uses the lowest.
  static size_t NumberOf(size_t hash) {
    return hash / (~size_t{0} / kTables + 1);
  }
  const Table& TableOf(size_t hash) const {
    return tables_.empty() ? small_ : tables_[NumberOf(hash)];
  }
  Table& TableOf(size_t hash) {
    return tables_.empty() ? small_ : tables_[NumberOf(hash)];
  }

  void Split() {
    tables_.resize(kTables);
    for (const Slot& slot : std::exchange(small_, Table()))
      TableOf(HashOf()(slot)).insert(slot);
  }

  Table small_;  // Empty once there are tables.
  std::vector<Table> tables_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_SPLIT_SET_H_
