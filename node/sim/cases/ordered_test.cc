// Mode ordered with four nodes, of which one fails: it is killed and comes back, or
// it lies, also while it leads. What clients see at the others is as if there were one node
// that never fails.

#include <gtest/gtest.h>
#include <signal.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "net/resp/client.h"
#include "net/socket.h"
#include "node/command/database_client.h"
#include "node/config/config.pb.h"
#include "node/demo/local_cluster.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"
#include "node/testing/witnesses.h"
#include "node/testing/workload.h"

namespace distdb {
namespace {

constexpr int kNodes = 4;
// Of those that vouch for a state, the smallest number is asked for it first.
constexpr int kLiar = 1;

class OrderedTest : public ::testing::Test {
 protected:
  explicit OrderedTest(const std::string& settings = "")
      : cluster_(kNodes, settings, ORDERED) {}

  void WriteAndRead(std::vector<int> nodes) {
    std::vector<Endpoint> endpoints;
    for (const int id : nodes) endpoints.push_back(cluster_->endpoint(id));
    clients_ =
        std::make_unique<Witnesses>(endpoints, /*clients=*/6, /*keys=*/4);
    clients_->ExpectWorkGoesOn();
  }

  std::string Dir() const { return cluster_.NodeDir(1) + "/.."; }

  // Node kLiar is another program from now on, and waits for its first trick.
  void BringLiar() {
    cluster_.Kill(kLiar);
    cluster_->UseProgram(kLiar, "node/testing/lying_node");
    cluster_.Start(kLiar);
    WriteAndRead({2, 3, 4});
  }

  void Play(const std::string& trick) {
    std::ofstream(Dir() + "/next_trick") << trick;
    std::filesystem::rename(Dir() + "/next_trick", Dir() + "/trick");
  }

  bool HasPlayed(const std::string& trick) const {
    return absl::StrContains(cluster_.Told(kLiar), "has lied: " + trick);
  }

  void LetLiarLead() {
    const Finished lead =
        RunDistdb({"lead", absl::StrCat(kLiar), "--dir=" + Dir(),
                   "--addr=" + ToString(cluster_->endpoint(2))});
    EXPECT_EQ(lead.exit.code, 0) << lead.err;
  }

  // The liar plays that trick as the leader, until the others have another one.
  void LeadWith(const std::string& trick) {
    Play("");
    LetLiarLead();
    Play(trick);
    EXPECT_TRUE(Eventually([&] {
      const int64_t leader = cluster_.Counter(2, "leader");
      return leader > 0 && leader != kLiar;
    })) << trick;
    clients_->ExpectWorkGoesOn();
  }

  std::string ToldByOthers() const {
    return cluster_.Told(2) + cluster_.Told(3) + cluster_.Told(4);
  }

  TestCluster cluster_;
  std::unique_ptr<Witnesses> clients_;
};

TEST_F(OrderedTest, ClientsSeeOneOrderWhileLeadersAreKilled) {
  WriteAndRead({1, 2, 3, 4});
  for (int round = 0; round < 4 && !HasFailure(); ++round) {
    const int leader = cluster_.AwaitLeader();
    cluster_.Kill(leader);
    clients_->ExpectWorkGoesOn();
    cluster_.Start(leader);
  }
  cluster_.EndAll(SIGKILL);
  cluster_.StartAll();
  clients_->ExpectWorkGoesOn();
  clients_->ExpectOneOrder();
}

TEST_F(OrderedTest, ClientsSeeOneOrderWhateverTheLeaderPlays) {
  BringLiar();
  for (const std::string trick : {"silence", "leaves_out", "two_logs"}) {
    // It may lose its place for another reason before it has lied.
    ASSERT_TRUE(Eventually([&] {
      LeadWith(trick);
      return HasPlayed(trick + " as the leader");
    })) << trick;
  }
  clients_->ExpectOneOrder();
}

TEST_F(OrderedTest, StatusNamesALeaderThatSignsAnotherLogThanItSends) {
  BringLiar();
  std::string status;
  EXPECT_TRUE(Eventually([&] {
    LeadWith("two_logs");
    status =
        RunDistdb({"status", "--addr=" + ToString(cluster_->endpoint(2))}).out;
    return absl::StrContains(status, "1 node proven Byzantine");
  })) << status;
  EXPECT_TRUE(absl::StrContains(status, "faults_node_1_conflicting_send: "))
      << status;
}

TEST_F(OrderedTest, ALeaderThatIsSlowOnPurposeIsGivenUp) {
  BringLiar();
  // One that is taken along by two others has no verdict of its own.
  EXPECT_TRUE(Eventually([&] {
    LeadWith("slow");
    return absl::StrContains(ToldByOthers(),
                             absl::StrCat("node ", kLiar, " was slow"));
  })) << ToldByOthers();
  clients_->ExpectOneOrder();
}

class ShortLogsTest : public OrderedTest {
 protected:
  ShortLogsTest()
      : OrderedTest(
            "memory_max: 134217728 retained_bytes_max: 16777216 "
            "snapshot_log_bytes: 4194304 "
            "segment_bytes: 1048576") {}

