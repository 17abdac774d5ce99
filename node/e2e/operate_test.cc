// What an operator does with the files of a node: verifies them, has a node read them
// again, and installs them on another machine.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "node/command/child_process.h"
#include "node/testing/files.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

TEST(OperateTest, WhoHasANodeReadItsFilesAgainHearsWhetherItHasTakenThem) {
  TestCluster cluster(1);
  const std::string process = absl::StrCat(cluster->Pid(1));
  const std::string config =
      cluster.ConfigFlag(1).substr(sizeof("--config=") - 1);
  EXPECT_EQ(RunDistdb({"reload", process}).exit, (ChildExit{0, 0}));
  EXPECT_THAT(RunDistdb({"check", config}).out,
              HasSubstr("node 1 of 1 would start"));

  std::ofstream(config, std::ios::app) << "idle_timeout_ms: 6000\n";
  const Finished partial = RunDistdb({"reload", process});
  EXPECT_EQ(partial.exit, (ChildExit{1, 0}));
  EXPECT_THAT(partial.err, HasSubstr("of idle_timeout_ms; restart the node"));

  std::ofstream(config, std::ios::app) << "nonsense: 1\n";
  const Finished reload = RunDistdb({"reload", process});
  EXPECT_EQ(reload.exit, (ChildExit{1, 0}));
  EXPECT_THAT(reload.err, HasSubstr("nonsense"));
  const Finished check = RunDistdb({"check", config});
  EXPECT_EQ(check.exit, (ChildExit{2, 0}));
  EXPECT_THAT(check.err, HasSubstr("nonsense"));
  EXPECT_TRUE(cluster->IsRunning(1));

  EXPECT_EQ(RunDistdb({"reload", "node-1"}).exit, (ChildExit{2, 0}));
  // A slip of the hand must not end another program.
  absl::StatusOr<ChildProcess> other =
      ChildProcess::Start({"/bin/sleep", "60"}, {});
  ASSERT_TRUE(other.ok()) << other.status();
  EXPECT_EQ(RunDistdb({"reload", absl::StrCat(other->pid())}).exit,
            (ChildExit{2, 0}));
  EXPECT_EQ(other->Poll(), std::nullopt);
}

TEST(OperateTest, AConfigurationIsCheckedWithTheKeyThatLiesBesideIt) {
  const TempDir dir;
  ASSERT_EQ(
      RunDistdb({"init", "--nodes=1", "--dir=" + dir.path() + "/cluster"}).exit,
      (ChildExit{0, 0}));
  const std::string there = dir.path() + "/etc";
  std::filesystem::create_directory(there);
  std::filesystem::copy(dir.path() + "/cluster/node-1.textproto",
                        there + "/node.textproto");
  EXPECT_EQ(RunDistdb({"check", there + "/node.textproto"}).exit,
            (ChildExit{2, 0}));
  std::filesystem::copy(dir.path() + "/cluster/node-1/key.pem",
                        there + "/key.pem");
  EXPECT_EQ(RunDistdb({"check", there + "/node.textproto"}).exit,
            (ChildExit{0, 0}));
  // That of another node.
  ASSERT_EQ(RunDistdb({"key", dir.path() + "/other.pem"}).exit,
            (ChildExit{0, 0}));
  std::filesystem::copy(dir.path() + "/other.pem", there + "/key.pem",
                        std::filesystem::copy_options::overwrite_existing);
  EXPECT_EQ(RunDistdb({"check", there + "/node.textproto"}).exit,
            (ChildExit{2, 0}));
}

// A machine that is a folder: `ssh` and `scp` as far as the lines of `init` need them.
class FakeMachine {
 public:
  FakeMachine() {
    std::filesystem::create_directory(dir_.path() + "/bin");
    std::filesystem::create_directory(etc());
    Write("ssh",
          "[ \"$1\" != -n ] || shift\n"
          "echo \"$2\" | sed 's#/etc/distdb#ETC#g; s#systemctl .*#true#' "
          ">command\nsh command\n");
    Write("scp",
          "cp \"$1\" \"$(echo \"${2#*:}\" | sed s#/etc/distdb#ETC#)\"\n");
  }
  std::string etc() const { return dir_.path() + "/etc"; }
  Finished Run(const std::string& line) const {
    return RunProgram(
        {"/bin/sh", "-c",
         absl::StrCat("PATH=", dir_.path(), "/bin:$PATH; ", line)});
  }

 private:
  void Write(const std::string& name, const std::string& script) {
    const std::string path = dir_.path() + "/bin/" + name;
    std::ofstream(path) << "#!/bin/sh\n"
                        << absl::StrReplaceAll(
                               script, {{"ETC", etc()},
                                        {"command", dir_.path() + "/command"}});
    std::filesystem::permissions(path, std::filesystem::perms::owner_all);
  }

  TempDir dir_;
};

TEST(OperateTest, WhatInitPrintsLeavesAnotherNodeAlone) {
  const TempDir dir;
  const FakeMachine machine;
  const auto line = [&](const std::string& cluster) {
    const std::string lines =
        RunDistdb({"init", "--hosts=10.0.0.1", "--mode=raft",
                   absl::StrCat("--dir=", dir.path(), "/", cluster)})
            .out;
    return lines.substr(0, lines.find('\n'));
  };
  const std::string first = line("first");
  for (int i = 0; i < 2; ++i) {  // It may have failed in the middle.
    const Finished installed = machine.Run(first);
    EXPECT_EQ(installed.exit, (ChildExit{0, 0})) << installed.err;
  }
  const std::string key = ReadFile(machine.etc() + "/key.pem");
  EXPECT_EQ(key, ReadFile(dir.path() + "/first/node-1/key.pem"));
  const std::string other = line("other");
  const Finished refused = machine.Run(other);
  EXPECT_EQ(refused.exit, (ChildExit{1, 0}));
  EXPECT_THAT(refused.err, HasSubstr("10.0.0.1 already has another node"));
  EXPECT_EQ(ReadFile(machine.etc() + "/key.pem"), key);
  EXPECT_EQ(ReadFile(machine.etc() + "/node.textproto"),
            ReadFile(dir.path() + "/first/node-1.textproto"));
  // A key alone is somebody's, too.
  std::filesystem::remove(machine.etc() + "/node.textproto");
  EXPECT_EQ(machine.Run(other).exit, (ChildExit{1, 0}));
  EXPECT_EQ(ReadFile(machine.etc() + "/key.pem"), key);
}

TEST(OperateTest, NodesWithLoopbackAddressesDoNotShareAPortForHttp) {
  const TempDir dir;
  const Finished init =
      RunDistdb({"init", "--hosts=127.0.0.1,127.0.0.2,10.0.0.3", "--mode=raft",
                 "--dir=" + dir.path()});
  ASSERT_EQ(init.exit, (ChildExit{0, 0})) << init.err;
  EXPECT_THAT(ReadFile(dir.path() + "/node-2.textproto"),
              HasSubstr("http_address: \"127.0.0.2:7201\""));
  EXPECT_THAT(ReadFile(dir.path() + "/node-3.textproto"),
              HasSubstr("http_address: \"127.0.0.1:7201\""));
}

}  // namespace
}  // namespace distdb
