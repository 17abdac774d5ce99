#include "node/members/member_urls.h"

#include <gtest/gtest.h>

#include <memory>

namespace distdb {
namespace {

TEST(MemberUrlsTest, OutlastARestartButNotTheMachine) {
  NodeConfig config;
  config.set_data_dir(::testing::TempDir());
  Member& member = *config.add_members();
  member.set_id(3);
  const std::unique_ptr<EventLoop> loop = *EventLoop::Create();
  MemberUrls(&config, loop.get()).Hear(NodeId(2), "https://c:7201");
  EXPECT_EQ(MemberUrls(&config, loop.get()).Of(NodeId(2)), "https://c:7201");
  member.set_public_key("of its replacement");
  EXPECT_EQ(MemberUrls(&config, loop.get()).Of(NodeId(2)), "");
}

}  // namespace
}  // namespace distdb