  // That node is down until the others have forgotten entries that it lacks.
  void LeaveBehind(int id) {
    cluster_.Kill(id);
    WriteUntilCompacted(id);
  }
  void WriteUntilCompacted(int id) {
    absl::StatusOr<DatabaseClient> client = cluster_->Connect(kLiar);
    ASSERT_TRUE(client.ok()) << client.status();
    const std::jthread writer([&](const std::stop_token& stop) {
      const std::string value(500'000, 'v');
      while (!stop.stop_requested()) client->Put("large", value).IgnoreError();
    });
    for (int other = 1; other <= kNodes; ++other) {
      if (other != id) cluster_.AwaitLogCut(other);
    }
  }
};

TEST_F(ShortLogsTest, ASubscriberThatHasMissedEventsIsDisconnected) {
  constexpr int kStopped = 4;
  cluster_.AwaitLeader();
  RespClient subscriber =
      RespClient::Connect(cluster_->endpoint(kStopped), kTestPatience).value();
  ASSERT_TRUE(
      subscriber.Call({"SUBSCRIBE", "__keyspace@0__:k"}, kTestPatience).ok());
  ASSERT_TRUE(subscriber.Call({"PING"}, kTestPatience).ok());
  cluster_->Signal(kStopped, SIGSTOP);
  // The first entries may still wait in its sockets.
  for (int round = 0; round < 2; ++round) WriteUntilCompacted(kStopped);
  cluster_->Signal(kStopped, SIGCONT);
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(cluster_.Told(kStopped),
                             "caught up by state transfer");
  })) << cluster_.Told(kStopped);
  EXPECT_TRUE(Eventually(
      [&] { return !subscriber.Call({"PING"}, kTestPatience).ok(); }));
}

TEST_F(ShortLogsTest, ANodeThatWasAwayTakesNoFalseState) {
  constexpr int kAway = 4;
  BringLiar();
  for (const std::string trick : {"false_states", "false_pieces"}) {
    // The others may have vouched before the liar has.
    for (int round = 0; round < 10 && !HasPlayed(trick); ++round) {
      Play("");
      LeaveBehind(kAway);
      Play(trick);
      cluster_.Start(kAway);
      // Such a read is answered once the node has all that is decided.
      ASSERT_TRUE(Eventually([&] {
        return RunDistdb({"get", "key-0",
                          "--addr=" + ToString(cluster_->endpoint(kAway))})
                   .exit.code == 0;
      })) << cluster_.Told(kAway);
    }
    EXPECT_TRUE(HasPlayed(trick)) << trick;
  }
  clients_->ExpectOneOrder();
  for (const int id : {3, 4}) {
    EXPECT_TRUE(Eventually(
        [&] { return Contents(*cluster_, id) == Contents(*cluster_, 2); }));
  }
  EXPECT_FALSE(absl::StrContains(ToldByOthers(), "state digest differs"));
}

// And one after the other has a new disk, from which it gets back what the others have forgotten.
TEST_F(OrderedTest, EachNodeMayLoseItsDisk) {
  WriteAndRead({1, 2, 3, 4});
  for (int id = 1; id <= kNodes && !HasFailure(); ++id) {
    cluster_.Kill(id);
    clients_->ExpectWorkGoesOn();
    ASSERT_TRUE(cluster_->LoseDisk(id).ok());
    cluster_.Start(id);
    EXPECT_TRUE(
        Eventually([&] { return cluster_.Counter(id, "nodes_up") == kNodes; }));
    clients_->ExpectWorkGoesOn();
  }
  clients_->ExpectOneOrder();
}

}  // namespace
}  // namespace distdb
