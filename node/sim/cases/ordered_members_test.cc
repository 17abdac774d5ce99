// Reconfiguration and recovery in mode ordered, where commands trust no single node.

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
#include "node/sim/cases/members_test_util.h"
#include "node/testing/files.h"
#include "node/testing/http_client.h"
#include "node/testing/program.h"
#include "node/testing/workload.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

class OrderedMembersTest : public MembersTest {
 protected:
  OrderedMembersTest() : MembersTest("ordered", 4) {}
};

TEST_F(OrderedMembersTest, AnyNodeMayBeToldToLead) {
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(
        Run({"status", "--addr=" + ToString(EndpointOf(1))}).out,
        "4 of 4 nodes up; 1 more may fail");
  }));
  Workload load(Endpoints(), /*writers=*/3);
  for (const int id : {1, 4, 3, 2}) {
    const Finished done = Run(
        {"lead", absl::StrCat(id), Dir(), "--addr=" + ToString(EndpointOf(1))});
    EXPECT_EQ(done.exit.code, 0) << done.err;
    EXPECT_THAT(Run({"members", Dir()}).out,
                HasSubstr(absl::StrCat(id, " ", ToString(EndpointOf(id)),
                                       " up leads")));
    EXPECT_TRUE(load.AwaitAnswered(100));
  }
  const std::string asked = "--addr=" + ToString(EndpointOf(1));
  EXPECT_THAT(Run({"lead", "1", asked}).err,
              HasSubstr("must be signed with the admin.pem"));
  Kill(3);
  Kill(4);
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(Run({"status", asked}).out, "nodes_up: 2");
  }));
  const Finished refused = Run({"lead", "1", Dir(), asked});
  EXPECT_EQ(refused.exit.code, 1);
  EXPECT_THAT(refused.err, HasSubstr("start nodes 3 and 4 first"));
}

TEST_F(OrderedMembersTest, TheNodeThatGoesMayBeTheOneThatIsAsked) {
  const std::string asked = "--addr=" + ToString(EndpointOf(4));
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(Run({"status", asked}).out,
                             "4 of 4 nodes up; 1 more may fail");
  }));
  const Finished removed =
      Run({"members", "remove", "4", "--yes", Dir(), asked});
  EXPECT_EQ(removed.exit.code, 0) << removed.err;
  nodes_[4]->Wait();
  // So it has held no client's writes until its links closed.
  EXPECT_THAT(nodes_[4]->Err(), HasSubstr("no longer a member; use another"));
}

TEST_F(OrderedMembersTest, AnObserverGetsWritesUnaskedAndServesClients) {
  BringIn(5, {"add", "--observer"}, "an observer");
  ExpectObserves(5);
}

TEST_F(OrderedMembersTest, AnObserverWithoutAnApplicationMayHoldTheGrant) {
  ASSERT_NO_FATAL_FAILURE(Interrupt({"add", "--observer"}));
  Start(5);
  ASSERT_EQ(Run({"members", "add", "--observer", Dir()}).exit.code, 0);
  ASSERT_EQ(Run({"grant", "app", "--nodes=5", "--prefix=", Dir()}).exit.code,
            0);
  ASSERT_TRUE(Eventually([&] {
    return Run({"put", "k", "v", Dir()}).exit.code == 0;
  }));
  EXPECT_THAT(Run({"backup", Path("signed"), Dir()}).err,
              HasSubstr("the endpoint's signature"));
  EXPECT_THAT(Run({"backup", Path("unsigned"), Dir(), Addr(1)}).err,
              HasSubstr("not signed"));

  ASSERT_EQ(Run({"grant", "app", "--remove", Dir()}).exit.code, 0);
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(HttpGet(HttpEndpoint(nodes_[5]->Err()), "/readyz"),
                             "[-]grant");
  }));
}

TEST_F(OrderedMembersTest, AReloadChangesNoKeyThatSignsTheLog) {
  ChangeKeyInFiles(2, /*nodes=*/4);
  for (const int id : {1, 2}) {
    EXPECT_TRUE(
        ReloadSays(id, "`distdb members replace` to change a node's key"));
  }
}

TEST_F(OrderedMembersTest, AWipedNodeReloadsAlthoughItsFileNamesAReplacedKey) {
  const std::string config = ReadFile(Path("node-1.textproto"));
  Kill(4);
  BringIn(4, {"replace", "4"});
  LoseVolume(1);
  for (const int id : {2, 3, 4}) Kill(id);
  WriteFile(Path("node-1.textproto"), config);
  Start(1);
  ASSERT_TRUE(AwaitStatus(1, "this node has no data yet"));
  EXPECT_TRUE(ReloadSays(1, "SIGHUP: reloaded the users"));
}

