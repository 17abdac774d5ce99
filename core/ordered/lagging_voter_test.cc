// A voter that has missed view changes, checkpoints or a reconfiguration catches up. It keeps
// its vote, and blames no correct node.

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/base/digest.h"
#include "core/config.h"
#include "core/numbers.h"
#include "core/ordered/component_test_util.h"
#include "core/ordered/inspector.h"
#include "core/ordered/log_selector.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/ordered/quorums.h"
#include "core/ordered/test_util.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {
namespace {

class LaggingVoterTest : public ComponentTest {
 protected:
  void CertifyEndOfConfiguration(const Place& end) {
    for (const int voter : {2, 3}) {
      reconfiguration_.HandleEndorsement(
          NodeId(voter),
          {end, NotaryOf(voter).Sign(Purpose::kSafe, FirstViewOf(1), end)},
          effects_);
    }
  }
  void AnswerWithFirstEntry(const Entry& entry) {
    fetcher_.HandleEntry(fetcher_.source(),
                         OrderOf(entry, 1, TakeSent<Ask>().at(0).number),
                         effects_);
  }
};

// Otherwise two voters could join each other and withdraw in turn, for ever.
TEST_F(LaggingVoterTest, NeverWithdrawsFromAViewChangeThatItHasJoined) {
  for (const View requested : {1, 0}) {
    for (const int voter : {2, 3})
      monitor_.NoteRequest(NodeId(voter), requested);
    monitor_.CountRequests(effects_);
    monitor_.MaybeWithdraw(effects_);
    EXPECT_TRUE(monitor_.Suspects());
  }
  EXPECT_EQ(TakeSent<GiveUp>().size(), 1u);
}

TEST_F(LaggingVoterTest, LeadsAlthoughACheckpointHasReplacedItsInitialLog) {
  node_.views.Install({2, {9, Digest{{1}}}});
  log_.Install(
      {.place = {5, Digest{{2}}}, .sessions = log_.applied_sessions()});
  std::vector<Witness> witnesses;
  for (const int voter : {1, 2, 3})
    witnesses.push_back(
        {.node = NodeId(voter), .view = 3, .begun = Head(), .base = Head()});
  const auto selection = LogSelector(node_, &log_, &fetcher_)
                             .Select(witnesses, /*is_strict=*/true, effects_);
  EXPECT_EQ(selection.value_or(LogSelector::Selection()).head, Head());
}

TEST_F(LaggingVoterTest, CommitsALogThatIsCertifiedWhileItIsFetched) {
  const Place end = After(Head(), Opening(9));
  AcceptEntries(1);
  fetcher_.Fetch({1, end}, NodeId(2), effects_);
  CertifyEndOfConfiguration(end);
  AnswerWithFirstEntry(Opening(9));
  EXPECT_EQ(Head(), end);
  EXPECT_EQ(log_.commit_index(), end.index);
}

TEST_F(LaggingVoterTest, BlamesNoLeaderForALogThatALaterViewHasCommitted) {
  const Place sealed = After(Head(), Opening(1));
  const Place end = After(Head(), Opening(9));
  normal_case_.HandleSeal(
      NodeId(1),
      Tell(Seal{1, 1}, {}, Payload(Signed(1, Purpose::kOrder, 1, sealed))),
      effects_);
  CertifyEndOfConfiguration(end);
  AnswerWithFirstEntry(Opening(9));
  normal_case_.Advance(effects_);
  EXPECT_EQ(Head(), end);
  EXPECT_TRUE(node_.views.is_abandoned());
  EXPECT_TRUE(effects_.faults.empty());
}

// Compacted entries without a checkpoint would suggest that its own disk is an old copy.
TEST_F(LaggingVoterTest, ForgetsCompactionsWithTheCheckpointsThatExplainThem) {
  const Payload state(
      WriteState({.place = {.index = 5}, .sessions = log_.applied_sessions()}));
  for (const int voter : {1, 2}) {
    attestations_.Add(NodeId(voter), {5, 1, state});
    attestations_.NoteCompacted(NodeId(voter), 5);
    node_.peers.SetLink(NodeId(voter), false);
  }
  transfer_.MaybeStart(effects_);
  EXPECT_FALSE(attestations_.IsAnyAhead());
  EXPECT_FALSE(attestations_.AreNeededEntriesCompacted());
}

// Node 1 leads, and commits with the votes of node 3, which then fails, and of one voter that
// learns of no commit. The fourth voter misses everything. Either of these leads next.
TEST(LaggingLeaderTest, StartsItsViewAlthoughOnlyOneVoterKnowsTheCommits) {
  const std::pair<int, Index> cases[] = {{0, 2}, {0, 4}, {2, 2}, {2, 4}};
  for (const auto& each : cases) {
    SCOPED_TRACE(&each - cases);
    const int cut_off = each.first;
    const Index commits = each.second;
    testing::Cluster cluster(4, [](Config& config) {
      testing::UseOrdered(config);
      config.ordered.uncommitted_entries = 4;
    });
    cluster.Run(2 * kSecond);
    cluster.DropWhere([cut_off](const testing::InFlight& sent) {
      return sent.to == cut_off || (sent.to == 2 - cut_off &&
                                    sent.message.kind == MessageKind::kAccept);
    });
    for (Index i = 0; i < commits; ++i) {
      cluster.Put(1, "k", std::to_string(i));
      cluster.Run(kMillisecond);
    }
    const Inspector next_leader = EngineAt(cluster, 2);
    ASSERT_EQ(EngineAt(cluster, 1).decided(), next_leader.decided() + commits);

    cluster.Crash(3);
    cluster.DropWhere([](const testing::InFlight& sent) {
      return sent.message.kind != MessageKind::kGiveUp &&
             sent.message.kind != MessageKind::kLeft;
    });
    // Only node 1 accepts its own, which the next view must therefore keep.
    for (const int node : {0, 1, 2}) cluster.Put(node, "k", "waits");
    for (int i = 0; i < 1'000 && next_leader.view() == 1; ++i)
      cluster.Run(10 * kMillisecond);
    cluster.DropWhere(nullptr);
    cluster.Put(0, "last", "v");
    cluster.Run();
    EXPECT_EQ(cluster.Get(2, "last"), "v");
    EXPECT_EQ(next_leader.view(), 2u);
  }
}

// Node 0 of four receives only what the test sends it.
class CutOffVoterTest : public ::testing::Test {
 protected:
  CutOffVoterTest() {
    cluster_.Run(kSecond);
    cluster_.DropWhere([](const testing::InFlight&) { return true; });
  }

  Inspector engine() { return EngineAt(cluster_, 0); }
  void Receive(int from, const auto& numbers, std::string payload) {
    cluster_.Inject(
        from, 0,
        Tell(numbers, cluster_.Id(from, 0), Payload(std::move(payload))));
    cluster_.Settle();
  }
  void ReceiveCertificate(View view, const Place& head) {
    Beginning certificate{.view = view, .place = head};
    for (const int voter : {1, 2}) {
      certificate.safes.emplace_back(
          NodeId(voter),
          EngineAt(cluster_, voter).notary().Sign(Purpose::kSafe, view, head));
    }
    std::string payload;
    AppendBeginning(payload, certificate);
    Receive(1, Begun{view, head.index}, std::move(payload));
  }
  void FailToFetchCompactedEntries() {
    const Place head{50, Digest{{1}}};
    for (const int voter : {1, 2}) Receive(voter, Vouch{40}, "");
    ReceiveCertificate(2, head);
    ASSERT_TRUE(engine().fetcher().IsFetching(head));
    cluster_.Run();
    ASSERT_FALSE(engine().fetcher().IsFetching(head));
  }

  testing::Cluster cluster_{
      4, [](Config& config) { config.mode = Mode::kOrdered; }};
};

TEST_F(CutOffVoterTest, KeepsItsVoteWhileItWaitsForEqualCheckpoints) {
  Receive(1, Vouch{40, 1}, "a checkpoint");
  Receive(2, Vouch{45, 1}, "another checkpoint");
  FailToFetchCompactedEntries();
  EXPECT_TRUE(engine().CanVote());
}

TEST_F(CutOffVoterTest, GivesUpItsVoteIfNoCheckpointExplainsTheCompaction) {
  FailToFetchCompactedEntries();
  EXPECT_FALSE(engine().CanVote());
}

TEST_F(CutOffVoterTest, NoViewInterruptsItsFetchOfAConfigurationsFinalLog) {
  const Place end{50, Digest{{1}}};
  ReceiveCertificate(FirstViewOf(1), end);
  ASSERT_TRUE(engine().fetcher().IsFetching(end));
  ReceiveCertificate(2, {40, Digest{{2}}});
  EXPECT_TRUE(engine().fetcher().IsFetching(end));
}

}  // namespace
}  // namespace distdb::ordered
