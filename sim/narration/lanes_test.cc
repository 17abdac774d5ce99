#include "sim/narration/lanes.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"

namespace distdb::sim {
namespace {

constexpr NodeId kP0{0};
constexpr NodeId kP1{1};
constexpr NodeId kP2{2};
const InstanceId kInstance{Epoch(1), kP0, Seq(1)};

Message Echo() {
  return {
      .kind = MessageKind::kEcho, .instance = kInstance, .digest = Digest{{1}}};
}

Time Ms(int64_t ms) { return Time(ms * kMillisecond); }

void Start(Lanes& lanes, int nodes) {
  for (const NodeId node : NodeSet::FirstN(nodes)) {
    lanes.OnStart(Time(0), node, {});
  }
}

// Without the legend.
std::string Drawing(Lanes& lanes) {
  const std::string text = lanes.Text();
  return "\n" + text.substr(text.find("        ms"));
}

TEST(LanesTest, JoinsWhoSaysWithWhoHears) {
  Lanes lanes({.nodes = 3, .width = 60}, ValueNames());
  Start(lanes, 3);
  Transmission transmission{.fate = Fate::kSent, .from = kP1, .to = kP0};
  lanes.OnTransmission(Ms(1), transmission, Echo());
  transmission.to = kP2;
  lanes.OnTransmission(Ms(1), transmission, Echo());
  transmission.fate = Fate::kReceived;
  lanes.OnTransmission(Ms(2), transmission, Echo());
  transmission.to = kP0;
  lanes.OnTransmission(Ms(2), transmission, Echo());
  EXPECT_EQ(Drawing(lanes), R"(
        ms  p0         p1         p2
     1.000  │          ●E p0:1 a  │
     2.000  ◄──────────●E p0:1 a──►
)");
}

TEST(LanesTest, AMessageIsNotFoldedAcrossARestartOfEitherEnd) {
  const Declaration declared{.timeout = kSecond};
  for (const NodeId restarted : {kP0, kP1, kP2}) {
    Lanes lanes({.nodes = 3, .declared = &declared}, ValueNames());
    Start(lanes, 3);
    const Transmission arrival{.fate = Fate::kReceived, .from = kP1, .to = kP0};
    lanes.OnTransmission(Ms(1), arrival, Echo());
    lanes.OnCrash(Ms(2), restarted, Token(0));
    lanes.OnStart(Ms(3), restarted, {});
    lanes.OnTransmission(Ms(4), arrival, Echo());
    EXPECT_EQ(lanes.Text().find("folded repetitions") != std::string::npos,
              restarted == kP2);
  }
}

TEST(LanesTest, ReceiversThatDecideTheSameShareAPhrase) {
  const Declaration declared{.timeout = kSecond};
  Lanes lanes({.nodes = 3, .declared = &declared}, ValueNames());
  Start(lanes, 3);
  for (const NodeId to : {kP0, kP2}) {
    lanes.OnTransmission(
        Ms(1), {.fate = Fate::kReceived, .from = kP1, .to = to}, Echo());
  }
  for (const NodeId node : {kP0, kP2}) {
    lanes.OnDecision(Ms(1), node, "1", "5");
    lanes.OnDecision(Ms(1), node, "2", node == kP0 ? "6" : "7");
  }
  const std::string text = lanes.Text();
  EXPECT_TRUE(absl::StrContains(
      text, "; p0 p2 decide 1 = 5; p0 decides 2 = 6; p2 decides 2 = 7\n"))
      << text;
}

TEST(LanesTest, TheLegendNamesTheKindsThatOccur) {
  Lanes lanes({.nodes = 3, .width = 80}, ValueNames());
  Start(lanes, 3);
  lanes.OnTransmission(Ms(1), {.fate = Fate::kSent, .from = kP1, .to = kP0},
                       Echo());
  Message vote = Echo();
  vote.kind = MessageKind::kVoted;
  lanes.OnTransmission(Ms(1), {.fate = Fate::kSent, .from = kP1, .to = kP0},
                       vote);
  const std::string text = lanes.Text();
  EXPECT_TRUE(absl::StrContains(text, "E ECHO  v VOTED\n")) << text;
  EXPECT_FALSE(absl::StrContains(text, "READY")) << text;
}

TEST(LanesTest, MarksLossLiesDeliveriesAndCrashes) {
  Lanes lanes({.nodes = 3, .liars = NodeSet::Of(kP0), .width = 80},
              ValueNames());
  lanes.OnStart(Time(0), kP1, {});
  lanes.OnStart(Time(0), kP2, {});
  lanes.OnTransmission(
      Ms(1), {.fate = Fate::kSent, .from = kP0, .to = kP2, .lie = true},
      Echo());
  lanes.OnTransmission(
      Ms(2), {.fate = Fate::kReceived, .from = kP0, .to = kP2, .lie = true},
      Echo());
  lanes.OnTransmission(Ms(3), {.fate = Fate::kLost, .from = kP2, .to = kP1},
                       Echo());
  Effects effects;
  effects.delivered.push_back({kInstance, Echo().digest, Payload("x")});
  lanes.OnStep(Ms(4), kP1, Persisted{Token(1)}, effects);
  lanes.OnStep(Ms(4), kP2, Persisted{Token(1)}, effects);
  lanes.OnCrash(Ms(5), kP1, Token(3));
  lanes.OnStep(Ms(6), kP2, Persisted{Token(2)}, effects);
  EXPECT_EQ(Drawing(lanes), R"(
        ms  p0 (Byz)       p1             p2
     1.000  ●!E p0:1 a     │              │
     2.000  ●!E p0:1 a─────┼──────────────►
     3.000  ┆              x╌╌╌╌╌╌E p0:1 a●               lost
     4.000  ┆              ■ p0:1=a       ■ p0:1=a
     5.000  ┆              X crash        │               loses records
     6.000  ┆                             ■ p0:1=a
)");
}

TEST(LanesTest, MarksWhatBefallsANode) {
  Lanes lanes({.nodes = 2, .width = 80}, ValueNames());
  Start(lanes, 2);
  lanes.OnIncident(Ms(1), kP0, Incident::kPause, 0);
  lanes.OnIncident(Ms(2), kP0, Incident::kGoesOn, 0);
  lanes.OnIncident(Ms(3), kP1, Incident::kClockJump, -5 * kMillisecond);
  lanes.OnIncident(Ms(4), kP1, Incident::kDiskFull, 0);
  EXPECT_EQ(Drawing(lanes), R"(
        ms  p0              p1
     1.000  ‖ pause         │                p0 pauses
     2.000  resume          │                p0 resumes
     3.000  │               clock            p1 has its clock jump back by 5.000
            │               │                  ms
     4.000  │               disk full        p1 runs out of disk space
)");
}

TEST(LanesTest, SaysHowMuchFollowsWhatItKeeps) {
  Lanes lanes({.nodes = 2, .width = 80, .lines_max = 2}, ValueNames());
  Start(lanes, 2);
  for (int i = 1; i <= 5; ++i) {
    lanes.OnTransmission(Ms(i), {.fate = Fate::kSent, .from = kP0, .to = kP1},
                         Echo());
  }
  EXPECT_EQ(Drawing(lanes), R"(
        ms  p0              p1
     1.000  ●E p0:1 a       │
     2.000  ●E p0:1 a       │
… and 3 more lines
)");
}

TEST(LanesTest, ColorsOnlyWhenAsked) {
  for (const bool color : {false, true}) {
    Lanes lanes({.nodes = 2, .color = color}, ValueNames());
    Start(lanes, 2);
    lanes.OnCrash(Ms(1), kP1, Token(0));
    EXPECT_EQ(lanes.Text().find('\x1b') != std::string::npos, color);
  }
}

// The seven nodes of f = 2 fit a terminal of 100 columns.
TEST(LanesTest, SevenNodesFit) {
  Lanes lanes({.nodes = 7, .width = 100}, ValueNames());
  Start(lanes, 7);
  Transmission transmission{.fate = Fate::kReceived, .from = kP0};
  for (const NodeId node : NodeSet::FirstN(7).Without(kP0)) {
    transmission.to = node;
    lanes.OnTransmission(Ms(1), transmission, Echo());
  }
  EXPECT_EQ(Drawing(lanes), R"(
        ms  p0         p1         p2         p3         p4         p5         p6
     1.000  ●E p0:1 a──►──────────►──────────►──────────►──────────►──────────►
)");
}

// Four nodes in sixty columns: what a liar says is told to its value.
TEST(LanesTest, ANarrowTerminalShowsLiesWholeAndALegendThatFits) {
  Lanes lanes({.nodes = 4, .liars = NodeSet::Of(kP0), .width = 60},
              ValueNames());
  lanes.OnTransmission(
      Ms(1), {.fate = Fate::kSent, .from = kP0, .to = kP2, .lie = true},
      Echo());
  EXPECT_NE(Drawing(lanes).find("●!E p0:1 a"), std::string::npos);
  for (const absl::string_view line : absl::StrSplit(lanes.Text(), '\n')) {
    const auto goes_on = [](char c) { return (c & 0xc0) == 0x80; };
    const auto columns = static_cast<int64_t>(line.size()) -
                         std::count_if(line.begin(), line.end(), goes_on);
    EXPECT_LE(columns, 60) << line;
  }
}

TEST(LanesTest, AFocusShowsOneNodeAndOneInstanceInAStretchOfTime) {
  const InstanceId other{Epoch(1), kP1, Seq(2)};
  Lanes lanes({.nodes = 3,
               .width = 60,
               .focus = {.from = Time(2 * kMillisecond),
                         .to = Time(4 * kMillisecond),
                         .instance = Dot{kP0, Seq(1)},
                         .node = kP2}},
              ValueNames());
  Start(lanes, 3);
  const Transmission heard{
      .fate = Fate::kReceived, .transit = 1, .from = kP0, .to = kP2};
  const Transmission elsewhere{
      .fate = Fate::kReceived, .transit = 2, .from = kP0, .to = kP1};
  Message in_other = Echo();
  in_other.instance = other;
  lanes.OnTransmission(Ms(1), heard, Echo());
  lanes.OnCrash(Ms(1), kP1, Token(0));
  lanes.OnTransmission(Ms(2), heard, Echo());
  lanes.OnTransmission(Ms(3), elsewhere, Echo());
  lanes.OnTransmission(Ms(3), heard, in_other);
  lanes.OnStep(Ms(4), kP2, Tick(),
               {.delivered = {{other, {}, {}}, {kInstance, Digest{{1}}, {}}}});
  lanes.OnTransmission(Ms(5), heard, Echo());
  EXPECT_EQ(Drawing(lanes), R"(
        ms  p0         p1         p2
     2.000  ●E p0:1 a─────────────►
     4.000  │                     ■ p0:1=a
)");
}

TEST(LanesTest, AStretchMayBeGivenByTheNumbersOfEvents) {
  Lanes lanes(
      {.nodes = 1,
       .width = 60,
       .focus = {.from = Moment(uint64_t{2}), .to = Moment(uint64_t{2})}},
      ValueNames());
  Start(lanes, 1);
  for (uint64_t seq = 1; seq <= 3; ++seq) {
    lanes.OnStep(Ms(1), kP0, Tick(),
                 {.delivered = {{{Epoch(1), kP0, Seq(seq)}, {}, {}}}});
  }
  EXPECT_EQ(Drawing(lanes), R"(
        ms  p0
     1.000  ■ p0:2=a
)");
}

TEST(LanesTest, ARemarkWithoutRoomGoesBelowItsLine) {
  Lanes lanes({.nodes = 2, .width = 60}, ValueNames());
  Start(lanes, 2);
  lanes.OnStep(Ms(1), kP0,
               Request{.command = Write{{{MutationKind::kPut, "key",
                                          "0123456789012345678901234"}}}},
               {});
  EXPECT_EQ(Drawing(lanes), R"(
        ms  p0           p1
     1.000  ?put         │
            client: put key = 01234567890123456789012…
)");
}

TEST(LanesTest, KeepsTheStartAndWhatLeadsToTheViolation) {
  const ViolationMark mark{
      {.property = Property::kAgreement, .nodes = NodeSet::Of(kP1)}, Ms(50)};
  Lanes lanes({.nodes = 2, .lines_max = 4, .mark = mark}, ValueNames());
  Start(lanes, 2);
  for (int i = 1; i <= 100; ++i) {
    lanes.OnTransmission(Ms(i), {.from = kP0, .to = kP1}, Echo());
  }
  EXPECT_EQ(Drawing(lanes), R"(
        ms  p0              p1
     1.000  ●E p0:1 a       │
… 47 lines omitted (--from and --to select others)
    49.000  ●E p0:1 a       │
    50.000  ●E p0:1 a       │
    50.000  ════════════════⚑═══════════════ Agreement
… and 50 more lines
)");
}

TEST(LanesTest, ALabelThatIsWiderThanItsLaneStandsBesideTheLanes) {
  Lanes lanes({.nodes = 7, .width = 60}, ValueNames());
  Start(lanes, 7);
  lanes.OnTransmission(Ms(1), {.from = kP0, .to = kP1}, Echo());
  lanes.OnTransmission(Ms(2), {.fate = Fate::kReceived, .from = kP0, .to = kP1},
                       Echo());
  EXPECT_EQ(Drawing(lanes), R"(
        ms  p0    p1    p2    p3    p4    p5    p6
     1.000  ●E    │     │     │     │     │     │
            p0 ●E p0:1 a
     2.000  ●E────►     │     │     │     │     │
            E p0:1 a
)");
}

TEST(LanesTest, ABackgroundMessageShowsIfItsEffectFollowsItsFsync) {
  Declaration declared{.timeout = kSecond};
  declared.background_kinds.set(static_cast<size_t>(MessageKind::kEcho));
  Lanes lanes({.nodes = 2, .declared = &declared}, ValueNames());
  Start(lanes, 2);
  const Transmission arrival{.fate = Fate::kReceived, .from = kP0, .to = kP1};
  for (const int64_t ms : {1, 2}) {
    Effects effects;
    if (ms == 2) effects.persist.push_back({.token = Token(1)});
    lanes.OnTransmission(Ms(ms), arrival, Echo());
    lanes.OnStep(Ms(ms), kP1, Receive{kP0, Echo()}, effects);
  }
  lanes.OnStep(Ms(3), kP1, Persisted{Token(1)}, {});
  lanes.OnNodeState(Ms(3), kP1, R"({"term":2})");
  for (const int64_t ms : {4, 5}) {
    lanes.OnTransmission(Ms(ms), {.fate = Fate::kLost, .from = kP0, .to = kP1},
                         Echo());
  }
  EXPECT_EQ(Drawing(lanes), R"(
        ms  p0        p1
     2.000  ●─────────►          ECHO(p0:1, a); p1: term=2
     4.000  ●╌╌╌╌╌╌╌╌╌x          (lost) ECHO(p0:1, a)
folded repetitions: 2 ECHO until 5.000 ms
)");
}

}  // namespace
}  // namespace distdb::sim
