#include "sim/world/disk.h"

#include <array>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "sim/choice/mix.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

std::vector<Record> Records(uint64_t first, uint64_t last) {
  std::vector<Record> records;
  for (uint64_t token = first; token <= last; ++token) {
    records.push_back({.token = Token(token), .instance = {}});
  }
  return records;
}

uint64_t DrawZero(uint64_t) { return 0; }

Token CrashOf(Disk& disk, size_t survivors) {
  return disk.EndProcess(Crash::Kind::kPowerCut, survivors, Damage::kNone,
                         DrawZero);
}

void Sync(Disk& disk) {
  EXPECT_TRUE(disk.Write().ok());
  disk.BeginFsync();
  disk.CompleteFsync();
}

TEST(DiskTest, AnFsyncCoversOnlyWhatWasWrittenBeforeItBegan) {
  Disk disk;
  disk.Append(Records(1, 2));
  EXPECT_FALSE(disk.HasUnsynced());
  EXPECT_TRUE(disk.Write().ok());
  EXPECT_EQ(disk.BeginFsync(), Token(2));
  disk.Append(Records(3, 3));
  EXPECT_TRUE(disk.Write().ok());
  disk.Append(Records(4, 4));
  EXPECT_EQ(disk.durable(), Token(0));
  EXPECT_EQ(disk.CompleteFsync(), Token(2));
  EXPECT_EQ(disk.BeginFsync(), Token(3));
  EXPECT_EQ(disk.CompleteFsync(), Token(3));
  EXPECT_FALSE(disk.HasUnsynced());
  EXPECT_TRUE(disk.HasAppended());
}

TEST(DiskTest, APowerCutKeepsWhatIsDurableAndAnyPrefixOfWhatIsWritten) {
  for (size_t survivors = 0; survivors <= 3; ++survivors) {
    Disk disk;
    disk.Append(Records(1, 2));
    Sync(disk);
    disk.Append(Records(3, 4));
    EXPECT_TRUE(disk.Write().ok());
    disk.BeginFsync();  // Under way: the power cut comes first.
    disk.Append(Records(5, 5));
    EXPECT_TRUE(disk.Write().ok());
    disk.Append(Records(6, 6));
    ASSERT_EQ(disk.AtRisk(), 3u);
    EXPECT_EQ(CrashOf(disk, survivors), Token(3) + survivors);
    EXPECT_EQ(disk.records().size(), 2 + survivors);
    EXPECT_EQ(disk.durable(), Token(2) + survivors);
    EXPECT_FALSE(disk.IsSyncing());
    // The next process goes on after what is there.
    disk.Append(Records(3 + survivors, 3 + survivors));
  }
}

TEST(DiskTest, ACrashThatLosesNothingSaysSo) {
  Disk disk;
  disk.Append(Records(1, 2));
  EXPECT_TRUE(disk.Write().ok());
  EXPECT_EQ(CrashOf(disk, disk.AtRisk()), Token(0));
  EXPECT_EQ(disk.durable(), Token(2));
}

TEST(DiskTest, FindsDurableRecordsOnly) {
  Disk disk;
  disk.Append(Records(1, 3));
  Sync(disk);
  disk.Append(Records(4, 4));
  EXPECT_TRUE(disk.Write().ok());
  ASSERT_NE(disk.Find(Token(3)), nullptr);
  EXPECT_EQ(disk.Find(Token(3))->token, Token(3));
  EXPECT_EQ(disk.Find(Token(4)), nullptr);
}

TEST(DiskTest, AFullDiskRefusesTheWriteAndKeepsWhatWasWritten) {
  Disk disk;
  disk.Append(Records(1, 2));
  EXPECT_TRUE(disk.Write().ok());
  disk.Append(Records(3, 4));
  EXPECT_EQ(disk.Refuse(), Token(3));
  EXPECT_FALSE(disk.HasAppended());
  EXPECT_EQ(disk.records().size(), 2u);
  // What was refused comes again under new tokens.
  disk.Append(Records(5, 6));
  EXPECT_TRUE(disk.Write().ok());
  disk.BeginFsync();
  EXPECT_EQ(disk.CompleteFsync(), Token(6));
  EXPECT_EQ(disk.Find(Token(4)), nullptr);
  ASSERT_NE(disk.Find(Token(5)), nullptr);
  EXPECT_EQ(disk.Find(Token(5))->token, Token(5));
}

