#include "node/command/how_to_start.h"

#include <cstdio>
#include <fstream>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

TEST(HowToStartTest, AMachineIsReachedBySshAndAPodIsNot) {
  EXPECT_THAT(HowToJoin("cluster", 5, "db5.example"),
              StartsWith("ssh root@db5.example "));
  EXPECT_THAT(HowToJoin("cluster", 5, "db-5-0.db-peers.default.svc"),
              AllOf(StartsWith("# "), HasSubstr("StatefulSet"),
                    HasSubstr("cluster/node-5.textproto")));
}

TEST(HowToStartTest, AMachineGetsTheConfirmedMembersIfThereAreAny) {
  const std::string dir = ::testing::TempDir();
  const std::string record = dir + "/members.current";
  std::ofstream(record).close();
  EXPECT_THAT(HowToJoin(dir, 5, "db5"),
              HasSubstr(" root@db5:/etc/distdb/members.current && "));
  std::remove(record.c_str());
  EXPECT_THAT(HowToInstall(dir, 1, "db1"),
              ::testing::Not(HasSubstr("members.current")));
}

TEST(HowToStartTest, ANewClusterHasNoStatefulSetToCopy) {
  EXPECT_THAT(HowToInstall("cluster", 1, "a.db.svc"), StartsWith("ssh "));
}

}  // namespace
}  // namespace distdb
