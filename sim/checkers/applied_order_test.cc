#include "sim/checkers/applied_order.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/store/batch.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace distdb::sim {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr NodeId kNode(1);

Write Puts(size_t keys) {
  Write write;
  for (size_t i = 0; i < keys; ++i) {
    write.mutations.push_back({MutationKind::kPut, std::to_string(i), "v"});
  }
  return write;
}

Transaction Increment() {
  return {{}, {{.kind = OperationKind::kIncrement, .key = "n", .number = 1}}};
}

InstanceId Instance(uint64_t seq) { return {Epoch(1), kNode, Seq(seq)}; }

void Add(BatchBuilder& builder, const Write& write) {
  for (const Mutation& mutation : write.mutations) builder.Add(mutation);
}
void Add(BatchBuilder& builder, const Transaction& transaction) {
  builder.Add(transaction);
}

template <typename... Commands>
Effects Proposing(uint64_t seq, const Commands&... commands) {
  BatchBuilder builder;
  (Add(builder, commands), ...);
  Effects effects;
  effects.proposed.push_back(
      {Instance(seq), Payload(builder.Build(Timestamp(1)))});
  return effects;
}

TEST(AppliedOrderTest, ABatchHasTheWritesThatWaitedLongest) {
  AppliedOrder order;
  order.Ask(kNode, 0, Puts(2));
  order.Ask(kNode, 1, Get{.key = "k", .at_least = {}});
  order.Ask(kNode, 2, Increment());
  order.Ask(kNode, 3, Puts(1));
  order.Ask(kNode, 4, Puts(1));
  order.NoteProposals(kNode, Proposing(1, Puts(2), Increment(), Puts(1)));
  order.NoteProposals(kNode, Proposing(2, Puts(1)));
  EXPECT_THAT(order.Take(Instance(2)), ElementsAre(4));
  EXPECT_THAT(order.Take(Instance(1)), ElementsAre(0, 2, 3));
  EXPECT_THAT(order.Take(Instance(1)), IsEmpty());
}

TEST(AppliedOrderTest, WhatIsLostRefusedOrForgottenIsInNoBatch) {
  AppliedOrder order;
  order.Ask(kNode, 0, Puts(1));
  order.NoteProposals(kNode, Proposing(1, Puts(1)));
  order.Ask(kNode, 1, Puts(1));
  order.Crash(kNode);
  for (size_t number = 2; number <= 4; ++number) {
    order.Ask(kNode, number, Puts(1));
  }
  order.Refuse(kNode, 3);
  Effects forgets;
  forgets.forgotten = 1;
  order.NoteProposals(kNode, forgets);
  order.NoteProposals(kNode, Proposing(1, Puts(1)));
  EXPECT_THAT(order.Take(Instance(1)), ElementsAre(4));
}

}  // namespace
}  // namespace distdb::sim
