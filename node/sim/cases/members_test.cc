// Nodes come, go and are replaced, while clients write.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "net/socket.h"
#include "node/sim/cases/machines.h"
#include "node/sim/cases/members_test_util.h"
#include "node/testing/files.h"
#include "node/testing/program.h"
#include "node/testing/workload.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

TEST_F(MembersTest, NoAnsweredWriteIsLostWhileMachinesComeAndGo) {
  Workload load(Endpoints(), /*writers=*/3);
  ASSERT_TRUE(load.AwaitAnswered(100));
  for (int id = 2; id <= kNodes; ++id) {
    BringIn(id, {"add"});
    EXPECT_TRUE(load.AwaitAnswered(100)) << id;
  }
  const Finished removed = Run({"members", "remove", "5", Dir()});
  EXPECT_EQ(removed.exit.code, 0) << removed.err;
  EXPECT_EQ(nodes_[5]->Wait().code, 2) << "a supervisor is not to start it";
  EXPECT_THAT(nodes_[5]->Err(), HasSubstr("removed from the cluster"));
  for (int id = 1; id < kNodes; ++id) {
    Kill(id);
    EXPECT_TRUE(load.AwaitAnswered(100)) << id;
    BringIn(id, {"replace", absl::StrCat(id)});
  }
  EXPECT_TRUE(load.AwaitAnswered(100));
  load.Stop();
  for (int id = 1; id < kNodes; ++id) ExpectHolds(id, load.answered());
}

TEST_F(MembersTest, WhatAnEarlierReleaseHasStoredGoesToNewMembers) {
  StartAsStoredBy("f0ab888");
  ASSERT_TRUE(AwaitAll(1)) << nodes_[1]->Err();
  for (int id = 2; id <= 3; ++id) BringIn(id, {"add"});
  ASSERT_EQ(Run({"members", "remove", "1", "--yes", Dir()}).exit.code, 0);
  for (int id = 2; id <= 3; ++id) {
    EXPECT_EQ(Run({"list", "--addr=" + ToString(EndpointOf(id))}).out,
              absl::StrCat("early\tin the snapshot\nfiller\t",
                           std::string(14'000, 'x'),
                           "\nlate\tbehind the snapshot\n"));
  }
}

TEST_F(MembersTest, AReleasesDataOutlastsAPowerCutAtEachStepOfTheUpgrade) {
  const std::string config = "--config=" + Path("node-1.textproto");
  const std::string filler(20'000, 'f');
  const std::string stored =
      absl::StrCat("early\t", std::string(3'000, 'e'), "\nlate\t",
                   std::string(3'000, 'l'), "\n");
  bool is_cut_short = true;
  for (int calls = 1; is_cut_short; ++calls) {
    SCOPED_TRACE(calls);
    StartAsStoredBy("c7bae6b");
    ASSERT_TRUE(AwaitAll(1)) << nodes_[1]->Err();
    // The writes bring about the first snapshot of the new format.
    int answered = 0;
    is_cut_short = CutPowerAtCall(config, calls, [&] {
      // It would wait for the node to come back.
      Program upgrade(Words({"upgrade", Dir()}));
      ASSERT_TRUE(Eventually([&] {
        return upgrade.Poll().has_value() || nodes_[1]->Poll().has_value();
      }));
      while (answered < 5 &&
             Run({"put", absl::StrCat("new", answered), filler, Addr(1)})
                     .exit.code == 0)
        ++answered;
    });
    Start(1);
    ASSERT_TRUE(AwaitAll(1)) << nodes_[1]->Err();
    ASSERT_EQ(Run({"upgrade", Dir()}).exit.code, 0);
    EXPECT_TRUE(Run({"list", "e", Addr(1)}).out +
                    Run({"list", "l", Addr(1)}).out ==
                stored);
    for (int key = 0; key < answered; ++key) {
      EXPECT_TRUE(Run({"get", absl::StrCat("new", key), Addr(1)}).out ==
                  filler + "\n");
    }
  }
}

TEST_F(MembersTest, AMachineThatWasReplacedWhileItWasDownEndsWithTheReason) {
  for (int id = 2; id <= 3; ++id) BringIn(id, {"add"});
  Kill(3);
  BringIn(3, {"replace", "3"});
  Kill(3);  // The old one has its ports.
  const std::string cluster = dir_.path() + "/cluster";
  std::filesystem::rename(cluster + "/node-3", cluster + "/new");
  std::filesystem::rename(cluster + "/node-3.old", cluster + "/node-3");
  Program old(
      Words({"serve", "--config=" + cluster + "/node-3.textproto.old"}));
  EXPECT_EQ(old.Wait().code, 2) << old.Err();
  EXPECT_THAT(old.Err(), HasSubstr("replaced by another machine"));
}

// Its configuration names nobody but itself.
TEST_F(MembersTest, TheFirstNodeFindsTheOthersWithoutItsLog) {
  for (int id = 2; id <= 3; ++id) BringIn(id, {"add"});
  Workload load(Endpoints(), /*writers=*/3);
  ASSERT_TRUE(load.AwaitAnswered(100));
  StartWithoutLog(1);
  // It starts again before it has its data.
  ASSERT_TRUE(Eventually([&] {
    return FilesIn(dir_.path() + "/cluster/node-1").count("log-0000000001") > 0;
  }));
  Kill(1);
  Start(1);
  EXPECT_TRUE(load.AwaitAnswered(100));
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(
        Run({"status", "--addr=" + ToString(EndpointOf(1))}).out,
        "3 of 3 nodes up; 1 more may fail");
  }));
  load.Stop();
  ExpectHolds(1, load.answered());
}

TEST_F(MembersTest, TheFounderFoundsNoSecondClusterAfterLosingItsVolume) {
  for (int id = 2; id <= 3; ++id) BringIn(id, {"add"});
  ASSERT_EQ(Run({"put", "name", "alice", Dir()}).exit.code, 0);
  LoseVolume(1);
  Start(1);
  ASSERT_TRUE(AwaitStatus(1, "3 of 3 nodes up; 1 more may fail"));
  EXPECT_EQ(Run({"get", "name", Addr(1)}).out, "alice\n");
}

TEST_F(MembersTest, WhatWasInterruptedAndIsDoneIsNotDoneAgain) {
  for (int id = 2; id <= 3; ++id) BringIn(id, {"add"});
  Kill(3);
  Interrupt({"replace", "3"});
  Start(3);
  const std::string asked = "--addr=" + ToString(EndpointOf(1));
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(Run({"members", asked}).out, "change: none");
  }));
  const std::string before = Run({"members", asked}).out;
  const Finished again = Run({"members", "replace", "3", "--yes", Dir()});
  EXPECT_EQ(again.exit.code, 0) << again.err;
  EXPECT_EQ(Run({"members", asked}).out, before);
}