TEST(DiskTest, ANewLifeNumbersItsRecordsFromOne) {
  Disk disk;
  disk.Append(Records(1, 2));
  Sync(disk);
  disk.Append(Records(3, 4));
  disk.Refuse();
  disk.Append(Records(5, 5));
  Sync(disk);
  EXPECT_EQ(CrashOf(disk, 0), Token(0));
  ASSERT_EQ(disk.records().size(), 3u);
  EXPECT_EQ(disk.records()[2].token, Token(3));
  disk.Append(Records(4, 4));
  EXPECT_TRUE(disk.HasAppended());
}

TEST(DiskTest, ATokenOutOfOrderIsABrokenInvariant) {
  InstallThrowingCheckHandler();
  Disk disk;
  disk.Append(Records(1, 1));
  EXPECT_THROW(disk.Append(Records(1, 1)), CheckFailed);
  EXPECT_THROW(disk.Append(Records(3, 3)), CheckFailed);
}

// Whatever happens to a node, its files and the records agree.
class LifeInFiles {
 public:
  explicit LifeInFiles(uint64_t seed) : seed_(seed) {
    disk_.KeepBytes(NodeId(2), {.segment_bytes = 512 * (1 + Draw(4)),
                                .tears = Draw(2) == 0,
                                .copies_on_write = Draw(2) == 0});
    Start();
  }

  void DoSomething() {
    switch (Draw(12)) {
      case 0:
        return Crash();
      case 1:
        disk_.Discard(Token(Draw(disk_.durable().value() + 1)));
        return;
      case 2:
        return disk_.Rest();
      case 3:
        return disk_.SetFull(Draw(2) == 0);
      case 4:
      case 5:
      case 6:
        return Write();
      default:
        if (disk_.IsSyncing()) {
          disk_.CompleteFsync();
        } else if (disk_.HasUnsynced()) {
          disk_.BeginFsync();
        }
    }
  }

 private:
  uint64_t Draw(uint64_t n) {
    Mixer mixer(seed_++ * 1000);
    return Below(mixer.Low(), n);
  }

  void Start() {
    const absl::Status read = disk_.Recover();
    ASSERT_TRUE(read.ok()) << read;
    next_ = disk_.records().size() + 1;
  }

  void Write() {
    for (uint64_t count = 1 + Draw(3); count > 0; --count, ++next_) {
      Record record{.token = Token(next_),
                    .instance = {Epoch(1), NodeId(1), Seq(++written_)}};
      record.payload = Payload(std::string(Draw(100), 'v'));
      disk_.Append({&record, 1});
    }
    const absl::Status written = disk_.Write({.reserve_bytes = 4000,
                                              .floor_bytes = Draw(4000),
                                              .give_up = Draw(3) == 0});
    if (absl::IsResourceExhausted(written)) {
      disk_.Refuse();
    } else {
      ASSERT_TRUE(written.ok()) << written;
    }
  }

  void Crash() {
    using Kind = sim::Crash::Kind;
    const Kind kind = std::array{Kind::kPowerCut, Kind::kProcess,
                                 Kind::kFailedFsync}[Draw(3)];
    const size_t at_risk = disk_.AtRisk();
    disk_.EndProcess(
        kind,
        kind == Kind::kProcess ? at_risk : disk_.CanSurvive(Draw(at_risk + 1)),
        static_cast<Damage>(Draw(4)), [this](uint64_t n) { return Draw(n); });
    Start();
  }

  Disk disk_;
  uint64_t seed_;
  uint64_t next_ = 1;
  uint64_t written_ = 0;
};

TEST(DiskTest, InFilesAllIsThereThatTheRecordsSayWhateverHappens) {
  for (uint64_t seed = 0; seed < 400 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    LifeInFiles process(seed * 1'000'000);
    for (int i = 0; i < 300 && !testing::Test::HasFailure(); ++i) {
      process.DoSomething();
    }
  }
}

}  // namespace
}  // namespace distdb::sim
