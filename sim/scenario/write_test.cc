// What WriteScenario writes is what ParseScenario reads: shown with all
// scenarios of testdata, and with one that says everything that can be said.

#include "sim/scenario/write.h"

#include <string>

#include "absl/strings/str_split.h"
#include "core/etcd/apply.h"
#include "core/store/batch.h"
#include "google/protobuf/descriptor.h"
#include "gtest/gtest.h"
#include "sim/plan/etcd_requests.h"
#include "sim/plan/settings.h"
#include "sim/scenario/files.h"
#include "sim/scenario/load.h"
#include "sim/scenario/parse.h"
#include "sim/scenario/run.h"
#include "sim/scenario/scenario.pb.h"
#include "sim/scenario/words.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

// Writes `scenario`, reads that and returns it.
Scenario Again(const Scenario& scenario) {
  const std::string text = WriteScenario(scenario);
  const absl::StatusOr<Scenario> again = ParseScenario("written", text);
  EXPECT_TRUE(again.ok()) << again.status() << "\n" << text;
  if (!again.ok()) return {};
  EXPECT_EQ(WriteScenario(*again), text);
  return *again;
}

TEST(WriteScenarioTest, AllScenariosRunAsTheyDidBeforeTheyWereWritten) {
  int scenarios = 0;
  for (const std::string& path : ScenarioFiles("testdata/scenarios")) {
    const absl::StatusOr<Scenario> scenario = LoadScenario(path);
    ASSERT_TRUE(scenario.ok()) << scenario.status();
    ++scenarios;
    // With its expectations, names and ids.
    EXPECT_EQ(TellScenario(Again(*scenario)), TellScenario(*scenario)) << path;
    EXPECT_EQ(RunScenario(Again(*scenario)).run.hash,
              RunScenario(*scenario).run.hash)
        << path;
  }
  EXPECT_GE(scenarios, 20);
}

// One of everything. The order of fields is that of WriteScenario, so that the
// text itself must come back.
constexpr char kEverything[] = R"(name: "everything"
intent: "to \"see\" n − 2f, in a sentence that is much too long to stand on a single line of a "
        "file"
nodes: 5
quorum_policy: N_MINUS_2F
mutant: "not_fifo"
window: 3
liars: "p0"
liars_improvise: true
improvise: "twins"
improvise: "scheduler"
network {
  delay: "2ms"
  link { from: "p0" to: "p4" delay: "5us" }
  link { from: "p1" to: "p0" slow_by: "3ms" byte_time: "7ns" }
  backlog_max: "1ms"
}
disk { fsync_time: "1ns" keeps_all: true }
limits {
  window_bytes: 100
  payload_bytes: 1200000
  waiting_bytes: 30000000
  retained_bytes: 1
  retained_memory_bytes: 0
  snapshot_log_bytes: 7
  snapshot_chunk_bytes: 1
  waiting_reads_bytes: 200000
  new_nodes_ask: true
  transfers: true
  decides_early: true
  resend_interval: "20ms"
  resend_interval_max: "500ms"
  watermark_interval: "5ms"
  request_timeout: "1s"
  election_timeout: "60ms"
  heartbeat_interval: "9ms"
  first_wait: "1ms"
  scrub_interval: "50ms"
  forget_interval: "30ms"
}
overload {
  value_bytes: 2000
  link_byte_time: "3us"
  disk_byte_time: "2us"
  loop_byte_time: "1us"
  shared_uplink: true
  one_origin: true
  retries: 2
  steady_percent: 20
  burst_percent: 500
  burst_time: "50ms"
  writer_interval: "1s"
  clump: 3
  slow_fsync_time: "80ms"
  slow_disks: 2
}
later {
  window: 2
  retained_memory_bytes: 3
  snapshot_log_bytes: 9
  snapshot_chunk_bytes: 2
  resend_interval: "10ms"
  watermark_interval: "1ms"
  election_timeout: "40ms"
  heartbeat_interval: "8ms"
}
false_clocks: "p3"
clock { node: "p1" ahead: "1s" drift_ppm: -50 }
loop { node: "p1" turn_time: "20us" }
clock { node: "p2" behind: "3ms" }
loop { node: "p2" step_time: "1us" }
heal_at: "80ms"
settle_time: "4s"
linger: "1s"
final_writes: true
final_writes_after: "2ms"
flips_memory: true
ask_again_after: "3ms"
events_max: 1000
left_out { node: "p4" how: DEAF }
transcript { from: "7ms" disks: true }

