#include "node/etcd/guard.h"

#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "net/socket.h"

namespace distdb {
namespace {

// "[::1]:9001" → "::1".
std::string HostOf(absl::string_view authority) {
  if (absl::StartsWith(authority, "[")) {
    return std::string(authority.substr(1, authority.find(']') - 1));
  }
  return std::string(authority.substr(0, authority.find(':')));
}

// Another site can have its own name point to the node, but none of these.
bool IsOfNoSite(const std::string& host) {
  return host.empty() || IsIpAddress(host) ||
         absl::EqualsIgnoreCase(host, "localhost");
}

}  // namespace

absl::Status CheckSite(const HttpPost& post, bool has_users) {
  if (post.origin.empty()) return absl::OkStatus();
  // A client with a certificate has checked that the node's own names this host.
  const bool may_use_any_name = has_users || !post.client.empty();
  if (!may_use_any_name && !IsOfNoSite(HostOf(post.host))) {
    return absl::PermissionDeniedError(absl::StrCat(
        "the request is for the host ", absl::CEscape(post.host.substr(0, 64)),
        ", which may be DNS rebinding by a web page: use an IP address or "
        "localhost, or configure users on the node (`distdb user`)"));
  }
  const size_t scheme = post.origin.find("://");
  const bool is_own =
      scheme != std::string::npos &&
      absl::EqualsIgnoreCase(post.origin.substr(scheme + 3), post.host);
  if (is_own ||
      absl::StartsWithIgnoreCase(post.content_type, "application/json")) {
    return absl::OkStatus();
  }
  return absl::PermissionDeniedError(
      "a cross-origin request must have the header Content-Type: "
      "application/json");
}

}  // namespace distdb
