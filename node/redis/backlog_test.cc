#include "node/redis/backlog.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <string>

namespace distdb {
namespace {

Backlog OfPieces(size_t count) {
  Backlog backlog;
  for (size_t i = 0; i < count; ++i) {
    backlog.Append(std::string(Backlog::kPieceBytes, 'v'));
  }
  return backlog;
}

TEST(BacklogTest, BytesComeOutInTheOrderInWhichTheyCame) {
  Backlog backlog;
  backlog.Append("a");
  backlog.Append("b");
  backlog.Append(std::string(Backlog::kPieceBytes, 'c'));
  EXPECT_EQ(backlog.Take(), "ab");
  EXPECT_EQ(backlog.Take(), std::string(Backlog::kPieceBytes, 'c'));
  EXPECT_TRUE(backlog.empty());
}

TEST(BacklogTest, ATurnFreesAFewPiecesOfWhatIsDiscarded) {
  DiscardedBacklogs discarded;
  discarded.Add(Backlog());
  EXPECT_TRUE(discarded.empty());
  discarded.Add(OfPieces(2 * DiscardedBacklogs::kPiecesPerTurn));
  discarded.Add(OfPieces(1));
  for (int turn = 0; turn < 2; ++turn) {
    discarded.FreeSome();
    EXPECT_FALSE(discarded.empty());
  }
  discarded.FreeSome();
  EXPECT_TRUE(discarded.empty());
}

}  // namespace
}  // namespace distdb
