// KeyGrowth: the creations and deletions among the changes of an MVCC history. The number of keys
// that a range had at a past revision is its present number, less its growth since.
//
// They are kept in blocks, in the order of their revisions. A full block is sorted by key and has
// running sums. So a query scans at most two blocks, and bisects those between. Updates of existing
// keys cost it nothing.

#ifndef DISTDB_CORE_STORE_KEY_GROWTH_H_
#define DISTDB_CORE_STORE_KEY_GROWTH_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"

namespace distdb {

class KeyGrowth {
 public:
  static constexpr size_t kBlockSize = 1024;
  // Changes have lower numbers. That lasts 35 years at a million a second.
  static constexpr uint64_t kChangesMax = uint64_t{1} << 50;

  // The key of the change with this number.
  using KeyOf = absl::FunctionRef<absl::string_view(uint64_t change)>;

  // `delta` is 1 for a creation, and -1 for a deletion.
  void Add(uint64_t change, int delta, KeyOf key_of);
  // The changes before this one are freed.
  void DropBefore(uint64_t change);

  // The net number of keys in [start, end) that the changes from `first` on have created.
  int64_t Since(uint64_t first, absl::string_view start,
                std::optional<absl::string_view> end, KeyOf key_of) const;

 private:
  struct Item {
    uint64_t change : 50 = 0;
    int64_t delta : 2 = 0;
    int64_t sum : 12 = 0;  // Of the deltas up to this one, in a full block.
  };
  static_assert(kBlockSize < 1 << 11, "a sum fits its bits");
  struct Block {
    uint64_t first = UINT64_MAX;
    uint64_t last = 0;
    std::vector<Item> items;
  };

  std::vector<Block> blocks_;
  uint64_t dropped_before_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_KEY_GROWTH_H_
