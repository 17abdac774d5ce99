#include "sim/world/disk_faults.h"

#include "gtest/gtest.h"
#include "sim/world/parts_test_util.h"

namespace distdb::sim {
namespace {

constexpr NodeId kNode{1};

Record Echo(uint64_t token) {
  return {.token = Token(token),
          .kind = RecordKind::kEcho,
          .instance = {Epoch(1), NodeId(0), Seq(token)}};
}

// A disk with so many records that are written, and not synced.
Disk DiskWith(uint64_t records) {
  Disk disk;
  for (uint64_t token = 1; token <= records; ++token) {
    const Record record[] = {Echo(token)};
    disk.Append(record);
  }
  EXPECT_TRUE(disk.Write().ok());
  return disk;
}

TEST(DiskFaultsTest, OfTheSlowFsyncsThatOneCoversTheLastToEndDecides) {
  Plan plan = CalmPlan(4);
  plan.disk.fsync_time = 10;
  plan.slow_fsyncs = {
      {.instance = Echo(1).instance, .until = Time(70)},
      {.instance = Echo(2).instance, .time = 50},
      {.instance = Echo(3).instance, .time = 90},
  };
  BareRun run(plan);
  DiskFaults faults(&run.state);
  const Record records[] = {Echo(1), Echo(2), Echo(3), Echo(4)};
  faults.HandOver(kNode, records);
  const Disk disk = DiskWith(4);
  EXPECT_EQ(faults.FsyncTime(kNode, disk, Token(2)), 70);
  EXPECT_EQ(faults.FsyncTime(kNode, disk, Token(3)), 90);
  EXPECT_EQ(faults.FsyncTime(kNode, disk, Token(4)), 10);
}

TEST(DiskFaultsTest, APowerCutKeepsWhatItIsToldAndACrashOfTheProcessAll) {
  for (const bool is_power_cut : {true, false}) {
    BareRun run;
    DiskFaults faults(&run.state);
    Disk disk = DiskWith(3);
    const Crash crash{
        .node = kNode,
        .keeps = 1,
        .kind = is_power_cut ? Crash::Kind::kPowerCut : Crash::Kind::kProcess};
    EXPECT_EQ(faults.EndProcess(crash, 0, disk), Token(is_power_cut ? 2 : 0));
    EXPECT_EQ(disk.records().size(), is_power_cut ? 1u : 3u);
    EXPECT_EQ(run.state.faults[FaultName::kLostRecords],
              is_power_cut ? 1u : 0u);
  }
}

TEST(DiskFaultsTest, WhatAnAmnesiacCannotReadStaysSoUntilItsLifeEnds) {
  Plan plan = CalmPlan(4);
  plan.amnesiacs = NodeSet::Of(kNode);
  plan.read_failures = {{.share = {.count = 2}}};
  BareRun run(plan);
  DiskFaults faults(&run.state);
  const NodeId honest(2);
  EXPECT_TRUE(faults.ReadFails(kNode, Echo(1)));
  EXPECT_TRUE(faults.ReadFails(honest, Echo(1)));
  EXPECT_TRUE(faults.ReadFails(kNode, Echo(1)));
  EXPECT_FALSE(faults.ReadFails(honest, Echo(1)));
  run.state.healed = true;
  EXPECT_TRUE(faults.ReadFails(kNode, Echo(1)));
  Disk disk = DiskWith(1);
  faults.EndProcess({.node = kNode}, 0, disk);
  EXPECT_FALSE(faults.ReadFails(kNode, Echo(1)));
}

TEST(DiskFaultsTest, ADiskForgetsAllOrKeepsAPrefix) {
  BareRun run;
  DiskFaults faults(&run.state);
  Disk disk = DiskWith(3);
  faults.EndProcess({.node = kNode, .keeps = 3}, 0, disk);
  EXPECT_TRUE(faults.Lose({.node = kNode, .keeps = 2}, disk).ok());
  EXPECT_EQ(disk.records().size(), 2u);
  EXPECT_TRUE(faults.Lose({.node = kNode}, disk).ok());
  EXPECT_TRUE(disk.records().empty());
}

}  // namespace
}  // namespace distdb::sim
