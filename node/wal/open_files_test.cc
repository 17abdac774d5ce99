#include "node/wal/open_files.h"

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

TEST(OpenFilesTest, ClientsLeaveRoomForThePeersAndTheLog) {
  EXPECT_EQ(ClientDescriptorsMax(200), 100u);
  EXPECT_EQ(ClientDescriptorsMax(1024), 800u);
  EXPECT_EQ(ClientDescriptorsMax(20'000), 19'776u);
  for (size_t limit = 500; limit <= 94'096; ++limit)
    ASSERT_LE(ClientDescriptorsMax(limit) + SegmentFilesMax(limit),
              limit - 200);
}

}  // namespace
}  // namespace distdb
