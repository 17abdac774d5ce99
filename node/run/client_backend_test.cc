#include "node/run/client_backend.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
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

TEST_F(ClientBackendTest, ARefusedWriteTakesTheLaterOnesOfItsConnectionAlong) {
  Load();
  const auto put = [this](uint64_t client, uint64_t request) {
    backend_.Execute(
        ClientId(client), RequestId(request),
        Write{{Mutation{MutationKind::kPut, absl::StrCat(client, "/", request),
                        std::string(100'000, 'v')}}},
        /*user=*/nullptr);
  };
  // The first is admitted at once, and the others queue.
  for (uint64_t request = 1; request <= 3; ++request) put(2, request);
  put(3, 4);
  backend_.Cancel(ClientId(2), RequestId(2));
  backend_.PassWrites();
  put(2, 4);
  std::vector<uint64_t> refused;
  for (const Reply& reply : backend_.TakeRefused()) {
    EXPECT_EQ(reply.client, ClientId(2));
    refused.push_back(reply.request.value());
    backend_.NoteAnswered(reply);
  }
  ASSERT_EQ(refused, (std::vector<uint64_t>{2, 3, 4}));
  while (backend_.replica().KeyCount() < 2) Turn();
  // The front end has seen the refusal, and decides when the connection may write again.
  put(2, 5);
  ASSERT_TRUE(backend_.TakeRefused().empty());
  while (backend_.replica().KeyCount() < 3) Turn();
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