value { name: "a" put { key: "k" value: "v" } timestamp: 7 }
value {
  name: "b"
  put { key: "k" value: "a rather long value, so that it needs more lines" }
  delete { key: "l" }
}
value { name: "c" bytes: "\000\377x" }

action { when: "10ms" put { id: "w" node: "p1" key: "k" value: "\"1\"" } }
action {
  when: "10ms"
  write { node: "p1" put { key: "k" value: "1" } put { key: "l" value: "2" } delete { key: "m" } }
}
action { when: "11ms" delete { node: "p1" key: "k" } }
action { when: "11ms" get { node: "p2" key: "k" reads_write: "w" } }
action { when: "11ms" list { node: "p2" prefix: "k" start: "k1" limit: 3 } }
action { when: "12ms" say { by: "p0" to: ["p1", "p3"] kind: SEND instance: "0:1" value: "a" } }
action { when: "12ms" say { by: "p0" to: "p2" kind: ECHO instance: "1:1" value: "proposed" } }
action {
  when: "12ms"
  say { by: "p0" to: "p2" kind: WATERMARK instance: "64:0" epoch: 2 odd_instance: true }
}
action { when: "12ms" say { by: "p0" to: "p2" kind: HELLO } }
action { when: "12ms" say { by: "p0" to: "p2" kind: HELLO instance: "0:4611686018427387905" } }
action { when: "13ms" equivocate { by: "p0" } }
action { when: "2ms after p1 stored READY 0:1" crash { node: "p1" keeps: 2 kind: FAILED_FSYNC } }
action { when: "p2 received ECHO 0:1" crash { node: "p2" kind: PROCESS } }
action { when: "p2 sent PULL 0:1" restart { node: "p2" } }
action { when: "14ms" partition { side: ["p1", "p2"] one_way: true under_way: HELD } }
action { when: "15ms" mend { side: ["p1", "p2"] one_way: true } }
action { when: "15ms" partition { side: "p1" bridge: "p2" } }
action { when: "15ms" partition { side: "p1" under_way: PASSES } }
action { when: "16ms" pause { node: "p1" } }
action { when: "17ms" go_on { node: "p1" } }
action { when: "18ms" fill_disk { node: "p1" } }
action { when: "19ms" make_room { node: "p1" } }
action { when: "20ms" clock_jump { node: "p3" behind: "90000000s" } }
action { when: "20ms" clock_jump { node: "p1" ahead: "1s" } }
action { when: "21ms" lose_disk { node: "p2" keeps: 3 } }
action { when: "22ms" crash { node: "p3" for_good: true } }
action { when: "23ms" join { node: "p1" } }

rule { from: "p1" to: "p2" kind: ECHO instance: "0:1" lost: true }
rule { kind: WATERMARK instance: "3:0" digest_class: 1 arrives: "13ms" }
rule { begin: "5ms" end: "6ms" skip: 1 count: 2 delay: "3ms" again: "30ms" }
rule { end: "1s" duplicated: true }

slow_fsync { node: "p1" record: ECHO_RECORD instance: "0:1" until: "30ms" }
slow_fsync { record: SNAPSHOT_END skip: 1 count: 1 takes: "5ms" }

read_failure { node: "p2" record: DELIVERED_RECORD count: 1 }

channel { node: "p1" peer: "p2" nth: 2 opens_after: "3ms" }
channel { node: "p2" peer: "p1" closes_after: "4ms" }

rare_event { event: "withhold_echo" node: "p1" instance: "0:2" count: 1 }

expect { violated: "Totality" claim: "Convergence" }
)";

