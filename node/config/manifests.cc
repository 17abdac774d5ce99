#include "node/config/manifests.h"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/modes.h"
#include "node/config/cluster_files.h"
#include "node/config/key_file.h"

namespace distdb {
namespace {

// The templates' variables are in braces behind a dollar sign.
using TemplateValues = std::map<std::string, std::string>;

constexpr absl::string_view kServicesYaml =
    R"(# A distdb cluster. This file holds every node's private key: keep it secret.
apiVersion: v1
kind: Service
metadata:
  name: "${name}-peers"
  namespace: "${namespace}"
  labels: {${labels}}
spec:
  clusterIP: None
  # A node is ready only once it has reached a quorum through these names.
  publishNotReadyAddresses: true
  selector: {${labels}}
  ports:
  - {name: peer, port: ${peer_port}}
  - {name: redis, port: ${redis_port}}
  - {name: http, port: ${http_port}}
---
apiVersion: v1
kind: Service
metadata:
  name: "${name}"
  namespace: "${namespace}"
  labels: {${labels}}
spec:
  selector: {${labels}, app.kubernetes.io/component: ${role}}
  ports:
  - {name: etcd, port: 2379, targetPort: http}
  - {name: redis, port: 6379, targetPort: redis}
---
apiVersion: v1
kind: Secret
metadata:
  name: "${name}-client"
  namespace: "${namespace}"
  labels: {${labels}}
data:
  ca.pem: ${ca}
  password: ${password}
)";

constexpr absl::string_view kBudgetYaml = R"(---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "${name}-${role}s"
  namespace: "${namespace}"
  labels: {${labels}}
spec:
  maxUnavailable: ${unavailable}
  selector:
    matchLabels: {${labels}, app.kubernetes.io/component: ${role}}
)";

constexpr absl::string_view kMemberYaml = R"(---
apiVersion: v1
kind: Secret
metadata:
  name: "${name}-${id}"
  namespace: "${namespace}"
  labels: {${labels}}
data:
  node.textproto: ${config}
  key.pem: ${key}
  ca.pem: ${voters_ca}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "${name}-${id}"
  namespace: "${namespace}"
  labels: {${labels}}
spec:
  # Never scale it: a second replica would have the same key.
  replicas: 1
  serviceName: "${name}-peers"
  podManagementPolicy: Parallel
  # Otherwise one apply would restart all members at once.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {${labels}, distdb-node: "${id}"}
  template:
    metadata:
      labels: {${labels}, distdb-node: "${id}", app.kubernetes.io/component: ${role}}
    spec:
      automountServiceAccountToken: false
      # distdb reads its flags from variables that begin with DISTDB_.
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {${labels}, app.kubernetes.io/component: ${role}}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: distdb
        image: "${image}"
        args:
        - serve
        - --config=/etc/distdb/node.textproto
        - --key_file=/etc/distdb/key.pem
        - --data_dir=/var/lib/distdb/data
        - --log_format=json
        ports:
        - {name: peer, containerPort: ${peer_port}}
        - {name: redis, containerPort: ${redis_port}}
        - {name: http, containerPort: ${http_port}}
        # /livez also answers while the node replays its log.
        startupProbe:
          httpGet: {path: /livez, port: http}
          periodSeconds: 2
          timeoutSeconds: 5
          failureThreshold: 60
        livenessProbe:
          httpGet: {path: /livez, port: http}
          periodSeconds: 10
          timeoutSeconds: 10
          failureThreshold: 6
        readinessProbe:
          httpGet: {path: /readyz, port: http}
          periodSeconds: 2
          timeoutSeconds: 5
          failureThreshold: 3
        # The Service has to drop the pod before its ports close.
        lifecycle:
          preStop: {sleep: {seconds: 5}}
        resources:
          requests: {cpu: 250m, memory: ${memory}}
          limits: {memory: ${memory}}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: config, mountPath: /etc/distdb, readOnly: true}
        - {name: data, mountPath: /var/lib/distdb}
      volumes:
      - name: config
        secret:
          secretName: "${name}-${id}"
          defaultMode: 288  # 0440
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]${storage_class}
      resources:
        requests: {storage: ${storage}}
)";

// Rounded up.
std::string MebibyteQuantity(uint64_t bytes) {
  constexpr uint64_t kMebibyte = uint64_t{1} << 20;
  return absl::StrCat(bytes / kMebibyte + (bytes % kMebibyte == 0 ? 0 : 1),
                      "Mi");
}

std::string ContentsOf(const std::string& path, absl::Status& status) {
  std::stringstream bytes;
  if (!(bytes << std::ifstream(path, std::ios::binary).rdbuf()))
    status.Update(absl::UnavailableError("cannot read " + path));
  return bytes.str();
}

std::string SecretDataOf(const std::string& path, absl::Status& status) {
  return absl::Base64Escape(ContentsOf(path, status));
}

