#include "core/raft/engine.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/payload.h"
#include "core/consensus/log.h"
#include "core/etcd/apply.h"
#include "core/protocol/message.h"
#include "core/raft/messages.h"
#include "core/raft/snapshot_header.h"
#include "core/store/value_factory.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::raft {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::UseRaft;

Cluster MakeCluster(int nodes) { return Cluster(nodes, UseRaft); }

const Engine& EngineOf(Cluster& cluster, int node) {
  return static_cast<const Engine&>(cluster.replica(node).replicator());
}

// Who leads, as all that are up agree; -1: they do not.
int LeaderOf(Cluster& cluster) {
  int leader = -1;
  for (int node = 0; node < cluster.nodes(); ++node) {
    if (!cluster.alive(node)) continue;
    const std::optional<NodeId> known = EngineOf(cluster, node).leader();
    if (!known.has_value()) return -1;
    const int named = static_cast<int>(known->value());
    if (leader >= 0 && named != leader) return -1;
    leader = named;
  }
  return leader;
}

Request GetOf(const std::string& key, uint64_t request) {
  return {.client = ClientId(1),
          .request = RequestId(request),
          .command = Get{.key = key}};
}

TEST(RaftEngineTest, NumbersBeyondTheirLimitsAreMalformed) {
  Cluster cluster = MakeCluster(3);
  cluster.Run(5 * kSecond);
  const int leader = LeaderOf(cluster);
  const int follower = (leader + 1) % 3;
  const Payload too_many(
      WriteMembers({.number = 1, .voters = NodeSet::FirstN(4)}));
  const InstanceId id = cluster.Id(leader, 0);
  std::vector<Message> messages = {
      Tell(Part{99, 1, 1, 50, 3}, id, Payload("run")),
      Tell(Part{99, 1, 0, UINT64_MAX, 3}, id, Payload("header"))};
  for (Message& each : messages) each.kind = MessageKind::kSnapshot;
  for (const Payload& list : {too_many, Payload("no list")}) {
    messages.push_back(Tell(Append{.term = 99, .index = 1}, id, list));
    messages.push_back(Tell(Propose{}, id, list));
  }
  for (const Message& message : messages) {
    Effects effects;
    cluster.replica(follower).Step(Receive{NodeId(leader), message}, effects);
    EXPECT_TRUE(effects.persist.empty() && effects.send.empty());
  }
  EXPECT_EQ(cluster.replica(follower).evidence().Count(
                NodeId(leader), FaultKind::kMalformedMessage),
            messages.size());
}

TEST(RaftEngineTest, ARestartOfAllTakesNoSnapshotThatWouldFreeNothing) {
  Cluster cluster(3, [](Config& config) {
    UseRaft(config);
    config.snapshot_log_bytes = config.retained_memory_bytes_max = 100'000;
  });
  cluster.Run(5 * kSecond);
  // A snapshot only names longer values, and so is worth taking.
  const size_t value_bytes = kStoredBytesMin - 1;
  const uint64_t keys = 200'000 / value_bytes;
  for (uint64_t i = 1; i <= keys; ++i) {
    const etcd::Put put{absl::StrCat("k", i), std::string(value_bytes, 'v')};
    cluster.Step(0,
                 Request{ClientId(1), RequestId(i),
                         Transaction{.operations = {etcd::AsOperation(put)}}});
    cluster.Run(100 * kMillisecond);
  }
  for (int node = 0; node < 3; ++node) cluster.Crash(node);
  for (int node = 0; node < 3; ++node) cluster.Restart(node);
  cluster.Run(5 * kSecond);
  for (int node = 0; node < 3; ++node) {
    EXPECT_EQ(cluster.replica(node).store().live_keys(), keys);
    for (const Record& record : cluster.disk(node))
      ASSERT_FALSE(IsOfSnapshot(record.kind));
  }
}