TEST_F(OrderedMembersTest, ANewNodeNamesNoLeaderBeforeItKnowsOne) {
  ASSERT_NO_FATAL_FAILURE(Interrupt({"add"}));
  for (int id = 1; id <= 4; ++id) Kill(id);
  Start(5);
  const std::string asked = "--addr=" + ToString(EndpointOf(5));
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(Run({"status", asked}).out, "leader: unknown");
  }));
  EXPECT_THAT(nodes_[5]->Err(), ::testing::Not(HasSubstr(" leads in term ")));
  for (int id = 1; id <= 4; ++id) Start(id);
  EXPECT_TRUE(Eventually(
      [&] { return absl::StrContains(nodes_[5]->Err(), " leads in term "); }));
}

TEST_F(OrderedMembersTest, ANodeWhoseLogHasItsRemovalDoesNotStartAgain) {
  BringIn(5, {"add", "--observer"}, "an observer");
  const Finished removed = Run({"members", "remove", "5", Dir()});
  EXPECT_EQ(removed.exit.code, 0) << removed.err;
  EXPECT_EQ(nodes_[5]->Wait().code, 2) << nodes_[5]->Err();
  Start(5);
  EXPECT_EQ(nodes_[5]->Wait().code, 2) << nodes_[5]->Err();
  EXPECT_THAT(nodes_[5]->Err(), HasSubstr("removed from the cluster"));
}

TEST_F(OrderedMembersTest, AMachineThatWritesWhileItIsReplacedIsNoLiar) {
  Workload load({EndpointOf(4)}, /*writers=*/8);
  for (int round = 0; round < 3; ++round) {
    ASSERT_TRUE(load.AwaitAnswered(100));
    Interrupt({"replace", "4", "--yes"});
    EXPECT_EQ(nodes_[4]->Wait().code, 2);
    BringIn(4, {"replace", "4"});
  }
  for (int id = 1; id <= 3; ++id) {
    EXPECT_THAT(Run({"status", "--addr=" + ToString(EndpointOf(id))}).out,
                HasSubstr("faults_proven: 0"));
  }
}

TEST_F(OrderedMembersTest, AnotherKeyTakesThePlaceOfOneThatIsLost) {
  Workload load(Endpoints(), /*writers=*/3);
  BringIn(5, {"add"});
  std::filesystem::rename(Path("admin.pem"), Path("lost.pem"));
  const std::string lost = Run({"key", Path("lost.pem")}).out;
  const std::string drawn = Run({"key", Path("admin.pem")}).out;
  for (int id = 1; id <= kNodes; ++id) {
    // The command finds the nodes that the operator has not come to yet.
    EXPECT_THAT(
        Run({"members", "add", Dir()}).err,
        HasSubstr(
            id == 1 ? "node-1.textproto has an admin_key that does not match"
                    : absl::StrCat("node ", id, " has a different admin_key")));
    // Who overrules that is told so. Without admin.pem nothing changes.
    if (id > 1) {
      EXPECT_THAT(Run({"members", "add", "--yes", "--dir=" + Path("empty"),
                       "--addr=" + ToString(EndpointOf(1))})
                      .err,
                  HasSubstr(absl::StrCat(
                      "proceeding because of --yes, although node ", id)));
    }
    PutKeyInConfig(id, lost, drawn);
    Kill(id);
    Start(id);
    ASSERT_TRUE(AwaitAll(id) && AwaitAll(1));
  }
  // The new machine finds a list in the log that the lost key has signed.
  Kill(2);
  BringIn(2, {"replace", "2"});
  EXPECT_TRUE(load.AwaitAnswered(100));
  std::filesystem::rename(Path("lost.pem"), Path("admin.pem"));
  EXPECT_THAT(Run({"members", "remove", "1", Dir()}).err,
              HasSubstr("not signed with this cluster's admin_key"));
  load.Stop();
  ExpectHolds(2, load.answered());
}

TEST_F(OrderedMembersTest, OneNodeThatRefusesAChangeHasNoVeto) {
  // Node 1, which is asked first, rejects the operator's signature.
  const std::string right = Run({"key", Path("admin.pem")}).out;
  const std::string wrong = Run({"key", Path("other.pem")}).out;
  PutKeyInConfig(1, right, wrong);
  Kill(1);
  Start(1);
  ASSERT_TRUE(AwaitAll(1));
  PutKeyInConfig(1, wrong, right);
  std::vector<std::string> grant = {"grant",        "app",   "--nodes=4", Dir(),
                                    "--quota=1MiB", "--yes", "--prefix=a"};
  grant.push_back("--addr=" + ToString(EndpointOf(1)));
  ASSERT_THAT(Run(grant).err,
              HasSubstr("not signed with this cluster's admin_key"));
  grant.pop_back();
  const Finished granted = Run(grant);
  EXPECT_EQ(granted.exit.code, 0) << granted.err;
}

