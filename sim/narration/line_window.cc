#include "sim/narration/line_window.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace distdb::sim {

void LineWindow::Add(std::string line) {
  if (kept_ == lines_max_ && wanted_ == 0) {
    ++following_;
    return;
  }
  if (wanted_ > 0) --wanted_;
  body_.push_back({std::move(line)});
  if (++kept_ <= lines_max_ / 4) {
    for (; !body_.empty(); body_.pop_front()) head_ += body_.front().text;
  } else if (kept_ > lines_max_) {
    for (; body_.front().is_pinned; body_.pop_front()) {
      head_ += body_.front().text;
    }
    body_.pop_front();
    --kept_;
    ++skipped_;
  }
}

void LineWindow::Pin(std::string line) {
  body_.push_back({std::move(line), true});
}

std::string LineWindow::Text(absl::string_view prefix) const {
  std::string text = head_;
  if (skipped_ > 0) {
    absl::StrAppend(&text, prefix, "… ", skipped_,
                    " lines omitted (--from and --to select others)\n");
  }
  for (const Line& line : body_) text += line.text;
  if (following_ > 0) {
    absl::StrAppend(&text, prefix, "… and ", following_, " more lines\n");
  }
  return text;
}

}  // namespace distdb::sim
