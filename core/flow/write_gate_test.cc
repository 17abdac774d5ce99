#include "core/flow/write_gate.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/types.h"
#include "core/client/command.h"
#include "core/event.h"

namespace distdb {
namespace {

constexpr Time kNow{1000 * kSecond};

Request GatedWrite(uint64_t id, size_t bytes = 1) {
  return {ClientId(1), RequestId(id),
          Write{{{MutationKind::kPut, "k", std::string(bytes, 'v')}}}};
}

std::vector<uint64_t> PassedIds(const std::vector<Request>& requests) {
  std::vector<uint64_t> ids;
  for (const Request& each : requests) ids.push_back(each.request.value());
  return ids;
}

// Three clients write, are answered, and at the time returned the first of them
// writes again.
Time FirstOfThreeWritesAgain(WriteGate& gate) {
  for (int i = 1; i <= 3; ++i) gate.Add(GatedWrite(i), kNow);
  EXPECT_EQ(gate.Open(kNow, /*under_way=*/false).size(), 3u);
  const Time then = kNow + 3 * kMillisecond;
  gate.Add(GatedWrite(4), then);
  EXPECT_TRUE(gate.Open(then, false).empty());
  return then;
}

TEST(WriteGateTest, AWriteThatIsAlonePassesAtOnce) {
  WriteGate gate;
  gate.Add(GatedWrite(1), kNow);
  EXPECT_EQ(PassedIds(gate.Open(kNow, /*under_way=*/false)),
            std::vector<uint64_t>{1});
  EXPECT_TRUE(gate.Open(kNow, false).empty()) << "once";
  EXPECT_EQ(gate.OpensAt(false), kNever);
}

TEST(WriteGateTest, OthersWaitForItAndPassTogether) {
  WriteGate gate;
  gate.Add(GatedWrite(1), kNow);
  EXPECT_TRUE(gate.Open(kNow, /*under_way=*/true).empty());
  gate.Add(GatedWrite(2), kNow + kMillisecond);
  EXPECT_TRUE(gate.Open(kNow + kMillisecond, true).empty());
  EXPECT_EQ(PassedIds(gate.Open(kNow + 2 * kMillisecond, false)),
            (std::vector<uint64_t>{1, 2}));
}

TEST(WriteGateTest, OneThatWaitedIsDueAsSoonAsTheOthersAreAnswered) {
  WriteGate gate;
  gate.Add(GatedWrite(1), kNow);
  EXPECT_EQ(gate.Open(kNow, /*under_way=*/false).size(), 1u);
  gate.Add(GatedWrite(2), kNow + 1);
  EXPECT_GT(gate.OpensAt(/*under_way=*/true), kNow + kMillisecond);
  EXPECT_LE(gate.OpensAt(false), kNow + 1);
}

TEST(WriteGateTest, TheyWaitNoLongerThanTheFirstMay) {
  WriteGate gate;
  gate.Add(GatedWrite(1), kNow);
  gate.Add(GatedWrite(2), kNow + kMillisecond);
  EXPECT_TRUE(gate.Open(kNow + kMillisecond, true).empty());
  const Time opens_at = kNow + WriteGate::kWaitMax;
  EXPECT_EQ(gate.OpensAt(true), opens_at);
  EXPECT_TRUE(gate.Open(opens_at - 1, true).empty());
  EXPECT_EQ(gate.Open(opens_at, true).size(), 2u);
  gate.Add(GatedWrite(3), kNow + kSecond);
  EXPECT_TRUE(gate.Open(kNow + kSecond, true).empty()) << "a new group";
}

TEST(WriteGateTest, TheFirstOfManyClientsWaitsForTheOthers) {
  WriteGate gate;
  const Time then = FirstOfThreeWritesAgain(gate);
  gate.Add(GatedWrite(5), then + 1);
  EXPECT_TRUE(gate.Open(then + 1, false).empty());
  gate.Add(GatedWrite(6), then + 2);
  EXPECT_EQ(gate.Open(then + 2, false).size(), 3u);
}

TEST(WriteGateTest, NobodyWaitsForClientsThatDoNotComeAgain) {
  WriteGate gate;
  const Time then = FirstOfThreeWritesAgain(gate);
  const Time opens_at = then + WriteGate::kLullMax;
  EXPECT_EQ(gate.OpensAt(false), opens_at);
  EXPECT_TRUE(gate.Open(opens_at - 1, false).empty());
  EXPECT_EQ(gate.Open(opens_at, false).size(), 1u);
  gate.Add(GatedWrite(5), kNow + kSecond);
  EXPECT_EQ(gate.Open(kNow + kSecond, false).size(), 1u) << "as many as before";
}

TEST(WriteGateTest, ManyBytesDoNotWait) {
  WriteGate gate;
  gate.Add(GatedWrite(1, WriteGate::kBytesMax - 100), kNow);
  EXPECT_TRUE(gate.Open(kNow, true).empty());
  gate.Add(GatedWrite(2, 100), kNow);
  EXPECT_LE(gate.OpensAt(true), kNow);
  EXPECT_EQ(gate.Open(kNow, true).size(), 2u);
}

}  // namespace
}  // namespace distdb