TEST_F(OrderedMembersTest, OnlyTheOperatorsKeyChangesThem) {
  Workload load(Endpoints(), /*writers=*/3);
  ASSERT_TRUE(load.AwaitAnswered(100));
  BringIn(5, {"add"});
  EXPECT_TRUE(load.AwaitAnswered(100));
  const Finished unsigned_one =
      Run({"members", "remove", "1", "--addr=" + ToString(EndpointOf(2))});
  EXPECT_EQ(unsigned_one.exit.code, 2);
  EXPECT_THAT(unsigned_one.err, HasSubstr("--dir is missing"));
  const std::string pem = dir_.path() + "/cluster/admin.pem";
  std::filesystem::rename(pem, pem + ".right");
  ASSERT_EQ(Run({"key", pem}).exit.code, 0);
  const Finished falsely = Run({"members", "remove", "1", Dir()});
  EXPECT_EQ(falsely.exit.code, 1);
  EXPECT_THAT(falsely.err,
              HasSubstr("not signed with this cluster's admin_key"));
  std::filesystem::rename(pem + ".right", pem);
  const Finished removed = Run(
      {"members", "remove", "1", Dir(), "--addr=" + ToString(EndpointOf(2))});
  EXPECT_EQ(removed.exit.code, 0) << removed.err;
  EXPECT_EQ(nodes_[1]->Wait().code, 2) << "a supervisor is not to start it";
  EXPECT_TRUE(load.AwaitAnswered(100));
  Kill(2);
  EXPECT_TRUE(load.AwaitAnswered(100));
  BringIn(2, {"replace", "2", "--addr=" + ToString(EndpointOf(3))});
  EXPECT_TRUE(load.AwaitAnswered(100));
  StartWithoutLog(4);
  EXPECT_TRUE(load.AwaitAnswered(100));
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(
        Run({"status", "--addr=" + ToString(EndpointOf(4))}).out,
        "4 of 4 nodes up; 1 more may fail");
  }));
  load.Stop();
  for (int id = 2; id <= kNodes; ++id) ExpectHolds(id, load.answered());
}

TEST_F(OrderedMembersTest, TheOnlyVoterThatAnswersIsNotBelieved) {
  for (int id = 2; id <= 4; ++id) Kill(id);
  const std::set<std::string> files = FilesIn(Path(""));
  // It must not count twice for being known under two addresses.
  const std::string twice = absl::StrCat(Addr(1), ",localhost:", base_);
  for (const std::string& asked : {Addr(1), twice}) {
    Program add(Words({"members", "add", Dir(), asked}));
    EXPECT_TRUE(Eventually([&] {
      return absl::StrContains(add.Err(), "fewer than 2 of the 4 voters");
    })) << add.Err();
    EXPECT_EQ(FilesIn(Path("")), files) << "nothing is drafted";
    add.Signal(SIGKILL);
    add.Wait();
  }
}

TEST_F(OrderedMembersTest, ACopyOfTheDirectoryCatchesUpOrSaysHowTo) {
  const std::string copy = dir_.path() + "/copy";
  std::filesystem::create_directory(copy);
  for (const std::string& name : FilesIn(Path(""))) {
    if (!std::filesystem::is_directory(Path(name)))
      std::filesystem::copy(Path(name), copy);
  }
  const std::string record = copy + "/members.current";
  const std::vector<std::string> list = {"members", "--dir=" + copy};
  for (const int id : {2, 3, 4}) {
    Kill(id);
    BringIn(id, {"replace", absl::StrCat(id),
                 absl::StrCat("--host=127.0.0.", id), "--yes"});
    if (id == 4) break;
    EXPECT_TRUE(Eventually([&] {
      return Run(list).err.empty() &&
             ReadFile(record) == ReadFile(Path("members.current"));
    }));
    std::filesystem::remove(record);
  }
  const std::vector<std::string> lead = {"lead", "1", "--dir=" + copy};
  const Finished refused = Run(lead);
  EXPECT_EQ(refused.exit.code, 1);
  EXPECT_THAT(refused.err, HasSubstr("--dir is out of date"));
  std::filesystem::copy(Path("node-1/members"), record);
  EXPECT_EQ(Run(lead).exit.code, 0);
}

