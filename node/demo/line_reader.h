// LineReader: the lines of standard input. At a terminal, libedit provides editing and a history.
//
// The terminal does not echo while a line is typed, so a thread that exits the process meanwhile
// must call LeaveTerminal first.

#ifndef DISTDB_NODE_DEMO_LINE_READER_H_
#define DISTDB_NODE_DEMO_LINE_READER_H_

#include <histedit.h>

#include <memory>
#include <optional>
#include <string>

namespace distdb {

class LineReader {
 public:
  // The prompt is shown only at a terminal, on standard error.
  explicit LineReader(std::string prompt);
  LineReader(const LineReader&) = delete;
  LineReader& operator=(const LineReader&) = delete;

  // Whether a person types.
  [[nodiscard]] bool is_terminal() const { return is_terminal_; }

  // Returns nothing at the end of the input.
  std::optional<std::string> Next();

  // Restores the terminal's settings for good. May be called at any time, from any thread.
  static void LeaveTerminal();

 private:
  static const char* PromptOf(EditLine* editor);
  std::optional<std::string> Edit();

  const std::string prompt_;
  const bool is_terminal_;
  std::unique_ptr<::History, decltype(&history_end)> history_{nullptr,
                                                              &history_end};
  // Null if the terminal does not allow editing.
  std::unique_ptr<EditLine, decltype(&el_end)> editor_{nullptr, &el_end};
};

}  // namespace distdb

#endif  // DISTDB_NODE_DEMO_LINE_READER_H_
