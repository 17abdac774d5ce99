// A restore into an empty store, as the log applies it.

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/apply/ordered_batch.h"
#include "core/apply/permits.h"
#include "core/etcd/apply.h"
#include "core/etcd/refusals.h"
#include "core/store/entries_codec.h"

namespace distdb {
namespace {

class RestoreStepTest : public ::testing::Test {
 protected:
  using Kind = etcd::RestoreStep::Kind;
  static constexpr int kJobs = 4;
  static constexpr int kRestorer = 5;

  static Operation Step(Kind kind, uint64_t id = 1,
                        std::vector<AuthChange> changes = {}) {
    return etcd::AsOperation(etcd::RestoreStep{kind, id, std::move(changes)});
  }
  static Operation Set(const std::string& key) {
    return {OperationKind::kSet, key, "v"};
  }

  Applied Apply(BatchBuilder batch, int origin = kRestorer) {
    ++index_;
    const std::string bytes = batch.Build(Timestamp(second_ * kSecond));
    return ApplyInOrder({Epoch(1), NodeId(origin), Seq(index_)}, index_,
                        *DecodeOrderedBatch(bytes), kValueBytesMax, store_,
                        etcd::AnswerKeys::kAll, format_,
                        configuration_.grants ? &configuration_ : nullptr);
  }
  // Returns the first refusal, or "".
  std::string Do(std::vector<Operation> operations, int origin = kRestorer) {
    BatchBuilder batch;
    batch.Add(Transaction{.operations = std::move(operations)});
    const Outcome outcome = Apply(std::move(batch), origin).transactions.at(0);
    if (outcome.meets_restore) return std::string(kRestoreInProgress);
    for (const Result& result : outcome.results) {
      if (result.kind == Result::Kind::kError) return result.bytes;
      etcd::Answer answer;
      if (etcd::Decode(result.bytes, answer) &&
          std::holds_alternative<etcd::Refusal>(answer.is))
        return std::get<etcd::Refusal>(answer.is).why;
    }
    return "";
  }
  std::string Clear(Kind kind, uint64_t id = 1) {
    return Do({Step(kind, id), {OperationKind::kFlush}});
  }
  // A key, a user, and a lease of 10 s with its key.
  void WriteAll(uint64_t id = 1) {
    const etcd::Restore leased{.leases = {{7, 10}},
                               .keys = {{"jobs/lock", "", 7}}};
    const etcd::ChangeAuth user{{{AuthChange::Kind::kAddUser, "ann"}}};
    ASSERT_EQ(Do({Step(Kind::kContinue, id), Set("k"),
                  etcd::AsOperation(leased), etcd::AsOperation(user)}),
              "");
  }
  Store FinishSnapshot() {
    Store copy;
    for (bool last = false; !last;)
      EXPECT_TRUE(DecodeEntries(EncodeSnapshot(store_, last), copy).ok());
    return copy;
  }
  void UseGrants() {
    configuration_.grants = {
        {"jobs", {NodeSet::Of(NodeId(kJobs)), {"jobs/"}, 10'000}},
        {"all", {NodeSet::Of(NodeId(kRestorer)), {""}, 10'000}}};
  }

  Members configuration_{.number = 1, .voters = NodeSet::FirstN(4)};
  Store store_;
  uint32_t format_ = kEntryFormat4;
  uint64_t index_ = 0;
  uint64_t second_ = 1;
};

TEST_F(RestoreStepTest, NoOtherWriteIsAppliedUntilItFinishes) {
  ASSERT_EQ(Clear(Kind::kBegin), "");
  WriteAll();
  for (const Operation& other :
       {Set("other"), Operation{OperationKind::kGet, "k"},
        Operation{OperationKind::kFlush},
        etcd::AsOperation(etcd::LeaseRevoke{7}),
        etcd::AsOperation(etcd::Retain{.seconds = 99}),
        etcd::AsOperation(etcd::RestoreStep{Kind::kFinish, 1},
                          etcd::Account{"ann"})}) {
    EXPECT_EQ(Do({other}), kRestoreInProgress);
    EXPECT_EQ(Do({etcd::AsOperation(etcd::Trim()), other}), kRestoreInProgress);
  }
  BatchBuilder plain;
  plain.Add(Mutation{.kind = MutationKind::kDelete, .key = "k"});
  EXPECT_EQ(Apply(std::move(plain)).refused.at(0),
            Applied::Refusal::kRestoring);
  EXPECT_EQ(Do({etcd::AsOperation(etcd::Trim())}), "");
  EXPECT_EQ(store_.live_keys(), 2);

  ASSERT_EQ(Do({Step(Kind::kFinish)}), "");
  EXPECT_EQ(store_.history()->compacted(), store_.history()->now());
  EXPECT_EQ(Do({Set("other")}), "");
}

TEST_F(RestoreStepTest, ItNeverRemovesDataThatItHasNotWritten) {
  ASSERT_EQ(Do({Set("k")}), "");
  EXPECT_EQ(Clear(Kind::kBegin), etcd::IsNotEmpty().why);
  EXPECT_EQ(Clear(Kind::kAbandon), etcd::NoRestore().why);
  EXPECT_EQ(Clear(Kind::kContinue, 0), etcd::IsSuperseded().why);
  EXPECT_EQ(Clear(Kind::kFinish, 0), etcd::IsSuperseded().why);
  EXPECT_NE(Do({Set("k"), Step(Kind::kBegin), {OperationKind::kFlush}}), "");
  EXPECT_EQ(store_.live_keys(), 1);
  EXPECT_FALSE(store_.is_restoring());
  EXPECT_EQ(store_.history(), nullptr);
}

TEST_F(RestoreStepTest, StepsThatArriveTwiceChangeNothing) {
  ASSERT_EQ(Clear(Kind::kBegin), "");
  WriteAll();
  EXPECT_EQ(Clear(Kind::kBegin), "");
  ASSERT_EQ(Do({Step(Kind::kFinish)}), "");
  EXPECT_EQ(Do({Step(Kind::kFinish)}), "");
  EXPECT_EQ(Clear(Kind::kBegin), "");
  EXPECT_EQ(Do({Step(Kind::kContinue), Set("late")}), etcd::IsSuperseded().why);
  EXPECT_FALSE(store_.is_restoring());
  EXPECT_EQ(store_.live_keys(), 2);
  EXPECT_EQ(store_.leases()->Find(7)->ttl, 10);
}

TEST_F(RestoreStepTest, WhoeverTakesOverOrAbandonsItGetsNoneOfItsData) {
  for (const Kind kind : {Kind::kAbandon, Kind::kBegin}) {
    ASSERT_EQ(Clear(Kind::kBegin), "");
    WriteAll();
    const Revision written = store_.history()->now();
    ASSERT_EQ(Clear(kind, 2), "");
    EXPECT_EQ(store_.is_restoring(), kind == Kind::kBegin);
    EXPECT_EQ(Do({Step(Kind::kContinue), Set("k")}), etcd::IsSuperseded().why);
    EXPECT_EQ(Do({Step(Kind::kFinish)}), etcd::IsSuperseded().why);
    EXPECT_EQ(store_.live_keys(), 0);
    EXPECT_TRUE(store_.leases()->all().empty());
    EXPECT_TRUE(store_.auth().empty());
    EXPECT_GT(store_.history()->compacted(), written);
  }
}

TEST_F(RestoreStepTest, UsersFromBeforeItOutliveItsAbandonment) {
  ASSERT_EQ(Do({etcd::AsOperation(
                etcd::ChangeAuth{{{AuthChange::Kind::kAddUser, "root"}}})}),
            "");
  ASSERT_EQ(Clear(Kind::kBegin), "");
  ASSERT_EQ(Clear(Kind::kBegin, 2), "");
  ASSERT_EQ(Clear(Kind::kAbandon), "");
  EXPECT_TRUE(store_.auth().users().contains("root"));
}

TEST_F(RestoreStepTest, ItClearsOnlyUsersThatAnybodyMayHaveAdded) {
  using enum AuthChange::Kind;
  for (const bool is_enabled : {false, true}) {
    etcd::ChangeAuth root{{{kAddUser, "root"}, {kGrantRole, "root", "root"}}};
    if (is_enabled) root.changes.push_back({kEnable});
    ASSERT_EQ(Do({etcd::AsOperation(root)}), "");
    ASSERT_EQ(Do({etcd::AsOperation(etcd::RestoreStep{
                  Kind::kBegin, 1, {}, /*clears_users=*/true})}),
              "");
    EXPECT_EQ(store_.auth().empty(), !is_enabled);
    ASSERT_EQ(Clear(Kind::kAbandon), "");
  }
}

TEST_F(RestoreStepTest, ItDoesNotFinishUnlessAuthenticationIsEnabled) {
  ASSERT_EQ(Clear(Kind::kBegin), "");
  EXPECT_NE(Do({Step(Kind::kFinish, 1, {{AuthChange::Kind::kEnable}})}), "");
  EXPECT_TRUE(store_.is_restoring());
}

TEST_F(RestoreStepTest, ALeaseHasItsWholeTtlHoweverLongItTakes) {
  ASSERT_EQ(Clear(Kind::kBegin), "");
  WriteAll();
  second_ = 1'000'000;
  EXPECT_GT(store_.leases()->next_end(), second_ * 1'000);
  ASSERT_EQ(Do({Step(Kind::kFinish)}), "");
  EXPECT_EQ(store_.leases()->Find(7)->ttl, 10);
  EXPECT_EQ(store_.leases()->next_end(), (second_ + 10) * 1'000);
}

TEST_F(RestoreStepTest, ASnapshotHasTheStateOfItsIndex) {
  for (const Kind next : {Kind::kBegin, Kind::kFinish}) {
    const RestoreState before = store_.restore_state();
    store_.past().Begin(Seq(index_ + 1), index_);
    ASSERT_EQ(Do({Step(next)}), "");
    EXPECT_EQ(FinishSnapshot().restore_state(), before);
  }
  store_.past().Begin(Seq(index_ + 1), index_);
  EXPECT_EQ(FinishSnapshot().restore_state(), RestoreState{.id = 1});
}

TEST_F(RestoreStepTest, EarlierFormatsDoNotKnowIt) {
  format_ = kEntryFormat3;
  EXPECT_NE(Do({Step(Kind::kBegin)}), "");
  EXPECT_FALSE(store_.is_restoring());
}

TEST_F(RestoreStepTest, UnderGrantsItNeedsTheEmptyPrefixAndBringsNoUsers) {
  UseGrants();
  const auto permits = [&](int origin, const Operation& step, uint32_t format) {
    WriteReview review(configuration_, NodeId(origin), format);
    review.Add(Transaction{.operations = {step}});
    return review.IsPermitted();
  };
  EXPECT_TRUE(permits(kRestorer, Step(Kind::kBegin), kEntryFormat4));
  EXPECT_FALSE(permits(kRestorer, Step(Kind::kBegin), kEntryFormat3));
  EXPECT_FALSE(permits(kJobs, Step(Kind::kBegin), kEntryFormat4));
  EXPECT_FALSE(permits(0, Step(Kind::kAbandon), kEntryFormat4));
  EXPECT_FALSE(permits(kRestorer, Step(Kind::kFinish, 1, {{}}), kEntryFormat4));
}

TEST_F(RestoreStepTest, TheRestorerPaysForALeaseUntilAGrantRenewsIt) {
  UseGrants();
  const Operation restore = etcd::AsOperation(
      etcd::Restore{.leases = {{7, 10}, {8, 10}}, .keys = {{"other", "", 8}}});
  ASSERT_EQ(Do({restore}), "");
  const uint64_t paid = store_.BytesUsedBy("all");
  EXPECT_EQ(Do({etcd::AsOperation(etcd::LeaseKeepAlive{8})}, kJobs),
            etcd::IsDenied().why);
  EXPECT_EQ(Do({etcd::AsOperation(etcd::LeaseKeepAlive{7})}, kJobs), "");
  EXPECT_EQ(store_.BytesUsedBy("jobs"), Usage::kLeaseBytes);
  EXPECT_EQ(store_.BytesUsedBy("all"), paid - Usage::kLeaseBytes);
  EXPECT_EQ(Do({etcd::AsOperation(etcd::LeaseRevoke{7})}),
            etcd::IsDenied().why);
  EXPECT_EQ(Do({etcd::AsOperation(etcd::Restore{.keys = {{"other", "", 7}}})}),
            etcd::IsDenied().why);
}

TEST_F(RestoreStepTest, OnlyAWellFormedFirstOperationBeginsIt) {
  const auto malformed = [](Operation operation) {
    operation.value += "?";
    return operation;
  };
  const Operation begin = Step(Kind::kBegin);
  EXPECT_EQ(Do({}), "");
  EXPECT_NE(Do({{OperationKind::kGet, "k"}, begin}), "");
  EXPECT_NE(Do({malformed(begin)}), "");
  EXPECT_NE(Do({malformed(etcd::AsOperation(etcd::Put{"other"}))}), "");
  EXPECT_EQ(Do({{OperationKind::kSet, "k", begin.value}}), "");
  EXPECT_FALSE(store_.is_restoring());
  EXPECT_EQ(store_.live_keys(), 1);
}

}  // namespace
}  // namespace distdb
