#include "node/members/added_node.h"

#include <gtest/gtest.h>

#include <string>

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

}  // namespace
}  // namespace distdb
