#include "sim/narration/terminal.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <string>

#include "absl/strings/numbers.h"

namespace distdb::sim {

Terminal LookAtTerminal() {
  Terminal terminal;
  const bool is_terminal = isatty(STDOUT_FILENO) != 0;
  const char* const columns = std::getenv("COLUMNS");
  int width = 0;
  winsize size{};
  if (columns == nullptr || !absl::SimpleAtoi(columns, &width) || width <= 0) {
    const bool has_size =
        is_terminal && ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0;
    width = has_size ? size.ws_col : 0;
  }
  if (width > 0) terminal.width = std::clamp(width, 40, 240);
  if (!is_terminal) return terminal;
  const char* term = std::getenv("TERM");
  const char* no_color = std::getenv("NO_COLOR");
  terminal.color = (no_color == nullptr || *no_color == '\0') &&
                   (term == nullptr || std::string(term) != "dumb");
  return terminal;
}

}  // namespace distdb::sim
