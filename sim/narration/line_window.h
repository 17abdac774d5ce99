// LineWindow: chooses the lines of a long diagram or transcript that are kept.
//
// It keeps the first `lines_max` lines. If a marked line would be lost, it keeps the
// first quarter of those, the lines that lead up to the mark, and a few after it.

#ifndef DISTDB_SIM_NARRATION_LINE_WINDOW_H_
#define DISTDB_SIM_NARRATION_LINE_WINDOW_H_

#include <cstdint>
#include <deque>
#include <string>

#include "absl/strings/string_view.h"

namespace distdb::sim {

class LineWindow {
 public:
  LineWindow(uint64_t lines_max, bool expects_mark)
      : lines_max_(lines_max), wanted_(expects_mark ? ~uint64_t{0} : 0) {}

  // Each line ends with a newline.
  void Add(std::string line);
  // The line that was added last is the mark.
  void Mark() { wanted_ = lines_max_ / 20; }
  // Adds a line that is always kept, and does not count.
  void Pin(std::string line);

  // The notes on omitted lines begin with `prefix`.
  std::string Text(absl::string_view prefix = "") const;

 private:
  struct Line {
    std::string text;
    bool is_pinned = false;
  };

  const uint64_t lines_max_;
  uint64_t wanted_;  // So many further lines displace earlier ones.
  uint64_t kept_ = 0;
  std::string head_;
  uint64_t skipped_ = 0;
  std::deque<Line> body_;
  uint64_t following_ = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_NARRATION_LINE_WINDOW_H_
