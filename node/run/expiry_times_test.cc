#include "node/run/expiry_times.h"

#include <cstdint>
#include <limits>
#include <utility>
#include <variant>

#include "core/client/transaction.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

constexpr int64_t kHour = 3'600'000;

Expiry Converted(int64_t ahead, Expiry expiry) {
  Command command = Transaction{
      {}, {Operation{.kind = OperationKind::kSet, .expiry = expiry}}};
  ToLogTime(ahead, command);
  return std::get<Transaction>(command).operations[0].expiry;
}

TEST(ExpiryTimesTest, AMomentComesBackAsItWasSaid) {
  for (const int64_t ahead : {kHour, -kHour, int64_t{0}}) {
    const Expiry held = Converted(ahead, {Expiry::Kind::kAt, 2 * kHour});
    EXPECT_EQ(held.milliseconds, 2 * kHour + ahead);
    Reply reply;
    reply.expires_at_ms = held.milliseconds;
    reply.results = {Result{.expires_at_ms = held.milliseconds}, Result()};
    ToWallTime(ahead, reply);
    EXPECT_EQ(reply.expires_at_ms, 2 * kHour);
    EXPECT_EQ(reply.results[0].expires_at_ms, 2 * kHour);
    EXPECT_EQ(reply.results[1].expires_at_ms, -1);
  }
}

TEST(ExpiryTimesTest, HowLongAKeyLivesIsNoMoment) {
  const Expiry lives{Expiry::Kind::kIn, 10};
  EXPECT_EQ(Converted(kHour, lives), lives);
}

TEST(ExpiryTimesTest, TheFarthestMomentsStayFar) {
  constexpr int64_t kFarthest = std::numeric_limits<int64_t>::max();
  EXPECT_GT(Converted(kHour, {Expiry::Kind::kAt, kFarthest}).milliseconds,
            kFarthest / 4);
  EXPECT_EQ(Converted(-kHour, {Expiry::Kind::kAt, -kFarthest}).milliseconds,
            -kFarthest);
}

}  // namespace
}  // namespace distdb
