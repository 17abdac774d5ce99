// Grants: which members of an ordered cluster may write which keys.
//
// The operator signs them as part of a configuration (members.h). A member that holds
// one is an *endpoint*. Voters check each entry against its origin's grant before they
// vote (apply/permits.h), so a member without one has no power over data.

#ifndef DISTDB_CORE_PROTOCOL_GRANTS_H_
#define DISTDB_CORE_PROTOCOL_GRANTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/base/types.h"

namespace distdb {

inline constexpr size_t kGrantsMax = 64;
inline constexpr size_t kGrantNameBytesMax = 64;
inline constexpr size_t kGrantPrefixesMax = 32;
inline constexpr size_t kGrantPrefixBytesMax = 256;

struct Grant {
  NodeSet nodes;
  // It may write the keys that begin with one of these, also where another grant has a
  // longer prefix.
  std::vector<std::string> prefixes;
  uint64_t quota = 0;  // In bytes, as store/usage.h counts them.

  bool Covers(absl::string_view key) const { return CoversBetween(key, key); }
  bool CoversAll() const { return Covers(""); }
  // Whether one prefix covers both keys, and so all between them.
  bool CoversBetween(absl::string_view first, absl::string_view last) const;
  // The same for the keys from `begin` to before `end`. An empty `end` is no bound.
  bool CoversRange(absl::string_view begin, absl::string_view end) const;

  friend bool operator==(const Grant&, const Grant&) = default;

  void Fields(auto& archive) { archive(nodes, prefixes, quota); }
};

using Grants = std::map<std::string, Grant>;  // By name.

// Returns null if the node holds none.
const Grants::value_type* GrantOf(const Grants& grants, NodeId node);
absl::Status ValidateGrantName(absl::string_view name);
std::optional<Grant> FindGrant(const std::optional<Grants>& grants,
                               const std::string& name);

// Checks the limits above, and that each node and prefix belongs to at most one grant.
// The error is for the operator.
absl::Status ValidateGrants(const Grants& grants, NodeSet members);

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_GRANTS_H_
