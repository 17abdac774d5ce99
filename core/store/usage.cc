#include "core/store/usage.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"

namespace distdb {

Usage::Usage(const Grants& grants) {
  for (const auto& [name, grant] : grants) {
    for (const std::string& prefix : grant.prefixes)
      prefixes_.emplace(prefix, name);
  }
}

const std::string* Usage::PayerOf(absl::string_view key) const {
  for (auto after = prefixes_.upper_bound(key); after != prefixes_.begin();
       after = prefixes_.upper_bound(key)) {
    const auto& [prefix, grant] = *std::prev(after);
    if (absl::StartsWith(key, prefix)) return &grant;
    // Any prefix of the key is one of its predecessor, too.
    const auto differs =
        std::mismatch(key.begin(), key.end(), prefix.begin(), prefix.end());
    key = key.substr(0, static_cast<size_t>(differs.first - key.begin()));
  }
  return nullptr;
}

uint64_t Usage::Of(const std::string& grant) const {
  const auto found = bytes_.find(grant);
  return found == bytes_.end() ? 0 : static_cast<uint64_t>(found->second);
}

void Usage::Charge(absl::string_view key, int64_t bytes) {
  const std::string* const payer = PayerOf(key);
  if (payer == nullptr) return;
  const int64_t total = bytes_[*payer] += bytes;
  DISTDB_CHECK(total >= 0, "only what was charged is credited");
}

}  // namespace distdb
