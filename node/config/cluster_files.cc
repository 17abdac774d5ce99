#include "node/config/cluster_files.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <random>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "core/config.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/next_members.h"
#include "net/socket.h"
#include "net/tls/keys.h"
#include "node/config/client_users.h"
#include "node/config/config.pb.h"
#include "node/config/key_file.h"

namespace distdb {
namespace {

constexpr int kPeerPortOffset = 100;

// From the system's source of randomness.
uint64_t DrawClusterId() {
  std::random_device source;
  const uint64_t high = source();
  const uint64_t low = source();
  const uint64_t id = (high << 32) | low;
  return id == 0 ? 1 : id;
}

void AppendAddress(absl::string_view field, const Endpoint& address,
                   std::string& text) {
  if (address.port == 0) return;
  absl::StrAppend(&text, "  ", field, ": \"", ToString(address), "\"\n");
}

Machine MachineOf(const ClusterPlan& plan, NodeId node) {
  const NodePorts& ports = plan.ports[node.value()];
  const auto address = [&](uint16_t port) {
    return port == 0 ? "" : ToString(Endpoint{ports.host, port});
  };
  return {ToString(plan.keys[node.value()].public_key()),
          absl::StrCat(address(ports.peer), " ", address(ports.client))};
}

// What `distdb members add --observer` and `distdb grant` would sign, one after the other.
std::string FirstConfigurations(const ClusterPlan& plan,
                                const PrivateKey& admin) {
  std::string text;
  Members members{.voters = NodeSet::FirstN(static_cast<int>(plan.voters())),
                  .grants = Grants()};
  for (const NodeId voter : members.voters)
    members.machines[voter] = MachineOf(plan, voter);
  const auto append = [&](Members next) {
    members = std::move(next);
    const std::string bytes = WriteMembers(members);
    absl::StrAppend(
        &text, "first_configurations: \"", absl::BytesToHexString(bytes), " ",
        absl::BytesToHexString(
            admin.Sign(OperatorsText(Epoch(NodeConfig().epoch()), bytes))),
        "\"\n");
  };
  for (NodeId node(members.voters.size()); node.value() < plan.ports.size();
       ++node) {
    append(ListWith(members, node, MachineOf(plan, node), Arrival::kObserves));
    members.lives[node] = 0;  // As the nodes note when they apply it.
  }
  append(ListWithGrant(members, NodeId(0), kFirstGrant,
                       Grant{members.observers, {""}, plan.quota}));
  return text;
}

std::string ApplicationSettings(const ClusterPlan& plan) {
  std::string text;
  const auto append = [&text](absl::string_view field,
                              const std::string& value) {
    if (!value.empty())
      absl::StrAppend(&text, field, ": \"", absl::Utf8SafeCEscape(value),
                      "\"\n");
  };
  append("client_certificate_file", plan.tls_files.certificate);
  append("client_key_file", plan.tls_files.key);
  append("client_ca_file", plan.tls_files.client_ca);
  if (!plan.tls_files.client_ca.empty())
    text += "client_certificate_required: true\n";
  for (const std::string& name : plan.client_names)
    append("client_names", name);
  if (plan.allow_plain_http) text += "allow_plain_http: true\n";
  return text;
}

void RemoveFiles(const std::vector<std::string>& paths) {
  std::error_code ignored;
  for (const std::string& path : paths) {
    std::filesystem::remove(path, ignored);
  }
}

// As in "db1.example". A last part of digits alone is that of an address with an error.
bool IsHostName(const std::string& host) {
  const std::vector<absl::string_view> parts = absl::StrSplit(host, '.');
  const auto is_part = [](absl::string_view part) {
    return !part.empty() && part.size() <= 63 && part.front() != '-' &&
           part.back() != '-' &&
           std::all_of(part.begin(), part.end(), [](char c) {
             return absl::ascii_isalnum(c) || c == '-' || c == '_';
           });
  };
  return host.size() <= 253 &&
         std::all_of(parts.begin(), parts.end(), is_part) &&
         !std::all_of(parts.back().begin(), parts.back().end(),
                      absl::ascii_isdigit);
}

}  // namespace

bool NamesMachine(const std::string& host) {
  const bool is_any = host == "0.0.0.0" || host == "::";  // No machine's own.
  return !is_any && (IsIpAddress(host) || IsHostName(host));
}

std::vector<NodePorts> ConsecutivePorts(int nodes, uint16_t base_port) {
  std::vector<NodePorts> ports;
  for (int i = 0; i < nodes; ++i) {
    ports.push_back({static_cast<uint16_t>(base_port + i),
                     static_cast<uint16_t>(base_port + kPeerPortOffset + i)});
  }
  return ports;
}

std::vector<NodePorts> PortsOn(const std::vector<std::string>& hosts,
                               uint16_t base_port) {
  std::vector<NodePorts> ports;
  for (const std::string& host : hosts) {
    ports.push_back(ConsecutivePorts(1, base_port).front());
    ports.back().host = host;
  }
  return ports;
}

absl::StatusOr<ClusterPlan> DrawPlan(ReplicationMode mode,
                                     std::vector<NodePorts> ports) {
  ClusterPlan plan;
  plan.cluster_id = DrawClusterId();
  plan.mode = mode;
  plan.ports = std::move(ports);
  while (plan.keys.size() < plan.ports.size()) {
    absl::StatusOr<PrivateKey> key = PrivateKey::Generate();
    if (!key.ok()) return key.status();
    plan.keys.push_back(*std::move(key));
  }
  if (mode != RAFT) {
    absl::StatusOr<PrivateKey> admin = PrivateKey::Generate();
    if (!admin.ok()) return admin.status();
    plan.admin = *std::move(admin);
  }
  return plan;
}

std::string ConfigText(const ClusterPlan& plan, uint32_t id) {
  std::string text = absl::StrCat(
      "# Node ", id, " of ", plan.ports.size(),
      ". node/config/config.proto explains every field.\n", "cluster_id: 0x",
      absl::Hex(plan.cluster_id, absl::kZeroPad16), "\nnode_id: ", id,
      "\nmode: ", ReplicationMode_Name(plan.mode), "\ndata_dir: \"node-", id,
      "\"\nkey_file: \"node-", id, "/key.pem\"\n");
  if (plan.mode == RAFT || plan.mode == ORDERED)
    absl::StrAppend(&text, "first_entry_format: ",
                    LatestEntryFormat(static_cast<Mode>(plan.mode)), "\n");
  if (plan.value_bytes_max != kValueBytesMax) {
    absl::StrAppend(&text, "value_bytes_max: ", plan.value_bytes_max, "\n");
  }
  if (plan.memory_max.has_value()) {
    absl::StrAppend(&text, "memory_max: ", *plan.memory_max, "\n");
  }
  if (plan.admin.has_value()) {
    absl::StrAppend(&text, "admin_key: \"", ToString(plan.admin->public_key()),
                    "\"\n");
  }
  for (size_t i = 0; i < plan.ports.size(); ++i) {
    if (i >= plan.voters() && i + 1 != id) continue;  // The log will name it.
    absl::StrAppend(&text, "members {\n  id: ", i + 1, "\n");
    if (i >= plan.voters()) text += "  joins: true\n";
    const NodePorts& ports = plan.ports[i];
    AppendAddress("peer_address", {ports.host, ports.peer}, text);
    AppendAddress("client_address", {ports.host, ports.client}, text);
    absl::StrAppend(&text, "  public_key: \"",
                    ToString(plan.keys[i].public_key()), "\"\n}\n");
  }
  const NodePorts& own = plan.ports[id - 1];
  const std::string listen_host = IsIpAddress(own.host)  ? own.host
                                  : IsLoopback(own.host) ? "127.0.0.1"
                                                         : "0.0.0.0";
  if (listen_host != own.host) {
    absl::StrAppend(&text, "listen_host: \"", listen_host, "\"\n");
  }
  if (own.http.has_value()) {
    const std::string& host =
        own.http_host.empty() ? listen_host : own.http_host;
    absl::StrAppend(&text, "http_address: \"",
                    ToString(Endpoint{host, *own.http}), "\"\n");
  }
  if (plan.client_tls) absl::StrAppend(&text, "client_tls: true\n");
  if (plan.ServesApplications(id)) text += ApplicationSettings(plan);
  const bool is_endpoint = id > plan.voters();
  for (const ClientUser& user : is_endpoint ? plan.endpoint_users : plan.users)
    text += TextOf(user);
  if (is_endpoint) {
    absl::StrAppend(&text, "application: \"", kFirstGrant, "\"\n");
    absl::StrAppend(&text,
                    "watch_progress_interval_ms: ", kEndpointProgressIntervalMs,
                    "\n");
  } else if (plan.endpoints > 0 && plan.admin.has_value()) {
    text += FirstConfigurations(plan, *plan.admin);
  }
  return text;
}

std::string AdminKeyPath(const std::string& dir) { return dir + "/admin.pem"; }

std::string ConfigPath(const std::string& dir, uint32_t id) {
  return absl::StrCat(dir, "/node-", id, ".textproto");
}

std::string KeyPath(const std::string& dir, uint32_t id) {
  return absl::StrCat(dir, "/node-", id, "/key.pem");
}

std::string FoundingMarkerBeside(const std::string& key_path) {
  return std::filesystem::path(key_path).replace_filename(kFoundingMarker);
}

absl::Status WriteFoundingMarker(const std::string& path) {
  return WriteOpenFile(
      path,
      "This file permits an empty node to found its cluster. The node deletes "
      "it with its first record.\nNever put it back: after lost disks, that "
      "would start an empty store.\n");
}

std::string FoundedPath(const std::string& dir) { return dir + "/founded"; }

absl::Status WriteFounded(const std::string& dir) {
  const absl::Status status = WriteOpenFile(
      FoundedPath(dir),
      "This file keeps `distdb found` from founding this cluster twice.\n");
  return absl::IsAlreadyExists(status) ? absl::OkStatus() : status;
}

absl::StatusOr<std::string> MakeTemporaryDir(const std::string& prefix) {
  const char* const root = std::getenv("TMPDIR");
  std::string dir =
      absl::StrCat(root == nullptr ? "/tmp" : root, "/", prefix, "-XXXXXX");
  if (mkdtemp(dir.data()) != nullptr) return dir;
  return absl::UnavailableError(
      absl::StrCat("cannot create ", dir, ": ", std::strerror(errno),
                   "; set TMPDIR to another directory"));
}

absl::Status WriteClusterFiles(const ClusterPlan& plan,
                               const std::string& dir) {
  std::error_code error;
  std::filesystem::create_directories(dir, error);
  if (error) {
    return absl::UnavailableError(absl::StrCat("cannot create the directory ",
                                               dir, ": ", error.message()));
  }
  const uint32_t nodes = static_cast<uint32_t>(plan.ports.size());
  for (uint32_t id = 1; id <= nodes; ++id) {
    for (const std::string& path : {ConfigPath(dir, id), KeyPath(dir, id),
                                    FoundingMarkerBeside(KeyPath(dir, id))}) {
      const bool is_there = std::filesystem::exists(path, error);
      if (error) {
        return absl::UnavailableError(absl::StrCat("cannot access ", path, ": ",
                                                   error.message(),
                                                   "; pass another --dir"));
      }
      if (!is_there) continue;
      return absl::AlreadyExistsError(absl::StrCat(
          path, " already exists; pass a new --dir, or remove it first"));
    }
  }
  std::vector<std::string> written;
  absl::Status status;
  for (uint32_t id = 1; id <= nodes && status.ok(); ++id) {
    const std::string config = ConfigPath(dir, id);
    status = WriteOpenFile(config, ConfigText(plan, id));
    if (!status.ok()) break;
    written.push_back(config);
    const std::string key = KeyPath(dir, id);
    status = WriteKeyFile(key, plan.keys[id - 1]);
    if (status.ok()) written.push_back(key);
    if (!status.ok() || !plan.has_founding_markers || id > plan.voters())
      continue;
    status = WriteFoundingMarker(FoundingMarkerBeside(key));
    if (status.ok()) written.push_back(FoundingMarkerBeside(key));
  }
  if (status.ok() && plan.has_founding_markers) {
    status = WriteFounded(dir);
    if (status.ok()) written.push_back(FoundedPath(dir));
  }
  if (status.ok() && plan.admin.has_value()) {
    status = WriteKeyFile(AdminKeyPath(dir), *plan.admin);
  }
  if (!status.ok()) RemoveFiles(written);
  return status;
}

void RemoveClusterFiles(const ClusterPlan& plan, const std::string& dir) {
  for (uint32_t id = 1; id <= plan.ports.size(); ++id) {
    RemoveFiles({ConfigPath(dir, id), KeyPath(dir, id),
                 FoundingMarkerBeside(KeyPath(dir, id))});
  }
  if (plan.has_founding_markers) RemoveFiles({FoundedPath(dir)});
  if (plan.admin.has_value()) RemoveFiles({AdminKeyPath(dir)});
}

}  // namespace distdb