TEST(WriteScenarioTest, SaysEverythingThatCanBeSaid) {
  const absl::StatusOr<Scenario> scenario =
      ParseScenario("everything", kEverything);
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  EXPECT_EQ(WriteScenario(*scenario), kEverything);
  Again(*scenario);
}

// What its field in the schema says a file means that does not have it.
template <typename T>
void ExpectField(const google::protobuf::Descriptor* message,
                 const Setting<T>& setting, const T& empty) {
  const google::protobuf::FieldDescriptor* const field =
      message->FindFieldByName(setting.name);
  ASSERT_NE(field, nullptr) << setting.name;
  const bool is_time = setting.kind == Setting<T>::Kind::kTime;
  ASSERT_EQ(field->cpp_type() == field->CPPTYPE_STRING, is_time);
  if (!field->has_default_value()) return;
  int64_t meant = 0;
  if (is_time) {
    meant = *ReadDuration(field->default_value_string());
  } else if (field->cpp_type() == field->CPPTYPE_UINT32) {
    meant = field->default_value_uint32();
  } else if (field->cpp_type() == field->CPPTYPE_UINT64) {
    meant = static_cast<int64_t>(field->default_value_uint64());
  }
  EXPECT_EQ(meant, setting.get(empty)) << setting.name;
}

TEST(WriteScenarioTest, LeavesOutTheClockAndTheLoopOfAByzantineNode) {
  Scenario scenario =
      ParseScenario("file", "name: 'a' nodes: 4 liars: 'p3' expect {}").value();
  scenario.plan.wall_offset[3] = kSecond;
  scenario.plan.step_time[3] = kMillisecond;
  EXPECT_EQ(Again(scenario).plan.nodes(), 4);
}

TEST(WriteScenarioTest, LongValuesAreWrittenOnShortLines) {
  std::string value;
  for (int i = 0; i < 200; ++i) value += "\\377";
  const absl::StatusOr<Scenario> scenario = ParseScenario(
      "long",
      "name: \"long\" nodes: 4 action { when: \"1ms\" put { node: \"p0\" "
      "key: \"k\" value: \"" +
          value + "\" } } expect {}");
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  const std::string text = WriteScenario(Again(*scenario));
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    EXPECT_LE(line.size(), 100u) << line;
  }
}

TEST(WriteScenarioTest, EverySettingHasAFieldWithTheSameDefault) {
  const google::protobuf::Descriptor* const file =
      scenario::Scenario::descriptor();
  const Plan empty = PlanOfEmptyFile();
  for (const Setting<Plan>& setting : EndingSettings()) {
    ExpectField(file, setting, empty);
  }
  for (const Setting<Config>& setting : ConfigSettings()) {
    const bool is_in_file = file->FindFieldByName(setting.name) != nullptr;
    ExpectField(is_in_file ? file : scenario::Limits::descriptor(), setting,
                empty.config);
    const bool is_later =
        scenario::Later::descriptor()->FindFieldByName(setting.name) != nullptr;
    EXPECT_EQ(is_later, setting.may_change) << setting.name;
  }
}

TEST(WriteScenarioTest, CommentsDecodeEtcdRequests) {
  Scenario scenario =
      *ParseScenario("etcd", "name: 'e' nodes: 3 mode: RAFT expect {}");
  const Transaction compact{
      {}, {etcd::AsOperation(etcd::Compact{EtcdRequests::kNow - 2})}};
  scenario.plan.actions.push_back(
      {{Time(kSecond)}, Ask{NodeId(0), RequestId(1), compact}});
  BatchBuilder batch;
  batch.Add(Transaction{{}, {etcd::AsOperation(etcd::Put{"k", "v"})}});
  scenario.values["a"] = Payload(batch.Build(Timestamp(1)));
  const std::string text = WriteScenario(Again(scenario));
  for (const char* comment : {"# etcd Compact(revision=latest-2)\naction {",
                              "# etcd Put(k = v)\nvalue {"}) {
    EXPECT_NE(text.find(comment), std::string::npos) << text;
  }
}

}  // namespace
}  // namespace distdb::sim

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  distdb::sim::InstallThrowingCheckHandler();
  return RUN_ALL_TESTS();
}
