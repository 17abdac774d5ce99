#include "node/command/serve_command.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/flags/reflection.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "core/base/check.h"
#include "core/store/entry_record.h"
#include "net/tls/context.h"
#include "net/tls/verification.h"
#include "node/command/cluster_flags.h"
#include "node/command/command_line.h"
#include "node/command/dev_server.h"
#include "node/command/exit.h"
#include "node/command/log_flags.h"
#include "node/command/serve_flags.h"
#include "node/command/start_again.h"
#include "node/config/client_tls.h"
#include "node/config/client_users.h"
#include "node/config/config.h"
#include "node/config/config.pb.h"
#include "node/config/link_keys.h"
#include "node/config/memory_limit.h"
#include "node/config/reload.h"
#include "node/config/size_warnings.h"
#include "node/logging/narrator.h"
#include "node/members/members_file.h"
#include "node/run/node.h"

ABSL_DECLARE_FLAG(std::string, data_dir);
ABSL_DECLARE_FLAG(std::string, key_file);
ABSL_FLAG(std::string, config, "", "The node's configuration file.");
ABSL_FLAG(bool, dev, false,
          "Run a server for development and CI, without --config: one node in "
          "mode ordered on 127.0.0.1, with etcd's port 2379 and Redis' 6379. "
          "Its data is deleted when it exits, unless you pass --data_dir.");

