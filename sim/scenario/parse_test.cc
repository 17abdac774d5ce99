#include "sim/scenario/parse.h"

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/store/batch.h"
#include "gtest/gtest.h"
#include "sim/world/stand_in_digester.h"

namespace distdb::sim {
namespace {

// Lines 1 to 4 of what follows.
constexpr char kHead[] =
    "name: \"x\"\nnodes: 4\nliars: \"p0\"\n"
    "value { name: \"abc\" put { key: \"k\" value: \"v\" } }\n";

Scenario Parse(const std::string& text) {
  absl::StatusOr<Scenario> scenario = ParseScenario("file", text);
  EXPECT_TRUE(scenario.ok()) << scenario.status();
  return scenario.ok() ? *scenario : Scenario();
}

TEST(ParseScenarioTest, ReadsAClusterAndKeepsCalm) {
  const Scenario scenario = Parse(
      "name: \"x\" intent: \"to see\" nodes: 7 mode: BROADCAST\n"
      "quorum_policy: N_MINUS_2F window: 3 liars: [\"p1\", \"p5\"]\n"
      "network { delay: \"2ms\" link { from: \"p0\" to: \"p6\" delay: \"5us\" "
      "} }\n"
      "disk { fsync_time: \"1ns\" } clock { node: \"p2\" behind: \"1s\" }\n"
      "heal_at: \"3s\" settle_time: \"4s\"\n"
      "expect {}");
  const Plan& plan = scenario.plan;
  EXPECT_EQ(scenario.name, "x");
  EXPECT_EQ(scenario.intent, "to see");
  EXPECT_EQ(plan.nodes(), 7);
  EXPECT_EQ(plan.config.mode, Mode::kBroadcast);
  EXPECT_EQ(plan.config.bracha.quorum_policy, bracha::QuorumPolicy::kNMinus2F);
  EXPECT_EQ(plan.config.window, 3u);
  EXPECT_EQ(plan.liars, NodeSet::Of(NodeId(1)).With(NodeId(5)));
  EXPECT_EQ(plan.network.link_delay[6], 5 * kMicrosecond);
  EXPECT_EQ(plan.network.link_delay[6 * 7], 2 * kMillisecond);
  EXPECT_EQ(plan.disk.fsync_time, 1);
  EXPECT_EQ(plan.wall_offset[2], -kSecond);
  EXPECT_EQ(plan.heal_at, Time(3 * kSecond));
  EXPECT_EQ(plan.settle_time, 4 * kSecond);
  EXPECT_EQ(plan.network.loss_per_mille, 0u);
  EXPECT_FALSE(plan.final_writes);
  EXPECT_FALSE(scenario.expect.violated.has_value());
}

TEST(ParseScenarioTest, RefusesWrongKnobsAndRates) {
  const std::pair<std::string, std::string> cases[] = {
      {R"(knob { name: "list_byte" value: 8 })", "list_bytes"},
      {R"(knob { name: "list_bytes" value: 1 })", "from 8 to"},
      {R"(chance { losses: 5 })", "set a `seed`"},
      {R"(chance { seed: 1 losses: 1001 })", "at most 1000"},
      {R"(chance { seed: 1 adversary { name: "flood" value: 4 } })",
       "from 0 to 3"},
      {R"(chance { seed: 1 rare_event { name: "x" } })", "unknown rare_event"},
      {R"(action { when: "1ms" lose_disk { node: "p1" keeps: 1 damage: BIT_FLIP } })",
       "without `keeps`"}};
  for (const auto& [text, words] : cases) {
    const std::string error(
        ParseScenario("file", kHead + text + " expect {}").status().message());
    EXPECT_NE(error.find(words), std::string::npos) << text << ": " << error;
  }
}

TEST(ParseScenarioTest, TakesAFileAsPeopleSaveAndTypeIt) {
  const std::string typed =
      "\xef\xbb\xbfname: \"x\" nodes: 4 mode: bracha\r\n"
      "quorum_policy: n_minus_2f\r\n"
      "rule { kind: echo lost: true }\r\n"
      "action { when: \"p1 sent echo 0:1\" restart { node: \"p1\" } }\r\n"
      "expect {}\r\n";
  const Scenario scenario = Parse(typed);
  EXPECT_EQ(scenario.plan.config.bracha.quorum_policy,
            bracha::QuorumPolicy::kNMinus2F);
}

TEST(ParseScenarioTest, ALiarSaysAPayloadOrItsDigestByTheKindOfTheMessage) {
  const Scenario scenario = Parse(absl::StrCat(
      kHead,
      "action { when: \"1ms\" say { by: \"p0\" to: \"others\" kind: SEND "
      "instance: \"0:1\" value: \"abc\" } }\n"
      "action { when: \"1ms\" say { by: \"p0\" to: \"p2\" kind: READY "
      "instance: \"2:7\" value: \"abc\" } }\n"
      "expect {}"));
  ASSERT_EQ(scenario.plan.actions.size(), 4u);
  const Say& send = std::get<Say>(scenario.plan.actions[0].body);
  EXPECT_EQ(send.to, NodeId(1));
  EXPECT_EQ(send.message.payload, scenario.values.at("abc"));
  const absl::StatusOr<BatchView> batch =
      DecodeBatch(send.message.payload.bytes());
  ASSERT_TRUE(batch.ok()) << batch.status();
  EXPECT_EQ(batch->mutations.at(0).value, "v");
  const Say& ready = std::get<Say>(scenario.plan.actions[3].body);
  EXPECT_EQ(ready.message.instance, (InstanceId{Epoch(1), NodeId(2), Seq(7)}));
  EXPECT_EQ(ready.message.digest,
            StandInDigester().Compute(ready.message.instance,
                                      send.message.payload.bytes()));
}

TEST(ParseScenarioTest, ActionsWaitForTimesAndConditions) {
  const Scenario scenario = Parse(
      "name: \"x\" nodes: 4\n"
      "action { when: \"7ms\" crash { node: \"p1\" keeps: 2 } }\n"
      "action { when: \"2us after p3 stored READY 1:2\" restart { node: \"p1\" "
      "} }\n"
      "action { when: \"p2 received PULL 1:2\" partition { side: \"p3\" } }\n"
      "expect {}");
  ASSERT_EQ(scenario.plan.actions.size(), 3u);
  EXPECT_EQ(scenario.plan.actions[0].when.at, Time(7 * kMillisecond));
  EXPECT_EQ(std::get<Crash>(scenario.plan.actions[0].body).keeps, 2u);
  const When& stored = scenario.plan.actions[1].when;
  EXPECT_EQ(stored.at, Time(2 * kMicrosecond));
  ASSERT_TRUE(stored.after.has_value());
  EXPECT_EQ(stored.after->node, NodeId(3));
  EXPECT_EQ(stored.after->what, Condition::What::kDurable);
  EXPECT_EQ(stored.after->record, RecordKind::kReady);
  const When& received = scenario.plan.actions[2].when;
  EXPECT_EQ(received.at, Time(0));
  EXPECT_EQ(received.after->what, Condition::What::kReceived);
  EXPECT_EQ(received.after->message, MessageKind::kPull);
}

TEST(ParseScenarioTest, RulesEndWithTheFaults) {
  const Scenario scenario = Parse(
      "name: \"x\" nodes: 4\n"
      "rule { to: \"p3\" kind: ECHO instance: \"0:1\" digest_class: 1 lost: "
      "true }\n"
      "rule { begin: \"1ms\" end: \"2ms\" skip: 1 count: 2 duplicated: true }\n"
      "expect {}");
  ASSERT_EQ(scenario.plan.rules.size(), 2u);
  const Rule& lost = scenario.plan.rules[0];
  EXPECT_TRUE(lost.lost);
  EXPECT_EQ(lost.to, NodeId(3));
  EXPECT_EQ(lost.from, std::nullopt);
  EXPECT_EQ(lost.message, MessageKind::kEcho);
  EXPECT_EQ(lost.digest_class, 1u);
  EXPECT_EQ(lost.to_time, Time(kSecond));
  const Rule& twice = scenario.plan.rules[1];
  EXPECT_EQ(twice.copies, 2u);
  EXPECT_EQ(twice.skip, 1u);
  EXPECT_EQ(twice.count, 2u);
  EXPECT_EQ(twice.to_time, Time(2 * kMillisecond));
}

TEST(ParseScenarioTest, MoreLiarsThanAClusterSurvivesMayBreakThings) {
  const Scenario scenario = Parse(
      "name: \"x\" nodes: 4 liars: [\"p0\", \"p1\"]\n"
      "expect { violated: \"Agreement\" }");
  EXPECT_EQ(scenario.expect.violated, Property::kAgreement);
}

TEST(ParseScenarioTest, ARunIsHeldToWhatItIsExpectedToBreak) {
  const auto also_claimed = [](const std::string& rest) {
    return Parse(absl::StrCat("name: \"x\" nodes: 4 ", rest)).plan.also_claimed;
  };
  using Properties = std::vector<Property>;
  EXPECT_EQ(also_claimed("expect { violated: \"Linearizability\" }"),
            Properties{Property::kLinearizability});
  EXPECT_EQ(also_claimed("mode: BROADCAST expect { violated: \"Totality\" }"),
            Properties{Property::kTotality});
  EXPECT_EQ(also_claimed("expect { violated: \"Linearizability\" "
                         "claim: \"Linearizability\" }"),
            Properties{Property::kLinearizability});
  // It is anyway.
  EXPECT_EQ(also_claimed("expect { violated: \"Totality\" }"), Properties{});
}

struct Bad {
  std::string name;
  std::string text;
  std::string message;
};

void PrintTo(const Bad& bad, std::ostream* out) { *out << bad.name; }

// After the head (lines 1 to 4), at line 5, and with an expectation at the end.
Bad After(const std::string& name, const std::string& text,
          const std::string& message) {
  return {name, absl::StrCat(kHead, text, "\nexpect {}"), message};
}

// Of three members in mode raft, from line 2 on.
Bad Changes(const std::string& name, const std::vector<std::string>& changes,
            const std::string& message) {
  std::string text =
      "name: \"x\" nodes: 4 members: [\"p0\", \"p1\", \"p2\"] mode: RAFT\n";
  for (const std::string& change : changes) {
    absl::StrAppend(&text, "action { when: \"1ms\" change { ", change,
                    " } }\n");
  }
  return {name, text + "expect {}", message};
}

std::vector<Bad> BadClustersAndExpectations() {
  return {
      After("ChangeInModeBracha",
            "action { when: \"1ms\" change { what: REMOVE node: \"p1\" } }",
            "file:5:1: scenarios cannot express epoch changes; use RAFT or "
            "ORDERED, or `sim fuzz --changes`"),
      After("LeadInModeBracha",
            "action { when: \"1ms\" lead { node: \"p1\" } }",
            "file:5:1: this mode has no leader; use RAFT or ORDERED"),
      After(
          "NewMachineWithoutChange",
          "action { when: \"1ms\" lose_disk { node: \"p1\" new_machine: true } "
          "}",
          "file:5:1: no `change` introduces the new machine of p1; add a "
          "change with `what: REPLACE`"),
      After("ChangeThatMayNeverBegin",
            "action { when: \"p1 leads\" change { node: \"p1\" } }",
            "file:5:1: a change cannot wait for a condition, because it must "
            "eventually complete; set `when` to a time, such as \"10ms\""),
      Changes("AddsAMember", {"node: \"p1\""},
              "file:2:1: p1 is already a member; remove it from `members`"),
      Changes("RemovesNoMember", {"what: REMOVE node: \"p3\""},
              "file:2:1: p3 is not a member at that point; changes are applied "
              "in file order"),
      Changes("TwoChangesOfANode",
              {"node: \"p3\"", "what: REMOVE node: \"p3\" at_once: true"},
              "file:3:1: p3 has another change in progress; remove `at_once`"),
      Changes("RemovesAll",
              {"what: REMOVE node: \"p0\"", "what: REMOVE node: \"p1\"",
               "what: REMOVE node: \"p2\""},
              "file:4:1: p2 is the last voter; add another voter first"),
      Changes("TooFewForAReplacement",
              {"what: REMOVE node: \"p0\"", "what: REPLACE node: \"p1\""},
              "file:2:1: too many faulty nodes: {p1} (Byzantine, permanently "
              "down, left out, with a lost disk or a faulty clock), but n = 2 "
              "tolerates f = 0; set `violated` in `expect`, or add nodes"),
      {"UnknownField", "name: \"x\"\nnodez: 4",
       "file:2:1: there is no field \"nodez\" here; did you mean \"nodes\"?"},
      {"NotANumber", "name: \"x\"\nnodes: four",
       "file:2:8: nodes is four; expected a whole number"},
      {"OpenString", "name: \"x\nnodes: 4",
       "file:1:9: String literals cannot cross line boundaries"},
      {"OpenMessage", "name: \"x\" nodes: 4 expect {",
       "file:1:28: unexpected end of file"},
      {"Empty", "", "file:1:1: `name` is missing: every scenario needs a name"},
      {"NoNodes", "name: \"x\"",
       "file:1:1: `nodes` is missing: set the number of nodes, from 1 to 64"},
      {"ZeroNodes", "name: \"x\"\nnodes: 0",
       "file:2:1: 0 nodes: expected 1 to 64"},
      {"TooManyNodes", "name: \"x\"\nnodes: 65",
       "file:2:1: 65 nodes: expected 1 to 64"},
      {"NoName", "nodes: 4 name: \"a b\"",
       "file:1:10: \"a b\" is not a valid name; use only letters, digits, _ "
       "and -"},
      {"UnknownMode", "name: \"x\" nodes: 4\nmode: BRACHO",
       "file:2:7: \"BRACHO\" is not a valid mode; did you mean \"BRACHA\"?"},
      {"ZeroWindow", "name: \"x\" nodes: 4\nwindow: 0",
       "file:2:1: window is 0: must be between 1 and 65536"},
      {"UnknownLiar", "name: \"x\" nodes: 4\nliars: \"p4\"",
       "file:2:1: there is no p4: nodes are \"p0\" to \"p3\""},
      {"AllLie", "name: \"x\" nodes: 1\nliars: \"p0\"",
       "file:2:1: all nodes are Byzantine; at least one must be honest"},
      {"ClockWithoutError", "name: \"x\" nodes: 4\nclock { node: \"p1\" }",
       "file:2:9: set the clock's offset (either `ahead` or `behind`) or its "
       "`drift_ppm`"},
      {"DelayWithoutUnit", "name: \"x\" nodes: 4\nnetwork {\n  delay: \"1\" }",
       "file:3:3: \"1\" is not a valid duration; expected an integer and ns, "
       "us, ms or s, like \"5ms\""},
      {"NoExpectation", kHead,
       "file:1:1: `expect` is missing: state the expected outcome; `expect {}` "
       "means that all properties hold"},
      {"UnknownProperty",
       absl::StrCat(kHead, "expect { violated: \"Totalty\" }"),
       "file:5:10: unknown property \"Totalty\"; did you mean \"Totality\"?"},
      {"AClaimThatCannotBeSeen",
       "name: \"x\" nodes: 4 mode: BROADCAST\nexpect { claim: \"FetchBound\" "
       "}",
       "file:2:10: mode broadcast has no views, so it cannot be checked for "
       "FetchBound"},
      {"ALimitOfAnotherMode",
       "name: \"x\" nodes: 3 mode: RAFT\nlimits { fetch_bytes: 9 } expect {}",
       "file:2:10: `fetch_bytes` has no effect in mode raft: delete it, or set "
       "`mode: ORDERED`"},
      {"AViolationThatCannotBeSeen",
       absl::StrCat(kHead, "expect { violated: \"LogMatching\" }"),
       "file:5:10: mode bracha has no leader, so it cannot be checked for "
       "LogMatching"},
      {"ALiarDelivers",
       absl::StrCat(kHead,
                    "expect { delivered { instance: \"0:1\" by: \"p0\" } }"),
       "file:5:38: a Byzantine node cannot be expected to deliver"},
      {"NobodyDeliversAtAMoment",
       absl::StrCat(kHead,
                    "expect { delivered { instance: \"0:1\" at: \"5ms\" } }"),
       "file:5:38: `at` requires at least one node in `by`"},
      {"UnknownOperation",
       absl::StrCat(kHead, "expect { answer { to: \"w\" } }"),
       "file:5:19: unknown operation id \"w\""},
      {"UnknownFault",
       absl::StrCat(kHead,
                    "expect { convicted { node: \"p0\" fault: FORGED } }"),
       "file:5:40: \"FORGED\" is not a valid fault; did you mean "
       "\"FORGED_SEND\"?"},
  };
}

std::vector<Bad> BadLies() {
  const std::string say =
      "action { when: \"1ms\"\nsay { by: \"p0\" to: \"p1\" ";
  return {
      After("AnHonestNodeLies", "action { when: \"1ms\" say { by: \"p1\" } }",
            "file:5:28: p1 is not Byzantine; add it to the scenario's `liars`"),
      After("ALieToNoCommand",
            "action { when: \"1ms\"\nchange { node: \"p1\" lie: RANDOM } }",
            "file:6:1: `lie` needs `mode: ORDERED`, and `how: COMMAND` or "
            "`INTERRUPTED`"),
      After(
          "TamperingWithoutAnOldMachine",
          "action { when: \"1ms\"\nlose_disk { node: \"p1\" tamper_seed: 1 } }",
          "file:6:1: `tamper_seed` needs `mode: ORDERED`, `new_machine: true` "
          "and `old_machine_returns: true`"),
      After("NumberThatNoInstanceHas",
            say + "kind: WATERMARK instance: \"0:1000001\" } }",
            "file:6:41: \"0:1000001\": the sequence number must be from 1 to "
            "1000000"),
      After("UnknownValue",
            say + "kind: SEND instance: \"0:1\" value: \"abd\" } }",
            "file:6:52: unknown value \"abd\"; did you mean \"abc\"?"),

      After("UnknownKind", say + "kind: SENT } }",
            "file:6:31: \"SENT\" is not a valid kind; did you mean \"SEND\"?"),
      After("NoInstance", say + "kind: SEND instance: \"0-1\" } }",
            "file:6:36: \"0-1\" is not a valid instance; expected ORIGIN:SEQ, "
            "like \"0:1\""),
      After(
          "InstanceZero", say + "kind: SEND instance: \"0:0\" } }",
          "file:6:36: \"0:0\": the sequence number must be from 1 to 1000000"),

      After("ValueForAWatermark",
            say + "kind: WATERMARK instance: \"0:1\" value: \"abc\" } }",
            "file:6:57: WATERMARK carries no value; remove `value`"),
  };
}

std::vector<Bad> BadMoments() {
  return {
      After(
          "UnknownVerb",
          "action { when: \"p1 delivred 0:1\" restart { node: "
          "\"p1\" } }",
          "file:5:10: unknown verb \"delivred\"; did you mean \"delivered\"?"),

      After("UnknownRecord",
            "action { when: \"p1 stored PROMISE 0:1\" restart { node: "
            "\"p1\" } }",
            "file:5:10: unknown record kind \"PROMISE\"; expected one of ECHO, "
            "READY, DELIVERED, APPLIED, BALLOT, ENTRY, HELD, SEALED, VIEW, "
            "BEGIN"),
      After("WaitsForALiar",
            "action { when: \"p0 sent ECHO 0:1\" restart { node: "
            "\"p1\" } }",
            "file:5:10: p0 is Byzantine; a condition must refer to an honest "
            "node"),

      After(
          "NoMoment", "action { when: \"soon\" restart { node: \"p1\" } }",
          "file:5:10: \"soon\" is not a valid time or condition; write it like "
          "\"5ms\", \"p2 delivered 0:1\" or \"5ms after p2 stored ECHO 0:1\""),
      After("CrashAfterTheFaults",
            "action { when: \"2s\" crash { node: \"p1\" } }",
            "file:5:10: faults end at `heal_at`; set `heal_at` later than this "
            "fault"),
      After("NothingHappens", "action { when: \"1ms\" }",
            "file:5:10: the action is empty; add a `put`, `crash`, `say`, …"),
  };
}

std::vector<Bad> BadDeedsAndRules() {
  return {
      After("ALiarCrashes", "action { when: \"1ms\" crash { node: \"p0\" } }",
            "file:5:30: p0 is Byzantine, and has no replica that could do "
            "this; choose an honest node"),

      After("BeyondTheBudget",
            "action { when: \"1ms\" crash { node: \"p1\" for_good: "
            "true } }",
            "file:3:1: too many faulty nodes: {p0, p1} (Byzantine, permanently "
            "down, left out, with a lost disk or a faulty clock), but n = 4 "
            "tolerates f = 1; set `violated` in `expect`, or add nodes"),
      After("NoSides",
            "action { when: \"1ms\" partition { side: [\"p0\", "
            "\"p1\", \"p2\", \"p3\"] } }",
            "file:5:34: a partition must have at least one node on each side"),

      After("RuleWithoutFate", "rule { from: \"p1\" }",
            "file:5:1: the rule has no effect; set `lost: true`, `delay`, "
            "`arrives` or `duplicated: true`"),

      After("RuleWithTwoFates", "rule { lost: true delay: \"1ms\" }",
            "file:5:24: Field \"delay\" is specified along with field "
            "\"lost\", another member of oneof \"fate\""),
      After("TwoValuesOfOneName", "value { name: \"abc\" put { key: \"k\" } }",
            "file:5:9: duplicate value name \"abc\""),
      After(
          "EmptyValue", "value { name: \"b\" }",
          "file:5:9: value \"b\" is empty; add a `put`, a `delete` or `bytes`"),
  };
}

std::vector<Bad> BadFiles() {
  std::vector<Bad> all;
  for (const auto part : {&BadClustersAndExpectations, &BadLies, &BadMoments,
                          &BadDeedsAndRules}) {
    const std::vector<Bad> bad = part();
    all.insert(all.end(), bad.begin(), bad.end());
  }
  return all;
}

class BadFileTest : public testing::TestWithParam<Bad> {};

TEST_P(BadFileTest, IsRefusedInOneLineThatNamesThePlaceAndTheMend) {
  const absl::StatusOr<Scenario> scenario =
      ParseScenario("file", GetParam().text);
  ASSERT_FALSE(scenario.ok());
  EXPECT_EQ(scenario.status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(std::string(scenario.status().message()), GetParam().message);
}

INSTANTIATE_TEST_SUITE_P(All, BadFileTest, testing::ValuesIn(BadFiles()),
                         [](const auto& bad) { return bad.param.name; });

TEST(ParseScenarioTest, RefusesAFileThatIsTooLong) {
  const std::string text(2 * 1024 * 1024, ' ');
  EXPECT_EQ(ParseScenario("file", text).status().message(),
            "file: 2097152 bytes: a scenario file is limited to 1048576");
}

// A parser meets files that are cut short.
TEST(ParseScenarioTest, SurvivesEveryPrefixOfAFile) {
  const std::string whole = absl::StrCat(
      kHead,
      "rule { from: \"p1\" lost: true }\n"
      "action { when: \"p1 sent ECHO 0:1\" say { by: \"p0\" to: \"p1\" kind: "
      "SEND instance: \"0:1\" value: \"abc\" } }\n"
      "expect { delivered { instance: \"0:1\" value: \"abc\" by: \"all\" } }");
  ASSERT_TRUE(ParseScenario("file", whole).ok());
  for (size_t length = 0; length < whole.size(); ++length) {
    const absl::StatusOr<Scenario> scenario =
        ParseScenario("file", whole.substr(0, length));
    ASSERT_FALSE(scenario.ok()) << length;
    EXPECT_EQ(scenario.status().message().find('\n'), std::string::npos);
  }
}

}  // namespace
}  // namespace distdb::sim
