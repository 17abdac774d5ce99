#include "node/status/status_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/modes.h"
#include "core/protocol/fault.h"
#include "node/logging/process_use.h"
#include "node/status/command_rate.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

NodeView ViewOf(int nodes, int up, Mode mode = Mode::kBracha) {
  NodeView view;
  view.mode = mode;
  view.keys = 3;
  view.nodes_needed = RowOf(mode).nodes_needed(nodes);
  for (int i = 0; i < nodes; ++i) {
    MemberView member;
    member.id = NodeId(static_cast<uint32_t>(i));
    member.self = i == 0;
    member.up = i < up;
    view.members.push_back(member);
  }
  return view;
}

TEST(StatusTextTest, TheFirstLineSaysHowManyMoreMayFail) {
  EXPECT_THAT(StatusText(ViewOf(4, 4)),
              StartsWith("4 of 4 nodes up; 1 more may fail (f = 1)\n"));
  EXPECT_THAT(StatusText(ViewOf(7, 6)),
              StartsWith("6 of 7 nodes up; 1 more may fail (f = 2)\n"));
  EXPECT_THAT(StatusText(ViewOf(4, 3)),
              StartsWith("3 of 4 nodes up; 0 more may fail (f = 1)\n"));
  EXPECT_THAT(StatusText(ViewOf(1, 1)),
              StartsWith("1 of 1 node up; 0 more may fail (f = 0)\n"));
}

TEST(StatusTextTest, ANodeThatLacksDataCountsAsOneThatHasFailed) {
  NodeView view = ViewOf(7, 6);
  view.members[1].is_filling = true;
  EXPECT_THAT(StatusText(view),
              StartsWith("6 of 7 nodes up; 1 node still getting data from the "
                         "others; 0 more may fail (f = 2)\n"));
  EXPECT_THAT(NodesText(view), HasSubstr(" behind=0 filling=yes\n"));
  view.members[0].is_filling = true;
  view.filling = {.percent = 35, .bytes = 1234};
  EXPECT_THAT(NodesText(view), HasSubstr(" (asked) filling=35%\n"));
  EXPECT_THAT(StatusText(view), HasSubstr("\nfilling: 35%\n"
                                          "filling_bytes: 1234\n"));
}

TEST(StatusTextTest, ItIsNotHealthyWhereMoreLackDataThanMayFail) {
  NodeView view = ViewOf(4, 3);
  EXPECT_THAT(StatusText(view), HasSubstr("\nhealthy: yes\n"));
  view.members[1].is_filling = true;
  EXPECT_THAT(
      StatusText(view),
      AllOf(StartsWith("3 of 4 nodes up; 1 node lacks data, and at most 1 "
                       "may be down or lack data: bring back"),
            HasSubstr("\nhealthy: no\n")));
}

