#include "core/epoch/participant.h"

#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/bracha/production.h"
#include "core/epoch/closing_batch.h"
#include "core/epoch/coordinator.h"
#include "core/epoch/test_util.h"
#include "core/testing/cluster.h"

namespace distdb::epoch {
namespace {

struct TestMember final : Participant::Host {
  TestMember(testing::Cluster* of, int number)
      : cluster(*of),
        node(number),
        signer(absl::StrCat(number)),
        participant(
            {kTestCluster, NodeId(number), absl::StrCat(number), true, &signer},
            {}, this) {}

  absl::Status Save(const DurableState& state) override {
    if (disk.ok()) saved = *Decode<DurableState>(Encode(state));
    return disk;
  }
  void Step(const SealEpoch& seal) override { cluster.Step(node, seal); }
  const Replica& replica() const override { return cluster.replica(node); }
  bool HasRoomForSnapshot() const override { return has_room; }

  testing::Cluster& cluster;
  int node;
  NameSigner signer;
  absl::Status disk;
  bool has_room = true;
  DurableState saved;
  Participant participant;
};

class ParticipantTest : public ::testing::Test {
 protected:
  using Kind = Directive::Kind;
  static constexpr int kNodes = 5;

  explicit ParticipantTest(Mode mode = Mode::kBracha)
      : cluster_(kNodes, [mode](Config& config) {
          config.mode = mode;
          config.bracha = bracha::kProduction;
        }) {
    for (int node = 0; node < kNodes; ++node)
      members_.emplace_back(&cluster_, node);
    cluster_.Run(5 * kSecond);
  }

  Participant& At(int node) { return members_[node].participant; }
  Response Ask(int node, Query query) {
    query.cluster_id = kTestCluster;
    Sign(admin_, query);
    return *Decode<Response>(At(node).HandleQuery(Encode(query)).value());
  }
  void Poll(Coordinator& command) {
    for (int node = 0; node < kNodes; ++node) {
      if (cluster_.alive(node))
        command.HandleResponse(
            At(node).HandleQuery(command.NextQuery(NodeId(node))).value());
    }
    cluster_.Run(10 * kMillisecond);
    command.Tick(cluster_.now());
  }
  // Leaves the nodes in the old epoch, with the SWITCH.
  void Remove(int node) {
    const absl::Status status = TryToRemove(node, /*is_sure=*/true);
    ASSERT_TRUE(status.ok()) << status;
  }
  absl::Status TryToRemove(int node, bool is_sure) {
    Coordinator command(
        {kTestCluster, cluster_.config(0).mode, kValueBytesMax, &admin_},
        TestFounders(kNodes), {}, {});
    for (command.Survey(cluster_.now()); command.is_busy();) Poll(command);
    command.Change({.verb = membership::Verb::kRemove,
                    .number = static_cast<uint32_t>(node + 1),
                    .is_sure = is_sure},
                   cluster_.now());
    while (command.is_busy()) Poll(command);
    Poll(command);
    return command.result();
  }
  void SwapLogs() {
    for (int node = 0; node < kNodes; ++node) {
      std::vector<Record> log;
      if (At(node).MustSwitch()) {
        const Config next = ConfigAfter(*At(node).state().next->transition,
                                        Epoch(1), cluster_.config(node));
        const auto append = [&log](const Record& record) {
          log.push_back(record);
          return absl::OkStatus();
        };
        if (At(node).IsKeeper())
          WriteFirstSnapshot(cluster_.replica(node).store(),
                             At(node).state().batch, next, append)
              .IgnoreError();
        cluster_.config(node) = next;
      }
      if (cluster_.alive(node)) cluster_.Crash(node);
      cluster_.ReplaceDisk(node, log);
    }
    cluster_.DropWhere(nullptr);
  }
  void EnterNextEpoch() {
    SwapLogs();
    for (int node = 0; node < kNodes; ++node) {
      if (At(node).MustSwitch()) cluster_.Restart(node);
    }
    cluster_.Run(5 * kSecond);
  }
  void ExpectEverywhere(const std::string& key, const std::string& value) {
    for (int node = 0; node < kNodes; ++node)
      EXPECT_TRUE(!cluster_.alive(node) || cluster_.Get(node, key) == value)
          << key << " at " << node;
  }
  // Node 0 decides it, and nobody else hears a vote.
  void AcknowledgeOnlyAtNode0(const std::string& key,
                              const std::string& value) {
    cluster_.DropWhere([](const testing::InFlight& sent) {
      return sent.to != 0 && sent.message.kind != MessageKind::kSend &&
             sent.message.instance.origin == NodeId(0);
    });
    ASSERT_TRUE(
        cluster_
            .Call(0, Write{{{MutationKind::kPut, key, value}}}, kMillisecond)
            .status.ok());
  }

