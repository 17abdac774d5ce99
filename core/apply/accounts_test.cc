// What replicas do with the requests of replicated users, and with imports.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/apply/authorize.h"
#include "core/apply/ordered_batch.h"
#include "core/apply/permits.h"
#include "core/etcd/apply.h"
#include "core/etcd/read.h"
#include "core/etcd/refusals.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/members.h"
#include "core/store/batch.h"
#include "core/store/store.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

class AccountsTest : public ::testing::Test {
 protected:
  using enum AuthChange::Kind;

  AccountsTest() {
    Do(etcd::ChangeAuth{{{kAddUser, "root"},
                         {kGrantRole, "root", "root"},
                         {kAddUser, "ann"},
                         {.kind = kAddRole, .role = "r"},
                         {kGrantRole, "ann", "r"},
                         {.kind = kGrantPermission,
                          .role = "r",
                          .key = "a",
                          .end = "b",
                          .rights = kRightToWrite},
                         {kEnable}}});
  }

  // Returns why it was refused, if it was.
  std::string Do(const etcd::Request& request,
                 const std::optional<Account>& account = {},
                 uint32_t format = kLatestEntryFormat,
                 const Members* configuration = nullptr) {
    const Operation operation = etcd::AsOperation(request, account);
    BatchView batch;
    batch.transactions.emplace_back().operations.push_back(
        {.kind = operation.kind, .value = operation.value});
    const Applied applied =
        ApplyInOrder({.seq = Seq(1)}, ++position_, batch, kValueBytesMax,
                     store_, etcd::AnswerKeys::kAll, format, configuration);
    const Result& result = applied.transactions.at(0).results.at(0);
    etcd::Answer answer;
    if (!etcd::Decode(result.bytes, answer)) return result.bytes;
    const auto* const refusal = std::get_if<etcd::Refusal>(&answer.is);
    return refusal == nullptr ? "" : refusal->why;
  }

  const std::string denied_ = etcd::IsDenied().why;
  uint64_t position_ = 0;
  Store store_;
};

TEST_F(AccountsTest, AWriteIsJudgedByThePermissionsAtItsPlaceInTheLog) {
  EXPECT_EQ(Do(etcd::Put{"a1"}, Account{"ann"}), "");
  EXPECT_EQ(Do(etcd::Put{"b"}, Account{"ann"}), denied_);
  EXPECT_EQ(Do(etcd::Put{.key = "a1", .prev_kv = true}, Account{"ann"}),
            denied_);
  EXPECT_EQ(Do(etcd::Put{"a2"}, Account{"nobody"}), denied_);
  EXPECT_EQ(Do(etcd::Put{"a2"}, Account{""}), NoCredentials().message());
  EXPECT_EQ(Do(etcd::ChangeAuth{{{kGrantRole, "ann", "root"}}}, Account{"ann"}),
            denied_);
  EXPECT_EQ(Do(etcd::Compact{2}, Account{"ann"}), denied_);
  EXPECT_EQ(Do(etcd::ChangeAuth{{{kRevokeRole, "ann", "r"}}}, Account{"root"}),
            "");
  EXPECT_EQ(Do(etcd::Put{"a2"}, Account{"ann"}), denied_);
  EXPECT_EQ(store_.live_keys(), 1u);
}

TEST_F(AccountsTest, AChangeOfUsersHoldsFromTheNextWriteOfItsOwnBatch) {
  const Account ann{"ann", etcd::PasswordId(""), true};
  const std::pair<Account, AuthChange> losses[] = {
      {{}, {kEnable}},
      {ann, {kRevokeRole, "ann", "r"}},
      {ann, {kDeleteUser, "ann"}},
      {ann, {kChangePassword, "ann", "", "new"}}};
  for (const auto& [loser, change] : losses) {
    SCOPED_TRACE(static_cast<int>(change.kind));
    Store store = store_;
    if (loser.name.empty()) {
      ASSERT_TRUE(store.MutableAuth().Apply({kDisable}).ok());
    }
    BatchBuilder builder;
    const auto write = [&](const std::string& key,
                           const std::optional<Account>& account) {
      builder.Add(Mutation{MutationKind::kPut, key, "1"}, account);
      builder.Add(
          Transaction{.operations = {{OperationKind::kAppend, key, "2"}}},
          account);
    };
    write("a/before", loser);
    builder.Add(Transaction{
        .operations = {etcd::AsOperation(etcd::ChangeAuth{{change}})}});
    write("a/configured", std::nullopt);
    write("a/after", loser);
    write("a/root", Account{"root"});
    const std::string payload = builder.Build(Timestamp(1));
    const Applied applied =
        ApplyInOrder({.seq = Seq(1)}, ++position_, *DecodeOrderedBatch(payload),
                     kValueBytesMax, store);
    EXPECT_EQ(applied.refused.size(), 1u);
    EXPECT_EQ(applied.refused.at(2), Applied::Refusal::kDenied);
    for (size_t i = 0; i < 5; ++i)
      EXPECT_EQ(applied.transactions.at(i).is_denied, i == 3);
    EXPECT_EQ(store.live_keys(), 3u);
    EXPECT_TRUE(store.Peek("a/after") == nullptr);
  }
}

