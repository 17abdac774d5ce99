#include "node/command/init_command.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/declare.h"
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
#include "core/base/node_set.h"
#include "core/modes.h"
#include "net/socket.h"
#include "net/tls/cluster_ca.h"
#include "node/command/cluster_flags.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/command/how_to_start.h"
#include "node/command/init_tls.h"
#include "node/command/kubernetes_flags.h"
#include "node/config/client_users.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/issued_certificate.h"
#include "node/config/key_file.h"
#include "node/config/manifests.h"
#include "node/config/memory_limit.h"
#include "node/config/size_warnings.h"
#include "node/logging/format.h"
#include "node/members/added_node.h"

ABSL_DECLARE_FLAG(bool, allow_plain_http);
ABSL_FLAG(distdb::Hosts, hosts, {},
          "Comma-separated IP addresses or host names, one per node; by "
          "default all nodes run on this machine.");

ABSL_FLAG(bool, open_to_all, false,
          "With --hosts: disable client TLS and authentication, so that anyone "
          "who reaches a client port can read and write.");
ABSL_FLAG(bool, client_tls, false,
          "Use TLS for client connections, as --hosts does by default.");
ABSL_FLAG(
    absl::optional<uint32_t>, http_base_port, absl::nullopt,
    "The first node's HTTP port, for the etcd API, the status dashboard and "
    "monitoring; by default 200 above --base_port. Further nodes count up, and "
    "0 selects free ports. With --hosts, every machine uses this port and "
    "accepts remote connections; by default it listens on 127.0.0.1:7201 only "
    "(file: http_address).");

namespace distdb {
namespace {

absl::Status CheckHosts(const Hosts& flag, const ClusterFlags& flags) {
  const std::vector<std::string>& hosts = flag.all;
  if (hosts.empty() && flag.are_given) {
    return absl::InvalidArgumentError(
        "--hosts is empty; name the machines, as in "
        "--hosts=10.0.0.1,10.0.0.2,10.0.0.3, or omit it for a cluster on this "
        "machine");
  }
  if (flags.endpoints > 0 && hosts.empty() != flags.endpoint_hosts.empty()) {
    return absl::InvalidArgumentError(
        "--endpoints: expected the endpoints' machines with --hosts, and their "
        "number without it");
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
                       "\" is not a valid IP address or host name; use for "
                       "example --hosts=10.0.0.1,10.0.0.2,10.0.0.3"));
    }
    if (!known.insert(absl::AsciiStrToLower(host)).second) {
      return absl::InvalidArgumentError(absl::StrCat(
          name, host, " is listed twice; each node needs its own machine"));
    }
  }
  const int given =
      absl::GetFlag(FLAGS_nodes).value_or(static_cast<int>(hosts.size()));
  if (given != static_cast<int>(hosts.size())) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--nodes=", given, " does not match the number of --hosts, which is ",
        hosts.size(), "; omit --nodes"));
  }
  if (all.size() > kNodesMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--hosts has ", all.size(), " machines; use at most ", kNodesMax));
  }
  if (flags.base_port == 0) {
    return absl::InvalidArgumentError(
        "--base_port=0 relies on peer discovery, and cannot be combined with "
        "--hosts; omit it");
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

// Adds --http_base_port to the nodes' other ports. Without it each node has one that other
// machines do not reach.
absl::Status AddHttp(bool is_one_machine, std::vector<NodePorts>& places) {
  const absl::optional<uint32_t> base = absl::GetFlag(FLAGS_http_base_port);
  if (!base.has_value()) {
    for (NodePorts& place : places) {
      place.http = static_cast<uint16_t>(
          place.client == 0 ? 0 : place.client + kHttpPortOffset);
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
                     port_max, ", or 0 to select free ports"));
  }
  std::set<uint32_t> taken;
  for (const NodePorts& place : places) {
    taken.insert({place.client, place.peer});
  }
  uint32_t port = *base;
  for (NodePorts& place : places) {
    if (port != 0 && taken.count(port) > 0) {
      return absl::InvalidArgumentError(
          absl::StrCat("--http_base_port=", *base, ": port ", port,
                       " is already a client or peer port; use for example "
                       "--http_base_port=",
                       places[0].client + kHttpPortOffset));
    }
    place.http = static_cast<uint16_t>(port);
    port += step;
  }
  return absl::OkStatus();
}

