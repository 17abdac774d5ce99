#include "node/redis/script/pattern.h"

#include <cctype>
#include <cstddef>
#include <optional>

#include "absl/strings/string_view.h"

namespace distdb {
namespace {

constexpr char kEscape = '%';

// Whether `c` is of the class that a letter names; a capital names the others.
bool IsOfClass(unsigned char c, char name) {
  const auto letter = static_cast<unsigned char>(name);
  bool is = false;
  switch (std::tolower(letter)) {
    case 'a':
      is = std::isalpha(c) != 0;
      break;
    case 'c':
      is = std::iscntrl(c) != 0;
      break;
    case 'd':
      is = std::isdigit(c) != 0;
      break;
    case 'l':
      is = std::islower(c) != 0;
      break;
    case 'p':
      is = std::ispunct(c) != 0;
      break;
    case 's':
      is = std::isspace(c) != 0;
      break;
    case 'u':
      is = std::isupper(c) != 0;
      break;
    case 'w':
      is = std::isalnum(c) != 0;
      break;
    case 'x':
      is = std::isxdigit(c) != 0;
      break;
    case 'z':
      is = c == 0;
      break;
    default:
      return letter == c;
  }
  return is != (std::isupper(letter) != 0);
}

}  // namespace

std::optional<size_t> PatternMatcher::MatchAt(size_t from) {
  count_ = 0;
  return Match(from, 0);
}

// Items that can match in one way only are gone through here, the others by a call.
PatternMatcher::End PatternMatcher::Match(size_t at, size_t item) {
  if (depth_ == kDepthMax) return Fail("pattern too complex");
  ++depth_;
  End end;
  while (true) {
    Count();
    if (item == pattern_.size()) {
      end = at;
      break;
    }
    const char first = pattern_[item];
    if (first == '(') {
      end = Open(at, item);
      break;
    }
    if (first == ')') {
      end = Close(at, item);
      break;
    }
    if (first == '$' && item + 1 == pattern_.size()) {
      if (at == text_.size()) end = at;
      break;
    }
    if (first == kEscape && item + 1 < pattern_.size()) {
      const char what = pattern_[item + 1];
      if (what == 'b' || what == 'f' ||
          std::isdigit(static_cast<unsigned char>(what)) != 0) {
        end = MatchEscaped(at, item);
        break;
      }
    }
    const size_t next = EndOfSingle(item);
    if (next == 0) break;
    const char suffix = next < pattern_.size() ? pattern_[next] : '\0';
    if (suffix == '*' || suffix == '+' || suffix == '-' || suffix == '?') {
      end = MatchSingle(at, item);
      break;
    }
    if (!IsSingle(at, item, next)) break;
    ++at;
    item = next;
  }
  --depth_;
  return end;
}

// One with a suffix that says how often.
PatternMatcher::End PatternMatcher::MatchSingle(size_t at, size_t item) {
  const size_t next = EndOfSingle(item);
  switch (pattern_[next]) {
    case '*':
      return MatchMost(at, item, next, 0);
    case '+':
      return MatchMost(at, item, next, 1);
    case '-':
      return MatchLeast(at, item, next);
    default:
      break;
  }
  if (IsSingle(at, item, next)) {
    const End end = Match(at + 1, next + 1);
    if (end.has_value() || !error_.empty()) return end;
  }
  return Match(at, next + 1);
}

PatternMatcher::End PatternMatcher::MatchMost(size_t at, size_t item,
                                              size_t next, size_t least) {
  size_t count = 0;
  for (; IsSingle(at + count, item, next); ++count) Count();
  for (; count + 1 > least; --count) {
    const End end = Match(at + count, next + 1);
    if (end.has_value() || !error_.empty() || count == 0) return end;
  }
  return std::nullopt;
}

PatternMatcher::End PatternMatcher::MatchLeast(size_t at, size_t item,
                                               size_t next) {
  while (true) {
    const End end = Match(at, next + 1);
    if (end.has_value() || !error_.empty()) return end;
    if (!IsSingle(at, item, next)) return std::nullopt;
    ++at;
  }
}

PatternMatcher::End PatternMatcher::MatchEscaped(size_t at, size_t item) {
  switch (pattern_[item + 1]) {
    case 'b':
      return MatchBalance(at, item);
    case 'f':
      return MatchFrontier(at, item);
    default:
      return MatchSame(at, item);
  }
}

// %bxy: from an x to the y that ends it.
PatternMatcher::End PatternMatcher::MatchBalance(size_t at, size_t item) {
  if (item + 3 >= pattern_.size()) return Fail("unbalanced pattern");
  const char opens = pattern_[item + 2];
  const char closes = pattern_[item + 3];
  if (at == text_.size() || text_[at] != opens) return std::nullopt;
  size_t open = 1;
  for (size_t i = at + 1; i < text_.size(); ++i) {
    Count();
    if (text_[i] == closes) {
      if (--open == 0) return Match(i + 1, item + 4);
    } else if (text_[i] == opens) {
      ++open;
    }
  }
  return std::nullopt;
}

// %f[set]: where the set begins. The text has a zero byte at each end.
PatternMatcher::End PatternMatcher::MatchFrontier(size_t at, size_t item) {
  const size_t set = item + 2;
  if (set >= pattern_.size() || pattern_[set] != '[') {
    return Fail("missing '[' after '%f' in pattern");
  }
  const size_t next = EndOfSingle(set);
  if (next == 0) return std::nullopt;
  const auto before = static_cast<unsigned char>(at == 0 ? 0 : text_[at - 1]);
  const auto here =
      static_cast<unsigned char>(at == text_.size() ? 0 : text_[at]);
  if (IsInSet(before, set, next) || !IsInSet(here, set, next)) {
    return std::nullopt;
  }
  return Match(at, next);
}

// %1: what the first capture has.
PatternMatcher::End PatternMatcher::MatchSame(size_t at, size_t item) {
  const auto index = static_cast<size_t>(pattern_[item + 1] - '1');
  if (index >= count_ || captures_[index].is_open) {
    return Fail("invalid capture index");
  }
  const Capture& same = captures_[index];
  if (same.is_place ||
      text_.substr(at, same.size) != text_.substr(same.begin, same.size)) {
    return std::nullopt;
  }
  return Match(at + same.size, item + 2);
}

PatternMatcher::End PatternMatcher::Open(size_t at, size_t item) {
  if (count_ == kCapturesMax) return Fail("too many captures");
  const bool is_place = item + 1 < pattern_.size() && pattern_[item + 1] == ')';
  const size_t before = count_++;
  captures_[before] = {
      .begin = at, .size = 0, .is_place = is_place, .is_open = !is_place};
  const End end = Match(at, item + (is_place ? 2 : 1));
  if (!end.has_value()) count_ = before;
  return end;
}

PatternMatcher::End PatternMatcher::Close(size_t at, size_t item) {
  size_t last = count_;
  while (last > 0 && !captures_[last - 1].is_open) --last;
  if (last == 0) return Fail("invalid pattern capture");
  Capture& closed = captures_[last - 1];
  closed.size = at - closed.begin;
  closed.is_open = false;
  const End end = Match(at, item + 1);
  if (!end.has_value()) closed.is_open = true;
  return end;
}

size_t PatternMatcher::EndOfSingle(size_t item) {
  if (pattern_[item] == kEscape) {
    if (item + 1 < pattern_.size()) return item + 2;
    Fail("malformed pattern (ends with '%')");
    return 0;
  }
  if (pattern_[item] != '[') return item + 1;
  size_t i = item + 1;
  if (i < pattern_.size() && pattern_[i] == '^') ++i;
  // A ']' that comes first is one of the set.
  for (bool is_first = true; i < pattern_.size(); ++i, is_first = false) {
    if (pattern_[i] == ']' && !is_first) return i + 1;
    if (pattern_[i] == kEscape) ++i;
  }
  Fail("malformed pattern (missing ']')");
  return 0;
}

bool PatternMatcher::IsSingle(size_t at, size_t item, size_t end) const {
  if (at >= text_.size()) return false;
  const auto c = static_cast<unsigned char>(text_[at]);
  switch (pattern_[item]) {
    case '.':
      return true;
    case kEscape:
      return IsOfClass(c, pattern_[item + 1]);
    case '[':
      return IsInSet(c, item, end);
    default:
      return text_[at] == pattern_[item];
  }
}

bool PatternMatcher::IsInSet(unsigned char c, size_t item, size_t end) const {
  const size_t last = end - 1;  // The ']'.
  size_t i = item + 1;
  const bool is_without = pattern_[i] == '^';
  if (is_without) ++i;
  for (; i < last; ++i) {
    if (pattern_[i] == kEscape) {
      ++i;
      if (IsOfClass(c, pattern_[i])) return !is_without;
    } else if (i + 2 < last && pattern_[i + 1] == '-') {
      if (static_cast<unsigned char>(pattern_[i]) <= c &&
          c <= static_cast<unsigned char>(pattern_[i + 2])) {
        return !is_without;
      }
      i += 2;
    } else if (static_cast<unsigned char>(pattern_[i]) == c) {
      return !is_without;
    }
  }
  return is_without;
}

}  // namespace distdb
