#include "core/flow/observer_mail.h"

#include <cstdint>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/protocol/message.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr NodeId kVoter(1);
constexpr NodeId kObserver(2);
constexpr NodeId kOtherObserver(3);
constexpr Time kStart = Time(0) + kSecond;

Message Make(MessageKind kind, uint64_t seq = 0, NodeId origin = NodeId(0),
             size_t bytes = 1) {
  return {.kind = kind,
          .instance = {Epoch(1), origin, Seq(seq)},
          .digest = {},
          .payload = Payload(std::string(bytes, 'x'))};
}

class ObserverMailTest : public ::testing::Test {
 protected:
  ObserverMailTest() {
    mail_.SetObservers(NodeSet::Of(kObserver).With(kOtherObserver), kSecond);
  }

  void SendToAll(uint64_t seq, Time now, size_t bytes = 1) {
    mail_.Send(NodeSet::Of(kVoter).With(kObserver).With(kOtherObserver),
               Make(MessageKind::kAppend, seq, NodeId(0), bytes), now);
  }

  std::map<NodeId, std::vector<uint64_t>> got_;
  ObserverMail mail_{[this](NodeSet to, const Message& message) {
    for (const NodeId node : to) {
      got_[node].push_back(message.instance.seq.value());
    }
  }};
};

TEST_F(ObserverMailTest, VotersGetEachAtOnceAndObserversAllAfterAnInterval) {
  SendToAll(1, kStart);
  SendToAll(2, kStart + kMillisecond);
  EXPECT_THAT(got_[kVoter], ElementsAre(1, 2));
  EXPECT_THAT(got_[kObserver], IsEmpty());
  EXPECT_EQ(mail_.ReleasesAt(), kStart + ObserverMail::kIntervalMax);
  mail_.Release();
  EXPECT_THAT(got_[kObserver], ElementsAre(1, 2));
  EXPECT_EQ(mail_.ReleasesAt(), kNever);
}

TEST_F(ObserverMailTest, OnlyTheObserverThatAsksIsServedAtOnceForAWhile) {
  SendToAll(1, kStart);
  mail_.Hear(kObserver, Make(MessageKind::kRead), kStart);
  SendToAll(2, kStart + kMillisecond);
  SendToAll(3, kStart + ObserverMail::kIntervalMax);
  EXPECT_THAT(got_[kObserver], ElementsAre(1, 2));
  EXPECT_THAT(got_[kOtherObserver], IsEmpty());
}

TEST_F(ObserverMailTest, ItsAcknowledgementsAskForNothing) {
  SendToAll(1, kStart);
  for (const MessageKind kind :
       {MessageKind::kAppended, MessageKind::kHeard, MessageKind::kAccept}) {
    mail_.Hear(kObserver, Make(kind), kStart);
  }
  EXPECT_THAT(got_[kObserver], IsEmpty());
}

TEST_F(ObserverMailTest, VotesOnAWriteOfAnObserverReachItAtOnce) {
  mail_.Hear(kVoter, Make(MessageKind::kOrder, 1, kObserver), kStart);
  mail_.Hear(kVoter, Make(MessageKind::kOrder, 1, NodeId(1'000)), kStart);
  SendToAll(1, kStart);
  EXPECT_THAT(got_[kObserver], ElementsAre(1));
  EXPECT_THAT(got_[kOtherObserver], IsEmpty());
}

TEST_F(ObserverMailTest, ShortTimeOutsShortenTheInterval) {
  mail_.SetObservers(NodeSet::Of(kObserver), 4 * kMillisecond);
  SendToAll(1, kStart);
  EXPECT_EQ(mail_.ReleasesAt(), kStart + 2 * kMillisecond);
}

TEST_F(ObserverMailTest, ANewLinkGetsNothingThatWasHeldBeforeIt) {
  SendToAll(1, kStart);
  mail_.Forget(kObserver);
  SendToAll(2, kStart);
  mail_.Release();
  EXPECT_THAT(got_[kObserver], ElementsAre(2));
  EXPECT_THAT(got_[kOtherObserver], ElementsAre(1, 2));
}

TEST_F(ObserverMailTest, ALargeBundleDoesNotWait) {
  SendToAll(1, kStart);
  SendToAll(2, kStart, ObserverMail::kBytesMax);
  EXPECT_THAT(got_[kObserver], ElementsAre(1, 2));
}

TEST_F(ObserverMailTest, EachNodeGetsEachMessageOnceAndInOrder) {
  std::mt19937 random(1);
  std::vector<uint64_t> sent;
  Time now = kStart;
  for (int step = 0; step < 10'000; ++step) {
    now = now + static_cast<Duration>(random() % 8) * kMillisecond;
    const NodeId observer = random() % 2 == 0 ? kObserver : kOtherObserver;
    const auto what = random() % 32;
    if (what < 3) mail_.Hear(observer, Make(MessageKind::kLook), now);
    if (what == 3) mail_.SetObservers(NodeSet::Of(observer), kSecond);
    sent.push_back(sent.size() + 1);
    SendToAll(sent.back(), now, 1 + random() % 4'000);
    if (now >= mail_.ReleasesAt()) mail_.Release();
  }
  mail_.Release();
  EXPECT_EQ(got_[kVoter], sent);
  EXPECT_EQ(got_[kObserver], sent);
  EXPECT_EQ(got_[kOtherObserver], sent);
}

}  // namespace
}  // namespace distdb
