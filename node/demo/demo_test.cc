// The demo as a person or a script meets it: the program with its real nodes.

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <termios.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "net/socket.h"
#include "net/unique_fd.h"
#include "node/command/child_process.h"
#include "node/command/database_client.h"
#include "node/config/config.h"
#include "node/config/config.pb.h"
#include "node/demo/port_reservation.h"
#include "node/testing/http_client.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr ChildExit kDone{0, 0};
constexpr ChildExit kFailed{1, 0};
constexpr ChildExit kBadUsage{2, 0};

std::vector<std::string> Lines(const std::string& text) {
  return absl::StrSplit(text, '\n', absl::SkipEmpty());
}

TEST(DemoTest, RunsTheCommandsOnStandardInput) {
  const Finished demo = RunDistdb({"demo", "--base_port=0", "--mode=bracha"},
                                  "put name alice\nget name\nkill 4\nput name "
                                  "bob\nget name\nlist\nnodes\n");
  EXPECT_EQ(demo.exit, kDone) << demo.err;
  EXPECT_THAT(
      Lines(demo.out),
      ElementsAre("1:1", "alice", "node 4 is down", "1:2", "bob", "name\tbob",
                  StartsWith("1 127.0.0.1:"), StartsWith("2 127.0.0.1:"),
                  StartsWith("3 127.0.0.1:"), StartsWith("4 127.0.0.1:")));
  EXPECT_THAT(Lines(demo.out).back(), HasSubstr(" down "));
  // What is a moment old at the peers is no arrears.
  for (size_t line = 6; line < 9; ++line) {
    EXPECT_THAT(Lines(demo.out)[line],
                HasSubstr(" delivered=2,0,0,0 behind=0"));
  }
}

TEST(DemoTest, TracesOneWriteAtAllRunningNodes) {
  const Finished demo = RunDistdb({"demo", "--base_port=0", "--mode=bracha"},
                                  "put a 1\ntrace b 2\nkill 4\ntrace c 3\n");
  EXPECT_EQ(demo.exit, kDone) << demo.err;
  EXPECT_THAT(demo.out, Not(HasSubstr(" 1:1")));
  for (const char* const line :
       {"[node 1] SEND 1:2", "[node 4] Delivering 1:2", "fast path 2/2",
        "[node 3] Received SEND 1:3 from 1", "[node 2] Voting READY 1:3: ECHO ",
        "[node 2] Decided 1:3: ECHO "})
    EXPECT_THAT(demo.out, HasSubstr(line));
}

TEST(DemoTest, WithTheDebugLogItTracesEveryWrite) {
  const Finished demo =
      RunDistdb({"demo", "--base_port=0", "--mode=bracha", "--log=debug"},
                "put a 1\ndelete a\n");
  EXPECT_EQ(demo.out, "1:1\n1:2\n");
  EXPECT_THAT(demo.err, HasSubstr("[node 4] Decided 1:1"));
  EXPECT_THAT(demo.err, HasSubstr("[node 4] Decided 1:2"));
}

TEST(DemoTest, WithoutInputItShowsItselfAround) {
  for (const std::string mode : {"ordered", "bracha", "broadcast"}) {
    const Finished demo =
        RunDistdb({"demo", "--base_port=0", "--mode=" + mode});
    EXPECT_EQ(demo.exit, kDone) << mode << ": " << demo.err;
    EXPECT_THAT(demo.out, HasSubstr("> get name\nalice\n"));
    EXPECT_THAT(demo.out, HasSubstr("> kill 4\nnode 4 is down\n"));
    EXPECT_THAT(demo.out,
                HasSubstr("node 4 itself has the write that it missed:\n"
                          "> get name\nbob\n"));
    EXPECT_THAT(
        demo.out,
        HasSubstr("> wipe 4\n"
                  "node 4 is up and has recovered its data by state transfer\n"
                  "> get name\nbob\n"));
  }
}

