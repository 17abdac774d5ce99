#include "core/store/value_walk.h"

#include <algorithm>

#include "core/knob.h"

namespace distdb {

bool ValueWalk::Next(const Store& store, absl::FunctionRef<void(Value)> visit) {
  constexpr size_t kSliceItems = 5'000;
  size_t left = Lowered(Knob::kWalkedValues, kSliceItems);
  const auto take = [&](const ValueView& value) {
    if (value.is_stored()) visit(value.stored());
    --left;
  };
  // The history comes last, since an overwritten value moves there.
  if (next_key_.has_value()) {
    const Store::Map& entries = store.unsettled_entries();
    auto it = entries.lower_bound(*next_key_);
    for (; it != entries.end() && left > 0; ++it) take(it->entry.value);
    next_key_.reset();
    if (it != entries.end()) next_key_.emplace(it.key());
  }
  const KeyHistory* const history = store.history();
  if (next_key_.has_value() || history == nullptr)
    return !next_key_.has_value();
  next_change_ = std::max(next_change_, history->FirstOf(history->compacted()));
  for (; next_change_ < history->end() && left > 0; ++next_change_) {
    const auto before = history->At(next_change_).before;
    take(before.has_value() ? before->value : ValueView());
  }
  return next_change_ >= history->end();
}

}  // namespace distdb
