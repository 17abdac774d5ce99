#include "node/status/history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

#include "core/base/types.h"
#include "net/event_loop.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(HistoryTest, WhatWasComesFirstAndIsBounded) {
  const std::unique_ptr<EventLoop> loop = EventLoop::Create().value();
  double count = 0;
  const History history(
      loop.get(),
      [&] {
        ++count;
        return History::Sample{.delivered = count};
      },
      /*interval=*/0);
  while (count < History::kSamplesMax + 2) loop->RunOnce(0);
  const std::string json = history.Json(EventLoop::ReadClock());
  EXPECT_THAT(json, HasSubstr("{\"samples\":[{\"age_seconds\":"));
  EXPECT_THAT(json, Not(HasSubstr("\"instances_delivered\":2,")));
  EXPECT_THAT(json, HasSubstr("\"instances_delivered\":3,"));
  EXPECT_THAT(json, HasSubstr("\"instances_delivered\":123,"));
}

}  // namespace
}  // namespace distdb
