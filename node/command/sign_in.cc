#include "node/command/sign_in.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <map>
#include <ranges>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/node_set.h"
#include "core/membership/roster.h"
#include "net/codec/text_file.h"
#include "net/socket.h"
#include "net/tls/client_port.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/config/client_users.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/members/added_node.h"
#include "node/members/cluster_directory.h"
#include "node/members/members_file.h"

ABSL_DECLARE_FLAG(std::string, dir);
ABSL_FLAG(std::string, for, "",
          "The application whose endpoints in --dir are used, if there are "
          "several. With members add --observer: make the node an endpoint of "
          "this application. An application's endpoints share a password and "
          "a ca.pem in DIR/for-NAME, which no voter receives.");
ABSL_FLAG(std::vector<std::string>, addr, {},
          "Comma-separated client addresses. After a failure the next is "
          "tried, unless a write may have been applied. By default the nodes "
          "in --dir, or else 127.0.0.1:7001.");
ABSL_FLAG(std::string, user, "",
          "Authenticate as this user; `default` if only a password is given.");
ABSL_FLAG(
    std::string, password_file, "",
    "The file that contains the password; alternatively, set DISTDB_PASSWORD.");

ABSL_FLAG(std::string, tls_ca, "",
          "Use TLS, and trust the certificates in this file (see `distdb "
          "certificate`).");
ABSL_FLAG(std::string, tls_cert, "",
          "The client certificate, in PEM; by default client.crt in --dir, if "
          "it exists.");
ABSL_FLAG(std::string, tls_key, "",
          "The private key of --tls_cert, if that file does not contain it; "
          "client.crt uses client.key.");

