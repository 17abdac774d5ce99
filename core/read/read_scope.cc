#include "core/read/read_scope.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/apply/permits.h"
#include "core/base/check.h"
#include "core/base/key_prefix.h"

namespace distdb {

ReadScope::ReadScope(const Grants::value_type* grant) {
  const std::string open_end(1, '\0');
  std::vector<std::pair<std::string, std::string>> readable;
  if (grant != nullptr) {
    DISTDB_CHECK(!grant->second.CoversAll(), "a scope excludes some keys");
    for (const std::string& prefix : grant->second.prefixes) {
      const std::string end = EndOfPrefix(prefix);
      readable.emplace_back(prefix, end.empty() ? open_end : end);
    }
  }
  reader_.ranges = {.readable = KeyRanges(std::move(readable)),
                    .writable = KeyRanges({{"", open_end}})};
  refusal_ = absl::PermissionDeniedError(absl::StrCat(
      (grant == nullptr ? HoldsNoGrant() : OutsideGrant(*grant)).message(),
      ". For backups and reads of other keys, set `read_all_keys: true` in "
      "this node's configuration"));
}

}  // namespace distdb
