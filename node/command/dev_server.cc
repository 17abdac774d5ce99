#include "node/command/dev_server.h"

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/log/log_recovery.h"
#include "net/socket.h"
#include "node/command/cluster_flags.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"

namespace distdb {
namespace {

constexpr uint16_t kUsualRedisPort = 6379;
constexpr uint16_t kUsualEtcdPort = 2379;

// For the process that StartAgain puts in the place of this one, which must keep the data.
constexpr char kTemporaryDir[] = "DISTDB_DEV_TEMPORARY_DIR";

absl::Status CheckIsDevCluster(const std::string& dir) {
  const absl::StatusOr<NodeConfig> config = LoadNodeConfig(ConfigPath(dir, 1));
  if (!config.ok()) return config.status();
  const Endpoint usual{"127.0.0.1", kUsualRedisPort};
  if (config->members_size() == 1 &&
      config->members(0).client_address() == ToString(usual))
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "--data_dir: ", dir,
      " holds a cluster that --dev has not created; pass another directory, "
      "or start its nodes with --config"));
}

absl::Status CreateDevCluster(const std::string& dir) {
  std::error_code absent;
  if (std::filesystem::exists(std::filesystem::path(dir) / kSyncMarkName,
                              absent)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--data_dir: ", dir,
        " holds the log of another node; pass another directory, or start "
        "that node with --config"));
  }
  absl::StatusOr<ClusterPlan> plan = DrawPlan(
      ORDERED, {NodePorts{.client = kUsualRedisPort, .http = kUsualEtcdPort}});
  if (!plan.ok()) return plan.status();
  plan->value_bytes_max = kValueBytesOfEtcd;
  return WriteClusterFiles(*plan, dir);
}

}  // namespace

absl::StatusOr<std::unique_ptr<DevServer>> DevServer::Open(std::string dir) {
  const bool is_temporary = dir.empty();
  if (const char* const kept = std::getenv(kTemporaryDir);
      is_temporary && kept != nullptr) {
    dir = kept;
  } else if (is_temporary) {
    absl::StatusOr<std::string> created = MakeTemporaryDir("distdb-dev");
    if (!created.ok()) return created.status();
    dir = *std::move(created);
    setenv(kTemporaryDir, dir.c_str(), /*overwrite=*/1);
  }
  std::unique_ptr<DevServer> server(new DevServer(dir, is_temporary));
  std::error_code absent;
  const absl::Status status =
      std::filesystem::exists(server->config_path(), absent)
          ? CheckIsDevCluster(dir)
          : CreateDevCluster(dir);
  if (!status.ok()) return status;
  return server;
}

DevServer::~DevServer() {
  std::error_code ignored;
  if (is_temporary_) std::filesystem::remove_all(dir_, ignored);
}

std::string DevServer::config_path() const { return ConfigPath(dir_, 1); }

std::string DevServer::Greeting() const {
  return absl::StrCat(
      "A development server: one node in mode ordered, without TLS or "
      "passwords.\n"
      "  etcd   127.0.0.1:",
      kUsualEtcdPort,
      "   etcdctl put name alice\n"
      "  Redis  127.0.0.1:",
      kUsualRedisPort,
      "   redis-cli GET name\n"
      "Its data is in ",
      dir_,
      is_temporary_ ? ", and is deleted when it exits. To keep the data, pass "
                      "--data_dir=DIR.\n"
                    : ", and stays there.\n");
}

}  // namespace distdb
