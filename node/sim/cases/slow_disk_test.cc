// Nodes on disks that hang, or take long: what they tell, and that others go on.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <cstdint>
#include <future>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "node/command/child_process.h"
#include "node/command/database_client.h"
#include "node/demo/local_cluster.h"
#include "node/run/disk_watch.h"
#include "node/sim/cases/machines.h"
#include "node/testing/http_client.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr char kHttp[] = "http_address: \"127.0.0.1:0\"";

host::Disk::Faults& DiskOf(const TestCluster& cluster, int id) {
  return MachineOf(cluster.ConfigFlag(id)).disk.faults();
}

// Sets one of those faults, for as long as it lives.
class Hang {
 public:
  explicit Hang(Time& until) : until_(until) { until_ = kNever; }
  ~Hang() { End(); }
  void End() { until_ = Time(0); }

 private:
  Time& until_;
};

absl::Status Put(LocalCluster& cluster, int id) {
  absl::StatusOr<DatabaseClient> client = cluster.Connect(id);
  return client.ok() ? client->Put("name", "alice").status() : client.status();
}

std::string Status(LocalCluster& cluster, int id) {
  absl::StatusOr<DatabaseClient> client = cluster.Connect(id);
  return client.ok() ? client->Status().value_or("") : "";
}

TEST(SlowDiskTest, ALeaderWhoseDiskHangsGivesWayAndAllSayWhatIsWrong) {
  TestCluster cluster(3, kHttp, RAFT);
  ASSERT_TRUE(Eventually([&] { return Put(*cluster, 1).ok(); }));
  const auto leader = static_cast<int>(cluster.Counter(1, "leader"));
  ASSERT_GT(leader, 0);
  const int other = leader % 3 + 1;

  Hang hang(DiskOf(cluster, leader).hangs_until);
  EXPECT_TRUE(Eventually([&] { return Put(*cluster, other).ok(); }));
  EXPECT_TRUE(Eventually([&] {
    const int64_t now = cluster.Counter(other, "leader");
    return now > 0 && now != leader;
  }));
  const Endpoint http = HttpEndpoint(cluster.Told(leader));
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(HttpGet(http, "/readyz"), "[-]disk failed\n");
  }));
  EXPECT_THAT(HttpGet(http, "/readyz"), StartsWith("HTTP/1.1 503 "));
  EXPECT_THAT(HttpGet(http, "/health"),
              HasSubstr("\"reason\":\"the disk is unresponsive"));
  EXPECT_THAT(HttpGet(http, "/metrics"), HasSubstr("\ndistdb_disk_hangs 1\n"));
  EXPECT_THAT(HttpGet(http, "/livez"), StartsWith("HTTP/1.1 200 "));
  for (const int id : {leader, other}) {
    EXPECT_TRUE(Eventually([&] {
      return absl::StartsWith(Status(*cluster, id),
                              "3 of 3 nodes up, 1 with an unresponsive "
                              "disk; 0 more may fail (f = 1)\nhealthy: no\n");
    })) << Status(*cluster, id);
  }
  EXPECT_THAT(std::string(Put(*cluster, leader).message()),
              StartsWith("UNAVAILABLE this node's disk is unresponsive"));

  hang.End();
  EXPECT_TRUE(Eventually([&] { return Put(*cluster, leader).ok(); }));
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(Status(*cluster, other), "\nhealthy: yes\n");
  }));
  EXPECT_THAT(cluster.Told(leader),
              AllOf(HasSubstr("has not responded for 2 s"),
                    HasSubstr(absl::StrCat("info [node ", leader,
                                           "] the disk is responsive again"))));
}

// As in a virtual machine that is moved, while the disk has something to sync.
TEST(SlowDiskTest, ANodeThatStoodStillItselfDoesNotBlameItsDisk) {
  TestCluster cluster(1, "request_timeout_ms: 100", RAFT);
  ASSERT_TRUE(Eventually([&] { return Put(*cluster, 1).ok(); }));
  Hang hang(DiskOf(cluster, 1).hangs_until);
  EXPECT_THAT(std::string(Put(*cluster, 1).message()), StartsWith("TIMEOUT"));
  cluster->Signal(1, SIGSTOP);
  hang.End();
  const Time end = EventLoop::ReadClock() + DiskWatch::kPatience;
  EXPECT_TRUE(Eventually([&] { return EventLoop::ReadClock() > end; }));
  cluster->Signal(1, SIGCONT);
  EXPECT_TRUE(Eventually([&] { return Put(*cluster, 1).ok(); }));
  EXPECT_THAT(cluster.Told(1), Not(HasSubstr("has not responded")));
}

TEST(SlowDiskTest, ANodeThatIsToldToEndDoesNotWaitForItsDisk) {
  TestCluster cluster(1, "", RAFT);
  const Hang hang(DiskOf(cluster, 1).hangs_until);
  EXPECT_FALSE(Put(*cluster, 1).ok());
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(cluster.Told(1), "has not responded for 2 s");
  }));
  cluster->Signal(1, SIGTERM);
  EXPECT_TRUE(Eventually([&] { return !cluster->IsRunning(1); }));
}

