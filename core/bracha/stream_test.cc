#include "core/bracha/stream.h"

#include <string>
#include <tuple>

#include "core/base/fields.h"
#include "core/config.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace distdb::bracha {
namespace {

constexpr uint32_t kWindow = 3;

void Deliver(Stream& stream) {
  stream.Advance();
  stream.Archive({.digest = {}, .payload = Payload(), .token = Token(1)},
                 /*memory_bytes_max=*/0);
}

// Marks the open slots with what belongs to their seq alone.
void Mark(Stream& stream) {
  for (Seq seq = stream.low(); stream.InWindow(seq); ++seq) {
    stream.At(seq).echo_token = Token(100 + seq.value());
  }
}

void ExpectMarked(Stream& stream) {
  for (Seq seq = stream.low(); stream.InWindow(seq); ++seq) {
    EXPECT_EQ(stream.At(seq).echo_token, Token(100 + seq.value()));
    EXPECT_EQ(stream.Find(seq), &stream.At(seq));
  }
  EXPECT_EQ(stream.Find(stream.low() - 1), nullptr);
  EXPECT_EQ(stream.Find(stream.low() + kWindow), nullptr);
}

// Wherever the window has got to in its ring.
TEST(StreamTest, ASlotStaysThatOfItsSeqAsTheWindowMoves) {
  StreamTotals totals;
  Stream stream(kWindow, &totals);
  for (int delivered = 0; delivered < 10; ++delivered) {
    Mark(stream);
    ExpectMarked(stream);
    Deliver(stream);
    EXPECT_EQ(stream.At(stream.low()).echo_token,
              Token(100 + stream.low().value()))
        << "the others stay where they are";
    EXPECT_EQ(stream.At(stream.low() + (kWindow - 1)).echo_token, Token(0))
        << "the one that opens is empty";
  }
}

TEST(StreamTest, WhatIsReadBackHasItsOpenSlotsWhereTheyWere) {
  for (int delivered = 0; delivered < 10; ++delivered) {
    StreamTotals totals;
    Stream stream(kWindow, &totals);
    for (int i = 0; i < delivered; ++i) Deliver(stream);
    Mark(stream);
    std::string bytes;
    FieldWriter writer(&bytes);
    writer(stream);
    Stream read(kWindow, &totals);
    FieldReader reader(bytes);
    reader(read);
    ASSERT_TRUE(reader.ok());
    EXPECT_EQ(read.low(), stream.low());
    ExpectMarked(read);
  }
}

TEST(StreamTest, FieldsThatDoNotFitTogetherAreUnsound) {
  for (int damage = 0; damage <= 5; ++damage) {
    StreamTotals totals;
    Stream stream(kWindow, &totals);
    Deliver(stream);
    auto vote = [](auto&, auto& echoed, auto&...) { echoed = 0; };
    // By their places in Stream::Fields.
    auto edit = [&](auto&&... all) {
      const auto fields = std::tie(all...);
      if (damage == 1) std::get<9>(fields).emplace_back();  // archive_
      if (damage == 2) std::get<12>(fields) = Seq(100);     // next_
      if (damage == 3) ++std::get<15>(fields);              // memory_bytes_
      if (damage == 4) ++std::get<18>(fields);              // kept_
    };
    stream.Fields(edit);
    if (damage == 5) stream.At(stream.low()).instance.Fields(vote);
    EXPECT_EQ(stream.IsSound(), damage == 0) << damage;
  }
}

TEST(StreamTest, ARestoredStreamGoesOnAtItsFloor) {
  StreamTotals totals;
  Stream stream(kWindow, &totals);
  stream.Restore(Seq(8), 5'000);
  Mark(stream);
  ExpectMarked(stream);
  Deliver(stream);
  EXPECT_EQ(stream.low(), Seq(9));
}

TEST(StreamTest, WhatWasAskedForBeforeASkipTakesNoPromiseBack) {
  StreamTotals totals;
  Stream stream(kWindow, &totals);
  stream.Skip(Seq(8), 5'000);
  stream.Promise(300);
  EXPECT_EQ(stream.promised, stream.noted);
  EXPECT_EQ(stream.promised, 5'000u);
}

// With a window of three, p0:3 may have been echoed first, and the node may
// have started again with a smaller one.
TEST(StreamTest, TheOldestRecordIsFoundWhateverTheWindowWasBefore) {
  StreamTotals totals;
  Stream stream(/*window=*/1, &totals);
  for (const uint64_t token : {7, 6, 5}) {
    stream.Advance();
    stream.Archive({.digest = {}, .payload = Payload(), .token = Token(token)},
                   /*memory_bytes_max=*/0);
  }
  EXPECT_EQ(stream.OldestToken(Seq(0), Token(100)), Token(5));
  Config config;
  config.window = Stream::kWindowMax + 1;
  EXPECT_THAT(ValidateConfig(config).message(), ::testing::HasSubstr("window"));
}

TEST(StreamTest, TheOldestRecordIsFoundBehindThoseThatWereWrittenAgain) {
  constexpr uint64_t kRenewed = Stream::kWindowMax + 10;
  StreamTotals totals;
  Stream stream(kWindow, &totals);
  for (uint64_t seq = 1; seq <= 2 * kRenewed; ++seq) {
    stream.Advance();
    stream.Archive({.digest = {}, .payload = Payload(), .token = Token(seq)},
                   /*memory_bytes_max=*/0);
  }
  const Token limit(10 * kRenewed);
  Seq last;
  for (uint64_t count = 1; count <= kRenewed; ++count) {
    last = stream.NextBefore(Token(kRenewed + 1), last);
    ASSERT_EQ(last, Seq(count));
    stream.Renew(last, Token(5 * kRenewed + count));
  }
  EXPECT_EQ(stream.NextBefore(Token(kRenewed + 1), last), stream.low());
  EXPECT_EQ(stream.OldestToken(Seq(0), limit), Token(kRenewed + 1));
  stream.Collect(Seq(2 * kRenewed));
  stream.Renew(Seq(1), Token(1));
  EXPECT_EQ(stream.OldestToken(Seq(0), limit), Token(2 * kRenewed));
}

}  // namespace
}  // namespace distdb::bracha
