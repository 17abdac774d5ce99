#include "core/raft/wal.h"

#include <gtest/gtest.h>

#include "core/raft/component_test_util.h"

namespace distdb::raft {
namespace {

using RaftWalTest = ComponentTest;

TEST_F(RaftWalTest, AHungSyncDoesNotCountAsASlowOne) {
  for (const Duration took : {kMillisecond, kSecond, 60 * kSecond}) {
    Pass(took);
    node_.wal.NoteSync(node_.now);
    EXPECT_EQ(node_.wal.slow_sync(), took == kSecond ? took : 0);
  }
}

}  // namespace
}  // namespace distdb::raft
