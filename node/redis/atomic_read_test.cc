#include "node/redis/atomic_read.h"

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/redis/server_test_util.h"

namespace distdb {
namespace {

class AtomicReadTest : public RespServerTest {
 protected:
  static constexpr size_t kManyKeys = size_t{3} * kSliceKeys;

  void SetUp() override {
    RespServerTest::SetUp();
    backend_.transacts = true;
    for (size_t i = 0; i < kManyKeys; ++i) backend_.map[absl::StrCat(i)] = "v";
    StartServer();
    client_ = Connect();
  }

  static std::vector<std::string> WithKeys(std::string name, size_t count) {
    std::vector<std::string> words = {std::move(name)};
    for (size_t i = 0; i < count; ++i) words.push_back(absl::StrCat(i));
    return words;
  }
  void SendUntilPaused(const std::vector<std::string>& words) {
    Send(client_, Array(words));
    ASSERT_TRUE(RunUntil([&] { return backend_.is_paused; }));
  }

  Connection client_;
};

TEST_F(AtomicReadTest, EachCommandPassesOneBarrier) {
  for (const std::vector<std::string>& words :
       {WithKeys("MGET", 2), WithKeys("MGET", kManyKeys),
        WithKeys("EXISTS", kManyKeys), WithKeys("TOUCH", kManyKeys),
        WithKeys("WATCH", kManyKeys + 1), WithKeys("RANDOMKEY", 0),
        WithKeys("DBSIZE", 0), std::vector<std::string>{"KEYS", "*"}}) {
    backend_.barriers = 0;
    EXPECT_NE(Call(client_, words).front(), '-') << words[0];
    EXPECT_EQ(backend_.barriers, 1u) << words[0];
  }
}

TEST_F(AtomicReadTest, ATransactionPassesOneBarrierUnlessItsReadsAreStale) {
  Send(client_, "MULTI\r\nGET 1\r\nDBSIZE\r\nMGET 2 3\r\nEXEC\r\n");
  for (int i = 0; i < 4; ++i) Read(client_);
  EXPECT_EQ(Read(client_), absl::StrCat("['v', :", kManyKeys, ", ['v', 'v']]"));
  EXPECT_EQ(backend_.barriers, 1u);
  Send(client_, "MULTI\r\nDISTDB.GET 1 STALE\r\nEXEC\r\n");
  for (int i = 0; i < 2; ++i) Read(client_);
  EXPECT_EQ(Read(client_), "['v']");
  EXPECT_EQ(backend_.barriers, 1u);
}

TEST_F(AtomicReadTest, ApplyingPausesForAllSlicesButNotForASingleOne) {
  Call(client_, WithKeys("MGET", kSliceKeys));
  EXPECT_EQ(backend_.reads_while_paused, 0u);
  EXPECT_EQ(Call(client_, WithKeys("EXISTS", kManyKeys)),
            absl::StrCat(":", kManyKeys));
  EXPECT_EQ(backend_.reads_while_paused, 3u);
  EXPECT_EQ(backend_.pending_max, 1u);
  Call(client_, {"KEYS", "*"});
  EXPECT_EQ(backend_.reads_while_paused, 6u);
  EXPECT_TRUE(RunUntil([&] { return !backend_.is_paused; }));
}

TEST_F(AtomicReadTest, ApplyingResumesBetweenTheReadsOfSeveralClients) {
  Connection other = Connect();
  Send(other, "KEYS 1\r\n");
  EXPECT_EQ(Call(client_, {"KEYS", "2"}), "['2']");
  EXPECT_EQ(Read(other), "['1']");
  EXPECT_EQ(backend_.pauses, 2u);
}

TEST_F(AtomicReadTest, AReadFailsIfAStateTransferReplacesTheStore) {
  SendUntilPaused({"KEYS", "*"});
  ++backend_.state_transfers;
  EXPECT_THAT(Read(client_), testing::StartsWith("-TRYAGAIN a state transfer"));
  EXPECT_TRUE(RunUntil([&] { return !backend_.is_paused; }));
}

TEST_F(AtomicReadTest, APauseEndsWithItsConnection) {
  SendUntilPaused({"KEYS", "*"});
  server_->SetUsers(Users({User{.name = "ann"}}));
  answers_ = false;
  ReadToTheEnd(client_);
  Settle();
  EXPECT_FALSE(backend_.is_paused);
}

TEST_F(AtomicReadTest, APauseEndsAtTheRequestTimeout) {
  backend_.request_timeout = kMillisecond;
  SendUntilPaused({"KEYS", "*"});
  answers_ = false;
  ASSERT_TRUE(RunUntil([&] { return !backend_.is_paused; }));
  answers_ = true;
  EXPECT_THAT(Read(client_), testing::StartsWith("-TIMEOUT this read made"));
}

}  // namespace
}  // namespace distdb