// What `init` has written so far. It writes all files or none, so that it can be tried again.
class InitFiles {
 public:
  absl::Status Write(const std::string& path, const std::string& text,
                     bool is_secret) {
    absl::Status status =
        is_secret ? WriteSecretFile(path, text) : WriteOpenFile(path, text);
    if (status.ok()) paths_.push_back(path);
    return status;
  }
  void Remove() {
    for (const std::string& path : paths_) std::remove(path.c_str());
  }

 private:
  std::vector<std::string> paths_;
};

// The voters or the endpoints, which have separate credentials.
struct NodeGroup {
  uint32_t first = 0;
  uint32_t last = 0;
  std::string folder;
  TlsFiles tls_files;
  std::string password;  // Empty: they have no users.
};

// Those that serve applications are last.
std::vector<NodeGroup> GroupsOf(const ClusterPlan& plan,
                                const std::string& dir) {
  const auto voters = static_cast<uint32_t>(plan.voters());
  std::vector<NodeGroup> groups = {{1, voters, dir}};
  if (plan.endpoints > 0) {
    groups.push_back({voters + 1, static_cast<uint32_t>(plan.ports.size()),
                      CredentialsPath(dir, kFirstGrant)});
  }
  groups.back().tls_files = plan.tls_files;
  return groups;
}

// Gives each group a default user, unless its clients have certificates.
void DrawUsers(std::vector<NodeGroup>& groups, ClusterPlan& plan) {
  for (NodeGroup& group : groups) {
    if (!group.tls_files.client_ca.empty()) continue;
    group.password = DrawPassword();
    auto& users = group.first == 1 ? plan.users : plan.endpoint_users;
    users = {MakeDefaultUser(group.password)};
  }
}

// Writes what the group's clients trust, and issues its certificates unless the operator has some.
absl::Status WriteCa(const NodeGroup& group, const std::string& dir,
                     InitFiles& files) {
  const std::string bundle = group.folder + "/ca.pem";
  if (!group.tls_files.certificate.empty()) {
    if (group.tls_files.client_ca.empty()) return absl::OkStatus();
    // With etcd, one CA usually signs for both servers and clients.
    const std::string pem = ContentsOf(group.tls_files.client_ca);
    return files.Write(bundle, pem,
                       /*is_secret=*/absl::StrContains(pem, "PRIVATE KEY"));
  }
  const absl::StatusOr<ClusterCa> ca = ClusterCa::Generate();
  if (!ca.ok()) return ca.status();
  absl::Status status = files.Write(bundle, CertificateToPem(ca->certificate()),
                                    /*is_secret=*/false);
  if (status.ok())
    status =
        files.Write(CaKeyPath(group.folder), ca->ToPem(), /*is_secret=*/true);
  for (uint32_t id = group.first; id <= group.last && status.ok(); ++id)
    status = IssueCertificateInFile(*ca, ConfigPath(dir, id));
  return status;
}

absl::Status WriteFiles(const ClusterPlan& plan, const std::string& dir,
                        const std::vector<NodeGroup>& groups,
                        const std::optional<KubernetesPlan>& kubernetes) {
  absl::Status status = WriteClusterFiles(plan, dir);
  if (!status.ok()) return status;
  InitFiles files;
  for (const NodeGroup& group : groups) {
    if (status.ok() && !group.password.empty())
      status = files.Write(group.folder + "/password", group.password + "\n",
                           /*is_secret=*/true);
    if (status.ok() && plan.client_tls) status = WriteCa(group, dir, files);
  }
  if (status.ok() && kubernetes.has_value()) {
    const absl::StatusOr<std::string> yaml =
        Manifests(*kubernetes, plan, dir, groups.back().folder);
    status = yaml.ok()
                 ? files.Write(ManifestsPath(dir), *yaml, /*is_secret=*/true)
                 : yaml.status();
  }
  if (status.ok()) return status;
  files.Remove();
  RemoveClusterFiles(plan, dir);
  return status;
}

