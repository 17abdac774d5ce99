#include "sim/command/flags_table.h"

#include <cmath>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/node_set.h"
#include "core/modes.h"
#include "sim/command/exec.h"
#include "sim/external/external_mode.h"

namespace distdb::sim {
namespace {

absl::Status ParseMode(const Given& given, Flags& flags);
absl::Status ParseExec(const Given& given, Flags& flags);
absl::Status ParseSpec(const Given& given, Flags& flags);
absl::Status ParseCheck(const Given& given, Flags& flags);
absl::Status ParseShardFlag(const Given& given, Flags& flags);
absl::StatusOr<Moment> MomentOf(const Given& given);
absl::StatusOr<Dot> InstanceOf(const Given& given);
absl::StatusOr<NodeId> NodeOf(const Given& given);
absl::Status ParseLiars(const Given& given, Flags& flags);
absl::Status ParseClaim(const Given& given, Flags& flags);
std::string PrintMode(const FlagRow<Flags>& row, const Flags& flags);
std::string PrintLiars(const FlagRow<Flags>& row, const Flags& flags);
std::string PrintClaims(const FlagRow<Flags>& row, const Flags& flags);

constexpr uint64_t kSeedsMax = uint64_t{1} << 48;

constexpr Takers kOneRun = {"replay shrink"};
constexpr Takers kReplay = {"replay"};
constexpr Takers kExec = {"replay fuzz hashes shrink"};
constexpr Takers kCheck = {"replay fuzz hashes shrink", "CHECK"};
constexpr Takers kSeries = {"fuzz hashes mutants"};
constexpr Takers kFuzz = {"fuzz"};
constexpr Takers kResults = {"fuzz merge"};
constexpr Takers kSearch = {"fuzz mutants"};
constexpr Takers kMutants = {"mutants"};
constexpr Takers kShrinking = {"shrink mutants"};
constexpr Takers kView = {"replay", "VIEW"};
constexpr Takers kShape = {"replay fuzz hashes mutants shrink", "SHAPE"};

constexpr FlagRow<Flags> kFlags[] = {
    {"seed", "N", "the seed that generates the run",
     &Fill<AnyNumber, &Flags::seed>, kOneRun},
    {"tape", "FILE", "a tape of random decisions, written by --write_tape",
     &Fill<Path, &Flags::tape>, kOneRun},
    {"bytes", "FILE", "an input found by a fuzzer", &Fill<Path, &Flags::bytes>,
     kOneRun},
    {"recording", "FILE", "a recording of one real node's inputs",
     &Fill<Path, &Flags::recording>, kReplay},
    {"trace", "run.ndjson",
     "write a trace for validation with TLC (spec/TRACES.md)",
     &Fill<Path, &Flags::trace>, kReplay},
    {"write_tape", "FILE", "write the run's random decisions, one per line",
     &Fill<Path, &Flags::write_tape>, kReplay},
    {"seeds", "N", "the number of runs, one per seed",
     &Fill<Number<1, kSeedsMax>, &Flags::seeds>, kSeries},
    {"first_seed", "K", "the first of the consecutive seeds",
     &Fill<Number<0, ~uint64_t{0} - kSeedsMax>, &Flags::first_seed>, kSeries},
    {"exec", "COMMAND",
     "simulate your own protocol: each node is a process of this\n"
     "shell command, and speaks JSON lines (sim/external/README.md,\n"
     "installed as /usr/share/doc/distdb/examples/exec.md)",
     &ParseExec, kExec},
    {"spec", "FILE.tla",
     "check them against this TLA+ module and the .cfg beside it\n"
     "(sim/external/CHECKERS.md, installed in\n"
     "/usr/share/doc/distdb/examples)",
     &ParseSpec, kCheck},
    {"spec_steps", "WHICH",
     "the steps that must satisfy Next: all, except_restarts or off",
     &ParseSpec, kCheck},
    {"check", "COMMAND",
     "pass them to this shell command. Without a value, for replay:\n"
     "run twice, and report the first differing event",
     &ParseCheck, kCheck},
    {"inputs", "DIR", "with --exec: write each node's input to a file there",
     &Fill<Path, &Flags::inputs>, kReplay},
    {"jobs", "J", "the number of parallel jobs; by default one per processor",
     &Fill<Number<1, 256>, &Flags::jobs>, kSearch},
    {"time", "60s", "the time limit, such as 500ms, 10m or 2h",
     &Fill<TimeSpan, &Flags::time>, kSearch},
    {"traces", "traces",
     "write each run's TLC trace to this directory; - prints them",
     &Fill<Path, &Flags::traces>, kFuzz},
    {"report", "FILE.html", "write an HTML report of all runs",
     &Fill<Path, &Flags::report>, kResults},
    {"json", "FILE",
     "write the results as JSON, for scripts, --resume and merge",
     &Fill<Path, &Flags::json>, kResults},
    {"junit", "FILE.xml", "write the results as JUnit XML, for CI",
     &Fill<Path, &Flags::junit>, kResults},
    {"resume", "", "resume from the --json file, if it exists",
     &Fill<Switch, &Flags::resume>, kFuzz},
    {"shard", "I/N",
     "run every Nth seed; I counts from 0 and replaces {shard} in\n"
     "result file names. Use auto/N in a Kubernetes indexed Job,\n"
     "and auto in a Bazel test",
     &ParseShardFlag, kFuzz},
    {"guide", "states|random", "prefer unvisited states, or choose at random",
     &Fill<Word, &Flags::guide>, kFuzz},
    {"shrink", "", "shrink each failing run", &Fill<Switch, &Flags::shrink>,
     kMutants},
    {"guards", "", "disable each guard of raft, ordered and membership in turn",
     &Fill<Switch, &Flags::guards>, kMutants},
    {"survivors", "FILE",
     "with --guards: the guards that are skipped or known to survive",
     &Fill<Path, &Flags::survivors>, kMutants},
    {"compare", "", "search with each schedule, and compare the times",
     &Fill<Switch, &Flags::compare>, kMutants},
    {"fuzzer", "FILE", "with --compare: also search with this libFuzzer binary",
     &Fill<Path, &Flags::fuzzer>, kMutants},
    {"out", "FILE", "the output scenario file; for mutants, a directory",
     &Fill<Path, &Flags::out>, kShrinking},

    {"lanes", "", "print a timeline with one column per node",
     &Fill<Switch, &Flags::views, &ViewFlags::lanes>, kView},
    {"transcript", "", "print a transcript of the nodes' messages",
     &Fill<Switch, &Flags::views, &ViewFlags::transcript>, kView},
    {"html", "FILE", "write an HTML viewer: events, states, causes, search",
     &Fill<Path, &Flags::views, &ViewFlags::html>, kView},
    {"mermaid", "FILE", "write a Mermaid sequence diagram",
     &Fill<Path, &Flags::views, &ViewFlags::mermaid>, kView},
    {"from", "M", "start at this event number or virtual time, such as 12.5ms",
     &Fill<MomentOf, &Flags::views, &ViewFlags::focus, &Focus::from>, kView},
    {"to", "M", "stop at this event number or virtual time",
     &Fill<MomentOf, &Flags::views, &ViewFlags::focus, &Focus::to>, kView},
    {"instance", "0:1", "show only this broadcast instance; 0:1 is p0's first",
     &Fill<InstanceOf, &Flags::views, &ViewFlags::focus, &Focus::instance>,
     kView},
    {"node", "p2", "show only this node",
     &Fill<NodeOf, &Flags::views, &ViewFlags::focus, &Focus::node>, kView},

    // `sim help` puts the names of all modes in place of MODES.
    {"mode", "MODES",
     "the replication mode; fuzz also accepts `all`: every mode, with\n"
     "and without --changes, --etcd and --tamper",
     &ParseMode, kShape, &PrintMode},
    {"nodes", "n", "the number of nodes, 1 to 64",
     &Fill<Number<1, kNodesMax>, &Flags::run, &RunOptions::nodes>, kShape,
     &Print<&Flags::run, &RunOptions::nodes>},
    {"liars", "N|f|f+1",
     "the number of Byzantine nodes; the cluster tolerates f", &ParseLiars,
     kShape, &PrintLiars},
    {"quorum_policy", "safe|n_minus_2f",
     "bracha's quorum thresholds; n_minus_2f is deliberately unsafe",
     &Fill<EnumWord<bracha::QuorumPolicy>, &Flags::run,
           &RunOptions::quorum_policy>,
     kShape, &Print<&Flags::run, &RunOptions::quorum_policy>},
    {"writes", "N", "long runs: the number of requests per run, such as 100000",
     &Fill<Number<1, 1'000'000>, &Flags::run, &RunOptions::writes>, kShape,
     &Print<&Flags::run, &RunOptions::writes>},
    {"hours", "N", "slow runs: inject faults for N virtual hours",
     &Fill<Number<1, 24>, &Flags::run, &RunOptions::hours>, kShape,
     &Print<&Flags::run, &RunOptions::hours>},
    {"changes", "", "add, replace and remove members",
     &Fill<Switch, &Flags::run, &RunOptions::changes>, kShape,
     &Print<&Flags::run, &RunOptions::changes>},
    {"etcd", "",
     "raft, ordered: also simulate the etcd service and its clients",
     &Fill<Switch, &Flags::run, &RunOptions::etcd>, kShape,
     &Print<&Flags::run, &RunOptions::etcd>},
    {"tamper", "",
     "up to f Byzantine nodes modify, withhold and replay any message",
     &Fill<Switch, &Flags::run, &RunOptions::tamper>, kShape,
     &Print<&Flags::run, &RunOptions::tamper>},
    {"grants", "", "ordered: with endpoints, grants and quotas",
     &Fill<Switch, &Flags::run, &RunOptions::grants>, kShape,
     &Print<&Flags::run, &RunOptions::grants>},
    {"overload", "", "open-loop clients overload slow links, disks and CPUs",
     &Fill<Switch, &Flags::run, &RunOptions::overload>, kShape,
     &Print<&Flags::run, &RunOptions::overload>},
    {"patient", "", "Byzantine voters repeat valid messages for minutes",
     &Fill<Switch, &Flags::run, &RunOptions::patient>, kShape,
     &Print<&Flags::run, &RunOptions::patient>},
    {"corners", "false",
     "raft, ordered: disable corner cases, such as minimal limits,\n"
     "loss of one message kind and hour-long runs",
     &Fill<Switch, &Flags::run, &RunOptions::corners>, kShape,
     &Print<&Flags::run, &RunOptions::corners>},
    {"wire", "", "pass all messages through the wire codec",
     &Fill<Switch, &Flags::run, &RunOptions::wire>, kShape,
     &Print<&Flags::run, &RunOptions::wire>},
    {"rare_events", "false",
     "force no rare branches of core (core/base/rare_event.h), and lower none "
     "of "
     "its knobs",
     &Fill<Switch, &Flags::run, &RunOptions::rare_events>, kShape,
     &Print<&Flags::run, &RunOptions::rare_events>},
    {"schedule", "swarm|random|pct",
     "swarm: each seed disables some faults and intensifies others\n"
     "random: all seeds use the same faults, at medium intensity\n"
     "pct: like swarm, with delivery order decided by priorities",
     &Fill<EnumWord<Schedule>, &Flags::run, &RunOptions::schedule>, kShape,
     &Print<&Flags::run, &RunOptions::schedule>},
    {"pct_depth", "D", "the depth of pct, 1 to 5: priorities change D-1 times",
     &Fill<Number<1, kPctDepthMax>, &Flags::run, &RunOptions::pct_depth>,
     kShape, &Print<&Flags::run, &RunOptions::pct_depth>},
    {"mutant", "NAME",
     "enable a mutant, a deliberate bug (--mutant=? lists them)",
     &Fill<MutantName, &Flags::run, &RunOptions::mutant>, kShape,
     &Print<&Flags::run, &RunOptions::mutant>},
    {"claim", "PROPERTY",
     "also check this property, which the mode does not claim", &ParseClaim,
     kShape, &PrintClaims},
};

absl::Status ParseMode(const Given& given, Flags& flags) {
  const ModeRow* mode = FindMode(given.value.value_or(""));
  flags.all_modes =
      mode == nullptr && given.value == "all" && flags.command == "fuzz";
  flags.run.mode = mode == nullptr ? std::nullopt : std::optional(mode->mode);
  if (mode != nullptr || flags.all_modes) return absl::OkStatus();
  return Wrong(given, absl::StrCat("expected ", ModeNames()));
}

absl::Status ParseExec(const Given& given, Flags& flags) {
  flags.exec = std::string(given.value.value_or(""));
  if (flags.exec.empty() || ExternalProgram() == nullptr)
    return Wrong(given, "expected a command, such as --exec='python3 node.py'");
  if (!flags.run.mode.has_value() && !flags.all_modes)
    flags.run.mode = kExternalMode;
  return absl::OkStatus();
}

// AttachExec has taken the value.
absl::Status ParseSpec(const Given& given, Flags&) {
  if (!given.value.value_or("").empty()) return absl::OkStatus();
  return Wrong(given, "expected a value after `=`");
}

absl::Status ParseCheck(const Given& given, Flags& flags) {
  if (ExternalChecker() != nullptr && IsCheckCommand(given.value.value_or("")))
    return absl::OkStatus();
  if (flags.command == "replay")
    return Fill<Switch, &Flags::check>(given, flags);
  return absl::InvalidArgumentError(
      "--check: applies to replay if it has no value; for a checker, pass "
      "--check=COMMAND");
}

absl::Status ParseShardFlag(const Given& given, Flags& flags) {
  const absl::StatusOr<Shard> shard = ParseShard(given.value.value_or(""));
  if (!shard.ok()) return Wrong(given, shard.status().message());
  flags.shard = *shard;
  flags.is_bazel_test = given.value == "auto";
  return absl::OkStatus();
}

// "17" is an event, "12.5ms" a virtual time.
absl::StatusOr<Moment> MomentOf(const Given& given) {
  static constexpr std::pair<absl::string_view, Duration> kUnits[] = {
      {"us", kMicrosecond}, {"ms", kMillisecond}, {"s", kSecond}};
  uint64_t event = 0;
  if (absl::SimpleAtoi(given.value.value_or(""), &event) && event >= 1) {
    return event;
  }
  for (const auto& [unit, length] : kUnits) {
    absl::string_view digits = given.value.value_or("");
    double count = 0;
    if (!absl::ConsumeSuffix(&digits, unit)) continue;
    if (!absl::SimpleAtod(digits, &count)) continue;
    if (!(count >= 0 && count <= 1e9)) continue;
    return Time(std::llround(count * static_cast<double>(length)));
  }
  return Wrong(given,
               "expected an event number, such as 17, or a virtual time, such "
               "as 12.5ms or 3s");
}

absl::StatusOr<Dot> InstanceOf(const Given& given) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(given.value.value_or(""), absl::MaxSplits(':', 1));
  absl::string_view node = parts.first;
  absl::ConsumePrefix(&node, "p");
  uint32_t origin = 0;
  uint64_t seq = 0;
  if (!absl::SimpleAtoi(node, &origin) || origin >= kNodesMax ||
      !absl::SimpleAtoi(parts.second, &seq) || seq < 1) {
    return Wrong(given,
                 "expected ORIGIN:SEQ, such as 0:1 for p0's first broadcast");
  }
  return Dot{NodeId(origin), Seq(seq)};
}

absl::StatusOr<NodeId> NodeOf(const Given& given) {
  absl::string_view digits = given.value.value_or("");
  absl::ConsumePrefix(&digits, "p");
  uint32_t node = 0;
  if (absl::SimpleAtoi(digits, &node) && node < kNodesMax) return NodeId(node);
  return Wrong(given, "expected a node name, such as p1");
}

absl::Status ParseLiars(const Given& given, Flags& flags) {
  RunOptions& options = flags.run;
  options.liars.reset();
  options.liars_above_f.reset();
  if (given.value == "f" || given.value == "f+1") {
    options.liars_above_f = given.value == "f" ? 0 : 1;
    return absl::OkStatus();
  }
  const absl::StatusOr<uint64_t> number = NumberWithin(given, 0, kNodesMax - 1);
  if (!number.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat(number.status().message(),
                     ", or f (as many as the cluster tolerates), or f+1"));
  }
  options.liars = static_cast<int>(*number);
  return absl::OkStatus();
}