TEST_F(MembersTest, ACommandThatWasKilledBetweenTwoFilesKeepsTheKey) {
  Interrupt({"add"});
  // The configuration is in its place, and the key is not yet.
  std::filesystem::rename(Path("node-2"), Path("node-2.coming"));
  BringIn(2, {"add"});
}

TEST_F(MembersTest, ANodeThatCameWhileNoCommandWaitedHoldsUpNoOther) {
  Interrupt({"add"});
  Start(2);
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(Run({"members", Dir()}).out, "change: none");
  }));
  BringIn(3, {"add", "--observer"}, "an observer");
}

TEST_F(MembersTest, AMachineThatNeverCameIsReplacedByAnother) {
  for (int id = 2; id <= 3; ++id) BringIn(id, {"add"});
  Kill(3);
  Interrupt({"replace", "3", "--host=127.0.0.2"});
  BringIn(3, {"replace", "3", "--host=127.0.0.3"});
}

TEST_F(MembersTest, ANewMachineOutlastsAPowerCutAtEachStepOfCatchingUp) {
  for (int id = 2; id <= 3; ++id) {
    BringIn(id, {"add"});
    for (int i = 0; i < 6; ++i) {
      ASSERT_EQ(
          Run({"put", "key", std::string(500'000, 'v'), Addr(1)}).exit.code, 0);
    }
  }
  Kill(3);
  Interrupt({"replace", "3", "--host=127.0.0.2"});
  bool is_cut_short = true;
  for (int calls = 1; is_cut_short; calls += 2) {
    Start(3);
    is_cut_short =
        CutPowerAtCall("--config=" + Path("node-3.textproto"), calls, [] {});
    Start(3);
    ASSERT_TRUE(Eventually([&] {
      return absl::StrContains(nodes_[3]->Err(), "and peers on 127.0.0.2:");
    })) << nodes_[3]->Err();
    LoseVolume(3);
  }
  Start(3);
  EXPECT_TRUE(AwaitAll(1));
}

TEST_F(MembersTest, ACommandThatWaitsGoesOnWhenItsNodeStartsAgain) {
  Program add(Words({"members", "add", Dir()}));
  ASSERT_TRUE(
      Eventually([&] { return absl::StrContains(add.Err(), "is expected"); }));
  Kill(1);
  Start(1);
  Start(2);
  EXPECT_EQ(add.Wait().code, 0) << add.Err();
}

class ThreeMembersTest : public MembersTest {
 protected:
  ThreeMembersTest() : MembersTest("raft", 3) {}

  // Starts that node again, with a user whose password is in the folder.
  void Close(int id) {
    WriteFile(Path("password"), "a long password of the test");
    const std::string path = Path(absl::StrCat("node-", id, ".textproto"));
    const Finished user = Run({"user", "default", "--rights=read,write,backup",
                               "--password_file=" + Path("password")});
    ASSERT_EQ(user.exit.code, 0) << user.err;
    WriteFile(path, ReadFile(path) + user.out);
    Kill(id);
    Start(id);
    ASSERT_TRUE(Eventually([&] { return RefusesStrangers(id); }));
  }

  bool RefusesStrangers(int id) const {
    const std::string asked = "--addr=" + ToString(EndpointOf(id));
    return absl::StrContains(Run({"get", "name", asked}).err, "NOAUTH");
  }
};

TEST_F(ThreeMembersTest, ANewNodeTakesNoUsersFromOneThatHasGone) {
  BringIn(4, {"add"});
  ASSERT_EQ(Run({"members", "remove", "1", Dir()}).exit.code, 0);
  for (const int id : {2, 3, 4}) ASSERT_NO_FATAL_FAILURE(Close(id));
  ASSERT_TRUE(AwaitAll(2) && AwaitAll(3) && AwaitAll(4));
  Kill(3);
  BringIn(3, {"replace", "3", "--yes"});
  EXPECT_TRUE(RefusesStrangers(3));
}

TEST_F(ThreeMembersTest, AFolderThatLacksTheUsersOfTheNodesIsRefused) {
  const std::string open = ReadFile(Path("node-1.textproto"));
  for (const int id : {1, 2, 3}) ASSERT_NO_FATAL_FAILURE(Close(id));
  WriteFile(Path("node-1.textproto"), open);
  const std::set<std::string> files = FilesIn(Path(""));
  const Finished refused = Run({"members", "add", Dir()});
  EXPECT_EQ(refused.exit.code, 1);
  EXPECT_THAT(refused.err, HasSubstr("lack the user default or its password"));
  EXPECT_EQ(FilesIn(Path("")), files);
}

TEST_F(ThreeMembersTest, ACommandThatGoesOnNoticesThatUsersHaveChanged) {
  ASSERT_NO_FATAL_FAILURE(Interrupt({"add"}));
  for (const int id : {1, 2, 3}) ASSERT_NO_FATAL_FAILURE(Close(id));
  const Finished refused = Run({"members", "add", Dir()});
  EXPECT_EQ(refused.exit.code, 1);
  EXPECT_THAT(refused.err, HasSubstr("node-4.textproto has different users"));
}

TEST_F(ThreeMembersTest, TheFirstListHasAKeyThatWasChangedByAReload) {
  ChangeKeyInFiles(2, /*nodes=*/3);
  ASSERT_TRUE(ReloadSays(2, "reloaded the keys for new peer links"));
  EXPECT_THAT(Run({"members", "add", Dir()}).err,
              HasSubstr("node 2 has a different public key than"));
  for (const int id : {1, 3}) ASSERT_TRUE(ReloadSays(id, "reloaded the keys"));
  Kill(3);
  BringIn(3, {"replace", "3", "--yes"});
  Kill(2);
  Start(2);
  EXPECT_TRUE(AwaitAll(2));
  // Now the log has the keys.
  ChangeKeyInFiles(2, /*nodes=*/3);
  EXPECT_TRUE(
      ReloadSays(2, "the membership configuration in the log records them"));
}

TEST_F(MembersTest, ANodeThatHasGoneIsAskedNoMore) {
  BringIn(2, {"add"});
  ASSERT_EQ(Run({"members", "remove", "1", Dir()}).exit.code, 0);
  EXPECT_THAT(Run({"status", Dir()}).out, HasSubstr("\nnode: 2\n"));
}

TEST_F(MembersTest, APasswordThatNoNodeAsksForHoldsUpNoChange) {
  WriteFile(Path("password"), "a password of the past");
  BringIn(2, {"add"});
}

TEST_F(MembersTest, ANewNodeSaysThatItCannotTellHowTheClusterIs) {
  ASSERT_NO_FATAL_FAILURE(Interrupt({"add"}));
  Kill(1);
  Start(2);
  const auto says = [&](const std::string& what) {
    return Eventually([&] {
      return absl::StrContains(
          Run({"status", "--addr=" + ToString(EndpointOf(2))}).out, what);
    });
  };
  EXPECT_TRUE(says(
      "no membership configuration that includes it; it reaches 0 of the"));
  Start(1);
  EXPECT_TRUE(says("2 of 2 nodes up; 0 more may fail"));
}

TEST_F(MembersTest, AnObserverIsNotCountedAndMayBeReplaced) {
  BringIn(2, {"add", "--observer"}, "an observer");
  EXPECT_THAT(Run({"members", Dir()}).out, HasSubstr(" up observes "));
  const std::string asked = "--addr=" + ToString(EndpointOf(1));
  EXPECT_THAT(Run({"status", asked}).out, HasSubstr("1 of 1 node up;"));
  EXPECT_THAT(Run({"status", "--json", asked}).out,
              ::testing::ContainsRegex("\"nodes\": ?1,"));
  Kill(2);
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(Run({"status", asked}).out,
                             "node 2, an observer, is down");
  }));
  BringIn(2, {"replace", "2"}, "an observer");
}

TEST_F(MembersTest, AnObserverGetsWritesUnaskedAndServesClients) {
  BringIn(2, {"add", "--observer"}, "an observer");
  ExpectObserves(2);
}

TEST_F(MembersTest, WhatIsRefusedChangesNoFile) {
  for (int id = 2; id <= 3; ++id) BringIn(id, {"add"});
  const std::string cluster = dir_.path() + "/cluster";
  const std::set<std::string> before = FilesIn(cluster);
  const Finished refused = Run({"members", "replace", "3", Dir()});
  EXPECT_EQ(refused.exit.code, 1);
  EXPECT_THAT(refused.err, HasSubstr("node 3 is up"));
  EXPECT_EQ(FilesIn(cluster), before);
  const std::string other = dir_.path() + "/other";
  ASSERT_EQ(
      Run({"init", "--nodes=1", "--mode=raft", "--dir=" + other}).exit.code, 0);
  const Finished foreign = Run({"members", "add", "--dir=" + other,
                                "--addr=" + ToString(EndpointOf(1))});
  EXPECT_THAT(foreign.err, HasSubstr("belongs to a different cluster"));
}

TEST_F(MembersTest, AnyNodeMayBeToldToLead) {
  for (int id = 2; id <= 3; ++id) BringIn(id, {"add"});
  for (const int id : {2, 3, 1}) {
    const Finished done =
        Run({"lead", absl::StrCat(id),
             absl::StrCat("--addr=", ToString(EndpointOf(id % 3 + 1)))});
    EXPECT_EQ(done.exit.code, 0) << done.err;
    EXPECT_THAT(Run({"members", Dir()}).out,
                HasSubstr(absl::StrCat(id, " ", ToString(EndpointOf(id)),
                                       " up leads")));
  }
}

TEST_F(MembersTest, CommandsPassOverANodeThatKnowsOnlyMembersThatHaveGone) {
  for (int id = 2; id <= 4; ++id) BringIn(id, {"add"});
  ASSERT_EQ(Run({"members", "remove", "1", Dir()}).exit.code, 0);
  nodes_[1]->Wait();
  ASSERT_EQ(Run({"lead", "3", Dir()}).exit.code, 0);
  std::filesystem::remove(Path("members.current"));
  StartWithoutLog(2, /*keeps_members=*/false);
  const std::string second = "--addr=" + ToString(EndpointOf(2));
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(Run({"members", second}).out, "list=0");
  }));
  EXPECT_THAT(Run({"members", Dir()}).out, HasSubstr("list=7"));
  const Finished led = Run({"lead", "4", Dir()});
  EXPECT_EQ(led.exit.code, 0) << led.err;
}

