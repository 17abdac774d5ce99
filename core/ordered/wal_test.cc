#include "core/ordered/wal.h"

#include <gtest/gtest.h>

#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using WalTest = ComponentTest;

TEST_F(WalTest, ARefusedRecordKeepsItsNumber) {
  Wal& wal = node_.wal;
  EXPECT_EQ(wal.AppendView(1, effects_), 1u);
  wal.snapshots().Refuse(effects_.persist.back().token, node_.now);
  Sync();
  EXPECT_FALSE(wal.IsViewDurable());
  wal.Tick(wal.journal().NextDeadline(), effects_);
  Sync();
  EXPECT_EQ(wal.durable_views(), 1u);
}

}  // namespace
}  // namespace distdb::ordered
