#include "core/ordered/disk_status.h"

#include <gtest/gtest.h>

#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using DiskStatusTest = ComponentTest;

TEST_F(DiskStatusTest, ALostDiskIsRecordedOnlyOnceItIsAdmittedAgain) {
  DiskStatus& disk = node_.disk;
  EXPECT_DEATH(disk.MarkLost(/*replaces=*/0), "a lost disk is not admitted");
  disk.Revoke();
  disk.MarkLost(/*replaces=*/0);
  EXPECT_TRUE(disk.NeedsReadmission());
  disk.NoteReadmission(/*generation=*/2, /*index=*/9);
  EXPECT_FALSE(disk.NeedsReadmission());
  EXPECT_EQ(disk.Recorded(), 0u);
  disk.Admit(/*generation=*/2, /*record=*/1);
  EXPECT_EQ(disk.Recorded(), 2u);
}

}  // namespace
}  // namespace distdb::ordered