  const NameSigner admin_{"admin"};
  testing::Cluster cluster_;
  std::deque<TestMember> members_;
};

TEST_F(ParticipantTest, OnlyALaterResumeByTheOperatorLiftsASeal) {
  Directive forged = SignedDirective(9, Kind::kResume);
  Sign(NameSigner("thief"), forged);
  for (const Directive& directive :
       {SignedDirective(2, Kind::kSeal), SignedDirective(1, Kind::kResume),
        SignedDirective(3, Kind::kDrain), SignedDirective(2, Kind::kResume),
        forged}) {
    At(0).Obey(directive).IgnoreError();
    EXPECT_TRUE(At(0).seal().is_sealed);
    EXPECT_EQ(members_[0].saved.accepted, SignedDirective(2, Kind::kSeal));
  }
  EXPECT_TRUE(At(0).Obey(SignedDirective(3, Kind::kResume)).ok());
  EXPECT_FALSE(At(0).IsPaused() || At(0).seal().is_sealed);
}

// The seal of a killed command may itself keep a member from getting in sync.
TEST_F(ParticipantTest, ARefusedChangeLeavesNoWritesPaused) {
  for (const int node : {1, 2, 3})
    Ask(node, {.directive = SignedDirective(1, Kind::kSeal)});
  cluster_.Put(0, "k", "v");
  members_[0].has_room = false;
  EXPECT_TRUE(absl::IsFailedPrecondition(TryToRemove(4, /*is_sure=*/false)));
  for (int node = 0; node < kNodes; ++node) EXPECT_FALSE(At(node).IsPaused());
  cluster_.Run();
  ExpectEverywhere("k", "v");
  members_[0].has_room = true;
  Remove(4);
}

TEST_F(ParticipantTest, AcceptsNoProposalBelowItsPromise) {
  Ask(0, {.directive = SignedDirective(2, Kind::kDrain)});
  EXPECT_FALSE(
      Ask(0, {.directive = SignedDirective(1, Kind::kPropose, Transition{})})
          .accepted.has_value());
}

TEST_F(ParticipantTest, PromisesNothingThatItCannotSave) {
  members_[0].disk = absl::UnavailableError("full");
  EXPECT_FALSE(At(0).Obey(SignedDirective(1, Kind::kSeal)).ok());
  EXPECT_FALSE(Ask(0, {}).promised.has_value());
}

TEST_F(ParticipantTest, SealedNodesNeitherProposeNorEchoUntilTheyResume) {
  for (const int node : {1, 2, 3})
    Ask(node, {.directive = SignedDirective(1, Kind::kSeal)});
  EXPECT_TRUE(absl::IsResourceExhausted(
      cluster_.Call(1, Write{{{MutationKind::kPut, "k", "refused"}}}).status));
  cluster_.Put(0, "k", "v");
  cluster_.Run();
  ExpectEverywhere("k", "(nil)");
  for (const int node : {1, 2, 3})
    Ask(node, {.directive = SignedDirective(1, Kind::kResume)});
  cluster_.Run();
  ExpectEverywhere("k", "v");
}

TEST_F(ParticipantTest, ANodeBehindTheCutOrOfAnotherBallotKeepsNothing) {
  const Directive seal = SignedDirective(2, Kind::kSeal);
  const std::vector<Seq> reached(kNodes);
  EXPECT_FALSE(Ask(0, {.directive = seal, .prepare = Transition{{1}, reached}})
                   .keeps.has_value());
  EXPECT_FALSE(Ask(0, {.directive = seal,
                       .prepare = Transition{{2}, std::vector(kNodes, Seq(1))}})
                   .keeps.has_value());
  EXPECT_EQ(
      Ask(0, {.directive = seal, .prepare = Transition{{2}, reached}}).keeps,
      Ballot{2});
  EXPECT_EQ(Ask(0, {.directive = SignedDirective(3, Kind::kSeal)}).keeps,
            Ballot{2});
}

TEST_F(ParticipantTest, ANodeThatHasForgottenVotesGivesNoReport) {
  cluster_.DropWhere([](const testing::InFlight& sent) {
    return (sent.message.kind == MessageKind::kSend && sent.to != 1) ||
           (sent.message.kind == MessageKind::kEcho && sent.from != 1);
  });
  cluster_.Put(0, "k", "v");
  cluster_.Run();
  cluster_.Crash(1);
  cluster_.LoseDisk(1);
  cluster_.Restart(1);
  cluster_.Run();
  ASSERT_TRUE(Ask(1, {}).has_data);

  EXPECT_FALSE(Ask(1, {.directive = SignedDirective(1, Kind::kSeal)})
                   .report.has_value());
  EXPECT_TRUE(Ask(2, {.directive = SignedDirective(1, Kind::kSeal)})
                  .report.has_value());

  // Unless the member that it may be waiting for is dead for good.
  Directive excluding = SignedDirective(2, Kind::kSeal);
  excluding.excluded = NodeSet::FirstN(1);
  Sign(admin_, excluding);
  EXPECT_TRUE(Ask(1, {.directive = excluding}).report.has_value());
}

TEST_F(ParticipantTest,
       AWriteThatOnlyADeadMemberDecidedSurvivesUnlessItWasDeleted) {
  const std::string pages(2 * kPageBytes + 1, 'v');
  AcknowledgeOnlyAtNode0("kept", pages);
  AcknowledgeOnlyAtNode0("deleted", "v");
  cluster_.Crash(0);
  ASSERT_TRUE(cluster_.Call(1, Write{{{MutationKind::kDelete, "deleted"}}})
                  .status.ok());
  Remove(0);
  ExpectEverywhere("kept", "(nil)");
  EnterNextEpoch();
  ExpectEverywhere("kept", pages);
  EXPECT_EQ(cluster_.replica(1).store().entries().size(), 1u);
}

TEST_F(ParticipantTest,
       TheClosingBatchAndLaterWritesWinWhateverTheOldTimestamps) {
  Store store;
  store.Restore("closed",
                {.version = {Timestamp(uint64_t{1} << 60)}, .value = "old"});
  store.Restore("other", {.version = {Timestamp(uint64_t{1} << 60)},
                          .value = "old",
                          .expires_at = kExpiryMax});
  const Config next = ConfigAfter({.next = TestFounders(1), .start = Seq(99)},
                                  Epoch(1), cluster_.config(0));
  std::vector<Record> log;
  ASSERT_TRUE(WriteFirstSnapshot(store, RunOf("closed", "new"), next,
                                 [&](const Record& record) {
                                   log.push_back(record);
                                   return absl::OkStatus();
                                 })
                  .ok());
  const auto replica = Replica::Create(next, log).value();
  const Version lowest{.seq = Seq(99)};
  EXPECT_EQ(*replica->store().Find("closed"),
            (Entry{.version = lowest, .value = "new"}));
  EXPECT_EQ(
      *replica->store().Find("other"),
      (Entry{.version = lowest, .value = "old", .expires_at = kExpiryMax}));
}

TEST_F(ParticipantTest, NoResumeFollowsASwitch) {
  Remove(0);
  EXPECT_TRUE(At(0).IsRemoved());
  Ask(1, {.directive = SignedDirective(99, Kind::kResume)});
  EXPECT_TRUE(At(1).seal().is_sealed && At(1).IsKeeper());
}

TEST_F(ParticipantTest,
       MembersWithoutTheDataServeNothingUntilTheyHaveFetchedIt) {
  cluster_.Put(0, "k", "v");
  Remove(2);
  for (const int node : {0, 1}) ASSERT_TRUE(At(node).NoteLogLost().ok());
  SwapLogs();
  for (const int node : {0, 1, 3}) cluster_.Restart(node);
  EXPECT_FALSE(cluster_.Call(0, Get{.key = "k", .stale = true}, 20 * kSecond)
                   .status.ok());
  cluster_.Restart(4);
  cluster_.Run();
  ExpectEverywhere("k", "v");
  EXPECT_TRUE(
      cluster_.Call(0, Get{.key = "k", .at_least = {NodeId(63), Seq(1)}})
          .status.ok());
}

TEST_F(ParticipantTest, TombstonesAreCollectedDespiteAGapInTheNumbers) {
  Remove(2);
  EnterNextEpoch();
  for (const char* key : {"a", "b", "c"})
    ASSERT_TRUE(
        cluster_.Call(0, Write{{{MutationKind::kDelete, key}}}).status.ok());
  cluster_.Run(120 * kSecond);
  EXPECT_EQ(cluster_.replica(4).store().entries().size(), 1u);
}

class BroadcastParticipantTest : public ParticipantTest {
 protected:
  BroadcastParticipantTest() : ParticipantTest(Mode::kBroadcast) {}
};

TEST_F(BroadcastParticipantTest, ASealedNodeIgnoresAnExcludedMember) {
  Directive seal = SignedDirective(1, Kind::kSeal);
  seal.excluded = NodeSet::FirstN(1);
  Sign(admin_, seal);
  Ask(1, {.directive = seal});
  cluster_.Call(0, Write{{{MutationKind::kPut, "k", "late"}}}, kMillisecond);
  cluster_.Run(10 * kMillisecond);
  EXPECT_EQ(cluster_.Get(2, "k"), "late");
  EXPECT_EQ(cluster_.replica(1).store().Find("k"), nullptr);
}

TEST_F(BroadcastParticipantTest, AnInterruptedCommandKeepsItsExclusions) {
  cluster_.Crash(0);
  Coordinator command({kTestCluster, Mode::kBroadcast, kValueBytesMax, &admin_},
                      TestFounders(kNodes), {}, {});
  for (command.Survey(cluster_.now()); command.is_busy();) Poll(command);
  command.Change(
      {.verb = membership::Verb::kRemove, .number = 1, .is_sure = true},
      cluster_.now());
  for (command.Cancel(/*is_sure=*/false, cluster_.now()); command.is_busy();)
    Poll(command);
  EXPECT_FALSE(At(1).IsPaused());
  EXPECT_EQ(At(1).state().promised->excluded, NodeSet::FirstN(1));
}

TEST_F(BroadcastParticipantTest,
       WritesThatReachedOneSurvivorReachAllAlsoAfterAGap) {
  cluster_.DropWhere([](const testing::InFlight& sent) {
    return sent.from == 0 &&
           (sent.to != 1 || sent.message.instance.seq == Seq(2));
  });
  for (const char* key : {"first", "lost", "third"})
    cluster_.Call(0, Write{{{MutationKind::kPut, key, "v"}}}, kMillisecond);
  cluster_.Crash(0);
  EXPECT_EQ(KeysIn(PendingMutations(cluster_.replica(1))),
            std::vector<std::string>{"third"});
  Remove(0);
  EnterNextEpoch();
  ExpectEverywhere("first", "v");
  ExpectEverywhere("third", "v");
}

}  // namespace
}  // namespace distdb::epoch
