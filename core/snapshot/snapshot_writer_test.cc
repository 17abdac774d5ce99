#include "core/snapshot/snapshot_writer.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/journal.h"
#include "core/protocol/record.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

using Kinds = std::vector<RecordKind>;

constexpr RecordKind kBegin = RecordKind::kSnapshotBegin;
constexpr RecordKind kOwn = RecordKind::kSnapshotReady;
constexpr RecordKind kEntries = RecordKind::kSnapshotEntries;
constexpr RecordKind kEnd = RecordKind::kSnapshotEnd;

Config SnapshotOften() {
  Config config;
  config.self = NodeId(1);
  config.snapshot_log_bytes = 1'000;
  return config;
}

// A replicator that has `own` records in each snapshot, and its disk.
class SnapshotWriterTest : public ::testing::Test {
 protected:
  void Write(size_t bytes) {
    writer_.Append({.kind = RecordKind::kApplied,
                    .instance = {Epoch(1), NodeId(0), Seq(++writes_)},
                    .payload = Payload(std::string(bytes, 'v'))},
                   effects_);
  }

  // What was handed over since.
  Kinds HandedOver() {
    Kinds kinds;
    for (const Record& record : effects_.persist) kinds.push_back(record.kind);
    return kinds;
  }

  // All of it becomes durable; what that brings is handed over then. Whether
  // the log can be cut.
  bool Sync() {
    const Token token = effects_.persist.back().token;
    log_.insert(log_.end(), effects_.persist.begin(), effects_.persist.end());
    effects_.Clear();
    bool can_discard = false;
    while (const std::optional<Record> record = journal_.PopDurable(token)) {
      if (!IsOfSnapshot(record->kind)) continue;
      can_discard |=
          writer_.Finish(*record, [this](Dot& at) { return AppendOwn(at); });
    }
    return can_discard;
  }

  bool AppendOwn(Dot& at) {
    if (at.seq == Seq(own_)) return false;
    ++at.seq;
    writer_.Append({.kind = kOwn,
                    .instance = {Epoch(1), NodeId(0), at.seq},
                    .payload = Payload(std::string(own_bytes_, 'o'))},
                   effects_);
    return true;
  }

  // Writes until a snapshot is due, and begins it.
  void Begin() {
    while (!writer_.IsDue()) Write(100);
    Sync();
    writer_.Begin(Payload("header"), effects_);
  }

  const Config config_ = SnapshotOften();
  Journal journal_{100};
  SnapshotWriter writer_{config_, &journal_};
  Effects effects_;
  std::vector<Record> log_;
  uint64_t writes_ = 0;
  uint64_t own_ = 0;
  size_t own_bytes_ = 0;
};

TEST_F(SnapshotWriterTest, WritesEachPartOnceTheOneBeforeItIsOnDisk) {
  own_ = 2;
  Begin();
  EXPECT_EQ(HandedOver(), Kinds({kBegin}));
  const Token begin = effects_.persist[0].token;
  EXPECT_EQ(effects_.persist[0].instance,
            (InstanceId{config_.epoch, config_.self, Seq(1)}));
  EXPECT_FALSE(writer_.WantsEntries());
  EXPECT_FALSE(Sync());
  EXPECT_EQ(HandedOver(), Kinds({kOwn, kOwn}));
  EXPECT_FALSE(writer_.WantsEntries());
  EXPECT_FALSE(Sync());

  EXPECT_TRUE(writer_.WantsEntries());
  writer_.AppendEntries(Payload("a"), /*last=*/false, effects_);
  EXPECT_EQ(HandedOver(), Kinds({kEntries}));
  EXPECT_FALSE(writer_.WantsEntries()) << "one chunk is on its way";
  EXPECT_FALSE(Sync());
  EXPECT_TRUE(writer_.WantsEntries());
  writer_.AppendEntries(Payload("b"), /*last=*/true, effects_);
  EXPECT_EQ(HandedOver(), Kinds({kEntries, kEnd}));
  EXPECT_EQ(writer_.begin(), Token(0)) << "none is complete yet";
  EXPECT_TRUE(Sync());
  EXPECT_EQ(writer_.begin(), begin);
  EXPECT_FALSE(writer_.is_under_way());
  EXPECT_FALSE(writer_.IsDue());
}

