// Mode raft with nodes: their leaders are killed, stopped and given a
// full disk, while clients write and read at all nodes. What these see is as if
// there were one node that never fails.

#include <gtest/gtest.h>
#include <signal.h>

#include <memory>
#include <vector>

#include "net/socket.h"
#include "node/config/config.pb.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"
#include "node/testing/witnesses.h"

namespace distdb {
namespace {

constexpr int kNodes = 3;
constexpr int kRounds = 4;

// Where snapshots and removals of segments happen all the time, too.
constexpr char kSmallSegments[] =
    "segment_bytes: 65536 snapshot_log_bytes: 131072 idle_timeout_ms: 1000";

class RaftTest : public ::testing::Test {
 protected:
  RaftTest() : cluster_(kNodes, kSmallSegments, RAFT) {
    std::vector<Endpoint> nodes;
    for (int id = 1; id <= kNodes; ++id) {
      nodes.push_back(cluster_->endpoint(id));
    }
    clients_ = std::make_unique<Witnesses>(nodes, /*clients=*/6, /*keys=*/4);
  }

  TestCluster cluster_;
  std::unique_ptr<Witnesses> clients_;
};

TEST_F(RaftTest, ClientsSeeOneOrderWhileLeadersAreKilled) {
  for (int round = 0; round < kRounds && !HasFailure(); ++round) {
    clients_->ExpectWorkGoesOn();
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

TEST_F(RaftTest, ClientsSeeOneOrderWhileLeadersStandStill) {
  for (int round = 0; round < kRounds && !HasFailure(); ++round) {
    clients_->ExpectWorkGoesOn();
    const int leader = cluster_.AwaitLeader();
    cluster_->Signal(leader, SIGSTOP);
    clients_->ExpectWorkGoesOn();
    // It wakes up and takes itself for the leader.
    cluster_->Signal(leader, SIGCONT);
  }
  clients_->ExpectWorkGoesOn();
  clients_->ExpectOneOrder();
}

TEST_F(RaftTest, ALeaderWithAFullDiskLeavesTheOthersToGoOn) {
  for (int round = 0; round < kRounds && !HasFailure(); ++round) {
    clients_->ExpectWorkGoesOn();
    const int leader = cluster_.AwaitLeader();
    cluster_.FillDisk(leader);
    clients_->ExpectWorkGoesOn();
    cluster_.MakeRoom(leader);
  }
  clients_->ExpectWorkGoesOn();
  clients_->ExpectOneOrder();
}

}  // namespace
}  // namespace distdb