TEST_F(MembersTest, AFolderWithoutPortsLeadsToNoOtherCluster) {
  const std::string dir = Dir() + "-without-ports";
  ASSERT_EQ(Run({"init", "--mode=raft", "--base_port=0", dir}).exit.code, 0);
  for (const std::string command : {"status", "nodes", "members"}) {
    EXPECT_THAT(Run({command, dir}).err, HasSubstr("also pass --addr"))
        << command;
  }
}

TEST_F(MembersTest, TheFolderOfAnotherClusterIsRefused) {
  const std::string other = "--dir=" + dir_.path() + "/other";
  ASSERT_EQ(
      Run({"init", "--nodes=1", "--mode=raft", "--client_tls=false", other})
          .exit.code,
      0);
  for (std::vector<std::string> words :
       std::vector<std::vector<std::string>>{{"members"},
                                             {"members", "add"},
                                             {"members", "remove", "1"},
                                             {"members", "replace", "1"},
                                             {"lead", "1"}}) {
    words.insert(words.end(), {other, "--addr=" + ToString(EndpointOf(1))});
    const Finished refused = Run(words);
    EXPECT_EQ(refused.exit.code, 2) << words[0] << " " << words[1];
    EXPECT_THAT(refused.err, HasSubstr("belongs to a different cluster"));
  }
}