TEST_F(AccountsTest, AGuardNeedsNoRightButARestoreNeedsRoot) {
  const Account ann{"ann"};
  const auto may = [&](const Transaction& transaction) {
    return MayWrite(&ann, transaction, store_.auth());
  };
  EXPECT_TRUE(may({{}, {{OperationKind::kSet, "a"}}}));
  EXPECT_TRUE(may({{{"watched"}}, {{OperationKind::kSet, "a"}}}));
  EXPECT_TRUE(may({{{"watched"}}, {{OperationKind::kSkipIfThere, "watched"}}}));
  EXPECT_FALSE(may({{{"watched"}}, {{OperationKind::kGet, "watched"}}}));
  EXPECT_FALSE(may({{{"watched"}}, {{OperationKind::kLook, "watched"}}}));
  EXPECT_FALSE(may({{}, {etcd::AsOperation(etcd::Restore())}}));
  EXPECT_TRUE(may({{}, {etcd::AsOperation(etcd::Put{"a"}, ann)}}));
}

TEST_F(AccountsTest, ATokenEndsWithItsPasswordAtItsPlaceInTheLog) {
  const Account token{"ann", etcd::PasswordId("first")};
  const std::string invalid(InvalidToken().message());
  Do(etcd::ChangeAuth{{{kChangePassword, "ann", "", "first"}}});
  EXPECT_EQ(Do(etcd::Put{"a1"}, token), "");
  EXPECT_EQ(Do(etcd::Put{"b"}, token), denied_);
  for (const AuthChange& change :
       {AuthChange{kChangePassword, "ann", "", "second"},
        AuthChange{kDeleteUser, "ann"},
        AuthChange{kAddUser, "ann", "", "third"},
        AuthChange{kGrantRole, "ann", "r"}}) {
    ASSERT_EQ(Do(etcd::ChangeAuth{{change}}), "");
    EXPECT_EQ(Do(etcd::Put{"a2"}, token), invalid);
  }
  EXPECT_EQ(store_.live_keys(), 1u);
}

TEST_F(AccountsTest, TheSwitchCountsAtItsPlaceInTheLog) {
  const Account ann{.name = "ann", .only_if_enabled = true};
  const Account stranger{.name = "nobody", .only_if_enabled = true};
  EXPECT_EQ(Do(etcd::Put{"a"}, ann), "");
  EXPECT_EQ(Do(etcd::Put{"b"}, ann), denied_);
  EXPECT_EQ(Do(etcd::Put{"b"}, stranger), denied_);
  Do(etcd::ChangeAuth{{{kDisable}}});
  EXPECT_EQ(Do(etcd::Put{"b"}, ann), "");
  EXPECT_EQ(Do(etcd::Put{"b"}, stranger), "");
  EXPECT_EQ(Do(etcd::Put{"b"}, Account{"ann"}), denied_);
}

TEST_F(AccountsTest, PasswordIdsAreStableSinceLogsHoldThem) {
  EXPECT_EQ(etcd::PasswordId("$2a$10$0123456789abcdefghijklmnopqrstuvwxyz"),
            0x9a56ce0f006bf749u);
}

TEST_F(AccountsTest, ALeaseWithAnothersKeyCannotBeUsed) {
  Do(etcd::LeaseGrant{7, 60});
  EXPECT_EQ(Do(etcd::Put{"a", "", 7}, Account{"ann"}), "");
  Do(etcd::Put{"b", "", 7});
  EXPECT_EQ(Do(etcd::Put{"a", "", 7}, Account{"ann"}), denied_);
  EXPECT_EQ(Do(etcd::LeaseKeepAlive{7}, Account{"ann"}), denied_);
  EXPECT_EQ(Do(etcd::LeaseRevoke{7}, Account{"ann"}), denied_);
}

TEST_F(AccountsTest, TheFirstFormatIgnoresWhatEarlierReleasesCannotRead) {
  EXPECT_NE(Do(etcd::Put{"a"}, Account{"ann"}, kFirstEntryFormat), "");
  EXPECT_NE(Do(etcd::ChangeAuth{{{kDisable}}}, {}, kFirstEntryFormat), "");
  EXPECT_TRUE(store_.live_keys() == 0 && store_.auth().is_enabled());
}

TEST_F(AccountsTest, GrantsEndReplicatedUsers) {
  Members granted;
  granted.grants = Grants{
      {"all",
       {.nodes = NodeSet::FirstN(1), .prefixes = {""}, .quota = 1 << 20}}};
  EXPECT_EQ(Do(etcd::Put{"a"}, Account{"ann"}, kLatestEntryFormat, &granted),
            denied_);
  EXPECT_TRUE(store_.auth().empty() && !store_.auth().is_enabled());
  WriteReview review(granted, NodeId(0), kEntryFormat3);
  review.Add(Transaction{
      .operations = {etcd::AsOperation(etcd::ChangeAuth{{{kAddUser, "x"}}})}});
  EXPECT_FALSE(review.IsPermitted());
}

TEST_F(AccountsTest,
       AnImportKeepsRevisionsAndLeavesNoHistoryThatContradictsThem) {
  EXPECT_EQ(
      Do(etcd::Import{{.revision = 100, .keys = {{"a", "v", 0, 5, 3}}}, {9}}),
      "");
  ValueReader reader;
  EXPECT_EQ(etcd::Read({{"a", ""}}, store_, reader).kvs.at(0).lineage,
            (Lineage{5, 9, 3, 0}));
  const KeyHistory& history = *store_.history();
  EXPECT_EQ(history.compacted(), history.now());
  EXPECT_EQ(history.FirstOf(history.compacted()), history.end());
  EXPECT_NE(Do(etcd::Import{{.keys = {{"b"}}}, {}}), "");
}

}  // namespace
}  // namespace distdb
