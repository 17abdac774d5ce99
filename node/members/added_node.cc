#include "node/members/added_node.h"

#include <google/protobuf/text_format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/node_set.h"
#include "net/socket.h"
#include "net/tls/cluster_ca.h"
#include "net/tls/keys.h"
#include "node/config/client_users.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/issued_certificate.h"
#include "node/config/key_file.h"

namespace distdb {
namespace {

std::string DraftPath(const std::string& dir, uint32_t id) {
  return absl::StrCat(dir, "/node-", id, ".coming");
}

absl::StatusOr<NodeConfig> ReadConfig(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return absl::NotFoundError(path);
  std::stringstream text;
  text << file.rdbuf();
  return ParseNodeConfig(text.str(), path);
}

// A file that is there until a command has seen the node count.
constexpr char kAwaited[] = "/awaited";
std::string AwaitedPath(const std::string& dir, uint32_t id) {
  return absl::StrCat(dir, "/node-", id, kAwaited);
}

// Ports are one up per node where nodes share a machine.
std::string AddressOn(const std::string& host, const std::string& like, int up,
                      std::set<std::string>& taken) {
  absl::StatusOr<Endpoint> address = ParseEndpoint(like);
  if (!address.ok()) return "";         // They find each other.
  if (address->port == 0) return like;  // Any that is free.
  if (host.empty()) {
    address->port = static_cast<uint16_t>(address->port + up);
  } else {
    address->host = host;
  }
  while (!taken.insert(ToString(*address)).second) ++address->port;
  return ToString(*address);
}

// What an earlier machine had, with its data if it was on this one.
void SetAside(const std::string& path) {
  std::error_code none;
  std::string old = path + ".old";
  for (int more = 2; std::filesystem::exists(old, none); ++more) {
    old = absl::StrCat(path, ".old-", more);
  }
  std::filesystem::rename(path, old, none);
}

// Makes another node's configuration that of the first endpoint of `application`.
absl::Status Dedicate(const std::string& dir, const std::string& application,
                      NodeConfig& config) {
  config.set_application(application);
  config.clear_client_names();
  if (config.has_issued_certificate()) {
    absl::Status created =
        ReadOrCreateCa(CredentialsPath(dir, application)).status();
    if (!created.ok()) return created;
  }
  if (config.users().empty()) return absl::OkStatus();
  const std::string path = CredentialsPath(dir, application) + "/password";
  std::string password;
  std::ifstream(path) >> password;
  if (password.empty()) {
    password = DrawPassword();
    if (absl::Status status = WriteSecretFile(path, password + "\n");
        !status.ok())
      return status;
  }
  config.clear_users();
  *config.add_users() = MakeDefaultUser(password);
  return absl::OkStatus();
}

// The clients of node `id` must find its replacement as they found it. `config` is that of a
// remaining member, whose users and admin_key are more recent.
void InheritFromReplaced(const std::string& dir, uint32_t id,
                         const std::string& application, NodeConfig& config) {
  absl::StatusOr<NodeConfig> old = ReadConfig(ConfigPath(dir, id));
  if (!old.ok() || old->application() != application) return;
  if (application.empty()) {
    if (old->read_all_keys()) config.set_read_all_keys(true);
    if (old->has_audit_log()) config.set_audit_log(old->audit_log());
    if (old->has_record_file()) config.set_record_file(old->record_file());
    for (const std::string& name : old->client_names()) {
      if (std::count(config.client_names().begin(), config.client_names().end(),
                     name) == 0)
        config.add_client_names(name);
    }
    return;
  }
  old->set_admin_key(config.admin_key());
  if (config.application() == application)
    *old->mutable_users() = config.users();
  config = *std::move(old);
}

}  // namespace

absl::StatusOr<NodeConfig> AnyConfigIn(const std::string& dir) {
  for (uint32_t id = 1; id <= kNodesMax; ++id) {
    absl::StatusOr<NodeConfig> config = ReadConfig(ConfigPath(dir, id));
    if (!absl::IsNotFound(config.status())) return config;
  }
  return absl::NotFoundError(
      absl::StrCat(dir,
                   " has no configuration file; pass the directory that "
                   "`distdb init` wrote"));
}

absl::StatusOr<NodeConfig> ConfigOfMember(const std::string& dir,
                                          std::vector<Member> members) {
  std::stable_partition(members.begin(), members.end(),
                        [](const Member& member) { return !member.joins(); });
  for (const Member& member : members) {
    absl::StatusOr<NodeConfig> config =
        ReadConfig(ConfigPath(dir, member.id()));
    if (absl::IsNotFound(config.status())) continue;
    if (!config.ok() || FindMember(*config, config->node_id()).public_key() ==
                            member.public_key()) {
      return config;
    }
  }
  return absl::NotFoundError(absl::StrCat(
      dir,
      " has no configuration file of a node that remains a member. A new node "
      "inherits its users and settings from such a file; copy one there"));
}

absl::StatusOr<NodeConfig> DraftNode(const std::string& dir, uint32_t id,
                                     const std::string& host,
                                     std::vector<Member> members,
                                     const std::string& application,
                                     bool replaces) {
  absl::StatusOr<NodeConfig> draft = ReadConfig(DraftedConfig(dir, id));
  if (draft.ok()) {
    const Member& drafted = FindMember(*draft, id);
    const absl::StatusOr<Endpoint> at = ParseEndpoint(drafted.peer_address());
    if ((host.empty() || !at.ok() || at->host == host) &&
        draft->application() == application)
      return draft;
  }
  // Endpoints of one application share salts, so that they accept each other's tokens.
  std::vector<Member> siblings = members;
  std::erase_if(siblings, [&](const Member& each) {
    return ApplicationOf(dir, each.id()) != application;
  });
  absl::StatusOr<NodeConfig> config = ConfigOfMember(dir, siblings);
  if (!config.ok() && !application.empty())
    config = ConfigOfMember(dir, members);
  if (!config.ok()) return config.status();
  // These belong to one node: a privilege, and files that two must not share.
  config->clear_read_all_keys();
  config->clear_audit_log();
  config->clear_record_file();
  if (replaces) InheritFromReplaced(dir, id, application, *config);
  const Member like = FindMember(*config, config->node_id());
  const int up = static_cast<int>(id) - static_cast<int>(like.id());
  const absl::StatusOr<Endpoint> place = ParseEndpoint(like.peer_address());
  if (host.empty() && place.ok() && !IsLoopback(place->host)) {
    return absl::InvalidArgumentError(
        absl::StrCat("--host is required, because node ", like.id(), " is at ",
                     place->host));
  }
  if (config->application() != application) {
    if (absl::Status status = Dedicate(dir, application, *config); !status.ok())
      return status;
  }
  if (!application.empty() && !config->has_watch_progress_interval_ms())
    config->set_watch_progress_interval_ms(kEndpointProgressIntervalMs);
  std::optional<ClusterCa> ca;
  if (config->has_issued_certificate()) {
    absl::StatusOr<ClusterCa> read = ReadCa(CredentialsPath(dir, application));
    if (!read.ok()) return read.status();
    ca = *std::move(read);
  }
  config->clear_first_configurations();
  DropDraft(dir, id);
  const absl::StatusOr<PrivateKey> key = PrivateKey::Generate();
  if (!key.ok()) return key.status();
  absl::Status status = WriteKeyFile(DraftPath(dir, id) + "/key.pem", *key);
  if (status.ok()) {
    status = WriteOpenFile(DraftPath(dir, id) + kAwaited,
                           "`distdb members` waits for this node.\n");
  }
  if (!status.ok()) return status;
  std::set<std::string> taken;
  for (const Member& member : members) {
    taken.insert({member.peer_address(), member.client_address()});
  }
  Member added;
  added.set_id(id);
  added.set_public_key(ToString(key->public_key()));
  added.set_joins(true);
  const std::string client = AddressOn(host, like.client_address(), up, taken);
  const std::string peer = AddressOn(host, like.peer_address(), up, taken);
  if (!client.empty()) added.set_client_address(client);
  if (!peer.empty()) added.set_peer_address(peer);
  config->set_node_id(id);
  config->set_data_dir(absl::StrCat("node-", id));
  config->set_key_file(absl::StrCat("node-", id, "/key.pem"));
  config->clear_members();
  members.push_back(added);
  for (Member& member : members) *config->add_members() = std::move(member);
  if (!host.empty()) {
    config->set_listen_host(IsIpAddress(host) ? host : "0.0.0.0");
  }
  if (host.empty() && config->has_http_address()) {
    config->set_http_address(AddressOn("", config->http_address(), up, taken));
  }
  // An address on the other node's own host follows the host, unless that would
  // open a loopback port to other machines.
  const absl::StatusOr<Endpoint> http = ParseEndpoint(config->http_address());
  if (!host.empty() && http.ok() && place.ok() && http->host == place->host &&
      (!IsLoopback(http->host) || IsLoopback(host))) {
    config->set_http_address(
        AddressOn(config->listen_host(), config->http_address(), up, taken));
  }
  if (ca.has_value()) status = IssueCertificate(*ca, *key, *config);
  if (!status.ok()) return status;
  std::string text;
  google::protobuf::TextFormat::PrintToString(*config, &text);
  status = WriteOpenFile(
      DraftedConfig(dir, id),
      absl::StrCat(
          "# Node ", id,
          application.empty() ? ", with the users and settings of node "
                              : ", with the settings of node ",
          like.id(), ".\n# node/config/config.proto explains every field.\n",
          text));
  if (!status.ok()) return status;
  return config;
}

std::string ApplicationOf(const std::string& dir, uint32_t id) {
  return ReadConfig(ConfigPath(dir, id)).value_or(NodeConfig()).application();
}

std::string CredentialsPath(const std::string& dir,
                            const std::string& application) {
  return application.empty() ? dir : absl::StrCat(dir, "/for-", application);
}

std::string DraftedConfig(const std::string& dir, uint32_t id) {
  return DraftPath(dir, id) + "/node.textproto";
}

bool HasDraft(const std::string& dir, uint32_t id) {
  std::error_code none;
  return std::filesystem::exists(DraftPath(dir, id), none);
}

void DropDraft(const std::string& dir, uint32_t id) {
  std::error_code none;
  std::filesystem::remove_all(DraftPath(dir, id), none);
}

absl::Status PlaceNode(const std::string& dir, uint32_t id,
                       uint32_t listed_in) {
  if (!HasDraft(dir, id)) return absl::OkStatus();
  std::ofstream(DraftPath(dir, id) + kAwaited)
      << listed_in
      << " is the membership configuration that includes this node; `distdb "
         "members` waits for it.\n";
  const std::string folder = absl::StrCat(dir, "/node-", id);
  std::error_code error;
  // The configuration goes first: where it has gone, an interrupted call goes on.
  if (std::filesystem::exists(DraftedConfig(dir, id), error)) {
    SetAside(folder);
    SetAside(ConfigPath(dir, id));
    std::filesystem::rename(DraftedConfig(dir, id), ConfigPath(dir, id), error);
  }
  if (!error) std::filesystem::rename(DraftPath(dir, id), folder, error);
  if (!error) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("cannot write the files of node ",
                                             id, " in ", dir, ": ",
                                             error.message()));
}

std::map<uint32_t, membership::UnfinishedNode> UnfinishedNodes(
    const std::string& dir) {
  std::map<uint32_t, membership::UnfinishedNode> nodes;
  for (uint32_t id = 1; id <= kNodesMax; ++id) {
    const bool is_draft = HasDraft(dir, id);
    std::ifstream awaited(is_draft ? DraftPath(dir, id) + kAwaited
                                   : AwaitedPath(dir, id));
    if (!is_draft && !awaited) continue;
    const absl::StatusOr<PrivateKey> key = ReadKeyFile(
        is_draft ? DraftPath(dir, id) + "/key.pem" : KeyPath(dir, id));
    nodes[id] = {key.ok() ? ToString(key->public_key()) : "", is_draft};
    awaited >> nodes[id].listed_in;  // It stays 0 if the file has no number.
  }
  return nodes;
}

void EndAwaiting(const std::string& dir, uint32_t id) {
  std::error_code none;
  std::filesystem::remove(AwaitedPath(dir, id), none);
}

}  // namespace distdb
