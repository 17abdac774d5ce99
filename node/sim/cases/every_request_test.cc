// How a node answers every Redis command and etcd method, in each state that restricts its reads.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/types.h"
#include "node/config/cluster_files.h"
#include "node/demo/local_cluster.h"
#include "node/redis/commands/commands.h"
#include "node/sim/cases/every_request_test_util.h"
#include "node/sim/cases/machines.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"
#include "sim/host/host.h"

namespace distdb {
namespace {

using every_request::AllSamples;
using every_request::Response;
using every_request::Sample;
using ::testing::HasSubstr;

// By the name of the sample.
using Responses = std::map<std::string, Response>;

// A kind of reply, and the names of the samples that get it. "@redis" and "@etcd" name all samples
// of an API, and "@write" the Redis commands with that flag.
struct Rule {
  std::string kind;
  std::string names;
};

bool Matches(absl::string_view name, const Sample& sample) {
  if (name == sample.name) return true;
  if (sample.is_etcd()) return name == "@etcd";
  return name == "@redis" ||
         (name == "@write" &&
          absl::StrContains(FindCommand(sample.command())->flags, "write"));
}

// A later rule overrides an earlier one.
void ExpectKinds(const Responses& responses, const std::vector<Rule>& rules) {
  const std::vector<Sample> samples = AllSamples();
  ASSERT_EQ(responses.size(), samples.size());
  std::map<std::string, std::string> kinds;
  for (const Rule& rule : rules) {
    for (const absl::string_view name : absl::StrSplit(rule.names, ' ')) {
      EXPECT_TRUE(name[0] == '@' || responses.contains(std::string(name)))
          << "no sample is named " << name;
      for (const Sample& sample : samples) {
        if (Matches(name, sample)) kinds[sample.name] = rule.kind;
      }
    }
  }
  for (const Sample& sample : samples) {
    const Response& response = responses.at(sample.name);
    EXPECT_EQ(response.kind, kinds[sample.name])
        << sample.name << ": " << response.text.substr(0, 200);
    // Only an unfinished write or restore has such keys and values.
    EXPECT_FALSE(absl::StrContains(response.text, "unfinished!"))
        << sample.name;
  }
}

// These need no replica.
constexpr char kAboutConnection[] =
    "acl client command config discard distdb.nodes distdb.status echo exec "
    "hello info multi punsubscribe quit reset role select slowlog time "
    "unsubscribe unwatch";
// These need a replica, but none of its keys.
constexpr char kAboutNode[] =
    "distdb.members ping script Alarm Defragment MemberAdd "
    "MemberList MemberPromote Status";
constexpr char kSubscriptions[] = "psubscribe subscribe";
constexpr char kWatches[] = "Watch Watch/past";
constexpr char kLocalReads[] =
    "distdb.get/stale distdb.list/stale HashKV Range/stale Txn/stale";
constexpr char kBackups[] = "distdb.backup Snapshot";
constexpr char kAuthentication[] = "auth Authenticate";
constexpr char kReconfiguration[] =
    "distdb.members/lead MemberRemove MoveLeader";
constexpr char kScripts[] = "eval eval/write eval_ro evalsha evalsha_ro";
constexpr char kTransactions[] = "exec/read exec/write";

class EveryRequestTest : public ::testing::Test {
 protected:
  // A request that waits for nothing is answered in this much virtual time.
  static constexpr Duration kPrompt = 200 * kMillisecond;

