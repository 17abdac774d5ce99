#include "node/command/how_to_start.h"

#include <cstdlib>
#include <fstream>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "net/socket.h"
#include "node/command/child_process.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/key_file.h"
#include "node/config/manifests.h"
#include "node/logging/format.h"
#include "node/members/cluster_directory.h"
#include "node/members/members_file.h"

namespace distdb {
namespace {

// The service gets copies of what is in /etc/distdb, so certificate files elsewhere on the node's
// machine are linked there. Empty if there are none.
std::string HowToLinkCertificates(const std::string& config_path,
                                  const std::string& host) {
  const NodeConfig config =
      ParseNodeConfig(ContentsOf(config_path), config_path)
          .value_or(NodeConfig());
  std::string files;
  for (const std::string& file :
       std::set{config.client_certificate_file(), config.client_key_file(),
                config.client_ca_file()}) {
    // A link called key.pem would replace the node's own key.
    if (absl::StartsWith(file, "/") &&
        !absl::StartsWith(file, "/etc/distdb/") &&
        !absl::EndsWith(file, "/key.pem"))
      absl::StrAppend(&files, " ", ShellWord(file));
  }
  if (files.empty()) return "";
  return absl::StrCat(
      "ssh -n root@", host, " ",
      ShellWord(absl::StrCat("ls -L", files, " >/dev/null && ln -sf", files,
                             " /etc/distdb/")),
      " && ");
}

}  // namespace

std::string HowToRun() {
  return std::getenv("BUILD_WORKING_DIRECTORY") == nullptr
             ? ShellWord(OwnPath())
             : "./bazelw run //node:distdb --";
}

std::string HowToServe(const std::string& dir, uint32_t id, bool discovers) {
  return absl::StrCat(HowToRun(),
                      " serve --config=", ShellWord(ConfigPath(dir, id)),
                      discovers ? " --discover=multicast" : "");
}

std::string HowToInstall(const std::string& dir, uint32_t id,
                         const std::string& host) {
  const bool is_v6 = absl::StrContains(host, ':');
  const std::string there = absl::StrCat(
      " root@", is_v6 ? absl::StrCat("[", host, "]") : host, ":/etc/distdb/");
  const std::string config = ShellWord(ConfigPath(dir, id));
  std::string copy_members;
  std::string open_files = "/etc/distdb/node.textproto";
  if (std::ifstream(ConfirmedMembersIn(dir))) {
    copy_members = absl::StrCat("scp ", ShellWord(ConfirmedMembersIn(dir)),
                                there, kConfirmedMembers, " && ");
    absl::StrAppend(&open_files, " /etc/distdb/", kConfirmedMembers);
  }
  return absl::StrCat(
      "ssh root@", host,
      " 'cd /etc/distdb || exit 1; if test -e node.textproto; then cmp -s - "
      "node.textproto; else ! test -e key.pem; fi || { echo \"",
      host,
      " already has another node, or this node with a different configuration; "
      "nothing was changed. To update the configuration, copy node.textproto "
      "there manually. To delete that node and its data, run there: apt purge "
      "distdb\" >&2; exit 1; }' <",
      config, " && scp ", config, there, "node.textproto && scp ",
      ShellWord(KeyPath(dir, id)), there, "key.pem && ", copy_members,
      HowToLinkCertificates(ConfigPath(dir, id), host),
      // The service has a user of its own, and an umask of 027
      // here or there would keep the file from it.
      "ssh -n root@", host, " 'chmod a+r ", open_files,
      " && systemctl enable --now distdb'");
}

std::string HowToCopyMembers(const std::string& dir) {
  const std::string path = ConfirmedMembersIn(dir);
  const absl::StatusOr<DirectoryNodes> nodes = NodesIn(dir);
  if (dir.empty() || !nodes.ok() || !std::ifstream(path)) return "";
  std::string commands;
  for (const auto& [id, config] : nodes->current) {
    const absl::StatusOr<Endpoint> at =
        ParseEndpoint(FindMember(config, id).peer_address());
    if (!at.ok() || IsLoopback(at->host)) continue;
    absl::StrAppend(&commands, "  ssh root@", at->host,
                    " 'cd /etc/distdb && cat >members.new && chmod a+r "
                    "members.new && mv members.new ",
                    kConfirmedMembers, "' <", ShellWord(path), "\n");
  }
  if (std::ifstream(ManifestsPath(dir)))
    commands = absl::StrCat("  kubectl apply -f ",
                            ShellWord(ManifestsPath(dir)), "\n");
  if (commands.empty()) return "";
  return absl::StrCat(
      "A node that loses its disk needs the new ", kConfirmedMembers,
      " to find the cluster. Copy it to the machines:\n", commands);
}

std::string HowToJoin(const std::string& dir, uint32_t id,
                      const std::string& host) {
  if (absl::EndsWith(host, ".svc")) {
    return absl::StrCat("# Copy another node's StatefulSet and Secret for ",
                        ConfigPath(dir, id), ", ", KeyPath(dir, id), " and ",
                        ConfirmedMembersIn(dir), ", and apply them.");
  }
  return HowToInstall(dir, id, host);
}

}  // namespace distdb
