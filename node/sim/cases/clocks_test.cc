// The wall clock of one node of a cluster is an hour ahead for a while. Nobody who uses
// the cluster can tell, but its operator is told.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <ctime>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "node/config/config.pb.h"
#include "node/sim/cases/machines.h"
#include "node/testing/line_client.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

class ClocksTest : public ::testing::TestWithParam<ReplicationMode> {
 protected:
  ClocksTest() : cluster_(/*nodes=*/4, /*settings=*/"", GetParam()) {}

  void SetClockAhead(int id, Duration ahead) {
    MachineOf(cluster_.ConfigFlag(id)).wall_offset = ahead;
  }

  // The first line of the answer; of one that has a size first, the second.
  std::string Ask(int id, const std::string& command) {
    LineClient client(cluster_->endpoint(id));
    client.Say(command + "\r\n");
    std::string line = client.Hear();
    while (line[0] == '$' || line[0] == '*') {
      if (line == "$-1\r\n") break;
      line = client.Hear();
    }
    return line.substr(0, line.find('\r'));
  }
  int64_t Number(int id, const std::string& command) {
    const std::string answer = Ask(id, command);
    int64_t number = 0;
    EXPECT_TRUE(
        absl::SimpleAtoi(answer.substr(answer[0] == ':' ? 1 : 0), &number))
        << answer;
    return number;
  }

  void ExpectRight(int id) {
    const int64_t now = std::time(nullptr);
    EXPECT_NEAR(Number(id, "TIME"), now, 2);
    EXPECT_EQ(Ask(id, absl::StrCat("SET moment v EXAT ", now + 1'800)), "+OK");
    EXPECT_EQ(Number(id, "EXPIRETIME moment"), now + 1'800);
    EXPECT_EQ(Ask(id, "SET lock v EX 1800"), "+OK");
    EXPECT_NEAR(Number(id, "TTL lock"), 1'800, 3);
  }

  TempDir dir_;
  TestCluster cluster_;
};

INSTANTIATE_TEST_SUITE_P(Modes, ClocksTest,
                         ::testing::Values(BRACHA, RAFT, ORDERED),
                         [](const auto& mode) {
                           return ReplicationMode_Name(mode.param);
                         });

TEST_P(ClocksTest, OneThatIsAnHourAheadChangesNothing) {
  int wrong = 4;
  if (GetParam() == RAFT) {
    EXPECT_TRUE(Eventually([&] {
      wrong = static_cast<int>(cluster_.Counter(1, "leader"));
      return wrong > 0;
    }));
  }
  const int other = wrong % 4 + 1;
  // Not all may know yet that keys can expire.
  EXPECT_TRUE(
      Eventually([&] { return Ask(wrong, "SET before v EX 1800") == "+OK"; }));
  SetClockAhead(wrong, 3'600 * kSecond);
  const std::string said =
      absl::StrCat("the clock of node ", wrong, " is 3600.0 s ahead");
  for (const int id : {wrong, other}) {
    EXPECT_TRUE(Eventually([&] {
      return absl::StrContains(cluster_.Told(id), said);
    })) << id;
    EXPECT_THAT(Ask(id, "DISTDB.STATUS"), HasSubstr(said));
    ExpectRight(id);
    EXPECT_NEAR(Number(id, "TTL before"), 1'800, 60);
  }
  SetClockAhead(wrong, 0);
  for (const int id : {wrong, other}) ExpectRight(id);
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(
        cluster_.Told(other),
        absl::StrCat("the clock of node ", wrong, " is correct again"));
  }));
  EXPECT_EQ(cluster_.Counter(wrong, "keys_corrected"), 0);
}

TEST_P(ClocksTest, WithoutAMajorityThatAgreesNoTtlIsGranted) {
  ASSERT_TRUE(Eventually([&] { return Ask(1, "SET short v EX 20") == "+OK"; }));
  for (const int id : {3, 4}) SetClockAhead(id, -3'600 * kSecond);
  for (int id = 1; id <= 4; ++id)
    ASSERT_TRUE(Eventually([&] {
      return cluster_.Counter(id, "time_unknown") == 1;
    })) << id;
  EXPECT_THAT(Ask(1, "DISTDB.STATUS"), HasSubstr("does not know the time"));
  std::vector<std::string> refused = {"SET lock v EX 60",
                                      "SET lock v EXAT 9000000000"};
  if (GetParam() != BRACHA) {
    refused.insert(
        refused.end(),
        {"EXPIRE short 60",
         "EVAL \"return redis.call('set', 'lock', 'v', 'ex', 60)\" 0"});
  }
  for (const std::string& command : refused) {
    EXPECT_THAT(Ask(1, command),
                HasSubstr("the clock of node 3 is 3600 s behind"))
        << command;
  }
  EXPECT_EQ(Ask(1, "SET plain v"), "+OK");
  EXPECT_EQ(Ask(1, "EXISTS lock"), ":0");
  // That nothing expires shows only over time, which is virtual here.
  std::this_thread::sleep_for(std::chrono::seconds(90));
  EXPECT_EQ(Ask(1, "EXISTS short"), ":1");
  SetClockAhead(3, 0);
  EXPECT_TRUE(Eventually([&] { return Ask(4, "SET lock v EX 60") == "+OK"; }));
  EXPECT_NEAR(Number(4, "TTL lock"), 60, 1);
  EXPECT_TRUE(Eventually([&] { return Ask(1, "EXISTS short") == ":0"; }));
}

// The time of a log never goes back: so it stays ahead once it has been so.
TEST_P(ClocksTest, ALogThatIsAheadChangesNothingEither) {
  if (GetParam() != RAFT) GTEST_SKIP() << "it has no log";
  constexpr char kAhead[] = "expiries_ahead_ms";
  for (int id = 1; id <= 4; ++id) SetClockAhead(id, 3'600 * kSecond);
  const int64_t hour_later = std::time(nullptr) + 3'600;
  EXPECT_TRUE(Eventually([&] {
    return Ask(1, "SET k v EX 9000") == "+OK" &&
           Number(1, "EXPIRETIME k") >= hour_later + 9'000;
  }));
  for (int id = 1; id <= 4; ++id) SetClockAhead(id, 0);
  for (const int id : {1, 2}) {
    EXPECT_TRUE(
        Eventually([&] { return cluster_.Counter(id, kAhead) > 3'590'000; }));
    ExpectRight(id);
  }
  const std::string file = absl::StrCat(dir_.path(), "/backup");
  const std::string address =
      absl::StrCat("--addr=", ToString(cluster_->endpoint(1)));
  ASSERT_EQ(RunDistdb({"backup", file, address}).exit.code, 0);
  const int64_t end = Number(1, "EXPIRETIME moment");
  ASSERT_EQ(RunDistdb({"restore", file, address, "--force"}).exit.code, 0);
  EXPECT_EQ(Number(2, "EXPIRETIME moment"), end);
}

}  // namespace
}  // namespace distdb
