#include "node/demo/line_reader.h"

#include <histedit.h>
#include <termios.h>
#include <unistd.h>

#include <clocale>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace distdb {
namespace {

constexpr int kHistoryLines = 1000;

// libedit is not thread-safe, so LeaveTerminal restores the settings without it.
std::mutex mutex;               // Guards the other two.
std::optional<termios> before;  // Set if libedit may have changed them.
bool has_left = false;

// Returns false after LeaveTerminal.
bool EnterRawMode(EditLine* editor) {
  const std::scoped_lock lock(mutex);
  return !has_left && el_set(editor, EL_PREP_TERM, 1) == 0;
}

}  // namespace

LineReader::LineReader(std::string prompt)
    : prompt_(std::move(prompt)), is_terminal_(isatty(STDIN_FILENO) == 1) {
  const std::scoped_lock lock(mutex);
  const char* const kind = std::getenv("TERM");
  termios settings{};
  // Without a UTF-8 locale libedit would drop each non-ASCII character.
  if (has_left || kind == nullptr || absl::string_view(kind) == "dumb" ||
      isatty(STDERR_FILENO) != 1 || tcgetattr(STDIN_FILENO, &settings) != 0 ||
      std::setlocale(LC_CTYPE, "C.UTF-8") == nullptr) {
    return;
  }
  before = settings;
  history_.reset(history_init());
  HistEvent event;
  history(history_.get(), &event, H_SETSIZE, kHistoryLines);
  history(history_.get(), &event, H_SETUNIQUE, 1);
  editor_.reset(el_init("distdb", stdin, stderr, stderr));
  EditLine* const editor = editor_.get();
  el_set(editor, EL_CLIENTDATA, this);
  el_set(editor, EL_PROMPT, &PromptOf);
  el_set(editor, EL_HIST, &history, history_.get());
  el_set(editor, EL_SIGNAL, 1);  // For Ctrl-Z, `fg` and a resized window.
  el_set(editor, EL_EDITOR, "emacs");
  // As in a shell, but a tab is text.
  for (const auto& [key, command] : {std::pair{"^W", "ed-delete-prev-word"},
                                     {"^U", "vi-kill-line-prev"},
                                     {"^I", "ed-insert"},
                                     {"\\e[1~", "ed-move-to-beg"},
                                     {"\\e[3~", "ed-delete-next-char"},
                                     {"\\e[4~", "ed-move-to-end"}}) {
    el_set(editor, EL_BIND, key, command, nullptr);
  }
}

const char* LineReader::PromptOf(EditLine* editor) {
  void* reader = nullptr;
  el_get(editor, EL_CLIENTDATA, &reader);
  return static_cast<LineReader*>(reader)->prompt_.c_str();
}

void LineReader::LeaveTerminal() {
  const std::scoped_lock lock(mutex);
  has_left = true;
  // In the background the terminal belongs to another job, and SIGTTOU would stop this process.
  const pid_t foreground = tcgetpgrp(STDIN_FILENO);
  if (before.has_value() && (foreground == -1 || foreground == getpgrp())) {
    tcsetattr(STDIN_FILENO, TCSADRAIN, &*before);
  }
}

std::optional<std::string> LineReader::Next() {
  if (editor_ != nullptr && EnterRawMode(editor_.get())) return Edit();
  if (is_terminal_) std::fputs(prompt_.c_str(), stderr);
  std::string line;
  if (std::getline(std::cin, line)) return line;
  // Ctrl-D leaves the cursor after the prompt.
  if (is_terminal_) std::fputs("\n", stderr);
  return std::nullopt;
}

std::optional<std::string> LineReader::Edit() {
  int size = 0;
  const char* const typed = el_gets(editor_.get(), &size);
  if (typed == nullptr) {
    std::fputs("\n", stderr);
    return std::nullopt;
  }
  std::string line(absl::StripSuffix(typed, "\n"));
  HistEvent event;
  if (!absl::StripAsciiWhitespace(line).empty()) {
    history(history_.get(), &event, H_ENTER, line.c_str());
  }
  return line;
}

}  // namespace distdb
