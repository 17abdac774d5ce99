#include "sim/world/byte_log.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/value.h"
#include "core/log/crc32c.h"
#include "gtest/gtest.h"
#include "sim/choice/mix.h"

namespace distdb::sim {
namespace {

using Kind = Crash::Kind;

std::vector<Record> Records(uint64_t first, uint64_t last) {
  std::vector<Record> records;
  for (uint64_t token = first; token <= last; ++token) {
    Record record{
        .token = Token(token),
        .kind = token % 2 == 0 ? RecordKind::kReady : RecordKind::kEcho,
        .instance = {Epoch(1), NodeId(1), Seq(token)}};
    record.digest.bytes.fill(static_cast<uint8_t>(token));
    if (token % 2 == 1) {
      record.payload = Payload(std::string(token * 7 % 60, 'v'));
    }
    records.push_back(record);
  }
  return records;
}

// What a seed draws.
struct Draws {
  mutable uint64_t seed;

  uint64_t operator()(uint64_t n) const {
    Mixer mixer(seed++ * 1000);
    return Below(mixer.Low(), n);
  }
};

void Commit(ByteLog& log, uint64_t first, uint64_t last) {
  ASSERT_TRUE(log.Write(Records(first, last), {}).ok());
  log.BeginSync();
  log.EndSync();
}

// Six records, of which the first four are synced, in two commits.
ByteLog SixRecords(const ByteLog::Options& options = {.tears = true}) {
  ByteLog log(NodeId(2), options);
  EXPECT_TRUE(log.Start({}, 0).ok());
  Commit(log, 1, 2);
  Commit(log, 3, 4);
  EXPECT_TRUE(log.Write(Records(5, 6), {}).ok());
  return log;
}

TEST(ByteLogTest, WhatIsWrittenComesBackAndTheLogGoesOn) {
  ByteLog log = SixRecords();
  log.EndProcess({.at_risk = 2, .survivors = 1}, Draws{1});
  EXPECT_TRUE(absl::IsInternal(log.Start(Records(1, 6), 0))) << "one is gone";
  ASSERT_TRUE(log.Start(Records(1, 5), 0).ok());
  Commit(log, 6, 7);
  const absl::StatusOr<Record> loaded = log.Load(Token(3));
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(*loaded, Records(3, 3)[0]);
  log.EndProcess({.kind = Kind::kProcess}, Draws{1});
  EXPECT_TRUE(log.Start(Records(1, 7), 0).ok());
}

TEST(ByteLogTest, WhatIsNotSyncedIsCutExactlyWhateverItLooksLike) {
  for (const Kind kind : {Kind::kPowerCut, Kind::kFailedFsync}) {
    for (const Damage tail : {Damage::kNone, Damage::kTorn, Damage::kBitFlip,
                              Damage::kMisdirected}) {
      for (size_t survivors = 0; survivors <= 2; ++survivors) {
        for (uint64_t seed = 0; seed < 50; ++seed) {
          ByteLog log = SixRecords();
          log.EndProcess({.kind = kind,
                          .at_risk = 2,
                          .survivors = survivors,
                          .tail = tail},
                         Draws{seed});
          const absl::Status read = log.Start(Records(1, 4 + survivors), 0);
          ASSERT_TRUE(read.ok()) << read;
        }
      }
    }
  }
}

TEST(ByteLogTest, CopiesThatOutliveTheirRecordSurviveTheNextCrash) {
  const std::string bytes(40, 'v');
  const Record run{
      .token = Token(3),
      .kind = RecordKind::kSnapshotEntries,
      .payload =
          Payload("run", {Value::InMemory(Digest(), Crc32c(bytes), bytes)})};
  for (size_t at_risk = 0; at_risk <= 1; ++at_risk) {
    for (uint64_t seed = 0; seed < 50; ++seed) {
      ByteLog log(NodeId(2), {.tears = true});
      ASSERT_TRUE(log.Start({}, 0).ok());
      Commit(log, 1, 2);
      ASSERT_TRUE(log.Write({&run, 1}, {}).ok());
      log.EndProcess({.at_risk = 1, .tail = Damage::kTorn}, Draws{seed});
      ASSERT_TRUE(log.Start(Records(1, 2), 0).ok());
      ASSERT_TRUE(log.Write(Records(3, 2 + at_risk), {}).ok());
      log.EndProcess({.at_risk = at_risk}, Draws{seed});
      const absl::Status read = log.Start(Records(1, 2), 0);
      ASSERT_TRUE(read.ok()) << read;
    }
  }
}

TEST(ByteLogTest, AFileGetsItsNameWithAllOfItsFirstCommit) {
  ByteLog log(NodeId(2), {.segment_bytes = 200});
  ASSERT_TRUE(log.Start({}, 0).ok());
  Commit(log, 1, 3);
  ASSERT_TRUE(log.Write(Records(4, 6), {}).ok());
  EXPECT_EQ(log.CanSurvive(2), 0u);
  EXPECT_EQ(log.CanSurvive(3), 3u);
  log.EndProcess({.at_risk = 3, .survivors = 3}, Draws{1});
  EXPECT_TRUE(log.Start(Records(1, 6), 0).ok());
}

TEST(ByteLogTest, DamageToWhatIsSyncedIsRefused) {
  for (const Damage damage : {Damage::kBitFlip, Damage::kMisdirected}) {
    int refused = 0;
    for (uint64_t seed = 0; seed < 300; ++seed) {
      ByteLog log = SixRecords({.segment_bytes = 200});
      log.EndProcess({.kind = Kind::kProcess, .at_risk = 2, .survivors = 2},
                     Draws{1});
      ASSERT_TRUE(log.Start(Records(1, 6), 0).ok());
      const bool must_refuse = log.Strike(damage, Draws{seed});
      const absl::Status read = log.Start(Records(1, 6), 0);
      EXPECT_TRUE(absl::IsDataLoss(read) || (!must_refuse && read.ok()))
          << read;
      refused += read.ok() ? 0 : 1;
    }
    EXPECT_GT(refused, 200);
  }
}

}  // namespace
}  // namespace distdb::sim
