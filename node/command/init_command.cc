#include "node/command/init_command.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/flags/marshalling.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "core/modes.h"
#include "core/node_set.h"
#include "net/socket.h"
#include "node/command/cluster_flags.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/command/how_to_start.h"
#include "node/config/client_tls.h"
#include "node/config/client_users.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/key_file.h"
#include "node/members/added_node.h"
#include "node/tell/format.h"

ABSL_FLAG(distdb::Hosts, hosts, {},
          "The machines, one for each node, by their IP addresses or names, "
          "with commas between them; without it all nodes are on this "
          "machine.");

ABSL_FLAG(bool, open_to_all, false,
          "With --hosts: whoever reaches a client port may read and write, in "
          "the clear and without a password.");
ABSL_FLAG(bool, client_tls, false,
          "Clients talk TLS with the nodes, as they do with --hosts.");
ABSL_FLAG(absl::optional<uint32_t>, http_base_port, absl::nullopt,
          "Each node has a page for browsers, and answers monitoring, at this "
          "port, one up per node; 0 is any that are free. With --hosts it is "
          "the same port on each machine, and whoever reaches it is answered; "
          "without this flag each machine has it for itself alone, at "
          "127.0.0.1:7201 (file: http_address).");

namespace distdb {
namespace {

absl::Status CheckHosts(const Hosts& flag, const ClusterFlags& flags) {
  const std::vector<std::string>& hosts = flag.all;
  if (hosts.empty() && flag.are_given) {
    return absl::InvalidArgumentError(
        "--hosts is empty; name the machines, as in "
        "--hosts=10.0.0.1,10.0.0.2,10.0.0.3, or leave it out for a cluster on "
        "this machine");
  }
  if (flags.endpoints > 0 && hosts.empty() != flags.endpoint_hosts.empty()) {
    return absl::InvalidArgumentError(
        "--endpoints: with --hosts name their machines, and without it give "
        "their number");
  }
  if (hosts.empty()) return absl::OkStatus();
  std::set<std::string> known;
  std::vector<std::string> all = hosts;
  all.insert(all.end(), flags.endpoint_hosts.begin(),
             flags.endpoint_hosts.end());
  for (const std::string& host : all) {
    const char* const name =
        known.size() < hosts.size() ? "--hosts: " : "--endpoints: ";
    if (!NamesMachine(host)) {
      return absl::InvalidArgumentError(
          absl::StrCat(name, "\"", host,
                       "\" is no machine's address or name; write "
                       "for example --hosts=10.0.0.1,10.0.0.2,10.0.0.3"));
    }
    if (!known.insert(absl::AsciiStrToLower(host)).second) {
      return absl::InvalidArgumentError(
          absl::StrCat(name, host,
                       " is there twice; give each node a "
                       "machine of its own"));
    }
  }
  const int given =
      absl::GetFlag(FLAGS_nodes).value_or(static_cast<int>(hosts.size()));
  if (given != static_cast<int>(hosts.size())) {
    return absl::InvalidArgumentError(
        absl::StrCat("--nodes=", given, ", and --hosts has ", hosts.size(),
                     "; leave --nodes out"));
  }
  if (all.size() > kNodesMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--hosts has ", all.size(), " machines; use up to ", kNodesMax));
  }
  if (flags.base_port == 0) {
    return absl::InvalidArgumentError(
        "--base_port=0 lets nodes find each other; leave it out with --hosts");
  }
  return absl::OkStatus();
}

std::vector<NodePorts> PlacesOf(const std::vector<std::string>& hosts,
                                const ClusterFlags& flags) {
  if (!hosts.empty()) return PortsOn(hosts, flags.base_port);
  if (flags.base_port != 0) {
    return ConsecutivePorts(flags.nodes + flags.endpoints, flags.base_port);
  }
  return std::vector<NodePorts>(static_cast<size_t>(flags.nodes) +
                                flags.endpoints);
}

// Adds --http_base_port to the nodes' other ports. Without it a machine of its own has one
// that others do not reach.
absl::Status AddHttp(bool is_one_machine, std::vector<NodePorts>& places) {
  const absl::optional<uint32_t> base = absl::GetFlag(FLAGS_http_base_port);
  if (!base.has_value()) {
    if (is_one_machine) return absl::OkStatus();
    for (NodePorts& place : places) {
      place.http = static_cast<uint16_t>(place.client + kHttpPortOffset);
      // Those on this machine alone may each have a loopback address.
      place.http_host = IsLoopback(place.host) ? "" : "127.0.0.1";
    }
    return absl::OkStatus();
  }
  // One up per node, unless each has a machine or a port of its own.
  const uint32_t step = is_one_machine && *base != 0 ? 1 : 0;
  const uint32_t port_max =
      65535 - step * static_cast<uint32_t>(places.size() - 1);
  if (*base > port_max) {
    return absl::InvalidArgumentError(
        absl::StrCat("--http_base_port=", *base, " is out of range; use 1 to ",
                     port_max, ", or 0 for ports that are free"));
  }
  std::set<uint32_t> taken;
  for (const NodePorts& place : places) {
    taken.insert({place.client, place.peer});
  }
  uint32_t port = *base;
  for (NodePorts& place : places) {
    if (port != 0 && taken.count(port) > 0) {
      return absl::InvalidArgumentError(absl::StrCat(
          "--http_base_port=", *base, ": port ", port,
          " is one for clients or peers; use for example --http_base_port=",
          places[0].client + kHttpPortOffset));
    }
    place.http = static_cast<uint16_t>(port);
    port += step;
  }
  return absl::OkStatus();
}

// What clients trust: DIR/ca.pem.
absl::StatusOr<std::string> CertificatesOf(const std::string& dir, size_t first,
                                           size_t last) {
  std::string all;
  for (auto id = static_cast<uint32_t>(first); id <= last; ++id) {
    const absl::StatusOr<NodeConfig> config =
        LoadNodeConfig(ConfigPath(dir, id));
    if (!config.ok()) return config.status();
    const absl::StatusOr<std::string> certificate = CertificateFor(*config);
    if (!certificate.ok()) return certificate.status();
    all += *certificate;
  }
  return all;
}

// For the clients of the voters, or of the endpoints.
absl::Status WriteCredentials(const ClusterPlan& plan, const std::string& dir,
                              bool of_endpoints, const std::string& password,
                              std::vector<std::string>& written) {
  const std::string folder =
      CredentialsPath(dir, of_endpoints ? kFirstGrant : "");
  if (!password.empty()) {
    if (absl::Status status =
            WriteSecretFile(folder + "/password", password + "\n");
        !status.ok())
      return status;
    written.push_back(folder + "/password");
  }
  if (!plan.client_tls) return absl::OkStatus();
  const absl::StatusOr<std::string> trusted =
      of_endpoints ? CertificatesOf(dir, plan.voters() + 1, plan.ports.size())
                   : CertificatesOf(dir, 1, plan.voters());
  absl::Status status = trusted.ok()
                            ? WriteOpenFile(folder + "/ca.pem", *trusted)
                            : trusted.status();
  if (status.ok()) written.push_back(folder + "/ca.pem");
  return status;
}

// All files or none, so that it can be tried again. Without a password there is no file
// of it.
absl::Status WriteFiles(const ClusterPlan& plan, const std::string& dir,
                        const std::string& password,
                        const std::string& endpoints_password) {
  absl::Status status = WriteClusterFiles(plan, dir);
  if (!status.ok()) return status;
  std::vector<std::string> written;
  status =
      WriteCredentials(plan, dir, /*of_endpoints=*/false, password, written);
  if (status.ok() && plan.endpoints > 0)
    status = WriteCredentials(plan, dir, /*of_endpoints=*/true,
                              endpoints_password, written);
  if (status.ok()) return status;
  for (const std::string& path : written) std::remove(path.c_str());
  RemoveClusterFiles(plan, dir);
  return status;
}

void TellClients(const ClusterPlan& plan, const std::string& dir,
                 bool has_password) {
  const NodePorts& ports = plan.ports[plan.endpoints > 0 ? plan.voters() : 0];
  const Endpoint first{ports.host, ports.client};
  std::fprintf(
      stderr, "Clients talk TLS%s:\n  %s\n",
      has_password ? ", and need a password" : "",
      absl::StrCat(HowToRun(), " status",
                   first.port == 0 ? "" : " --addr=" + ToString(first),
                   " --tls_ca=", ShellWord(dir + "/ca.pem"),
                   has_password ? absl::StrCat(" --password_file=",
                                               ShellWord(dir + "/password"))
                                : "")
          .c_str());
}

}  // namespace

int RunInit(const std::vector<std::string>&) {
  const absl::StatusOr<ClusterFlags> flags = ReadClusterFlags();
  if (!flags.ok()) return Fail(kExitBadUsage, flags.status());
  const Hosts flag = absl::GetFlag(FLAGS_hosts);
  std::vector<std::string> hosts = flag.all;
  hosts.insert(hosts.end(), flags->endpoint_hosts.begin(),
               flags->endpoint_hosts.end());
  const absl::Status possible = CheckHosts(flag, *flags);
  if (!possible.ok()) return Fail(kExitBadUsage, possible);
  const std::string typed_dir = absl::GetFlag(FLAGS_dir);
  if (typed_dir.empty()) {
    return Fail(kExitBadUsage, "--dir is missing; write --dir=DIR");
  }
  std::vector<NodePorts> places = PlacesOf(hosts, *flags);
  const absl::Status has_http = AddHttp(hosts.empty(), places);
  if (!has_http.ok()) return Fail(kExitBadUsage, has_http);
  absl::StatusOr<ClusterPlan> plan = DrawPlan(flags->mode, std::move(places));
  if (!plan.ok()) return Fail(kExitFailed, plan.status());
  plan->value_bytes_max = flags->value_bytes_max;
  plan->memory_max = flags->memory_max;
  plan->endpoints = static_cast<size_t>(flags->endpoints);
  plan->quota = absl::GetFlag(FLAGS_quota)
                    .value_or(Size{DefaultQuota(flags->memory_max)})
                    .bytes;
  const std::string dir = ResolvePath(typed_dir);
  const bool is_open = hosts.empty() || absl::GetFlag(FLAGS_open_to_all);
  plan->client_tls = !is_open || absl::GetFlag(FLAGS_client_tls);
  const std::string password = is_open ? "" : DrawPassword();
  const std::string endpoints_password = is_open ? "" : DrawPassword();
  if (!is_open) {
    plan->users = {MakeDefaultUser(password)};
    plan->endpoint_users = {MakeDefaultUser(endpoints_password)};
  }
  const absl::Status written =
      WriteFiles(*plan, dir, password, endpoints_password);
  if (!written.ok()) return Fail(kExitBadUsage, written);
  if (plan->endpoints > 0) {
    std::fprintf(stderr,
                 "Nodes 1 to %zu vote. Only the endpoints after them serve "
                 "clients: their grant, %s, covers all keys, up to %s.\n",
                 plan->voters(), kFirstGrant,
                 AbslUnparseFlag(Size{plan->quota}).c_str());
  }
  if (plan->client_tls)
    TellClients(*plan,
                CredentialsPath(dir, plan->endpoints > 0 ? kFirstGrant : ""),
                !is_open);
  const ModeRow& mode = RowOf(static_cast<Mode>(flags->mode));
  const auto nodes = static_cast<int>(plan->voters());
  if (nodes > 1 && !mode.IsBestEffort() && mode.faults_max(nodes) == 0) {
    std::fprintf(
        stderr, "With %d nodes, mode %s survives no node that is down; %s.\n",
        nodes, std::string(mode.name).c_str(),
        mode.survives_liars ? "it does with four, and --mode=raft with three"
                            : "it does with three");
  }
  std::fprintf(stderr,
               "Each node knows the others by their keys; its own is in "
               "%s/node-N/key.pem, for its eyes alone.\n%s\n",
               dir.c_str(),
               hosts.empty()
                   ? "Start each of these in a terminal of its own:"
                   : "On a machine without systemd, copy node-N.textproto and "
                     "the folder node-N there, and run: distdb serve "
                     "--config=node-N.textproto\n"
                     "With the Debian package on these machines, each "
                     "line starts a node:");
  for (uint32_t id = 1; id <= plan->ports.size(); ++id) {
    std::printf("%s\n",
                (hosts.empty() ? HowToServe(dir, id, flags->base_port == 0)
                               : HowToInstall(dir, id, hosts[id - 1]))
                    .c_str());
  }
  return kExitDone;
}

}  // namespace distdb
