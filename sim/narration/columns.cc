#include "sim/narration/columns.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace distdb::sim {

size_t CharacterBytes(char first) {
  const auto byte = static_cast<unsigned char>(first);
  if (byte < 0x80) return 1;
  if (byte < 0xe0) return 2;
  return byte < 0xf0 ? 3 : 4;
}

int Columns(absl::string_view text) {
  int columns = 0;
  for (; !text.empty(); ++columns) {
    text.remove_prefix(std::min(CharacterBytes(text[0]), text.size()));
  }
  return columns;
}

std::string CutOff(absl::string_view text, int columns) {
  if (Columns(text) <= columns) return std::string(text);
  size_t bytes = 0;
  for (int i = 0; i + 1 < columns; ++i) bytes += CharacterBytes(text[bytes]);
  return absl::StrCat(text.substr(0, bytes), "…");
}

std::vector<std::string> Wrap(absl::string_view text, int columns) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const absl::string_view indent = lines.empty() ? "" : "  ";
    size_t end = 0;
    for (int i = Columns(indent); i < columns && end < text.size(); ++i)
      end = std::min(end + CharacterBytes(text[end]), text.size());
    const size_t space = text.rfind(' ', end);
    if (end < text.size() && space != text.npos && space > 0) end = space;
    lines.push_back(absl::StrCat(
        indent, absl::StripTrailingAsciiWhitespace(text.substr(0, end))));
    text = absl::StripLeadingAsciiWhitespace(text.substr(end));
  }
  return lines;
}

std::string WrapLines(absl::string_view text, int columns) {
  std::string wrapped;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    for (const std::string& part : Wrap(line, columns))
      absl::StrAppend(&wrapped, part, "\n");
  }
  return wrapped;
}

}  // namespace distdb::sim
