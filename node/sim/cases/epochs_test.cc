// Disks that fill or are lost around an epoch change.

#include <gtest/gtest.h>

#include <cstdio>
#include <filesystem>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "node/sim/cases/machines.h"
#include "node/sim/cases/members_test_util.h"
#include "node/testing/program.h"
#include "node/wal/directory.h"
#include "sim/host/host.h"

namespace distdb {
namespace {

class EpochDisksTest : public MembersTest {
 protected:
  EpochDisksTest() : MembersTest("bracha", /*nodes=*/5) {
    EXPECT_EQ(Run({"put", "name", "alice", Addr(1)}).exit.code, 0);
    EXPECT_TRUE(AwaitName(4));
  }
  void RemoveNode5() {
    const Finished removed = Run({"members", "remove", "5", "--yes", Dir()});
    ASSERT_EQ(removed.exit.code, 0) << removed.err;
  }
  bool AwaitName(int id) {
    return Eventually([&] {
      return Run({"get", "name", Addr(id)}).out == "alice\n";
    });
  }
};

TEST_F(EpochDisksTest, ANodeWhoseDiskFillsAsItSwapsItsLogsWaitsForSpace) {
  // It is no keeper, and has to create a log after the swap.
  Kill(4);
  ASSERT_NO_FATAL_FAILURE(RemoveNode5());
  std::filesystem::remove(Path("members.current"));
  host::Machine& machine = MachineOf("--config=" + Path("node-4.textproto"));
  machine.on_rename = [&machine](absl::string_view target) {
    if (absl::EndsWith(target, ".ready")) machine.disk.faults().fills = 1;
  };
  Start(4);
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(nodes_[4]->Err(), "No space left");
  })) << nodes_[4]->Err();
  machine.on_rename = nullptr;
  machine.disk.faults().fills = 0;
  EXPECT_TRUE(AwaitName(4)) << nodes_[4]->Err();
}

TEST_F(EpochDisksTest, ASurvivorKeepsTheKeysOfAnEarlierEpoch) {
  ASSERT_NO_FATAL_FAILURE(RemoveNode5());
  for (int id = 1; id <= 4; ++id) ASSERT_TRUE(AwaitName(id));
  for (int id = 2; id <= 4; ++id) LoseVolume(id);
  for (int id = 2; id <= 4; ++id) Start(id);
  for (int id = 2; id <= 4; ++id) {
    ASSERT_TRUE(AwaitStatus(id, "nodes_up: 4"));
    EXPECT_NE(Run({"put", "other", "bob", Addr(id)}).exit.code, 0);
  }
  EXPECT_TRUE(AwaitName(1));
}

TEST_F(EpochDisksTest, ASurvivorThatMissesAChangeKeepsItsOldLog) {
  for (int id = 2; id <= 5; ++id) LoseVolume(id);
  Kill(1);
  for (int id = 2; id <= 5; ++id) {
    PermitFounding(id);
    Start(id);
  }
  ASSERT_TRUE(Eventually([&] {
    return Run({"put", "name", "bob", Addr(2)}).exit.code == 0;
  }));
  ASSERT_NO_FATAL_FAILURE(RemoveNode5());
  Start(1);
  ASSERT_TRUE(Eventually([&] {
    return Run({"get", "name", Addr(1)}).out == "bob\n";
  }));
  // As the manual says.
  for (int id = 1; id <= 4; ++id) Kill(id);
  RemoveLog(1);
  std::filesystem::remove(Path("members.current"));
  for (const std::string& name : FilesIn(Path("node-1/epoch-1.missed")))
    std::filesystem::rename(Path("node-1/epoch-1.missed/" + name),
                            Path("node-1/" + name));
  Start(1);
  EXPECT_TRUE(AwaitName(1)) << nodes_[1]->Err();
}

TEST_F(EpochDisksTest,
       NamesThatAKilledNodeLeftAreDurableBeforeTheNextReadsThem) {
  const host::Disk& disk = host::Host::Current()->self().machine.disk;
  ASSERT_TRUE(LockDirectory(Path("left")).ok());
  WriteFile(Path("left/epoch.new"), "2");
  ASSERT_EQ(
      std::rename(Path("left/epoch.new").c_str(), Path("left/epoch").c_str()),
      0);
  ASSERT_TRUE(disk.HasUnsyncedName(Path("left/epoch")));
  ASSERT_TRUE(LockDirectory(Path("left")).ok());
  EXPECT_FALSE(disk.HasUnsyncedName(Path("left/epoch")));
}

}  // namespace
}  // namespace distdb
