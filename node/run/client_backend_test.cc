#include "node/run/client_backend.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/apply/authorize.h"
#include "core/service/steps.h"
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
  EXPECT_EQ(backend_.KeyCount(), 1u);
}

TEST_F(ClientBackendTest,
       AQueuedWriteThatNobodyElseChecksDoesNotOutliveARevocation) {
  Load();
  // The first is admitted at once. The others are of a Redis client that has left, and of etcd's.
  for (const uint64_t client :
       {uint64_t{1}, uint64_t{2}, service::Steps::kFirstClient}) {
    backend_.Submit({ClientId(client), RequestId(1),
                     Write{{Mutation{MutationKind::kPut, std::to_string(client),
                                     std::string(100'000, 'v')}}}});
  }
  backend_.PassWrites();
  const Time long_after = loop_->now() + 300 * kMillisecond;
  while (loop_->now() < long_after) loop_->RunOnce(kMillisecond);
  users_.SetConfigured(Users(std::vector<User>{{.name = "ann"}}));
  while (backend_.admission().queued_writes() > 0) {
    Turn();
    for (const Reply& refusal : backend_.TakeRefused()) {
      EXPECT_EQ(refusal.status, UsersHaveChanged());
      backend_.NoteAnswered(refusal);
    }
  }
  EXPECT_EQ(stats_.writes_dropped, 2u);
  EXPECT_EQ(backend_.KeyCount(), 1u);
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