void TellClients(const ClusterPlan& plan, const NodeGroup& group) {
  const NodePorts& ports = plan.ports[group.first - 1];
  std::string command = HowToRun() + " status";
  if (ports.client != 0)
    command += " --addr=" + ToString(Endpoint{ports.host, ports.client});
  const bool needs_certificate = !group.tls_files.client_ca.empty();
  const bool has_bundle =
      group.tls_files.certificate.empty() || needs_certificate;
  command += " --tls_ca=" +
             (has_bundle ? ShellWord(group.folder + "/ca.pem") : "CA_FILE");
  std::string needs;
  if (needs_certificate) {
    needs = ", and need a certificate";
    command += " --tls_cert=CERT_FILE --tls_key=KEY_FILE";
  } else if (!group.password.empty()) {
    needs = ", and need a password";
    command += " --password_file=" + ShellWord(group.folder + "/password");
  }
  std::fprintf(stderr, "Clients use TLS%s:\n  %s\n", needs.c_str(),
               command.c_str());
}

void TellPlan(const ClusterPlan& plan) {
  std::fprintf(stderr, "%s\n", DescribeMode(plan.mode).c_str());
  if (plan.endpoints > 0) {
    std::fprintf(stderr,
                 "Nodes 1 to %zu vote. Only the endpoints after them serve "
                 "clients: their grant, %s, covers all keys, up to %s.\n",
                 plan.voters(), kFirstGrant,
                 AbslUnparseFlag(Size{plan.quota}).c_str());
  }
  const ModeRow& mode = RowOf(static_cast<Mode>(plan.mode));
  const auto nodes = static_cast<int>(plan.voters());
  if (nodes > 1 && !mode.IsBestEffort() && mode.faults_max(nodes) == 0) {
    std::fprintf(stderr,
                 "With %d nodes, mode %s tolerates no node failure; %s.\n",
                 nodes, std::string(mode.name).c_str(),
                 mode.survives_liars
                     ? "use at least four nodes, or three with --mode=raft"
                     : "use at least three nodes");
  }
}

// All nodes have the sizes of node 1.
void WarnOfSizes(const std::string& dir) {
  const absl::StatusOr<NodeConfig> config = LoadNodeConfig(ConfigPath(dir, 1));
  if (!config.ok()) return;
  for (const std::string& warning : SizeWarnings(*config, MachineMemory()))
    Warn(warning);
}

void WarnOfVolume(const KubernetesPlan& plan, uint64_t memory_max) {
  const Size needed{StorageBytesFor(memory_max)};
  if (plan.storage_bytes >= needed.bytes) return;
  Warn(
      absl::StrCat("--storage=", AbslUnparseFlag(Size{plan.storage_bytes}),
                   " may fill up before the data reaches --memory_max=",
                   AbslUnparseFlag(Size{memory_max}),
                   ", and a StatefulSet's claim template cannot change; repeat "
                   "init with --storage=",
                   AbslUnparseFlag(needed), " or a lower --memory_max"));
}

constexpr char kFoundOnce[] =
    "Then found the cluster, once. Until then its nodes serve nothing:\n";

