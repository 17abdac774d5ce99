#include "node/run/client_notices.h"

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "net/socket.h"
#include "node/config/client_tls.h"
#include "node/config/issued_certificate.h"

namespace distdb {
namespace {

constexpr absl::Duration kCertificateIsDue = absl::Hours(7 * 24);

}  // namespace

std::string TellWhatIsOpen(const NodeConfig& config, uint16_t port,
                           bool has_users) {
  if (config.client_certificate_required()) return "";
  const bool has_tls = ServesTls(config);
  Endpoint open{config.listen_host(), port};
  if (IsLoopback(open.host)) {
    // With TLS or allow_plain_http, etcd's API lets others in at the HTTP port.
    const absl::StatusOr<Endpoint> http = ParseEndpoint(config.http_address());
    if (!(has_tls || config.allow_plain_http()) || !http.ok() ||
        IsLoopback(http->host))
      return "";
    open = *http;
  }
  const std::string where = ToString(open);
  if (!has_users) {
    return absl::StrCat("anyone who can reach ", where,
                        " may read and write: `distdb user default` generates "
                        "a password for clients");
  }
  if (has_tls) return "";
  return absl::StrCat("clients send their passwords to ", where,
                      " unencrypted: set client_tls: true");
}

std::vector<std::string> TransportWarnings(const NodeConfig& config) {
  std::vector<std::string> warnings;
  const absl::StatusOr<Endpoint> http = ParseEndpoint(config.http_address());
  if (config.allow_plain_http() && http.ok() && !IsLoopback(http->host)) {
    warnings.push_back(absl::StrCat(
        "warning: allow_plain_http is set, so the etcd API at ",
        config.http_address(),
        " lets keys, values and passwords cross the network unencrypted"));
  }
  if (const std::vector<std::string> hosts = UncertifiedHosts(config);
      !hosts.empty()) {
    warnings.push_back(absl::StrCat(
        "warning: the node's certificate does not name ",
        absl::StrJoin(hosts, ", "),
        ", so clients reject it there; put the address into node-",
        config.node_id(),
        ".textproto in the cluster directory, run `distdb certificate --renew` "
        "on that file, and copy it to the node"));
  }
  return warnings;
}

std::string TellCertificateIsDue(absl::Time ends, absl::Time now) {
  if (ends - now > kCertificateIsDue) return "";
  return absl::StrCat(
      "the certificate for clients ",
      ends > now ? "expires at " : "expired at ",
      absl::FormatTime(absl::RFC3339_sec, ends, absl::UTCTimeZone()),
      ": renew it; if the service gets copies of the files, also run "
      "`systemctl reload distdb`");
}

}  // namespace distdb
