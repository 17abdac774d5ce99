// Nodes come, go and are replaced, while clients write.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "net/resp/client.h"
#include "net/socket.h"
#include "node/demo/port_reservation.h"
#include "node/testing/files.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"
#include "node/testing/workload.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

constexpr int kNodes = 5;

std::set<std::string> FilesIn(const std::string& folder) {
  std::set<std::string> names;
  for (const auto& file : std::filesystem::directory_iterator(folder)) {
    names.insert(file.path().filename());
  }
  return names;
}

// A cluster that begins with one node.
class MembersTest : public ::testing::Test {
 protected:
  explicit MembersTest(const std::string& mode = "raft", int nodes = 1,
                       const std::string& flag = "--client_tls=false") {
    for (base_ = 20'000; reserved_.empty(); base_ += 10) Reserve();
    base_ -= 10;
    const Finished made =
        Run({"init", absl::StrCat("--nodes=", nodes), "--mode=" + mode,
             absl::StrCat("--base_port=", base_), Dir(), flag});
    EXPECT_EQ(made.exit.code, 0) << made.err;
    for (int id = 1; id <= nodes; ++id) Start(id);
    for (int id = 1; id <= nodes; ++id) EXPECT_TRUE(AwaitAll(id));
  }

  // Until that node knows a leader, and finds all up and with their data.
  bool AwaitAll(int id) const {
    return Eventually([&] {
      const std::string listed =
          Run({"members", Dir(), "--addr=" + ToString(EndpointOf(id))}).out;
      return absl::StrContains(listed, " leads ") &&
             !absl::StrContains(listed, " down ") &&
             !absl::StrContains(listed, " filling ");
    });
  }

  // Ports for all that may come.
  void Reserve() {
    for (int i = 0; i < kNodes; ++i) {
      for (const int port : {base_ + i, base_ + 100 + i}) {
        absl::StatusOr<PortReservation> one =
            PortReservation::Reserve(static_cast<uint16_t>(port));
        if (!one.ok()) return reserved_.clear();
        reserved_.push_back(*std::move(one));
      }
    }
  }

  std::string Dir() const { return "--dir=" + dir_.path() + "/cluster"; }
  Endpoint EndpointOf(int id) const {
    return {"127.0.0.1", static_cast<uint16_t>(base_ + id - 1)};
  }
  std::vector<Endpoint> Endpoints() const {
    std::vector<Endpoint> all;
    for (int id = 1; id <= kNodes; ++id) all.push_back(EndpointOf(id));
    return all;
  }

  static std::vector<std::string> Words(std::vector<std::string> words) {
    words.insert(words.begin(), DistdbPath());
    return words;
  }
  static Finished Run(const std::vector<std::string>& words) {
    return RunDistdb(words);
  }

  void Start(int id) {
    nodes_[id] = std::make_unique<Program>(
        Words({"serve", absl::StrCat("--config=", dir_.path(), "/cluster/node-",
                                     id, ".textproto")}));
  }
  void Kill(int id) {
    nodes_[id]->Signal(SIGKILL);
    nodes_[id]->Wait();
  }

  // As whoever mends a damaged log does.
  void StartWithoutLog(int id, bool keeps_members = true) {
    Kill(id);
    RemoveLog(id, keeps_members);
    Start(id);
  }

  void RemoveLog(int id, bool keeps_members = false) {
    const std::string folder = absl::StrCat(dir_.path(), "/cluster/node-", id);
    for (const std::string& name : FilesIn(folder)) {
      if (absl::StartsWith(name, "log") ||
          (!keeps_members && absl::StartsWith(name, "members"))) {
        std::filesystem::remove_all(absl::StrCat(folder, "/", name));
      }
    }
  }

  // `members add`, or `replace`. It is killed as soon as it has asked, and goes on where it is
  // started again.
  void BringIn(int id, std::vector<std::string> words,
               const std::string& does = "a voter") {
    ASSERT_NO_FATAL_FAILURE(Interrupt(words));
    words.insert(words.begin(), "members");
    words.push_back(Dir());
    Start(id);
    const Finished done = Run(words);
    EXPECT_EQ(done.exit.code, 0) << done.err;
    EXPECT_THAT(done.err, HasSubstr("has joined as " + does));
  }

  // The command is killed as soon as it has asked.
  void Interrupt(std::vector<std::string> words) {
    words.insert(words.begin(), "members");
    words.push_back(Dir());
    Program killed(Words(words));
    ASSERT_TRUE(Eventually([&] {
      return absl::StrContains(killed.Err(), "is expected");
    })) << killed.Err();
    killed.Signal(SIGKILL);
    killed.Wait();
  }

  // Leaves only the files that an operator deploys.
  void LoseVolume(int id) {
    Kill(id);
    const std::string folder = Path(absl::StrCat("node-", id, "/"));
    for (const std::string& name : FilesIn(folder)) {
      if (name != "key.pem") std::filesystem::remove_all(folder + name);
    }
  }

  std::string Addr(int id) const {
    return "--addr=" + ToString(EndpointOf(id));
  }
  bool AwaitStatus(int id, const std::string& text) const {
    return Eventually([&] {
      return absl::StrContains(Run({"status", Addr(id)}).out, text);
    });
  }

  std::string Path(const std::string& name) const {
    return absl::StrCat(dir_.path(), "/cluster/", name);
  }

  // Both keys are as `distdb key` prints them.
  void PutKeyInConfig(int id, const std::string& old,
                      const std::string& drawn) const {
    const std::string path = Path(absl::StrCat("node-", id, ".textproto"));
    WriteFile(path, absl::StrReplaceAll(ReadFile(path),
                                        {{absl::StripAsciiWhitespace(old),
                                          absl::StripAsciiWhitespace(drawn)}}));
  }
  // As the manual has it, up to the reload.
  void ChangeKeyInFiles(int id, int nodes) const {
    const std::string pem = Path(absl::StrCat("node-", id, "/key.pem"));
    const std::string old = Run({"key", pem}).out;
    std::filesystem::remove(pem);
    const std::string drawn = Run({"key", pem}).out;
    for (int each = 1; each <= nodes; ++each) PutKeyInConfig(each, old, drawn);
  }
  // Whether the node then says that.
  bool ReloadSays(int id, const std::string& what) {
    nodes_[id]->Signal(SIGHUP);
    return Eventually(
        [&] { return absl::StrContains(nodes_[id]->Err(), what); });
  }

  void ExpectHolds(int id, const std::vector<std::string>& keys) {
    absl::StatusOr<RespClient> client =
        RespClient::Connect(EndpointOf(id), kTestPatience);
    ASSERT_TRUE(client.ok()) << client.status();
    for (const std::string& key : keys) {
      const auto value = client->Call({"GET", key}, kTestPatience);
      ASSERT_TRUE(value.ok()) << value.status();
      ASSERT_EQ(value->text, Workload::ValueOf(key)) << id << " " << key;
    }
  }

  // `status` asks no other node, so the members send that key by themselves.
  void ExpectObserves(int id) {
    const std::string voter = "--addr=" + ToString(EndpointOf(1));
    const std::string observer = "--addr=" + ToString(EndpointOf(id));
    ASSERT_EQ(Run({"put", "name", "alice", voter}).exit.code, 0);
    EXPECT_TRUE(Eventually([&] {
      return absl::StrContains(Run({"status", observer}).out, "\nkeys: 1\n");
    }));
    ASSERT_EQ(Run({"put", "name", "bob", voter}).exit.code, 0);
    EXPECT_EQ(Run({"get", "name", observer}).out, "bob\n");
    ASSERT_EQ(Run({"put", "name", "carol", observer}).exit.code, 0);
    EXPECT_EQ(Run({"get", "name", voter}).out, "carol\n");
  }

  TempDir dir_;
  int base_ = 0;
  std::vector<PortReservation> reserved_;
  std::map<int, std::unique_ptr<Program>> nodes_;
};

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
  const std::string stored = "testdata/releases/f0ab888/";
  Kill(1);
  RemoveLog(1);
  for (const std::string& name : FilesIn(stored)) {
    if (!absl::StartsWith(name, "log")) continue;
    WriteFile(Path("node-1/" + name), ReadFile(stored + name));
  }
  // Only its key and its ports are those of this test.
  const std::string theirs = ReadFile(stored + "node-1.textproto");
  const std::string ours = ReadFile(Path("node-1.textproto"));
  WriteFile(Path("node-1.textproto"),
            theirs.substr(0, theirs.find("members {")) +
                ours.substr(ours.find("members {")));
  Start(1);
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
  std::filesystem::remove(Path("members.textproto"));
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
  EXPECT_THAT(word.err, HasSubstr("use add, replace or remove"));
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

TEST_F(OrderedMembersTest, AReloadChangesNoKeyThatSignsTheLog) {
  ChangeKeyInFiles(2, /*nodes=*/4);
  for (const int id : {1, 2}) {
    EXPECT_TRUE(
        ReloadSays(id, "`distdb members replace` to change a node's key"));
  }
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
    // Who overrules that is told so. Without --dir nothing is signed, and nothing changes.
    if (id > 1) {
      EXPECT_THAT(
          Run({"members", "add", "--yes", "--addr=" + ToString(EndpointOf(1))})
              .err,
          HasSubstr(
              absl::StrCat("proceeding because of --yes, although node ", id)));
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
  EXPECT_EQ(unsigned_one.exit.code, 1);
  EXPECT_THAT(unsigned_one.err, HasSubstr("must be signed with the admin.pem"));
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
  const std::string record = copy + "/members.textproto";
  const std::vector<std::string> list = {"members", "--dir=" + copy};
  for (const int id : {2, 3, 4}) {
    Kill(id);
    BringIn(id, {"replace", absl::StrCat(id),
                 absl::StrCat("--host=127.0.0.", id), "--yes"});
    if (id == 4) break;
    EXPECT_TRUE(Eventually([&] {
      return Run(list).err.empty() &&
             ReadFile(record) == ReadFile(Path("members.textproto"));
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
  EXPECT_EQ(backup.exit.code, 0) << backup.err;
  EXPECT_THAT(ReadFile(dir_.path() + "/backup"), HasSubstr("alice"));
}

TEST_F(OrderedMembersTest, EachEarlierEntryFormatIsUpgraded) {
  std::string last = "first_entry_format: 4";
  for (const int format : {1, 2, 3}) {
    const std::string first = absl::StrCat("first_entry_format: ", format);
    for (int id = 1; id <= 4; ++id) LoseVolume(id);
    std::filesystem::remove(Path("members.textproto"));
    for (int id = 1; id <= 4; ++id) {
      PutKeyInConfig(id, last, first);
      Start(id);
    }
    last = first;
    for (int id = 1; id <= 4; ++id) ASSERT_TRUE(AwaitAll(id));
    ASSERT_TRUE(AwaitStatus(1, absl::StrCat("\nentry_format: ", format)));
    ASSERT_EQ(Run({"put", "name", first, Dir()}).exit.code, 0);
    const Finished upgraded = Run({"upgrade", Dir()});
    EXPECT_THAT(upgraded.err, HasSubstr("The cluster has entry format 4"));
    for (int id = 1; id <= 4; ++id)
      EXPECT_TRUE(AwaitStatus(id, "\nentry_format: 4"));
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