TEST(RaftEngineTest, AnUnreadableEntryIsCompactedOnlyOnceASnapshotCoversIt) {
  Cluster cluster = MakeCluster(3);
  cluster.Run(5 * kSecond);
  cluster.Crash(2);
  cluster.Run(5 * kSecond);
  cluster.Put(0, "k", "which node 2 lacks");
  cluster.Run(kSecond);
  cluster.Crash(0);
  cluster.Restart(0);
  cluster.Run(5 * kSecond);
  const sequence::Log& log = EngineOf(cluster, 0).log();
  const sequence::Index base = log.base();
  const LoadFailed unreadable{LoadFailed::kRecoveredEntry, "damaged"};
  cluster.Step(0, unreadable);
  EXPECT_EQ(log.base(), base);
  cluster.Run(kSecond);
  cluster.Step(0, unreadable);
  EXPECT_GT(log.base(), base);
}

TEST(RaftEngineTest, OneNodeIsElected) {
  for (int nodes = 1; nodes <= 7; ++nodes) {
    Cluster cluster = MakeCluster(nodes);
    cluster.Run(5 * kSecond);
    EXPECT_GE(LeaderOf(cluster), 0) << nodes;
  }
}

TEST(RaftEngineTest, WhatAnyNodeWritesIsEverywhere) {
  Cluster cluster = MakeCluster(3);
  for (int node = 0; node < 3; ++node) {
    cluster.Put(node, absl::StrCat("k", node), absl::StrCat("v", node));
  }
  cluster.Run();
  for (int node = 0; node < 3; ++node) {
    for (int key = 0; key < 3; ++key) {
      EXPECT_EQ(cluster.Get(node, absl::StrCat("k", key)),
                absl::StrCat("v", key));
    }
  }
}

TEST(RaftEngineTest, AnEntryIsNotSentAgainWhileItIsOnItsWay) {
  Cluster cluster = MakeCluster(3);
  cluster.Put(0, "name", "alice");
  cluster.Run();
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  const NodeId far(static_cast<uint32_t>((leader + 1) % 3));
  int sent = 0;
  cluster.DropWhere([&](const testing::InFlight& message) {
    const bool is_entry = message.to == static_cast<int>(far.value()) &&
                          message.message.kind == MessageKind::kAppend;
    if (is_entry) ++sent;
    return is_entry;
  });
  cluster.Put(leader, "name", "bob");
  cluster.Step(leader, Transit{.peer = far, .to_peer = true});
  cluster.Run(3 * kSecond);
  EXPECT_EQ(sent, 1);
  // It has left, and there is no word of it: it was lost.
  cluster.Step(leader, Transit{.peer = far});
  cluster.Run(3 * kSecond);
  EXPECT_GT(sent, 1);
}

