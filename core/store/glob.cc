#include "core/store/glob.h"

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <limits>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {
namespace {

// Takes a bracket's content, behind '[', and its end off `pattern`. Whether
// `byte` is in it.
bool TakeBracket(absl::string_view& pattern, char byte) {
  const auto value = static_cast<unsigned char>(byte);
  const bool negated = !pattern.empty() && pattern.front() == '^';
  if (negated) pattern.remove_prefix(1);
  bool found = false;
  while (!pattern.empty() && pattern.front() != ']') {
    if (pattern.front() == '\\' && pattern.size() >= 2) {
      pattern.remove_prefix(1);
    } else if (pattern.size() >= 3 && pattern[1] == '-') {
      const auto first = static_cast<unsigned char>(pattern[0]);
      const auto last = static_cast<unsigned char>(pattern[2]);
      const unsigned char low = std::min(first, last);
      const unsigned char high = std::max(first, last);
      found = found || (low <= value && value <= high);
      pattern.remove_prefix(3);
      continue;
    }
    found = found || pattern.front() == byte;
    pattern.remove_prefix(1);
  }
  if (!pattern.empty()) pattern.remove_prefix(1);
  return found != negated;
}

// Takes one element that is no star off `pattern`. Whether it matches `byte`.
bool TakeElement(absl::string_view& pattern, char byte) {
  const char element = pattern.front();
  pattern.remove_prefix(1);
  if (element == '?') return true;
  if (element == '[') return TakeBracket(pattern, byte);
  if (element == '\\' && !pattern.empty()) {
    const char literal = pattern.front();
    pattern.remove_prefix(1);
    return literal == byte;
  }
  return element == byte;
}

constexpr size_t kByteValues = 256;

// Follows all ways to match at once. Requires a pattern of at most
// kPatternBytesMax.
bool MatchesInOnePass(absl::string_view pattern, absl::string_view text) {
  using Places = std::bitset<kPatternBytesMax + 1>;
  // For each value of a byte, the elements that match it.
  std::vector<Places> matching(kByteValues);
  // The elements that have a star in front; the end counts as one.
  Places stars;
  size_t elements = 0;
  while (!pattern.empty()) {
    if (pattern.front() == '*') {
      pattern.remove_prefix(1);
      stars.set(elements);
      continue;
    }
    absl::string_view rest;
    for (size_t value = 0; value < kByteValues; ++value) {
      rest = pattern;
      matching[value][elements] = TakeElement(rest, static_cast<char>(value));
    }
    pattern = rest;
    ++elements;
  }
  // The elements that may come next: those before them match what is read.
  Places next;
  next.set(0);
  for (const char byte : text) {
    const Places matched = next & matching[static_cast<unsigned char>(byte)];
    next = (matched << 1) | (next & stars);
  }
  return next[elements];
}

// After so many bytes of the pattern that were compared in vain, it is quicker to
// begin again with MatchesInOnePass. Keys of common length never get there.
size_t VainBytesMax(absl::string_view pattern, absl::string_view text) {
  constexpr size_t kCostOfTextByte = 16;
  if (pattern.size() > kPatternBytesMax) {
    return std::numeric_limits<size_t>::max();
  }
  return kByteValues * pattern.size() + kCostOfTextByte * text.size();
}

}  // namespace

// Where an element fails, only the last star needs to take one byte more: what
// an earlier star could take, the last one can as well.
bool MatchesGlob(absl::string_view pattern, absl::string_view text) {
  const absl::string_view whole_pattern = pattern;
  const absl::string_view whole_text = text;
  const size_t vain_bytes_max = VainBytesMax(pattern, text);
  size_t vain_bytes = 0;
  bool has_star = false;
  absl::string_view after_star;
  absl::string_view text_at_star;
  while (true) {
    if (!pattern.empty() && pattern.front() == '*') {
      pattern.remove_prefix(1);
      has_star = true;
      after_star = pattern;
      text_at_star = text;
      continue;
    }
    if (text.empty()) return pattern.empty();
    if (!pattern.empty() && TakeElement(pattern, text.front())) {
      text.remove_prefix(1);
      continue;
    }
    if (!has_star) return false;
    vain_bytes += after_star.size() - pattern.size();
    if (vain_bytes > vain_bytes_max) {
      return MatchesInOnePass(whole_pattern, whole_text);
    }
    text_at_star.remove_prefix(1);
    pattern = after_star;
    text = text_at_star;
  }
}

std::string GlobPrefix(absl::string_view pattern) {
  std::string prefix;
  while (!pattern.empty()) {
    const char element = pattern.front();
    if (element == '*' || element == '?' || element == '[') break;
    pattern.remove_prefix(1);
    if (element == '\\' && !pattern.empty()) {
      prefix.push_back(pattern.front());
      pattern.remove_prefix(1);
    } else {
      prefix.push_back(element);
    }
  }
  return prefix;
}

}  // namespace distdb