TEST_F(SnapshotWriterTest, AModeWithoutOwnRecordsHasTheEntriesNext) {
  Begin();
  const Record begin = effects_.persist[0];
  while (journal_.PopDurable(begin.token).has_value()) {
  }
  EXPECT_FALSE(writer_.Finish(begin));
  EXPECT_TRUE(writer_.WantsEntries());
}

TEST_F(SnapshotWriterTest, ARoundOfOwnRecordsEndsByTheirNumber) {
  own_ = SnapshotWriter::kRoundRecords + 1;
  Begin();
  Sync();
  EXPECT_EQ(effects_.persist.size(), SnapshotWriter::kRoundRecords);
  Sync();
  EXPECT_EQ(HandedOver(), Kinds({kOwn}));
  Sync();
  EXPECT_TRUE(writer_.WantsEntries());
}

TEST_F(SnapshotWriterTest, ARoundOfOwnRecordsEndsByTheirSize) {
  own_ = 3;
  own_bytes_ = SnapshotWriter::kRoundBytes / 2;
  Begin();
  Sync();
  EXPECT_EQ(HandedOver(), Kinds({kOwn, kOwn}));
  Sync();
  EXPECT_EQ(HandedOver(), Kinds({kOwn}));
}

TEST_F(SnapshotWriterTest, CountsWhatHeaderAndEntriesTakeUntilTheyAreOnDisk) {
  Begin();
  EXPECT_EQ(writer_.payload_bytes(), 6u);
  Sync();
  EXPECT_EQ(writer_.payload_bytes(), 0u);
  writer_.AppendEntries(Payload("entries"), /*last=*/true, effects_);
  EXPECT_EQ(writer_.payload_bytes(), 7u);
  Sync();
  EXPECT_EQ(writer_.payload_bytes(), 0u);
}

TEST_F(SnapshotWriterTest, OnAFullDiskItGoesOnWithWhatWasRefused) {
  Begin();
  const Token refused = effects_.persist[0].token;
  effects_.Clear();
  writer_.Refuse(refused, Time(1));
  EXPECT_TRUE(absl::IsUnavailable(writer_.Admission()));
  journal_.HandleTick(Time(101), effects_);
  EXPECT_EQ(HandedOver(), Kinds({kBegin}));
  const Token begin = effects_.persist[0].token;
  EXPECT_GT(begin, refused);
  Sync();
  // There is room again, and nothing new is taken on before it is complete.
  EXPECT_TRUE(writer_.IsMakingRoom());
  EXPECT_TRUE(absl::IsUnavailable(writer_.Admission()));
  writer_.AppendEntries(Payload("entries"), /*last=*/true, effects_);
  EXPECT_TRUE(Sync());
  EXPECT_EQ(writer_.begin(), begin);
  EXPECT_FALSE(writer_.IsMakingRoom());
  EXPECT_TRUE(writer_.Admission().ok());
}

TEST_F(SnapshotWriterTest, AStartKnowsTheLastOneThatIsComplete) {
  Begin();
  Sync();
  writer_.AppendEntries(Payload("entries"), /*last=*/true, effects_);
  Sync();
  const Token complete = writer_.begin();
  ASSERT_GT(complete, Token(0));
  Begin();
  Sync();

  Journal journal(100);
  SnapshotWriter restarted(config_, &journal);
  for (const Record& record : log_) {
    ASSERT_TRUE(journal.Recover(record.token));
    restarted.Recover(record);
  }
  EXPECT_EQ(restarted.begin(), complete);
  EXPECT_FALSE(restarted.is_under_way()) << "a crash has ended it";
  EXPECT_EQ(restarted.number(), Seq(2));
}

}  // namespace
}  // namespace distdb
