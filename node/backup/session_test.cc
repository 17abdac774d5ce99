#include "node/backup/session.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/apply/ordered_batch.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "core/effects.h"
#include "core/etcd/apply.h"
#include "core/etcd/request.h"
#include "core/store/batch.h"
#include "core/store/store.h"
#include "node/backup/page.h"

namespace distdb {
namespace {

class BackupSessionTest : public ::testing::Test {
 protected:
  // Delivers one write, to the store and to the sessions under way.
  void Deliver(const std::vector<Mutation>& mutations) {
    BatchBuilder builder;
    for (const Mutation& mutation : mutations) builder.Add(mutation);
    ++seq_;
    Delivery delivery;
    delivery.instance = {Epoch(1), NodeId(0), seq_};
    delivery.payload = Payload(builder.Build(Timestamp(seq_.value())));
    store_.Apply(delivery.instance, *DecodeBatch(delivery.payload.bytes()));
    session_.OnDelivered(delivery);
  }
  // The same in a mode with one order of all writes.
  void Transact(std::vector<Operation> operations,
                std::vector<Guard> guards = {}) {
    BatchBuilder builder;
    builder.Add(Transaction{std::move(guards), std::move(operations)});
    ++seq_;
    Delivery delivery;
    delivery.instance = {Epoch(1), NodeId(0), seq_};
    delivery.payload = Payload(builder.Build(Timestamp(0)));
    delivery.position = seq_.value();
    ApplyInOrder(delivery.instance, delivery.position,
                 *DecodeOrderedBatch(delivery.payload.bytes()), kValueBytesMax,
                 store_);
    session_.OnDelivered(delivery);
  }
  void Put(const std::string& key, const std::string& value) {
    Deliver({{MutationKind::kPut, key, value}});
  }
  void Delete(const std::string& key) {
    Deliver({{MutationKind::kDelete, key, ""}});
  }

  // Takes a page, and does what it says; whether it is the last.
  bool TakePage() {
    const absl::StatusOr<BackupSession::Page> page = session_.NextPage();
    EXPECT_TRUE(page.ok()) << page.status();
    if (!page.ok()) return true;
    const absl::StatusOr<std::vector<BackupEntry>> entries =
        DecodePage(page->bytes);
    EXPECT_TRUE(entries.ok()) << entries.status();
    for (const BackupEntry& entry : *entries) {
      if (entry.kind == BackupEntry::Kind::kExpiry) {
        EXPECT_TRUE(restored_.contains(entry.key)) << "it was put before";
        expiries_[entry.key] = entry.expires_at_ms;
        continue;
      }
      restored_.erase(entry.key);
      expiries_.erase(entry.key);
      if (entry.kind == BackupEntry::Kind::kPut) {
        restored_[entry.key] = entry.value;
      }
    }
    return page->last;
  }

  std::map<std::string, std::string> Live() const {
    std::map<std::string, std::string> live;
    for (const auto& [key, entry] : store_.entries()) {
      if (!entry.deleted) live.emplace(key, entry.value);
    }
    return live;
  }

