#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/node_set.h"
#include "core/protocol/hello.h"
#include "core/replica.h"
#include "core/store/store.h"
#include "core/testing/cluster.h"
#include "core/transfer/scrub.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

using ::distdb::testing::Cluster;
using ::testing::HasSubstr;

constexpr Duration kHour = 3'600 * kSecond;

// In the other modes than raft, where each node compares with its own clock.
class ReplicaExpiryTest : public ::testing::TestWithParam<Mode> {
 protected:
  explicit ReplicaExpiryTest(int nodes = 4)
      : cluster_(nodes, [](Config& config) {
          config.mode = GetParam();
          config.bracha.forget_interval = 10 * kSecond;
          config.bracha.scrub_interval = kSecond;
        }) {}

  // The answer.
  Reply Put(int node, const std::string& value, const Expiry& expiry) {
    Write write;
    write.mutations.push_back({MutationKind::kPut, "k", value, expiry});
    cluster_.Tick(node);
    cluster_.Step(node, Request{ClientId(1), RequestId(1), std::move(write)});
    cluster_.Settle();
    return cluster_.replies(node).back();
  }
  Reply Read(int node) {
    cluster_.Tick(node);
    cluster_.Step(node, Request{ClientId(1), RequestId(1),
                                Get{.key = "k", .at_least = {}}});
    return cluster_.replies(node).back();
  }
  std::string ValueAt(int node) {
    const Reply reply = Read(node);
    return reply.entries.empty() ? "(nil)" : reply.entries[0].value;
  }

  Cluster cluster_;
};

INSTANTIATE_TEST_SUITE_P(AllModes, ReplicaExpiryTest,
                         ::testing::Values(Mode::kBracha, Mode::kBroadcast));

