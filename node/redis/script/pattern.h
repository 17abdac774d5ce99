// Patterns of Lua 5.1 (its manual, 5.4.1), matched with an eye on the clock.
//
// Lua's own functions try every way in which a pattern may match. That can take hours, in
// which nobody can interrupt them, and a node would do nothing else. The functions here
// find the same, and ask every now and then whether to go on.
//
// They take the places of string.find, match, gmatch and gsub.

#ifndef DISTDB_NODE_REDIS_SCRIPT_PATTERN_H_
#define DISTDB_NODE_REDIS_SCRIPT_PATTERN_H_

#include <array>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace distdb {

class PatternMatcher {
 public:
  static constexpr size_t kCapturesMax = 32;
  struct Capture {
    size_t begin = 0;
    size_t size = 0;
    bool is_place = false;  // "()": `begin` alone is meant.
    bool is_open = false;
  };

  // Both texts outlive it. `go_on` is called now and then, and ends the match by an
  // exception.
  PatternMatcher(absl::string_view text, absl::string_view pattern,
                 std::function<void()> go_on)
      : text_(text), pattern_(pattern), go_on_(std::move(go_on)) {}

  // Where a match that begins at `from` ends; nothing: there is none, or error() says
  // why the pattern is none.
  std::optional<size_t> MatchAt(size_t from);

  size_t captures() const { return count_; }
  const Capture& capture(size_t index) const { return captures_[index]; }
  const std::string& error() const { return error_; }

 private:
  using End = std::optional<size_t>;

  End Match(size_t at, size_t item);
  End MatchSingle(size_t at, size_t item);
  End MatchMost(size_t at, size_t item, size_t next, size_t least);
  End MatchLeast(size_t at, size_t item, size_t next);
  End MatchEscaped(size_t at, size_t item);
  End MatchBalance(size_t at, size_t item);
  End MatchFrontier(size_t at, size_t item);
  End MatchSame(size_t at, size_t item);
  End Open(size_t at, size_t item);
  End Close(size_t at, size_t item);
  // Where the single character or set that begins at `item` ends; 0: an error.
  size_t EndOfSingle(size_t item);
  bool IsSingle(size_t at, size_t item, size_t end) const;
  bool IsInSet(unsigned char c, size_t item, size_t end) const;
  End Fail(const char* error) {
    if (error_.empty()) error_ = error;
    return std::nullopt;
  }
  void Count() {
    if (++steps_ % kLookAfter == 0) go_on_();
  }

  static constexpr size_t kLookAfter = 4096;
  static constexpr int kDepthMax = 2000;

  absl::string_view text_;
  absl::string_view pattern_;
  std::function<void()> go_on_;
  std::array<Capture, kCapturesMax> captures_;
  size_t count_ = 0;
  size_t steps_ = 0;
  int depth_ = 0;
  std::string error_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_PATTERN_H_
