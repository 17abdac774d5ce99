#include "core/ordered/proposer.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "core/base/node_set.h"
#include "core/ordered/component_test_util.h"
#include "core/store/batch.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {
namespace {

using ProposerTest = ComponentTest;

TEST_F(ProposerTest, BroadcastsAfterHalfATimeout) {
  proposer_.Propose(Payload(testing::PutPayload("k", "v")), effects_);
  EXPECT_EQ(effects_.send.back().to, NodeSet::Of(NodeId(1)));
  Pass(monitor_.Timeout() / 2);
  proposer_.Tick(effects_);
  EXPECT_EQ(effects_.send.back().to, node_.others());
}

TEST_F(ProposerTest, BroadcastsOnlyTheFirstOfManyLargeProposals) {
  const Payload large(testing::PutPayload("k", std::string(1 << 20, 'v')));
  for (int i = 0; i < 3; ++i) proposer_.Propose(large, effects_);
  effects_.send.clear();
  proposer_.Retry(/*broadcast=*/true, effects_);
  ASSERT_EQ(effects_.send.size(), 3u);
  for (const Envelope& sent : effects_.send) {
    const bool is_first = &sent == &effects_.send.front();
    EXPECT_EQ(sent.to, is_first ? node_.others() : NodeSet::Of(NodeId(1)));
  }
}

TEST_F(ProposerTest, ForwardsASignedProposalOnceAndAForgedOneNever) {
  proposer_.HandleProposal(NodeId(2), 1, Opening(1, /*signer=*/2), effects_);
  EXPECT_TRUE(monitor_.forwarded().empty());
  proposer_.HandleProposal(NodeId(3), 1, Opening(1), effects_);
  proposer_.HandleProposal(NodeId(2), 1, Opening(1), effects_);
  EXPECT_EQ(TakeSent<sequence::Propose>().size(), 1u);
}

TEST_F(ProposerTest, NoSessionNumberThatAPeerNamesLowersItsOwn) {
  node_.disk.Revoke();
  node_.disk.MarkLost(/*replaces=*/0);
  for (const uint32_t named : {5000u, 0u, ~0u - 1, ~0u}) {
    const uint32_t before = node_.proposals.session();
    proposer_.RenewSession(named);
    EXPECT_GE(node_.proposals.session(), before);
  }
}

TEST_F(ProposerTest, NoOtherSessionRestartsTheTimerOfAWatchedProposal) {
  for (const uint32_t session : {2, 1, 3}) {
    proposer_.HandleProposal(NodeId(3), 1, Opening(session), effects_);
    EXPECT_EQ(monitor_.forwarded().at(NodeId(3)).session, 2u);
  }
}

TEST_F(ProposerTest, AWriteThatIsAppliedBetweenTwoSessionsLeavesTheWindow) {
  const InstanceId id =
      proposer_.Propose(Payload(testing::PutPayload("k", "v")), effects_);
  const Entry write{0, 1, id, effects_.send.back().message.payload};
  proposer_.RenewSession(2);
  for (const Entry& entry :
       {write, Entry{0, 2, {Epoch(1)}, proposer_.Opening()}}) {
    Apply(entry);
    proposer_.NoteApplied(&entry);
  }
  EXPECT_TRUE(node_.proposals.is_open());
  EXPECT_FALSE(node_.proposals.IsWaiting());
}

TEST_F(ProposerTest, TheOpeningOfAnotherProcessOpensNoSession) {
  node_.proposals.Renew(1, node_.now);
  const Entry other{0, 1, {Epoch(1)}, Opening(1).payload};
  Apply(other);
  proposer_.NoteApplied(&other);
  EXPECT_EQ(node_.proposals.session(), 2u);
}

// Session 1 of nodes 0 and 3 is open.
class OpenSessionsTest : public ComponentTest {
 protected:
  OpenSessionsTest() {
    Apply({0, 1, {Epoch(1)}});
    Apply(Opening(1));
  }
  void Propose(size_t bytes = 1) {
    proposer_.Propose(
        Payload(testing::PutPayload("k", std::string(bytes, 'v'))), effects_);
  }
  Entry OwnWrite() {
    Propose();
    const Message sent = effects_.send.back().message;
    effects_.send.clear();
    return {0, 1, sent.instance, sent.payload};
  }
  static Entry OfNode3(Entry write, uint64_t seq) {
    write.instance = {Epoch(1), NodeId(3), Seq(seq)};
    return write;
  }
  void Lead() {
    node_.views.Install({.view = 4});
    node_.views.Lead();
  }
  void FillDiskDuringCheckpoint() {
    node_.wal.snapshots().Begin({}, effects_);
    node_.wal.snapshots().Refuse(effects_.persist.back().token, node_.now);
  }
};

TEST_F(OpenSessionsTest, ALeaderLeavesTheLastSpaceToTheCheckpoint) {
  Lead();
  Propose();
  FillDiskDuringCheckpoint();
  Propose();
  EXPECT_EQ(log_.last_index(), 3u);
}

TEST_F(OpenSessionsTest, AFollowerLeavesTheLastSpaceToTheCheckpoint) {
  EXPECT_TRUE(
      normal_case_.HandleOrder(NodeId(1), OrderOf(OwnWrite(), 3), effects_));
  FillDiskDuringCheckpoint();
  EXPECT_FALSE(
      normal_case_.HandleOrder(NodeId(1), OrderOf(OwnWrite(), 4), effects_));
}

TEST_F(OpenSessionsTest, ANewConfigurationDropsOnlyTheInvalidHeldWrites) {
  const Entry write = OwnWrite();
  held_.Add(write);
  held_.Add(OfNode3(write, 1));
  proposer_.NoteConfigurationStarted();
  EXPECT_EQ(held_.origins(), NodeSet::Of(NodeId(0)));
}

TEST_F(OpenSessionsTest, AnOrderedWriteIsForwardedOnlyDuringAViewChange) {
  const Entry write{0, 1, {Epoch(1), NodeId(3), Seq(1)}, Opening(1).payload};
  held_.Add(write);
  log_.Append(write, /*record=*/0);
  proposer_.AdvanceHeld(effects_);
  EXPECT_TRUE(TakeSent<sequence::Propose>().empty());
  node_.views.Enter(2);
  proposer_.Retry(/*broadcast=*/false, effects_);
  EXPECT_EQ(TakeSent<sequence::Propose>().size(), 1u);
}

class CongestionTest : public OpenSessionsTest {
 protected:
  // To whom the proposer sends something after so much more time.
  NodeSet ReceiversAfter(Duration time) {
    effects_.send.clear();
    Pass(time);
    proposer_.Tick(effects_);
    NodeSet receivers;
    for (const Envelope& sent : effects_.send) receivers = receivers | sent.to;
    return receivers;
  }

