#include "sim/command/check_flags.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/modes.h"
#include "sim/campaign/mode_mix.h"
#include "sim/checkers/claims.h"
#include "sim/external/external_mode.h"
#include "sim/plan/changes.h"
#include "sim/plan/declaration.h"
#include "sim/trace/tracer.h"

namespace distdb::sim {
namespace {

// What cannot be, and what to say then.
struct FlagRule {
  bool (*is_broken)(const Flags& flags);
  absl::string_view fix;
};

bool HasOneRun(const Flags& flags);
bool OverwritesResults(const Flags& flags);
bool ShapesRuns(const Flags& flags);
bool ShapesBeyondModel(const Flags& flags);
bool EndsBeforeItBegins(const Focus& focus);

constexpr FlagRule kRules[] = {
    {[](const Flags& flags) {
       return !flags.inputs.empty() && flags.exec.empty();
     },
     "--inputs: requires --exec"},
    {[](const Flags& flags) {
       return flags.command == "fuzz" && !flags.seeds && !flags.time;
     },
     "fuzz: pass --seeds=N, such as --seeds=10000, or --time=60s"},
    {[](const Flags& flags) {
       return flags.run.pct_depth && flags.run.schedule != Schedule::kPct;
     },
     "--pct_depth: requires --schedule=pct"},
    {[](const Flags& flags) {
       return !flags.guide.empty() && ShapesBeyondModel(flags);
     },
     "--guide: of the SHAPE flags, only --nodes, --quorum_policy and --mutant "
     "are supported, and only with one job"},
    {[](const Flags& flags) {
       return !flags.guide.empty() && !flags.report.empty();
     },
     "--guide: cannot be combined with --report"},
    {[](const Flags& flags) {
       return !flags.guide.empty() && !flags.traces.empty() &&
              flags.traces != "-";
     },
     "--guide: traces can only go to standard output; pass --traces=-"},
    {[](const Flags& flags) {
       return flags.traces == "-" && flags.jobs.value_or(1) != 1;
     },
     "--traces=-: only one job can write to standard output; omit --jobs"},
    {[](const Flags& flags) {
       return flags.command == "hashes" && !flags.seeds;
     },
     "hashes: pass --seeds=N, such as --seeds=1000"},
    {[](const Flags& flags) {
       return flags.command == "replay" && !HasOneRun(flags);
     },
     "replay: pass exactly one of --seed=N, a scenario file, --tape=FILE, "
     "--bytes=FILE or --recording=FILE"},
    {[](const Flags& flags) {
       return !flags.write_tape.empty() &&
              (!flags.files.empty() || !flags.recording.empty());
     },
     "replay: --write_tape requires --seed, --bytes or --tape; scenarios and "
     "recordings make no random decisions"},
    {[](const Flags& flags) {
       return flags.command == "shrink" && !HasOneRun(flags);
     },
     "shrink: pass exactly one of --seed=N, a scenario file, --tape=FILE or "
     "--bytes=FILE"},
    {[](const Flags& flags) {
       return flags.command == "mutants" && !flags.out.empty() && !flags.shrink;
     },
     "mutants: --out=DIR requires --shrink"},
    {[](const Flags& flags) {
       return flags.command == "mutants" && !flags.compare &&
              ((flags.time && !flags.guards) || !flags.fuzzer.empty());
     },
     "mutants: --fuzzer requires --compare, and --time requires --compare or "
     "--guards"},
    {[](const Flags& flags) {
       return flags.compare && (flags.shrink || flags.seeds ||
                                flags.run.schedule != Schedule::kSwarm);
     },
     "mutants: --compare runs every schedule, limited by --time; omit "
     "--shrink, --seeds and --schedule"},
    {[](const Flags& flags) {
       return !flags.recording.empty() &&
              (ShapesRuns(flags) || flags.check || !flags.trace.empty());
     },
     "replay: a recording holds the inputs of one node; --recording can only "
     "be combined with --lanes, --transcript, --mermaid, --html, --from, --to, "
     "--instance, --node and --mutant"},
    {[](const Flags& flags) {
       return flags.views.focus.Any() && !flags.views.Any();
     },
     "replay: --from, --to, --instance and --node filter a view; also pass "
     "--lanes, --transcript, --mermaid=FILE or --html=FILE"},
    {[](const Flags& flags) {
       return flags.run.changes &&
              !(flags.traces.empty() && flags.trace.empty());
     },
     "--changes: TLC traces do not support reconfiguration; omit either "
     "--changes or the trace flag"},
    {[](const Flags& flags) {
       return !flags.guide.empty() &&
              (flags.all_modes || flags.shard != Shard() ||
               !flags.json.empty() || !flags.junit.empty());
     },
     "--guide: explores one model in one process; omit --mode=all, --shard, "
     "--json and --junit"},
    {[](const Flags& flags) {
       return !flags.traces.empty() &&
              (flags.all_modes ||
               !HasTraces(flags.run.mode.value_or(Config().mode)));
     },
     "--traces: only the modes bracha, raft and ordered support TLC traces; "
     "select one with --mode, or pass --exec"},
    {[](const Flags& flags) {
       return flags.command == "mutants" && !flags.guards &&
              (flags.jobs || !flags.survivors.empty());
     },
     "mutants: --jobs and --survivors require --guards"},
    {[](const Flags& flags) {
       return flags.guards && (flags.shrink || flags.compare || flags.run.mode);
     },
     "mutants: --guards chooses the modes itself; omit --mode, --shrink and "
     "--compare"},
    {[](const Flags& flags) {
       return flags.run.grants && flags.run.mode != Mode::kOrdered;
     },
     "--grants requires --mode=ordered"},
    {[](const Flags& flags) {
       return flags.run.overload && !AllowsOverload(flags.run);
     },
     "--overload requires a built-in mode and generates its own faults; omit "
     "--liars, --tamper, --changes, --grants, --etcd, --writes, --hours, "
     "--corners and --schedule"},
    {[](const Flags& flags) {
       return flags.run.patient && !AllowsPatient(flags.run);
     },
     "--patient requires --mode=ordered and generates its own faults; omit "
     "all other flags that shape a run, except --nodes with 4 or more"},
    {&OverwritesResults,
     "--json, --junit, --report: one would overwrite other results; use a "
     "separate file for each"},
    {[](const Flags& flags) { return flags.resume && flags.json.empty(); },
     "--resume: requires --json=FILE, the results to resume from"},
    {[](const Flags& flags) {
       return flags.command == "merge" && flags.files.empty();
     },
     "merge: pass the files written by `fuzz --shard=I/N --json=FILE`"},
    {[](const Flags& flags) { return EndsBeforeItBegins(flags.views.focus); },
     "replay: --to must not be earlier than --from"},
};

// `merge a.json b.json --json=a.json` loses nothing.
bool OverwritesResults(const Flags& flags) {
  const auto resolve = [](const std::string& path) {
    std::error_code error;
    return std::filesystem::absolute(path, error).lexically_normal();
  };
  std::set<std::filesystem::path> taken = {resolve(flags.json)};
  for (const std::string& file : flags.files) taken.insert(resolve(file));
  for (const std::string& file : {flags.junit, flags.report}) {
    if (!file.empty() && !taken.insert(resolve(file)).second) return true;
  }
  return false;
}

bool HasOneRun(const Flags& flags) {
  return int{flags.seed.has_value()} + int{!flags.files.empty()} +
             int{!flags.recording.empty()} + int{!flags.tape.empty()} +
             int{!flags.bytes.empty()} ==
         1;
}

// Whether a flag says what the run is like, beside a planted bug.
bool ShapesRuns(const Flags& flags) {
  RunOptions options = flags.run;
  options.mutant.clear();
  if (options.mode == kExternalMode) options.mode.reset();
  return !PrintOptions(options).empty();
}

// A small model knows few of the flags.
bool ShapesBeyondModel(const Flags& flags) {
  RunOptions others = flags.run;
  others.mode.reset();
  others.nodes.reset();
  others.quorum_policy = RunOptions().quorum_policy;
  others.mutant.clear();
  others.rare_events = true;
  return !RowOf(flags.run.mode.value_or(Config().mode)).is_specified ||
         !PrintOptions(others).empty() || flags.jobs.value_or(1) != 1;
}

// A time and a number cannot be compared before the run.
bool EndsBeforeItBegins(const Focus& focus) {
  return focus.from && focus.to && focus.from->index() == focus.to->index() &&
         *focus.to < *focus.from;
}

// Its runs follow from its declaration.
absl::Status CheckDeclared(const Flags& flags) {
  RunOptions others = flags.run;
  if (!flags.exec.empty() &&
      (others.mode != kExternalMode || !flags.guide.empty() ||
       !flags.recording.empty())) {
    return absl::InvalidArgumentError(
        "--exec: cannot be combined with --mode, --guide or --recording");
  }
  if (!others.mode.has_value() || DeclarationOf(*others.mode) == nullptr)
    return absl::OkStatus();
  others.mode.reset();
  others.nodes = others.liars = others.liars_above_f = std::nullopt;
  others.tamper = false;
  others.claims.clear();
  const std::string unfit = PrintOptions(others);
  if (unfit.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      unfit.substr(1),
      ": does not apply to this protocol, whose runs only --nodes, --liars, "
      "--tamper and --claim can shape"));
}

absl::Status CheckLiars(const RunOptions& options) {
  Config config;
  config.mode = options.mode.value_or(config.mode);
  config.nodes = options.nodes.value_or(4);
  const int nodes = config.nodes;
  const int liars = LiarsOf(options, FaultBudget(config)).value_or(0);
  if (liars < nodes) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("--liars=", options.liars_above_f.has_value() ? "f+" : "",
                   options.liars_above_f.value_or(liars), ": at least one of ",
                   nodes, nodes == 1 ? " node" : " nodes",
                   " must be honest; lower --liars or raise --nodes"));
}

