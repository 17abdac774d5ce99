#include "node/status/http_answers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/modes.h"
#include "core/protocol/fault.h"
#include "node/status/status_fields.h"

namespace distdb {
namespace {

using ::testing::ContainerEq;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

NodeView ViewOf(int up, Mode mode = Mode::kBracha) {
  NodeView view;
  view.mode = mode;
  view.nodes_needed = RowOf(mode).nodes_needed(4);
  for (int i = 0; i < 4; ++i) {
    MemberView member;
    member.id = NodeId(static_cast<uint32_t>(i));
    member.self = i == 0;
    member.up = i < up;
    view.members.push_back(member);
  }
  return view;
}

HttpAnswer Get(const std::string& path, const NodeView& view,
               bool verbose = false) {
  return AnswerHttp({.path = path, .verbose = verbose}, view);
}

TEST(HttpAnswersTest, ANodeIsReadyWhileItHasDataAndAQuorum) {
  EXPECT_EQ(Get("/readyz", ViewOf(3)).code, 200);
  EXPECT_EQ(Get("/readyz", ViewOf(3), /*verbose=*/true).body,
            "[+]running ok\n[+]data ok\n[+]disk ok\n[+]quorum ok\nok\n");
  EXPECT_EQ(Get("/readyz", ViewOf(2)).code, 503);
  EXPECT_EQ(Get("/readyz", ViewOf(2)).body, "[-]quorum failed\nnot ready\n");
  NodeView view = ViewOf(4);
  view.members[0].is_filling = true;
  EXPECT_EQ(Get("/readyz", view).code, 503);
  view = ViewOf(4);
  view.fails_reads = true;
  EXPECT_EQ(Get("/readyz", view).body,
            "[-]linearizable_read failed\nnot ready\n");
  view.members[0].disk_is_full = true;
  EXPECT_EQ(Get("/readyz", view).body, "[-]disk failed\nnot ready\n");
  EXPECT_THAT(Get("/metrics", view).body, HasSubstr("\ndistdb_disk_full 1\n"));
  EXPECT_THAT(Get("/health", view).body, HasSubstr("the disk is full"));
  view = ViewOf(4);
  view.members[2].disk_is_full = view.members[3].disk_is_full = true;
  EXPECT_EQ(Get("/readyz", view).code, 503) << "no write can succeed";
  EXPECT_THAT(Get("/health", view).body,
              HasSubstr("4 of 4 nodes up, 2 with a full disk, 3 needed"));
  view = ViewOf(4);
  view.members[0].disk_hangs = true;
  EXPECT_EQ(Get("/readyz", view).body, "[-]disk failed\nnot ready\n");
  view = ViewOf(4, Mode::kRaft);
  view.leadership = Leadership{std::nullopt, 3};
  EXPECT_EQ(Get("/readyz", view).code, 503);
  EXPECT_EQ(Get("/livez", view).code, 200);
  view.leadership = Leadership{NodeId(1), 3};
  EXPECT_THAT(Get("/readyz", view, /*verbose=*/true).body,
              HasSubstr("[+]quorum ok\n[+]leader ok\nok\n"));
}

TEST(HttpAnswersTest, ANodeThatWouldRefuseEveryRequestIsNotReady) {
  NodeView view = ViewOf(4, Mode::kOrdered);
  view.members[3].is_filling = true;
  EXPECT_EQ(Get("/readyz", view).code, 200);
  view.members[2].is_filling = true;
  EXPECT_THAT(Get("/health", view).body, HasSubstr("too many lack their data"));
  view = ViewOf(4, Mode::kOrdered);
  view.awaits_grant = true;
  EXPECT_EQ(Get("/readyz", view).body, "[-]grant failed\nnot ready\n");
}

// A load balancer sends its clients elsewhere while the node answers the last ones.
TEST(HttpAnswersTest, ANodeThatDrainsIsNotReady) {
  NodeView view = ViewOf(4);
  view.is_draining = true;
  EXPECT_EQ(Get("/readyz", view).code, 503);
  EXPECT_EQ(Get("/readyz", view).body, "[-]running failed\nnot ready\n");
  const HttpRequest alone{.path = "/health", .serializable = true};
  EXPECT_EQ(AnswerHttp(alone, view).code, 503) << "reads are refused, too";
  EXPECT_THAT(AnswerHttp(alone, view).body,
              HasSubstr("\"reason\":\"this node is shutting down\""));
  EXPECT_EQ(Get("/livez", view).code, 200);
}

TEST(HttpAnswersTest, HealthAsksForNoMoreNodesThanThereAre) {
  NodeView view = ViewOf(4, Mode::kRaft);
  view.nodes_needed = 5;
  EXPECT_THAT(Get("/health", view).body,
              HasSubstr("4 of 4 nodes up, but too many lack their data"));
}

TEST(HttpAnswersTest, HealthIsToldAsEtcdDoes) {
  const std::string healthy = "{\"health\":\"true\"}\n";
  EXPECT_EQ(Get("/health", ViewOf(3)).code, 200);
  EXPECT_EQ(Get("/health", ViewOf(3)).body, healthy);
  EXPECT_STREQ(Get("/health", ViewOf(3)).type, "application/json");
  NodeView view = ViewOf(2);
  EXPECT_EQ(Get("/health", view).code, 503);
  EXPECT_EQ(
      Get("/health", view).body,
      "{\"health\":\"false\",\"reason\":\"2 of 4 nodes up, 3 needed\"}\n");
  const HttpRequest alone{.path = "/health", .serializable = true};
  EXPECT_EQ(AnswerHttp(alone, view).body, healthy) << "reads go on";
  view.members[0].is_filling = true;
  EXPECT_EQ(AnswerHttp(alone, view).code, 503);
  view = ViewOf(4, Mode::kRaft);
  view.leadership = Leadership{std::nullopt, 3};
  EXPECT_THAT(Get("/health", view).body, HasSubstr("no leader is known"));
}

TEST(HttpAnswersTest, MetricsHaveTheirTypesAndSamples) {
  NodeView view = ViewOf(3);
  view.keys = 7;
  view.members[0].watermarks = {Seq(5), Seq(0)};
  view.members[1].watermarks = {Seq(1), Seq(0)};
  view.members[2].watermarks = {Seq(1), Seq(0)};
  view.members[3].heard_of = false;
  view.faults = {{NodeId(3), FaultKind::kForgedSend, 2}};
  view.etcd_requests = {{"range", 2}, {"put", 0}};
  const std::string text = Get("/metrics", view).body;
  EXPECT_THAT(text, HasSubstr("\n# TYPE distdb_keys gauge\ndistdb_keys 7\n"));
  EXPECT_THAT(text, HasSubstr("\ndistdb_peer_up{node=\"3\"} 1\n"
                              "distdb_peer_up{node=\"4\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("\ndistdb_faults_proven_total{node=\"4\","
                              "kind=\"forged_send\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("\ndistdb_instances_behind{node=\"1\"} 0\n"
                              "distdb_instances_behind{node=\"2\"} 4\n"
                              "distdb_instances_behind{node=\"3\"} 4\n#"))
      << "of the last one nothing is known";
  view.members.erase(view.members.begin() + 1);
  EXPECT_THAT(Get("/metrics", view).body,
              HasSubstr("\ndistdb_instances_behind{node=\"3\"} 4\n"));
  EXPECT_THAT(text,
              HasSubstr("\ndistdb_etcd_requests_total{method=\"range\"} 2\n"
                        "distdb_etcd_requests_total{method=\"put\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("\ndistdb_healthy 0\n"));
  EXPECT_THAT(text, Not(HasSubstr("distdb_term")));
}

TEST(HttpAnswersTest, HistogramsHaveBucketsThatAddUp) {
  NodeView view = ViewOf(4);
  for (const Duration time : {100 * kMicrosecond, kMillisecond, 11 * kSecond}) {
    view.driver.writes.Add(time);
  }
  const std::string text = Get("/metrics", view).body;
  const std::string name = "\ndistdb_write_duration_seconds";
  EXPECT_THAT(text, HasSubstr(name + "_bucket{le=\"5e-05\"} 0" + name +
                              "_bucket{le=\"0.0001\"} 1" + name));
  EXPECT_THAT(text, HasSubstr(name + "_bucket{le=\"10\"} 2" + name +
                              "_bucket{le=\"+Inf\"} 3" + name + "_sum 11.0011" +
                              name + "_count 3\n"));
}

TEST(HttpAnswersTest, APhaseHasTheNameOfItsMode) {
  const InstanceId id{Epoch(1), NodeId(0), Seq(1)};
  Effects effects;
  effects.proposed.push_back({id, Payload()});
  effects.delivered.push_back({.instance = id});
  NodeView view = ViewOf(4);
  view.driver.instances.Note(effects, Time(kSecond));
  const std::string name = "\ndistdb_phase_duration_seconds_count{phase=";
  EXPECT_THAT(Get("/metrics", view).body, HasSubstr(name + "\"delivered\"} 1"));
  view.leadership = Leadership{NodeId(0), 1};
  EXPECT_THAT(Get("/metrics", view).body, HasSubstr(name + "\"committed\"} 1"));
}

TEST(HttpAnswersTest, StatusIsOneObject) {
  const HttpAnswer answer = Get("/status", ViewOf(4));
  EXPECT_STREQ(answer.type, "application/json");
  EXPECT_THAT(answer.body,
              StartsWith("{\"summary\":\"4 of 4 nodes up; 1 more may fail "
                         "(f = 1)\",\"healthy\":true,\"node\":1,"));
  EXPECT_THAT(answer.body, HasSubstr(",\"members\":[{\"node\":1,"));
}

TEST(HttpAnswersTest, StatusShowsTheAuthApiWhereThereIsOne) {
  NodeView view = ViewOf(4);
  EXPECT_THAT(StatusText(view), Not(HasSubstr("auth_enabled")));
  view.replicated_users = 2;
  view.auth_enabled = true;
  EXPECT_THAT(StatusText(view),
              HasSubstr("\nreplicated_users: 2\nauth_enabled: yes\n"));
  EXPECT_THAT(StatusJson(view),
              HasSubstr("\"replicated_users\":2,\"auth_enabled\":true,"));
}

// As they are explained: those of a member begin with "members.".
std::set<std::string> NamesIn(const std::string& status) {
  const std::vector<std::string> parts = absl::StrSplit(status, '"');
  std::set<std::string> names;
  std::string prefix;
  for (size_t i = 1; i < parts.size(); ++i) {
    if (!absl::StartsWith(parts[i], ":")) continue;
    names.insert(prefix + parts[i - 1]);
    if (parts[i - 1] == "members") prefix = "members.";
  }
  return names;
}

// One that is there only at times needs a line here, too.
TEST(HttpAnswersTest, EachFieldOfTheStatusIsExplained) {
  NodeView view = ViewOf(4);
  view.leadership.emplace();
  view.founding.emplace();
  view.deleted_held_by.Insert(NodeId(3));
  view.filling.emplace();
  view.members_list = 1;
  view.replicated_users = 0;
  view.auth_enabled = false;
  view.disk_free_bytes = 1;
  view.keys_damaged = "k";
  view.certificate_ends.emplace();
  view.bottleneck = "cpu";
  view.etcd_requests = {{"range", 2}};
  view.faults = {{NodeId(3), FaultKind::kForgedSend, 2}};
  view.charges[NodeId(3)].has_verdict = true;
  view.proofs.Insert(NodeId(3));
  view.mode = Mode::kOrdered;
  view.grants = {{"NAME", Grant()}};
  view.grants_used["NAME"] = 0;
  std::set<std::string> explained;
  for (const StatusField& field : StatusFields()) {
    EXPECT_FALSE(field.meaning.empty()) << field.name;
    explained.emplace(field.name);
  }
  EXPECT_EQ(explained.erase("faults_node_N_KIND"), 1u);
  explained.insert("faults_node_4_forged_send");
  EXPECT_EQ(explained.erase("accusation_node_N"), 1u);
  explained.insert("accusation_node_4");
  // `distdb status --dir` adds these.
  for (const char* name : {"remedy_node_N", "claim_of_node_N", "no_answer"})
    EXPECT_EQ(explained.erase(name), 1u);
  EXPECT_THAT(NamesIn(StatusJson(view)), ContainerEq(explained));
  EXPECT_THAT(Get("/metrics", view).body,
              Not(ContainsRegex("# HELP [a-z_]+ \n")));
}

TEST(HttpAnswersTest, MetricsHaveTheQuotaAndTheUsageOfEachGrant) {
  NodeView view = ViewOf(4);
  view.grants = {{"jobs", Grant{.quota = 4096}}};
  view.grants_used["jobs"] = 300;
  const std::string text = Get("/metrics", view).body;
  EXPECT_THAT(text, HasSubstr("distdb_grant_quota_bytes{grant=\"jobs\"} 4096"));
  EXPECT_THAT(text, HasSubstr("distdb_grant_used_bytes{grant=\"jobs\"} 300"));
}

TEST(HttpAnswersTest, StatusIsJsonAfterTheFirstNodeHasGone) {
  NodeView view = ViewOf(4);
  view.members.erase(view.members.begin());
  view.self = view.members.front().id;
  view.members.front().self = true;
  EXPECT_THAT(StatusJson(view), HasSubstr("\"members\":[{\"node\":2,"));
  EXPECT_THAT(StatusJson(view), HasSubstr("},{\"node\":3,"));
}

TEST(HttpAnswersTest, InstancesSayWhenTheyReachedWhichPhase) {
  NodeView view = ViewOf(4);
  EXPECT_EQ(InstancesJson(view, Time(kSecond)), "{\"instances\":[]}\n");
  const InstanceId id{Epoch(1), NodeId(0), Seq(5)};
  Effects effects;
  effects.proposed.push_back({id, Payload()});
  view.driver.instances.Note(effects, Time(kSecond));
  view.driver.instances.NoteEcho(id, Time(kSecond + kMillisecond));
  EXPECT_EQ(InstancesJson(view, Time(2 * kSecond)),
            "{\"instances\":[{\"instance\":\"1:5\","
            "\"age_microseconds\":1000000,"
            "\"reached\":{\"proposed\":0,\"echoed\":1000}}]}\n");
}

TEST(HttpAnswersTest, OtherPathsAreNotThere) {
  EXPECT_EQ(Get("/", ViewOf(4)).code, 200);
  EXPECT_EQ(Get("/metric", ViewOf(4)).code, 404);
}

}  // namespace
}  // namespace distdb