  const Duration timeout_ = node_.config.raft.election_timeout;
};

TEST_F(CongestionTest, OnlyTheFirstBroadcastUsesABusyLink) {
  Propose();
  node_.peers.NoteTransit({.peer = NodeId(2), .to_peer = true});
  EXPECT_EQ(ReceiversAfter(timeout_ / 2), node_.others());
  EXPECT_EQ(ReceiversAfter(timeout_), node_.others().Without(NodeId(2)));
  node_.peers.NoteTransit({.peer = NodeId(2)});
  EXPECT_EQ(ReceiversAfter(2 * timeout_), node_.others());
}

TEST_F(CongestionTest, ABroadcastIsNotRepeatedWithinATimeout) {
  Propose();
  EXPECT_EQ(ReceiversAfter(timeout_ / 2), node_.others());
  EXPECT_EQ(ReceiversAfter(timeout_ - 1), NodeSet());
  EXPECT_EQ(ReceiversAfter(1), node_.others());
}

TEST_F(CongestionTest,
       BehindLargeEntriesAProposalIsNotRepeatedBeforeItsBroadcast) {
  const Entry large{
      0, 1, {Epoch(1), NodeId(3), Seq(1)}, Payload(std::string(700'000, 'v'))};
  monitor_.pace().NoteApplied(node_.now, large, /*usual=*/0, timeout_);
  Propose();
  EXPECT_EQ(ReceiversAfter(2 * timeout_ - 1), NodeSet());
  EXPECT_EQ(ReceiversAfter(1), node_.others());
}

TEST_F(CongestionTest, TheFirstLargeProposalGetsAsMuchTimeAsLaterOnes) {
  Propose(/*bytes=*/700'000);
  EXPECT_EQ(ReceiversAfter(2 * timeout_ - 1), NodeSet());
  EXPECT_EQ(ReceiversAfter(1), node_.others());
}

class QueueTest : public CongestionTest {
 protected:
  // Proposes a write, ahead of which another node's entries commit at that rate for so long.
  // Returns the time until the write is broadcast.
  Duration TimeUntilBroadcast(size_t bytes_per_timeout, Duration time) {
    constexpr int kSteps = 20;
    const Entry other{0,
                      1,
                      {Epoch(1), NodeId(3), Seq(1)},
                      Payload(std::string(bytes_per_timeout / kSteps, 'v'))};
    const Time start = node_.now;
    Propose();
    monitor_.UpdateTimer();
    while (ReceiversAfter(timeout_ / kSteps) != node_.others()) {
      if (node_.now > start + time) continue;
      monitor_.NoteCommit();
      monitor_.NoteApplied(other, /*latency=*/0);
    }
    return node_.now - start;
  }
};

TEST_F(QueueTest, AWriteBehindAShortQueueIsNeitherBroadcastNorOverdue) {
  EXPECT_GT(TimeUntilBroadcast(256 << 10, 2 * timeout_), timeout_);
  EXPECT_GT(monitor_.NextDeadline(), node_.now);
}

TEST_F(QueueTest, NoTrafficHidesCensorshipForTwoTimeouts) {
  EXPECT_LE(TimeUntilBroadcast(2 << 20, 10 * timeout_), timeout_ * 5 / 4);
  EXPECT_LE(monitor_.NextDeadline(), node_.now + timeout_ / 2);
}

TEST_F(QueueTest, ALeaderThatFallsSilentGainsNoTime) {
  EXPECT_LE(TimeUntilBroadcast(2 << 20, timeout_ / 10), timeout_ * 6 / 10);
}

TEST_F(CongestionTest, ABroadcastSparesTheLeaderThatHasOrderedTheWrite) {
  log_.Append(OwnWrite(), /*record=*/0);
  EXPECT_EQ(ReceiversAfter(timeout_ / 2),
            node_.others().Without(node_.leader()));
}

TEST_F(CongestionTest, TheBroadcastBacksOffForAtMostTwoElectionTimeouts) {
  for (int i = 0; i < 6; ++i) monitor_.BackOff();
  Propose();
  EXPECT_EQ(ReceiversAfter(2 * timeout_ - 1), NodeSet::Of(node_.leader()));
  EXPECT_EQ(ReceiversAfter(1), node_.others());
}

TEST_F(CongestionTest,
       OnlyTheOldestWriteIsBroadcastAfterHalfOfTheBackedOffTimeout) {
  for (int i = 0; i < 4; ++i) monitor_.BackOff();
  node_.peers.NoteTransit({.peer = node_.leader(), .from_peer = true});
  Propose();
  Propose();
  EXPECT_EQ(ReceiversAfter(8 * timeout_ - 1), NodeSet());
  EXPECT_EQ(ReceiversAfter(1), node_.others());
  EXPECT_EQ(effects_.send.back().to, NodeSet::Of(node_.leader()));
}

TEST_F(OpenSessionsTest, NoOriginTakesMoreThanItsShareOfTheWindow) {
  const Entry write = OwnWrite();
  Lead();
  const Index share = node_.WindowOf(NodeId(3));
  for (uint64_t seq = 1; seq <= share + 1; ++seq)
    held_.Add(OfNode3(write, seq));
  proposer_.AdvanceHeld(effects_);
  EXPECT_EQ(log_.last_index() - log_.applied_index(), share);
}

TEST_F(OpenSessionsTest, AnOpeningWaitsForItsTurnInAFullWindow) {
  Entry write = OwnWrite();
  write.payload = Payload(std::string(1 << 20, 'x'));
  Lead();
  for (uint64_t seq = 1; !normal_case_.IsWindowFull(); ++seq)
    log_.Append(OfNode3(write, seq), /*record=*/0);
  const Index full = log_.last_index();
  held_.Add(write);
  proposer_.HandleProposal(NodeId(3), node_.view(), Opening(2), effects_);
  proposer_.AdvanceHeld(effects_);
  ASSERT_EQ(log_.last_index(), full);
  log_.Commit(log_.commit_index() + 1, CommitReason::kQuorum);
  proposer_.AdvanceHeld(effects_);
  ASSERT_GT(log_.last_index(), full);
  EXPECT_FALSE(log_.entries().At(full + 1).IsWrite());
}

TEST_F(OpenSessionsTest, AWriteGoesBetweenTwoOpeningsThatHaveWaited) {
  const Entry write = OwnWrite();
  Lead();
  proposer_.HandleProposal(NodeId(3), node_.view(), Opening(2), effects_);
  for (const uint32_t session : {3, 4}) {
    proposer_.HandleProposal(NodeId(3), node_.view(), Opening(session),
                             effects_);
    if (session == 4) held_.Add(write);
    Sync();
    log_.Commit(log_.last_index(), CommitReason::kQuorum);
    log_.ApplyNext();
    proposer_.AdvanceHeld(effects_);
  }
  ASSERT_EQ(log_.last_index(), log_.applied_index() + 2);
  EXPECT_TRUE(log_.entries().At(log_.applied_index() + 1).IsWrite());
}

TEST_F(OpenSessionsTest, AWriteDoesNotWaitBehindAnotherOriginsWholeWindow) {
  Entry large = OwnWrite();
  large.payload = Payload(std::string(1 << 20, 'x'));
  Lead();
  const Index start = log_.last_index();
  for (uint64_t seq = 1; seq <= 10; ++seq) held_.Add(OfNode3(large, seq));
  proposer_.AdvanceHeld(effects_);
  ASSERT_EQ(log_.last_index(), start + 4);
  held_.Add(large);
  proposer_.AdvanceHeld(effects_);
  ASSERT_EQ(log_.last_index(), start + 5);
  EXPECT_EQ(log_.entries().At(start + 5).instance.origin, NodeId(0));
  log_.Commit(start + 2, CommitReason::kQuorum);
  proposer_.AdvanceHeld(effects_);
  EXPECT_EQ(log_.last_index(), start + 6);
}

TEST_F(OpenSessionsTest, SmallWritesDoNotWaitForAnotherOriginsLargeOnes) {
  const Entry small = OwnWrite();
  Entry large = small;
  large.payload = Payload(std::string(5 << 20, 'x'));
  Lead();
  const Index start = log_.last_index();
  held_.Add(large);
  proposer_.AdvanceHeld(effects_);
  for (uint64_t seq = 1; seq <= 10; ++seq) held_.Add(OfNode3(small, seq));
  proposer_.AdvanceHeld(effects_);
  EXPECT_EQ(log_.last_index(), start + 11);
}

class RenewalTest : public OpenSessionsTest {
 protected:
  void ProposeRenewal() {
    BatchBuilder builder;
    builder.Add(Transaction{
        .operations = {{.kind = OperationKind::kPersist, .key = "k"}}});
    proposer_.Propose(Payload(builder.Build(Timestamp(0))), effects_);
    effects_.send.clear();
  }
  void TickAfterHalfATimeout() {
    Pass(node_.config.raft.election_timeout / 2);
    proposer_.Tick(effects_);
    ASSERT_FALSE(effects_.send.empty());
  }
};

TEST_F(RenewalTest, IsNotBroadcastBeforeANewSessionIsOpen) {
  ProposeRenewal();
  proposer_.RenewSession(2);
  TickAfterHalfATimeout();
  for (const Envelope& sent : effects_.send)
    EXPECT_EQ(sent.message.instance.seq, Seq(0));
}

TEST_F(RenewalTest, IsBroadcastAgainBehindLargeWrites) {
  const Payload large(testing::PutPayload("k", std::string(1 << 20, 'v')));
  for (int i = 0; i < 2; ++i) proposer_.Propose(large, effects_);
  ProposeRenewal();
  proposer_.Retry(/*broadcast=*/true, effects_);
  ASSERT_EQ(effects_.send.size(), 3u);
  for (const Envelope& sent : effects_.send) EXPECT_EQ(sent.to, node_.others());
}

TEST_F(RenewalTest, IsBroadcastToTheLeaderOfAViewThatHasNotBegun) {
  ProposeRenewal();
  node_.views.Enter(2);
  TickAfterHalfATimeout();
  EXPECT_EQ(effects_.send.front().to, node_.others());
}

TEST_F(RenewalTest, IsNotBroadcastIfOnlyTheLeaderCouldHearIt) {
  node_.configuration.Adopt(
      {.voters = NodeSet::FirstN(2), .formats = {{kEntryFormat4, 0}}}, {});
  ProposeRenewal();
  TickAfterHalfATimeout();
  for (const Envelope& sent : effects_.send) EXPECT_FALSE(sent.to.empty());
}

}  // namespace
}  // namespace distdb::ordered