namespace distdb {
namespace {

constexpr char kFirstNode[] = "127.0.0.1:7001";

absl::StatusOr<std::string> ReadPassword(const std::string& path) {
  if (path.empty()) return "";
  std::ifstream file(path, std::ios::binary);
  std::stringstream bytes;
  if (file) bytes << file.rdbuf();
  if (!file) {
    return absl::InvalidArgumentError(
        absl::StrCat("--password_file: ", path, ": ",
                     std::strerror(errno == 0 ? EIO : errno)));
  }
  // As an editor saves it.
  absl::StatusOr<std::string> text = DecodeText(path, bytes.str());
  if (!text.ok()) return text.status();
  absl::StripTrailingAsciiWhitespace(&*text);
  if (text->empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--password_file: ", path, " is empty"));
  }
  return text;
}

// Empty: there is none.
std::string FileIn(const std::string& dir, const std::string& name) {
  const std::string path = dir + "/" + name;
  return dir.empty() || access(path.c_str(), R_OK) != 0 ? "" : path;
}

// The client addresses in a cluster directory, by application; under "" are those of the nodes
// that are not endpoints.
using AddressesByApplication = std::map<std::string, std::vector<std::string>>;

// Whether `text` leads to the client port of this node, however its host is written.
bool IsAddressOf(const NodeConfig& config, absl::string_view text) {
  const absl::StatusOr<Endpoint> asked =
      ParseEndpoint(absl::StripAsciiWhitespace(text));
  const absl::StatusOr<Endpoint> own =
      ParseEndpoint(FindMember(config, config.node_id()).client_address());
  if (!asked.ok() || !own.ok() || asked->port != own->port) return false;
  if (asked->host == own->host) return true;
  const auto look_up = [](const Endpoint& at) {
    return LookUpHost(at.host).value_or(std::vector<std::string>());
  };
  const std::vector<std::string> owns = look_up(*own);
  return absl::c_any_of(look_up(*asked), [&](const std::string& address) {
    return absl::c_linear_search(owns, address);
  });
}

// A removed machine may be compromised, so it must get no password and no request, even by --addr.
absl::Status CheckNoneRemoved(const std::string& dir,
                              const DirectoryNodes& nodes) {
  std::vector<NodeConfig> former = nodes.replaced;
  former.append_range(std::views::values(nodes.removed));
  for (const std::string& text : absl::GetFlag(FLAGS_addr)) {
    const auto is_there = [&](const NodeConfig& config) {
      return IsAddressOf(config, text);
    };
    const auto config = std::ranges::find_if(former, is_there);
    if (config == former.end() ||
        std::ranges::any_of(std::views::values(nodes.current), is_there))
      continue;
    const uint32_t id = config->node_id();
    if (nodes.leaving.contains(id)) {
      return absl::InvalidArgumentError(
          absl::StrCat("--addr: ", text, ": ", WhyLeaving(dir, id)));
    }
    return absl::InvalidArgumentError(absl::StrCat(
        "--addr: ", text, " was node ", id,
        ", and has been removed or replaced; name a member, or omit --addr"));
  }
  return absl::OkStatus();
}

absl::StatusOr<AddressesByApplication> ClientAddressesIn(const std::string& dir,
                                                         uint32_t last) {
  AddressesByApplication addresses;
  if (dir.empty()) return addresses;
  const absl::StatusOr<DirectoryNodes> nodes = NodesIn(dir);
  // With --addr, the directory may hold only credentials.
  if (absl::IsNotFound(nodes.status()) && !absl::GetFlag(FLAGS_addr).empty())
    return addresses;
  if (!nodes.ok())
    return absl::InvalidArgumentError(
        absl::StrCat("--dir: ", nodes.status().message()));
  if (absl::Status status = CheckNoneRemoved(dir, *nodes); !status.ok())
    return status;
  for (uint32_t i = 0; i < kNodesMax; ++i) {
    const uint32_t id = (last + i) % kNodesMax + 1;
    if (!nodes->current.contains(id)) continue;
    const NodeConfig& config = nodes->current.at(id);
    const std::string& address = FindMember(config, id).client_address();
    if (!address.empty()) addresses[config.application()].push_back(address);
  }
  return addresses;
}

// Under grants, an observer that was added without --for may be the only node that serves data.
void MoveObserversToFront(const std::string& dir,
                          std::vector<std::string>& addresses) {
  const absl::StatusOr<NodeConfig> config = AnyConfigIn(dir);
  if (!config.ok()) return;
  const SavedRoster members =
      ReadConfirmedMembers(dir, config->cluster_id()).value_or(SavedRoster());
  absl::c_stable_partition(addresses, [&](const std::string& address) {
    return absl::c_any_of(members.roster, [&](const auto& each) {
      return each.second.joins &&
             membership::LocationOf(each.second.machine).client_address ==
                 address;
    });
  });
}

// The application that has all addresses of --addr; empty if there is none.
std::string ApplicationAtAddr(const AddressesByApplication& known) {
  const std::vector<std::string> asked = absl::GetFlag(FLAGS_addr);
  for (const auto& each : known) {
    const auto is_its = [&](const std::string& address) {
      return absl::c_linear_search(each.second, address);
    };
    if (!asked.empty() && absl::c_all_of(asked, is_its)) return each.first;
  }
  return "";
}

absl::StatusOr<std::string> ApplicationForData(
    const AddressesByApplication& known) {
  std::vector<std::string> names;
  for (const auto& each : known) {
    if (!each.first.empty()) names.push_back(each.first);
  }
  const std::string asked = absl::GetFlag(FLAGS_for);
  if (absl::c_linear_search(names, asked)) return asked;
  if (asked.empty() && !absl::GetFlag(FLAGS_addr).empty())
    return ApplicationAtAddr(known);
  if (asked.empty() && names.size() <= 1) return names.empty() ? "" : names[0];
  if (names.empty()) {
    return absl::InvalidArgumentError(
        "--for needs the --dir of a cluster that has endpoints");
  }
  return absl::InvalidArgumentError(absl::StrCat(
      asked.empty() ? "--dir has the endpoints of several applications"
                    : absl::StrCat("--dir has no endpoint for ", asked),
      "; pass --for=", absl::StrJoin(names, " or --for=")));
}

bool IsOnlyForEndpoints(const std::string& dir, const std::string& user,
                        const std::string& password) {
  bool is_known = false;
  for (uint32_t id = 1; !dir.empty() && id <= kNodesMax; ++id) {
    const absl::StatusOr<NodeConfig> config =
        LoadNodeConfig(ConfigPath(dir, id));
    if (!config.ok() || config->users().empty() ||
        UsersOf(*config).SignInSlowly(user, password) == nullptr)
      continue;
    if (config->application().empty()) return false;
    is_known = true;
  }
  return is_known;
}

// Null: without TLS.
absl::StatusOr<ClientTls> TlsAsAsked(const std::string& dir) {
  std::string ca = ResolvePath(absl::GetFlag(FLAGS_tls_ca));
  if (ca.empty()) ca = FileIn(dir, "ca.pem");
  std::string certificate = ResolvePath(absl::GetFlag(FLAGS_tls_cert));
  std::string key = ResolvePath(absl::GetFlag(FLAGS_tls_key));
  if (certificate.empty() && !key.empty()) {
    return absl::InvalidArgumentError(
        "--tls_key is the key of a client certificate, and needs --tls_cert");
  }
  if (ca.empty()) {
    if (certificate.empty()) return ClientTls();
    return absl::InvalidArgumentError(
        "--tls_cert needs TLS; pass --tls_ca, the CA of the node's "
        "certificate");
  }
  if (certificate.empty()) {
    certificate = FileIn(dir, "client.crt");
    key = FileIn(dir, "client.key");
  }
  absl::StatusOr<ClientTls> tls = Trust(ca);
  if (!tls.ok() || certificate.empty()) return tls;
  const absl::Status status = UseCertificate(*tls, certificate, key);
  if (!status.ok()) return status;
  return tls;
}

// `in_dir`: the addresses of that application's nodes.
absl::StatusOr<DatabaseClient::Access> AccessToApplication(
    const std::string& dir, const std::string& application,
    const std::vector<std::string>& in_dir) {
  const std::string credentials = CredentialsPath(dir, application);
  DatabaseClient::Access access;
  std::vector<std::string> addresses = absl::GetFlag(FLAGS_addr);
  if (addresses.empty() && !dir.empty()) {
    addresses = in_dir;
    if (addresses.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat("--dir: the configuration files in ", dir,
                       " contain no client port; also pass --addr"));
    }
  }
  if (addresses.empty()) addresses = {kFirstNode};
  for (const std::string& text : addresses) {
    if (absl::StrContains(text, "://")) {
      return absl::InvalidArgumentError(
          "--addr: expected HOST:PORT, not a URL; the port is that of the "
          "Redis API, by default 7001");
    }
    absl::StatusOr<Endpoint> endpoint =
        ParseEndpoint(absl::StripAsciiWhitespace(text));
    if (!endpoint.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat("--addr: ", endpoint.status().message()));
    }
    access.nodes.push_back(*std::move(endpoint));
  }
  absl::StatusOr<std::string> password = ReadPasswordFile();
  if (password.ok() && password->empty() && PasswordOfEnvironment().empty()) {
    password = ReadPassword(FileIn(credentials, "password"));
  }
  if (!password.ok()) return password.status();
  if (password->empty()) *password = PasswordOfEnvironment();
  const std::string user = absl::GetFlag(FLAGS_user);
  if (absl::GetFlag(FLAGS_addr).empty() && application.empty() &&
      IsOnlyForEndpoints(dir, user.empty() ? "default" : user, *password)) {
    return absl::InvalidArgumentError(
        "the password belongs to an endpoint, and must not be sent to a voter; "
        "with --dir, omit --password_file and unset DISTDB_PASSWORD");
  }
  if (password->empty() && !user.empty()) {
    return absl::InvalidArgumentError(
        "--user needs a password; pass --password_file or set DISTDB_PASSWORD");
  }
  access.user = user.empty() ? "default" : user;
  access.password = *std::move(password);
  absl::StatusOr<ClientTls> tls = TlsAsAsked(credentials);
  if (!tls.ok()) return tls.status();
  access.tls = *std::move(tls);
  return access;
}

