#include "node/run/damaged_keys.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/store/store.h"

namespace distdb {
namespace {

std::string NameOf(const Store& store, absl::string_view key, Revision revision,
                   const Value& value) {
  constexpr size_t kShownBytes = 512;
  const EntryPtr entry = store.Peek(key);
  const bool is_current =
      entry != nullptr && entry->value.stored().shared() == value.shared();
  return absl::StrCat(
      "\"", absl::CHexEscape(key.substr(0, kShownBytes)), "\"",
      key.size() > kShownBytes ? "..." : "",
      is_current ? "" : absl::StrCat(" (old revision ", revision, ")"));
}

}  // namespace

bool DamagedKeys::DoManyReadsFail() const {
  const ValueSegments& values = driver_.log().values();
  return values.damaged() >=
         std::clamp<uint64_t>(values.usage().values / 100, 10, 1'000);
}

void DamagedKeys::Turn(Time now) {
  // Overwriting a key leaves its damaged value in the history, and so the number unchanged.
  constexpr Duration kRefresh = 30 * kSecond;
  const size_t damaged = driver_.log().values().damaged();
  // The first walk should precede the repair.
  if (now < due_at_ && (damaged == 0 || damaged_ > 0)) return;
  due_at_ = now + kSecond;
  if (walk_.has_value()) return Walk(now);
  if (damaged == damaged_ && (damaged == 0 || now < walked_at_ + kRefresh))
    return;
  LogCount(damaged);
  damaged_ = damaged;
  if (damaged == 0) return text_.clear();
  walk_.emplace();
  Walk(now);
}

void DamagedKeys::LogCount(size_t damaged) {
  if (damaged == 0)
    return narrator_.Info("log_mended", "all values can be read again");
  if (damaged_ > 0) return;
  narrator_.Error(
      "log_damaged",
      absl::StrCat(
          "values that cannot be read: ", damaged,
          driver_.replica().Members().size() > 1
              ? "; this node is fetching them from its peers"
              : "; overwrite or delete their keys, or restore a backup",
          driver_.replica().AwaitsRepair()
              ? ", and serves no client until it has one that a write needs"
              : ""));
}

void DamagedKeys::Walk(Time now) {
  const Store& store = driver_.replica().store();
  const auto note = [&](absl::string_view key, Revision revision,
                        const Value& value) {
    if (value.is_damaged() && ++found_ <= kNamesMax)
      names_.push_back(NameOf(store, key, revision, value));
  };
  if (!walk_->NextWithKeys(store, note) && found_ <= kNamesMax) {
    due_at_ = now + kMillisecond;
    return;
  }
  walk_.reset();
  walked_at_ = now;
  std::string text = absl::StrJoin(std::exchange(names_, {}), ", ");
  if (std::exchange(found_, 0) > kNamesMax) text += ", and more";
  if (!text.empty() && text != text_)
    narrator_.Error("log_damaged", "keys with damaged values: " + text);
  text_ = std::move(text);
}

}  // namespace distdb
