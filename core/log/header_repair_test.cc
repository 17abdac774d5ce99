#include "core/log/header_repair.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "core/log/log_writer.h"

namespace distdb {
namespace {

TEST(HeaderRepairTest, FindsWhereASegmentBeginsAlsoInALongLog) {
  const LogIdentity identity{7, NodeId(1), Epoch(1)};
  for (uint64_t begin = 0; begin < uint64_t{1} << 42; begin = begin * 5 + 1) {
    std::string frames;
    for (size_t i = 0; i < 300; ++i) {
      LogWriter::AppendUnsealed(
          {.payload = Payload(std::string(100 + i * 7, 'v'))}, frames);
    }
    LogWriter(identity, begin, 0).Seal(0, frames);
    std::string file = std::string(kSegmentHeaderBytes, '\0') + frames;
    file.replace(0, 4096, 4096, '\0');
    EXPECT_EQ(FindSegmentBegin(identity, file, 2 * begin + frames.size()),
              begin);
  }
}

TEST(HeaderRepairTest, CorrectsAnyOneByteButNoHeaderOfAnotherLog) {
  const SegmentHeader header{{7, NodeId(1), Epoch(1)}, 3, 1'000, 2'000, 5};
  const std::string intact = EncodeSegmentHeader(header);
  for (size_t at = 0; at < intact.size(); ++at) {
    std::string file = intact;
    file[at] ^= 0x21;
    CorrectSegmentHeader({8, NodeId(1), Epoch(1)}, 3, file);
    EXPECT_FALSE(DecodeSegmentHeader(file).ok());
    CorrectSegmentHeader(header.identity, 3, file);
    EXPECT_EQ(file, intact);
  }
}

}  // namespace
}  // namespace distdb
