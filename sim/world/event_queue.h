// EventQueue: what will happen, in the order of (virtual time, sequence).
//
//     now              the current bucket      the wheel                far
//   | at_once_ (FIFO) | soon_ (sorted)        | | |x| | | |x|x| | |   | far_
//
// Two entries of equal time come out in the order in which they were put in, so
// that the order never depends on how the queue is laid out. Idle time costs
// nothing: the next entry is the next moment.
//
// Most of what is put in is due within milliseconds. It waits, unsorted, in a
// wheel of short buckets, and is sorted with its few neighbours when its bucket
// comes: so putting in and taking out cost the same however many entries wait.
// What is due at the very moment of the last Pop comes after all else of that
// moment, and is not sorted at all. What is due beyond the wheel is in a heap.

#ifndef DISTDB_SIM_WORLD_EVENT_QUEUE_H_
#define DISTDB_SIM_WORLD_EVENT_QUEUE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/always_inline.h"
#include "core/base/types.h"
#include "sim/world/bucket_wheel.h"
#include "sim/world/min_heap.h"
#include "sim/world/timed.h"

namespace distdb::sim {

// T is small and cheap to copy; what is large lives elsewhere and is named.
template <typename T>
class EventQueue {
 public:
  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }

  // Requires that `at` is neither negative nor before the last Pop.
  DISTDB_ALWAYS_INLINE void Push(Time at, const T& value) {
    ++size_;
    const uint64_t sequence = next_sequence_++;
    if (at == now_) return at_once_.push_back(value);
    const uint64_t bucket = BucketOf(at);
    if (bucket - current_ - 1 < Wheel::kBuckets - 1) {
      return wheel_.Push(bucket, {at, sequence, value});
    }
    if (bucket <= current_) return PushSoon({at, sequence, value});
    far_.Push({at, sequence, value});
  }

  // When the first entry is due. Requires !empty().
  DISTDB_ALWAYS_INLINE Time NextTime() {
    if (at_once_begin_ < at_once_.size()) return now_;
    if (soon_begin_ == soon_.size()) Turn();
    return soon_[soon_begin_].at;
  }

  // Removes and returns the first entry. Requires !empty().
  DISTDB_ALWAYS_INLINE std::pair<Time, T> Pop() {
    const Time next = NextTime();
    return {next, PopAt(next)};
  }

  // Removes and returns the first entry, which is due at `next`: what
  // NextTime() has just said.
  DISTDB_ALWAYS_INLINE T PopAt(Time next) {
    --size_;
    // What is due at this moment and was put in before it is not in at_once_.
    if (soon_begin_ < soon_.size() && soon_[soon_begin_].at == next) {
      now_ = next;
      return TakeFirst(soon_, soon_begin_).value;
    }
    return TakeFirst(at_once_, at_once_begin_);
  }

 private:
  using Entry = Timed<T>;
  using Wheel = BucketWheel<Entry>;

  // 16 microseconds each, so the wheel goes round in 17 milliseconds.
  static constexpr int kBucketBits = 14;
  static constexpr size_t kSortedByInsertion = 16;

  static uint64_t BucketOf(Time at) {
    return static_cast<uint64_t>(at.value()) >> kBucketBits;
  }

  // The first of a queue that begins at `begin`, which goes on to the next.
  template <typename U>
  static U TakeFirst(std::vector<U>& queue, size_t& begin) {
    const U first = queue[begin++];
    if (begin == queue.size()) {
      queue.clear();
      begin = 0;
    }
    return first;
  }

  // After all that is due at the same time or before.
  void PushSoon(const Entry& entry) {
    // What was taken out gives up its room before there is much of it.
    if (soon_begin_ >= 64 && 2 * soon_begin_ >= soon_.size()) {
      soon_.erase(soon_.begin(), soon_.begin() + soon_begin_);
      soon_begin_ = 0;
    }
    soon_.push_back(entry);
    size_t i = soon_.size() - 1;
    for (; i > soon_begin_ && soon_[i - 1].at > entry.at; --i) {
      soon_[i] = soon_[i - 1];
    }
    soon_[i] = entry;
  }

  // Sorts `soon_`, which has a bucket's entries, the last that was put in
  // first.
  void SortSoon() {
    const size_t size = soon_.size();
    if (size > kSortedByInsertion) {
      return std::sort(soon_.begin(), soon_.end());
    }
    Entry* const entries = soon_.data();
    for (size_t end = 1; end < size; ++end) {
      const Entry entry = entries[end];
      size_t i = end;
      for (; i > 0 && entry < entries[i - 1]; --i) {
        entries[i] = entries[i - 1];
      }
      entries[i] = entry;
    }
  }

  // Goes on to the next bucket that has entries, and sorts these. Requires that
  // there is one, and nothing before it.
  void Turn() {
    const uint64_t in_wheel = wheel_.FirstAfter(current_);
    current_ =
        far_.empty() ? in_wheel : std::min(in_wheel, BucketOf(far_.front().at));
    while (!far_.empty() && BucketOf(far_.front().at) == current_) {
      soon_.push_back(far_.Pop());
    }
    if (in_wheel == current_) wheel_.Take(current_, soon_);
    if (soon_.size() > 1) SortSoon();
  }

  size_t size_ = 0;
  uint64_t next_sequence_ = 0;
  // Of the last Pop; what is in at_once_ is due then.
  Time now_{-1};
  std::vector<T> at_once_;
  size_t at_once_begin_ = 0;
  // Everything in the current bucket or before it is in `soon_`.
  uint64_t current_ = 0;
  std::vector<Entry> soon_;
  size_t soon_begin_ = 0;
  Wheel wheel_;
  MinHeap<Entry> far_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_EVENT_QUEUE_H_