TEST(DemoTest, ANewEndpointIsNotReportedAsAnUnknownKey) {
  const Finished demo =
      RunDistdb({"demo", "--base_port=0", "--mode=ordered", "--endpoints=1"},
                "put name alice\nstatus all\n");
  EXPECT_EQ(demo.exit, kDone) << demo.err;
  EXPECT_THAT(demo.out, HasSubstr("\npeer_handshakes_refused: 0\n"));
}

TEST(DemoTest, ShowsWhatAClusterOfOneCan) {
  const Finished demo = RunDistdb({"demo", "--base_port=0", "--nodes=1"});
  EXPECT_EQ(demo.exit, kDone) << demo.err;
  EXPECT_THAT(demo.out, HasSubstr("needs --nodes=4"));
}

TEST(DemoTest, ANodeThatRestartsHasWhatItMissed) {
  const Finished demo = RunDistdb(
      {"demo", "--base_port=0"},
      "kill 2\nput a 1\nput b two words\nrestart 2\nkill 1\nlist\nstatus\n");
  EXPECT_EQ(demo.exit, kDone) << demo.err;
  EXPECT_THAT(demo.out, HasSubstr("node 2 is up and has caught up\n"
                                  "node 1 is down\n"
                                  "a\t1\n"
                                  "b\ttwo words\n"
                                  "3 of 4 nodes up; 0 more may fail (f = 1)"));
}

TEST(DemoTest, AddsAndRemovesNodesAndRestartsWithThoseMembers) {
  const TempDir dir;
  const std::vector<std::string> words = {
      "demo", "--base_port=0", "--mode=bracha", "--dir=" + dir.path() + "/c"};
  const Finished demo =
      RunDistdb(words, "put a 1\nadd\nremove 1\nput b 2\nget a\n");
  EXPECT_EQ(demo.exit, kDone) << demo.err;
  EXPECT_THAT(
      demo.out,
      HasSubstr("nodes 1, 2, 3, 4 and 5; f = 1, with safe quorums: ECHO 4"));
  EXPECT_THAT(
      demo.out,
      HasSubstr("nodes 2, 3, 4 and 5; f = 1, with safe quorums: ECHO 3"));
  const Finished again = RunDistdb(words, "wipe 5\nget a\nget b\nkill 1\n");
  EXPECT_THAT(again.out, HasSubstr("\n1\n2\n"));
  EXPECT_THAT(again.err, HasSubstr("node 1 was removed"));
}

TEST(DemoTest, DefaultsToModeOrderedAndSaysSo) {
  const Finished demo = RunDistdb({"demo", "--base_port=0"}, "status\n");
  EXPECT_THAT(demo.err, HasSubstr("The mode is ordered: linearizable"));
  EXPECT_THAT(demo.out, HasSubstr("\nmode: ordered\n"));
}

TEST(DemoTest, AddsRemovesAndTracesInEveryOtherMode) {
  for (const auto& [flag, added, message] :
       {std::tuple("--mode=ordered", "5", "] ACCEPT to "),
        std::tuple("--endpoints=1", "6", "[node 5] PROPOSE to "),
        std::tuple("--mode=raft", "4", "] APPENDED to "),
        std::tuple("--mode=broadcast", "5", "] Received SEND ")}) {
    const TempDir dir;
    const std::vector<std::string> words = {"demo", "--base_port=0", flag,
                                            "--dir=" + dir.path() + "/c"};
    const Finished demo =
        RunDistdb(words, "put a 1\nadd\nremove 1\ntrace b 2\n");
    EXPECT_EQ(demo.exit, kDone) << flag << ": " << demo.err;
    EXPECT_THAT(demo.out, HasSubstr(message));
    EXPECT_THAT(demo.out,
                HasSubstr(absl::StrCat("[node ", added, "] Delivering ")));
    const Finished again = RunDistdb(words, "get a\nget b\nkill 1\n");
    EXPECT_EQ(again.out, "1\n2\n") << flag << ": " << again.err;
    EXPECT_THAT(again.err, HasSubstr("node 1 was removed"));
  }
}

