#include "core/ordered/checkpoint_store.h"

#include <optional>
#include <vector>

#include "core/base/payload.h"
#include "core/effects.h"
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

TEST(CheckpointStoreTest, APieceIsServedOnlyAsPartOfItsOwnCheckpoint) {
  CheckpointStore store;
  Effects effects;
  for (const Index index : {7, 8, 9}) {
    store.Add(SnapshotAt(index));
    ASSERT_TRUE(store.Serve(kAsker, {index, 0, 1}, Time(), effects));
  }
  store.SetStable(8);
  store.Clean(/*replicated=*/0, Time(kSecond), /*idle_time=*/1);
  EXPECT_FALSE(store.Take(Token(71)).has_value());
  const std::optional<CheckpointStore::Served> served = store.Take(Token(91));
  ASSERT_TRUE(served.has_value());
  EXPECT_EQ(served->piece.index, 9u);
}

TEST(CheckpointStoreTest, ReadErrorsAskForANewCheckpointButAreRetried) {
  CheckpointStore store;
  store.Add(SnapshotAt(7));
  const Get all{.index = 7, .piece = 0, .count = 2};
  int new_checkpoints = 0;
  for (int i = 0; i < 20; ++i) {
    Effects effects;
    ASSERT_TRUE(store.Serve(kAsker, all, Time(), effects));
    ASSERT_EQ(effects.load.size(), 2u);
    // The other one can be read every time.
    EXPECT_TRUE(store.Take(Token(71)).has_value());
    new_checkpoints += store.NoteUnread(Token(72));
  }
  EXPECT_EQ(new_checkpoints, 1);
}

std::vector<Index> Kept(CheckpointStore& store, Index replicated = 0) {
  store.Clean(replicated, Time(kSecond), /*idle_time=*/1);
  std::vector<Index> indexes;
  for (const Checkpoint& each : store.all()) indexes.push_back(each.index);
  return indexes;
}

TEST(CheckpointStoreTest, OneStaysUntilALaterOneIsStableOrAllHavePassedIt) {
  CheckpointStore store;
  for (Index index = 7; index <= 13; ++index) store.Add(SnapshotAt(index));
  store.SetStable(8);
  EXPECT_EQ(Kept(store), (std::vector<Index>{8, 9, 10, 11, 12, 13}));
  EXPECT_EQ(Kept(store, /*replicated=*/11), (std::vector<Index>{11, 12, 13}));
  EXPECT_EQ(Kept(store, /*replicated=*/99), std::vector<Index>{13});
}

TEST(CheckpointStoreTest, ATransferKeepsAnOutdatedOneButNotForEver) {
  CheckpointStore store;
  Effects effects;
  store.Add(SnapshotAt(1));
  for (Index index = 2; index <= 5; ++index) {
    store.Add(SnapshotAt(index));
    store.SetStable(index);
    ASSERT_TRUE(store.Serve(kAsker, {1, 0, 1}, Time(kSecond), effects));
    // Another node's request does not displace it.
    store.Serve(NodeId(3), {index, 0, 1}, Time(kSecond), effects);
    EXPECT_EQ(Kept(store).front(), index < 5 ? 1u : 2u);
  }
}

TEST(CheckpointStoreTest, LocalOnesDisplaceNoneThatAPeerMayRelyOn) {
  CheckpointStore store;
  for (Index index = 1; index <= 100; ++index) {
    Checkpoint checkpoint = SnapshotAt(index);
    checkpoint.is_local = index % 10 != 5;
    store.Add(checkpoint);
    Kept(store);
  }
  EXPECT_EQ(Kept(store), (std::vector<Index>{5, 15, 25, 35, 45, 55, 65, 75, 85,
                                             94, 95, 96, 97, 98, 99, 100}));
}

TEST(CheckpointStoreTest, OneOfAHighRankOutlastsAnyNumberOfLowerOnes) {
  CheckpointStore store;
  for (Index index = 1; index <= 100; ++index) {
    Checkpoint checkpoint = SnapshotAt(index);
    checkpoint.rank = index == 32 ? 5 : 0;
    store.Add(checkpoint);
    Kept(store);
  }
  EXPECT_EQ(Kept(store).at(8), 32u);
}

TEST(CheckpointStoreTest, ATransferCountsOnlyForAsLongAsItsPiecesMayTake) {
  CheckpointStore store;
  Effects effects;
  store.Add(SnapshotAt(7));
  store.SetStable(7);
  for (const int second : {1, 2, 3}) {
    const Time now(second * kSecond);
    ASSERT_TRUE(store.Serve(kAsker, {7, 0, 1}, now, effects));
    EXPECT_EQ(store.IsTransferring(7, now, kSecond, kSecond), second < 3);
    EXPECT_FALSE(store.IsTransferring(8, now, kSecond, kSecond));
  }
}

TEST(CheckpointStoreTest, AFullStoreKeepsTheOldestAndTheLatest) {
  CheckpointStore store;
  for (Index index = 1; index <= 30; ++index) store.Add(SnapshotAt(index));
  EXPECT_EQ(Kept(store), (std::vector<Index>{1, 2, 3, 4, 5, 6, 7, 8, 23, 24, 25,
                                             26, 27, 28, 29, 30}));
}

TEST(CheckpointStoreTest, OnlyARunningTransferUpToTheStableOneCounts) {
  CheckpointStore store;
  Effects effects;
  for (const Index index : {7, 8}) store.Add(SnapshotAt(index));
  ASSERT_TRUE(store.Serve(kAsker, {7, 0, 1}, Time(), effects));
  EXPECT_FALSE(store.IsTransferring(7, Time(), kSecond, kSecond));
  store.SetStable(8);
  EXPECT_FALSE(store.IsTransferring(7, Time(kSecond), kSecond, kSecond));
  EXPECT_EQ(Kept(store), std::vector<Index>{8});
}

TEST(CheckpointStoreTest, ALocalOneGoesFirstUnlessItIsStable) {
  CheckpointStore store;
  for (Index index = 1; index <= CheckpointStore::kMax + 1; ++index) {
    Checkpoint checkpoint = SnapshotAt(index);
    checkpoint.is_local = index == 1 || index == 4;
    store.Add(checkpoint);
  }
  store.SetStable(1);
  std::vector<Index> first = Kept(store);
  first.resize(4);
  EXPECT_EQ(first, (std::vector<Index>{1, 2, 3, 5}));
}

}  // namespace
}  // namespace distdb::ordered
