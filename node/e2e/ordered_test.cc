// Mode ordered with four real processes, of which one fails: it is killed and comes back, or
// it lies, also while it leads. What clients see at the others is as if there were one node
// that never fails.

#include <gtest/gtest.h>
#include <signal.h>

#include <cstdlib>
#include <memory>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "net/socket.h"
#include "node/config/config.pb.h"
#include "node/demo/local_cluster.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"
#include "node/testing/witnesses.h"

namespace distdb {
namespace {

constexpr int kNodes = 4;
constexpr int kLiar = 3;

class OrderedTest : public ::testing::Test {
 protected:
  OrderedTest() : cluster_(kNodes, "", ORDERED) {}

  void WriteAndRead(std::vector<int> nodes) {
    std::vector<Endpoint> endpoints;
    for (const int id : nodes) endpoints.push_back(cluster_->endpoint(id));
    clients_ =
        std::make_unique<Witnesses>(endpoints, /*clients=*/6, /*keys=*/4);
    clients_->ExpectWorkGoesOn();
  }

  // Node kLiar is another program from now on, and comes to lead.
  void LetLiarLead() {
    cluster_.Kill(kLiar);
    cluster_->UseProgram(kLiar, "node/testing/lying_node");
    cluster_.Start(kLiar);
    WriteAndRead({1, 2, 4});
    const auto has_liar_led = [this] {
      return absl::StrContains(cluster_.Told(1),
                               absl::StrCat("node ", kLiar, " leads"));
    };
    // Each that is killed leaves its place to the next one.
    for (int round = 0; round < 3 * kNodes && !has_liar_led(); ++round) {
      const int leader = cluster_.AwaitLeader();
      if (leader != kLiar) {
        cluster_.Kill(leader);
        cluster_.Start(leader);
      }
      clients_->ExpectWorkGoesOn();
    }
    EXPECT_TRUE(has_liar_led()) << cluster_.Told(1);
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

TEST_F(OrderedTest, ClientsSeeOneOrderWhileOneLiesAlsoWhenItLeads) {
  LetLiarLead();
  clients_->ExpectWorkGoesOn();
  clients_->ExpectOneOrder();
}

TEST_F(OrderedTest, ALeaderThatIsSlowOnPurposeIsGivenUp) {
  setenv("DISTDB_LIAR_IS_SLOW", "1", 1);
  LetLiarLead();
  unsetenv("DISTDB_LIAR_IS_SLOW");
  // One that is taken along by two others has no verdict of its own, and the liar may be one of
  // those two.
  const auto told = [this] {
    return cluster_.Told(1) + cluster_.Told(2) + cluster_.Told(4);
  };
  const auto was_slow = [&] {
    return absl::StrContains(told(), absl::StrCat("node ", kLiar, " was slow"));
  };
  // It may also be given up by a node that has just started, and has no link to it yet.
  for (int round = 0; round < 3 * kNodes && !was_slow(); ++round) {
    const int leader = cluster_.AwaitLeader();
    if (leader == kLiar) {
      ASSERT_TRUE(Eventually([&] { return cluster_.AwaitLeader() != kLiar; }));
      continue;
    }
    cluster_.Kill(leader);
    cluster_.Start(leader);
    clients_->ExpectWorkGoesOn();
  }
  EXPECT_TRUE(was_slow()) << told();
  clients_->ExpectOneOrder();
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