TEST(DemoTest, WipesNoDiskThatTheOthersCouldNotFill) {
  const Finished demo =
      RunDistdb({"demo", "--base_port=0", "--mode=bracha"},
                "put a 1\nkill 3\nkill 4\nwipe 2\nrestart 3\nwipe 2\nstatus\n");
  EXPECT_EQ(demo.exit, kFailed);
  EXPECT_THAT(demo.err,
              HasSubstr("line 4: cannot wipe node 2 without permanent data "
                        "loss: state transfer needs 2 other nodes, but only 1 "
                        "is up with all data; `restart` the others first"));
  EXPECT_THAT(
      demo.out,
      HasSubstr("node 2 is up and has recovered its data by state transfer\n"
                "3 of 4 nodes up; 0 more may fail"));
}

TEST(DemoTest, InModeOrderedANodeComesBackWithAnEmptyDiskAndCounts) {
  const Finished demo = RunDistdb({"demo", "--base_port=0", "--mode=ordered"},
                                  "put a 1\nwipe 2\nkill 3\nput a 2\nget a\n");
  EXPECT_EQ(demo.exit, kDone) << demo.err;
  EXPECT_THAT(
      demo.out,
      HasSubstr("node 2 is up and has recovered its data by state transfer\n"
                "node 3 is down\n1:2\n2\n"));
}

TEST(DemoTest, WipesNoDiskThatTheOthersCouldNotLetIn) {
  for (const std::string mode : {"ordered", "raft"}) {
    const Finished demo =
        RunDistdb({"demo", "--base_port=0", "--nodes=4", "--mode=" + mode},
                  "put a 1\nkill 1\nwipe 2\n");
    EXPECT_EQ(demo.exit, kFailed);
    EXPECT_THAT(demo.err, HasSubstr("cannot wipe node 2: readmission needs 3 "
                                    "other nodes, but only 2 are up"));
    EXPECT_THAT(
        RunDistdb({"demo", "--base_port=0", "--nodes=2", "--mode=" + mode},
                  "wipe 2\n")
            .err,
        HasSubstr("start the demo with more --nodes"));
  }
}

TEST(DemoTest, SaysWhichCommandFailed) {
  const Finished demo =
      RunDistdb({"demo", "--base_port=0"}, "get nothing\nput a b\n");
  EXPECT_EQ(demo.exit, kFailed);
  EXPECT_THAT(Lines(demo.out), ElementsAre("(nil)", "1:1"));
  EXPECT_THAT(demo.err, HasSubstr("distdb: line 1: nothing has no value\n"));
}

TEST(DemoTest, AKeyInQuotesMayHaveSpaces) {
  const Finished demo = RunDistdb(
      {"demo", "--base_port=0"},
      "put \"my key\" 'a value'\nget 'my key'\nput say \"a\" and \"b\"\n"
      "get say\nput '\"k' v\nlist '\"'\n");
  EXPECT_EQ(demo.exit, kDone) << demo.err;
  EXPECT_THAT(Lines(demo.out), ElementsAre("1:1", "a value", "1:2",
                                           R"("a" and "b")", "1:3", "\"k\tv"));
}

TEST(DemoTest, AQuoteWithoutItsEndIsAnError) {
  const Finished demo =
      RunDistdb({"demo", "--base_port=0"},
                "put \"my key v\nput k 'a value\n# it's\nlist\n");
  EXPECT_EQ(demo.exit, kBadUsage);
  EXPECT_EQ(demo.out, "");
  EXPECT_THAT(demo.err,
              HasSubstr("line 1: unterminated quote at \"my; close it with \", "
                        "or enclose the whole argument between ' and '\n"));
  EXPECT_THAT(demo.err, HasSubstr("line 2: unterminated quote at 'a value;"));
}

