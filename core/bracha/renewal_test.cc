// Payloads that stand far back in the log are written again.

#include "core/bracha/renewal.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/bracha/engine.h"
#include "core/snapshot/snapshot.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::bracha {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::TestDigester;

constexpr InstanceId kIdle{Epoch(1), NodeId(1), Seq(1)};

// The log of p0: p1's only write, and two snapshots. Before each, others have
// written much that is not kept.
class OldPayloadTest : public ::testing::Test {
 protected:
  OldPayloadTest() {
    config_.nodes = 4;
    config_.digester = &digester_;
    config_.retained_memory_bytes_max = 0;
    Add(RecordKind::kDelivered, kIdle, Payload(std::string("idle")));
    for (const uint64_t number : {1, 2}) {
      const Seq busy(100 * number);
      const InstanceId id{Epoch(1), NodeId(0), Seq(number)};
      SnapshotHeader header;
      header.positions = {{busy, busy, 1'000'000 * number},
                          {Seq(1), Seq(2), RetainedCharge(4)},
                          {Seq(1), Seq(1), 0},
                          {Seq(1), Seq(1), 0}};
      Add(RecordKind::kSnapshotBegin, id, EncodeSnapshotHeader(header));
      Add(RecordKind::kSnapshotEnd, id, Payload());
    }
  }

  void Add(RecordKind kind, const InstanceId& id, Payload payload) {
    records_.push_back({.token = Token(records_.size() + 1),
                        .kind = kind,
                        .instance = id,
                        .digest = {},
                        .payload = std::move(payload)});
  }

  std::unique_ptr<Engine> Start(const std::vector<Record>& records) {
    std::vector<Delivery> recovered;
    auto engine = Engine::Create(
        config_, {[](absl::string_view, size_t) { return true; }}, records,
        recovered);
    EXPECT_TRUE(engine.ok()) << engine.status();
    return engine.ok() ? *std::move(engine) : nullptr;
  }

  // Where a node that starts from these finds the payload; 0: nowhere.
  Token FoundIn(const std::vector<Record>& records) {
    const std::unique_ptr<Engine> engine = Start(records);
    return engine == nullptr ? Token(0) : engine->Kept(kIdle).token;
  }

  const TestDigester digester_;
  Config config_;
  std::vector<Record> records_;
};

TEST_F(OldPayloadTest, IsReadBackAndWrittenAgain) {
  const std::unique_ptr<Engine> engine = Start(records_);
  Effects effects;
  engine->HandlePersisted(Token(5), effects);
  ASSERT_EQ(effects.load, std::vector<Token>{Token(1)});
  EXPECT_TRUE(effects.persist.empty());
  effects.Clear();
  engine->HandleLoaded(records_[0], effects);
  EXPECT_TRUE(effects.send.empty());
  ASSERT_EQ(effects.persist.size(), 1u);
  const Record again = effects.persist[0];
  EXPECT_EQ(again.kind, RecordKind::kSnapshotEcho);
  EXPECT_EQ(again.instance, kIdle);
  EXPECT_EQ(again.payload, records_[0].payload);
  EXPECT_EQ(engine->Kept(kIdle).token, Token(1)) << "it is not on disk yet";
  effects.Clear();
  engine->HandlePersisted(again.token, effects);
  EXPECT_EQ(engine->Kept(kIdle).token, again.token);
  engine->HandlePersisted(again.token, effects);
  EXPECT_TRUE(effects.load.empty()) << "once in a generation";
}

TEST_F(OldPayloadTest, StaysWhereItIsIfItCannotBeRead) {
  const std::unique_ptr<Engine> engine = Start(records_);
  Effects effects;
  engine->HandlePersisted(Token(5), effects);
  ASSERT_EQ(effects.load.size(), 1u);
  effects.Clear();
  engine->HandleLoadFailed(Token(0), effects);
  EXPECT_TRUE(effects.persist.empty()) << "a snapshot is due, and waits";
  engine->HandleLoadFailed(Token(1), effects);
  ASSERT_EQ(effects.persist.size(), 1u);
  EXPECT_EQ(effects.persist[0].kind, RecordKind::kSnapshotBegin);
  engine->HandlePersisted(effects.persist[0].token, effects);
  EXPECT_TRUE(engine->WantsEntries());
  EXPECT_TRUE(effects.load.empty());
  EXPECT_EQ(engine->Kept(kIdle).token, Token(1));
}

TEST_F(OldPayloadTest, WaitsForAFullDiskAndForTheRecordsOfASnapshot) {
  Effects effects;
  std::unique_ptr<Engine> engine = Start(records_);
  engine->WriteNote(Payload(), effects);
  engine->HandlePersistFailed(Token(6), effects);
  engine->HandlePersisted(Token(5), effects);
  EXPECT_TRUE(effects.load.empty()) << "the disk is full";
  engine = Start(records_);
  engine->HandleLoadFailed(Token(0), effects);
  engine->HandlePersisted(Token(5), effects);
  EXPECT_TRUE(effects.load.empty()) << "a header is on its way";
  engine->HandlePersistFailed(Token(6), effects);
  engine->HandleTick(Time(kSecond), effects);
  engine->HandlePersisted(Token(7), effects);
  EXPECT_TRUE(effects.load.empty()) << "the snapshot makes room";
}

