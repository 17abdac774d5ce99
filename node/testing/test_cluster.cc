#include "node/testing/test_cluster.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "node/command/database_client.h"
#include "node/config/cluster_files.h"
#include "node/testing/files.h"
#include "node/testing/program.h"

namespace distdb {
namespace {

void SetFileBytesMax(pid_t pid, rlim_t bytes) {
  const rlimit limit{bytes, RLIM_INFINITY};
  EXPECT_EQ(prlimit(pid, RLIMIT_FSIZE, &limit, nullptr), 0);
}

}  // namespace

TestCluster::TestCluster(int nodes, const std::string& settings,
                         ReplicationMode mode, int endpoints) {
  LocalClusterOptions options;
  options.nodes = nodes;
  options.endpoints = endpoints;
  options.mode = mode;
  options.dir = dir_.path();
  options.program = DistdbPath();
  absl::StatusOr<std::unique_ptr<LocalCluster>> cluster =
      LocalCluster::Create(options);
  EXPECT_TRUE(cluster.ok()) << cluster.status();
  cluster_ = *std::move(cluster);
  for (int id = 1; id <= nodes + endpoints; ++id) {
    std::ofstream(ConfigPath(dir_.path(), static_cast<uint32_t>(id)),
                  std::ios::app)
        << settings << "\n";
  }
  StartAll();
}

void TestCluster::Kill(int id) {
  const absl::Status status = cluster_->Kill(id);
  EXPECT_TRUE(status.ok()) << status;
}

void TestCluster::Start(int id) {
  const absl::Status status = cluster_->Start(id);
  EXPECT_TRUE(status.ok()) << status;
}

void TestCluster::EndAll(int signal) {
  for (int id = 1; id <= cluster_->nodes(); ++id) cluster_->Signal(id, signal);
  EXPECT_TRUE(Eventually([&] { return cluster_->Running().empty(); }));
  if (signal != SIGTERM) return;
  for (int id = 1; id <= cluster_->nodes(); ++id) {
    const std::string told = Told(id);
    EXPECT_TRUE(absl::EndsWith(told, "closed\n")) << "node " << id << told;
  }
}

void TestCluster::StartAll() {
  const absl::Status status = cluster_->StartAll();
  EXPECT_TRUE(status.ok()) << status;
}

std::string TestCluster::ConfigFlag(int id) const {
  return absl::StrCat("--config=",
                      ConfigPath(dir_.path(), static_cast<uint32_t>(id)));
}

std::string TestCluster::NodeDir(int id) const {
  return absl::StrCat(dir_.path(), "/node-", id);
}

std::string TestCluster::Told(int id) const {
  return ReadFile(absl::StrCat(NodeDir(id), ".log"));
}

std::string TestCluster::ReservePath(int id) const {
  return NodeDir(id) + "/log.reserve";
}

void TestCluster::AwaitLogCut(int id) const {
  std::string last;
  for (const auto& file : std::filesystem::directory_iterator(NodeDir(id))) {
    const std::string path = file.path();
    if (absl::StrContains(path, "/log-")) last = std::max(last, path);
  }
  ASSERT_FALSE(last.empty());
  EXPECT_TRUE(Eventually([&] { return !std::filesystem::exists(last); }))
      << last;
}

uint64_t TestCluster::ReserveBytes(int id) const {
  std::error_code error;
  const uint64_t size = std::filesystem::file_size(ReservePath(id), error);
  return error ? 0 : size;
}

uint64_t TestCluster::LogBytes(int id) const {
  uint64_t bytes = 0;
  std::error_code error;
  for (const auto& entry :
       std::filesystem::directory_iterator(NodeDir(id), error)) {
    const std::string path = entry.path();
    if (!absl::StrContains(path, "/log") || path == ReservePath(id)) continue;
    const uint64_t size = entry.file_size(error);
    if (!error) bytes += size;  // Else it is gone already.
  }
  return bytes;
}

int64_t TestCluster::Counter(int id, const std::string& name) {
  absl::StatusOr<DatabaseClient> client = cluster_->Connect(id);
  if (!client.ok()) return -1;
  const std::string status = client->Status().value_or("");
  int64_t value = -1;
  return absl::SimpleAtoi(ValueInStatus(status, name), &value) ? value : -1;
}

int TestCluster::AwaitLeader() {
  int leader = 0;
  EXPECT_TRUE(Eventually([&] {
    for (int id = 1; id <= cluster_->nodes(); ++id) {
      leader = static_cast<int>(Counter(id, "leader"));
      if (leader > 0 && cluster_->IsRunning(leader)) return true;
    }
    return false;
  }));
  return leader;
}

void TestCluster::FillDisk(int id) { SetFileBytesMax(cluster_->Pid(id), 8192); }

void TestCluster::MakeRoom(int id) {
  SetFileBytesMax(cluster_->Pid(id), RLIM_INFINITY);
}

}  // namespace distdb