absl::Status CheckTamper(const Flags& flags) {
  const RunOptions& options = flags.run;
  if (!options.tamper) return absl::OkStatus();
  if (flags.all_modes ? std::ranges::any_of(ModeMix(options).variants(),
                                            &RunOptions::tamper)
                      : MayHaveByzantineNodes(options)) {
    return absl::OkStatus();
  }
  if (LiarsOf(options, /*f=*/0).has_value()) {
    return absl::InvalidArgumentError(
        "--tamper: --liars allows no Byzantine node here; pass --liars=1 or "
        "more, or omit --tamper");
  }
  if (options.mode == kExternalMode && !RowOf(kExternalMode).survives_liars) {
    return absl::InvalidArgumentError(
        "--tamper: the program does not tolerate \"byzantine\"; declare that "
        "in "
        "its answer to `hello`, or pass --liars=N");
  }
  if (options.mode.has_value() && !RowOf(*options.mode).survives_liars) {
    return absl::InvalidArgumentError(
        "--tamper: this mode has no Byzantine nodes; pass --mode=ordered, "
        "--mode=bracha or --liars=N");
  }
  return absl::InvalidArgumentError(
      "--tamper: a cluster this small tolerates no Byzantine node (f = 0); "
      "raise --nodes, or pass --liars=N");
}

