// Escaping for pages that carry their data inside themselves.

#ifndef DISTDB_SIM_VIEWER_ESCAPE_H_
#define DISTDB_SIM_VIEWER_ESCAPE_H_

#include <string>

#include "absl/strings/string_view.h"

namespace distdb::sim {

// Returns equivalent JSON that cannot end a <script type="application/json">.
std::string EscapeForScript(absl::string_view json);

// Appends the text of an HTML element: `&`, `<`, `>` and `"` as entities.
void AppendHtmlText(absl::string_view text, std::string& html);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_VIEWER_ESCAPE_H_