TEST_F(MembersTest, WhatCannotBeDoneIsRefusedWithTheReason) {
  const Finished only = Run({"members", "remove", "1", Dir()});
  EXPECT_EQ(only.exit.code, 1);
  EXPECT_THAT(only.err, HasSubstr("node 1 is the only voter"));
  const Finished slip =
      Run({"members", "remove", "1", "--host=127.0.0.1", Dir()});
  EXPECT_THAT(slip.err, HasSubstr("--host is for members add and replace"));
  const Finished nobody = Run({"members", "remove", "4", Dir()});
  EXPECT_THAT(nobody.err, HasSubstr("node 4 is not a member"));
  const Finished word = Run({"members", "drop", "4", Dir()});
  EXPECT_EQ(word.exit.code, 2);
  EXPECT_THAT(word.err, HasSubstr("use add, replace, remove or cancel"));
}

class TlsMembersTest : public MembersTest {
 protected:
  TlsMembersTest() : MembersTest("raft", 1, "--client_tls") {}
};

TEST_F(TlsMembersTest, ACommandThatGoesOnWritesTheCertificateOnce) {
  std::filesystem::copy_file(Path("ca.pem"), Path("ca.before"));
  Interrupt({"add"});
  // As if it had been killed before it wrote that file.
  std::filesystem::rename(Path("ca.before"), Path("ca.pem"));
  Interrupt({"add"});
  const auto size = std::filesystem::file_size(Path("ca.pem"));
  BringIn(2, {"add"});
  EXPECT_EQ(std::filesystem::file_size(Path("ca.pem")), size);
  const Finished asked =
      Run({"members", Dir(), "--addr=" + ToString(EndpointOf(2))});
  EXPECT_EQ(asked.exit.code, 0) << asked.err;
}

TEST_F(TlsMembersTest, TheFolderIsEnoughToAskHowTheyAre) {
  BringIn(2, {"add"});
  Kill(1);
  EXPECT_THAT(Run({"status", Dir()}).out, HasSubstr("\nnode: 2\n"));
  EXPECT_THAT(Run({"nodes", Dir()}).out, HasSubstr("(asked)"));
  for (const std::string command : {"status", "nodes"}) {
    const Finished mistyped = Run({command, Dir() + "s"});
    EXPECT_EQ(mistyped.exit.code, 2);
    EXPECT_THAT(mistyped.err, HasSubstr("/clusters"));
  }
}

}  // namespace
}  // namespace distdb
