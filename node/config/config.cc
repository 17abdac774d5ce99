#include "node/config/config.h"

#include <google/protobuf/text_format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <system_error>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/bracha/production.h"
#include "core/client/command.h"
#include "net/codec/sha256.h"
#include "net/codec/textproto.h"
#include "net/socket.h"
#include "net/tls/keys.h"
#include "node/config/config.pb.h"
#include "node/config/config_checks.h"
#include "node/config/roster.h"

namespace distdb {
namespace {

// What is kept for nodes that lack it, however little memory there is.
constexpr uint64_t kRetainedLeast = 32 * 1024 * 1024;

// Without listen_host a node listens where its own addresses are, which is what
// it tells the others. Where they name two hosts, the file has to say.
void ListenWhereAddressed(NodeConfig& config) {
  if (config.has_listen_host()) return;
  std::set<std::string> hosts;
  for (const Member& member : config.members()) {
    if (member.id() != config.node_id()) continue;
    for (const std::string& address :
         {member.peer_address(), member.client_address()}) {
      const absl::StatusOr<Endpoint> endpoint = ParseEndpoint(address);
      if (endpoint.ok()) hosts.insert(endpoint->host);
    }
  }
  if (hosts.size() == 1 && IsIpAddress(*hosts.begin())) {
    config.set_listen_host(*hosts.begin());
  }
}

}  // namespace

absl::StatusOr<NodeConfig> LoadNodeConfig(const std::string& path) {
  std::error_code none;
  if (std::filesystem::is_directory(path, none)) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " is a directory; expected a file, as in ", path,
                     absl::EndsWith(path, "/") ? "" : "/", "node-1.textproto"));
  }
  std::ifstream file(path, std::ios::binary);
  std::stringstream text;
  if (file) text << file.rdbuf();
  if (!file && errno == EACCES) {
    return absl::PermissionDeniedError(
        absl::StrCat(path, ": ", std::strerror(EACCES),
                     "; make it readable by the user that runs distdb, for "
                     "example with `chmod a+r ",
                     path, "`"));
  }
  if (!file) {
    return absl::NotFoundError(
        absl::StrCat(path, ": ", std::strerror(errno == 0 ? EIO : errno),
                     "; `distdb init --dir=DIR` writes configuration files"));
  }
  const std::string bytes = text.str();
  if (absl::StripAsciiWhitespace(bytes).empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(path,
                     " is empty, possibly after a crash; copy another node's "
                     "file, and change node_id, data_dir, key_file and, if "
                     "present, listen_host and http_address"));
  }
  absl::StatusOr<NodeConfig> config = ParseNodeConfig(bytes, path);
  if (!config.ok()) return config;
  const std::filesystem::path folder =
      std::filesystem::path(path).parent_path();
  config->set_data_dir((folder / config->data_dir()).lexically_normal());
  if (config->has_key_file()) {
    config->set_key_file((folder / config->key_file()).lexically_normal());
  }
  if (config->has_client_certificate_file()) {
    config->set_client_certificate_file(
        (folder / config->client_certificate_file()).lexically_normal());
  }
  if (config->has_client_key_file()) {
    config->set_client_key_file(
        (folder / config->client_key_file()).lexically_normal());
  }
  if (config->has_client_ca_file()) {
    config->set_client_ca_file(
        (folder / config->client_ca_file()).lexically_normal());
  }
  if (!config->audit_log().empty())
    config->set_audit_log((folder / config->audit_log()).lexically_normal());
  if (!config->record_file().empty()) {
    config->set_record_file(
        (folder / config->record_file()).lexically_normal());
  }
  return config;
}

absl::StatusOr<NodeConfig> ParseNodeConfig(absl::string_view text,
                                           const std::string& file) {
  google::protobuf::TextFormat::ParseInfoTree places;
  NodeConfig config;
  absl::Status status = ParseTextproto(file, text, &config, &places);
  if (!status.ok()) return status;
  ListenWhereAddressed(config);
  status = CheckNodeConfig(config, ConfigPlaces(file, places));
  if (!status.ok()) return status;
  return config;
}

