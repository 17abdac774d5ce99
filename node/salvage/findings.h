// Findings: how the store that was read from a stopped node may differ from the committed state.

#ifndef DISTDB_NODE_SALVAGE_FINDINGS_H_
#define DISTDB_NODE_SALVAGE_FINDINGS_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace distdb {

struct Findings {
  using Keys = std::set<std::string>;

  // Each line completes the sentence "Damaged: ", "Missing: " or "Possibly uncommitted: ".
  std::vector<std::string> damaged;
  std::vector<std::string> missing;
  std::vector<std::string> uncommitted;
  // Read from lost records, so a name may itself be damaged.
  Keys lost_keys;
  // Written after a loss, by a write whose outcome depends on the earlier state.
  Keys uncertain_keys;
  Keys uncommitted_keys;
};

// "7", or "7 to 9".
inline std::string RangeText(uint64_t first, uint64_t last) {
  return first == last ? absl::StrCat(first)
                       : absl::StrCat(first, " to ", last);
}

}  // namespace distdb

#endif  // DISTDB_NODE_SALVAGE_FINDINGS_H_