  Store store_;
  BackupSession session_{&store_, BackupDetail::kUsers};
  std::map<std::string, std::string> restored_;
  std::map<std::string, int64_t> expiries_;
  Seq seq_;
};

TEST_F(BackupSessionTest, OfAnEmptyStoreIsOnePage) {
  EXPECT_TRUE(TakePage());
  EXPECT_TRUE(restored_.empty());
}

TEST_F(BackupSessionTest, OfAStoreAtRestIsTheStore) {
  for (int i = 0; i < 30; ++i) {
    Put(absl::StrCat("key", i), std::string(100'000, 'v'));
  }
  Delete("key7");
  int pages = 1;
  while (!TakePage()) ++pages;
  EXPECT_GE(pages, 3);
  EXPECT_EQ(restored_, Live());
  EXPECT_EQ(restored_.size(), 29u);
}

// What is restored is the store at the moment of the last page, whatever is
// written between the pages, at the last moment, too.
TEST_F(BackupSessionTest, WhileWritesGoOnIsTheStoreAtTheLastPage) {
  std::mt19937 random(1);
  const auto draw = [&](int below) {
    return static_cast<int>(random() % static_cast<unsigned>(below));
  };
  const auto write = [&] {
    const std::string one = absl::StrCat("key", 100 + draw(60));
    const std::string two = absl::StrCat("key", 100 + draw(60));
    const std::string value(static_cast<size_t>(draw(300'000)), 'v');
    if (draw(3) == 0) return Delete(one);
    Deliver({{MutationKind::kPut, one, value + one},
             {MutationKind::kPut, two, value + two}});
  };
  for (int round = 0; round < 8; ++round) {
    session_ = BackupSession(&store_, BackupDetail::kUsers);
    restored_.clear();
    for (int i = 0; i < 20; ++i) write();
    while (!TakePage()) {
      for (int i = draw(6); i > 0; --i) write();
    }
    ASSERT_EQ(restored_, Live()) << "round " << round;
  }
}

TEST_F(BackupSessionTest, FollowsWhatTransactionsChange) {
  const auto put = [](const std::string& key, Expiry expiry = {}) {
    return Operation{.kind = OperationKind::kSet,
                     .key = key,
                     .value = std::string(600'000, 'v'),
                     .expiry = expiry};
  };
  for (const char* key : {"a", "b", "c", "d"}) {
    Transact({put(key, {Expiry::Kind::kAt, 5000})});
  }
  EXPECT_FALSE(TakePage());
  Transact({{.kind = OperationKind::kRename, .key = "a", .value = "aa"},
            {.kind = OperationKind::kPersist, .key = "b"},
            {.kind = OperationKind::kAppend, .key = "d", .value = "w"}});
  while (!TakePage()) {
  }
  EXPECT_EQ(restored_, Live());
  EXPECT_EQ(expiries_, (std::map<std::string, int64_t>{
                           {"aa", 5000}, {"c", 5000}, {"d", 5000}}));
}

TEST_F(BackupSessionTest, SaysByTheWallClockWhenKeysEnd) {
  Transact({{.kind = OperationKind::kSet,
             .key = "a",
             .expiry = {Expiry::Kind::kAt, 3'605'000}}});
  const auto page = session_.NextPage(/*expiries_ahead=*/3'600'000);
  ASSERT_TRUE(page.ok());
  EXPECT_EQ(DecodePage(page->bytes)->back().expires_at_ms, 5'000);
}

TEST_F(BackupSessionTest, HasRevisionsAndLeasesForWhoKnowsThem) {
  const auto ask = [this](const etcd::Request& request) {
    Transact({etcd::AsOperation(request)});
  };
  ask(etcd::LeaseGrant{.id = 7, .ttl = 10});
  for (int i = 0; i < 3; ++i) ask(etcd::Put{.key = "a", .lease = 7});
  const auto kinds = [](const absl::StatusOr<BackupSession::Page>& of) {
    std::vector<BackupEntry::Kind> found;
    const auto entries = DecodePage(of->bytes);
    for (const BackupEntry& entry : *entries) found.push_back(entry.kind);
    return found;
  };
  const auto page = session_.NextPage();
  ASSERT_TRUE(page.ok() && page->last);
  using Kind = BackupEntry::Kind;
  EXPECT_EQ(kinds(page), (std::vector<Kind>{Kind::kPutOfHistory, Kind::kLease,
                                            Kind::kRevision}));
  const std::vector<BackupEntry> entries = *DecodePage(page->bytes);
  EXPECT_EQ(entries[0].lineage.version, 3);
  EXPECT_EQ(entries[0].lineage.lease, 7);
  EXPECT_EQ(entries[1].lease_seconds, 10);
  EXPECT_EQ(entries[2].lineage.mod_revision, store_.history()->now());

  BackupSession earlier(&store_, BackupDetail::kKeys);
  EXPECT_EQ(kinds(earlier.NextPage()), (std::vector<Kind>{Kind::kPut}));
}

TEST_F(BackupSessionTest, SendsUsersOnlyToClientsThatAskForThem) {
  const auto first_page = [this](BackupDetail detail) {
    return BackupSession(&store_, detail).NextPage().value();
  };
  Transact({etcd::AsOperation(etcd::Put{.key = "a"})});
  EXPECT_TRUE(first_page(BackupDetail::kUsers).last);
  EXPECT_EQ(first_page(BackupDetail::kUsers).bytes,
            first_page(BackupDetail::kHistory).bytes);

  const AuthChange add{.kind = AuthChange::Kind::kAddUser, .user = "alice"};
  ASSERT_TRUE(store_.MutableAuth().Apply(add).ok());
  EXPECT_TRUE(first_page(BackupDetail::kHistory).last);
  EXPECT_EQ(session_.NextPage()->bytes,
            first_page(BackupDetail::kHistory).bytes);
  store_.MutableAuth().Clear();  // After the moment of the backup.
  const BackupSession::Page users = session_.NextPage().value();
  EXPECT_TRUE(users.last);
  EXPECT_EQ(*DecodePage(users.bytes), std::vector{AuthEntry(add)});
}

TEST_F(BackupSessionTest, AnExportFailsIfTheHistoryStartsMeanwhile) {
  session_ = BackupSession(&store_, BackupDetail::kExport);
  Transact({etcd::AsOperation(etcd::Put{.key = "a"})});
  EXPECT_TRUE(absl::IsAborted(session_.NextPage().status()));
}

TEST_F(BackupSessionTest, CanBeReadThoughALiarHasGrantedALeaseWithoutTime) {
  Transact({etcd::AsOperation(etcd::LeaseGrant{.id = 7, .ttl = -1})});
  const auto page = session_.NextPage();
  ASSERT_TRUE(page.ok());
  EXPECT_TRUE(DecodePage(page->bytes).ok());
}

TEST_F(BackupSessionTest, EndsWhenAllKeysAreDeletedMeanwhile) {
  for (int i = 0; i < 30; ++i) {
    Put(absl::StrCat("key", i), std::string(100'000, 'v'));
  }
  EXPECT_FALSE(TakePage());
  Transact({{.kind = OperationKind::kFlush}}, {{"key0", /*version=*/0}});
  EXPECT_FALSE(TakePage()) << "its guard has failed";
  Transact({{.kind = OperationKind::kFlush}});
  EXPECT_TRUE(absl::IsAborted(session_.NextPage().status()));
}

TEST_F(BackupSessionTest, GoesPastManyDeletedKeysPageByPage) {
  for (int i = 0; i < 50; ++i) {
    std::vector<Mutation> mutations;
    for (int j = 0; j < 1000; ++j) {
      mutations.push_back(
          {MutationKind::kDelete, absl::StrCat("key", i, "/", j), ""});
    }
    Deliver(mutations);
  }
  Put("z", "v");
  EXPECT_FALSE(TakePage());
  EXPECT_FALSE(TakePage());
  EXPECT_TRUE(TakePage());
  EXPECT_EQ(restored_, Live());
}

TEST_F(BackupSessionTest, FailsWhenMoreIsWrittenThanItMayNote) {
  Put("z", std::string(1024 * 1024, 'v'));
  Put("zz", "v");
  EXPECT_FALSE(TakePage());
  const std::string long_key(kKeyBytesMax - 10, 'k');
  const size_t keys = BackupSession::kChangedBytesMax / long_key.size() + 1;
  for (size_t i = 0; i < keys; ++i) Put(absl::StrCat(long_key, i), "");
  EXPECT_EQ(session_.NextPage().status().code(),
            absl::StatusCode::kResourceExhausted);
  Put("a", "v");
  EXPECT_FALSE(session_.NextPage().ok()) << "it has forgotten too much";
}

}  // namespace
}  // namespace distdb
