// State transfer in entry format 4, where snapshots only name the long values.

#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/etcd/apply.h"
#include "core/replica/log_tail.h"
#include "core/snapshot/value_messages.h"
#include "core/testing/cluster.h"

namespace distdb {
namespace {

struct Unreadable final : Value::Source {
  bool Read(Value::Shared&, std::string&) override { return false; }
  void Release(Value::Shared&) override {}
  void Exit() override { std::abort(); }
};

class StoredValuesTest : public ::testing::TestWithParam<Mode> {
 protected:
  static constexpr int kAway = 3;
  static constexpr int kKeys = 40;

  StoredValuesTest() {
    cluster_.Run(5 * kSecond);
    for (int key = 0; key < kKeys; ++key) Write(key, 0);
    cluster_.Crash(kAway);
    cluster_.Run(5 * kSecond);
    // Enough for the others to compact what it lacks.
    for (int round = 1; round <= 30; ++round) Write(round % 2, round);
    cluster_.EditSent([this](testing::InFlight& sent) { OnSent(sent); });
  }

  static std::string ValueOf(int key, int round) {
    return absl::StrCat(key, "/", round, std::string(1'000, 'v'));
  }
  void Write(int key, int round) {
    const distdb::Write write{
        {{MutationKind::kPut, absl::StrCat("k", key), ValueOf(key, round)}}};
    ASSERT_TRUE(cluster_.Call(0, write).status.ok());
  }
  void OnSent(testing::InFlight& sent) {
    if (sent.message.kind != MessageKind::kValues) return;
    if (first_source_ < 0) first_source_ = sent.from;
    sent_ += ReadValues(sent.message.payload.bytes()).size();
    if (sent.from == first_source_ && spoil_ != nullptr) spoil_(sent.message);
  }
  void ExpectCaughtUp() {
    cluster_.Restart(kAway);
    cluster_.Run(60 * kSecond);
    EXPECT_GT(sent_, 0u);
    for (int key = 0; key < kKeys; ++key) {
      EXPECT_EQ(cluster_.Get(kAway, absl::StrCat("k", key)),
                ValueOf(key, key < 2 ? 30 - key : 0));
    }
    EXPECT_EQ(cluster_.replica(kAway).store().entries().checksum(),
              cluster_.replica(0).store().entries().checksum());
  }

  testing::Cluster cluster_{4, [](Config& config) {
                              config.mode = GetParam();
                              config.snapshot_log_bytes = 2'000;
                              config.snapshot_chunk_bytes = 1'000;
                              config.retained_memory_bytes_max = 0;
                            }};
  int first_source_ = -1;
  size_t sent_ = 0;
  std::function<void(Message&)> spoil_;
};

TEST_P(StoredValuesTest, ANodeThatWasAwayFetchesOnlyWhatHasChanged) {
  ExpectCaughtUp();
  EXPECT_LT(sent_, size_t{kKeys} / 10);
}

TEST_P(StoredValuesTest, ANodeWithoutItsDiskFetchesEachValueOnce) {
  cluster_.LoseDisk(kAway);
  ExpectCaughtUp();
  EXPECT_LE(sent_, size_t{kKeys} + 2);
}

TEST_P(StoredValuesTest, FetchedValuesAreHeldExactlyUntilTheyAreInstalled) {
  cluster_.LoseDisk(kAway);
  cluster_.Restart(kAway);
  const Replica& away = cluster_.replica(kAway);
  // The disk refuses the snapshot when all its values have come.
  for (int step = 0; away.TransferBytes() < size_t{kKeys} * 1'000; ++step) {
    ASSERT_LT(step, 60'000);
    if (!cluster_.DeliverOne()) cluster_.Pass(kMillisecond);
    for (int node = 0; node <= kAway; ++node) {
      cluster_.Tick(node);
      cluster_.Sync(node);
    }
  }
  cluster_.FillDisk(kAway);
  cluster_.Run(5 * kSecond);
  ASSERT_EQ(away.store().live_keys(), 0u);
  cluster_.EmptyDisk(kAway);
  cluster_.Run(30 * kSecond);
  EXPECT_EQ(away.store().live_keys(), size_t{kKeys});
  EXPECT_LE(sent_, size_t{kKeys} + 2);
  EXPECT_EQ(away.TransferBytes(), 0u);
}

TEST_P(StoredValuesTest, FailedTransfersKeepNoValuesThatWereOverwritten) {
  size_t sent_max = 0;
  cluster_.DropWhere([&](const testing::InFlight& sent) {
    return sent.message.kind == MessageKind::kValues && sent_ > sent_max;
  });
  cluster_.LoseDisk(kAway);
  cluster_.Restart(kAway);
  const Replica& away = cluster_.replica(kAway);
  for (int round = 31; round < 39; ++round) {
    sent_max = sent_ + kKeys / 8;
    cluster_.Run(20 * kSecond);
    ASSERT_EQ(away.store().live_keys(), 0u) << round;
    EXPECT_GT(away.TransferBytes(), 0u);
    EXPECT_LT(away.TransferBytes(), size_t{kKeys} * 1'000);
    for (int key = 0; key < kKeys; ++key) Write(key, round);
  }
}

TEST_P(StoredValuesTest, AnUnreadableValueFailsTheCopyOfAnUnconfirmedTail) {
  Unreadable disk;
  ASSERT_TRUE(cluster_
                  .Call(0, distdb::Write{{{MutationKind::kPut, "long",
                                           std::string(1'000, 'v')}}})
                  .status.ok());
  const int leader = static_cast<int>(
      cluster_.replica(0).replicator().Leads()->leader->value());
  cluster_.Silence(leader);
  cluster_.Call(
      leader,
      Transaction{.operations = {{OperationKind::kAppend, "long", "er"}}},
      kMillisecond);
  const Replica& replica = cluster_.replica(leader);
  const Value value = replica.store().Find("long")->value.stored();
  value.shared()->source = &disk;
  EXPECT_TRUE(absl::IsUnavailable(StoreWithUnapplied(replica).status()));
  value.shared()->source = nullptr;
  EXPECT_EQ(StoreWithUnapplied(replica)->Find("long")->value.size(), 1'002u);
}

TEST_P(StoredValuesTest, ACompareForEqualityReadsNoValue) {
  Unreadable disk;
  const Value value = cluster_.replica(0).store().Find("k5")->value.stored();
  value.shared()->source = &disk;
  for (const int round : {1, 0}) {
    const etcd::Txn swap{.compares = {{.keys = {"k5"},
                                       .target = etcd::Compare::Target::kValue,
                                       .value = ValueOf(5, round)}},
                         .success = {{etcd::Put{"outcome", "equal"}}},
                         .failure = {{etcd::Put{"outcome", "differs"}}}};
    ASSERT_TRUE(
        cluster_.Call(0, Transaction{.operations = {etcd::AsOperation(swap)}})
            .status.ok());
    EXPECT_EQ(cluster_.Get(0, "outcome"), round == 0 ? "equal" : "differs");
  }
  value.shared()->source = nullptr;
}

TEST_P(StoredValuesTest, AWrongValueIsNotTaken) {
  // In mode raft nobody lies for ever, and there is only one source.
  int lies = GetParam() == Mode::kRaft ? 10 : 1'000'000;
  spoil_ = [&](Message& message) {
    std::string bytes(message.payload.bytes());
    if (!bytes.empty() && lies-- > 0) bytes.back() ^= 1;
    message.payload = Payload(std::move(bytes));
  };
  ExpectCaughtUp();
}

TEST_P(StoredValuesTest, ASnapshotKeepsItsValuesWhileItIsSent) {
  cluster_.DropWhere([](const testing::InFlight& sent) {
    return sent.message.kind == MessageKind::kValues;
  });
  cluster_.Restart(kAway);
  for (int round = 1; round <= 30; ++round) Write(round % 2, round);
  cluster_.DropWhere(nullptr);
  cluster_.Run(60 * kSecond);
  EXPECT_EQ(cluster_.Get(kAway, "k0"), ValueOf(0, 30));
}

TEST_P(StoredValuesTest, AShortOutageOfTheOnlySourceRepeatsNoTransfer) {
  int headers = 0;
  int dropped = 0;
  bool is_out = true;
  cluster_.DropWhere([&](const testing::InFlight& sent) {
    headers += dropped > 0 && sent.message.kind == MessageKind::kSnapshot;
    const bool drops = is_out && sent.message.kind == MessageKind::kValues;
    dropped += drops;
    return drops;
  });
  cluster_.Restart(kAway);
  for (int step = 0; dropped == 0; ++step) {
    ASSERT_LT(step, 600);
    cluster_.Run(100 * kMillisecond);
  }
  cluster_.Run(3 * kSecond);  // Four resends without backoff take one second.
  is_out = false;
  cluster_.Run(60 * kSecond);
  EXPECT_EQ(cluster_.Get(kAway, "k0"), ValueOf(0, 30));
  // Mode ordered turns to another source.
  if (GetParam() == Mode::kRaft) {
    EXPECT_EQ(headers, 0);
  }
}

TEST_P(StoredValuesTest, ASnapshotDoesNotRewriteTheValues) {
  size_t bytes = 0;
  size_t named = 0;
  for (const Record& record : cluster_.disk(0)) {
    if (record.kind != RecordKind::kSnapshotEntries) continue;
    bytes += record.payload.size();
    named += record.payload.values().size();
  }
  EXPECT_GE(named, size_t{kKeys});
  EXPECT_LT(bytes, 150 * named);
}

INSTANTIATE_TEST_SUITE_P(Modes, StoredValuesTest,
                         ::testing::Values(Mode::kRaft, Mode::kOrdered));

}  // namespace
}  // namespace distdb
