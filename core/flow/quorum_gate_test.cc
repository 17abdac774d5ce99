#include "core/flow/quorum_gate.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/event.h"

namespace distdb {
namespace {

constexpr Time kStart{1000 * kSecond};
constexpr Duration kPatience = QuorumGate::kPatience;

Config Four() {
  Config config;
  config.nodes = 4;
  return config;
}

Request WriteOf(uint64_t id, size_t bytes = 1) {
  return {ClientId(1), RequestId(id),
          Write{{{MutationKind::kPut, "k", std::string(bytes, 'v')}}}};
}

std::vector<uint64_t> Ids(const std::vector<Request>& requests) {
  std::vector<uint64_t> ids;
  for (const Request& each : requests) ids.push_back(each.request.value());
  return ids;
}

TEST(QuorumGateTest, WithEnoughNodesWritesPassAtOnce) {
  QuorumGate gate(Four(), kStart);
  gate.SetUp(3, kStart);
  gate.Add(WriteOf(1), kStart);
  gate.Add(WriteOf(2), kStart);
  EXPECT_EQ(Ids(gate.TakePassing()), (std::vector<uint64_t>{1, 2}));
  EXPECT_EQ(gate.RefusesAt(), kNever);
}

TEST(QuorumGateTest, ANewClusterMayNeedAllOfThem) {
  QuorumGate gate(Four(), kStart);
  gate.SetUp(3, kStart);
  gate.SetNeeded(4, 4);
  gate.Add(WriteOf(1), kStart);
  EXPECT_TRUE(gate.TakePassing().empty());
  EXPECT_EQ(gate.Refusal(Write()).message().substr(0, 29),
            "3 of 4 nodes up, 4 needed: no");
  gate.SetNeeded(3, 4);
  EXPECT_EQ(Ids(gate.TakePassing()), std::vector<uint64_t>{1});
}

TEST(QuorumGateTest, AWriteRightAfterTheStartWaitsForTheLinks) {
  QuorumGate gate(Four(), kStart);
  gate.Add(WriteOf(1), kStart + 1);
  EXPECT_TRUE(gate.TakePassing().empty());
  EXPECT_TRUE(gate.TakeRefused(kStart + kPatience - 1).empty());
  gate.SetUp(3, kStart + kPatience - 1);
  EXPECT_EQ(Ids(gate.TakePassing()), std::vector<uint64_t>{1});
}

TEST(QuorumGateTest, AWriteWaitsForPeersThatAreEnteringTheEpoch) {
  QuorumGate gate(Four(), kStart);
  const Time deadline = kStart + 3 * kPatience;
  gate.RefuseNothingBefore(deadline);
  gate.SetUp(2, kStart + 1);
  gate.Add(WriteOf(1), kStart + 2 * kPatience);
  EXPECT_EQ(gate.HopelessAt(), deadline);
  EXPECT_TRUE(gate.TakeRefused(deadline - 1).empty());
  EXPECT_EQ(gate.TakeRefused(deadline).size(), 1u);
}

TEST(QuorumGateTest, SaysFromWhenOnNothingIsToBeExpectedOfTheOthers) {
  QuorumGate gate(Four(), kStart);
  gate.SetUp(3, kStart);
  EXPECT_EQ(gate.HopelessAt(), kNever);
  gate.SetUp(2, kStart + 5);
  EXPECT_EQ(gate.HopelessAt(), kStart + 5 + kPatience);
  gate.SetUp(3, kStart + 6);
  EXPECT_EQ(gate.HopelessAt(), kNever);
}

TEST(QuorumGateTest, ItIsRefusedSoonByWhatWouldBeNeeded) {
  QuorumGate gate(Four(), kStart);
  gate.SetUp(2, kStart);
  gate.Add(WriteOf(1), kStart);
  EXPECT_EQ(gate.RefusesAt(), kStart + kPatience);
  EXPECT_EQ(Ids(gate.TakeRefused(gate.RefusesAt())), std::vector<uint64_t>{1});
  const absl::Status refusal = gate.Refusal(Write());
  EXPECT_TRUE(absl::IsResourceExhausted(refusal)) << "clients try again";
  EXPECT_EQ(refusal.message().substr(0, 29), "2 of 4 nodes up, 3 needed: no");
}

TEST(QuorumGateTest, ItAsksForNoMoreNodesThanThereAre) {
  QuorumGate gate(Four(), kStart);
  gate.SetUp(2, kStart);
  gate.SetNeeded(3, /*nodes=*/2);
  EXPECT_EQ(gate.Refusal(Write()).message(),
            "2 of 2 nodes up, but too many lack their data: nothing was "
            "written; see `distdb status` for how to recover");
}

TEST(QuorumGateTest, WhenNothingHasChangedForLongNobodyWaits) {
  QuorumGate gate(Four(), kStart);
  const Time later = kStart + kPatience;
  gate.Add(WriteOf(1), later);
  EXPECT_EQ(gate.TakeRefused(later).size(), 1u);
}

TEST(QuorumGateTest, LinksThatComeAndGoKeepNobodyWaitingForLong) {
  QuorumGate gate(Four(), kStart);
  gate.Add(WriteOf(1), kStart);
  for (int i = 1; i <= 10; ++i)
    gate.SetUp(1 + i % 2, kStart + i * kPatience / 10);
  EXPECT_EQ(gate.RefusesAt(), kStart + kPatience);
}

TEST(QuorumGateTest, ManyBytesDoNotWait) {
  QuorumGate gate(Four(), kStart);
  gate.Add(WriteOf(1, QuorumGate::kBytesMax / 2), kStart);
  gate.Add(WriteOf(2, QuorumGate::kBytesMax / 2), kStart);
  EXPECT_EQ(Ids(gate.TakeRefused(kStart)), std::vector<uint64_t>{1});
  gate.SetUp(4, kStart);
  EXPECT_EQ(Ids(gate.TakePassing()), std::vector<uint64_t>{2});
}

}  // namespace
}  // namespace distdb
