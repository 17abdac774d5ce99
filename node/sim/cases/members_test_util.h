// The fixture of the tests in which nodes come and go.

#ifndef DISTDB_NODE_SIM_CASES_MEMBERS_TEST_UTIL_H_
#define DISTDB_NODE_SIM_CASES_MEMBERS_TEST_UTIL_H_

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

// A cluster that begins with one node.
class MembersTest : public ::testing::Test {
 protected:
  static constexpr int kNodes = 5;

  static std::set<std::string> FilesIn(const std::string& folder) {
    std::set<std::string> names;
    for (const auto& file : std::filesystem::directory_iterator(folder)) {
      names.insert(file.path().filename());
    }
    return names;
  }

  explicit MembersTest(const std::string& mode = "raft", int nodes = 1,
                       const std::string& flag = "--client_tls=false")
      : has_leader_(mode != "bracha") {
    for (base_ = 20'000; reserved_.empty(); base_ += 10) Reserve();
    base_ -= 10;
    const Finished made =
        Run({"init", absl::StrCat("--nodes=", nodes), "--mode=" + mode,
             absl::StrCat("--base_port=", base_), "--http_base_port=0", Dir(),
             flag});
    EXPECT_EQ(made.exit.code, 0) << made.err;
    for (int id = 1; id <= nodes; ++id) Start(id);
    for (int id = 1; id <= nodes; ++id) EXPECT_TRUE(AwaitAll(id));
  }

  // Until that node knows a leader, and finds all up and with their data.
  bool AwaitAll(int id) const {
    return Eventually([&] {
      const std::string listed =
          Run({"members", Dir(), "--addr=" + ToString(EndpointOf(id))}).out;
      return absl::StrContains(listed, has_leader_ ? " leads " : " up ") &&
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

  // Node 1 gets the log of that release. Only its key and its ports stay those of this test.
  void StartAsStoredBy(const std::string& release) {
    const std::string stored = absl::StrCat("testdata/releases/", release, "/");
    Kill(1);
    RemoveLog(1);
    for (const std::string& name : FilesIn(stored)) {
      if (!absl::StartsWith(name, "log")) continue;
      WriteFile(Path("node-1/" + name), ReadFile(stored + name));
    }
    const std::string theirs = ReadFile(stored + "node-1.textproto");
    const std::string ours = ReadFile(Path("node-1.textproto"));
    WriteFile(Path("node-1.textproto"),
              theirs.substr(0, theirs.find("members {")) +
                  ours.substr(ours.find("members {")));
    Start(1);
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
    EXPECT_THAT(done.err, ::testing::HasSubstr("has joined as " + does));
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

  // As on a machine that is restored from an image of its first day.
  void PermitFounding(int id) {
    WriteFile(Path(absl::StrCat("node-", id, "/founding")), "");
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

  const bool has_leader_;
  TempDir dir_;
  int base_ = 0;
  std::vector<PortReservation> reserved_;
  std::map<int, std::unique_ptr<Program>> nodes_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_SIM_CASES_MEMBERS_TEST_UTIL_H_
