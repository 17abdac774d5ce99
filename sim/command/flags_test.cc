#include "sim/command/flags.h"

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/broadcast/broadcast.h"
#include "core/modes.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/campaign/mode_mix.h"
#include "sim/command/flags_table.h"
#include "sim/command/usage.h"

namespace distdb::sim {
namespace {

using ::testing::HasSubstr;

std::string ErrorOf(const std::vector<std::string>& arguments) {
  const absl::StatusOr<Flags> flags = ParseFlags(arguments);
  return flags.ok() ? "" : std::string(flags.status().message());
}

// A mode that a program adds of its own.
constexpr ModeRow kOwn = {
    .mode = Mode{200},
    .name = "own",
    .faults_max = [](int) { return 0; },
    .nodes_needed = [](int) { return 1; },
    .make = &MakeReplicator<broadcast::Broadcast>,
};
[[maybe_unused]] const bool is_added = (AddMode(kOwn), true);

TEST(FlagsTest, AModeOfTheProgramsOwnCanBeChosen) {
  const absl::StatusOr<Flags> flags =
      ParseFlags({"fuzz", "--seeds=1", "--mode=own"});
  ASSERT_TRUE(flags.ok()) << flags.status();
  EXPECT_EQ(flags->run.mode, kOwn.mode);
  EXPECT_EQ(PrintOptions(flags->run), " --mode=own");
  EXPECT_THAT(Usage(), HasSubstr("--mode=bracha|broadcast|ordered|own|raft"));
}

TEST(FlagsTest, HelpNamesWithEachCommandTheFlagsThatItTakes) {
  std::string command;
  std::map<std::string, std::set<std::string>> named;
  for (const absl::string_view line : absl::StrSplit(Usage(), '\n')) {
    if (absl::StartsWith(line, "Where")) break;  // From here on, what they do.
    const std::vector<std::string> words =
        absl::StrSplit(line, absl::ByAnyChar(" []|="), absl::SkipEmpty());
    if (absl::StartsWith(line, "sim ")) command = words[1];
    named[command].insert(words.begin(), words.end());
  }
  for (const FlagRow<Flags>& flag : FlagTable()) {
    const std::string name = absl::StrCat("--", flag.name);
    for (const auto& [taker, words] : named) {
      const bool is_named = words.contains(name) ||
                            words.contains(std::string(flag.takers.section));
      EXPECT_EQ(is_named, flag.takers.Have(taker)) << taker << " " << name;
    }
  }
  EXPECT_EQ(named.size(), CommandNames().size());
}

TEST(FlagsTest, EveryWordThatHelpOffersIsTakenAndPrintsAsItself) {
  int seen = 0;
  for (const absl::string_view line : absl::StrSplit(Usage(), '\n')) {
    const std::vector<std::string> parts =
        absl::StrSplit(line, absl::ByAnyChar(" ="), absl::SkipEmpty());
    if (parts.size() < 2 || !absl::StartsWith(line, "  --") ||
        !absl::StrContains(parts[1], '|') || parts[0] == "--liars") {
      continue;
    }
    for (const absl::string_view word : absl::StrSplit(parts[1], '|')) {
      const std::string flag = absl::StrCat(parts[0], "=", word);
      const absl::StatusOr<Flags> flags =
          ParseFlags({"fuzz", "--seeds=1", flag});
      ASSERT_TRUE(flags.ok()) << flags.status();
      const std::string said = PrintOptions(flags->run);
      // What is the default is not said.
      EXPECT_TRUE(said.empty() || said == absl::StrCat(" ", flag))
          << flag << said;
      ++seen;
    }
  }
  EXPECT_EQ(seen, 5 + 2 + 3 + 2);
}

TEST(FlagsTest, ASlipOfThePenIsAnsweredWithAFlagOfTheCommand) {
  EXPECT_EQ(ErrorOf({"fuzz", "--seedz=1"}),
            "--seedz: unknown flag; did you mean --seeds?");
  EXPECT_EQ(ErrorOf({"--seedz=1", "replay"}),
            "--seedz: unknown flag; did you mean --seed?");
  EXPECT_EQ(ErrorOf({"fuzz", "--first-seed=1"}),
            "--first-seed: unknown flag; did you mean --first_seed?");
  EXPECT_THAT(ErrorOf({"fuzz", "--xyzzy"}),
              HasSubstr("unknown flag; valid flags are --seeds, --first_"));
  EXPECT_EQ(ErrorOf({"--xyzzy"}),
            "--xyzzy: unknown flag; `sim help` lists the flags");
}

TEST(FlagsTest, ParsesEveryFlagOfFuzz) {
  const absl::StatusOr<Flags> flags =
      ParseFlags({"fuzz", "--seeds=10", "--first_seed=7", "--jobs=2",
                  "--time=90s", "--mode=bracha", "--nodes=5", "--liars=2",
                  "--quorum_policy=n_minus_2f"});
  ASSERT_TRUE(flags.ok()) << flags.status();
  EXPECT_EQ(flags->command, "fuzz");
  EXPECT_EQ(flags->seeds, 10u);
  EXPECT_EQ(flags->first_seed, 7u);
  EXPECT_EQ(flags->jobs, 2);
  EXPECT_EQ(flags->time, 90 * kSecond);
  EXPECT_EQ(flags->run.mode, Mode::kBracha);
  EXPECT_EQ(flags->run.nodes, 5);
  EXPECT_EQ(flags->run.liars, 2);
  EXPECT_EQ(flags->run.quorum_policy, bracha::QuorumPolicy::kNMinus2F);
}

TEST(FlagsTest, AShapeIsPrintedAsTheFlagsThatGiveIt) {
  const absl::StatusOr<Flags> flags = ParseFlags(
      {"replay", "--seed=1", "--mode=broadcast", "--nodes=5", "--liars=2",
       "--quorum_policy=n_minus_2f", "--rare_events=false", "--claim=Totality",
       "--claim=Convergence"});
  ASSERT_TRUE(flags.ok());
  EXPECT_EQ(PrintOptions(flags->run),
            " --mode=broadcast --nodes=5 --liars=2 "
            "--quorum_policy=n_minus_2f --rare_events=false --claim=Totality "
            "--claim=Convergence");
  EXPECT_EQ(PrintOptions(RunOptions()), "");
}

TEST(FlagsTest, AClaimThatNothingCanBeHeldToIsRefused) {
  EXPECT_EQ(
      ErrorOf({"fuzz", "--seeds=1", "--mode=broadcast", "--claim=FetchBound"}),
      "--claim=FetchBound: mode broadcast has no views, so it cannot be "
      "checked for FetchBound");
  EXPECT_EQ(
      ErrorOf({"fuzz", "--seeds=1", "--mode=bracha", "--claim=MemoryBound"}),
      "");
  EXPECT_EQ(ErrorOf({"fuzz", "--seeds=1", "--claim=MemoryBound"}), "");
  // No seed draws mode raft.
  EXPECT_EQ(ErrorOf({"fuzz", "--seeds=1", "--claim=ElectionSafety"}),
            "--claim=ElectionSafety: mode bracha has no leader, so it cannot "
            "be checked for ElectionSafety");
  EXPECT_EQ(
      ErrorOf({"fuzz", "--seeds=1", "--mode=raft", "--claim=ElectionSafety"}),
      "");
}

TEST(FlagsTest, LiarsMayBeCountedFromTheTolerance) {
  for (const std::string liars : {"f", "f+1"}) {
    const absl::StatusOr<Flags> flags =
        ParseFlags({"fuzz", "--seeds=1", "--liars=" + liars});
    ASSERT_TRUE(flags.ok()) << flags.status();
    EXPECT_EQ(PrintOptions(flags->run), " --liars=" + liars);
    const int above = liars == "f" ? 0 : 1;
    EXPECT_EQ(LiarsOf(flags->run, 1), 1 + above);
    EXPECT_EQ(LiarsOf(flags->run, 4), 4 + above);
  }
  EXPECT_EQ(LiarsOf(RunOptions(), 1), std::nullopt);
  EXPECT_THAT(
      ErrorOf({"fuzz", "--seeds=1", "--liars=f+2"}),
      HasSubstr("--liars=f+2: expected a number between 0 and 63, or f"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--nodes=1", "--liars=f+1"}),
              HasSubstr("--liars=f+1: at least one of 1 node must be honest"));
}

TEST(FlagsTest, ParsesSwitchesAndTheScenario) {
  const absl::StatusOr<Flags> flags =
      ParseFlags({"replay", "a.textproto", "--check", "--lanes=false"});
  ASSERT_TRUE(flags.ok());
  EXPECT_TRUE(flags->check);
  EXPECT_FALSE(flags->views.lanes);
  EXPECT_EQ(flags->files, std::vector<std::string>{"a.textproto"});
}

TEST(FlagsTest, AGuideTakesFewOtherFlags) {
  const absl::StatusOr<Flags> flags =
      ParseFlags({"fuzz", "--seeds=1", "--guide=states", "--traces=-",
                  "--nodes=4", "--quorum_policy=n_minus_2f"});
  ASSERT_TRUE(flags.ok()) << flags.status();
  EXPECT_EQ(flags->guide, "states");
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--guide=luck"}),
              HasSubstr("--guide=luck: expected states or random"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--guide=states", "--liars=1"}),
              HasSubstr("--guide: of the SHAPE flags, only"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--guide=states", "--traces=d"}),
              HasSubstr("--traces=-"));
  EXPECT_THAT(ErrorOf({"hashes", "--seeds=1", "--guide=states"}),
              HasSubstr("applies to fuzz"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--traces=-", "--jobs=2"}),
              HasSubstr("--traces=-: only one job"));
}

TEST(FlagsTest, AFlagThatTheCommandWouldNotLookAtIsRefused) {
  EXPECT_THAT(ErrorOf({"fuzz", "--seed=7", "--seeds=1"}),
              HasSubstr("--seed: applies to replay, shrink, not to fuzz"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--check"}),
              HasSubstr("--check: applies to replay"));
  EXPECT_THAT(ErrorOf({"replay", "--seed=1", "--jobs=2"}),
              HasSubstr("--jobs: applies to fuzz, mutants, not to replay"));
  EXPECT_THAT(ErrorOf({"hashes", "--seeds=1", "--traces=d"}),
              HasSubstr("--traces: applies to fuzz"));
  EXPECT_TRUE(ParseFlags({"hashes", "--seeds=1", "--first_seed=3"}).ok());
}

TEST(FlagsTest, ASchedulePrintsAsItsFlagsAndHasADepthWhereThereArePriorities) {
  const absl::StatusOr<Flags> flags =
      ParseFlags({"fuzz", "--seeds=1", "--schedule=pct", "--pct_depth=5"});
  ASSERT_TRUE(flags.ok()) << flags.status();
  EXPECT_EQ(PrintOptions(flags->run), " --schedule=pct --pct_depth=5");
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--schedule=fair"}),
              HasSubstr("--schedule=fair: expected swarm, random or pct"));
  for (const std::string depth : {"0", "6", "x"}) {
    EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--schedule=pct",
                         "--pct_depth=" + depth}),
                HasSubstr("--pct_depth=" + depth +
                          ": expected a number between 1 and 5"));
  }
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--pct_depth=2"}),
              HasSubstr("--pct_depth: requires --schedule=pct"));
  EXPECT_THAT(ErrorOf({"replay", "a.textproto", "--schedule=pct"}),
              HasSubstr("--schedule=pct: cannot be combined with a scenario"));
}

TEST(FlagsTest, AComparisonTakesEverySchedule) {
  EXPECT_TRUE(
      ParseFlags({"mutants", "--compare", "--fuzzer=f", "--time=2s"}).ok());
  EXPECT_THAT(ErrorOf({"mutants", "--time=2s"}),
              HasSubstr("--time requires --compare"));
  EXPECT_THAT(ErrorOf({"mutants", "--compare", "--schedule=pct"}),
              HasSubstr("omit --shrink, --seeds and --schedule"));
}

TEST(FlagsTest, SeedsDoNotWrapAround) {
  EXPECT_THAT(
      ErrorOf({"fuzz", "--seeds=2", "--first_seed=18446744073709551615"}),
      HasSubstr("expected a number between 0 and"));
  EXPECT_TRUE(ParseFlags({"replay", "--seed=18446744073709551615"}).ok());
}

TEST(FlagsTest, HelpIsAFlagToo) {
  const absl::StatusOr<Flags> flags = ParseFlags({"fuzz", "--help"});
  ASSERT_TRUE(flags.ok()) << flags.status();
  EXPECT_EQ(flags->command, "help");
}

TEST(FlagsTest, BadUsageNamesTheFlagAndTheMend) {
  EXPECT_THAT(ErrorOf({}), HasSubstr("replay, fuzz, merge, hashes"));
  EXPECT_THAT(ErrorOf({"fuz"}), HasSubstr("fuz: expected one of"));
  EXPECT_THAT(ErrorOf({"fuzz"}), HasSubstr("--seeds=10000"));
  EXPECT_THAT(ErrorOf({"hashes"}), HasSubstr("--seeds=1000"));
  EXPECT_THAT(ErrorOf({"replay"}), HasSubstr("--seed=N"));
  EXPECT_THAT(ErrorOf({"replay", "--seed=1", "a"}), HasSubstr("--seed=N"));
  EXPECT_THAT(ErrorOf({"replay", "a", "b"}),
              HasSubstr("b: unexpected argument"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "a"}), HasSubstr("a: unexpected"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seedz=1"}),
              HasSubstr("--seedz: unknown flag"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=0"}), HasSubstr("--seeds=0: expected"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds"}), HasSubstr("--seeds: expected"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--nodes=0"}),
              HasSubstr("--nodes=0: expected a number between 1 and 64"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--nodes=4", "--liars=4"}),
              HasSubstr("lower --liars"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--time=60"}),
              HasSubstr("such as 60s"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--mode=paxos"}),
              HasSubstr("bracha, broadcast, ordered, own or raft"));
  EXPECT_THAT(ErrorOf({"fuzz", "--seeds=1", "--quorum_policy=x"}),
              HasSubstr("safe or n_minus_2f"));
  EXPECT_THAT(ErrorOf({"replay", "--seed=1", "--check=maybe"}),
              HasSubstr("without a value"));
}

TEST(FlagsTest, AFocusIsOfEventsOrTimesAnInstanceAndANode) {
  const absl::StatusOr<Flags> flags =
      ParseFlags({"replay", "--seed=1", "--lanes", "--from=17", "--to=12.5ms",
                  "--instance=2:31", "--node=p3", "--mermaid=run.mmd"});
  ASSERT_TRUE(flags.ok()) << flags.status();
  const Focus& focus = flags->views.focus;
  EXPECT_EQ(focus.from, Moment(uint64_t{17}));
  EXPECT_EQ(focus.to, Moment(Time(12'500'000)));
  EXPECT_EQ(focus.instance, (Dot{NodeId(2), Seq(31)}));
  EXPECT_EQ(focus.node, NodeId(3));
  EXPECT_EQ(flags->views.mermaid, "run.mmd");
  EXPECT_EQ(ParseFlags({"replay", "--seed=1", "--lanes", "--instance=p2:31"})
                ->views.focus.instance,
            focus.instance);
  for (const std::string wrong :
       {"--from=0", "--from=-1ms", "--from=5m", "--to=", "--instance=1",
        "--instance=0:0", "--instance=64:1", "--node=64", "--node=x",
        "--mermaid="}) {
    EXPECT_THAT(ErrorOf({"replay", "--seed=1", "--lanes", wrong}),
                HasSubstr(": expected "))
        << wrong;
  }
  EXPECT_THAT(ErrorOf({"replay", "--seed=1", "--lanes", "--from=3", "--to=2"}),
              HasSubstr("--to must not be earlier than --from"));
  EXPECT_THAT(
      ErrorOf({"replay", "--seed=1", "--node=1"}),
      HasSubstr("pass --lanes, --transcript, --mermaid=FILE or --html=FILE"));
}

TEST(FlagsTest, TamperingNeedsAByzantineNode) {
  const auto error = [](const std::string& a, const std::string& b) {
    return std::string(
        ParseFlags({"fuzz", "--seeds=1", "--tamper", a, b}).status().message());
  };
  for (const char* mode : {"--mode=ordered", "--mode=raft", "--mode=all"}) {
    EXPECT_THAT(error(mode, "--liars=0"), HasSubstr("pass --liars=1"));
    EXPECT_EQ(error(mode, "--liars=f"), "");
  }
  EXPECT_THAT(error("--nodes=3", "--liars=f"), HasSubstr("pass --liars=1"));
  EXPECT_THAT(error("--nodes=3", "--mode=ordered"), HasSubstr("raise --nodes"));
  EXPECT_THAT(error("--nodes=5", "--mode=raft"), HasSubstr("this mode has no"));
  EXPECT_EQ(error("--nodes=3", "--liars=1"), "");
  EXPECT_EQ(error("--nodes=3", "--mode=all"), "");  // Changes add some.
}

TEST(FlagsTest, AllModesTamperOnlyWhereReplayAcceptsIt) {
  const ModeMix mix({.liars = 0});
  for (const RunOptions& variant : mix.variants()) EXPECT_FALSE(variant.tamper);
}

}  // namespace
}  // namespace distdb::sim
