#include "core/store/value_walk.h"

#include <algorithm>
#include <utility>

#include "core/base/knob.h"

namespace distdb {

bool ValueWalk::Next(const Store& store, absl::FunctionRef<void(Value)> visit) {
  return NextWithKeys(store, [&](absl::string_view, Revision, Value value) {
    visit(std::move(value));
  });
}

bool ValueWalk::NextWithKeys(const Store& store, Visit visit) {
  constexpr size_t kSliceItems = 5'000;
  size_t left = Lowered(Knob::kWalkedValues, kSliceItems);
  // The history comes last, since an overwritten value moves there.
  if (next_key_.has_value()) {
    const Store::Map& entries = store.unsettled_entries();
    auto it = entries.lower_bound(*next_key_);
    for (; it != entries.end() && left > 0; ++it, --left) {
      const Entry entry = it->entry;
      if (entry.value.is_stored())
        visit(it.key(), LineageOf(entry).mod_revision, entry.value.stored());
    }
    next_key_.reset();
    if (it != entries.end()) next_key_.emplace(it.key());
  }
  const KeyHistory* const history = store.history();
  if (next_key_.has_value() || history == nullptr)
    return !next_key_.has_value();
  next_change_ = std::max(next_change_, history->FirstOf(history->compacted()));
  for (; next_change_ < history->end() && left > 0; ++next_change_, --left) {
    const auto& change = history->ChangeAt(next_change_);
    if (!change.before.has_value()) continue;
    const ValueView value = change.before->value;
    if (value.is_stored())
      visit(change.key, change.before->lineage.mod_revision, value.stored());
  }
  return next_change_ >= history->end();
}

}  // namespace distdb
