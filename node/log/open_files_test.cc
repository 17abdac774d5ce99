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
  EXPECT_EQ(limit, std::min<rlim_t>(before.rlim_max, 94'096));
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

TEST(OpenFilesTest, TheHttpPortGetsWhatTheOthersLeave) {
  EXPECT_EQ(HttpPlacesMax(0), 256u);
  EXPECT_EQ(HttpPlacesMax(1024), 400u) << "peers and the log keep theirs";
  EXPECT_EQ(HttpPlacesMax(4096), 768u);
  EXPECT_EQ(HttpPlacesMax(20'000), 5'400u);
  EXPECT_EQ(HttpPlacesMax(90'000), 39'888u);
}

}  // namespace
}  // namespace distdb
