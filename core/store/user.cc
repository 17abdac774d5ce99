#include "core/store/user.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "core/base/key_prefix.h"
#include "core/store/glob.h"

namespace distdb {
namespace {

constexpr absl::string_view kZeroByte("\0", 1);

// Whether every key of a range that has an end begins with `prefix`.
bool IsWithinPrefix(absl::string_view key, absl::string_view end,
                    const std::string& prefix) {
  if (!absl::StartsWith(key, prefix)) return false;
  if (end == kZeroByte) return prefix.empty();
  if (end <= key || absl::StartsWith(end, prefix)) return true;
  const std::string after = EndOfPrefix(prefix);
  return after.empty() || end <= after;
}

bool PatternCovers(const std::string& pattern, absl::string_view key,
                   absl::string_view end) {
  if (end.empty()) return MatchesGlob(pattern, key);
  const std::string prefix = GlobPrefix(pattern);
  return pattern == prefix + "*" && IsWithinPrefix(key, end, prefix);
}

}  // namespace

KeyRanges::KeyRanges(std::vector<std::pair<std::string, std::string>> ranges) {
  for (auto& [key, end] : ranges) {
    if (end.empty()) {
      end = key + '\0';
      continue;
    }
    if (end == kZeroByte) end.clear();
    // That is how etcd says "from the first key", and Redis has an empty one.
    if (key == kZeroByte) key.clear();
  }
  std::sort(ranges.begin(), ranges.end());
  for (auto& range : ranges) {
    std::string* const last = spans_.empty() ? nullptr : &spans_.back().second;
    if (last == nullptr || (!last->empty() && *last < range.first)) {
      spans_.push_back(std::move(range));
    } else if (!last->empty() &&
               (range.second.empty() || *last < range.second)) {
      *last = std::move(range.second);
    }
  }
}

bool KeyRanges::Covers(absl::string_view key, absl::string_view end) const {
  const auto after = std::partition_point(
      spans_.begin(), spans_.end(),
      [key](const auto& span) { return span.first <= key; });
  if (after == spans_.begin()) return false;
  const std::string& limit = std::prev(after)->second;
  return limit.empty() || (key < limit && end != kZeroByte && end <= limit);
}

bool KeyRanges::Covers(const KeyRanges& other) const {
  return std::all_of(
      other.spans_.begin(), other.spans_.end(), [&](const auto& span) {
        return Covers(span.first, span.second.empty()
                                      ? kZeroByte
                                      : absl::string_view(span.second));
      });
}

bool KeepsRights(const User& before, const User& after) {
  if ((before.rights & ~after.rights) != 0 ||
      (before.may_run_scripts && !after.may_run_scripts))
    return false;
  if (HasUnrestricted(&after, before.rights)) return true;
  if (!before.ranges.has_value() || !after.ranges.has_value())
    return before.ranges == after.ranges && before.keys == after.keys;
  return after.ranges->readable.Covers(before.ranges->readable) &&
         after.ranges->writable.Covers(before.ranges->writable);
}

bool MayAccess(const User* user, uint8_t rights, absl::string_view key,
               absl::string_view end) {
  if (HasUnrestricted(user, rights)) return true;
  if ((user->rights & rights) != rights) return false;
  if (user->ranges.has_value()) {
    return ((rights & kRightToRead) == 0 ||
            user->ranges->readable.Covers(key, end)) &&
           ((rights & kRightToWrite) == 0 ||
            user->ranges->writable.Covers(key, end));
  }
  return std::any_of(user->keys.begin(), user->keys.end(),
                     [&](const std::string& pattern) {
                       return PatternCovers(pattern, key, end);
                     });
}

bool HasUnrestricted(const User* user, uint8_t rights) {
  return user == nullptr || ((user->rights & rights) == rights &&
                             user->keys.empty() && !user->ranges.has_value());
}

}  // namespace distdb
