// Slicer: the budget of the coroutines (core/base/sliced.h) that apply log entries.
//
// A few bytes of an entry can ask for work on millions of keys. That work pauses whenever a slice
// is used up, and where it needs a stored value that is damaged. Where it pauses differs between
// replicas, and never changes what it writes.

#ifndef DISTDB_CORE_STORE_SLICER_H_
#define DISTDB_CORE_STORE_SLICER_H_

#include <algorithm>
#include <coroutine>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "core/base/knob.h"
#include "core/base/sliced.h"
#include "core/base/value.h"

namespace distdb {

class Slicer {
 public:
  // Work is counted in bytes, and kKeyBytes for each key. A slice deletes some 7,000 keys.
  static constexpr size_t kSliceBytes = 1024 * 1024;
  static constexpr size_t kKeyBytes = 128;
  static size_t SliceBytes() { return Lowered(Knob::kApplyBytes, kSliceBytes); }

  // --- For the owner of the work ---

  Slicer() = default;
  // See ValueReader::Equals.
  explicit Slicer(const Digester* digester) : digester_(digester) {}

  // Unless it `awaits_repairs`, a damaged value ends the process. A descriptor is always awaited.
  void BeginSlice(bool awaits_repairs) {
    budget_ = SliceBytes();
    awaits_repairs_ = awaits_repairs;
    awaits_descriptors_ = true;
    awaited_ = Value();
  }
  // The damaged value for which the work has paused, if any.
  const Value& awaited() const { return awaited_; }
  // The stored values that were read since the last call.
  std::vector<Value> TakeRead() { return std::exchange(read_, {}); }
  // Runs all slices at once.
  template <typename T>
  T Finish(Sliced<T> work) {
    while (!work.done()) {
      BeginSlice(/*awaits_repairs=*/false);
      awaits_descriptors_ = false;  // Nothing else runs that could free one.
      work.Resume();
    }
    return work.Take();
  }

  // --- For the work ---

  struct Awaiter : std::suspend_always {
    // NOLINTNEXTLINE(readability-identifier-naming): the language has named it.
    bool await_ready() const { return goes_on; }
    bool goes_on = false;
  };

  size_t& budget() { return budget_; }
  void Spend(size_t bytes) { budget_ -= std::min(budget_, bytes); }
  // For reading or copying it. A stored one may cost a page of the disk, however short it is.
  void SpendOn(const ValueView& value) {
    constexpr size_t kPageBytes = 4096;
    Spend(value.size() + (value.is_stored() ? kPageBytes : 0));
  }
  // Suspends if the slice is used up. So the budget is positive afterwards.
  Awaiter Pause() const { return {{}, budget_ > 0}; }
  // `damaged` could not be read. Afterwards it is worth another try.
  Awaiter AwaitRepair(const Value& damaged) {
    if (awaits_repairs_ || (awaits_descriptors_ && damaged.LacksDescriptor())) {
      awaited_ = damaged;
    } else {
      ValueView(damaged).MustRead();
    }
    return {};
  }
  // For a value that the entry is about to replace.
  Sliced<> Read(Value value, std::string& to) {
    while (!value.Read(to)) co_await AwaitRepair(value);
    SpendOn(value);
    read_.push_back(std::move(value));
  }
  // For a ValueReader of such values.
  std::vector<Value>& read() { return read_; }
  const Digester* digester() const { return digester_; }

 private:
  const Digester* digester_ = nullptr;
  size_t budget_ = SliceBytes();
  bool awaits_repairs_ = false;
  bool awaits_descriptors_ = false;
  Value awaited_;
  std::vector<Value> read_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_SLICER_H_