Config CoreConfig(const NodeConfig& config, const Digester* digester) {
  Config core;
  core.self = NodeId(config.node_id() - 1);
  core.nodes = NumbersOf(config);
  core.members = FoundersOf(RosterOf(config), static_cast<Mode>(config.mode()));
  core.epoch = Epoch(config.epoch());
  core.mode = static_cast<Mode>(config.mode());
  core.entry_format = config.first_entry_format();
  core.cluster_id = config.cluster_id();
  core.starts_under_grants = !config.first_configurations().empty();
  core.window = config.window();
  core.value_bytes_max = config.value_bytes_max();
  // The largest value, and some more beside it in one write.
  core.payload_bytes_max =
      std::max(core.payload_bytes_max, core.value_bytes_max + kValueBytesMax);
  core.waiting_bytes_max =
      std::max(core.waiting_bytes_max, 2 * core.payload_bytes_max);
  // Its origins leave room in their window for the largest payload.
  if (core.mode == Mode::kBracha) {
    core.window_bytes_max =
        std::max(core.window_bytes_max,
                 core.window_bytes_max / 2 + core.payload_bytes_max);
  }
  core.retained_bytes_max = config.retained_bytes_max();
  if (config.has_memory_max()) {
    // What is kept takes memory, too: its index, and at a start its records.
    if (!config.has_retained_bytes_max()) {
      core.retained_bytes_max = std::clamp<uint64_t>(
          config.memory_max() / 4, kRetainedLeast, core.retained_bytes_max);
    }
    core.retained_memory_bytes_max = std::min<size_t>(
        core.retained_memory_bytes_max, config.memory_max() / 8);
  }
  core.snapshot_log_bytes = config.snapshot_log_bytes();
  core.request_timeout = config.request_timeout_ms() * kMillisecond;
  core.raft.election_timeout = config.election_timeout_ms() * kMillisecond;
  // A disk and a link are busy with a large value for a while.
  const auto larger = static_cast<int64_t>(
      (core.value_bytes_max - kValueBytesMax) / kValueBytesMax);
  if (!config.has_request_timeout_ms()) {
    core.request_timeout += larger * 200 * kMillisecond;
  }
  if (!config.has_election_timeout_ms()) {
    core.raft.election_timeout += larger * 100 * kMillisecond;
  }
  core.raft.heartbeat_interval =
      std::min(core.raft.heartbeat_interval, core.raft.election_timeout / 4);
  core.raft.first_wait = core.raft.heartbeat_interval;
  core.bracha = bracha::kProduction;
  if (config.three_phases()) core.bracha.early = bracha::Early::kFollows;
  core.digester = digester;
  return core;
}

std::string PeersClusterId(const NodeConfig& config) {
  std::string id =
      absl::StrCat(config.cluster_id(), "/",
                   absl::AsciiStrToLower(ReplicationMode_Name(config.mode())));
  if (config.value_bytes_max() != kValueBytesMax) {
    absl::StrAppend(&id, "/value_bytes_max=", config.value_bytes_max());
  }
  if (config.first_entry_format() != kFirstEntryFormat)
    absl::StrAppend(&id, "/first_entry_format=", config.first_entry_format());
  return id;
}

uint64_t LogClusterId(const NodeConfig& config) {
  const uint64_t agreed =
      config.value_bytes_max() == kValueBytesMax ? 0 : config.value_bytes_max();
  return config.cluster_id() ^ agreed ^
         (uint64_t{config.first_entry_format() - kFirstEntryFormat} << 32);
}

bool HasKeys(const NodeConfig& config) {
  return config.members_size() > 0 && config.members(0).has_public_key();
}

bool MayMembersChange(const NodeConfig& config) {
  return HasKeys(config) &&
         (config.mode() == RAFT ||
          (config.mode() == ORDERED && config.has_admin_key()));
}

bool HasEpochs(const NodeConfig& config) {
  return HasKeys(config) && config.has_admin_key() &&
         (config.mode() == BRACHA || config.mode() == BROADCAST);
}

absl::Status WhyMembersStay(const NodeConfig& config) {
  if (!HasKeys(config)) {
    return absl::UnimplementedError(
        "membership cannot change in a cluster without node keys: generate one "
        "for each node with `distdb key FILE`, set key_file and every member's "
        "public_key in each configuration file, and restart all nodes "
        "together, without --insecure");
  }
  return absl::UnimplementedError(
      "membership changes need an admin key: generate one with `distdb key "
      "DIR/admin.pem`, set admin_key in each configuration file to what it "
      "prints, and restart the nodes one at a time");
}

int NumbersOf(const NodeConfig& config) {
  if (MayMembersChange(config)) return kNodesMax;
  if (!HasEpochs(config)) return config.members_size();
  uint32_t highest = 0;
  for (const Member& member : config.members())
    highest = std::max(highest, member.id());
  return static_cast<int>(std::min<uint32_t>(highest, kNodesMax));
}

NodeSet MembersOf(const NodeConfig& config) {
  NodeSet members;
  for (const Member& member : config.members()) {
    members.Insert(NodeId(member.id() - 1));
  }
  return members;
}

std::vector<PublicKey> Pins(const NodeConfig& config) {
  std::vector<PublicKey> pins;
  for (int id = 1; id <= NumbersOf(config); ++id) {
    const Member* const member =
        FindMemberOrNull(config, static_cast<uint32_t>(id));
    if (member == nullptr) {
      // Nobody knows the private half of a digest.
      const Digest nobody = Sha256Digester().Compute(
          InstanceId(), absl::StrCat("no node has the number ", id));
      pins.push_back({nobody.bytes});
      continue;
    }
    const absl::StatusOr<PublicKey> key = ParsePublicKey(member->public_key());
    DISTDB_CHECK(key.ok(), "keys are checked on loading");
    pins.push_back(*key);
  }
  return pins;
}

const Member* FindMemberOrNull(const NodeConfig& config, uint32_t id) {
  for (const Member& member : config.members()) {
    if (member.id() == id) return &member;
  }
  return nullptr;
}

const Member& FindMember(const NodeConfig& config, uint32_t id) {
  const Member* const member = FindMemberOrNull(config, id);
  DISTDB_CHECK(member != nullptr, "ids are checked on loading");
  return *member;
}

}  // namespace distdb
