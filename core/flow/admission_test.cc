#include "core/flow/admission.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/client/answer.h"

namespace distdb::flow {
namespace {

constexpr int kNodes = 4;
constexpr size_t kQueueBytes = 32 << 20;
constexpr Duration kTarget = 100 * kMillisecond;
constexpr Duration kTimeout = 5 * kSecond;

struct Client {
  int node = 0;
  size_t bytes = 10'000;
  int per_second = 0;
  Sender sender = {.connection = 1, .has_deadline = true};
  // If set, each write has its own connection, and is cancelled after so long.
  Duration patience = 0;

  struct Tally {
    int served = 0;
    int refused = 0;
    int late = 0;
    Duration longest = 0;
  } tally;
  RequestId last_admitted;
};

// The cluster is one FIFO queue of limited speed, followed by a fixed delay.
class AdmissionTest : public ::testing::Test {
 protected:
  AdmissionTest() {
    for (uint32_t node = 0; node < kNodes; ++node)
      nodes_.emplace_back(Config{.self = NodeId(node),
                                 .mode = Mode::kOrdered,
                                 .request_timeout = kTimeout},
                          kQueueBytes);
  }

  WriteId Send(size_t number, Duration timeout = kTimeout) {
    const Client& client = clients_[number];
    const WriteId id{ClientId(number), RequestId(++requests_)};
    const Write write{{{.kind = MutationKind::kPut,
                        .value = std::string(client.bytes, 'v')}}};
    Sender sender = client.sender;
    if (client.patience > 0) {
      sender.connection = requests_ + 1'000;
      departures_.emplace(now_ + client.patience, id);
    }
    nodes_[client.node].Add({id.first, id.second, write, Time(), timeout},
                            sender, now_);
    return id;
  }

  // The tallies are of this time alone.
  void Run(Duration time) {
    for (Client& client : clients_) client.tally = {};
    longest_in_flight_ = 0;
    for (int64_t ms = 0; ms < time / kMillisecond; ++ms) {
      now_ = now_ + kMillisecond;
      for (; !flying_.empty() && flying_.begin()->first <= now_;
           flying_.erase(flying_.begin()))
        Commit(flying_.begin()->second);
      for (; !departures_.empty() && departures_.begin()->first <= now_;
           departures_.erase(departures_.begin())) {
        const WriteId id = departures_.begin()->second;
        nodes_[clients_[id.first.value()].node].Cancel(id);
      }
      for (size_t i = 0; i < clients_.size(); ++i) {
        const int rate = clients_[i].per_second;
        for (int64_t n = ms * rate / 1000; n < (ms + 1) * rate / 1000; ++n)
          Send(i);
      }
      for (int node = 0; node < kNodes; ++node)
        Poll(nodes_[node], DelayAt(node));
    }
  }

  Duration DelayAt(int node) const {
    return delay_ + (node == 0 ? detour_ : 0);
  }

  void Poll(Admission& node, Duration delay) {
    const LatencyRange baseline = range_.value_or(LatencyRange{delay, delay});
    for (Request& write :
         node.TakeAdmitted(now_, {!flying_.empty(), kNodes, baseline})) {
      Client& client = clients_[write.client.value()];
      if (client.patience == 0) {
        EXPECT_LT(std::exchange(client.last_admitted, write.request),
                  write.request);
      }
      free_at_ = std::max(free_at_, now_) +
                 static_cast<Duration>(client.bytes) * time_per_byte_;
      const Time done = free_at_ + delay;
      client.tally.late += done > now_ + write.timeout ? 1 : 0;
      longest_in_flight_ = std::max(longest_in_flight_, done - now_);
      flying_.emplace(done, std::move(write));
    }
    for (const Reply& reply : node.TakeRefused()) {
      EXPECT_TRUE(absl::IsResourceExhausted(reply.status));
      ++clients_[reply.client.value()].tally.refused;
    }
    EXPECT_GT(node.NextDeadline(), now_);
  }

  void Commit(const Request& write) {
    Client& client = clients_[write.client.value()];
    const NodeId origin(client.node);
    const Delivery delivery{.instance = {Epoch(1), origin},
                            .payload = Payload(std::string(client.bytes, 'v'))};
    for (Admission& node : nodes_) node.NoteApplied(delivery);
    Reply reply = Answer(write.client, write.request, absl::OkStatus());
    reply.token = {origin, Seq(1)};
    nodes_[client.node].NoteAnswered(reply, now_);
    if (client.patience == 0 || now_ < write.came + client.patience)
      ++client.tally.served;
    client.tally.longest = std::max(client.tally.longest, now_ - write.came);
  }

