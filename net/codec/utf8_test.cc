#include "net/codec/utf8.h"

#include <gtest/gtest.h>

namespace distdb {
namespace {

TEST(Utf8Test, ReadsTheFirstCharacter) {
  EXPECT_EQ(ReadUtf8("ab").bytes, 1U);
  EXPECT_EQ(ReadUtf8("\u6771b").value, 0x6771U);
  EXPECT_EQ(ReadUtf8("\u6771b").bytes, 3U);
  EXPECT_EQ(ReadUtf8("\U0010ffff").bytes, 4U);
}

TEST(Utf8Test, RefusesTruncatedOverlongAndOutOfRangeSequences) {
  for (const char* bytes :
       {"", "\x80", "\xe6\x9d", "\xe6\x9dz", "\xc0\x80", "\xe0\x9f\xbf",
        "\xf0\x8f\xbf\xbf", "\xed\xa0\x80", "\xf4\x90\x80\x80", "\xff"}) {
    EXPECT_EQ(ReadUtf8(bytes).bytes, 0U) << bytes;
  }
}

}  // namespace
}  // namespace distdb
