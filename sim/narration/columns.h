// Columns: how much room UTF-8 takes in a terminal, where each character is one
// wide.

#ifndef DISTDB_SIM_NARRATION_COLUMNS_H_
#define DISTDB_SIM_NARRATION_COLUMNS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb::sim {

// The bytes of the UTF-8 character that begins with `first`.
size_t CharacterBytes(char first);

int Columns(absl::string_view text);

// The first `columns` of `text`, the last of them "…" where some are cut off.
std::string CutOff(absl::string_view text, int columns);

// `text` in lines of at most `columns`, broken at spaces where possible. All but the first are
// indented by two. Requires more than two columns.
std::vector<std::string> Wrap(absl::string_view text, int columns);
// The same for each line of `text`. Each line of the result ends with a newline.
std::string WrapLines(absl::string_view text, int columns);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_NARRATION_COLUMNS_H_