TEST_F(OrderedMembersTest, TheSurvivorsOfTwoLostDisksGiveABackup) {
  ASSERT_EQ(Run({"put", "name", "alice", Addr(4)}).exit.code, 0);
  ASSERT_EQ(Run({"get", "name", Addr(3)}).out, "alice\n");
  for (const int id : {1, 2}) LoseVolume(id);
  for (const int id : {1, 2}) Start(id);
  for (int id = 1; id <= 4; ++id) {
    EXPECT_TRUE(AwaitStatus(
        id,
        "nodes 1 and 2 have lost their disks, and no quorum is left to readmit "
        "them: back up the data of nodes 3 and 4"));
  }
  EXPECT_EQ(Run({"status", Dir()}).exit.code, 1);
  const Finished backup = Run({"backup", dir_.path() + "/backup", Dir()});
  EXPECT_EQ(backup.exit.code, 1) << backup.err;
  EXPECT_THAT(backup.err, HasSubstr("may lack acknowledged writes"));
  EXPECT_THAT(ReadFile(dir_.path() + "/backup"), HasSubstr("alice"));
}

TEST_F(OrderedMembersTest, EachEarlierEntryFormatIsUpgraded) {
  std::string last = "first_entry_format: 4";
  for (const int format : {1, 2, 3}) {
    const std::string first = absl::StrCat("first_entry_format: ", format);
    for (int id = 1; id <= 4; ++id) LoseVolume(id);
    std::filesystem::remove(Path("members.current"));
    for (int id = 1; id <= 4; ++id) {
      PutKeyInConfig(id, last, first);
      PermitFounding(id);
      Start(id);
    }
    last = first;
    for (int id = 1; id <= 4; ++id) ASSERT_TRUE(AwaitAll(id));
    ASSERT_TRUE(AwaitStatus(1, absl::StrCat("\nentry_format: ", format)));
    EXPECT_THAT(Run({"put", "name", "early", Dir()}).err,
                HasSubstr("read-only until you run `distdb upgrade`"));
    const Finished upgraded = Run({"upgrade", Dir()});
    EXPECT_THAT(upgraded.err, HasSubstr("The cluster has entry format 4"));
    for (int id = 1; id <= 4; ++id)
      EXPECT_TRUE(AwaitStatus(id, "\nentry_format: 4"));
    ASSERT_EQ(Run({"put", "name", first, Dir()}).exit.code, 0);
    EXPECT_EQ(Run({"get", "name", Dir()}).out, first + "\n");
  }
}

class GrownMembersTest : public MembersTest {
 protected:
  GrownMembersTest() : MembersTest("ordered", 3) {}
};

// The founders' configuration files name three voters, for which f is 0.
TEST_F(GrownMembersTest, AWipedFounderTrustsTwoOfFourVotersAndNotOneOfThree) {
  const std::string config = ReadFile(Path("node-1.textproto"));
  ASSERT_EQ(Run({"put", "name", "alice", Dir()}).exit.code, 0);
  BringIn(4, {"add"});
  EXPECT_EQ(ReadFile(Path("node-1.textproto")), config);
  // A founder with its log is not affected by the newer file.
  Kill(2);
  Start(2);
  ASSERT_TRUE(AwaitStatus(2, "4 of 4 nodes up; 1 more may fail"));
  EXPECT_FALSE(std::filesystem::exists(Path("node-2/members.first")));

  LoseVolume(1);
  Kill(3);
  Kill(4);
  Start(1);
  ASSERT_TRUE(Eventually(
      [&] { return absl::StrContains(nodes_[1]->Err(), "node 2 is up"); }));
  EXPECT_THAT(nodes_[1]->Err(), HasSubstr("peers: 3; configuration: 2"));
  const std::string first = ReadFile(Path("node-1/members.first"));
  EXPECT_THAT(first, HasSubstr("# configuration: 2\n"));
  EXPECT_THAT(first, HasSubstr("id: 4\n"));
  EXPECT_TRUE(AwaitStatus(1, "this node has no data yet"));
  Start(3);
  Start(4);
  ASSERT_TRUE(AwaitStatus(1, "4 of 4 nodes up; 1 more may fail"));
  EXPECT_EQ(Run({"get", "name", Addr(1)}).out, "alice\n");
  EXPECT_THAT(ReadFile(Path("node-1/members")),
              HasSubstr("configuration: 2\n"));
}

}  // namespace
}  // namespace distdb