  static host::Host& TheHost() { return *host::Host::Current(); }
  // A value of this length stays on disk.
  static std::string LongValue() { return std::string(10'000, 'v'); }

  void Start(int nodes, ReplicationMode mode = RAFT, int endpoints = 0) {
    cluster_ = LocalCluster::Create({.nodes = nodes,
                                     .endpoints = endpoints,
                                     .mode = mode,
                                     .http = true,
                                     .dir = dir_.path(),
                                     .program = DistdbPath()})
                   .value();
    ASSERT_TRUE(cluster_->StartAll().ok());
    node_ = cluster_->FirstServer();
    ASSERT_TRUE(
        Eventually([&] { return Etcd("Put", "key: 'k'").kind == "OK"; }));
    leader_ = NumberAfter(Etcd("Status"), "leader: ");
    Etcd("UserAdd", "name: 'root' password: 'secret'");
    Etcd("UserGrantRole", "user: 'root' role: 'root'");
    WriteEtcdData();
    WriteKeys();
  }

  // These two create what the samples assume, unless it exists.
  void WriteEtcdData() {
    Etcd("RoleAdd", "name: 'r'");
    Etcd("RoleGrantPermission", "name: 'r' perm {key: 'k'}");
    Etcd("UserAdd", "name: 'u' password: 'secret'");
    Etcd("UserGrantRole", "user: 'u' role: 'r'");
    Etcd("LeaseGrant", "ID: 7 TTL: 9000");
    Etcd("Put", "key: 'e/7' lease: 7 value: '" + value_ + "'");
    revision_ = NumberAfter(Etcd("Range", "key: 'e/7' keys_only: true"),
                            "create_revision: ");
  }
  void WriteKeys() { ASSERT_EQ(Redis("mset n 1 k " + value_).kind, "OK"); }

  static int NumberAfter(const Response& response, const std::string& label) {
    const size_t at = response.text.find(label);
    EXPECT_NE(at, std::string::npos) << label << response.text;
    return at == std::string::npos
               ? 0
               : std::stoi(response.text.substr(at + label.size()));
  }
  host::Machine& Machine(int id) {
    return MachineOf("--config=" +
                     ConfigPath(dir_.path(), static_cast<uint32_t>(id)));
  }
  Endpoint Http() const {
    return ParseEndpoint(cluster_->http_address(node_)).value();
  }
  std::string TextOf(const Sample& sample) const {
    return absl::StrReplaceAll(sample.text,
                               {{"$rev", absl::StrCat(revision_)},
                                {"$leader", absl::StrCat(leader_)}});
  }
  Response Redis(const std::string& text) {
    return every_request::CallRedis(cluster_->endpoint(node_), text);
  }
  Response Etcd(const std::string& method, const std::string& text = "") {
    return every_request::CallEtcd(Http(), method, text);
  }
  bool AwaitReply(const std::string& command, const std::string& part) {
    return Eventually(
        [&] { return absl::StrContains(Redis(command).text, part); });
  }

  // Sends it on a connection of its own. The thread ends when `response` is set.
  std::jthread Send(const Sample& sample, Response& response) {
    return std::jthread([this, sample, &response] {
      const std::string text = TextOf(sample);
      response = sample.is_etcd() ? Etcd(sample.command(), text) : Redis(text);
      if (!sample.usual_error.empty() &&
          absl::StrContains(response.text, sample.usual_error))
        response.kind = "OK";
    });
  }

  // For states in which no write succeeds.
  Responses SendAllAtOnce() {
    Responses responses;
    std::vector<std::jthread> clients;
    for (const Sample& sample : AllSamples())
      clients.push_back(Send(sample, responses[sample.name]));
    clients.clear();
    return responses;
  }

  // Each request meets the same data, and a state that ends after kPrompt. If the reply comes only
  // then, its kind begins with "waits, ", or with "blocks, " if a PING had to wait as well.
  Responses SendEachBetween(const std::function<void()>& enter,
                            const std::function<void()>& leave) {
    Responses responses;
    for (const Sample& sample : AllSamples()) {
      if (sample.is_etcd()) WriteEtcdData();
      WriteKeys();
      enter();
      if (HasFatalFailure()) break;
      Response& response = responses[sample.name];
      std::jthread client = Send(sample, response);
      TheHost().Sleep(kPrompt);
      Response pong;
      std::jthread ping = Send({"ping", "ping"}, pong);
      TheHost().Sleep(kPrompt / 4);
      std::string delay = response.kind.empty() ? "waits, " : "";
      if (pong.kind.empty()) delay = "blocks, ";
      leave();
      client.join();
      response.kind.insert(0, delay);
    }
    return responses;
  }

  void FailReads(bool fails) {
    for (const int id : cluster_->Members())
      Machine(id).disk.faults().fails_reads = fails;
  }
  // A write pauses at a value that it cannot read, until the disk or a peer supplies it.
  // Returns false, with the disks restored, if the write has finished nevertheless.
  bool TryToPauseWrite() {
    EXPECT_EQ(Redis("set long " + LongValue()).kind, "OK");
    TheHost().Sleep(kPrompt / 4);
    // The reads fail after the node has admitted the write, but before it commits.
    for (const int id : cluster_->Members())
      Machine(id).disk.faults().hangs_until = TheHost().now() + kPrompt / 4;
    written_ = probed_ = {};
    writer_ = Send({"exec",
                    "multi; mset k unfinished! k-unfinished! 1; append long x; "
                    "set k 1; del k-unfinished!; exec"},
                   written_);
    TheHost().Sleep(kPrompt / 5);
    FailReads(true);
    TheHost().Sleep(kPrompt);
    prober_ = Send({"distdb.get", "distdb.get k stale"}, probed_);
    TheHost().Sleep(kPrompt / 4);
    if (written_.kind.empty() && probed_.kind.empty()) return true;
    ResumeWrite();
    return false;
  }
  void PauseWrite() {
    ASSERT_TRUE(Eventually([&] { return TryToPauseWrite(); }))
        << "no write pauses";
  }
  void ResumeWrite() {
    FailReads(false);
    writer_.join();
    prober_.join();
    EXPECT_EQ(written_.kind, "OK") << written_.text;
    EXPECT_EQ(probed_.text, "1");
  }

  TempDir dir_;
  std::unique_ptr<LocalCluster> cluster_;
  int node_ = 1;  // The node that gets the requests.
  int leader_ = 0;
  int revision_ = 0;
  std::string value_ = "1";
  Response written_;
  Response probed_;
  std::jthread writer_;
  std::jthread prober_;
};

TEST_F(EveryRequestTest, AHealthyNodeServesAll) {
  Start(1);
  ExpectKinds(SendEachBetween([] {}, [] {}), {{"OK", "@redis @etcd"}});
}

TEST_F(EveryRequestTest, ALoadingNodeServesNoData) {
  Start(1);
  ASSERT_TRUE(cluster_->Kill(1).ok());
  Machine(1).disk.faults().reads_hang_until = kNever;
  ASSERT_TRUE(cluster_->Launch(1).ok());
  ASSERT_TRUE(AwaitReply("distdb.status", "this node is starting"));
  ExpectKinds(
      SendAllAtOnce(),
      {{"LOADING", "@redis"},
       // The node holds gRPC connections, so that clients choose another node.
       {"SILENT", "@etcd"},
       {"OK", kAboutConnection},
       {"OK", kSubscriptions},
       {"EXECABORT", kTransactions}});
  for (const Sample& sample : AllSamples()) {
    if (!sample.is_etcd()) continue;
    EXPECT_THAT(
        every_request::CallGateway(Http(), sample.command(), TextOf(sample)),
        HasSubstr("this node is starting"))
        << sample.name;
  }
}

TEST_F(EveryRequestTest, ANodeWithoutAGrantServesNoData) {
  Start(4, ORDERED, /*endpoints=*/1);
  node_ = 1;
  ASSERT_TRUE(AwaitReply("get k", "grant"));
  ExpectKinds(SendAllAtOnce(), {{"NOPERM", "@redis"},
                                {"PERMISSION_DENIED", "@etcd"},
                                {"OK", kAboutConnection},
                                {"OK", kAboutNode},
                                {"OK", kAuthentication},
                                {"OK", kBackups},
                                {"OK", kReconfiguration},
                                {"OK", "dbsize AuthStatus"},
                                {"NOPERM", "distdb.retention slowlog"},
                                {"EXECABORT", kTransactions},
                                {"CANCELED", kWatches},
                                // No node of this mode supports it.
                                {"UNIMPLEMENTED", "MoveLeader"}});
}

TEST_F(EveryRequestTest, ARestoringNodeServesNoData) {
  Start(1);
  Etcd("LeaseRevoke", "ID: 7");
  ASSERT_EQ(Redis("flushall; distdb.restore begin 1").text, "OK");
  EXPECT_EQ(Redis("multi; distdb.restore continue 1; mset k unfinished! "
                  "k-unfinished! 1; exec")
                .text,
            "OKOK");
  ExpectKinds(SendAllAtOnce(), {{"LOADING", "@redis"},
                                {"UNAVAILABLE", "@etcd"},
                                {"OK", kAboutConnection},
                                {"OK", kAboutNode},
                                {"OK", kAuthentication},
                                {"OK", kReconfiguration},
                                {"LOADING", "ping"},
                                {"ERR", "distdb.backup"}});
  EXPECT_EQ(Redis("distdb.restore finish 1").text, "OK");
  EXPECT_EQ(Redis("get k").text, "unfinished!");
}

TEST_F(EveryRequestTest, RequestsWaitForAHalfAppliedWrite) {
  Start(2);
  ExpectKinds(SendEachBetween([&] { PauseWrite(); }, [&] { ResumeWrite(); }),
              {{"waits, OK", "@redis @etcd"},
               {"OK", kAboutConnection},
               {"OK", kAboutNode},
               {"OK", kSubscriptions}});
}

TEST_F(EveryRequestTest, RequestsTimeOutIfAWriteStaysHalfApplied) {
  Start(2);
  PauseWrite();
  ASSERT_THAT(Redis("distdb.get k stale").text, HasSubstr("still applying"));
  ExpectKinds(SendAllAtOnce(), {{"TIMEOUT", "@redis @etcd"},
                                {"OK", kAboutConnection},
                                {"OK", kAboutNode},
                                {"OK", kSubscriptions},
                                {"UNAVAILABLE", kReconfiguration},
                                {"UNAVAILABLE", kScripts},
                                {"TRYAGAIN", "auth"},
                                {"FAILED_PRECONDITION", "Snapshot"},
                                // These wait for as long as the write does.
                                {"SILENT", kWatches}});
}

TEST_F(EveryRequestTest, OnlyRequestsForStoredValuesWaitForAStalledDisk) {
  value_ = LongValue();
  Start(1);
  Time& until = Machine(1).disk.faults().reads_hang_until;
  ExpectKinds(
      SendEachBetween([&] { until = kNever; }, [&] { until = Time(0); }),
      {{"OK", "@redis @etcd"},
       {"waits, OK", kBackups},
       {"waits, OK", kScripts},
       {"waits, OK",
        "append distdb.get distdb.get/stale distdb.list distdb.list/stale "
        "exec/read get getdel getex getrange getset mget setrange substr "
        "DeleteRange HashKV Put/previous Range Range/stale RangeStream Txn "
        "Txn/read Txn/stale Watch/past rename renamenx Leader Observe"}});
}

TEST_F(EveryRequestTest, ANodeWithoutAQuorumServesOnlyLocalReads) {
  Start(3);
  node_ = leader_ % 3 + 1;
  ASSERT_EQ(Redis("get k").text, "1");
  for (const int id : {node_ % 3 + 1, leader_})
    ASSERT_TRUE(cluster_->Kill(id).ok());
  ASSERT_TRUE(AwaitReply("get k", "1 of 3 nodes up"));
  ASSERT_TRUE(Eventually(
      [&] { return absl::StrContains(Etcd("Status").text, "no leader"); }));
  ExpectKinds(SendAllAtOnce(),
              {{"TRYAGAIN", "@redis"},
               {"UNAVAILABLE", "@etcd"},
               {"OK", kAboutConnection},
               {"OK", kAboutNode},
               {"OK", kSubscriptions},
               {"OK", kWatches},
               {"OK", kLocalReads},
               {"OK", "distdb.backup"},
               {"FAILED_PRECONDITION", "Snapshot"},
               {"UNAVAILABLE", kScripts},
               // The node itself finds that their target is unknown, or down.
               {"OK", "MemberRemove"},
               {"ERR", "distdb.members/lead"},
               {"FAILED_PRECONDITION", "MoveLeader"}});
}

// The node learns of it while the anonymous requests wait.
TEST_F(EveryRequestTest, ANodeThatMissedAuthEnableServesOnlyLocalReads) {
  Start(3);
  const int lagging = leader_ % 3 + 1;
  node_ = lagging;
  ASSERT_EQ(Redis("get k").text, "1");
  for (const int id : {leader_, lagging % 3 + 1})
    TheHost().network().Cut(Machine(id), Machine(lagging),
                            TheHost().now() + 2 * kPrompt);
  node_ = leader_;
  ASSERT_EQ(Etcd("AuthEnable").kind, "OK");
  ASSERT_EQ(Redis("ping").kind, "NOAUTH");
  node_ = lagging;
  ASSERT_EQ(Redis("ping").kind, "OK");
  const Responses responses = SendAllAtOnce();
  ExpectKinds(
      responses,
      {{"CLOSED", "@redis"},
       // As in etcd, the error is "user name is empty".
       {"INVALID_ARGUMENT", "@etcd"},
       {"UNAVAILABLE", "@write exec/write Campaign Lock Observe"},
       // These are more than a single write.
       {"CLOSED", "distdb.retention distdb.undo flushall flushdb getex"},
       {"NOAUTH", "distdb.backup distdb.members/lead"},
       {"OK", kAboutConnection},
       {"OK", kAboutNode},
       {"OK", kSubscriptions},
       {"OK", kWatches},
       {"OK", kLocalReads},
       {"OK", kAuthentication},
       {"OK", "AuthStatus"}});
  EXPECT_EQ(responses.at("auth").text, "OK");
  EXPECT_THAT(responses.at("Authenticate").text, HasSubstr("token: "));
  EXPECT_THAT(responses.at("AuthStatus").text, HasSubstr("enabled: true"));
  EXPECT_EQ(Redis("ping").kind, "NOAUTH");
  EXPECT_EQ(Redis("auth root secret; mget k n").text, "11");
}

}  // namespace
}  // namespace distdb
