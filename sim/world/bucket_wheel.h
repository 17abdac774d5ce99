// BucketWheel: entries by the bucket of time in which they are due.
//
// It has room for the kBuckets - 1 buckets after the current one, which the
// caller knows: a bucket's place is used again by the one that comes kBuckets
// later. Putting in and taking out cost the same however many entries there are.

#ifndef DISTDB_SIM_WORLD_BUCKET_WHEEL_H_
#define DISTDB_SIM_WORLD_BUCKET_WHEEL_H_

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include "core/base/always_inline.h"

namespace distdb::sim {

// T is small and cheap to copy.
template <typename T>
class BucketWheel {
 public:
  static constexpr uint64_t kBuckets = 1024;
  // The largest number: of no bucket.
  static constexpr uint64_t kNoBucket = std::numeric_limits<uint64_t>::max();

  BucketWheel() { heads_.fill(kNone); }

  DISTDB_ALWAYS_INLINE void Push(uint64_t bucket, const T& entry) {
    uint32_t node = free_;
    if (node == kNone) {
      node = MoreNodes();
    } else {
      free_ = nodes_[node].next;
    }
    const size_t slot = bucket % kBuckets;
    nodes_[node] = {entry, heads_[slot]};
    heads_[slot] = node;
    used_[slot / 64] |= uint64_t{1} << (slot % 64);
  }

  // The first bucket after `current` that has entries, or kNoBucket.
  uint64_t FirstAfter(uint64_t current) const {
    const uint64_t begin = current + 1;
    // Word by word, once round and again the word where that began.
    for (size_t i = 0; i <= kWords; ++i) {
      const size_t word = (begin / 64 + i) % kWords;
      uint64_t bits = used_[word];
      if (i == 0) bits &= ~uint64_t{0} << (begin % 64);
      if (bits == 0) continue;
      const uint64_t slot =
          64 * word + static_cast<size_t>(std::countr_zero(bits));
      return begin + (slot - begin) % kBuckets;
    }
    return kNoBucket;
  }

  // Removes what is due in `bucket`, and appends it to `to`: what was put in
  // last comes first.
  void Take(uint64_t bucket, std::vector<T>& to) {
    const size_t slot = bucket % kBuckets;
    used_[slot / 64] &= ~(uint64_t{1} << (slot % 64));
    uint32_t node = std::exchange(heads_[slot], kNone);
    while (node != kNone) {
      to.push_back(nodes_[node].entry);
      const uint32_t next = std::exchange(nodes_[node].next, free_);
      free_ = node;
      node = next;
    }
  }

 private:
  static constexpr size_t kWords = kBuckets / 64;
  static constexpr uint32_t kNone = std::numeric_limits<uint32_t>::max();

  struct Node {
    T entry;
    uint32_t next;
  };

  uint32_t MoreNodes() {
    nodes_.emplace_back();
    return static_cast<uint32_t>(nodes_.size() - 1);
  }

  // Per bucket a list of nodes, and a bit that says if it has any.
  std::array<uint32_t, kBuckets> heads_;
  std::array<uint64_t, kWords> used_{};
  std::vector<Node> nodes_;
  uint32_t free_ = kNone;  // A list of nodes, too.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_BUCKET_WHEEL_H_
