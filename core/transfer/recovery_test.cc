// The parts of Recovery, each by itself, over streams that the test sets.

#include "core/transfer/recovery.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/store/entry_codec.h"
#include "core/store/hybrid_clock.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::transfer {
namespace {

// The fixture is the streams of node 0.
class RecoveryPartsTest : public ::testing::Test, public Streams {
 protected:
  static constexpr Seq kProcess = ProcessNumber(1, /*has_nothing=*/false);

  Seq Watermark(NodeId origin) const override { return own_[origin.value()]; }
  PeerView View(NodeId peer) const override {
    return {!down_.Contains(peer), told_};
  }
  Known KnownOf(NodeId) const override { return {.votes = told_}; }
  KeptPayload Kept(const InstanceId&) const override { return {kept_}; }
  std::vector<Proposal> MaybeDecided() const override { return undecided_; }
  Seq NextOwn() const override { return Seq(1); }
  void WriteNote(Payload note, Effects&) override { note_ = note; }
  Payload Note() const override { return note_; }
  void SkipTo(std::vector<StreamPoint>, Effects&) override { skips_ = true; }
  bool IsSkipping() const override { return skips_; }

  Message With(const auto& content, Seq number) const {
    return MessageWith(content, MessageKind::kCompare, number, config_);
  }
  // The content, and a byte too many.
  Message Overlong(const auto& content, Seq number) const {
    return With(std::pair(content, true), number);
  }
  static Entry At(Timestamp time, uint64_t seq) {
    return {.version = {time, NodeId(1), Seq(seq), 0}, .deleted = true};
  }
  static Payload Said(const std::string& value) {
    return Payload(testing::PutPayload("k", value));
  }

  bool IsServed(const Message& message) {
    effects_.Clear();
    server_.Answer(NodeId(1), message, now_, store_, doubts_, horizon_, *this,
                   effects_);
    return !effects_.send.empty();
  }
  void TickHorizon(uint64_t applied, bool is_whole = true) {
    now_ = now_ + kSecond;
    horizon_.HandleTick(now_, Timestamp(applied), is_whole, transfer_, *this,
                        store_, effects_);
  }
  void TickTransfer(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      now_ = now_ + kSecond;
      transfer_.HandleTick(now_, WallTime(kSecond), store_, *this, effects_);
    }
  }
  // Nodes 1 and 2 answer the question that was sent last.
  void Answer(const RangeReply& first, const RangeReply& second) {
    for (const uint32_t peer : {1, 2}) {
      transfer_.HandlePeerUp(NodeId(peer), effects_);
      const Seq number = effects_.send.back().message.instance.seq;
      transfer_.HandleAnswer(NodeId(peer),
                             With(peer == 1 ? first : second, number), store_,
                             *this, effects_);
    }
  }

  // A node that has its disk starts to ask what it has said.
  VoteRecovery StartVotes(int nodes) {
    config_.nodes = nodes;
    told_ = Floor(nodes);
    down_ = NodeSet();
    const int f = (nodes - 1) / 3;
    VoteRecovery votes(config_, f + 1, /*absent_max=*/f, /*spare_max=*/1);
    votes.Start(kProcess, /*has_written=*/true);
    TickVotes(votes, 1);
    return votes;
  }
  void TickVotes(VoteRecovery& votes, int intervals) {
    for (int i = 0; i < intervals; ++i) {
      now_ = now_ + config_.resend_interval;
      votes.HandleTick(now_, WallTime(0), *this, effects_);
    }
  }
  void Recollect(VoteRecovery& votes, uint32_t peer, Recollection known = {},
                 uint64_t round = 0) {
    known.votes.resize(told_.size());
    votes.HandleAnswer(NodeId(peer), With(known, kProcess + round), *this,
                       effects_);
  }

