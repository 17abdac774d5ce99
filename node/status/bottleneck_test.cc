#include "node/status/bottleneck.h"

#include <gtest/gtest.h>

#include "absl/strings/string_view.h"
#include "core/base/types.h"

namespace distdb {
namespace {

// After three seconds of iterations that begin 50 ms apart.
absl::string_view ResourceAfter(Bottleneck::Iteration each, Duration busy,
                                bool syncs = false, bool is_congested = false) {
  Bottleneck bottleneck;
  bottleneck.NoteLink(NodeId(1), is_congested);
  for (int i = 1; i <= 60; ++i) {
    each.began = Time(50 * kMillisecond * i);
    each.ended = each.began + busy;
    if (syncs) each.syncing_since = each.ended;
    bottleneck.NoteIteration(each);
  }
  return bottleneck.resource();
}

TEST(BottleneckTest, IsWhatABackloggedNodeHasWaitedForMost) {
  const Bottleneck::Iteration backlog{.has_backlog = true};
  EXPECT_EQ(ResourceAfter(backlog, 45 * kMillisecond, /*syncs=*/true), "cpu");
  EXPECT_EQ(ResourceAfter(backlog, kMillisecond, /*syncs=*/true), "disk");
  EXPECT_EQ(ResourceAfter(backlog, kMillisecond, /*syncs=*/false,
                          /*is_congested=*/true),
            "network");
  EXPECT_EQ(ResourceAfter(backlog, kMillisecond), "peers");
}

TEST(BottleneckTest, ChangesOnlyWhileWritesAreQueued) {
  Bottleneck bottleneck;
  Time now;
  const auto after_a_period = [&](bool is_congested, bool has_queued_writes) {
    now = now + Bottleneck::kPeriod;
    bottleneck.NoteLink(NodeId(1), is_congested);
    bottleneck.NoteIteration({.began = now,
                              .ended = now,
                              .has_backlog = true,
                              .has_queued_writes = has_queued_writes});
    return bottleneck.resource();
  };
  EXPECT_EQ(after_a_period(true, true), "network");
  EXPECT_EQ(after_a_period(false, false), "network");
  EXPECT_EQ(after_a_period(false, true), "peers");
}

TEST(BottleneckTest, ABusyNodeIsOverloadedOnlyIfClientsWait) {
  EXPECT_EQ(ResourceAfter({}, 49 * kMillisecond), "");
  EXPECT_EQ(ResourceAfter({.has_deferred_clients = true}, 49 * kMillisecond),
            "cpu");
}

}  // namespace
}  // namespace distdb