absl::StatusOr<DatabaseClient> ConnectWith(
    absl::StatusOr<DatabaseClient::Access> access) {
  if (!access.ok()) return access.status();
  return DatabaseClient::Connect(*std::move(access));
}

}  // namespace

std::vector<absl::string_view> WithConnectFlags(
    std::vector<absl::string_view> more) {
  more.insert(more.begin(), {"addr", "user", "password_file", "tls_ca",
                             "tls_cert", "tls_key"});
  return more;
}

std::vector<absl::string_view> WithDataFlags(
    std::vector<absl::string_view> more) {
  more.insert(more.begin(), {"dir", "for"});
  return WithConnectFlags(std::move(more));
}

bool NamesCluster() {
  return !absl::GetFlag(FLAGS_dir).empty() ||
         !absl::GetFlag(FLAGS_addr).empty();
}

bool IsOrderedByFiles() {
  return AnyConfigIn(ResolvePath(absl::GetFlag(FLAGS_dir)))
             .value_or(NodeConfig())
             .mode() == ORDERED;
}

std::string PasswordOfEnvironment() {
  const char* const password = std::getenv("DISTDB_PASSWORD");
  return password == nullptr ? "" : password;
}

absl::StatusOr<std::string> ReadPasswordFile() {
  return ReadPassword(ResolvePath(absl::GetFlag(FLAGS_password_file)));
}

