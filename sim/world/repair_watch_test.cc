#include "sim/world/repair_watch.h"

#include <cstdint>

#include "gtest/gtest.h"

namespace distdb::sim {
namespace {

// Node 0 of three has applied entry 7, and waits for a value since time 0.
class RepairWatchTest : public ::testing::Test {
 protected:
  static constexpr NodeSet kAll = NodeSet::FirstN(3);
  static constexpr Time kOverdue{ApplyLoop::kRepairOverdue};

  RepairWatchTest() {
    Effects effects;
    effects.delivered.push_back({.position = 7});
    watch_.NoteStep(Time(0), effects, /*awaits_repair=*/true);
    NotePeerAt(1, 8);
  }
  void NotePeerAt(uint32_t peer, uint64_t index) {
    watch_.NoteMarks({.peer = NodeId(peer), .states = {{.position = index}}});
  }

  RepairWatch watch_;
};

TEST_F(RepairWatchTest, ExcusesNothingUntilAMajorityHasAppliedMore) {
  NotePeerAt(2, 7);
  EXPECT_FALSE(watch_.MayDiscardLog(kOverdue, kAll, kAll));
  NotePeerAt(2, 8);
  EXPECT_TRUE(watch_.MayDiscardLog(kOverdue, kAll, kAll));
}

TEST_F(RepairWatchTest, ExcusesNothingWhileAnotherVoterIsDown) {
  NotePeerAt(2, 8);
  EXPECT_FALSE(watch_.MayDiscardLog(kOverdue, kAll, kAll.Without(NodeId(2))));
}

TEST_F(RepairWatchTest, ExcusesNothingBeforeTheRepairIsOverdueOrAfterItsEnd) {
  NotePeerAt(2, 8);
  EXPECT_FALSE(watch_.MayDiscardLog(kOverdue - 1, kAll, kAll));
  watch_.NoteStep(kOverdue, Effects(), /*awaits_repair=*/false);
  EXPECT_FALSE(watch_.MayDiscardLog(kOverdue, kAll, kAll));
}

}  // namespace
}  // namespace distdb::sim
