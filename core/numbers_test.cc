#include "core/numbers.h"

#include <cstdint>

#include "core/base/digest.h"
#include "core/protocol/message.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

struct Promise {
  static constexpr MessageKind kKind{200};
  uint32_t ballot = 0;
  uint64_t value = 0;
  uint8_t far = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("ballot", ballot);
    list("value", value);
    list("far", far, 31);
  }
};

TEST(NumbersTest, StandOneBehindTheOtherOrWhereTheListSays) {
  const Digest digest = WriteNumbers(Promise{0x01020304, 5, 6});
  EXPECT_EQ(digest.bytes[0], 4);
  EXPECT_EQ(digest.bytes[3], 1);
  EXPECT_EQ(digest.bytes[4], 5);
  EXPECT_EQ(digest.bytes[31], 6);
  const auto read = ReadNumbers<Promise>(digest);
  EXPECT_EQ(read.ballot, 0x01020304u);
  EXPECT_EQ(read.value, 5u);
  EXPECT_EQ(read.far, 6);
}

TEST(NumbersTest, ThoseWhoDoNotKnowTheProtocolGoByTheList) {
  AddMessageKind(RowOfMessage<Promise>("PROMISE", 'm'));
  EXPECT_EQ(MessageKindName(Promise::kKind), "PROMISE");
  EXPECT_TRUE(CarriesNumbers(Promise::kKind));
  EXPECT_FALSE(CarriesDigest(Promise::kKind));
  const NumberFields& fields = NumbersOf(Promise::kKind);
  ASSERT_EQ(fields.size(), 3u);
  Message message = Tell(Promise{.ballot = 7, .value = uint64_t{1} << 40});
  const NumberField& value = fields.begin()[1];
  EXPECT_EQ(value.name, "value");
  EXPECT_EQ(value.Read(message.digest), uint64_t{1} << 40);
  value.Write(9, message.digest);
  const auto read = ReadNumbers<Promise>(message.digest);
  EXPECT_EQ(read.value, 9u);
  EXPECT_EQ(read.ballot, 7u);
}

}  // namespace
}  // namespace distdb
