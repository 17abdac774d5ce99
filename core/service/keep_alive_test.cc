// A keep-alive is repeated until its answer is of use. Each attempt is a log entry.

#include <gtest/gtest.h>

#include <cstdint>

#include "core/base/types.h"
#include "core/service/test_util.h"

namespace distdb::service {
namespace {

class KeepAliveTest : public ::testing::Test, public TestNode {};

TEST_F(KeepAliveTest, AnOverdueLeaseDoesNotFloodTheLog) {
  Ask(etcd::LeaseGrant{.id = 7, .ttl = 2});
  store_.LetTimeGoOn(store_.time() + 3'000, {});
  const uint64_t before = position_;
  service_.Handle(++last_stream_, {}, etcd::LeaseKeepAlive{7});
  for (const Time end = now_ + kSecond; now_ < end;
       now_ = now_ + kMillisecond) {
    service_.Tick();
    for (const auto& command : service_.TakeCommands()) Commit(command);
  }
  EXPECT_TRUE(responses_[last_stream_].empty());
  EXPECT_GE(position_ - before, 2u);
  EXPECT_LE(position_ - before, 10u);
}

}  // namespace
}  // namespace distdb::service
