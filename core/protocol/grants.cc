#include "core/protocol/grants.h"

#include <cstdint>
#include <map>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/key_prefix.h"

namespace distdb {
namespace {

absl::Status CheckLimits(const std::string& name, const Grant& grant) {
  if (absl::Status status = ValidateGrantName(name); !status.ok())
    return status;
  const auto is_long = [](const std::string& prefix) {
    return prefix.size() > kGrantPrefixBytesMax;
  };
  if (grant.prefixes.empty() || grant.prefixes.size() > kGrantPrefixesMax ||
      absl::c_any_of(grant.prefixes, is_long)) {
    return absl::InvalidArgumentError(
        absl::StrCat("a grant must have 1 to ", kGrantPrefixesMax,
                     " prefixes of at most ", kGrantPrefixBytesMax, " bytes"));
  }
  return absl::OkStatus();
}

}  // namespace

bool Grant::CoversBetween(absl::string_view first,
                          absl::string_view last) const {
  return absl::c_any_of(prefixes, [&](const std::string& prefix) {
    return absl::StartsWith(first, prefix) && absl::StartsWith(last, prefix);
  });
}

bool Grant::CoversRange(absl::string_view begin, absl::string_view end) const {
  return absl::c_any_of(prefixes, [&](const std::string& prefix) {
    if (!absl::StartsWith(begin, prefix)) return false;
    const std::string limit = EndOfPrefix(prefix);
    return limit.empty() || (!end.empty() && end <= limit);
  });
}

const Grants::value_type* GrantOf(const Grants& grants, NodeId node) {
  for (const auto& each : grants) {
    if (each.second.nodes.Contains(node)) return &each;
  }
  return nullptr;
}

std::optional<Grant> FindGrant(const std::optional<Grants>& grants,
                               const std::string& name) {
  if (!grants.has_value() || !grants->contains(name)) return std::nullopt;
  return grants->at(name);
}

absl::Status ValidateGrants(const Grants& grants, NodeSet members) {
  if (grants.size() > kGrantsMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("a cluster supports at most ", kGrantsMax,
                     " grants: remove one first"));
  }
  std::map<absl::string_view, absl::string_view> owners;  // By prefix.
  for (const auto& [name, grant] : grants) {
    if (absl::Status status = CheckLimits(name, grant); !status.ok())
      return status;
    for (const NodeId node : grant.nodes) {
      if (!members.Contains(node)) {
        return absl::NotFoundError(
            absl::StrCat("node ", node.value() + 1, " is not a member"));
      }
      if (const std::string& first = GrantOf(grants, node)->first;
          first != name) {
        return absl::AlreadyExistsError(
            absl::StrCat("node ", node.value() + 1, " would hold two grants, ",
                         first, " and ", name, "; remove it from one of them"));
      }
    }
    for (const std::string& prefix : grant.prefixes) {
      const auto [owner, is_new] = owners.emplace(prefix, name);
      if (is_new) continue;
      return absl::AlreadyExistsError(
          absl::StrCat("the prefix \"", absl::Utf8SafeCHexEscape(prefix),
                       "\" would be listed twice, in grants ", owner->second,
                       " and ", name, "; list it only once"));
    }
  }
  return absl::OkStatus();
}

absl::Status ValidateGrantName(absl::string_view name) {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_';
  };
  if (name.empty() || name.size() > kGrantNameBytesMax ||
      !absl::c_all_of(name, is_plain)) {
    return absl::InvalidArgumentError(
        absl::StrCat("a grant name must consist of 1 to ", kGrantNameBytesMax,
                     " letters, digits, '-' or '_'"));
  }
  return absl::OkStatus();
}

}  // namespace distdb