absl::StatusOr<DatabaseClient::Access> AccessAsAsked(const std::string& dir,
                                                     uint32_t last) {
  absl::StatusOr<AddressesByApplication> known = ClientAddressesIn(dir, last);
  if (!known.ok()) return known.status();
  const std::string application = ApplicationAtAddr(*known);
  return AccessToApplication(dir, application, (*known)[application]);
}

absl::StatusOr<DatabaseClient::Access> AccessToMembers(
    const std::string& dir, const std::string& application) {
  if (application.empty()) {
    absl::StatusOr<DatabaseClient::Access> access =
        AccessToApplication(dir, application, {kFirstNode});
    if (access.ok() && IsOnlyForEndpoints(dir, access->user, access->password))
      return absl::InvalidArgumentError("the password belongs to an endpoint");
    return access;
  }
  const std::string credentials = CredentialsPath(dir, application);
  const absl::StatusOr<std::string> password =
      ReadPassword(FileIn(credentials, "password"));
  if (!password.ok()) return password.status();
  const absl::StatusOr<ClientTls> tls = TlsAsAsked(credentials);
  if (!tls.ok()) return tls.status();
  return DatabaseClient::Access{
      .tls = *tls, .user = "default", .password = *password};
}

absl::StatusOr<DatabaseClient> ConnectAsAsked(const std::string& dir,
                                              uint32_t last) {
  return ConnectWith(AccessAsAsked(dir, last));
}

absl::StatusOr<DatabaseClient> ConnectToData() {
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  absl::StatusOr<AddressesByApplication> known = ClientAddressesIn(dir, 0);
  if (!known.ok()) return known.status();
  const absl::StatusOr<std::string> application = ApplicationForData(*known);
  if (!application.ok()) return application.status();
  if (!dir.empty()) MoveObserversToFront(dir, (*known)[""]);
  return ConnectWith(
      AccessToApplication(dir, *application, (*known)[*application]));
}

int FailToConnect(const absl::Status& status) {
  return Fail(absl::IsInvalidArgument(status) ? kExitBadUsage : kExitFailed,
              status);
}

}  // namespace distdb