  testing::TestDigester digester_;
  Config config_{
      .nodes = 4,
      .bracha = {.scrub_interval = kSecond, .forget_interval = kSecond},
      .digester = &digester_};
  Floor own_ = Floor(5);
  Floor told_ = Floor(4);
  NodeSet down_;
  Payload kept_;
  Payload note_;
  std::vector<Proposal> undecided_;
  bool skips_ = false;
  Time now_;
  Store store_;
  Effects effects_;
  Doubts doubts_{/*proof=*/2, /*bytes_max=*/1'000};
  Server server_{config_};
  TombstoneHorizon horizon_{config_};
  Transfer transfer_{config_, /*proof=*/2};
};

TEST_F(RecoveryPartsTest, MalformedQuestionsAndPromisesAreReported) {
  for (const Message& message :
       {Overlong(Seq(1), kRecallsBegin),
        Overlong(Question{.floor = Floor(4)}, Seq(2)),
        With(Question{.floor = Floor(5)}, Seq(2)),
        With(Question{.floor = Floor(4), .has = Floor(5)}, Seq(2))}) {
    EXPECT_FALSE(IsServed(message));
    EXPECT_EQ(effects_.faults.size(), 1u);
  }
  for (const Message& message : {Overlong(std::vector<Promise>(4), Seq(1)),
                                 With(std::vector<Promise>(5), Seq(1))}) {
    effects_.Clear();
    horizon_.HandlePromises(NodeId(1), message, store_, *this, effects_);
    EXPECT_EQ(effects_.faults.size(), 1u);
  }
}

TEST_F(RecoveryPartsTest, OnlyAWellFormedAnswerOfWhoWasAskedCounts) {
  Inquiry inquiry{.number = Seq(2), .asked = NodeSet::Of(NodeId(1))};
  for (const Message& message :
       {Overlong(RangeReply(), Seq(2)),
        With(RangeReply{.entries = "junk"}, Seq(2)),
        With(RangeReply{.doubtful = "junk"}, Seq(2))}) {
    EXPECT_FALSE(inquiry.Hear(NodeId(1), message, effects_));
  }
  EXPECT_FALSE(inquiry.Hear(NodeId(2), With(RangeReply(), Seq(2)), effects_));
  EXPECT_TRUE(inquiry.Hear(NodeId(1), With(RangeReply(), Seq(2)), effects_));
}

TEST_F(RecoveryPartsTest, ANodeAnswersOnlyForAFloorThatItCanVouchFor) {
  own_[0] = Seq(5);
  horizon_.NoteCollected({.floor = own_});
  const auto serves = [&](uint64_t seq) {
    return IsServed(With(Question{.floor = {Seq(seq), {}, {}, {}}}, Seq(2)));
  };
  EXPECT_TRUE(serves(5));
  EXPECT_FALSE(serves(6)) << "it is not delivered here";
  EXPECT_FALSE(serves(4)) << "tombstones behind it may be forgotten";
  doubts_.AddAll();
  EXPECT_FALSE(serves(5));
}

TEST_F(RecoveryPartsTest, APeerThatHasUsedUpItsShareWaitsForAnswers) {
  told_[1] = Seq(1);
  kept_ = Payload(std::string(Server::kBytesPerSecond / 1'024, 'x'));
  for (int i = 0; i < 1'024; ++i)
    ASSERT_TRUE(IsServed(With(Seq(1), kRecallsBegin)));
  EXPECT_FALSE(IsServed(With(Seq(1), kRecallsBegin)));
  EXPECT_FALSE(IsServed(With(Question{.floor = Floor(4)}, Seq(2))));
  now_ = now_ + kSecond;
  EXPECT_TRUE(IsServed(With(Question{.floor = Floor(4)}, Seq(2))));
}

TEST_F(RecoveryPartsTest, OnlyBrachaWithPeersAndTransfersHasAHorizon) {
  std::vector<Config> configs(3, config_);
  configs[0].mode = Mode::kBroadcast;
  configs[1].nodes = 1;
  configs[2].bracha.transfers = false;
  for (const Config& config : configs)
    EXPECT_EQ(TombstoneHorizon(config).NextDeadline(), kNever);
}

TEST_F(RecoveryPartsTest,
       ANodeThatLacksDataNeitherPromisesNorForgetsNorScrubs) {
  for (const uint64_t seq : {1, 2, 3})
    store_.Restore(std::to_string(seq), At(Timestamp(seq), seq));
  const auto promised = [&] {
    std::vector<Promise> note;
    return ReadAll(note_.bytes(), note) ? note[0].time : kTimestampsEnd;
  };
  told_[1] = Seq(3);
  for (int i = 0; i < 3; ++i) TickHorizon(2);
  EXPECT_EQ(promised(), Timestamp(0));
  own_[1] = Seq(3);
  TickHorizon(3);
  EXPECT_EQ(promised(), Timestamp(3));
  const std::vector<Promise> promises(4, {Seq(0), Timestamp(100)});
  for (const uint32_t peer : {1, 2, 3})
    horizon_.HandlePromises(NodeId(peer), With(promises, Seq(1)), store_, *this,
                            effects_);
  TickHorizon(3, /*is_whole=*/false);
  EXPECT_EQ(store_.entries().size(), 3u);
  Scrub(config_, /*proof=*/2)
      .HandleTick(now_, store_, *this, NodeSet(), /*rests=*/true, effects_);
  EXPECT_TRUE(effects_.send.empty());
  TickHorizon(3);
  EXPECT_EQ(store_.entries().size(), 1u);
}

TEST_F(RecoveryPartsTest, AHorizonThatStandsStillStartsNoSweepOfTheStore) {
  // More than one step of a sweep looks at.
  for (uint64_t seq = 1; seq <= 3'000; ++seq)
    store_.Restore(std::to_string(seq), At(Timestamp(seq), seq));
  TickHorizon(3'000);
  EXPECT_EQ(horizon_.NextDeadline(), now_ + config_.bracha.forget_interval);
}

TEST_F(RecoveryPartsTest, AMalformedOwnProposalHidesNoLaterOneFromDoubt) {
  undecided_ = {{{config_.epoch, NodeId(0), Seq(1)}, Payload("no batch")},
                {{config_.epoch, NodeId(0), Seq(2)}, Said("v")}};
  HybridClock clock;
  Recovery recovery(config_, {.proof = 2, .scrub_proof = 2}, *this, store_,
                    clock);
  recovery.Start({Record()});
  EXPECT_TRUE(recovery.transfer().doubts().IsAbout("k"));
}

TEST_F(RecoveryPartsTest, ATransferBeginsOnlyOnceAStreamStandsStill) {
  transfer_.HandlePeerUp(NodeId(1), effects_);
  told_[1] = Seq(1'000);
  for (int i = 0; i < 5; ++i) {
    ++own_[1];
    transfer_.NoteLag(now_, *this);
    EXPECT_FALSE(transfer_.HasYetToBegin());
    TickTransfer(1);
  }
  EXPECT_TRUE(effects_.send.empty());
  TickTransfer(3);
  EXPECT_TRUE(transfer_.IsTakingOver());
  for (const Envelope& sent : effects_.send) EXPECT_FALSE(sent.to.empty());
}

TEST_F(RecoveryPartsTest, ATransferKeepsWhatIsProvenForASlowSnapshot) {
  told_[1] = Seq(9);
  transfer_.NoteLag(now_, *this);
  TickTransfer(1);
  ASSERT_TRUE(transfer_.IsTakingOver());
  RangeReply honest{.positions = {0, 0, 0, 0}};
  AppendEntry(honest.entries, "a", At(Timestamp(1), 1));
  AppendEntry(honest.entries, "b", At(kTimestampsEnd, 10));
  RangeReply liar = honest;
  AppendEntry(honest.entries, "c", At(Timestamp(50), 11));
  AppendEntry(liar.entries, "c", At(kHearsayEnd, 11));
  Answer(honest, liar);
  EXPECT_EQ(transfer_.named(), Timestamp(50)) << "the clock follows no other";
  TickTransfer(6);
  EXPECT_TRUE(transfer_.NextRun().has_value());
}

TEST_F(RecoveryPartsTest, AKeyInDoubtIsAskedAboutWithoutASkip) {
  transfer_.HandlePeerUp(NodeId(1), effects_);
  transfer_.DoubtUntil("k", At(Timestamp(1), 1).version, store_);
  TickTransfer(3);
  ASSERT_FALSE(effects_.send.empty());
  Answer({}, {});
  EXPECT_FALSE(skips_);
}

TEST_F(RecoveryPartsTest, MalformedAndStaleRecollectionsAreNoAnswers) {
  config_.payload_bytes_max = Said("v").size();
  for (const Message& message :
       {Overlong(Recollection{.votes = Floor(4)}, kProcess),
        With(Recollection{.votes = Floor(5)}, kProcess),
        With(Recollection{.votes = Floor(4), .payload = Said("vv")}, kProcess),
        With(Recollection{.votes = Floor(4)}, kProcess - 2)}) {
    VoteRecovery votes = StartVotes(4);
    for (const uint32_t peer : {1, 2, 3})
      votes.HandleAnswer(NodeId(peer), message, *this, effects_);
    EXPECT_TRUE(votes.Holds());
  }
}

TEST_F(RecoveryPartsTest, OfFourNodesAllMustAnswerOnceOneKnowsOfALostWrite) {
  for (const Payload& payload : {Payload(), Said("v")}) {
    effects_.Clear();
    VoteRecovery votes = StartVotes(4);
    ASSERT_EQ(effects_.send.size(), 1u);
    EXPECT_EQ(effects_.send[0].to, NodeSet::FirstN(4).Without(NodeId(0)));
    effects_.Clear();
    down_.Insert(NodeId(3));
    Recollect(votes, 1, {.seq = Seq(1), .payload = payload});
    Recollect(votes, 2);
    votes.Begin(now_);
    TickVotes(votes, payload.has_value() ? 30 : 1);
    EXPECT_EQ(votes.Holds(), payload.has_value());
    EXPECT_TRUE(effects_.send.empty()) << "the others have answered";
  }
}

TEST_F(RecoveryPartsTest, ANodeWithoutRecordsAsksFirstByItsHello) {
  VoteRecovery votes(config_, /*proof=*/2, /*absent_max=*/1, /*spare_max=*/1);
  votes.Start(ProcessNumber(1, /*has_nothing=*/true), /*has_written=*/false);
  TickVotes(votes, 1);
  EXPECT_TRUE(effects_.send.empty());
  TickVotes(votes, 1);
  EXPECT_EQ(effects_.send.size(), 1u);
}

TEST_F(RecoveryPartsTest, ANodeDoesNotProposeWhileTooManyAreDown) {
  VoteRecovery late = StartVotes(4);
  TickVotes(late, 5);
  down_ = NodeSet::Of(NodeId(2)).With(NodeId(3));
  Recollect(late, 1);
  EXPECT_TRUE(late.Holds());
  for (const bool has_lost : {false, true}) {
    VoteRecovery votes = StartVotes(3);
    if (has_lost) {
      for (const uint32_t peer : {1, 2})
        Recollect(votes, peer,
                  {.votes = {Seq(1)}, .seq = Seq(1), .payload = Said("v")});
      Recollect(votes, 1, {}, /*round=*/1);
    }
    down_.Insert(NodeId(2));
    TickVotes(votes, 30);
    EXPECT_TRUE(votes.Holds()) << has_lost;
  }
}

TEST_F(RecoveryPartsTest, ANodeThatStartedEmptyIsNoLongerNewInALaterTransfer) {
  for (const int nodes : {3, 4, 5}) {
    config_.nodes = nodes;
    told_ = Floor(nodes);
    down_ = NodeSet();
    const int f = (nodes - 1) / 3;
    VoteRecovery votes(config_, f + 1, /*absent_max=*/f, /*spare_max=*/1);
    votes.Start(ProcessNumber(1, /*has_nothing=*/true), /*has_written=*/false);
    const auto answer = [&](Seq number) {
      for (const NodeId peer : MembersOf(config_).Without(config_.self)) {
        if (down_.Contains(peer)) continue;
        votes.HandleAnswer(peer, With(Recollection{.votes = told_}, number),
                           *this, effects_);
      }
      TickVotes(votes, 30);
    };
    TickVotes(votes, 1);
    EXPECT_TRUE(votes.MayLackAll());
    answer(ProcessNumber(1, /*has_nothing=*/true));
    ASSERT_FALSE(votes.IsUnderWay());

    down_.Insert(NodeId(2));
    votes.Begin(now_);
    TickVotes(votes, 1);
    EXPECT_FALSE(votes.MayLackAll()) << nodes;
    answer(effects_.send.back().message.instance.seq);
    EXPECT_FALSE(votes.Holds()) << nodes;
  }
}

TEST_F(RecoveryPartsTest, ANodeSaysAgainOnlyWhatTwoHaveHeardInThatInstance) {
  const auto said = [&](std::vector<std::pair<uint64_t, Payload>> answers) {
    VoteRecovery votes = StartVotes(5);
    uint32_t peer = 0;
    for (const auto& [seq, payload] : answers)
      Recollect(votes, ++peer, {.seq = Seq(seq), .payload = payload});
    return votes.NextSaid(*this);
  };
  const Payload a = Said("a"), b = Said("b"), none;
  EXPECT_EQ(said({{1, a}, {1, a}, {1, none}, {1, none}}), a);
  EXPECT_EQ(said({{1, a}, {1, b}, {2, a}, {2, a}}), none);
}

TEST_F(RecoveryPartsTest, EndlessRecollectionsAreCutOffByCountAndByBytes) {
  config_.window = 2;
  for (const auto& [bytes, rounds] : {std::pair(1'000, 10u), {1, 4u}}) {
    config_.window_bytes_max = bytes;
    VoteRecovery votes = StartVotes(4);
    uint64_t round = 0;
    for (; votes.IsUnderWay() && round < 20; ++round) {
      for (const uint32_t peer : {1, 2, 3})
        Recollect(votes, peer, {.seq = Seq(round + 1), .payload = Said("v")},
                  round);
    }
    EXPECT_EQ(round, rounds);
  }
}

}  // namespace
}  // namespace distdb::transfer