void TellHowToStart(const ClusterPlan& plan, const std::string& dir,
                    bool is_one_machine) {
  std::fprintf(stderr,
               "Nodes authenticate each other by key. Each node's private key "
               "is in %s/node-N/key.pem; keep it secret.\n%s\n",
               dir.c_str(),
               is_one_machine
                   ? "Start each of these in a separate terminal:"
                   : "On a machine without systemd, copy node-N.textproto and "
                     "the directory node-N there, and run: distdb serve "
                     "--config=node-N.textproto\n"
                     "With the Debian package on these machines, each line "
                     "starts a node:");
  for (uint32_t id = 1; id <= plan.ports.size(); ++id) {
    const NodePorts& ports = plan.ports[id - 1];
    std::printf("%s\n", (is_one_machine ? HowToServe(dir, id, ports.client == 0)
                                        : HowToInstall(dir, id, ports.host))
                            .c_str());
  }
  if (is_one_machine) return;
  std::fflush(stdout);
  std::fputs(kFoundOnce, stderr);
  std::printf("%s found --dir=%s\n", HowToRun().c_str(),
              ShellWord(dir).c_str());
}

// Of the first node that serves applications.
void TellLocalPorts(const NodePorts& ports) {
  if (ports.client == 0 || ports.http.value_or(0) == 0) return;
  std::fprintf(stderr,
               "Redis clients connect at 127.0.0.1:%u, and etcd clients at "
               "127.0.0.1:%u; further nodes count up.\n",
               unsigned{ports.client}, unsigned{*ports.http});
}

void TellHowToApply(const KubernetesPlan& plan, const ClusterPlan& cluster,
                    const std::string& dir) {
  std::fprintf(stderr,
               "Clients use TLS at %s.%s.svc, port 2379 for etcd and 6379 for "
               "Redis. The Secret %s-client has their ca.pem and the password "
               "of the user default.\nThe manifests hold every node's key. "
               "This starts the cluster:\n",
               plan.name.c_str(), plan.name_space.c_str(), plan.name.c_str());
  std::printf("kubectl apply -f %s\n", ShellWord(ManifestsPath(dir)).c_str());
  std::fflush(stdout);
  std::fputs(kFoundOnce, stderr);
  std::printf("%s <%s\n", HowToFoundInPod(plan, cluster).c_str(),
              ShellWord(dir + "/password").c_str());
}

