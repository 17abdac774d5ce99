// A node that is behind while clients write without a pause.

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/event.h"
#include "core/ordered/test_util.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;
using ::distdb::testing::UseOrdered;

constexpr int kFar = 3;

class BehindTest : public ::testing::Test {
 protected:
  explicit BehindTest(void (*adjust)(Config&) = nullptr)
      : cluster_(4, [adjust](Config& config) {
          UseOrdered(config);
          if (adjust != nullptr) adjust(config);
        }) {
    cluster_.Run(kSecond);
    cluster_.DropWhere([this](const InFlight& sent) {
      asks_ += sent.from == kFar && sent.message.kind == MessageKind::kAsk;
      if (sent.to != kFar) return false;
      const MessageKind kind = sent.message.kind;
      entries_ += kind == MessageKind::kOrder;
      pieces_ += kind == MessageKind::kPiece;
      const bool is_delayed = delays_only_entries_
                                  ? kind == MessageKind::kOrder
                                  : kind != MessageKind::kLooked;
      const Duration delay = is_delayed ? delay_ : 0;
      if (!is_cut_off_) late_.emplace(cluster_.now() + delay, sent);
      return true;
    });
  }

  void Wait(Duration time) {
    for (; time > 0; time -= kMillisecond) {
      cluster_.Run(kMillisecond);
      while (!late_.empty() && late_.begin()->first <= cluster_.now()) {
        cluster_.network().push_back(late_.extract(late_.begin()).mapped());
      }
    }
  }

  // Node 0 gets a write in each millisecond, for so long.
  void Write(Duration time) {
    for (; time > 0; time -= kMillisecond) {
      cluster_.Put(0, "key", absl::StrCat(++writes_));
      Wait(kMillisecond);
    }
  }

  Cluster cluster_;
  // Of what goes to the far node. Answers to its reads are not held up.
  Duration delay_ = 0;
  bool delays_only_entries_ = false;
  bool is_cut_off_ = false;
  std::multimap<Time, InFlight> late_;
  int writes_ = 0;
  int asks_ = 0;
  // Sent to the far node.
  int entries_ = 0;
  int pieces_ = 0;
};

TEST_F(BehindTest, ItServesReads) {
  delay_ = 5 * cluster_.config(kFar).resend_interval;
  Write(2 * delay_);
  const int before = writes_;
  cluster_.Step(kFar,
                Request{ClientId(2), RequestId(1), distdb::Get{.key = "key"}});
  Write(2 * delay_);
  ASSERT_EQ(cluster_.replies(kFar).size(), 1u);
  const Reply& reply = cluster_.replies(kFar)[0];
  ASSERT_TRUE(reply.status.ok()) << reply.status;
  ASSERT_EQ(reply.entries.size(), 1u);
  EXPECT_GE(std::stoi(reply.entries[0].value), before);
}

TEST_F(BehindTest, ItFollowsTheLeaderAgainAndAsksNoMore) {
  delay_ = 5 * kMillisecond;
  is_cut_off_ = true;
  Write(100 * kMillisecond);
  is_cut_off_ = false;
  Write(200 * kMillisecond);
  EXPECT_GT(std::exchange(asks_, 0), 0);
  Write(200 * kMillisecond);
  EXPECT_EQ(asks_, 0);
  EXPECT_GE(EngineAt(cluster_, kFar).applied() + 10,
            EngineAt(cluster_, 0).applied());
}

// More is written during each fetch than fits one answer.
class BehindUnderLoadTest : public BehindTest {
 protected:
  BehindUnderLoadTest()
      : BehindTest([](Config& config) { config.ordered.fetch_bytes = 1024; }) {}
};

TEST_F(BehindUnderLoadTest, ReceivesEachEntryOnceAfterItHasFetchedTheGap) {
  for (const int milliseconds : {2, 5, 20}) {
    SCOPED_TRACE(milliseconds);
    delay_ = milliseconds * kMillisecond;
    is_cut_off_ = true;
    Write(100 * kMillisecond);
    is_cut_off_ = false;
    Write(800 * kMillisecond);
    entries_ = 0;
    Write(300 * kMillisecond);
    EXPECT_EQ(entries_, 300);
    EXPECT_GE(EngineAt(cluster_, kFar).applied() + 30,
              EngineAt(cluster_, 0).applied());
  }
}

class BehindCheckpointsTest : public BehindTest {
 protected:
  BehindCheckpointsTest()
      : BehindTest(
            [](Config& config) { config.snapshot_log_bytes = 16 << 10; }) {}
};

TEST_F(BehindCheckpointsTest, AttestationsThatOvertakeEntriesStartNoTransfer) {
  Write(kMillisecond);
  delays_only_entries_ = true;
  delay_ = 40 * kMillisecond;
  for (int i = 0; i < 60; ++i) {
    cluster_.Put(kFar, "own", "value");
    Write(10 * kMillisecond);
  }
  Wait(kSecond);
  EXPECT_EQ(pieces_, 0);
  ASSERT_EQ(cluster_.replies(kFar).size(), 60u);
  for (const Reply& reply : cluster_.replies(kFar))
    EXPECT_TRUE(reply.status.ok()) << reply.status;
}

// Node 0 gets a question late, and answers it to the next process of the far node. Node 2 lies.
TEST_F(BehindTest, VotesThatOvertakeEntriesInTransitStartNoFetch) {
  cluster_.Step(kFar, Transit{.peer = NodeId(1), .from_peer = true});
  delay_ = 300 * kMillisecond;
  delays_only_entries_ = true;
  Write(2 * kSecond);
  Wait(kSecond);
  EXPECT_EQ(asks_, 0);
  EXPECT_EQ(cluster_.Get(kFar, "key"), absl::StrCat(writes_));
}

TEST_F(BehindTest, ItTakesNoAnswerThatAnEarlierProcessHasAskedFor) {
  const Request read{ClientId(2), RequestId(1), distdb::Get{.key = "key"}};
  uint64_t ticket = 0;
  cluster_.EditSent([&](InFlight& sent) {
    if (sent.message.kind != MessageKind::kLook) return;
    ticket = ReadNumbers<Look>(sent.message.digest).ticket;
  });
  const auto answer = [&](int node, uint64_t to) {
    cluster_.Step(kFar, Receive{NodeId(node), Tell(Looked{to, /*index=*/0},
                                                   cluster_.Id(node, 1))});
  };
  cluster_.Step(kFar, read);
  cluster_.Run(kMillisecond);
  const uint64_t earlier = ticket;
  cluster_.Crash(kFar);
  late_.clear();
  cluster_.Restart(kFar);
  Write(100 * kMillisecond);
  Wait(100 * kMillisecond);
  is_cut_off_ = true;
  cluster_.Step(kFar, read);
  cluster_.Run(kMillisecond);
  answer(0, earlier);
  answer(2, ticket);
  EXPECT_TRUE(cluster_.replies(kFar).empty());
  answer(0, ticket);
  EXPECT_EQ(cluster_.replies(kFar).size(), 1u);
}

}  // namespace
}  // namespace distdb::ordered