// It is no YAML parser, so it fails unless the two keys are laid out as `init` writes them.
std::optional<std::string> WithMembers(const std::string& old_yaml,
                                       const std::string& members) {
  std::string yaml;
  bool is_in_data = false;
  std::istringstream lines(old_yaml);
  for (std::string line; std::getline(lines, line);) {
    const absl::string_view code = absl::StripTrailingAsciiWhitespace(
        absl::string_view(line).substr(0, line.find('#')));
    absl::string_view rest = absl::StripLeadingAsciiWhitespace(code);
    const std::string indent = line.substr(0, code.size() - rest.size());
    if (indent.empty() && !code.empty()) is_in_data = code == "data:";
    const bool is_old = absl::ConsumePrefix(&rest, "members.current: ");
    const bool is_config = absl::ConsumePrefix(&rest, "node.textproto: ");
    std::string bytes;
    if (is_old || is_config) {
      if (!is_in_data || !absl::Base64Unescape(rest, &bytes))
        return std::nullopt;
    } else if (absl::StrContains(code, "members.current") ||
               (absl::StrContains(code, "node.textproto") &&
                !absl::StrContains(code, "/node.textproto"))) {
      return std::nullopt;
    }
    if (is_config) {
      absl::StrAppend(&yaml, indent, "members.current: ", members,
                      line.back() == '\r' ? "\r\n" : "\n");
    }
    if (!is_old) absl::StrAppend(&yaml, line, "\n");
  }
  return yaml;
}

}  // namespace

std::string KubernetesPlan::HostOf(uint32_t id) const {
  return absl::StrCat(name, "-", id, "-0.", name, "-peers.", name_space,
                      ".svc");
}

std::vector<std::string> KubernetesPlan::ServiceNames() const {
  const std::string qualified = absl::StrCat(name, ".", name_space, ".svc");
  std::vector<std::string> names = {name, qualified,
                                    qualified + ".cluster.local"};
  // Resolvers may take a name that ends with a number for an address.
  if (const std::string brief = absl::StrCat(name, ".", name_space);
      NamesMachine(brief))
    names.push_back(brief);
  return names;
}

std::string HowToFoundInPod(const KubernetesPlan& plan,
                            const ClusterPlan& cluster) {
  std::vector<std::string> voters;
  for (size_t i = 0; i < cluster.voters(); ++i)
    voters.push_back(
        absl::StrCat(cluster.ports[i].host, ":", cluster.ports[i].client));
  return absl::StrCat(
      "kubectl -n ", plan.name_space, " exec -i ", plan.name,
      "-1-0 -- /usr/bin/distdb found --addr=", absl::StrJoin(voters, ","),
      " --tls_ca=/etc/distdb/ca.pem --password_file=/dev/stdin");
}

absl::Status PutMembersIntoManifests(const std::string& dir,
                                     const std::string& members_path) {
  const std::string path = ManifestsPath(dir);
  std::error_code error;
  if (!std::filesystem::exists(path, error)) return absl::OkStatus();
  absl::Status status;
  const std::string members = SecretDataOf(members_path, status);
  const std::string old_yaml = ContentsOf(path, status);
  if (!status.ok()) return status;
  const std::optional<std::string> yaml = WithMembers(old_yaml, members);
  if (!yaml.has_value()) {
    return absl::FailedPreconditionError(absl::StrCat(
        path,
        " was left as it is; in each Secret, put node.textproto and "
        "members.current on one line each, in base64 under `data:`"));
  }
  return *yaml == old_yaml ? status : ReplaceFileKeepingMode(path, *yaml);
}

absl::StatusOr<std::string> Manifests(const KubernetesPlan& plan,
                                      const ClusterPlan& cluster,
                                      const std::string& dir,
                                      const std::string& credentials) {
  absl::Status status;
  const NodePorts& ports = cluster.ports.front();
  TemplateValues values = {
      {"${name}", plan.name},
      {"${namespace}", plan.name_space},
      {"${labels}",
       absl::StrCat(
           "app.kubernetes.io/name: distdb, app.kubernetes.io/instance: \"",
           plan.name, "\"")},
      {"${image}", plan.image},
      {"${peer_port}", absl::StrCat(ports.peer)},
      {"${redis_port}", absl::StrCat(ports.client)},
      {"${http_port}", absl::StrCat(ports.http.value_or(0))},
      {"${memory}",
       MebibyteQuantity(2 * cluster.memory_max.value_or(kPodDataBytes))},
      {"${storage}", MebibyteQuantity(plan.storage_bytes)},
      {"${storage_class}", plan.storage_class.empty()
                               ? ""
                               : absl::StrCat("\n      storageClassName: \"",
                                              plan.storage_class, "\"")},
      {"${role}", cluster.endpoints > 0 ? "endpoint" : "voter"},
      {"${voters_ca}", SecretDataOf(dir + "/ca.pem", status)},
      {"${ca}", SecretDataOf(credentials + "/ca.pem", status)},
      // A secretKeyRef would keep the file's newline.
      {"${password}", absl::Base64Escape(absl::StripTrailingAsciiWhitespace(
                          ContentsOf(credentials + "/password", status)))}};
  std::string yaml = absl::StrReplaceAll(kServicesYaml, values);
  if (cluster.endpoints > 1) {
    values["${unavailable}"] = "1";
    yaml += absl::StrReplaceAll(kBudgetYaml, values);
  }
  values["${role}"] = "voter";
  values["${unavailable}"] =
      absl::StrCat(RowOf(static_cast<Mode>(cluster.mode))
                       .faults_max(static_cast<int>(cluster.voters())));
  yaml += absl::StrReplaceAll(kBudgetYaml, values);
  for (uint32_t id = 1; id <= cluster.ports.size(); ++id) {
    values["${id}"] = absl::StrCat(id);
    values["${role}"] = id > cluster.voters() ? "endpoint" : "voter";
    values["${config}"] = SecretDataOf(ConfigPath(dir, id), status);
    values["${key}"] = SecretDataOf(KeyPath(dir, id), status);
    yaml += absl::StrReplaceAll(kMemberYaml, values);
  }
  if (!status.ok()) return status;
  return yaml;
}

}  // namespace distdb