// A demo at a terminal.
class TypingTest : public ::testing::Test {
 protected:
  void Start(int nodes) {
    ASSERT_EQ(grantpt(keys_.get()), 0);
    ASSERT_EQ(unlockpt(keys_.get()), 0);
    screen_ =
        UniqueFd(open(ptsname(keys_.get()), O_RDWR | O_NOCTTY | O_CLOEXEC));
    absl::StatusOr<ChildProcess> demo = ChildProcess::Start(
        {"/usr/bin/env", "TERM=xterm", "LC_ALL=C", DistdbPath(), "demo",
         "--base_port=0", absl::StrCat("--nodes=", nodes)},
        {screen_.get(), screen_.get(), screen_.get()});
    ASSERT_TRUE(demo.ok()) << demo.status();
    demo_ = std::make_unique<ChildProcess>(*std::move(demo));
    TypeAndSee("", "distdb> ");
  }

  void TypeAndSee(const std::string& typed, const std::string& answer) {
    EXPECT_EQ(write(keys_.get(), typed.data(), typed.size()),
              static_cast<ssize_t>(typed.size()));
    pollfd wait{keys_.get(), POLLIN, 0};
    char bytes[4096];
    while (!absl::StrContains(seen_, answer) &&
           poll(&wait, 1, static_cast<int>(kTestPatience / kMillisecond)) ==
               1) {
      const ssize_t size = read(keys_.get(), bytes, sizeof(bytes));
      if (size <= 0) break;
      seen_.append(bytes, static_cast<size_t>(size));
    }
    EXPECT_THAT(seen_, HasSubstr(answer));
  }

  void ExpectThatItEchoes() {
    termios after{};
    ASSERT_EQ(tcgetattr(screen_.get(), &after), 0);
    EXPECT_NE(after.c_lflag & ECHO, 0U) << "the terminal is as it was";
  }

  const UniqueFd keys_{posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC)};
  UniqueFd screen_;
  std::unique_ptr<ChildProcess> demo_;
  std::string seen_;
};

TEST_F(TypingTest, TheUpKeyGivesTheLastLineAgain) {
  Start(1);
  TypeAndSee("put k v\n", "\n1:1\r\n");
  TypeAndSee("\x1b[A\n", "put k v\r\n1:2\r\n");
  TypeAndSee("quit\n", "distdb> quit");
  EXPECT_EQ(demo_->Wait(kTestPatience), kDone);
  ExpectThatItEchoes();
}

TEST_F(TypingTest, EditsNonAsciiTextWithAShellsKeysInAnyLocale) {
  Start(1);
  // Ctrl-U, Ctrl-W, Backspace, Home, Delete and End.
  TypeAndSee(
      "no\x15"
      "xput k wrong\x17\u00e4\u20ac\x7f\x1b[1~\x1b[3~\x1b[4~z\n",
      "\n1:1\r\ndistdb> ");
  TypeAndSee("get\tk\n", "\n\u00e4z\r\ndistdb> ");
  TypeAndSee("\x04", "");
  EXPECT_EQ(demo_->Wait(kTestPatience), kDone);
  ExpectThatItEchoes();
}

TEST_F(TypingTest, AnInterruptAtThePromptLeavesTheTerminalAsItWas) {
  Start(1);
  demo_->Signal(SIGINT);
  EXPECT_EQ(demo_->Wait(kTestPatience), (ChildExit{128 + SIGINT, 0}));
  ExpectThatItEchoes();
}

TEST_F(TypingTest, AnInterruptedCommandLeavesTheTerminalAsItWas) {
  Start(4);
  TypeAndSee("kill 2\nkill 3\n", "kill 3");
  TypeAndSee("put k v\n", "distdb> put k v\r\n");
  demo_->Signal(SIGINT);
  EXPECT_EQ(demo_->Wait(kTestPatience), (ChildExit{128 + SIGINT, 0}));
  ExpectThatItEchoes();
}