  void OfferAtEachNode(int per_second) {
    clients_.resize(kNodes);
    for (int node = 0; node < kNodes; ++node) {
      clients_[node].node = node;
      clients_[node].per_second = per_second;
    }
  }
  int Sum(int Client::Tally::*count) const {
    int sum = 0;
    for (const Client& client : clients_) sum += client.tally.*count;
    return sum;
  }

  Duration time_per_byte_ = 500;  // 200 writes of the default size in a second.
  Duration delay_ = 2 * kMillisecond;
  Duration detour_ = 0;                // Of the first node's writes.
  std::optional<LatencyRange> range_;  // By default, exactly the delay.
  std::deque<Admission> nodes_;
  std::vector<Client> clients_;
  std::multimap<Time, Request> flying_;
  std::multimap<Time, WriteId> departures_;
  Time now_{kSecond};
  Time free_at_;
  Duration longest_in_flight_ = 0;
  uint64_t requests_ = 0;
};

TEST_F(AdmissionTest, ABurstIsServedAtTheCapacityWithAShortQueueInTheCluster) {
  for (const int multiple : {2, 10}) {
    OfferAtEachNode(50 * multiple);
    Run(60 * kSecond);
    EXPECT_GT(Sum(&Client::Tally::served), 60 * 190);
    // Only writes that miss their deadline show a node that the overload lasts.
    EXPECT_LT(Sum(&Client::Tally::late), 60 * 2);
    EXPECT_LT(longest_in_flight_, 2 * kTarget);
    for (const Client& client : clients_)
      EXPECT_GT(client.tally.served, 60 * 25);
    EXPECT_TRUE(nodes_[0].IsOverloaded(now_));

    OfferAtEachNode(25);
    Run(4 * kSecond);
    Run(6 * kSecond);
    EXPECT_EQ(Sum(&Client::Tally::refused), 0);
    EXPECT_LT(clients_[0].tally.longest, kTarget);
    EXPECT_FALSE(nodes_[0].IsOverloaded(now_));
  }
}

TEST_F(AdmissionTest, TheQueueIsShortSoonAfterAnOverload) {
  for (const int multiple : {2, 10}) {
    Run(30 * kSecond);
    OfferAtEachNode(50 * multiple);
    Run(20 * kSecond);
    OfferAtEachNode(25);
    Run(3 * kSecond);
    Run(kSecond);
    for (const Client& client : clients_)
      EXPECT_LT(client.tally.longest, kSecond) << multiple;
  }
}

TEST_F(AdmissionTest, ABurstAtAnIdleDistantClusterWaitsForNoRound) {
  delay_ = 200 * kMillisecond;
  clients_ = {{}};
  for (const int earlier_rate : {0, 1, 2'000}) {
    clients_[0].per_second = earlier_rate;
    Run(5 * kSecond);
    clients_[0].per_second = 0;
    Run(10 * kSecond);
    for (int i = 0; i < 20; ++i) Send(0);
    EXPECT_EQ(nodes_[0].queued_writes(), 0u) << earlier_rate;
  }
}

TEST_F(AdmissionTest, ABurstAtAllIdleNearNodesTogetherFillsOneTarget) {
  time_per_byte_ = 2'000;  // The slowest cluster that the window assumes.
  for (const size_t bytes : {100, 1'000, 4'000}) {
    OfferAtEachNode(0);
    for (Client& client : clients_) client.bytes = bytes;
    Run(10 * kSecond);
    for (size_t i = 0; i < 200'000 / bytes; ++i) Send(i % kNodes);
    Run(kMillisecond);
    EXPECT_LT(longest_in_flight_, kTarget * 5 / 4) << bytes;
  }
}

TEST_F(AdmissionTest, ABaselineNearTheTimeoutLeavesTimeForTheBytes) {
  time_per_byte_ = 100;
  clients_ = {{.per_second = 20}};
  for (const int baseline_ms : {2'800, 3'000, 3'200}) {
    range_ = {baseline_ms * kMillisecond, baseline_ms * kMillisecond};
    delay_ = range_->least + 600 * kMillisecond;
    Run(30 * kSecond);
    Run(30 * kSecond);
    EXPECT_EQ(clients_[0].tally.refused, 0) << baseline_ms;
  }
}

TEST_F(AdmissionTest, AWindowThatStillGrowsRefusesNothing) {
  time_per_byte_ = 10;
  delay_ = 500 * kMillisecond;
  Run(kSecond);
  clients_ = {{.per_second = 1'000}};
  Run(10 * kSecond);
  EXPECT_EQ(clients_[0].tally.refused, 0);
}

// The links speed up as in TCP's slow start, so rounds are late although the rate still rises.
TEST_F(AdmissionTest, ASuddenLoadIsServedWhileTheLinksSpeedUp) {
  delay_ = 600 * kMillisecond;
  for (const int per_second : {200, 300, 400}) {
    for (const int percent : {60, 70, 80}) {
      clients_ = {{}};
      Run(30 * kSecond);
      clients_[0].per_second = per_second;
      int refused = 0;
      for (time_per_byte_ = 1'500; time_per_byte_ > 10;
           time_per_byte_ = time_per_byte_ * percent / 100) {
        Run(kSecond / 2);
        refused += clients_[0].tally.refused;
      }
      Run(5 * kSecond);
      EXPECT_EQ(refused + clients_[0].tally.refused, 0)
          << per_second << " " << percent;
    }
  }
}

// However steady a low rate has been, it may be TCP's and not the links'.
TEST_F(AdmissionTest, ASlowPhaseThatEndsBeforeTheDeadlinesRefusesNothing) {
  for (const int delay_ms : {2, 100, 300}) {
    for (const int slow_ms : {1'200, 1'800, 2'400}) {
      delay_ = delay_ms * kMillisecond;
      clients_ = {{}};
      Run(30 * kSecond);
      clients_[0].per_second = 200;
      time_per_byte_ = 2'000;
      Run(slow_ms * kMillisecond);
      const int refused = clients_[0].tally.refused;
      time_per_byte_ = 10;
      Run(10 * kSecond);
      EXPECT_EQ(refused + clients_[0].tally.refused, 0)
          << delay_ms << " " << slow_ms;
    }
  }
}

// Each client waits for its response, and then writes again. 985 of them wait for over 4.9 s.
TEST_F(AdmissionTest, NoMissedDeadlineMakesAClosedLoopFailForGood) {
  clients_ = {{}};
  size_t writers = 0;
  const auto refused_in = [&](Duration time) {
    int refused = 0;
    for (; time > 0; time -= kMillisecond) {
      while (nodes_[0].queued_writes() + flying_.size() < writers) Send(0);
      Run(kMillisecond);
      refused += clients_[0].tally.refused;
    }
    return refused;
  };
  writers = 600;
  EXPECT_EQ(refused_in(20 * kSecond), 0);
  for (const Duration timeout : {kTimeout / 25, kTimeout / 2}) {
    Send(0, timeout);
    EXPECT_EQ(refused_in(20 * kSecond), 1) << timeout;
  }
  for (const size_t count : {600, 900, 985}) {
    writers = count;
    refused_in(2 * kTimeout);
    free_at_ = now_ + 3 * kSecond;
    EXPECT_GT(refused_in(9 * kTimeout), 0) << count;
    EXPECT_EQ(refused_in(4 * kTimeout), 0) << count;
  }
}

TEST_F(AdmissionTest, WithoutOverloadAWriteWaitsUntilOnlyTheBaselineIsLeft) {
  delay_ = 600 * kMillisecond;
  time_per_byte_ = 10;
  clients_ = {{.bytes = 700'000}};
  for (const int stall_ms : {3'000, 3'700, 3'900}) {
    Run(60 * kSecond);
    free_at_ = now_ + stall_ms * kMillisecond;
    Send(0);
    Send(0);
    Run(kTimeout);
    EXPECT_EQ(clients_[0].tally.served, stall_ms < 3'800 ? 2 : 1) << stall_ms;
  }
}

TEST_F(AdmissionTest, AfterATimeoutNoWriteIsAdmittedWithOnlyTheBaselineLeft) {
  clients_ = {{.bytes = 700'000}};
  Admission& node = nodes_[0];
  const auto admitted_after = [&](Duration wait) {
    now_ = now_ + wait;
    return node.TakeAdmitted(now_, {.has_writes = false}).size();
  };
  for (const int percent : {50, 70, 90}) {
    admitted_after(100 * kTimeout);
    const WriteId lost = Send(0);
    ASSERT_EQ(admitted_after(0), 1u);
    now_ = now_ + kTimeout - kTimeout / 100 * percent;
    Send(0);
    ASSERT_EQ(admitted_after(kTimeout / 100 * percent), 0u);
    node.NoteAnswered(
        Answer(lost.first, lost.second, absl::DeadlineExceededError("")), now_);
    EXPECT_EQ(admitted_after(0), 0u) << percent;
    EXPECT_EQ(node.TakeRefused().size(), 1u);
  }
}

TEST_F(AdmissionTest, WritesWaitForDiskSpaceButUrgentOnesDoNot) {
  Admission& node = nodes_[0];
  clients_ = {{.bytes = 10, .sender = {.connection = 1, .space_cost = 100}},
              {.bytes = 10, .sender = {.is_urgent = true, .space_cost = 100}}};
  const auto admitted = [&](uint64_t all_max, uint64_t lone_max) {
    return node.TakeAdmitted(now_, {.space = {all_max, lone_max}}).size();
  };
  EXPECT_EQ(admitted(0, 99), 0u);
  for (int i = 0; i < 5; ++i) Send(0);
  Send(1);
  EXPECT_EQ(admitted(0, 99), 1u);
  EXPECT_EQ(admitted(0, 100), 1u);
  EXPECT_EQ(admitted(350, 1'000), 2u);
}

TEST_F(AdmissionTest, WritesWaitForASnapshotWhileItIsBeingWritten) {
  Admission& node = nodes_[0];
  clients_ = {{.sender = {.space_cost = 100}}};
  for (const bool is_paused : {false, true}) {
    node.set_pause(is_paused ? absl::UnavailableError("the disk is full")
                             : absl::OkStatus());
    Admission::SpaceLimits space{.lone_max = is_paused ? UINT64_MAX : 99};
    node.TakeAdmitted(now_, {.space = space});
    Send(0);
    for (int i = 0; i < 10; ++i) {
      now_ = now_ + kTimeout / 2;
      ++space.log_position;
      EXPECT_TRUE(node.TakeAdmitted(now_, {.space = space}).empty());
      EXPECT_TRUE(node.TakeRefused().empty());
    }
    now_ = now_ + kTimeout;
    node.TakeAdmitted(now_, {.space = space});
    const std::vector<Reply> refused = node.TakeRefused();
    ASSERT_EQ(refused.size(), 1u);
    EXPECT_TRUE(absl::IsUnavailable(refused[0].status));
  }
}

TEST_F(AdmissionTest, ADistantNodeDoesNotCrowdOutANearOne) {
  detour_ = 400 * kMillisecond;
  clients_ = {{.per_second = 400}, {.node = 1, .per_second = 20}};
  Run(10 * kSecond);
  Run(20 * kSecond);
  EXPECT_EQ(clients_[1].tally.refused, 0);
}

TEST_F(AdmissionTest, EachNodeKeepsTwoLargeWritesInFlight) {
  time_per_byte_ = 200;
  for (const size_t origins : {1, 2}) {
    OfferAtEachNode(0);
    for (size_t i = 0; i < origins; ++i) {
      clients_[i].bytes = 700'000;
      clients_[i].per_second = 10;
    }
    Run(10 * kSecond);
    EXPECT_EQ(flying_.size(), 2 * origins);
  }
}

// Each hop takes its time for the bytes, which the baseline does not know.
TEST_F(AdmissionTest, ALoneWriterGetsHalfOfTheCapacityOfThreeSlowHops) {
  range_ = {kMillisecond, kMillisecond};
  clients_ = {{.bytes = 16'000}};
  for (const int per_second : {2, 5, 10}) {
    const Duration per_write = kSecond / per_second / 2;
    time_per_byte_ = per_write / 16'000;
    delay_ = 2 * per_write;
    clients_[0].per_second = per_second;
    Run(60 * kSecond);
    EXPECT_EQ(clients_[0].tally.refused, 0) << per_second;
  }
}

TEST_F(AdmissionTest, LargeWritesOfADistantNodeDoNotGoOneByOne) {
  time_per_byte_ = 100;
  for (const int delay_ms : {600, 1'200, 1'800, 2'400}) {
    delay_ = delay_ms * kMillisecond;
    clients_ = {{.bytes = 700'000, .per_second = 3}};
    Run(40 * kSecond);
    Run(20 * kSecond);
    EXPECT_EQ(clients_[0].tally.refused, 0) << delay_ms;
  }
}

TEST_F(AdmissionTest, AnIdleDistantWindowGrowsBeyondOneLargestWrite) {
  time_per_byte_ = 100;
  for (const int delay_ms : {600, 1'200, 1'800}) {
    delay_ = delay_ms * kMillisecond;
    OfferAtEachNode(0);
    Run(60 * kSecond);
    clients_ = {{.bytes = 1'500'000, .per_second = 1}};
    Run(40 * kSecond);
    EXPECT_EQ(clients_[0].tally.refused, 0) << delay_ms;
  }
}

TEST_F(AdmissionTest, AWindowOfFewWritesGrowsWhileOneMoreWouldCommitInTime) {
  time_per_byte_ = 100;
  for (const int delay_ms : {2'200, 2'400, 2'600}) {
    delay_ = delay_ms * kMillisecond;
    OfferAtEachNode(0);
    Run(60 * kSecond);
    clients_ = {{.bytes = 700'000, .per_second = 3}};
    Run(40 * kSecond);
    Run(20 * kSecond);
    EXPECT_EQ(clients_[0].tally.refused, 0) << delay_ms;
  }
}

// As when the nearest quorum's voters answer pings, but one of them does not vote.
TEST_F(AdmissionTest, ALightLoadIsServedWhereverInItsRangeTheBaselineIs) {
  constexpr Duration kFar = 500 * kMillisecond;
  OfferAtEachNode(0);
  clients_[0].per_second = 60;
  clients_[1].per_second = 30;
  for (const Duration most : {kFar, LatencyRange::kUnknown}) {
    range_ = {.least = 0, .most = most};
    for (const Duration delay : {kMillisecond, kFar / 2, kMillisecond, kFar}) {
      delay_ = delay;
      Run(10 * kSecond);
      Run(10 * kSecond);
      EXPECT_EQ(Sum(&Client::Tally::refused), 0) << delay;
      EXPECT_LT(clients_[1].tally.longest, delay + kTarget);
    }
  }
}

TEST_F(AdmissionTest, AnUnknownBaselineDoesNotFollowTheQueue) {
  range_ = {.least = 0, .most = LatencyRange::kUnknown};
  OfferAtEachNode(500);
  Run(60 * kSecond);
  EXPECT_LT(longest_in_flight_, 5 * kTarget);
}

TEST_F(AdmissionTest, PingsShowALongerRouteButNotTheWindowsOwnQueue) {
  Baseline baseline({.self = NodeId(0), .mode = Mode::kRaft});
  const auto run = [&](int seconds, auto round_trip) {
    for (int i = 0; i < seconds; ++i) {
      baseline.NoteRoundTrip(NodeId(1), round_trip(),
                             nodes_[0].KeepsQueue(now_));
      baseline.NoteSyncTime(NodeId(1), kMicrosecond);
      range_ = baseline.Latency(NodeSet::FirstN(2), std::nullopt, 0);
      longest_in_flight_ = 0;
      Run(kSecond);
    }
  };
  OfferAtEachNode(500);
  run(60, [&] { return longest_in_flight_ / 2; });
  EXPECT_LT(longest_in_flight_, 2 * kTarget);

  delay_ = 400 * kMillisecond;
  run(15, [&] { return delay_ / 2; });
  EXPECT_GE(range_->least, delay_);
}

TEST_F(AdmissionTest,
       UnderLastingOverloadAWriteIsRefusedLongBeforeItsDeadline) {
  for (const int per_second : {300, 1'000}) {
    clients_ = {{}};
    Run(30 * kSecond);
    clients_[0].per_second = per_second;
    Run(30 * kSecond);
    EXPECT_LE(nodes_[0].queued_writes(),
              static_cast<size_t>(per_second * (kTimeout / 4) / kSecond) + 1);
  }
}

TEST_F(AdmissionTest, ABulkLoadSeesNoErrorIfItMeetsItsDeadlineOrHasNone) {
  for (const auto& [has_deadline, writes] :
       {std::pair(true, 900), {false, 3000}}) {
    clients_ = {{.sender = {.has_deadline = has_deadline}}};
    for (int i = 0; i < writes; ++i) Send(0);
    Run(20 * kSecond);
    EXPECT_EQ(clients_[0].tally.served, writes);
    EXPECT_EQ(clients_[0].tally.late, 0);
  }
}

TEST_F(AdmissionTest, AGreedyConnectionThatFillsTheQueueStarvesNobody) {
  clients_ = {
      {.per_second = 2000, .sender = {.connection = 1}},
      {.bytes = 30,
       .per_second = 100,
       .sender = {.connection = 1, .is_urgent = true}},
      {.per_second = 20, .sender = {.connection = 2, .has_deadline = true}},
      {.bytes = 200'000, .per_second = 1, .sender = {.connection = 3}},
      {.node = 1, .per_second = 20}};
  Run(20 * kSecond);
  EXPECT_GT(clients_[0].tally.refused, 0);
  EXPECT_LE(nodes_[0].queued_writes() * clients_[0].bytes, kQueueBytes / 8 * 9);
  for (size_t i = 1; i < clients_.size(); ++i) {
    EXPECT_EQ(clients_[i].tally.refused, 0) << i;
    EXPECT_LT(clients_[i].tally.longest, 5 * kTarget) << i;
  }
}

TEST_F(AdmissionTest, ManyConnectionsOfSmallWritesDoNotStarveLargeWrites) {
  clients_ = {{.bytes = 500'000, .sender = {.connection = 0}}};
  for (uint64_t connection = 1; connection <= 100; ++connection)
    clients_.push_back({.bytes = 1000,
                        .per_second = 30,
                        .sender = {.connection = connection}});
  Run(kSecond);
  for (int i = 0; i < 3; ++i) Send(0);
  Run(4 * kSecond);
  EXPECT_EQ(clients_[0].tally.served, 3);
  EXPECT_GT(clients_[1].tally.served, 50);
}

TEST_F(AdmissionTest, LatencyWithoutAQueueCostsNoThroughput) {
  OfferAtEachNode(35);
  for (const int ms : {150, 2, 400, 2, 120}) {
    delay_ = ms * kMillisecond;
    Run(30 * kSecond);
    Run(10 * kSecond);
    EXPECT_EQ(Sum(&Client::Tally::refused), 0) << ms;
    for (const Client& client : clients_)
      EXPECT_LT(client.tally.longest, delay_ + kTarget) << ms;
  }
}

TEST_F(AdmissionTest,
       NodesThatJoinAnOverloadDoNotTakeItsQueueForTheIdleLatency) {
  OfferAtEachNode(1);
  for (Client& client : clients_) {
    Run(10 * kSecond);
    EXPECT_LT(longest_in_flight_, 2 * kTarget);
    client.per_second = 400;
  }
}

// A second write of any node would bring the others close to the timeout.
TEST_F(AdmissionTest, NoQueueGrowsWhereOneWriteOfEachNodeExceedsTheTarget) {
  time_per_byte_ = 1'250;
  OfferAtEachNode(20);
  for (const size_t bytes : {30'000, 40'000, 50'000, 60'000}) {
    for (Client& client : clients_) client.bytes = bytes;
    const Duration one_write = static_cast<Duration>(bytes) * time_per_byte_;
    Run(10 * kSecond);
    Run(30 * kSecond);
    EXPECT_LE(longest_in_flight_, (kNodes + 1) * one_write) << bytes;
    EXPECT_GT(Sum(&Client::Tally::served), 29 * kSecond / one_write) << bytes;
  }
}

TEST_F(AdmissionTest, AStallRefusesWhatWaitsAndLeavesLittleInFlight) {
  clients_ = {{.per_second = 60},
              {.per_second = 40, .sender = {.connection = 2}}};
  Run(kSecond);
  free_at_ = now_ + 20 * kSecond;
  Run(19 * kSecond);
  EXPECT_LT(flying_.size(), 10u);
  EXPECT_GT(clients_[1].tally.refused, 13 * 40);
  Run(8 * kSecond);
  Run(kSecond);
  EXPECT_LT(clients_[0].tally.longest, kTarget);
}

TEST_F(AdmissionTest, AWriteThatTimedOutKeepsItsRoomUntilTheReplicaMovesOn) {
  clients_ = {{.bytes = 100'000}};
  Admission& node = nodes_[0];
  const WriteId first = Send(0);
  Send(0);
  EXPECT_EQ(node.TakeAdmitted(now_, {}).size(), 1u);
  node.NoteAnswered(
      Answer(first.first, first.second, absl::DeadlineExceededError("")), now_);
  EXPECT_TRUE(node.TakeAdmitted(now_, {.has_writes = true}).empty());
  node.NoteApplied(
      {.payload = Payload(std::string("an earlier, small write"))});
  EXPECT_TRUE(
      node.TakeAdmitted(now_ + 3 * kSecond, {.has_writes = true}).empty());
  EXPECT_EQ(node.TakeAdmitted(now_, {.has_writes = false}).size(), 1u);
}

TEST_F(AdmissionTest, AfterALateCommitTheNextWriteGetsAWholeTimeout) {
  clients_ = {{.bytes = 100'000, .sender = {.connection = 1}}};
  Admission& node = nodes_[0];
  WriteId late = Send(0);
  ASSERT_EQ(node.TakeAdmitted(now_, {}).size(), 1u);
  for (const Duration waited : {kSecond, kTimeout - kMillisecond}) {
    const WriteId next = Send(0);
    now_ = now_ + waited;
    node.NoteAnswered(
        Answer(late.first, late.second, absl::DeadlineExceededError("")), now_);
    node.NoteApplied({.payload = Payload(std::string(101'000, 'v'))});
    const std::vector<Request> admitted =
        node.TakeAdmitted(now_, {.has_writes = true});
    ASSERT_EQ(admitted.size(), 1u);
    EXPECT_EQ(admitted[0].timeout, kTimeout);
    late = next;
  }
}

TEST_F(AdmissionTest, ClientsThatDoNotStateTheirTimeoutsStillGetTheCapacity) {
  for (const int multiple : {2, 10}) {
    for (const Duration other_patience : {kSecond, 2 * kSecond, 5 * kSecond}) {
      OfferAtEachNode(50 * multiple);
      for (Client& client : clients_) {
        client.sender.has_deadline = false;
        client.patience = 2 * kSecond;
      }
      clients_.push_back(clients_[0]);
      clients_.back().per_second = 5;
      clients_.back().patience = other_patience;
      clients_.push_back({.per_second = 1, .sender = {.connection = 2}});
      Run(10 * kSecond);
      Run(20 * kSecond);
      EXPECT_GT(Sum(&Client::Tally::served), 20 * 160) << multiple;
      EXPECT_EQ(clients_.back().tally.refused, 0) << "it waits without limit";
      EXPECT_GT(clients_.back().tally.served, 0);
      for (Client& client : clients_) client.per_second = 0;
      Run(30 * kSecond);
    }
  }
}

TEST_F(AdmissionTest, NoWriteIsAdmittedWithLessTimeThanTheLastOneTook) {
  for (const int percent : {20, 40, 60, 70, 80}) {
    delay_ = kTimeout / 100 * percent;
    clients_.resize(1);
    clients_[0].per_second = 400;
    Run(60 * kSecond);
    Run(60 * kSecond);
    EXPECT_GT(clients_[0].tally.served, 0) << percent;
    EXPECT_LE(clients_[0].tally.late, clients_[0].tally.served / 10) << percent;
  }
}

TEST_F(AdmissionTest, ABulkLoadOfSlowWritesStaysWithinTheRequestTimeout) {
  clients_ = {{.sender = {.connection = 1}}};
  time_per_byte_ = 5'000;
  for (const int percent : {20, 30, 40, 55, 70, 90}) {
    clients_[0].bytes = kTimeout / 100 * percent / time_per_byte_;
    for (int i = 0; i < 8; ++i) Send(0);
    Run(10 * kTimeout);
    EXPECT_EQ(clients_[0].tally.served, 8) << percent;
    EXPECT_LT(longest_in_flight_, kTimeout) << percent;
  }
}

TEST_F(AdmissionTest, OnlyTheWaitingWritesOfAClientThatGaveUpAreDropped) {
  clients_ = {{.bytes = 100'000}};
  for (int i = 0; i < 10; ++i) nodes_[0].Cancel(Send(0));
  Run(kSecond);
  EXPECT_EQ(clients_[0].tally.served, 1);
  EXPECT_EQ(clients_[0].tally.refused, 9);

  for (const Duration waited : {Duration{0}, kSecond}) {
    for (int i = 0; i < 60; ++i) Send(0);
    Run(waited);
    nodes_[0].Abandon(/*connection=*/1, now_ - kTarget);
    Run(5 * kSecond);
    EXPECT_EQ(clients_[0].tally.refused > 30, waited > 0);
    EXPECT_EQ(clients_[0].tally.served == 60, waited == 0);
  }
}

}  // namespace
}  // namespace distdb::flow
