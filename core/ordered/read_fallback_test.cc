#include "core/ordered/read_fallback.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/ordered/liar.h"
#include "core/ordered/test_util.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::UseOrdered;

// Node 1 leads. It gives node 0 entries that nobody else gets, and answers no read round.
class ReadFallbackTest : public ::testing::Test {
 protected:
  ReadFallbackTest() {
    cluster_.Run(kSecond);
    cluster_.Put(2, "k", "old");
    cluster_.Run(kSecond);
    Drop([](const testing::InFlight&) { return false; });
    Liar liar(cluster_, 1);
    Place head = LastPlaceAt(cluster_, 0);
    for (int i = 1; i <= 100; ++i) {
      const auto [entry, next] = liar.Write(head, 0, i, "x", "x");
      head = next;
      liar.Order(0, 1, entry, head.index);
    }
    liar.Seal(0, 1, head);
    cluster_.Run(kSecond);
  }

  void Drop(bool (*also)(const testing::InFlight&)) {
    cluster_.DropWhere([also](const testing::InFlight& sent) {
      return (sent.from == 1 && sent.message.kind == MessageKind::kLooked) ||
             also(sent);
    });
  }

  std::string Read(int node, Duration time) {
    cluster_.Step(node,
                  Request{ClientId(2), ++request_, distdb::Get{.key = "k"}});
    cluster_.Run(time);
    for (const Reply& reply : cluster_.replies(node)) {
      if (reply.request == request_ && reply.status.ok())
        return reply.entries.at(0).value;
    }
    return "no answer";
  }

  testing::Cluster cluster_{4, UseOrdered};
  RequestId request_{1'000'000};
};

TEST_F(ReadFallbackTest, ALeaderCannotBlockReadsAtAnyNode) {
  for (const int node : {0, 2, 3}) {
    const std::string value = absl::StrCat("for ", node);
    cluster_.Put(2, "k", value);
    cluster_.Run(kSecond);
    EXPECT_EQ(Read(node, 2 * kSecond), value);
  }
}

TEST_F(ReadFallbackTest, OnlyTheFirstReadWaits) {
  EXPECT_EQ(Read(2, 10 * kMillisecond), "no answer");
  cluster_.Run(kSecond);
  EXPECT_EQ(Read(2, 10 * kMillisecond), "old");
}

TEST_F(ReadFallbackTest, ANoOpServesNoReadThatBeganAfterIt) {
  // Node 3 does not learn that its no-op is committed.
  Drop([](const testing::InFlight& sent) {
    return sent.to == 3 && sent.message.kind == MessageKind::kAccept;
  });
  EXPECT_EQ(Read(3, 300 * kMillisecond), "no answer");
  const size_t replies = cluster_.replies(3).size();
  // It learns that only after a second read has begun, and gets no second no-op ordered.
  Drop([](const testing::InFlight& sent) {
    return sent.message.kind == MessageKind::kPropose;
  });
  EXPECT_EQ(Read(3, 300 * kMillisecond), "no answer");
  EXPECT_EQ(cluster_.replies(3).size(), replies + 1)
      << "the first read is served";
}

TEST(BusyNodeTest, WritesThatFillTheWindowDoNotStarveARead) {
  testing::Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.window = 1;
  });
  cluster.Run(kSecond);
  bool is_leader_reachable = false;
  // Only the first two writes ever reach the leader. The second one takes the free place.
  cluster.DropWhere([&](const testing::InFlight& sent) {
    const Message& message = sent.message;
    return message.kind == MessageKind::kLooked ||
           (message.kind == MessageKind::kPropose &&
            (!is_leader_reachable || message.instance.seq > Seq(2)));
  });
  cluster.Put(2, "k", "first");
  const RequestId read(1'000'000);
  cluster.Step(2, Request{ClientId(2), read, distdb::Get{.key = "k"}});
  cluster.Run(300 * kMillisecond);
  cluster.Put(2, "k", "second");
  is_leader_reachable = true;
  cluster.Run(2 * kSecond);
  EXPECT_TRUE(std::ranges::any_of(cluster.replies(2), [&](const Reply& reply) {
    return reply.request == read && reply.status.ok();
  }));
}

}  // namespace
}  // namespace distdb::ordered