TEST_F(OldPayloadTest, IsFoundWhereItWasWrittenLast) {
  EXPECT_EQ(FoundIn(records_), Token(1));
  Add(RecordKind::kSnapshotEcho, kIdle, records_[0].payload);
  EXPECT_EQ(FoundIn(records_), Token(6));
  std::vector<Record> cut(records_.begin() + 3, records_.end());
  EXPECT_EQ(FoundIn(cut), Token(6));
  // The next snapshot has begun, and is complete.
  Record mark = records_[3];
  mark.instance.seq = Seq(3);
  mark.token = Token(7);
  cut.push_back(mark);
  EXPECT_EQ(FoundIn(cut), Token(6));
  mark.kind = RecordKind::kSnapshotEnd;
  mark.payload = Payload();
  mark.token = Token(8);
  cut.push_back(mark);
  EXPECT_EQ(FoundIn(cut), Token(6));
  // Nothing before that is needed but this.
  cut.erase(cut.begin(), cut.begin() + 2);
  ASSERT_EQ(cut[0].token, Token(6));
  EXPECT_EQ(FoundIn(cut), Token(6));
}

// p3 is away, p1 writes once, and then p0 writes on and on.
class IdleOriginTest : public ::testing::Test {
 protected:
  void Begin(size_t retained_memory_bytes_max,
             size_t snapshot_log_bytes = 4'000) {
    cluster_ = std::make_unique<Cluster>(4, [=](Config& config) {
      config.window = 4;
      config.snapshot_log_bytes = snapshot_log_bytes;
      config.retained_bytes_max = 40'000;
      config.retained_memory_bytes_max = retained_memory_bytes_max;
    });
    cluster_->Crash(3);
    cluster_->Put(1, "idle", "x");
    cluster_->Run(kSecond);
  }

  void Write(int count) {
    for (int i = 0; i < count; ++i) {
      cluster_->Put(0, "busy", std::to_string(written_++));
      cluster_->Run(20 * kMillisecond);
    }
  }

  // Whether the node has p1's write where it would look for it.
  bool IsKept(int node) {
    const Token token = cluster_->replica(node).replicator().Kept(kIdle).token;
    const std::vector<Record>& disk = cluster_->disk(node);
    return std::any_of(disk.begin(), disk.end(), [&](const Record& record) {
      return record.token == token && record.instance == kIdle &&
             record.payload.has_value();
    });
  }

  std::unique_ptr<Cluster> cluster_;
  int written_ = 0;
};

TEST_F(IdleOriginTest, DoesNotHoldUpTheCutOfTheLog) {
  // In the end snapshots follow one another without a break.
  const std::pair<size_t, size_t> settings[] = {
      {0, 4'000}, {1'000'000, 4'000}, {0, 1}};
  for (const auto& [memory, log_bytes] : settings) {
    Begin(memory, log_bytes);
    size_t largest = 0;
    for (int round = 0; round < 40; ++round) {
      Write(20);
      for (const int node : {0, 1, 2}) {
        largest = std::max(largest, cluster_->disk(node).size());
        ASSERT_TRUE(IsKept(node)) << "node " << node << " round " << round;
      }
    }
    EXPECT_LT(largest, 500u) << "of 2400 records and more";
    EXPECT_EQ(cluster_->loads(0).empty(), memory > 0);
    for (const int node : {0, 1, 2}) {
      cluster_->Crash(node);
      ASSERT_NO_FATAL_FAILURE(cluster_->Restart(node));
      EXPECT_TRUE(IsKept(node));
    }
    cluster_->Restart(3);
    cluster_->Run();
    const std::vector<Delivery>& delivered = cluster_->delivered(3);
    EXPECT_TRUE(
        std::any_of(delivered.begin(), delivered.end(),
                    [](const Delivery& one) { return one.instance == kIdle; }));
    EXPECT_EQ(cluster_->Get(3, "busy"), std::to_string(written_ - 1));
  }
}

TEST_F(IdleOriginTest, ACrashAtAnyPointLosesNothingOfIt) {
  int cut = 0;
  for (size_t kept = 0; kept < 4; ++kept) {
    Begin(/*retained_memory_bytes_max=*/0);
    for (int round = 0; round < 80; ++round) {
      Write(3);
      cluster_->Put(0, "busy", "crash");
      cluster_->Tick(0);
      for (int step = 0; step < round % 20; ++step) {
        cluster_->DeliverOne();
        cluster_->Sync(step % 3);
      }
      cluster_->Crash(0, kept);
      ASSERT_NO_FATAL_FAILURE(cluster_->Restart(0));
      ASSERT_TRUE(IsKept(0)) << "round " << round << " kept " << kept;
      cut += cluster_->disk(0).front().token > Token(100) ? 1 : 0;
      cluster_->Run(kSecond);
    }
    EXPECT_LT(cluster_->disk(0).size(), 600u);
  }
  EXPECT_GT(cut, 100);
}

}  // namespace
}  // namespace distdb::bracha