// Refuses what contradicts --kubernetes.
absl::Status CheckForPods(const ClusterFlags& flags,
                          const TlsFiles& tls_files) {
  if (absl::GetFlag(FLAGS_hosts).are_given || !flags.endpoint_hosts.empty()) {
    return absl::InvalidArgumentError(
        "--kubernetes names the pods itself; omit --hosts, and pass --nodes "
        "and --endpoints as numbers");
  }
  if (flags.base_port == 0 || absl::GetFlag(FLAGS_http_base_port) == 0u) {
    return absl::InvalidArgumentError(
        "--kubernetes needs fixed ports; omit --base_port=0 and "
        "--http_base_port=0");
  }
  if (absl::GetFlag(FLAGS_open_to_all) || !tls_files.certificate.empty() ||
      !tls_files.client_ca.empty()) {
    return absl::InvalidArgumentError(
        "--kubernetes uses the cluster's own CA and a password; omit "
        "--open_to_all, --cert_file and --trusted_ca_file");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<NodePorts>> PlacesOfPods(const KubernetesPlan& plan,
                                                    const ClusterFlags& flags,
                                                    const TlsFiles& tls_files) {
  absl::Status status = CheckForPods(flags, tls_files);
  if (!status.ok()) return status;
  std::vector<std::string> hosts;
  for (int id = 1; id <= flags.nodes + flags.endpoints; ++id)
    hosts.push_back(plan.HostOf(static_cast<uint32_t>(id)));
  std::vector<NodePorts> places = PlacesOf(hosts, flags);
  status = AddHttp(/*is_one_machine=*/false, places);
  if (!status.ok()) return status;
  // Probes and clients come from outside the pod.
  for (NodePorts& place : places) place.http_host.clear();
  return places;
}

absl::StatusOr<std::vector<NodePorts>> PlacesOfMachines(
    const ClusterFlags& flags) {
  const Hosts flag = absl::GetFlag(FLAGS_hosts);
  absl::Status status = CheckHosts(flag, flags);
  if (!status.ok()) return status;
  std::vector<std::string> hosts = flag.all;
  hosts.insert(hosts.end(), flags.endpoint_hosts.begin(),
               flags.endpoint_hosts.end());
  std::vector<NodePorts> places = PlacesOf(hosts, flags);
  status = AddHttp(hosts.empty(), places);
  if (!status.ok()) return status;
  return places;
}

}  // namespace

int RunInit(const std::vector<std::string>&) {
  const absl::StatusOr<ClusterFlags> flags = ReadClusterFlags();
  if (!flags.ok()) return Fail(kExitBadUsage, flags.status());
  const absl::StatusOr<TlsFiles> tls_files = ReadTlsFileFlags();
  if (!tls_files.ok()) return Fail(kExitBadUsage, tls_files.status());
  const bool requires_certificates = !tls_files->client_ca.empty();
  if (requires_certificates && (absl::GetFlag(FLAGS_open_to_all) ||
                                absl::GetFlag(FLAGS_allow_plain_http))) {
    return Fail(kExitBadUsage,
                "--trusted_ca_file admits only clients with a certificate; "
                "omit --open_to_all and --allow_plain_http");
  }
  const uint64_t pod_memory_max = flags->memory_max.value_or(kPodDataBytes);
  const absl::StatusOr<std::optional<KubernetesPlan>> asked =
      ReadKubernetesFlags(pod_memory_max);
  if (!asked.ok()) return Fail(kExitBadUsage, asked.status());
  const std::optional<KubernetesPlan>& kubernetes = *asked;
  absl::StatusOr<std::vector<NodePorts>> places =
      kubernetes.has_value() ? PlacesOfPods(*kubernetes, *flags, *tls_files)
                             : PlacesOfMachines(*flags);
  if (!places.ok()) return Fail(kExitBadUsage, places.status());
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  if (dir.empty())
    return Fail(kExitBadUsage, "--dir is missing; pass --dir=DIR");
  absl::StatusOr<ClusterPlan> plan = DrawPlan(flags->mode, *std::move(places));
  if (!plan.ok()) return Fail(kExitFailed, plan.status());
  plan->value_bytes_max = flags->value_bytes_max;
  plan->memory_max = flags->memory_max;
  if (kubernetes.has_value()) {
    plan->memory_max = pod_memory_max;
    plan->client_names = kubernetes->ServiceNames();
  }
  plan->endpoints = static_cast<size_t>(flags->endpoints);
  plan->quota = absl::GetFlag(FLAGS_quota)
                    .value_or(Size{DefaultQuota(plan->memory_max)})
                    .bytes;
  plan->tls_files = *tls_files;
  plan->allow_plain_http = absl::GetFlag(FLAGS_allow_plain_http);
  const bool is_one_machine =
      !kubernetes.has_value() && absl::GetFlag(FLAGS_hosts).all.empty();
  plan->has_founding_markers = is_one_machine;
  const bool is_open = (is_one_machine && !requires_certificates) ||
                       absl::GetFlag(FLAGS_open_to_all);
  plan->client_tls = !is_open || absl::GetFlag(FLAGS_client_tls) ||
                     !tls_files->certificate.empty();
  std::vector<NodeGroup> groups = GroupsOf(*plan, dir);
  if (!is_open) DrawUsers(groups, *plan);
  const absl::Status written = WriteFiles(*plan, dir, groups, kubernetes);
  if (!written.ok()) return Fail(kExitBadUsage, written);
  TellPlan(*plan);
  WarnOfSizes(dir);
  if (kubernetes.has_value()) {
    WarnOfVolume(*kubernetes, pod_memory_max);
    TellHowToApply(*kubernetes, *plan, dir);
    return kExitDone;
  }
  if (plan->client_tls) TellClients(*plan, groups.back());
  if (is_one_machine) TellLocalPorts(plan->ports[groups.back().first - 1]);
  TellHowToStart(*plan, dir, is_one_machine);
  return kExitDone;
}

}  // namespace distdb
