#include "core/ordered/checkpoint_store.h"

#include <optional>

#include "core/effects.h"
#include "core/payload.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

constexpr NodeId kAsker(2);

Checkpoint SnapshotAt(Index index) {
  return {.number = Seq(index),
          .index = index,
          .begin = Token(10 * index),
          .runs = {Token(10 * index + 1), Token(10 * index + 2)},
          .state = Payload("state")};
}

TEST(CheckpointStoreTest, PiecesAreReadBackForWhoAsks) {
  CheckpointStore store;
  store.Add(SnapshotAt(7));
  Effects effects;
  ASSERT_TRUE(store.Serve(kAsker, {.index = 7, .piece = 1, .count = 5}, Time(),
                          effects));
  ASSERT_EQ(effects.load.size(), 1u);
  const std::optional<CheckpointStore::Served> served =
      store.Take(effects.load.front());
  ASSERT_TRUE(served.has_value());
  EXPECT_EQ(served->to, NodeSet::Of(kAsker));
  EXPECT_EQ(served->piece.index, 7u);
  EXPECT_EQ(served->piece.piece, 1u);
}

TEST(CheckpointStoreTest, OnePieceThatIsNeverReadIsEnoughToOfferNone) {
  CheckpointStore store;
  store.Add(SnapshotAt(7));
  const Get all{.index = 7, .piece = 0, .count = 2};
  bool is_hopeless = false;
  for (int i = 0; i < 20 && !is_hopeless; ++i) {
    Effects effects;
    ASSERT_TRUE(store.Serve(kAsker, all, Time(), effects));
    // The other one can be read every time.
    EXPECT_TRUE(store.Take(Token(71)).has_value());
    is_hopeless = store.NoteUnread(Token(72));
  }
  EXPECT_TRUE(is_hopeless);
  Effects effects;
  EXPECT_FALSE(store.Serve(kAsker, all, Time(), effects));
}

TEST(CheckpointStoreTest, TheStableOneStaysUntilALaterOneIsStable) {
  CheckpointStore store;
  for (const Index index : {7, 8, 9}) store.Add(SnapshotAt(index));
  store.SetStable(8);
  store.Clean(Time(kSecond), /*patience=*/1);
  EXPECT_EQ(store.first(), 8u);
  for (const Index index : {10, 11, 12, 13}) store.Add(SnapshotAt(index));
  store.Clean(Time(kSecond), /*patience=*/1);
  EXPECT_EQ(store.first(), 8u);
  EXPECT_EQ(store.all().size(), CheckpointStore::kMax);
  store.SetStable(13);
  store.Clean(Time(kSecond), /*patience=*/1);
  EXPECT_EQ(store.first(), 13u);
}

}  // namespace
}  // namespace distdb::ordered