TEST(RaftEngineTest, ALostProposalIsRetriedThoughTheLeadersLinkStaysBusy) {
  Cluster cluster = MakeCluster(3);
  cluster.Put(0, "name", "alice");
  cluster.Run();
  const int leader = LeaderOf(cluster);
  const int follower = (leader + 1) % 3;
  int proposals = 0;
  cluster.DropWhere([&](const testing::InFlight& message) {
    return message.message.kind == MessageKind::kPropose && ++proposals == 1;
  });
  cluster.Step(follower, Transit{.peer = NodeId(leader), .from_peer = true});
  cluster.Put(follower, "name", "bob");
  cluster.Run(3 * kSecond);
  EXPECT_EQ(proposals, 1) << "its own entry may be what is in transit";
  cluster.Put(leader, "other", std::string(10'000, 'v'));
  cluster.Run(100 * kMillisecond);
  EXPECT_EQ(proposals, 2);
}

// Of the entries for one node that is far behind, each seventh is lost.
TEST(RaftEngineTest, AGapDoesNotCostAllThatANodeLacks) {
  Cluster cluster = MakeCluster(3);
  cluster.Put(0, "name", "alice");
  cluster.Run();
  const int leader = LeaderOf(cluster);
  const int far = (leader + 1) % 3;
  cluster.Crash(far);
  constexpr int kEntries = 1'000;
  for (int i = 1; i <= kEntries; ++i) {
    cluster.Put(leader, "name", absl::StrCat(i));
    cluster.Run(kMillisecond);
  }
  int sent = 0;
  cluster.DropWhere([&](const testing::InFlight& message) {
    return message.to == far && message.message.kind == MessageKind::kAppend &&
           ++sent % 7 == 0;
  });
  cluster.Restart(far);
  cluster.Run(60 * kSecond);
  EXPECT_EQ(cluster.Get(far, "name"), absl::StrCat(kEntries));
  EXPECT_LT(sent, 20 * kEntries);
}

// As long as an entry stays, so does the file of the log that has it.
TEST(RaftEngineTest, WhatAllNodesHaveIsForgottenAlsoWhenTheLeaderIsTheLast) {
  for (const int nodes : {1, 3}) {
    Cluster cluster = MakeCluster(nodes);
    cluster.Run();
    const int leader = LeaderOf(cluster);
    ASSERT_GE(leader, 0);
    cluster.Put(leader, "name", "alice");
    cluster.Run();
    cluster.Put(leader, "name", "bob");
    cluster.Tick(leader);
    while (cluster.DeliverOne()) {
      for (int node = 0; node < nodes; ++node) {
        if (node != leader) cluster.Sync(node);
      }
    }
    EXPECT_GT(cluster.replica(leader).Memory().retained_payloads, 0u);
    cluster.Run();
    for (int node = 0; node < nodes; ++node) {
      EXPECT_EQ(cluster.replica(node).Memory().retained_payloads, 0u)
          << node << " of " << nodes;
    }
  }
}

// Until then a burst of large writes would take twice its memory.
TEST(RaftEngineTest, ASoleNodeForgetsAppliedEntriesBeforeItsNextHeartbeat) {
  Cluster cluster = MakeCluster(1);
  cluster.Run();
  cluster.Put(0, "name", std::string(1 << 20, 'v'));
  cluster.Settle();
  EXPECT_EQ(cluster.replica(0).store().live_keys(), 1u);
  EXPECT_EQ(cluster.replica(0).Memory().retained_payloads, 0u);
}

TEST(RaftEngineTest, WritesGoOnWithoutTheLeader) {
  Cluster cluster = MakeCluster(3);
  cluster.Put(0, "name", "alice");
  cluster.Run();
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  cluster.Crash(leader);
  const int other = (leader + 1) % 3;
  cluster.Put(other, "name", "bob");
  cluster.Run();
  EXPECT_EQ(cluster.Get((leader + 2) % 3, "name"), "bob");
  cluster.Restart(leader);
  cluster.Run();
  EXPECT_EQ(cluster.Get(leader, "name"), "bob");
}

TEST(RaftEngineTest, NothingIsWrittenWithoutAMajority) {
  Cluster cluster = MakeCluster(3);
  cluster.Run(5 * kSecond);
  cluster.Crash(1);
  cluster.Crash(2);
  cluster.Put(0, "name", "alice");
  cluster.Run(5 * kSecond);
  EXPECT_EQ(cluster.Get(0, "name"), "(nil)");
  EXPECT_TRUE(cluster.replies(0).empty());
  cluster.Restart(1);
  cluster.Run();
  EXPECT_EQ(cluster.Get(0, "name"), "alice");
}

TEST(RaftEngineTest, AReadAtAnyNodeWaitsForTheWordOfAMajority) {
  Cluster cluster = MakeCluster(3);
  cluster.Put(0, "name", "alice");
  cluster.Run();
  for (int node = 0; node < 3; ++node) {
    const size_t before = cluster.replies(node).size();
    cluster.Step(node, GetOf("name", 100));
    EXPECT_EQ(cluster.replies(node).size(), before);
    cluster.Run(kSecond);
    ASSERT_EQ(cluster.replies(node).size(), before + 1);
    const Reply& reply = cluster.replies(node).back();
    ASSERT_EQ(reply.entries.size(), 1u);
    EXPECT_EQ(reply.entries[0].value, "alice");
  }
}

// The leader is far away, and then there is none: that is asked again sooner.
TEST(RaftEngineTest, AWaitThatBecomesShorterEndsAtOnce) {
  Cluster cluster = MakeCluster(3);
  cluster.Put(0, "name", "alice");
  cluster.Run();
  const int leader = LeaderOf(cluster);
  const int asked = (leader + 1) % 3;
  cluster.Step(asked,
               RoundTrip{NodeId(static_cast<uint32_t>(leader)), kSecond});
  cluster.DropWhere([](const testing::InFlight& sent) {
    return sent.message.kind == MessageKind::kReadAt;
  });
  cluster.Step(asked, GetOf("name", 100));
  cluster.Run(300 * kMillisecond);
  // Cluster sees to it that no deadline has passed.
  cluster.Inject((leader + 2) % 3, asked,
                 Tell(Denied{.term = 9}, cluster.Id(0, 0)));
  cluster.Settle();
  cluster.DropWhere(nullptr);
  cluster.Run();
  EXPECT_EQ(cluster.replies(asked).back().entries.size(), 1u);
}

TEST(RaftEngineTest, AStaleReadAsksNobody) {
  Cluster cluster = MakeCluster(3);
  cluster.Put(0, "name", "alice");
  cluster.Run();
  cluster.Crash(1);
  cluster.Crash(2);
  Request request = GetOf("name", 100);
  std::get<Get>(request.command).stale = true;
  cluster.Step(0, request);
  EXPECT_EQ(cluster.replies(0).back().entries.size(), 1u);
}

// `leader` hears a majority, but `full` has a full disk, and two others hear only who is
// `between` them.
void LetLeadInVain(Cluster& cluster, int leader, int full, int between) {
  cluster.FillDisk(full);
  cluster.DropWhere([leader, full, between](const testing::InFlight& sent) {
    if (sent.from != leader && sent.to != leader) return false;
    const int other = sent.from == leader ? sent.to : sent.from;
    return other != full && other != between;
  });
}

TEST(RaftEngineTest, ALeaderThatCanCommitNothingIsReplaced) {
  Cluster cluster = MakeCluster(5);
  cluster.Run(5 * kSecond);
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  const int full = (leader + 1) % 5;
  const int between = (leader + 2) % 5;
  LetLeadInVain(cluster, leader, full, between);
  cluster.Put(between, "name", "alice");
  cluster.Run(20 * kSecond);
  for (int node = 0; node < 5; ++node) {
    if (node == full) continue;
    EXPECT_EQ(cluster.Get(node, "name"), "alice") << node;
  }
}

// Clients try again. So now and then the leader speaks while a disk is busy with what it has
// sent last.
TEST(RaftEngineTest, NewWritesKeepNoLeaderThatCanCommitNothing) {
  Cluster cluster = MakeCluster(5);
  cluster.Run(5 * kSecond);
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  const int between = (leader + 2) % 5;
  LetLeadInVain(cluster, leader, /*full=*/(leader + 1) % 5, between);
  Time now = cluster.now();
  for (int i = 0; i < 300; ++i) {
    if (i % 6 == 0) cluster.Put(between, "name", "alice");
    now = now + 50 * kMillisecond;
    for (int node = 0; node < 5; ++node) {
      cluster.Step(node, Tick{now, WallTime(now.value())});
    }
    while (cluster.DeliverOne()) {
    }
    for (int node = 0; i % 2 == 1 && node < 5; ++node) cluster.Sync(node);
  }
  EXPECT_EQ(cluster.Get((leader + 3) % 5, "name"), "alice");
}

TEST(RaftEngineTest, WhereNobodyCouldCommitTheLeaderStays) {
  Cluster cluster = MakeCluster(5);
  cluster.Run(5 * kSecond);
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  const Term term = EngineOf(cluster, leader).term();
  for (int i = 1; i <= 3; ++i) cluster.FillDisk((leader + i) % 5);
  const int other = (leader + 4) % 5;
  cluster.Put(other, "name", "alice");
  cluster.Run(60 * kSecond);
  EXPECT_EQ(cluster.Get(other, "name"), "(nil)");
  EXPECT_EQ(LeaderOf(cluster), leader);
  for (int i = 1; i <= 3; ++i) cluster.EmptyDisk((leader + i) % 5);
  cluster.Run(20 * kSecond);
  EXPECT_EQ(cluster.Get(other, "name"), "alice");
  EXPECT_EQ(EngineOf(cluster, leader).term(), term);
}

// Its link stays open, as where a process stands still.
TEST(RaftEngineTest, WhoLedInVainIsNoLeaderOnceItIsSilent) {
  Cluster cluster = MakeCluster(3);
  cluster.Run(5 * kSecond);
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  const int other = (leader + 1) % 3;
  cluster.Crash((leader + 2) % 3);
  cluster.FillDisk(leader);
  cluster.Put(leader, "name", "alice");
  cluster.Run(20 * kSecond);
  EXPECT_EQ(LeaderOf(cluster), leader) << "there is no better one";
  cluster.DropWhere(
      [leader](const testing::InFlight& sent) { return sent.from == leader; });
  cluster.Run(20 * kSecond);
  EXPECT_FALSE(EngineOf(cluster, other).leader().has_value());
}

TEST(RaftEngineTest, ALeaderThatMakesRoomTakesNothingNew) {
  Cluster cluster(3, [](Config& config) {
    UseRaft(config);
    config.snapshot_log_bytes = 2'000;
  });
  for (int i = 0; i < 3; ++i) {
    cluster.Put(0, "name", "alice");
    cluster.Run(5 * kSecond);
  }
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  const int other = (leader + 1) % 3;
  cluster.FillDisk(leader);
  cluster.Put(leader, "name", "bob");
  cluster.Settle();
  ASSERT_TRUE(EngineOf(cluster, leader).IsMakingRoom());
  const Index last = EngineOf(cluster, leader).log().last();
  cluster.Put(other, "name", "carol");
  cluster.Settle();
  EXPECT_EQ(EngineOf(cluster, leader).log().last(), last);
  cluster.EmptyDisk(leader);
  cluster.Run(20 * kSecond);
  EXPECT_FALSE(EngineOf(cluster, leader).IsMakingRoom());
  EXPECT_EQ(cluster.Get(leader, "name"), "carol");
}

// That had another number in mind, as its log ended with what is void now.
TEST(RaftEngineTest, WhatAnEarlierProcessAsksLateShutsNobodyOut) {
  Cluster cluster = MakeCluster(3);
  cluster.Put(0, "name", "alice");
  cluster.Run(5 * kSecond);
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  const int node = (leader + 1) % 3;
  cluster.Inject(node, leader,
                 Tell(Propose{.term = 1, .life = 9}, cluster.Id(node, 0),
                      Payload(std::string(sequence::kOpeningBytes, 'x'))));
  cluster.Put(node, "name", "bob");
  cluster.Put(node, "name", "carol");
  cluster.Run(5 * kSecond);
  EXPECT_EQ(cluster.Get(leader, "name"), "carol");
  ASSERT_FALSE(cluster.replies(node).empty());
  EXPECT_TRUE(cluster.replies(node).back().status.ok());
}

// From now on `leader` says that it makes room on its disk.
void PretendFull(Cluster& cluster, int leader) {
  cluster.EditSent([leader](testing::InFlight& sent) {
    if (sent.from != leader || sent.message.kind != MessageKind::kHeartbeat) {
      return;
    }
    auto told = ReadNumbers<Heartbeat>(sent.message.digest);
    told.uncounted_low |= uint32_t{1} << leader;
    sent.message.digest = WriteNumbers(told);
  });
}

TEST(RaftEngineTest, WhereOthersHaveRoomOneOfThemLeads) {
  Cluster cluster = MakeCluster(3);
  cluster.Run(5 * kSecond);
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  const Term term = EngineOf(cluster, leader).term();
  PretendFull(cluster, leader);
  cluster.Run(3 * kSecond);
  EXPECT_EQ(LeaderOf(cluster), leader) << "room may soon be there";
  cluster.Run(60 * kSecond);
  EXPECT_GE(LeaderOf(cluster), 0);
  EXPECT_NE(LeaderOf(cluster), leader);
  EXPECT_LE(EngineOf(cluster, leader).term(), term + 2) << "and stays";
}

TEST(RaftEngineTest, WhereNobodyHasRoomTheLeaderStays) {
  Cluster cluster = MakeCluster(3);
  cluster.Run(5 * kSecond);
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  const Term term = EngineOf(cluster, leader).term();
  for (int i = 1; i <= 2; ++i) cluster.FillDisk((leader + i) % 3);
  PretendFull(cluster, leader);
  cluster.Put(leader, "name", "alice");
  cluster.Run(60 * kSecond);
  EXPECT_EQ(LeaderOf(cluster), leader);
  EXPECT_EQ(EngineOf(cluster, leader).term(), term);
}

// Equal disks with the same data fill up at the same time. Nobody else could be
// elected then: a vote has to be on disk.
TEST(RaftEngineTest, ReadsGoOnWhileAllDisksAreFull) {
  Cluster cluster = MakeCluster(3);
  cluster.Put(0, "name", "alice");
  cluster.Run();
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  for (int node = 0; node < 3; ++node) cluster.FillDisk(node);
  cluster.Put(0, "name", "bob");
  cluster.Run();
  EXPECT_EQ(LeaderOf(cluster), leader);
  const size_t before = cluster.replies(0).size();
  cluster.Step(0, GetOf("name", 100));
  cluster.Run(kSecond);
  ASSERT_EQ(cluster.replies(0).size(), before + 1);
  const Reply& reply = cluster.replies(0).back();
  ASSERT_EQ(reply.entries.size(), 1u);
  EXPECT_EQ(reply.entries[0].value, "alice");
}

// Its disk is full: it hears what is committed, and can apply none of it.
TEST(RaftEngineTest, AReadThatWaitsForLongTakesNoMoreMemory) {
  Cluster cluster = MakeCluster(3);
  cluster.Run(5 * kSecond);
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  const int full = (leader + 1) % 3;
  cluster.FillDisk(full);
  cluster.Put(leader, "name", "alice");
  cluster.Run(kSecond);
  cluster.Step(full, GetOf("name", 100));
  const auto bytes_after = [&](Duration time) {
    cluster.Run(time);
    std::string state;
    cluster.replica(full).Save(state);
    return state.size();
  };
  const size_t before = bytes_after(150 * kSecond);
  EXPECT_LT(bytes_after(150 * kSecond), before + 1'000);
  cluster.EmptyDisk(full);
  cluster.Step(full, GetOf("name", 101));
  cluster.Run(kSecond);
  ASSERT_FALSE(cluster.replies(full).empty());
  EXPECT_EQ(cluster.replies(full).back().entries.size(), 1u);
}

// As on a machine that has too much to do.
TEST(RaftEngineTest, WhoIsLateAtEachTickIsElectedAndGivesUp) {
  Cluster cluster = MakeCluster(3);
  Time now = cluster.now();
  const auto tick_late = [&](int node) {
    now = now + 450 * kMillisecond;
    cluster.Step(node, Tick{now, WallTime(now.value())});
    cluster.Settle();
  };
  for (int i = 0; i < 60; ++i) tick_late(i % 3);
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  cluster.DropWhere([](const testing::InFlight&) { return true; });
  for (int i = 0; i < 3; ++i) tick_late(leader);
  EXPECT_NE(EngineOf(cluster, leader).role(), Role::kLeader);
}

TEST(RaftEngineTest, WhoGivesUpItsLeaderTooEarlyWaitsLonger) {
  Cluster cluster(3, [](Config& config) {
    UseRaft(config);
    config.raft = {.election_timeout = 10 * kMillisecond,
                   .heartbeat_interval = 2 * kMillisecond};
  });
  cluster.Run(kSecond);
  const int node = (LeaderOf(cluster) + 1) % 3;
  bool is_deaf = false;
  int asked = 0;
  cluster.DropWhere([&](const testing::InFlight& sent) {
    if (sent.from == node && sent.message.kind == MessageKind::kPreVote) {
      ++asked;
    }
    return is_deaf && sent.to == node;
  });
  int asked_first = 0;
  for (int round = 0; round < 10; ++round) {
    asked = 0;
    is_deaf = true;
    cluster.Run(50 * kMillisecond);
    is_deaf = false;
    cluster.Run(5 * kMillisecond);
    if (round == 0) asked_first = asked;
  }
  EXPECT_GT(asked_first, 0);
  EXPECT_EQ(asked, 0);
}

TEST(RaftEngineTest, ALeaderWhoseAnswersAreOnlyLateIsKeptInTheEnd) {
  constexpr Duration kTimeout = 10 * kMillisecond;
  for (const int nodes : {2, 3, 5}) {
    Cluster cluster(nodes, [](Config& config) {
      UseRaft(config);
      config.raft = {.election_timeout = kTimeout,
                     .heartbeat_interval = kTimeout / 5};
    });
    // Votes are quick, since nobody sends entries during an election.
    std::vector<testing::InFlight> late;
    cluster.DropWhere([&](const testing::InFlight& sent) {
      const bool is_answer = sent.message.kind == MessageKind::kHeard ||
                             sent.message.kind == MessageKind::kAppended;
      if (is_answer) late.push_back(sent);
      return is_answer;
    });
    const auto terms_in = [&](int rounds) {
      const Term before = EngineOf(cluster, 0).term();
      for (int round = 0; round < rounds; ++round) {
        cluster.Run(3 * kTimeout);
        for (const testing::InFlight& sent : std::exchange(late, {}))
          cluster.Inject(sent.from, sent.to, sent.message);
      }
      return EngineOf(cluster, 0).term() - before;
    };
    EXPECT_GT(terms_in(50), 1u) << nodes;
    EXPECT_EQ(terms_in(50), 0u) << nodes;
    EXPECT_GE(LeaderOf(cluster), 0) << nodes;
  }
}

// A follower of node 1, for which the test speaks.
class RaftLoneEngineTest : public ::testing::Test {
 protected:
  void Hear(const auto& numbers, Payload payload = {}, MessageKind kind = {}) {
    Message message = Tell(numbers, {Epoch(1)}, payload);
    if (kind != MessageKind()) message.kind = kind;
    engine_->HandleMessage(NodeId(1), message, effects_);
  }
  void Sync() {
    engine_->HandlePersisted(effects_.persist.back().token, effects_);
  }

  const Config config_{.nodes = 3, .mode = Mode::kRaft};
  std::vector<Delivery> recovered_;
  std::unique_ptr<Engine> engine_ =
      *Engine::Create(config_, {}, {}, recovered_);
  Effects effects_;
};

TEST_F(RaftLoneEngineTest, TheGrantForAnotherProcessServesNoRead) {
  Hear(Heartbeat{.term = 1});  // The node proposes to open session 1.
  Hear(Append{1, 1, 0, 1, 1, 1}, effects_.send.back().message.payload);
  Sync();
  const uint64_t ticket = engine_->BeginRead();
  engine_->HandleTick(Time(), effects_);
  for (const uint32_t session : {7, 1}) {
    Hear(ReadAt{1, session, ticket});
    EXPECT_EQ(engine_->ReadableUpTo() == ticket, session == 1);
  }
}

TEST_F(RaftLoneEngineTest, NoEntryOfTheOldLogFollowsTheEndOfASnapshot) {
  Hear(Heartbeat{.term = 1});
  Sync();
  const std::string header =
      WriteSnapshotHeader({{5, 1, {{}, {}, {}}}}, config_);
  Hear(Part{1, 1, 0, 5, 2}, Payload(header), MessageKind::kSnapshot);
  Sync();
  Hear(Part{1, 1, 1, 5, 2});
  Hear(Append{1, 1, 0, 0, 1});
  EXPECT_EQ(effects_.persist.back().kind, RecordKind::kSnapshotEnd);
}

}  // namespace
}  // namespace distdb::raft
