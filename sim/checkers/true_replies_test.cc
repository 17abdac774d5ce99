// The checker is told what one replica is asked, delivers and answers; each
// answer is right, or wrong in one place.

#include "sim/checkers/true_replies.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/replica.h"
#include "core/store/batch.h"
#include "gtest/gtest.h"
#include "sim/world/stand_in_digester.h"

namespace distdb::sim {
namespace {

constexpr NodeId kNode{1};
constexpr NodeId kOther{2};
const StandInDigester kDigester;
const Population kPopulation{
    .nodes = 3, .correct = NodeSet(0b111), .honest = NodeSet(0b111)};

Mutation Put(std::string key, std::string value) {
  return {MutationKind::kPut, std::move(key), std::move(value)};
}
Mutation Delete(std::string key) {
  return {MutationKind::kDelete, std::move(key), ""};
}

class TrueRepliesTest : public testing::Test {
 protected:
  void Ask(uint64_t request, Command command) {
    const Request event{ClientId(1), RequestId(request), std::move(command)};
    checker_.OnStep(Time(1), kNode, event, {});
  }

  // The node's clock shows so many milliseconds; before the first call it has none.
  void SetClock(int64_t milliseconds) {
    if (replica_ == nullptr) {
      const Config config{
          .self = kNode, .nodes = kPopulation.nodes, .digester = &kDigester};
      replica_ = *Replica::Create(config, {});
    }
    Effects effects;
    const WallTime now(milliseconds * kMillisecond);
    replica_->Step(Tick{Time(1), now}, effects);
    for (const NodeId peer : NodeSet::FirstN(kPopulation.nodes).Without(kNode))
      replica_->Step(PeerClock{peer, now}, effects);
  }

  static Payload BatchOf(const std::vector<Mutation>& mutations,
                         uint64_t timestamp) {
    BatchBuilder batch;
    for (const Mutation& mutation : mutations) batch.Add(mutation);
    return Payload(batch.Build(Timestamp(timestamp)));
  }

  void Propose(uint64_t seq, const std::vector<Mutation>& mutations) {
    Effects effects;
    effects.proposed.push_back(
        {{Epoch(1), kNode, Seq(seq)}, BatchOf(mutations, 10 * seq)});
    checker_.OnStep(Time(1), kNode, Tick(), effects);
  }

  void Deliver(NodeId origin, uint64_t seq,
               const std::vector<Mutation>& mutations, uint64_t timestamp) {
    Effects effects;
    effects.delivered.push_back({{Epoch(1), origin, Seq(seq)},
                                 Digest(),
                                 BatchOf(mutations, timestamp)});
    checker_.OnStep(Time(1), kNode, Persisted(), effects);
  }

  // The node's store has this, though it has delivered nothing.
  void Hold(const Mutation& mutation) {
    const Config config{.self = NodeId(0),
                        .nodes = 1,
                        .mode = Mode::kBroadcast,
                        .digester = &kDigester};
    replica_ = *Replica::Create(config, {});
    Effects effects;
    replica_->Step(
        Request{ClientId(1), RequestId(1), distdb::Write{{mutation}}}, effects);
    replica_->Step(Tick{Time(1), WallTime(kSecond)}, effects);
    ASSERT_FALSE(effects.persist.empty());
    const Token last = effects.persist.back().token;
    effects.Clear();
    replica_->Step(Persisted{last}, effects);
    ASSERT_TRUE(replica_->store().Find(mutation.key));
  }

  // Its peers have sent their state.
  void TakeState() {
    Effects effects;
    effects.skipped.push_back({kOther, Seq(0)});
    checker_.OnStep(Time(1), kNode, Persisted(), effects);
  }

  // Proposes and delivers at once.
  void Write(uint64_t seq, const std::vector<Mutation>& mutations) {
    Propose(seq, mutations);
    Deliver(kNode, seq, mutations, 10 * seq);
  }

  // So many writes that wait will never be proposed.
  void Forget(size_t count) {
    Effects effects;
    effects.forgotten = count;
    checker_.OnStep(Time(1), kNode, Tick(), effects);
  }

  // What the checker finds wrong with it.
  std::string Answer(uint64_t request, Reply reply) {
    reply.request = RequestId(request);
    checker_.OnReply(Time(1), kNode, reply);
    const std::optional<Violation>& violation = verdict_.violation();
    return violation.has_value() ? violation->what : "";
  }

