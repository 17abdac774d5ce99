#include "core/epoch/attempt.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

#include "core/epoch/closing_batch.h"
#include "core/epoch/test_util.h"

namespace distdb::epoch {
namespace {

// Ballot 5 replaces node 3 of four.
class AttemptTest : public ::testing::Test {
 protected:
  using Kind = Directive::Kind;
  using Phase = Attempt::Phase;

  void Respond(std::initializer_list<uint32_t> nodes, Response response = {}) {
    if (!response.promised.has_value())
      response.promised = attempt_.directive();
    response.watermarks.resize(4);
    response.is_idle = response.has_data = true;
    for (const uint32_t node : nodes)
      attempt_.HandleResponse(NodeId(node), response);
    attempt_.Tick(now_);
  }
  static Response Reporting(const std::string& pending,
                            uint64_t watermark = 0) {
    return {
        .watermarks = {Seq(watermark)},
        .report = ReportPage{.total_bytes = pending.size(), .bytes = pending}};
  }
  Phase After(Duration time) {
    attempt_.Tick(now_ = now_ + time);
    return attempt_.phase();
  }

  const NameSigner admin_{"admin"};
  const Members next_ =
      ListWith(TestFounders(4), NodeId(3), {"new"}, Arrival::kReplaces);
  const Transition other_{.sealed_by = {2},
                          .next = ListWithout(TestFounders(4), NodeId(0))};
  Time now_;
  Attempt attempt_{{.id = kTestCluster, .admin = &admin_},
                   {.members = NodeSet::FirstN(4),
                    .up = NodeSet::FirstN(4),
                    .next = next_,
                    .ballot = {5},
                    .patience = kSecond},
                   now_};
};

TEST(EpochReportsTest, AReportThatNoMemberCanHaveIsNotCollected) {
  Reports reports(kValueBytesMax, 4);
  const uint64_t limit = 4 * Reports::kBytesPerMember;
  reports.Add(NodeId(0), {}, {.total_bytes = limit, .bytes = "page"});
  reports.Add(NodeId(1), {}, {.total_bytes = limit + 1, .bytes = "page"});
  EXPECT_EQ(reports.BytesOf(NodeId(0)), 4u);
  EXPECT_EQ(reports.BytesOf(NodeId(1)), 0u);
}

TEST(EpochQuorumsTest,
     AnyReportsAndAnyDecisionShareACorrectNodeAndNeedNoFaultyOne) {
  for (int n = 1; n <= kNodesMax; ++n) {
    const int f = (n - 1) / 3;
    const auto [q, r] = QuorumsOf(Mode::kBracha, NodeSet::FirstN(n), NodeSet());
    EXPECT_EQ(q, (n + f) / 2 + 1);
    EXPECT_GT(q + r - n, f);
    EXPECT_LE(r, n - f);
    EXPECT_EQ(
        QuorumsOf(Mode::kBroadcast, NodeSet::FirstN(n), NodeSet()).reports, n);
  }
}

TEST(EpochQuorumsTest, PromisesMeetTheAcceptorsAfterAnExclusion) {
  for (const Mode mode : {Mode::kBracha, Mode::kBroadcast}) {
    for (int n = 2; n <= kNodesMax; ++n) {
      const NodeSet all = NodeSet::FirstN(n);
      EXPECT_GT(QuorumsOf(mode, all, NodeSet()).acceptors() +
                    QuorumsOf(mode, all, NodeSet::FirstN(1)).promises,
                n);
    }
  }
}

TEST_F(AttemptTest, EqualWatermarksDoNotEndTheDrain) {
  Respond({0}, {.last_proposal = Seq(1)});
  Respond({1, 2, 3});
  EXPECT_EQ(attempt_.phase(), Phase::kDraining);
  Respond({0, 1, 2, 3}, {.watermarks = {Seq(1)}});
  EXPECT_EQ(attempt_.phase(), Phase::kSealing);
}

TEST_F(AttemptTest, NeitherSealsNorResumesWithoutAQuorumOfItsOwnPromises) {
  Respond({0, 1});
  Respond({2, 3}, {.promised = SignedDirective(4, Kind::kDrain)});
  EXPECT_EQ(After(60 * kSecond), Phase::kStuck);
  EXPECT_EQ(attempt_.directive().kind, Kind::kDrain);
}

TEST_F(AttemptTest,
       CompletesAProposalThatOneNodeShowsWhateverAByzantineOneReplays) {
  Respond({0}, {.accepted = SignedDirective(2, Kind::kPropose, other_)});
  Respond({1}, {.accepted = SignedDirective(4, Kind::kDrain)});
  Respond({2}, {.accepted = SignedDirective(6, Kind::kSeal)});
  EXPECT_EQ(After(kSecond), Phase::kProposing);
  EXPECT_EQ(attempt_.directive().transition, other_);
}

TEST_F(AttemptTest, DropsAProposalThatALaterSealHasOvertaken) {
  Respond({0, 1, 2}, {.accepted = SignedDirective(2, Kind::kPropose, other_)});
  Respond({3}, {.accepted = SignedDirective(3, Kind::kSeal)});
  EXPECT_EQ(attempt_.phase(), Phase::kSealing);
}

TEST_F(AttemptTest, ResumesOnlyOnceAQuorumHasSealed) {
  Respond({0, 1, 2, 3});
  Respond({0, 1});
  EXPECT_EQ(After(60 * kSecond), Phase::kStuck);
  EXPECT_EQ(attempt_.directive().kind, Kind::kSeal);
}

TEST_F(AttemptTest, ResumesIfTooFewValidReportsAreEqual) {
  Respond({0, 1, 2, 3});
  Respond({0, 1}, Reporting(""));
  Respond({2}, Reporting("", /*watermark=*/1));
  Respond({3}, Reporting("no entry"));
  EXPECT_EQ(After(60 * kSecond), Phase::kResuming);
}

TEST_F(AttemptTest, TakesTheNewestMutationsOfTheSmallestReportsOnOneWitness) {
  Respond({0, 1, 2, 3});
  Respond({3}, Reporting(RunOf("invented", "by a Byzantine member")));
  Respond({0}, Reporting(RunOf("k", "new", 2)));
  Respond({1}, Reporting(RunOf("k", "old", 1)));
  Respond({2}, Reporting(""));
  EXPECT_EQ(attempt_.batch(), RunOf("k", "new", 2));
}

TEST_F(AttemptTest, SwitchesAfterThreeRemainingKeepersAndThreeAcceptors) {
  Respond({0, 1, 2, 3});
  Respond({0, 1, 2}, Reporting("", /*watermark=*/9));
  Respond({0, 1, 3}, {.keeps = Ballot{5}});
  Respond({2}, {.keeps = Ballot{4}});
  EXPECT_EQ(After(kSecond), Phase::kPreparing);
  Respond({2}, {.keeps = Ballot{5}});
  Respond({0, 1});
  EXPECT_EQ(After(kSecond), Phase::kProposing);
  Respond({3});
  ASSERT_EQ(attempt_.phase(), Phase::kSwitched);
  EXPECT_GT(attempt_.directive().transition->start, Seq(9 + 65'536));
}

TEST(EpochReportTest, HoldsOnlyWhatAMemberCouldWrite) {
  EXPECT_TRUE(IsValidReport(RunOf("k", "12345"), 5));
  EXPECT_FALSE(IsValidReport(RunOf("k", "123456"), 5));
  EXPECT_TRUE(IsValidReport(RunOf(std::string(kKeyBytesMax, 'k'), "v"), 5));
  for (const size_t more : {kKeyBytesMax, size_t{1} << 24}) {
    EXPECT_FALSE(IsValidReport(
        RunOf("k", "v") + RunOf("k" + std::string(more, '\0'), "v"), 5));
  }
  std::string time;
  AppendTime(time, 1);
  EXPECT_FALSE(IsValidReport(time, 5));
}

}  // namespace
}  // namespace distdb::epoch
