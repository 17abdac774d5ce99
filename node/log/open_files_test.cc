#include "node/log/open_files.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <algorithm>

namespace distdb {
namespace {

TEST(OpenFilesTest, RaisesTheLimitAsFarAsItMay) {
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  rlimit low = before;
  low.rlim_cur = 64;
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &low), 0);
  const size_t limit = RaiseOpenFilesLimit();
  rlimit after{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &after), 0);
  EXPECT_EQ(limit, after.rlim_cur);
  EXPECT_EQ(limit, std::min<rlim_t>(before.rlim_max, 40'736));
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
}

TEST(OpenFilesTest, ClientsLeaveRoomForThePeers) {
  EXPECT_EQ(ClientsMax(0, false), 1u);
  EXPECT_EQ(ClientsMax(200, false), 1u);
  EXPECT_EQ(ClientsMax(1024, false), 800u);
  EXPECT_EQ(ClientsMax(1'000'000, false), 10'000u);
}

TEST(OpenFilesTest, AndForThoseWhoComeByHttp) {
  EXPECT_EQ(ClientsMax(700, true), 1u);
  EXPECT_EQ(ClientsMax(1024, true), 288u);
  EXPECT_EQ(ClientsMax(1'000'000, true), 10'000u);
}

TEST(OpenFilesTest, GrpcGetsWhatTheOthersLeave) {
  EXPECT_EQ(GrpcDescriptorsMax(4096), 1024u);
  EXPECT_EQ(GrpcDescriptorsMax(40'736), 30'000u);
}

}  // namespace
}  // namespace distdb