  static Reply Written(uint64_t seq, uint32_t existed = 0,
                       std::vector<bool> which = {}) {
    Reply reply;
    reply.token = {kNode, Seq(seq)};
    reply.existed = existed;
    reply.which_existed = std::move(which);
    return reply;
  }
  static Reply Page(std::vector<KeyValue> entries, bool more = false) {
    Reply reply;
    reply.entries = std::move(entries);
    reply.more = more;
    return reply;
  }
  static Reply Refused(absl::Status status) {
    Reply reply;
    reply.status = std::move(status);
    return reply;
  }

  std::unique_ptr<Replica> replica_;
  Verdict verdict_;
  TrueReplies checker_{kPopulation, &verdict_,
                       [this](NodeId) { return replica_.get(); }};
};

TEST_F(TrueRepliesTest, AWritesReplySaysWhichOfItsKeysExisted) {
  Deliver(kOther, 1, {Put("a", "1")}, 1);
  Ask(1, distdb::Write{{Put("a", "2"), Put("b", "2")}});
  Ask(2, distdb::Write{{Delete("b")}});
  Write(1, {Put("a", "2"), Put("b", "2"), Delete("b")});
  EXPECT_EQ(Answer(1, Written(1, 1, {true, false})), "");
  EXPECT_EQ(Answer(2, Written(1, 1)), "");
}

TEST_F(TrueRepliesTest, AnswersMayComeFromTheStateOfPeers) {
  Hold(Put("a", "1"));
  TakeState();
  Ask(1, distdb::Write{{Put("a", "2")}});
  Write(1, {Put("a", "2")});
  EXPECT_EQ(Answer(1, Written(1, 1)), "");
  Ask(2, distdb::Write{{Put("b", "2")}});
  Write(2, {Put("b", "2")});
  EXPECT_NE(Answer(2, Written(2, 1)), "") << "Nobody has sent that key.";
}

TEST_F(TrueRepliesTest, AKeyIsComparedAgainOnceItsWriteIsDelivered) {
  Hold(Put("a", "1"));
  TakeState();
  Deliver(kOther, 1, {Put("a", "1")}, 2 * kSecond);
  Ask(1, distdb::Write{{Put("a", "2")}});
  Write(1, {Put("a", "2")});
  EXPECT_NE(Answer(1, Written(1, 0)), "");
}

TEST_F(TrueRepliesTest, AStepMayForgetWritesBeforeAndAfterItsProposal) {
  Ask(1, distdb::Write{{Put("a", "1")}});
  Ask(2, distdb::Write{{Put("a", "2")}});
  Ask(3, distdb::Write{{Put("a", "3")}});
  Effects effects;
  effects.forgotten = 2;
  effects.proposed.push_back(
      {{Epoch(1), kNode, Seq(1)}, BatchOf({Put("a", "2")}, 10)});
  checker_.OnStep(Time(1), kNode, Tick(), effects);
  Deliver(kNode, 1, {Put("a", "2")}, 10);
  EXPECT_EQ(Answer(2, Written(1)), "");
  EXPECT_NE(Answer(1, Written(1)), "");
}

TEST_F(TrueRepliesTest, WritesThatWaitMayAllBeRefused) {
  Ask(1, distdb::Write{{Put("a", "1")}});
  Ask(2, distdb::Write{{Put("a", "2")}});
  Ask(3, distdb::Write{{Put("a", "3")}});
  EXPECT_EQ(Answer(1, Refused(absl::DeadlineExceededError("late"))), "");
  Forget(3);
  EXPECT_EQ(Answer(2, Refused(absl::ResourceExhaustedError("full"))), "");
  EXPECT_EQ(Answer(3, Refused(absl::ResourceExhaustedError("full"))), "");
  Ask(4, distdb::Write{{Put("a", "4")}});
  Write(1, {Put("a", "4")});
  EXPECT_EQ(Answer(4, Written(1)), "");
}

TEST_F(TrueRepliesTest, BreaksWhereTheFlagsAreThoseOfAnotherWrite) {
  Ask(1, distdb::Write{{Put("a", "1")}});
  Ask(2, distdb::Write{{Put("a", "2")}});
  Write(1, {Put("a", "1"), Put("a", "2")});
  EXPECT_EQ(Answer(1, Written(1, 1)),
            "p1 answered request 1 with OK, reporting that 1 of its keys "
            "existed instead of 0");
}

TEST_F(TrueRepliesTest, BreaksWhereTheFlagsAreInAnotherOrder) {
  Ask(1, distdb::Write{{Put("a", "1"), Delete("a")}});
  Write(1, {Put("a", "1"), Delete("a")});
  EXPECT_EQ(Answer(1, Written(1, 1, {true, false})),
            "p1 answered request 1 with OK, reporting that 1 (10) of its keys "
            "existed instead of 1 (01)");
}

TEST_F(TrueRepliesTest, BreaksWhereTheTokenNamesAnotherInstance) {
  Ask(1, distdb::Write{{Put("a", "1")}});
  Write(1, {Put("a", "1")});
  EXPECT_EQ(Answer(1, Written(2)),
            "p1 answered request 1 with the token of (p1, 2), but the write is "
            "in (p1, 1)");
}

TEST_F(TrueRepliesTest, BreaksWhereTheInstanceHoldsSomethingElse) {
  Ask(1, distdb::Write{{Put("a", "1")}});
  Write(1, {Put("a", "2")});
  EXPECT_EQ(
      Answer(1, Written(1)),
      "p1 answered request 1 with OK, but (p1, 1) holds a different write");
}

TEST_F(TrueRepliesTest, BreaksWhereAWriteIsAnsweredBeforeItIsDelivered) {
  Ask(1, distdb::Write{{Put("a", "1")}});
  Propose(1, {Put("a", "1")});
  EXPECT_EQ(Answer(1, Written(1)),
            "p1 answered request 1 with OK, but has not delivered the write");
}

TEST_F(TrueRepliesTest, AWriteThatTimedOutMayBeAskedForAgainByItsNumber) {
  Ask(1, distdb::Write{{Put("a", "1")}});
  Propose(1, {Put("a", "1")});
  EXPECT_EQ(Answer(1, Refused(absl::DeadlineExceededError("late"))), "");
  Ask(1, distdb::Write{{Put("a", "1")}});
  EXPECT_EQ(Answer(1, Refused(absl::ResourceExhaustedError("full"))), "");
  Ask(1, distdb::Write{{Put("a", "1")}});
  Deliver(kNode, 1, {Put("a", "1")}, 10);
  Write(2, {Put("a", "1")});
  EXPECT_EQ(Answer(1, Written(2, 1)), "");
}

TEST_F(TrueRepliesTest, OfTwoEqualWritesThatWaitOneMayBeForgotten) {
  Ask(1, distdb::Write{{Delete("a")}});
  EXPECT_EQ(Answer(1, Refused(absl::DeadlineExceededError("late"))), "");
  Forget(1);
  Ask(2, distdb::Write{{Delete("a")}});
  Write(1, {Delete("a")});
  EXPECT_EQ(Answer(2, Written(1)), "");
}

TEST_F(TrueRepliesTest, OfTwoEqualWritesThatWaitBothMayBeProposed) {
  Ask(1, distdb::Write{{Put("a", "1")}});
  EXPECT_EQ(Answer(1, Refused(absl::DeadlineExceededError("late"))), "");
  Ask(1, distdb::Write{{Put("a", "1")}});
  Write(1, {Put("a", "1")});
  Write(2, {Put("a", "1")});
  EXPECT_EQ(Answer(1, Written(2, 1)), "");
}

TEST_F(TrueRepliesTest, AReadShowsTheLargestVersionWhateverCameLast) {
  Deliver(kOther, 1, {Put("a", "new")}, 9);
  Deliver(kNode, 1, {Put("a", "old")}, 8);
  Ask(1, Get{.key = "a", .at_least = {}});
  EXPECT_EQ(Answer(1, Page({{"a", "new"}})), "");
  Ask(2, Get{.key = "a", .at_least = {}});
  EXPECT_EQ(Answer(2, Page({{"a", "old"}})),
            "p1 answered request 2 with \"a\" = \"old\", but its delivered "
            "writes give \"a\" = \"new\"");
}

TEST_F(TrueRepliesTest, WhatWasDeliveredOutlivesACrash) {
  Deliver(kOther, 1, {Put("a", "1")}, 1);
  checker_.OnCrash(Time(1), kNode, Token(0));
  checker_.OnRecovered(Time(1), kNode, Recovered());
  Ask(1, Get{.key = "a", .at_least = {}});
  EXPECT_EQ(Answer(1, Page({})),
            "p1 answered request 1 with nothing, but its delivered writes give "
            "\"a\" = \"1\"");
}

// While the clock was ahead, others may have said of the key that it is deleted.
TEST_F(TrueRepliesTest, AKeyThatHadEndedBeforeTheClockWentBackMayBeGone) {
  Mutation ends = Put("a", "1");
  ends.expiry = {Expiry::Kind::kAt, 69};
  for (const uint32_t existed : {0, 1}) {
    const uint64_t seq = 2 * existed + 1;
    SetClock(100);
    Deliver(kOther, seq, {ends}, 10 * seq - 1);
    SetClock(40);
    Ask(seq, distdb::Write{{Delete("a")}});
    Write(seq, {Delete("a")});
    EXPECT_EQ(Answer(seq, Written(seq, existed)), "");
    // Now it is sure that there is none.
    Ask(seq + 1, distdb::Write{{Delete("a")}});
    Write(seq + 1, {Delete("a")});
    EXPECT_EQ(Answer(seq + 1, Written(seq + 1)), "");
  }
  Ask(5, distdb::Write{{Delete("a")}});
  Write(5, {Delete("a")});
  EXPECT_EQ(Answer(5, Written(5, 1)),
            "p1 answered request 5 with OK, reporting that 1 of its keys "
            "existed instead of 0");
}

TEST_F(TrueRepliesTest, APageHasItsFirstKeyItsLastAndItsEnd) {
  const KeyValue b1{"b1", "1"};
  const KeyValue b2{"b2", "2"};
  Deliver(kOther, 1,
          {Put("a", ""), Put("b1", "1"), Put("b2", "2"), Put("b3", ""),
           Put("b4", ""), Delete("b3"), Delete("b4"), Put("c", "")},
          1);
  const List both{.prefix = "b", .start = "", .limit = 2, .at_least = {}};
  const List first{.prefix = "b", .start = "", .limit = 1, .at_least = {}};
  const List rest{
      .prefix = "b", .start = std::string("b1\0", 3), .at_least = {}};
  Ask(1, both);
  EXPECT_EQ(Answer(1, Page({b1, b2})), "");
  Ask(2, first);
  EXPECT_EQ(Answer(2, Page({b1}, /*more=*/true)), "");
  Ask(3, rest);
  EXPECT_EQ(Answer(3, Page({b2})), "");
  const std::vector<std::pair<List, Reply>> wrong = {
      {both, Page({b2})},     {both, Page({b1})},  {both, Page({b1, b2}, true)},
      {both, Page({b2, b1})}, {first, Page({b1})}, {rest, Page({b1, b2})},
  };
  for (const auto& [list, reply] : wrong) {
    verdict_ = Verdict();
    Ask(4, list);
    EXPECT_NE(Answer(4, reply), "");
  }
}

// In a mode with one order of all writes.
TEST_F(TrueRepliesTest, ATransactionsReplySaysWhatItHasDone) {
  const Operation increment{
      .kind = OperationKind::kIncrement, .key = "n", .number = 2};
  const Transaction transaction{{{"n", 0}}, {increment}};
  const Result two{.kind = Result::Kind::kInteger, .integer = 2, .bytes = {}};
  const auto answer = [&](bool executed, std::vector<Result> results) {
    Verdict verdict;
    TrueReplies checker(kPopulation, &verdict);
    for (uint64_t seq = 1; seq <= 2; ++seq) {
      checker.OnStep(Time(1), kNode,
                     Request{ClientId(1), RequestId(seq), transaction}, {});
      BatchBuilder batch;
      batch.Add(transaction);
      const Payload payload(batch.Build(Timestamp(10 * seq)));
      Effects effects;
      effects.proposed.push_back({{Epoch(1), kNode, Seq(seq)}, payload});
      effects.delivered.push_back(
          {{Epoch(1), kNode, Seq(seq)}, Digest(), payload, /*position=*/seq});
      checker.OnStep(Time(1), kNode, Tick(), effects);
    }
    Reply reply = Written(1);
    reply.request = RequestId(1);
    reply.executed = true;
    reply.results = {two};
    checker.OnReply(Time(1), kNode, reply);
    EXPECT_FALSE(verdict.violation().has_value());
    reply.request = RequestId(2);
    reply.token.seq = Seq(2);
    reply.executed = executed;
    reply.results = std::move(results);
    checker.OnReply(Time(1), kNode, reply);
    return verdict.violation().has_value() ? verdict.violation()->what : "";
  };
  EXPECT_EQ(answer(false, {}), "");
  EXPECT_EQ(answer(true, {two}),
            "p1 answered request 2 with a transaction that was executed, but "
            "according to its delivered writes it was not executed");
}

TEST_F(TrueRepliesTest, APayloadThatIsNoBatchMeansNothing) {
  Ask(1, distdb::Write{{Put("a", "1")}});
  Propose(1, {Put("a", "1")});
  Effects effects;
  const std::string payload(BatchOf({Put("a", "1")}, 1).bytes());
  effects.delivered.push_back(
      {{Epoch(1), kNode, Seq(1)}, Digest(), Payload(payload + "x")});
  checker_.OnStep(Time(1), kNode, Persisted(), effects);
  EXPECT_EQ(Answer(1, Refused(absl::DataLossError("something else"))), "");
  Ask(2, Get{.key = "a", .at_least = {}});
  EXPECT_EQ(Answer(2, Page({})), "");
}

}  // namespace
}  // namespace distdb::sim
