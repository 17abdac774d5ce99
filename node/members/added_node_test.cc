#include "node/members/added_node.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <vector>

#include "node/config/client_users.h"
#include "node/config/cluster_files.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

// The http_address of a node at `added`, drafted from one at `host`.
std::string DraftedHttp(const std::string& host, const std::string& http_host,
                        const std::string& added) {
  const TempDir dir;
  NodePorts first = ConsecutivePorts(1, 7001)[0];
  first.host = host;
  first.http = 7201;
  first.http_host = http_host;
  EXPECT_TRUE(
      WriteClusterFiles(DrawPlan(RAFT, {first}).value(), dir.path()).ok());
  const Member member = AnyConfigIn(dir.path()).value().members(0);
  return DraftNode(dir.path(), 2, added, {member}).value().http_address();
}

TEST(AddedNodeTest, ServesHttpAtItsOwnHost) {
  EXPECT_EQ(DraftedHttp("192.0.2.1", "", "192.0.2.2"), "192.0.2.2:7201");
  EXPECT_EQ(DraftedHttp("192.0.2.1", "", "db2.example"), "0.0.0.0:7201");
  EXPECT_EQ(DraftedHttp("127.0.0.1", "", "127.0.0.2"), "127.0.0.2:7201");
  EXPECT_EQ(DraftedHttp("127.0.0.1", "", ""), "127.0.0.1:7202");
}

TEST(AddedNodeTest, KeepsAWildcardOrLoopbackAddressForHttp) {
  EXPECT_EQ(DraftedHttp("192.0.2.1", "0.0.0.0", "192.0.2.2"), "0.0.0.0:7201");
  for (const char* host : {"192.0.2.1", "127.0.0.1"}) {
    EXPECT_EQ(DraftedHttp(host, "127.0.0.1", "192.0.2.2"), "127.0.0.1:7201");
  }
}

TEST(AddedNodeTest, OnlyItsReplacementInheritsANodesFilesAndPrivilege) {
  const TempDir dir;
  ClusterPlan plan = DrawPlan(ORDERED, ConsecutivePorts(6, 7001)).value();
  plan.endpoints = 2;
  ASSERT_TRUE(WriteClusterFiles(plan, dir.path()).ok());
  for (const int id : {1, 3, 5}) {
    std::ofstream(ConfigPath(dir.path(), id), std::ios::app)
        << "read_all_keys: true audit_log: 'a" << id << "' record_file: 'r"
        << id << "'\n";
  }
  for (int id = 1; id <= 8; ++id) {
    std::vector<Member> others;
    for (int other = 1; other <= 6; ++other) {
      if (other == id) continue;
      others.emplace_back().set_id(other);
      others.back().set_public_key(ToString(plan.keys[other - 1].public_key()));
    }
    const NodeConfig config =
        DraftNode(dir.path(), id, "", others,
                  ApplicationOf(dir.path(), id == 8 ? 5 : id),
                  /*replaces=*/id <= 6)
            .value();
    const bool had = id == 1 || id == 3 || id == 5;
    EXPECT_EQ(config.read_all_keys(), had) << id;
    EXPECT_EQ(config.audit_log(), had ? "a" + std::to_string(id) : "");
    EXPECT_EQ(config.record_file(), had ? "r" + std::to_string(id) : "");
  }
}

TEST(AddedNodeTest, AReplacedEndpointAdmitsTheSameClients) {
  for (const int endpoints : {1, 2}) {
    const TempDir dir;
    const int nodes = 4 + endpoints;
    ClusterPlan plan = DrawPlan(ORDERED, ConsecutivePorts(nodes, 7001)).value();
    plan.endpoints = endpoints;
    plan.client_tls = true;
    plan.endpoint_users = {MakeDefaultUser(DrawPassword())};
    plan.endpoint_users[0].set_name("kube");
    ASSERT_TRUE(WriteClusterFiles(plan, dir.path()).ok());
    std::vector<Member> others;
    for (int id = 1; id <= nodes; ++id) {
      if (id > 4) {
        std::ofstream(ConfigPath(dir.path(), id), std::ios::app)
            << "client_ca_file: 'app-" << id
            << ".pem' http_address: '0.0.0.0:" << 9 * id << "'\n";
      }
      Member member;
      member.set_id(id);
      member.set_public_key(ToString(plan.keys[id - 1].public_key()));
      if (id != 5) others.push_back(member);
    }
    const NodeConfig endpoint =
        DraftNode(dir.path(), 5, "", others, ApplicationOf(dir.path(), 5),
                  /*replaces=*/true)
            .value();
    EXPECT_EQ(endpoint.client_ca_file(), "app-5.pem");
    EXPECT_EQ(endpoint.http_address(), "0.0.0.0:45");
    ASSERT_EQ(endpoint.users_size(), 1);
    EXPECT_EQ(endpoint.users(0).name(), "kube");
    EXPECT_EQ(endpoint.watch_progress_interval_ms(), 5000);

    // A node that only gets the number of a removed endpoint is like the others.
    DropDraft(dir.path(), 5);
    EXPECT_NE(DraftNode(dir.path(), 5, "", others, ApplicationOf(dir.path(), 5))
                  .value()
                  .client_ca_file(),
              "app-5.pem");

    const NodeConfig voter = DraftNode(dir.path(), 7, "", others).value();
    EXPECT_FALSE(voter.has_client_ca_file());
    EXPECT_TRUE(voter.users().empty());
    EXPECT_FALSE(voter.has_watch_progress_interval_ms());

    // The first endpoint of an application starts from a voter's file.
    const NodeConfig first =
        DraftNode(dir.path(), 8, "", others, "jobs").value();
    EXPECT_EQ(first.watch_progress_interval_ms(), 5000);
  }
}

}  // namespace
}  // namespace distdb
