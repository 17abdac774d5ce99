#include "sim/viewer/escape.h"

#include <string>

#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"

namespace distdb::sim {

std::string EscapeForScript(absl::string_view json) {
  // In JSON, these characters occur only inside strings.
  return absl::StrReplaceAll(json, {{"<", "\\u003c"},
                                    {">", "\\u003e"},
                                    {"\u2028", "\\u2028"},
                                    {"\u2029", "\\u2029"}});
}

void AppendHtmlText(absl::string_view text, std::string& html) {
  html += absl::StrReplaceAll(
      text, {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}});
}

}  // namespace distdb::sim
