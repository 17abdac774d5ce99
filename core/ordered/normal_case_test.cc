#include "core/ordered/normal_case.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/event.h"
#include "core/ordered/component_test_util.h"
#include "core/ordered/limits.h"
#include "core/ordered/messages.h"

namespace distdb::ordered {
namespace {

using NormalCaseTest = ComponentTest;

TEST_F(NormalCaseTest, VotesOnlyAfterTheSync) {
  Receive(Opening(1));
  EXPECT_TRUE(TakeSent<Accept>().empty());
  Sync();
  EXPECT_EQ(TakeSent<Accept>().at(0).index, 1u);
}

TEST_F(NormalCaseTest, DoesNotVoteAfterLeavingTheView) {
  Receive(Opening(1));
  EnterNextView();
  Sync();
  EXPECT_TRUE(TakeSent<Accept>().empty());
}

TEST_F(NormalCaseTest, AbandonsALeaderThatForgesAnEntry) {
  Receive(Opening(1, /*signer=*/1));
  Sync();
  EXPECT_TRUE(TakeSent<Accept>().empty());
  EXPECT_TRUE(monitor_.Suspects());
  EXPECT_EQ(effects_.faults.at(0).node, NodeId(1));
}

TEST_F(NormalCaseTest, ReordersEntriesThatOvertakeEachOther) {
  EXPECT_FALSE(
      normal_case_.HandleOrder(NodeId(1), OrderOf(Opening(2), 2), effects_));
  EXPECT_FALSE(
      normal_case_.HandleOrder(NodeId(2), OrderOf(Opening(1), 1), effects_));
  EXPECT_TRUE(
      normal_case_.HandleOrder(NodeId(1), OrderOf(Opening(1), 1), effects_));
  normal_case_.Advance(effects_);
  EXPECT_EQ(log_.last_index(), 2u);
}

class HungLeaderTest : public ComponentTest {
 protected:
  HungLeaderTest()
      : ComponentTest(
            {.ordered = {.uncommitted_entries = 1, .queued_votes = 1}}) {}
};

// Its disk syncs nothing, so it can vote for none of them.
TEST_F(HungLeaderTest, KeepsABoundedNumberOfItsOwnSeals) {
  node_.views.Install({.view = 4});
  node_.views.Lead();
  for (uint32_t i = 1; i <= 20; ++i) {
    log_.Append(Opening(i), /*record=*/0);
    normal_case_.Tick(effects_);
  }
  EXPECT_EQ(TakeSent<Seal>().size(), 20u);
  EXPECT_LE(normal_case_.queued_seals(), 3u);
}

class MergeTest : public ComponentTest {
 protected:
  Draft DraftOf(const Place& fork, const Entry& entry) const {
    return {.fork = fork,
            .items = {{.entry = entry,
                       .content = digester_.Compute(entry.instance,
                                                    entry.payload.bytes()),
                       .digest = After(fork, entry).digest}}};
  }
};

TEST_F(MergeTest, NoFetchedEntryFollowsAnotherLogThatHasCommittedMeanwhile) {
  const Draft draft = DraftOf(After({}, Opening(1)), Opening(3));
  Apply(Opening(2));
  normal_case_.Merge(draft, /*committed=*/0, effects_);
  EXPECT_EQ(Head(), After({}, Opening(2)));
}

TEST_F(MergeTest, NoFetchedEntryReplacesTheInitialLogBeforeTheVoteForIt) {
  log_.Append(Opening(1), /*record=*/0);
  const Place initial = Head();
  node_.views.Install({.view = 2, .place = initial});
  normal_case_.Merge(DraftOf({}, Opening(2)), /*committed=*/0, effects_);
  EXPECT_EQ(Head(), initial);
}

class ReorderTest : public ComponentTest {
 protected:
  void OrderRange(uint32_t first, uint32_t last) {
    for (uint32_t i = first; i <= last; ++i)
      normal_case_.HandleOrder(NodeId(1), OrderOf(Opening(i), i), effects_);
  }
  void CatchUpTo(uint32_t last) {
    for (uint32_t i = 1; i <= last; ++i) Apply(Opening(i));
    normal_case_.Advance(effects_);
  }
};

TEST_F(ReorderTest, ForgetsWhatAFetchHasPassedAndAppendsTheRest) {
  OrderRange(50, 100);
  CatchUpTo(70);
  EXPECT_EQ(log_.last_index(), 100u);
  EXPECT_EQ(normal_case_.buffered().bytes(), 0u);
}

TEST_F(ReorderTest, AFullBufferKeepsTheLatestEntries) {
  OrderRange(2, kReorderEntriesMax + 100);
  EXPECT_EQ(normal_case_.buffered().size(), kReorderEntriesMax);
  CatchUpTo(kReorderEntriesMax);
  EXPECT_EQ(log_.last_index(), kReorderEntriesMax + 100);
}

TEST_F(ReorderTest, BoundsTheBytesAndCountsADuplicateOnce) {
  const size_t size = ReorderBytesMax(node_.config) / 20;
  const Entry large{.payload = Payload(std::string(size, 'x'))};
  for (Index i = 4; i < 100; ++i)
    normal_case_.HandleOrder(NodeId(1), OrderOf(large, i / 2), effects_);
  EXPECT_EQ(normal_case_.buffered().size(), 20u);
}

TEST_F(ReorderTest, AppendsNothingOfAnAbandonedLeader) {
  OrderRange(2, 3);
  monitor_.Abandon(effects_);
  CatchUpTo(1);
  EXPECT_EQ(log_.last_index(), 1u);
}

TEST_F(ReorderTest, EntriesPastAFullWindowWaitForACommit) {
  const auto window = static_cast<uint32_t>(node_.Window());
  OrderRange(1, window + 5);
  for (const int peer : {1, 2, 3}) Vote(peer, log_.chain().PlaceAt(3));
  normal_case_.Advance(effects_);
  EXPECT_EQ(log_.last_index(), window + 3);
}

TEST_F(NormalCaseTest, AForgedSealGetsNoVoteAndAccusesNobody) {
  log_.Append(Opening(1), /*record=*/0);
  log_.MarkAllVerified();
  for (const Place& place : {After({}, Opening(2)), Head()}) {
    const Payload forged(Signed(2, Purpose::kOrder, 1, place));
    normal_case_.HandleSeal(NodeId(1), Tell(Seal{1, 1}, {}, forged), effects_);
    normal_case_.Advance(effects_);
    Sync();
  }
  EXPECT_EQ(log_.accepted_index(), 0u);
  EXPECT_TRUE(effects_.faults.empty());
}

TEST_F(NormalCaseTest, ForgedSealsAreNotWrittenWithoutEnd) {
  log_.Append(Opening(1), /*record=*/0);
  const Payload forged(Signed(2, Purpose::kOrder, 1, Head()));
  for (int i = 0; i < 20; ++i) {
    normal_case_.HandleSeal(NodeId(1), Tell(Seal{1, 1}, {}, forged), effects_);
    normal_case_.Advance(effects_);
    normal_case_.Tick(effects_);
    normal_case_.Tick(effects_);
    Sync();
  }
  EXPECT_LE(node_.wal.durable_seals(), 2u);
  EXPECT_TRUE(monitor_.Suspects());
}

TEST_F(NormalCaseTest, AnAbstentionOutlastsARestart) {
  normal_case_.Resume(/*abstains_in=*/1);
  AcceptEntries(1);
  EXPECT_EQ(log_.accepted_index(), 0u);
}

TEST_F(NormalCaseTest, VotesOnlyForExtensionsOfTheInitialLog) {
  node_.views.Install({.view = 1, .place = After({}, Opening(9))});
  AcceptEntries(2);
  EXPECT_EQ(log_.accepted_index(), 0u);
}

TEST_F(NormalCaseTest, MergesNoDraftThatForksFromAnotherLog) {
  Apply(Opening(1));
  const Place fork = After({}, Opening(2));
  normal_case_.Merge({fork, {{Opening(3), {}, After(fork, Opening(3)).digest}}},
                     /*committed=*/2, effects_);
  EXPECT_EQ(log_.last_index(), 1u);
}

using StableWindowTest = SmallWindowTest;

TEST_F(StableWindowTest, NoVoteIsAWindowPastWhatTheOthersHaveRecorded) {
  AcceptEntries(2);
  log_.Commit(2, CommitReason::kQuorum);
  Receive(Opening(3));
  Sync();
  EXPECT_EQ(log_.accepted_index(), 2u);
}

TEST_F(NormalCaseTest, DoesNotAbstainInAViewThatIsNotInstalled) {
  node_.views.Enter(2);
  normal_case_.Abstain(effects_);
  EXPECT_FALSE(normal_case_.abstains());
}

TEST_F(NormalCaseTest, QueuesNoSealThatACheckpointHasPassed) {
  log_.Install(
      {.place = {5, Digest{{1}}}, .sessions = log_.applied_sessions()});
  for (const Index index : {4, 6}) {
    const Payload head(Signed(1, Purpose::kOrder, 1, {index, Digest()}));
    normal_case_.HandleSeal(NodeId(1), Tell(Seal{1, index}, {}, head),
                            effects_);
    EXPECT_EQ(normal_case_.queued_seals(), index == 6 ? 1u : 0u);
  }
}

// Five votes of seven allow a lock, and six commit.
class SevenVotersTest : public ComponentTest {
 protected:
  SevenVotersTest() : ComponentTest({.nodes = 7}) {}
};

TEST_F(SevenVotersTest, ALockIsNotReportedWhileTheDiskIsRevoked) {
  AcceptEntries(1);
  for (const int peer : {1, 2, 3, 4}) Vote(peer, Head());
  normal_case_.Advance(effects_);
  Pass(kSecond);
  normal_case_.Advance(effects_);
  effects_.send.clear();
  node_.disk.Revoke();
  Sync();
  EXPECT_TRUE(TakeSent<Accept>().empty());
  node_.disk.Admit(/*generation=*/1, /*record=*/0);
  Sync();
  EXPECT_EQ(TakeSent<Accept>().at(0).locked, 1u);
}

}  // namespace
}  // namespace distdb::ordered
