#include "core/store/past.h"

#include <cstddef>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "core/store/store.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

// Writes that come in one order, each at its place in it.
class PastTest : public ::testing::Test {
 protected:
  void Write(MutationKind kind, const std::string& key,
             const std::string& value) {
    BatchBuilder builder;
    builder.Add({kind, key, value});
    const std::string payload = builder.Build(Timestamp(++position_));
    store_.Apply({Epoch(1), NodeId(0), Seq(position_)}, *DecodeBatch(payload));
  }
  void Put(int key, const std::string& value) {
    Write(MutationKind::kPut, absl::StrCat("key", key), value);
  }

  // The next run of a snapshot; whether it was the last.
  bool Copy(size_t bytes) {
    bool last = false;
    const std::string run = EncodeSnapshot(store_, last, bytes);
    EXPECT_TRUE(DecodeEntries(run, copy_).ok());
    return last;
  }

  Store store_;
  Store copy_;
  uint64_t position_ = 0;
};

TEST_F(PastTest, ASnapshotIsOfOnePositionThoughWritesGoOn) {
  for (int key = 0; key < 10; ++key) Put(key, "old");
  const Store then = store_;
  store_.past().Begin(Seq(1), position_);
  int key = 0;
  for (bool last = false; !last;) {
    last = Copy(1);
    // Behind the snapshot, before it, twice, new, and gone.
    Put(key % 10, "new");
    Put(9 - key % 10, "new");
    Put(9 - key % 10, "newer");
    Put(10 + key, "new");
    Write(MutationKind::kDelete, "key5", "");
    ASSERT_LT(++key, 100);
  }
  EXPECT_EQ(copy_.entries(), then.entries());
}

TEST_F(PastTest, WritesThatTheSnapshotHasAreNotKept) {
  Put(1, "a");
  Put(2, "a");
  store_.past().Begin(Seq(1), position_ + 1);
  Put(1, "b");
  EXPECT_TRUE(store_.past().kept().empty());
  const Store then = store_;
  Put(1, "c");
  EXPECT_EQ(store_.past().kept().size(), 1u);
  while (!Copy(1)) {
  }
  EXPECT_EQ(copy_.entries(), then.entries());
}

TEST_F(PastTest, ASnapshotFromBeforeAllWritesHasNoneOfThem) {
  store_.past().Begin(Seq(1), 0);
  Put(1, "new");
  Put(1, "newer");
  while (!Copy(1)) {
  }
  EXPECT_TRUE(copy_.entries().empty());
}

TEST_F(PastTest, WhatIsKeptGoesIntoTheNextRun) {
  for (int key = 0; key < 100; ++key) Put(key, std::string(100, 'o'));
  store_.past().Begin(Seq(1), position_);
  for (int round = 0; !Copy(1'000); ++round) {
    for (int i = 0; i < 5; ++i) Put((round * 5 + i) % 100, "new");
    EXPECT_LE(store_.past().kept().size(), 5u);
  }
}

TEST_F(PastTest, ASnapshotBeginsAnewWhereAnEarlierOneWasGivenUp) {
  for (int key = 0; key < 10; ++key) Put(key, "old");
  store_.past().Begin(Seq(1), position_);
  Copy(1);
  Put(5, "new");
  const Store then = store_;
  store_.past().Begin(Seq(2), position_);
  copy_ = Store();
  while (!Copy(1)) {
  }
  EXPECT_EQ(copy_.entries(), then.entries());
}

TEST_F(PastTest, NothingIsKeptForASnapshotThatWasGivenUp) {
  for (int key = 0; key < 10; ++key) Put(key, "old");
  store_.past().Begin(Seq(1), position_);
  Put(5, "new");
  store_.past().Begin(Seq(1), std::nullopt);
  Put(6, "new");
  EXPECT_TRUE(store_.past().kept().empty());
  EXPECT_FALSE(store_.past().IsNeeded());
}

TEST_F(PastTest, WithoutAPositionEachEntryIsWhatItIsInItsTurn) {
  for (int key = 0; key < 3; ++key) Put(key, "old");
  Copy(1);
  Put(2, "new");
  EXPECT_TRUE(store_.past().kept().empty());
  while (!Copy(1)) {
  }
  EXPECT_EQ(copy_.Find("key2")->value, "new");
}

}  // namespace
}  // namespace distdb