absl::Status ParseClaim(const Given& given, Flags& flags) {
  std::vector<absl::string_view> names;
  for (const Property property : AllProperties()) {
    names.push_back(PropertyName(property));
    if (given.value != names.back()) continue;
    flags.run.claims.push_back(property);
    return absl::OkStatus();
  }
  return Wrong(given,
               absl::StrCat("expected one of ", absl::StrJoin(names, ", ")));
}

std::string PrintMode(const FlagRow<Flags>& row, const Flags& flags) {
  if (!flags.run.mode.has_value()) return "";
  if (flags.run.mode == kExternalMode) return ExecFlag();
  return PrintFlag(row.name, RowOf(*flags.run.mode).name);
}

std::string PrintLiars(const FlagRow<Flags>& row, const Flags& flags) {
  const RunOptions& options = flags.run;
  if (options.liars.has_value()) {
    return PrintFlag(row.name, absl::StrCat(*options.liars));
  }
  if (!options.liars_above_f.has_value()) return "";
  const int above = *options.liars_above_f;
  return PrintFlag(row.name, above > 0 ? absl::StrCat("f+", above) : "f");
}

std::string PrintClaims(const FlagRow<Flags>& row, const Flags& flags) {
  std::string text;
  for (const Property claim : flags.run.claims) {
    absl::StrAppend(&text, PrintFlag(row.name, PropertyName(claim)));
  }
  return text;
}

}  // namespace

absl::Span<const FlagRow<Flags>> FlagTable() { return kFlags; }

std::string PrintOptions(const RunOptions& options) {
  Flags flags;
  flags.run = options;
  std::string text;
  for (const FlagRow<Flags>& row : kFlags) {
    if (row.print != nullptr) text += row.print(row, flags);
  }
  return text;
}

}  // namespace distdb::sim