TEST(SlowDiskTest, ANodeOnAFrozenFileSystemAnswersHealthChecksAndStaleReads) {
  for (const ReplicationMode mode : {RAFT, ORDERED, BRACHA}) {
    TestCluster cluster(4, kHttp, mode);
    ASSERT_TRUE(Eventually([&] { return Put(*cluster, 1).ok(); }));
    Hang hang(DiskOf(cluster, 1).writes_hang_until);
    // It would save that node's new address and URL, and the entries.
    cluster.Kill(4);
    cluster.Start(4);
    ASSERT_TRUE(Eventually([&] { return Put(*cluster, 2).ok(); }));
    ASSERT_TRUE(Eventually([&] {
      return absl::StrContains(cluster.Told(1), "has not responded");
    }));
    EXPECT_THAT(HttpGet(HttpEndpoint(cluster.Told(1)), "/livez"),
                StartsWith("HTTP/1.1 200 "));
    EXPECT_TRUE(cluster->Connect(1)->Get("name", {.stale = true}).ok());
    hang.End();
    EXPECT_TRUE(Eventually([&] { return Put(*cluster, 1).ok(); }));
  }
}

TEST(SlowDiskTest, ANodeThatReadsItsLogForLongIsSeenToLive) {
  TestCluster cluster(1, kHttp, RAFT);
  ASSERT_TRUE(Eventually([&] { return Put(*cluster, 1).ok(); }));
  const std::string address = "--addr=" + ToString(cluster->endpoint(1));
  cluster.EndAll(SIGTERM);
  const std::vector<std::string> serve = {DistdbPath(), "serve",
                                          cluster.ConfigFlag(1)};
  Hang hang(DiskOf(cluster, 1).reads_hang_until);
  {
    Program node(serve);
    EXPECT_TRUE(Eventually([&] {
      return absl::StrContains(
          node.Err(), "this node is starting, and has loaded 0% of its log");
    }));
    const Endpoint http = HttpEndpoint(node.Err());
    EXPECT_THAT(HttpGet(http, "/livez"), StartsWith("HTTP/1.1 200 "));
    EXPECT_THAT(HttpGet(http, "/readyz?verbose"),
                AllOf(StartsWith("HTTP/1.1 503 "), HasSubstr("has loaded 0%")));
    EXPECT_THAT(HttpGet(http, "/status"),
                AllOf(StartsWith("HTTP/1.1 200 "),
                      HasSubstr("{\"summary\":\"this node is starting"),
                      HasSubstr("\"release\":\"20")));
    EXPECT_THAT(HttpGet(http, "/metrics"),
                HasSubstr("\ndistdb_loaded_ratio 0\n"));
    EXPECT_THAT(HttpPoster(http, "/v3/kv/range", "{}").Hear(),
                HasSubstr("this node is starting"));
    const Finished status = RunDistdb({"status", address});
    EXPECT_EQ(status.exit, (ChildExit{1, 0}));
    EXPECT_THAT(status.out,
                StartsWith("this node is starting, and has loaded"));
    EXPECT_THAT(RunDistdb({"nodes", address}).out, HasSubstr(" down "));
    EXPECT_THAT(RunDistdb({"get", "name", address}).err, HasSubstr("LOADING "));
    node.Signal(SIGTERM);
    EXPECT_EQ(node.Wait(), (ChildExit{0, 0}));
  }
  Program node(serve);
  EXPECT_TRUE(Eventually(
      [&] { return absl::StrContains(node.Err(), "has loaded 0%"); }));
  hang.End();
  EXPECT_TRUE(Eventually([&] {
    return RunDistdb({"get", "name", address}).out == "alice\n";
  }));
  node.Signal(SIGTERM);
  EXPECT_EQ(node.Wait(), (ChildExit{0, 0}));
}

TEST(SlowDiskTest, ARestoreOutlastsTheRequestTimeout) {
  const auto addr = [](TestCluster& of) {
    return absl::StrCat("--addr=127.0.0.1:", of->endpoint(1).port);
  };
  TestCluster old(1);
  ASSERT_TRUE(Eventually([&] { return Put(*old, 1).ok(); }));
  const std::string file = old.NodeDir(1) + ".backup";
  ASSERT_EQ(RunDistdb({"backup", file, addr(old)}).exit.code, 0);
  TestCluster next(1, "", RAFT);
  ASSERT_TRUE(
      Eventually([&] { return next->Connect(1)->Delete("name").ok(); }));

  Hang hang(DiskOf(next, 1).hangs_until);
  auto restore = std::async(std::launch::async, [&] {
    return RunDistdb({"restore", file, addr(next)});
  });
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(next.Told(1), "has not responded for 2 s");
  }));
  hang.End();
  const Finished restored = restore.get();
  EXPECT_EQ(restored.exit.code, 0) << restored.err;
}

}  // namespace
}  // namespace distdb
