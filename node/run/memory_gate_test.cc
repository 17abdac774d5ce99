#include "node/run/memory_gate.h"

#include <string>

#include "core/command.h"
#include "core/types.h"
#include "gtest/gtest.h"
#include "net/codec/vitals.h"

namespace distdb {
namespace {

constexpr NodeId kSelf(0);
constexpr uint64_t kLarge = 1'000'000;

Command Put(size_t bytes) {
  return Write{{{MutationKind::kPut, "k", std::string(bytes, 'v')}}};
}

Command Do(Operation operation) {
  return Transaction{.guards = {}, .operations = {std::move(operation)}};
}

Vitals Told(uint64_t used, uint64_t max) {
  return {.memory_max = max, .memory_used = used};
}

TEST(MemoryGateTest, RefusesWhatThisNodeHasNoRoomFor) {
  const MemoryGate gate(kSelf, kLarge, 0);
  EXPECT_TRUE(gate.Admits(Put(1000), kLarge - 2000));
  EXPECT_FALSE(gate.Admits(Put(2000), kLarge - 2000));
  EXPECT_FALSE(gate.Admits(Put(0), kLarge));
  EXPECT_FALSE(gate.Admits(Put(0), 2 * kLarge));
}

TEST(MemoryGateTest, LetsPassWhatAddsNothing) {
  const MemoryGate gate(kSelf, kLarge, 0);
  const auto admits = [&gate](const Command& command) {
    return gate.Admits(command, 2 * kLarge);
  };
  EXPECT_TRUE(admits(Write{{{MutationKind::kDelete, "k", ""}}}));
  EXPECT_TRUE(admits(Get{"k"}));
  EXPECT_TRUE(admits(Do({.kind = OperationKind::kDelete, .key = "k"})));
  EXPECT_TRUE(admits(Do({.kind = OperationKind::kExpire, .key = "k"})));
  EXPECT_TRUE(admits(Do({.kind = OperationKind::kFlush})));
  EXPECT_FALSE(admits(Do({.kind = OperationKind::kIncrement, .key = "k"})));
  EXPECT_FALSE(admits(Do({.kind = OperationKind::kSet, .key = "k"})));
}

TEST(MemoryGateTest, CountsTheZerosOfASetRange) {
  const MemoryGate gate(kSelf, kLarge, 0);
  const Operation far{.kind = OperationKind::kSetRange,
                      .key = "k",
                      .value = "v",
                      .number = kLarge / 2};
  EXPECT_TRUE(gate.Admits(Do(far), 0));
  EXPECT_FALSE(gate.Admits(Do(far), kLarge / 2));
}

TEST(MemoryGateTest, CountsTheZerosOfEachKeyUntilItsWritesAreAnswered) {
  MemoryGate gate(kSelf, kLarge, 0);
  const auto far = [](const std::string& key) {
    return Do({.kind = OperationKind::kSetRange,
               .key = key,
               .value = "v",
               .number = kLarge * 2 / 5});
  };
  const ClientId client(1);
  gate.NoteTaken(client, RequestId(1), far("a"));
  gate.NoteTaken(client, RequestId(2), far("a"));
  EXPECT_TRUE(gate.Admits(far("b"), 0));
  gate.NoteTaken(client, RequestId(3), far("b"));
  EXPECT_FALSE(gate.Admits(far("c"), 0));
  gate.NoteAnswered(client, RequestId(1));
  gate.NoteAnswered(ClientId(2), RequestId(2));
  EXPECT_FALSE(gate.Admits(far("c"), 0));
  gate.NoteAnswered(client, RequestId(2));
  EXPECT_TRUE(gate.Admits(far("c"), 0));
}

TEST(MemoryGateTest, TheSmallestMemberCounts) {
  MemoryGate gate(kSelf, kLarge, 0);
  gate.Hear(NodeId(1), Told(0, kLarge / 2));
  // It will soon hold what this one does.
  EXPECT_FALSE(gate.Admits(Put(1), kLarge / 2));
  EXPECT_EQ(gate.Tightest(0).node, NodeId(1));
  gate.Hear(NodeId(2), Told(kLarge, kLarge));
  EXPECT_EQ(gate.Tightest(0).node, NodeId(2));
  EXPECT_FALSE(gate.Admits(Put(1), 0));
  gate.Forget(NodeId(2));
  EXPECT_TRUE(gate.Admits(Put(1), 0));
}

TEST(MemoryGateTest, WhoTellsNothingDoesNotCount) {
  MemoryGate gate(kSelf, kLarge, 0);
  gate.Hear(NodeId(1), Vitals());
  EXPECT_TRUE(gate.Admits(Put(1), 0));
  EXPECT_EQ(gate.Tightest(0).node, kSelf);
}

TEST(MemoryGateTest, LiarsStopNobodyAndHideNothing) {
  MemoryGate gate(kSelf, kLarge, 1);
  gate.Hear(NodeId(1), Told(kLarge, 1));
  gate.Hear(NodeId(2), Told(0, kLarge));
  gate.Hear(NodeId(3), Told(0, kLarge));
  EXPECT_TRUE(gate.Admits(Put(1), 0));
  // One that lies is not the only one that says it.
  gate.Hear(NodeId(2), Told(kLarge, kLarge));
  EXPECT_FALSE(gate.Admits(Put(1), 0));
  // What this node knows of itself is no claim.
  EXPECT_FALSE(MemoryGate(kSelf, kLarge, 1).Admits(Put(1), kLarge));
}

}  // namespace
}  // namespace distdb