TEST(StatusTextTest, ANodeIsBehindWhatEnoughOthersHaveTold) {
  NodeView view = ViewOf(4, 4);
  for (MemberView& member : view.members) member.watermarks = {Seq(7)};
  view.members[0].watermarks = {Seq(0)};
  view.members[3].watermarks = {Seq(1'000)};  // It may lie.
  EXPECT_THAT(NodesText(view), HasSubstr("delivered=0 behind=7 (asked)"));
  EXPECT_THAT(NodesText(view), HasSubstr("delivered=1000 behind=0\n"));
}

TEST(StatusTextTest, ANodeThatFallsSilentCountsBeforeItsLinkBreaks) {
  NodeView view = ViewOf(7, 7);
  view.members[3].suspected = true;
  EXPECT_THAT(StatusText(view),
              StartsWith("7 of 7 nodes up; 1 node connected but unresponsive; "
                         "1 more may fail (f = 2)\n"));
}

TEST(StatusTextTest, ANodeWithAFullDiskHasFailedThoughItIsUp) {
  NodeView view = ViewOf(4, 4);
  view.members[2].disk_is_full = true;
  EXPECT_THAT(StatusText(view),
              StartsWith("4 of 4 nodes up, 1 with a full disk; 0 more may fail "
                         "(f = 1)\nhealthy: no\n"));
  EXPECT_THAT(NodesText(view), HasSubstr(" disk=full\n4 "));
  view.members[3].disk_is_full = true;
  EXPECT_THAT(StatusText(view),
              StartsWith("4 of 4 nodes up, 2 with a full disk; writes wait "
                         "until 1 more node is up with free disk space"));
}

TEST(StatusTextTest, ADiskThatHangsIsOneThatFailsAndANearlyFullOneIsTold) {
  NodeView view = ViewOf(4, 4);
  view.members[1].disk_is_nearly_full = true;
  EXPECT_THAT(StatusText(view),
              StartsWith("4 of 4 nodes up, 1 with a nearly full disk; 1 more "
                         "may fail (f = 1)\nhealthy: yes\n"));
  EXPECT_THAT(NodesText(view), HasSubstr(" disk=nearly_full\n3 "));
  view.members[2].disk_hangs = true;
  EXPECT_THAT(
      StatusText(view),
      StartsWith("4 of 4 nodes up, 1 with an unresponsive disk, 1 with a "
                 "nearly full disk; 0 more may fail (f = 1)\nhealthy: no\n"));
  EXPECT_THAT(NodesText(view), HasSubstr(" disk=hangs\n4 "));
  view.members[3].disk_hangs = true;
  EXPECT_THAT(
      StatusText(view),
      HasSubstr("; writes wait until 1 more node is up with a writable disk"));
}

TEST(StatusTextTest, ANodeThatStartsSaysHowFarItIs) {
  NodeView view = ViewOf(4, 0);
  view.loading = 35;
  EXPECT_THAT(StatusText(view),
              StartsWith("this node is starting, and has loaded 35% of "
                         "its log\nhealthy: no\n"));
  EXPECT_THAT(InfoText(view, {}, "persistence"),
              AllOf(HasSubstr("\nloading:1\r\n"),
                    HasSubstr("\nloading_loaded_perc:35\r\n")));
}

TEST(StatusTextTest, AProvenLiarHasFailedOnce) {
  NodeView view = ViewOf(7, 7);
  view.faults = {{NodeId(3), FaultKind::kConflictingSend, 2},
                 {NodeId(3), FaultKind::kForgedSend, 1}};
  EXPECT_THAT(StatusText(view),
              StartsWith("7 of 7 nodes up; 1 node proven Byzantine; 1 more may "
                         "fail (f = 2); node 4 is Byzantine: run `distdb "
                         "members replace 4`\n"));
  view.members[3].up = false;
  EXPECT_THAT(StatusText(view), HasSubstr("; 1 more may fail (f = 2); "));
}

TEST(StatusTextTest, ANodeThatIsInNoListDoesNotSpeakForTheCluster) {
  NodeView view = ViewOf(3, 3, Mode::kRaft);
  ASSERT_TRUE(IsHealthy(view));
  view.is_joining = true;
  EXPECT_THAT(StatusText(view), StartsWith("this node has no data yet, "));
  EXPECT_FALSE(IsHealthy(view));
  std::swap(view.is_joining, view.is_leaving);
  EXPECT_THAT(StatusText(view), StartsWith("this node is no longer a member"));
  EXPECT_FALSE(IsHealthy(view));
}

TEST(StatusTextTest, TheFirstLineSaysWhatWritesWaitFor) {
  EXPECT_THAT(
      StatusText(ViewOf(7, 4)),
      StartsWith(
          "4 of 7 nodes up; writes wait until 1 more node is up (at most"));
  NodeView filling = ViewOf(7, 4);
  filling.members[0].is_filling = true;
  EXPECT_THAT(
      StatusText(filling),
      StartsWith("4 of 7 nodes up; writes wait until 1 more node is up"));
  NodeView is_new = ViewOf(3, 2, Mode::kRaft);
  is_new.nodes_needed = 3;
  is_new.members[0].is_filling = true;
  EXPECT_THAT(StatusText(is_new),
              StartsWith("2 of 3 nodes up; this node has no data yet, and "
                         "writes wait until all nodes are up"));
  NodeView few = ViewOf(3, 1, Mode::kRaft);
  few.leadership.emplace();
  EXPECT_THAT(
      StatusText(few),
      StartsWith("1 of 3 nodes up; reads and writes wait until 1 more "));
  few = ViewOf(3, 3, Mode::kRaft);
  few.leadership.emplace();
  few.members[1].disk_is_full = few.members[2].disk_is_full = true;
  EXPECT_THAT(StatusText(few), HasSubstr("a full disk; writes wait until 1"));
  NodeView lost = ViewOf(3, 3, Mode::kRaft);
  lost.nodes_needed = 4;
  EXPECT_THAT(StatusText(lost),
              StartsWith("3 of 3 nodes up; too many have lost their data"));
}

TEST(StatusTextTest, ItNamesTheSurvivorsOnceLostDisksLeaveNoQuorum) {
  NodeView view = ViewOf(4, 4, Mode::kOrdered);
  view.members[0].watermarks = {Seq(1)};
  view.members[3].is_filling = true;
  EXPECT_THAT(StatusText(view), Not(HasSubstr("back up")));
  view.members[2].is_filling = true;
  EXPECT_THAT(
      StatusText(view),
      StartsWith("4 of 4 nodes up; nodes 3 and 4 have lost their disks, and no "
                 "quorum is left to readmit them: back up the data of nodes 1 "
                 "and 2 with `distdb backup`, and restore it into a new "
                 "cluster\nhealthy: no\n"));
  view.members[1].is_filling = true;
  EXPECT_THAT(StatusText(view), HasSubstr("back up the data of node 1 with"));
  view.self = NodeId(3);
  EXPECT_THAT(StatusText(view),
              HasSubstr("unless the cluster is just being created, nodes 2, 3 "
                        "and 4 have lost"));
  view.members[0].is_filling = true;
  EXPECT_THAT(StatusText(view), Not(HasSubstr("back up"))) << "all are new";
}

TEST(StatusTextTest, AnObserverThatAloneHasTheDataSaysSo) {
  NodeView view = ViewOf(5, 5, Mode::kOrdered);
  for (int voter = 0; voter < 4; ++voter) view.members[voter].is_filling = true;
  view.self = NodeId(4);
  view.members[4].observes = true;
  view.members[4].watermarks = {Seq(1)};
  EXPECT_THAT(StatusText(view), HasSubstr("back up the data of node 5 with"));
}

TEST(StatusTextTest, AVoterThatHasStoppedForGoodSaysWhyAndIsNotHealthy) {
  NodeView view = ViewOf(4, 4, Mode::kOrdered);
  view.refusal = "this node must not serve";
  EXPECT_THAT(StatusText(view),
              StartsWith("this node must not serve\nhealthy: no\n"));
}

// As where the link to the leader is cut, and another node reaches both.
TEST(StatusTextTest, ANodeWithoutALeaderIsNotHealthy) {
  NodeView view = ViewOf(3, 2, Mode::kRaft);
  view.leadership = Leadership{NodeId(1), 4};
  EXPECT_THAT(StatusText(view),
              StartsWith("2 of 3 nodes up; 0 more may fail (f = 1)\n"
                         "healthy: yes\n"));
  view.leadership->leader.reset();
  EXPECT_THAT(StatusText(view),
              AllOf(StartsWith("2 of 3 nodes up; this node has no leader"),
                    HasSubstr("\nhealthy: no\n")));
}

TEST(StatusTextTest, KeysThatWereWrongAreTold) {
  NodeView view = ViewOf(4, 4);
  EXPECT_THAT(StatusText(view), HasSubstr("\nkeys_corrected: 0\n"));
  view.keys_corrected = 1;
  EXPECT_THAT(
      StatusText(view),
      StartsWith("4 of 4 nodes up; 1 more may fail (f = 1); 1 key differed "
                 "from the other replicas and was repaired\n"));
  view.keys_corrected = 2;
  EXPECT_THAT(StatusText(view), HasSubstr("\nkeys_corrected: 2\n"));
}

TEST(StatusTextTest, ItIsHealthyWhileWritesGoOnAndNothingIsWrong) {
  constexpr char kYes[] = "\nhealthy: yes\n";
  constexpr char kNo[] = "\nhealthy: no\n";
  EXPECT_THAT(StatusText(ViewOf(4, 4)), HasSubstr(kYes));
  EXPECT_THAT(StatusText(ViewOf(4, 3)), HasSubstr(kYes));
  EXPECT_THAT(StatusText(ViewOf(4, 2)), HasSubstr(kNo));
  NodeView view = ViewOf(4, 4);
  view.keys_corrected = 1;
  EXPECT_THAT(StatusText(view), HasSubstr(kNo));
  view = ViewOf(4, 4);
  view.log_damaged = 1;
  EXPECT_THAT(StatusText(view), HasSubstr(kNo));
  view = ViewOf(4, 4);
  view.faults = {{NodeId(1), FaultKind::kForgedSend, 1}};
  EXPECT_THAT(StatusText(view), HasSubstr(kNo));
}

TEST(StatusTextTest, BroadcastPromisesNothing) {
  EXPECT_THAT(StatusText(ViewOf(4, 4, Mode::kBroadcast)),
              HasSubstr("best effort"));
}

TEST(StatusTextTest, WhoLiesAndHowIsCounted) {
  NodeView view = ViewOf(4, 4);
  EXPECT_THAT(StatusText(view), HasSubstr("\nfaults_proven: 0\n"));
  view.faults = {{NodeId(1), FaultKind::kConflictingEcho, 2},
                 {NodeId(3), FaultKind::kForgedSend, 5}};
  EXPECT_THAT(StatusText(view), HasSubstr("\nfaults_proven: 7\n"
                                          "faults_node_2_conflicting_echo: 2\n"
                                          "faults_node_4_forged_send: 5\n"));
}

TEST(StatusTextTest, DamagedFilesOfTheLogAreCounted) {
  NodeView view = ViewOf(4, 4);
  EXPECT_THAT(StatusText(view), HasSubstr("\nlog_damaged: 0\n"));
  view.log_damaged = 2;
  EXPECT_THAT(
      StatusText(view),
      AllOf(HasSubstr("(f = 1); 2 corrupted write-ahead log files: do not stop "
                      "this node until it has replaced them\n"),
            HasSubstr("\nlog_damaged: 2\n")));
  EXPECT_THAT(InfoText(view, "persistence"), HasSubstr("\nlog_damaged:2\r\n"));
}

TEST(StatusTextTest, HowLongTheDiskTakesIsToldAsAMeanAndInAll) {
  NodeView view = ViewOf(4, 4);
  view.driver.syncs.Add(kMillisecond);
  view.driver.syncs.Add(3 * kMillisecond);
  EXPECT_THAT(StatusText(view),
              HasSubstr("\nlog_syncs: 2\nlog_sync_microseconds: 2000\n"
                        "log_sync_microseconds_total: 4000\n"));
}

TEST(StatusTextTest, NodesTellsWhoLeadsAndWhatEachRuns) {
  NodeView view = ViewOf(3, 3, Mode::kRaft);
  view.leadership = Leadership{.leader = NodeId(1)};
  view.members[0].release = "0 (built from source)";
  view.members[1].release = "0.20261222.213000";
  view.members[2].heard_of = false;
  const std::vector<std::string> lines = absl::StrSplit(NodesText(view), '\n');
  EXPECT_THAT(lines[0], EndsWith(" behind=0 (asked) release=0"));
  EXPECT_THAT(lines[1], EndsWith(" leads=yes release=0.20261222.213000"));
  EXPECT_THAT(lines[2], EndsWith(" behind=unknown"));
  EXPECT_THAT(StatusText(view),
              HasSubstr("\nrelease: 0 (built from source)\n"));
}

TEST(StatusTextTest, InfoHasSectionsLikeRedis) {
  const std::string all = InfoText(ViewOf(4, 4), ProcessUse{}, "");
  EXPECT_THAT(all, StartsWith("# Server\r\nnode:1\r\nmode:bracha\r\n"));
  EXPECT_THAT(all, HasSubstr("\r\n\r\n# Keyspace\r\ndb0:keys=3,"));
  EXPECT_EQ(InfoText(ViewOf(4, 4), ProcessUse{}, "default"), all);
  EXPECT_THAT(InfoText(ViewOf(4, 4), ProcessUse{}, "ALL"), StartsWith(all));
  const std::string two =
      InfoText(ViewOf(4, 4), ProcessUse{}, "clients cpu nonsense");
  EXPECT_THAT(two, StartsWith("# Clients\r\nconnected_clients:0\r\n"));
  EXPECT_THAT(two, HasSubstr("\r\n\r\n# CPU\r\nused_cpu_sys:0.000000\r\n"));
  EXPECT_THAT(two, Not(HasSubstr("# Server")));
  EXPECT_EQ(InfoText(ViewOf(4, 4), ProcessUse{}, "nonsense"), "");
}

TEST(StatusTextTest, InfoTellsOfCommandsToWhoAsks) {
  NodeView view = ViewOf(4, 4);
  view.clients.uses = {{.name = "get",
                        .calls = 4,
                        .failed = 1,
                        .rejected = 2,
                        .took = 10 * kMicrosecond}};
  const std::string line =
      "cmdstat_get:calls=4,usec=10,usec_per_call=2.50,rejected_calls=2,"
      "failed_calls=1\r\n";
  EXPECT_EQ(InfoText(view, ProcessUse{}, "commandstats"),
            "# Commandstats\r\n" + line);
  EXPECT_THAT(InfoText(view, ProcessUse{}, "everything"), HasSubstr(line));
  EXPECT_THAT(InfoText(view, ProcessUse{}, ""), Not(HasSubstr("cmdstat_")));
}

// redis-cli --stat ends when a line has no carriage return, and exporters when
// a name comes twice.
TEST(StatusTextTest, EveryLineOfInfoEndsAsRedisEndsItAndNoNameComesTwice) {
  std::set<std::string> names;
  std::vector<std::string> lines =
      absl::StrSplit(InfoText(ViewOf(4, 4), ProcessUse{}, ""), "\r\n");
  for (const std::string& line : lines) {
    EXPECT_THAT(line, Not(HasSubstr("\n")));
    if (line.empty() || line[0] == '#') continue;
    EXPECT_TRUE(names.insert(line.substr(0, line.find(':'))).second) << line;
  }
}

TEST(StatusTextTest, InfoTellsByWhatToolsKnowAServer) {
  NodeView view = ViewOf(4, 4);
  view.members[0].client_address = "127.0.0.1:7001";
  view.memory_used = 1536 * 1024;
  view.memory_max = 1024 * 1024;
  const std::string info = InfoText(view, "");
  for (const char* line : {"\nredis_version:",
                           "\nredis_mode:standalone\r\n",
                           "\nos:Linux",
                           "\narch_bits:64\r\n",
                           "\nprocess_id:",
                           "\ntcp_port:7001\r\n",
                           "\nblocked_clients:0\r\n",
                           "\nused_memory:",
                           "\nused_memory_human:",
                           "\nused_memory_rss:",
                           "\nmaxmemory:1048576\r\n",
                           "\nmaxmemory_policy:noeviction\r\n",
                           "\nrole:master\r\n",
                           "\nconnected_slaves:0\r\n",
                           "\nused_cpu_user:",
                           "\ncluster_enabled:0\r\n",
                           "\nkeyspace_hits:0\r\n",
                           "\nkeyspace_misses:0\r\n",
                           "\nmaxclients:",
                           "\nrun_id:",
                           "\nrelease:"}) {
    EXPECT_THAT(info, HasSubstr(line));
  }
  EXPECT_THAT(info, Not(HasSubstr("\nused_memory:0\r\n")));
  EXPECT_THAT(InfoText(view, "stats"),
              HasSubstr("\ntotal_commands_processed:0\r\n"));
  const ProcessUse use = {.cpu_user = 1'500'000'000};
  EXPECT_THAT(InfoText(view, use, "memory cpu"),
              AllOf(HasSubstr("\nused_memory_human:1.50M\r\n"),
                    HasSubstr("\nused_cpu_user:1.500000\r\n")));
}

TEST(StatusTextTest, TheFirstLineWarnsBeforeMemoryEnds) {
  NodeView view = ViewOf(3, 3, Mode::kRaft);
  view.memory_tightest = {.node = NodeId(1), .used = 89, .max = 100};
  EXPECT_THAT(StatusText(view), HasSubstr("(f = 1)\nhealthy: yes\n"));
  view.memory_tightest->used = 95;
  EXPECT_THAT(
      StatusText(view),
      HasSubstr("(f = 1); node 2 has 95% of its memory_max in use; at 100% all "
                "nodes refuse writes that add data\nhealthy: yes\n"));
  view.memory_tightest->used = 120;
  EXPECT_THAT(StatusText(view),
              HasSubstr("; node 2 has 120% of its memory_max in use: writes "
                        "that add data are refused until keys are deleted or "
                        "the limit is raised\nhealthy: no\n"));
}

TEST(StatusTextTest, TheRateOfCommandsIsOfTheTimeBetweenTwoLooks) {
  const Time start(5 * kSecond);
  CommandRate rate(start);
  EXPECT_EQ(rate.Look(start + kMillisecond, 100), 0u);
  EXPECT_EQ(rate.Look(start + 2 * kSecond, 100), 50u);
  EXPECT_EQ(rate.Look(start + 2 * kSecond + kMillisecond, 900), 50u);
  EXPECT_EQ(rate.Look(start + 3 * kSecond, 1100), 1000u);
  NodeView view = ViewOf(4, 4);
  EXPECT_THAT(InfoText(view, "stats"), Not(HasSubstr("ops_per_sec")));
  view.commands_per_second = 1000;
  EXPECT_THAT(InfoText(view, "stats"),
              HasSubstr("\ninstantaneous_ops_per_sec:1000\r\n"));
}

}  // namespace
}  // namespace distdb