TEST(DemoTest, SaysWhichLineIsNoCommand) {
  const Finished demo =
      RunDistdb({"demo", "--base_port=0"}, "put a\nfrob\nkill 9\nnodes now\n");
  EXPECT_EQ(demo.exit, kBadUsage);
  EXPECT_THAT(demo.err, HasSubstr("line 1: usage: `put KEY VALUE`"));
  EXPECT_THAT(demo.err, HasSubstr("line 2: unknown command \"frob\""));
  EXPECT_THAT(demo.err,
              HasSubstr("line 3: \"9\" is not a node ID; use 1 to 4"));
  EXPECT_THAT(demo.err, HasSubstr("line 4: usage: `nodes`"));
}

TEST(DemoTest, NamesAPortInUseAndTheMend) {
  const absl::StatusOr<UniqueFd> taken = Listen({"127.0.0.1", 0});
  ASSERT_TRUE(taken.ok()) << taken.status();
  const uint16_t port = *LocalPort(*taken);
  const Finished demo = RunDistdb({"demo", absl::StrCat("--base_port=", port)});
  EXPECT_EQ(demo.exit, kBadUsage);
  EXPECT_THAT(demo.err,
              AllOf(HasSubstr(absl::StrCat("port ", port, " is in use")),
                    HasSubstr("--base_port")));
}

TEST(DemoTest, SaysAtOnceThatItCannotAskACluster) {
  const TempDir dir;
  ASSERT_EQ(
      RunDistdb({"init", "--nodes=1", "--client_tls", "--dir=" + dir.path()})
          .exit,
      kDone);
  const Finished demo = RunDistdb({"demo", "--dir=" + dir.path()});
  EXPECT_EQ(demo.exit, kBadUsage);
  EXPECT_THAT(demo.err, HasSubstr("this cluster uses client TLS"));
}

// A demo that waits at its prompt, with its files where we can look.
class RunningDemoTest : public ::testing::Test {
 protected:
  RunningDemoTest()
      : demo_({DistdbPath(), "demo", "--base_port=0",
               "--dir=" + dir_.path() + "/demo"}) {
    demo_.Type("put k v\n");
    EXPECT_TRUE(Eventually([&] { return demo_.Out() == "1:1\n"; }))
        << demo_.Err();
    for (int id = 1; id <= 4; ++id) {
      const absl::StatusOr<NodeConfig> config = LoadNodeConfig(
          absl::StrCat(dir_.path(), "/demo/node-", id, ".textproto"));
      EXPECT_TRUE(config.ok()) << config.status();
      endpoints_.push_back(
          *ParseEndpoint(FindMember(*config, id).client_address()));
    }
  }

  bool NobodyListens() const {
    for (const Endpoint& endpoint : endpoints_) {
      if (DatabaseClient::Connect(endpoint).ok()) return false;
    }
    return true;
  }

  TempDir dir_;
  Program demo_;
  std::vector<Endpoint> endpoints_;
};

TEST_F(RunningDemoTest, ItsNodesAreRealAndAgree) {
  for (const Endpoint& endpoint : endpoints_) {
    const std::string addr = "--addr=" + ToString(endpoint);
    const Finished get = RunDistdb({"get", "k", "--at_least=1:1", addr});
    EXPECT_EQ(get.exit, kDone) << get.err;
    EXPECT_EQ(get.out, "v\n");
  }
}

TEST_F(RunningDemoTest, SaysWhereEachNodeHasItsPage) {
  for (int id = 1; id <= 4; ++id) {
    const absl::StatusOr<NodeConfig> config = LoadNodeConfig(
        absl::StrCat(dir_.path(), "/demo/node-", id, ".textproto"));
    ASSERT_TRUE(config.ok()) << config.status();
    const std::string address = config->http_address();
    EXPECT_THAT(demo_.Err(),
                HasSubstr("  etcd, dashboard http://" + address + "/\n"));
    HttpPoster poster(*ParseEndpoint(address), "/", "");
    EXPECT_THAT(poster.Hear(), StartsWith("HTTP/1.1 "));
  }
}

