#include "core/base/payload.h"

#include <string>
#include <utility>

#include "gtest/gtest.h"

namespace distdb {
namespace {

TEST(PayloadTest, NoneIsNotTheSameAsEmpty) {
  const Payload none;
  const Payload empty("");
  EXPECT_FALSE(none.has_value());
  EXPECT_TRUE(empty.has_value());
  EXPECT_EQ(none.bytes(), "");
  EXPECT_EQ(empty.bytes(), "");
  EXPECT_FALSE(none == empty);
  EXPECT_EQ(none, Payload());
  EXPECT_EQ(empty, Payload(""));
}

TEST(PayloadTest, CopiesShareOneBuffer) {
  const Payload first(std::string("bytes\0and more", 14));
  const Payload copy = first;
  EXPECT_EQ(copy.bytes().data(), first.bytes().data());
  EXPECT_EQ(copy.size(), 14u);
  EXPECT_EQ(copy, first);
}

TEST(PayloadTest, ComparesByContent) {
  EXPECT_EQ(Payload("same"), Payload("same"));
  EXPECT_FALSE(Payload("same") == Payload("other"));
}

// That the last holder, and nobody before, frees the buffer is what the address
// sanitizer sees in this test.
TEST(PayloadTest, TheBufferLivesAsLongAsItsLastHolder) {
  Payload survivor;
  {
    Payload first(std::string(100, 'x'));
    Payload second = first;
    survivor = second;
    second = Payload("else");
    first = std::move(second);
    EXPECT_EQ(first.bytes(), "else");
  }
  EXPECT_EQ(survivor.bytes(), std::string(100, 'x'));
}

TEST(PayloadTest, AMoveTakesTheBufferAlong) {
  Payload first("bytes");
  const char* data = first.bytes().data();
  const Payload second = std::move(first);
  EXPECT_EQ(second.bytes().data(), data);
  EXPECT_FALSE(first.has_value());  // NOLINT: a moved-from payload is absent.
}

// Has "1", "2", … and counts how often it is asked.
class Numbers : public PayloadSource {
 public:
  Payload Read(uint64_t token) override {
    ++reads;
    return Payload(std::to_string(token));
  }
  int reads = 0;
};

TEST(PayloadTest, WhatIsOnDiskIsReadWhenSomebodyLooks) {
  Numbers numbers;
  const Payload first = Payload::OnDisk(&numbers, 12, 2);
  const Payload copy = first;
  EXPECT_TRUE(first.has_value());
  EXPECT_EQ(first.size(), 2u);
  EXPECT_EQ(numbers.reads, 0);
  EXPECT_EQ(first.Borrow().bytes(), "12");
  EXPECT_EQ(first.Borrow().bytes(), "12");
  EXPECT_EQ(numbers.reads, 2);
  EXPECT_EQ(first.bytes(), "12");
  EXPECT_EQ(copy.bytes(), "12");
  EXPECT_EQ(copy.Borrow(), Payload("12"));
  EXPECT_EQ(numbers.reads, 3);
}

TEST(PayloadTest, ALongSliceSharesTheBytesAndOutlivesTheWhole) {
  const std::string text = std::string(3'000, 'a') + std::string(3'000, 'b');
  Payload whole(text);
  const char* const first = whole.bytes().data();
  Payload outer = whole.Slice(1'000, 4'000);
  const Payload inner = outer.Slice(500, 3'000).Prefix(2'000);
  const Payload tiny = outer.Slice(1'999, 2);
  whole = outer = Payload();
  EXPECT_EQ(inner.bytes().data(), first + 1'500);
  EXPECT_EQ(inner.size(), 2'000u);
  EXPECT_EQ(inner, Payload(text.substr(1'500, 2'000)));
  EXPECT_EQ(tiny.bytes(), "ab");
}

TEST(PayloadTest, AssignmentToItselfChangesNothing) {
  Payload payload("bytes");
  Payload& alias = payload;
  payload = alias;
  EXPECT_EQ(payload.bytes(), "bytes");
  payload = std::move(alias);
  EXPECT_EQ(payload.bytes(), "bytes");
}

}  // namespace
}  // namespace distdb
