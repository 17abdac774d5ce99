#include "sim/world/link_queues.h"

#include <cstdint>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/world/parts_test_util.h"

namespace distdb::sim {
namespace {

// The messages of p0 are named by their sequence numbers. A value takes 100 ms to leave.
class LinkQueuesTest : public ::testing::Test {
 protected:
  using Numbers = std::vector<uint64_t>;
  static constexpr NodeId kSender{0};
  static constexpr NodeId kPeer{1};
  static constexpr NodeId kOtherPeer{2};
  static constexpr uint32_t kValue = 10'000;

  static Plan SlowPlan() {
    Plan plan = CalmPlan(3);
    plan.overload = {.value_bytes = kValue,
                     .link_byte_time = 10 * kMicrosecond};
    return plan;
  }

  LinkQueuesTest() {
    Connect(kPeer);
    Connect(kOtherPeer);
  }
  void Connect(NodeId peer) {
    channels_.Dial(kSender, peer);
    channels_.Open(kSender, peer);
  }
  bool Add(uint64_t number, size_t bytes, NodeId to = kPeer) {
    Message message{.kind = bytes > 0 ? MessageKind::kSend : MessageKind::kEcho,
                    .instance = {Epoch(1), kSender, Seq(number)}};
    if (bytes > 0) message.payload = Payload(std::string(bytes, 'v'));
    return queues_.Add(kSender, to, messages_.Add(message));
  }
  Numbers Departures(Time until = kNever) {
    Numbers numbers;
    while (run_.state.agenda.NextTime() < until) {
      if (run_.Next().kind != Agenda::Kind::kUplink) continue;
      queues_.Serve(kSender, [&](NodeId, NodeId, MessageSlab::Slot slot) {
        return numbers.emplace_back(messages_[slot].instance.seq.value());
      });
    }
    return numbers;
  }
  void Arrive(uint64_t number) {
    queues_.NoteArrival({.transit = number, .from = kSender, .to = kPeer});
  }

  BareRun run_{SlowPlan()};
  Channels channels_{&run_.state};
  MessageSlab messages_;
  LinkQueues queues_{&run_.state, &channels_, &messages_};
};

TEST_F(LinkQueuesTest, TheLinksOfANodeShareItsUplink) {
  Add(1, kValue);
  Add(2, kValue, kOtherPeer);
  EXPECT_EQ(Departures(Time(190 * kMillisecond)), Numbers());
  EXPECT_EQ(Departures(Time(210 * kMillisecond)), (Numbers{1, 2}));
}

TEST_F(LinkQueuesTest, AVoteOvertakesAValueThatHasBegunToLeave) {
  Add(1, kValue);
  EXPECT_EQ(Departures(Time(50 * kMillisecond)), Numbers());
  Add(2, 0);
  EXPECT_EQ(Departures(), (Numbers{2, 1}));
}

TEST_F(LinkQueuesTest, AReceiverThatHandlesNothingStallsItsLink) {
  // The line holds a few bytes beside the buffer.
  for (const uint64_t number : {1, 2, 3}) Add(number, kValue + kValue / 10);
  EXPECT_EQ(Departures(), (Numbers{1, 2}));
  Arrive(1);
  EXPECT_EQ(Departures(), Numbers{3});
}

TEST_F(LinkQueuesTest, AValueIsQueuedAgainOnlyAfterItHasArrived) {
  EXPECT_TRUE(Add(1, kValue));
  EXPECT_EQ(Departures(), Numbers{1});
  EXPECT_TRUE(queues_.HasBulkInTransit(kSender, kPeer));
  EXPECT_FALSE(Add(1, kValue));
  Arrive(1);
  EXPECT_FALSE(queues_.HasBulkInTransit(kSender, kPeer));
  EXPECT_TRUE(Add(1, kValue));
}

TEST_F(LinkQueuesTest, ANewChannelBeginsWithAnEmptyQueue) {
  Add(1, kValue);
  Add(2, kValue);
  Connect(kPeer);
  Add(2, kValue);
  EXPECT_EQ(Departures(), Numbers{2});
}

}  // namespace
}  // namespace distdb::sim
