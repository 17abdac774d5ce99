#include "node/salvage/segment_scan.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/log/log_format.h"
#include "core/log/log_writer.h"

namespace distdb {
namespace {

class SegmentScanTest : public ::testing::Test {
 protected:
  using Kind = ScannedRange::Kind;
  static constexpr uint64_t kBegin = 123'456'789'012;

  SegmentScanTest() {
    LogWriter writer(LogIdentity(), kBegin, /*chain=*/7);
    file_ = EncodeSegmentHeader(writer.HeaderHere(9));
    for (int i = 0; i < 3; ++i) {
      offsets_.push_back(file_.size());
      writer.Append({.kind = RecordKind::kApplied, .payload = Payload("write")},
                    file_);
      writer.MarkSynced(writer.position());
    }
    offsets_.push_back(file_.size());
    file_.append(100, '\0');
  }

  std::vector<Kind> Scan(uint64_t synced) const {
    std::vector<Kind> kinds;
    for (const ScannedRange& range : ScanSegment(file_, crc_, kBegin, synced))
      kinds.push_back(range.kind);
    return kinds;
  }

  const uint32_t crc_ = LogCrc(LogIdentity());
  std::string file_;
  std::vector<size_t> offsets_;
};

TEST_F(SegmentScanTest, ABadByteCostsAtMostItsOwnRecord) {
  for (size_t frame = 0; frame < 3; ++frame) {
    for (size_t at = offsets_[frame]; at < offsets_[frame + 1]; ++at) {
      std::vector<Kind> expected(3, Kind::kIntact);
      expected[frame] = at < offsets_[frame] + kLogFrameHeaderBytes
                            ? Kind::kDamagedHeader
                            : Kind::kDamagedRecord;
      ++file_[at];
      EXPECT_EQ(Scan(offsets_.back()), expected) << at;
      --file_[at];
    }
  }
}

TEST_F(SegmentScanTest, ABadFrameIsATornTailUnlessALaterOneShowsItsSync) {
  ++file_[offsets_[1] - 1];
  ++file_[offsets_[3] - 1];
  EXPECT_EQ(Scan(0), (std::vector{Kind::kDamagedRecord, Kind::kIntact}));
}

TEST_F(SegmentScanTest, SyncedBytesBeyondTheEndOfTheFileAreLost) {
  file_.resize(offsets_[1]);
  EXPECT_EQ(Scan(offsets_.back()),
            (std::vector{Kind::kIntact, Kind::kUnreadable}));
}

}  // namespace

}  // namespace distdb
