#include "core/ordered/held_writes.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

class HeldWritesTest : public ComponentTest {
 protected:
  // Session 1 of node 3 is open.
  HeldWritesTest() {
    AcceptEntries(1);
    log_.Commit(1, CommitReason::kQuorum);
    log_.ApplyNext();
  }
  bool Wants(uint64_t seq, uint32_t session, int origin = 3) const {
    return held_.Wants({0, session, {Epoch(1), NodeId(origin), Seq(seq)}});
  }

  void Hold(uint64_t seq, uint32_t session = 1, size_t bytes = 1) {
    held_.Add({.life = session,
               .instance = {node_.config.epoch, NodeId(3), Seq(seq)},
               .payload = Payload(std::string(bytes, 'x'))});
  }
};

TEST_F(HeldWritesTest, NeitherAGapNorALaterWriteBlocksABarrier) {
  Hold(2);
  held_.BeginBarrier();
  Hold(1);
  EXPECT_FALSE(held_.BlocksBarrier());
  held_.BeginBarrier();
  EXPECT_TRUE(held_.BlocksBarrier());
}

TEST_F(HeldWritesTest,
       ANotedWriteIsStillForwardedAfterItsOriginHasDisplacedIt) {
  Hold(1);
  held_.BeginBarrier();
  Hold(9, /*session=*/2);
  EXPECT_TRUE(held_.BlocksBarrier());
  EXPECT_TRUE(
      held_.NextOf(NodeId(3), log_.AppliedSession(NodeId(3))).has_value());
}

TEST_F(HeldWritesTest, AnOriginFillsOneWindow) {
  for (uint64_t seq = 2; seq < 100; ++seq) Hold(seq, 1, 1 << 20);
  EXPECT_LE(held_.CountOf(NodeId(3)) << 20, 2 * node_.config.window_bytes_max);
  for (uint64_t seq = 100; seq < 3 * node_.Window(); ++seq) Hold(seq);
  EXPECT_LE(held_.CountOf(NodeId(3)), node_.Window());
}

TEST_F(HeldWritesTest, NoAppliedOrSupersededWriteIsWanted) {
  Apply({0, 1, {Epoch(1), NodeId(3), Seq(1)}});
  EXPECT_FALSE(Wants(1, /*session=*/1));
  EXPECT_TRUE(Wants(2, /*session=*/1));
  Apply(Opening(2));
  EXPECT_FALSE(Wants(2, /*session=*/1));
}

TEST_F(HeldWritesTest, OnlyTheLeaderWantsTheNextWriteOfADisplacedSession) {
  Hold(9, /*session=*/2);
  EXPECT_FALSE(Wants(1, /*session=*/1));
  node_.views.Install({.view = 4});
  node_.views.Lead();
  EXPECT_TRUE(Wants(1, /*session=*/1));
  EXPECT_FALSE(Wants(2, /*session=*/1));
  EXPECT_FALSE(Wants(1, /*session=*/0, /*origin=*/2));
  Hold(1);
  EXPECT_FALSE(Wants(1, /*session=*/1));
}

}  // namespace
}  // namespace distdb::ordered