absl::Status CheckClaimsOf(const RunOptions& options) {
  // Of the modes that seeds draw the default can be held to most.
  const Mode mode = options.mode.value_or(Config().mode);
  if (options.changes && HasEpochs(mode) && !options.claims.empty()) {
    return absl::InvalidArgumentError(
        "--claim: no further property can be checked across the epochs of "
        "bracha and broadcast; omit --claim or --changes");
  }
  if (options.changes && !HasEpochs(mode) &&
      !CheckClaim(mode, Property::kChangesEnd).ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--changes: mode ", RowOf(mode).name,
                     " does not support reconfiguration; pass --mode=raft or "
                     "--mode=ordered"));
  }
  if (options.etcd && !CheckClaim(mode, Property::kEtcdWatches).ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--etcd: mode ", RowOf(mode).name,
                     " has no revisions, which the etcd service needs; pass "
                     "--mode=raft or --mode=ordered"));
  }
  for (const Property property : options.claims) {
    const absl::Status status = CheckClaim(mode, property);
    if (status.ok()) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("--claim=", PropertyName(property), ": ",
                     absl::string_view(status.message())));
  }
  return absl::OkStatus();
}

absl::Status CheckFiles(const Flags& flags) {
  if (flags.files.empty() || flags.command == "merge") return absl::OkStatus();
  const bool takes_one = flags.command == "replay" || flags.command == "shrink";
  if (!takes_one || flags.files.size() > 1) {
    return absl::InvalidArgumentError(absl::StrCat(
        flags.files.back(), ": unexpected argument; flags begin with --"));
  }
  if (!ShapesRuns(flags)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      flags.command, ": ", PrintOptions(flags.run).substr(1),
      ": cannot be combined with a scenario; set it in the scenario file"));
}

}  // namespace

absl::Status CheckTogether(const Flags& flags) {
  absl::Status status = CheckDeclared(flags);
  status.Update(CheckLiars(flags.run));
  // A scenario has a mode of its own.
  if (status.ok() && flags.run.changes) status = CheckFiles(flags);
  if (flags.all_modes) {
    const ModeMix mix(flags.run);
    for (const RunOptions& variant : mix.variants()) {
      status.Update(CheckLiars(variant));
      status.Update(CheckClaimsOf(variant));
    }
  } else {
    status.Update(CheckClaimsOf(flags.run));
  }
  if (!status.ok()) return status;
  for (const FlagRule& rule : kRules) {
    if (rule.is_broken(flags)) return absl::InvalidArgumentError(rule.fix);
  }
  status = CheckFiles(flags);
  return status.ok() ? CheckTamper(flags) : status;
}

}  // namespace distdb::sim