TEST_F(RunningDemoTest, NothingOutlivesACtrlC) {
  demo_.Signal(SIGINT);
  EXPECT_EQ(demo_.Wait(), (ChildExit{128 + SIGINT, 0}));
  EXPECT_TRUE(NobodyListens());
}

TEST_F(RunningDemoTest, NothingOutlivesAKill) {
  demo_.Signal(SIGKILL);
  EXPECT_EQ(demo_.Wait(), (ChildExit{0, SIGKILL}));
  EXPECT_TRUE(Eventually([&] { return NobodyListens(); }));
}

TEST_F(RunningDemoTest, ItsDirectoryCanBeStartedAgain) {
  demo_.Type("quit\n");
  EXPECT_EQ(demo_.Wait(), kDone) << demo_.Err();
  const Finished again =
      RunDistdb({"demo", "--dir=" + dir_.path() + "/demo", "--mode=raft"},
                "get k\nput k w\n");
  EXPECT_EQ(again.exit, kDone) << again.err;
  EXPECT_EQ(again.out, "v\n1:2\n");
  EXPECT_THAT(again.err, HasSubstr("--mode and --nodes are for a new cluster"));
  EXPECT_THAT(again.err,
              AllOf(HasSubstr("Restarting the 4 nodes"),
                    HasSubstr("  etcd, dashboard http://127.0.0.1:")));
}

TEST(DemoTest, ACtrlCWhileNodesStartEndsAllAndTellsNoError) {
  for (int i = 0; i < 5; ++i) {
    const TempDir dir;
    Program demo({"/usr/bin/env", "TMPDIR=" + dir.path(), DistdbPath(), "demo",
                  "--base_port=0"});
    EXPECT_TRUE(Eventually([&] { return !demo.Err().empty(); }));
    demo.Signal(SIGINT);
    EXPECT_EQ(demo.Wait(), (ChildExit{128 + SIGINT, 0})) << demo.Err();
    EXPECT_THAT(demo.Err(), Not(HasSubstr("distdb: "))) << i;
    EXPECT_TRUE(std::filesystem::is_empty(dir.path())) << i;
  }
}

TEST(DemoTest, WithoutStandardStreamsItCleansUpAndFails) {
  const TempDir dir;
  for (const std::string streams : {">&-", "<&- >&-", ">/dev/full"}) {
    const Finished demo =
        RunProgram({"/bin/sh", "-c",
                    absl::StrCat("TMPDIR=", dir.path(), " exec ", DistdbPath(),
                                 " demo --base_port=0 ", streams)},
                   "put k v\n");
    EXPECT_EQ(demo.exit, kFailed) << streams;
    EXPECT_THAT(demo.err, HasSubstr("cannot write to standard output"));
    EXPECT_TRUE(std::filesystem::is_empty(dir.path())) << streams;
  }
}

TEST(DemoTest, RemovesItsTemporaryDirectory) {
  const TempDir dir;
  const std::vector<std::string> words{"/usr/bin/env", "TMPDIR=" + dir.path(),
                                       DistdbPath(), "demo", "--base_port=0"};
  Program demo(words);
  demo.Type("put k v\n");
  EXPECT_TRUE(Eventually([&] { return demo.Out() == "1:1\n"; })) << demo.Err();
  EXPECT_FALSE(std::filesystem::is_empty(dir.path()));
  demo.Signal(SIGTERM);
  EXPECT_EQ(demo.Wait(), (ChildExit{128 + SIGTERM, 0}));
  EXPECT_TRUE(std::filesystem::is_empty(dir.path()));
  EXPECT_EQ(RunProgram(words, "nodes\n").exit, kDone);
  EXPECT_TRUE(std::filesystem::is_empty(dir.path()));
}

}  // namespace
}  // namespace distdb
