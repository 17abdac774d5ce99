#include "node/run/client_backend.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/apply/authorize.h"
#include "node/run/component_test_util.h"

namespace distdb {
namespace {

using ClientBackendTest = NodeComponentTest;

TEST_F(ClientBackendTest, WritesOnlyBetweenLoadingAndDraining) {
  EXPECT_TRUE(absl::IsUnavailable(Put("early")));
  Load();
  EXPECT_TRUE(Put("k").ok());
  request_gate_.BeginDrain(loop_->now());
  EXPECT_TRUE(absl::IsUnavailable(Put("late")));
  EXPECT_EQ(backend_.replica().KeyCount(), 1u);
}

TEST_F(ClientBackendTest, ARevocationRefusesOnlyTheQueuedWritesOfItsUsers) {
  Load();
  const User ann{.name = "ann"};
  const User bob{.name = "bob"};
  const Write write{
      {Mutation{MutationKind::kPut, "k", std::string(100'000, 'v')}}};
  // The first is admitted at once.
  const std::vector<const User*> writers = {&ann, nullptr, &ann, &bob};
  for (size_t i = 0; i < writers.size(); ++i)
    backend_.Execute(ClientId(1 + i), RequestId(1), write, writers[i]);
  const auto expect_refusal = [this](const std::vector<User>& users,
                                     ClientId client) {
    users_.SetConfigured(Users(users));
    backend_.PassWrites();
    const std::vector<Reply> refused = backend_.TakeRefused();
    ASSERT_EQ(refused.size(), 1u);
    EXPECT_EQ(refused[0].client, client);
    EXPECT_EQ(refused[0].status, UsersHaveChanged());
  };
  expect_refusal({ann, bob}, ClientId(2));
  expect_refusal({ann}, ClientId(4));
  EXPECT_EQ(backend_.admission().queued_writes(), 1u);
}

TEST_F(ClientBackendTest, RefusesQueuedWritesBeforeItsDrainEnds) {
  Load();
  const Write write{
      {Mutation{MutationKind::kPut, "k", std::string(100'000, 'v')}}};
  for (uint64_t i = 1; i <= 3; ++i)
    backend_.Execute(ClientId(1), RequestId(i), write, /*user=*/nullptr);
  request_gate_.BeginDrain(loop_->now() - 3 * kSecond);
  backend_.PassWrites();
  const std::vector<Reply> refused = backend_.TakeRefused();
  ASSERT_EQ(refused.size(), 2u);
  EXPECT_TRUE(absl::IsUnavailable(refused[0].status));
}

}  // namespace
}  // namespace distdb