namespace distdb {
namespace {

absl::Status WithName(const std::string& path, const absl::Status& status) {
  return absl::Status(status.code(),
                      absl::StrCat(path, ": ", status.message()));
}

// What secures the links, unless nothing needs to, and the client port. `told_host`: the
// file's listen_host.
absl::StatusOr<NodeOptions::Credentials> LoadCredentials(
    const std::string& path, const NodeConfig& config,
    const std::string& told_host) {
  NodeOptions::Credentials credentials;
  if (absl::GetFlag(FLAGS_insecure)) {
    const absl::Status loopback = CheckLoopback(config);
    if (!loopback.ok()) return WithName(path, loopback);
    if (MayMembersChange(config)) {
      return WithName(path,
                      absl::FailedPreconditionError(
                          "--insecure: in this mode, members that have "
                          "keys are identified by them; omit --insecure"));
    }
  } else {
    absl::StatusOr<std::shared_ptr<const TlsContext>> keys =
        LoadLinkKeys(config);
    if (!keys.ok()) return WithName(path, keys.status());
    credentials.keys = *std::move(keys);
  }
  credentials.client_tls_source = ClientTlsSourceOf(config, told_host);
  credentials.users = UsersOf(config);
  return credentials;
}

// What the file and the flags say, and the credentials that these name.
struct Setup {
  NodeConfig config;
  NodeOptions::Credentials credentials;
  // Null in a reload: the node loads it, and applies the rest even if that fails.
  ClientTls client_tls;
};

// `running`: the node that is to take it over, but for what needs a restart; may be null.
absl::StatusOr<Setup> LoadSetup(const std::string& path,
                                const NodeConfig* running) {
  absl::StatusOr<NodeConfig> config = LoadNodeConfig(path);
  if (!config.ok()) return config.status();
  const std::string told_host = config->listen_host();
  const absl::Status overridden = OverrideFromFlags(*config);
  if (!overridden.ok()) return overridden;
  absl::StatusOr<std::vector<std::string>> unapplied =
      running == nullptr ? std::vector<std::string>()
                         : ReviewReload(*running, *config);
  if (!unapplied.ok()) return WithName(path, unapplied.status());
  absl::StatusOr<NodeOptions::Credentials> credentials =
      LoadCredentials(path, *config, told_host);
  if (!credentials.ok()) return credentials.status();
  credentials->unapplied = *std::move(unapplied);
  if (running != nullptr) {
    if (absl::Status named = CheckNewNames(*running, *config); !named.ok())
      credentials->client_tls_source.load = [named] { return named; };
  }
  absl::StatusOr<ClientTls> client_tls =
      running == nullptr ? credentials->client_tls_source.load() : ClientTls();
  if (!client_tls.ok()) return client_tls.status();
  return Setup{*std::move(config), *std::move(credentials),
               *std::move(client_tls)};
}

// A service has its key beside the configuration, whatever that says.
void FindKeyOfService(const std::string& path) {
  const absl::StatusOr<NodeConfig> config = LoadNodeConfig(path);
  const std::string beside =
      std::filesystem::path(path).parent_path() / "key.pem";
  if (!config.ok() || !absl::GetFlag(FLAGS_key_file).empty() ||
      access(config->key_file().c_str(), F_OK) == 0 ||
      access(beside.c_str(), F_OK) != 0) {
    return;
  }
  absl::SetFlag(&FLAGS_key_file, beside);
}

// Nothing of what it read has left this process, and the disk has what is right.
void StartAgainIfMemoryRots(const CheckFailure& failure) {
  if (absl::string_view(failure.message) != kMemoryHolds) return;
  Fail(kExitFailed,
       "memory corruption detected (a flipped bit); the corrupted data was not "
       "served, and the node is restarting from its disk");
  Fail(kExitFailed, StartAgain());
  std::_Exit(kExitFailed);
}

}  // namespace

std::vector<absl::string_view> ServeFlags() {
  std::vector<absl::string_view> flags = {
      "config", "dev", "log", "log_format", "log_phases", "insecure"};
  const std::vector<absl::string_view> overriding = OverridingFlags();
  flags.insert(flags.end(), overriding.begin(), overriding.end());
  return flags;
}

int RunServe(const std::vector<std::string>&) {
  if (!absl::GetFlag(FLAGS_dev)) return Serve(nullptr);
  for (const char* const name : {"config", "listen_host", "mode", "key_file"}) {
    if (absl::FindCommandLineFlag(name)->CurrentValue().empty()) continue;
    return Fail(
        kExitBadUsage,
        absl::StrCat("--dev cannot be combined with --", name,
                     "; omit one, or create a cluster with `distdb init`"));
  }
  const absl::StatusOr<std::unique_ptr<DevServer>> server =
      DevServer::Open(ResolvePath(absl::GetFlag(FLAGS_data_dir)));
  if (!server.ok()) return FailToBegin(server.status());
  std::fputs((*server)->Greeting().c_str(), stderr);
  // The node's own data directory lies within that one.
  absl::SetFlag(&FLAGS_data_dir, "");
  absl::SetFlag(&FLAGS_config, (*server)->config_path());
  return Serve(nullptr);
}

std::vector<absl::string_view> CheckFlags() {
  std::vector<absl::string_view> flags = OverridingFlags();
  flags.push_back("insecure");
  return flags;
}

int RunCheck(const std::vector<std::string>& arguments) {
  const std::string path = ResolvePath(arguments[0]);
  FindKeyOfService(path);
  const absl::StatusOr<Setup> setup = LoadSetup(path, nullptr);
  if (!setup.ok()) return FailToBegin(setup.status());
  const NodeConfig& config = setup->config;
  const std::string confirmed = ConfirmedMembersBeside(path);
  const absl::Status members =
      HasEpochs(config)
          ? ReadLastSwitch(confirmed, config.cluster_id()).status()
          : ReadRoster(confirmed, config.cluster_id()).status();
  if (!members.ok()) return FailToBegin(members);
  // These only warn: the package's upgrade keeps the old release if `check` fails.
  if (setup->client_tls != nullptr) {
    const absl::Status serves = CheckCanServe(*setup->client_tls, absl::Now());
    if (!serves.ok()) Warn(serves.message());
  }
  for (const std::string& warning : SizeWarnings(config, MachineMemory()))
    Warn(warning);
  const std::string& data_dir = config.data_dir();
  if (access((data_dir + "/.").c_str(), W_OK | X_OK) != 0 && errno != ENOENT) {
    Warn(data_dir +
         " is no directory that this user can write; correct data_dir, or its "
         "owner");
  }
  std::printf("%s: node %u of %d would start\n", path.c_str(), config.node_id(),
              config.members_size());
  return kExitDone;
}

int Serve(std::function<Message(NodeId to, const Message&)> lie,
          std::function<void(const Replica&, PeerLinks&)> each_turn) {
  const absl::StatusOr<NarratorOptions> log = ReadLogFlags();
  if (!log.ok()) return Fail(kExitBadUsage, log.status());
  const std::string typed = absl::GetFlag(FLAGS_config);
  if (typed.empty()) {
    return Fail(kExitBadUsage,
                "--config is missing; pass --config=DIR/node-1.textproto "
                "(`distdb init` generates one), or --dev");
  }
  const std::string path = ResolvePath(typed);
  absl::StatusOr<Setup> setup = LoadSetup(path, nullptr);
  if (!setup.ok()) return FailToBegin(setup.status());
  NodeOptions options{
      .config = std::move(setup->config),
      .confirmed_members = ConfirmedMembersBeside(path),
      .log = *log,
      .keys = std::move(setup->credentials.keys),
      .client_tls = std::move(setup->client_tls),
      .client_tls_source = std::move(setup->credentials.client_tls_source),
      .lie = std::move(lie),
      .each_turn = std::move(each_turn)};
  options.load_again =
      [path,
       running = options.config]() -> absl::StatusOr<NodeOptions::Credentials> {
    absl::StatusOr<Setup> now = LoadSetup(path, &running);
    if (!now.ok()) return now.status();
    return std::move(now->credentials);
  };
  const std::string data_dir = options.config.data_dir();
  if (IsLogAbandoned(data_dir)) {
    if (const absl::Status moved = PutLogAside(data_dir); !moved.ok())
      return Fail(kExitFailed, moved);
  }
  SetCheckHandler(&StartAgainIfMemoryRots);
  std::unique_ptr<Node> node;
  absl::Status ended;
  for (std::optional next = std::move(options); next.has_value();
       next = node->OptionsForSuccessor()) {
    ClientListeners listeners =
        node == nullptr ? ClientListeners() : node->ListenersForSuccessor();
    node.reset();  // It holds the peer port and the lock.
    absl::StatusOr<std::unique_ptr<Node>> created =
        Node::Create(*next, std::move(listeners));
    if (!created.ok()) return FailToBegin(created.status());
    node = *std::move(created);
    ended = node->Run();
  }
  if (absl::IsAborted(ended)) {
    absl::Status status = PutLogAside(data_dir);
    if (status.ok()) status = StartAgain();
    return Fail(kExitFailed, status);
  }
  // Another start would end in the same way.
  if (absl::IsFailedPrecondition(ended)) return kExitBadUsage;
  return ended.ok() ? kExitDone : kExitFailed;
}

}  // namespace distdb