TEST_P(ReplicaExpiryTest, AValueEndsAtEachNode) {
  EXPECT_TRUE(Put(0, "v", {Expiry::Kind::kIn, 1'000}).status.ok());
  cluster_.Run(400 * kMillisecond);
  for (int node = 0; node < 4; ++node) {
    EXPECT_EQ(ValueAt(node), "v");
    EXPECT_EQ(Read(node).left, 600);
  }
  cluster_.Run(600 * kMillisecond);
  for (int node = 0; node < 4; ++node) EXPECT_EQ(ValueAt(node), "(nil)");
  // Another write of the key finds none.
  EXPECT_EQ(Put(1, "w", {}).existed, 0u);
  EXPECT_EQ(ValueAt(2), "w");
  EXPECT_EQ(Read(2).left, -1);
}

TEST_P(ReplicaExpiryTest, ItsMemoryIsGivenBack) {
  ASSERT_TRUE(Put(0, "v", {Expiry::Kind::kIn, 1'000}).status.ok());
  cluster_.Run(12 * kSecond);
  for (int node = 0; node < 4; ++node) {
    const Store& store = cluster_.replica(node).store();
    EXPECT_EQ(store.live_keys(), 0u);
    EXPECT_EQ(store.entries().Find("k")->value, "");
    EXPECT_EQ(cluster_.replica(node).scrub().corrected(), 0u);
  }
}

TEST_P(ReplicaExpiryTest, KeepTtlKeepsWhatTheNodeKnows) {
  ASSERT_TRUE(Put(0, "v", {Expiry::Kind::kAt, 5'000}).status.ok());
  ASSERT_TRUE(Put(1, "w", {Expiry::Kind::kKeep}).status.ok());
  EXPECT_EQ(Read(2).expires_at_ms, 5'000);
  EXPECT_EQ(ValueAt(2), "w");
  cluster_.Run(6 * kSecond);
  EXPECT_EQ(ValueAt(2), "(nil)");
  ASSERT_TRUE(Put(1, "x", {Expiry::Kind::kKeep}).status.ok());
  EXPECT_EQ(Read(2).expires_at_ms, -1);
}

// In one write, they come one after the other.
TEST_P(ReplicaExpiryTest, KeepTtlKeepsWhatTheSameWriteHasSet) {
  ASSERT_TRUE(Put(0, "v", {Expiry::Kind::kAt, 5'000}).status.ok());
  const Mutation keep{MutationKind::kPut, "k", "w", {Expiry::Kind::kKeep}};
  const std::pair<Mutation, int64_t> cases[] = {
      {{MutationKind::kPut, "k", "v", {}}, -1},
      {{MutationKind::kDelete, "k", "", {}}, -1},
      {{MutationKind::kPut, "k", "v", {Expiry::Kind::kAt, 9'000}}, 9'000},
      {{MutationKind::kPut, "k", "v", {Expiry::Kind::kAt, 0}}, -1},
      {{MutationKind::kPut, "other", "v", {}}, -1},
  };
  for (const auto& [before, end] : cases) {
    Write write{{before, keep, keep}};
    cluster_.Tick(1);
    cluster_.Step(1, Request{ClientId(1), RequestId(1), std::move(write)});
    cluster_.Settle();
    ASSERT_TRUE(cluster_.replies(1).back().status.ok());
    EXPECT_EQ(Read(1).expires_at_ms, end) << before.key;
    EXPECT_EQ(ValueAt(1), "w");
  }
}

TEST_P(ReplicaExpiryTest, ARestartKeepsIt) {
  ASSERT_TRUE(Put(0, "v", {Expiry::Kind::kIn, 30'000}).status.ok());
  cluster_.Run(kSecond);
  cluster_.Crash(3);
  cluster_.Crash(2);
  cluster_.Restart(2);
  cluster_.Run(kSecond);
  EXPECT_EQ(Read(2).expires_at_ms, 30'000);
  // Node 3 has known of it before.
  EXPECT_TRUE(Put(2, "w", {Expiry::Kind::kIn, 1'000}).status.ok());
  cluster_.Run(2 * kSecond);
  EXPECT_EQ(ValueAt(0), "(nil)");
}

TEST_P(ReplicaExpiryTest, NoReadShowsAnExpiredKeyAgainAfterARestart) {
  ASSERT_TRUE(Put(0, "v", {Expiry::Kind::kIn, 1'000}).status.ok());
  cluster_.Run(2 * kSecond);
  ASSERT_EQ(ValueAt(0), "(nil)");
  for (int node = 0; node < 4; ++node) cluster_.Crash(node);
  cluster_.Restart(0);
  cluster_.Run(2 * kSecond);
  const auto ask = [&](const Command& read) {
    const size_t before = cluster_.replies(0).size();
    cluster_.Step(0, Request{ClientId(1), RequestId(before + 1), read});
    return before;
  };
  const Command reads[] = {
      Get{.key = "k", .stale = true},
      Get{.key = "other", .stale = true, .more_keys = {"k"}},
      Get{.stale = true, .keys_only = true}, List{.stale = true}};
  for (const Command& read : reads) {
    const size_t reply = ask(read);
    cluster_.Run(cluster_.replica(0).config().request_timeout + kSecond);
    EXPECT_THAT(cluster_.replies(0).at(reply).status.ToString(),
                HasSubstr("does not know the time"));
  }
  const size_t other = ask(Get{.key = "other", .stale = true});
  EXPECT_TRUE(cluster_.replies(0).at(other).status.ok());

  const size_t waiting = ask(reads[0]);
  for (int node = 1; node < 4; ++node) cluster_.Restart(node);
  cluster_.Run(2 * kSecond);
  EXPECT_TRUE(cluster_.replies(0).at(waiting).status.ok());
  EXPECT_TRUE(cluster_.replies(0).at(waiting).entries.empty());
}

TEST_P(ReplicaExpiryTest, TheFirstExpiryNeedsNoMemberThatIsDown) {
  cluster_.Crash(3);
  for (int node = 0; node < 3; ++node) {
    cluster_.Crash(node);
    cluster_.Restart(node);
  }
  cluster_.Run(2 * kSecond);
  EXPECT_TRUE(Put(0, "v", {Expiry::Kind::kIn, 60'000}).status.ok());
}

TEST_P(ReplicaExpiryTest, AWrongClockChangesNothing) {
  const auto expect_all_have = [this](const std::string& value) {
    for (int node = 0; node < 4; ++node) {
      EXPECT_EQ(ValueAt(node), value) << node;
      EXPECT_EQ(cluster_.replica(node).scrub().corrected(), 0u);
    }
  };
  ASSERT_TRUE(Put(0, "v", {Expiry::Kind::kIn, 300'000}).status.ok());
  for (const Duration ahead : {kHour, -kHour, Duration{0}}) {
    cluster_.ShiftClock(3, ahead);
    cluster_.Run(20 * kSecond);
    expect_all_have("v");
  }
  // What it writes meanwhile lives as long as it says, too, and later writes win.
  cluster_.ShiftClock(3, kHour);
  ASSERT_TRUE(Put(3, "w", {Expiry::Kind::kIn, 60'000}).status.ok());
  EXPECT_EQ(Read(0).left, 60'000);
  cluster_.ShiftClock(3, 0);
  ASSERT_TRUE(Put(0, "x", {Expiry::Kind::kIn, 5'000}).status.ok());
  expect_all_have("x");
  cluster_.Run(5 * kSecond);
  expect_all_have("(nil)");
}

TEST_P(ReplicaExpiryTest, ANodeThatStartsWithAWrongClockThrowsNothingAway) {
  ASSERT_TRUE(Put(0, "v", {Expiry::Kind::kIn, 300'000}).status.ok());
  cluster_.Run(kSecond);
  cluster_.Crash(3);
  cluster_.ShiftClock(3, kHour);
  cluster_.Restart(3);
  EXPECT_FALSE(cluster_.replica(3).store().entries().Find("k")->deleted);
  cluster_.Run(20 * kSecond);
  EXPECT_EQ(ValueAt(3), "v");
  EXPECT_EQ(cluster_.replica(3).scrub().corrected(), 0u);
}

TEST_P(ReplicaExpiryTest,
       AStartThrowsNothingAwayIfHalfOfTheKnownClocksAreWrong) {
  // The first half of them has wrong clocks, and the nodes after them are down.
  for (const auto& [nodes, known] :
       {std::pair(3, 2), {4, 4}, {7, 4}, {10, 6}}) {
    Cluster cluster(nodes, [](Config& config) { config.mode = GetParam(); });
    const Write write{
        {{MutationKind::kPut, "k", "v", {Expiry::Kind::kIn, 300'000}}}};
    ASSERT_TRUE(cluster.Call(0, write).status.ok());
    for (int node = 0; node < nodes; ++node) cluster.Crash(node);
    for (int node = 0; node < known; ++node) {
      if (node < known / 2) cluster.ShiftClock(node, kHour);
      cluster.Restart(node);
    }
    cluster.Run(20 * kSecond);
    EXPECT_FALSE(cluster.replica(0).store().entries().Find("k")->deleted)
        << nodes;
  }
}

TEST_P(ReplicaExpiryTest, AnEmptiedNodeGetsItWithItsEnd) {
  ASSERT_TRUE(Put(0, "v", {Expiry::Kind::kIn, 60'000}).status.ok());
  cluster_.Run(kSecond);
  cluster_.Crash(3);
  cluster_.LoseDisk(3);
  cluster_.Restart(3);
  cluster_.Run(20 * kSecond);
  EXPECT_EQ(ValueAt(3), "v");
  EXPECT_EQ(Read(3).expires_at_ms, Read(0).expires_at_ms);
  cluster_.Run(40 * kSecond);
  EXPECT_EQ(ValueAt(3), "(nil)");
}

TEST(ReplicaExpiryAloneTest, ANodeThatIsAloneForgetsAtOnce) {
  Cluster cluster(1);
  for (int i = 0; i < 100; ++i) {
    Write write;
    write.mutations.push_back(
        {MutationKind::kPut, absl::StrCat(i), "v", {Expiry::Kind::kIn, 1'000}});
    cluster.Step(0, Request{ClientId(1), RequestId(1), std::move(write)});
  }
  cluster.Run(20 * kSecond);
  EXPECT_EQ(cluster.replica(0).store().entries().size(), 1u);
}

}  // namespace
}  // namespace distdb
