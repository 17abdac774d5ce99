#include "sim/command/usage.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/modes.h"
#include "sim/command/flags_table.h"
#include "sim/command/program.h"

namespace distdb::sim {
namespace {

// A way to use a command. Those of one command follow each other.
struct Form {
  absl::string_view command;
  absl::string_view arguments;
  absl::string_view what;
};
constexpr Form kForms[] = {
    {"replay",
     " --seed=N [--check] [--trace=FILE] [--write_tape=FILE] [VIEW] [SHAPE]",
     "runs one seed and reports the outcome"},
    {"replay", " --tape=FILE [--write_tape=FILE] [VIEW] [SHAPE]",
     "replays a tape of random decisions"},
    {"replay", " --bytes=FILE [--write_tape=FILE] [VIEW] [SHAPE]",
     "replays a fuzzer input (sim/schedules)"},
    {"replay", " SCENARIO.textproto [--check] [--trace=FILE] [VIEW]",
     "runs a scripted scenario and checks its expectations"},
    {"replay",
     " --exec=COMMAND --seed=N|SCENARIO.textproto [--inputs=DIR] [CHECK] "
     "[VIEW]",
     "runs a seed or a scenario of your own protocol"},
    {"replay", " --recording=FILE [VIEW]",
     "replays a node's recording (distdb serve --record=FILE) and\n"
     "checks for divergence"},
    {"fuzz",
     " --seeds=N [--first_seed=K] [--jobs=J] [--time=60s] [--traces=DIR|-]\n"
     "         [--shard=I/N] [--json=FILE [--resume]] [--junit=FILE] "
     "[--report=FILE.html] [SHAPE]",
     "runs many seeds and reports the failures"},
    {"fuzz",
     " --exec=COMMAND [--seeds=100] [CHECK] [--nodes=n] [--liars=N] [--tamper]",
     "does so with your own protocol, in any language"},
    {"fuzz", " --guide=states|random --seeds=N [--traces=-]",
     "samples schedules of the `explore` model and counts the states\n"
     "reached"},
    {"merge", " FILE.json… [--json=FILE] [--junit=FILE] [--report=FILE.html]",
     "merges a campaign's shards and reports missing ones"},
    {"hashes", " --seeds=N [--first_seed=K] [--exec=COMMAND [CHECK]] [SHAPE]",
     "prints `SEED HASH` for each run"},
    {"mutants", " [--mutant=NAME] [--seeds=N] [--first_seed=K] [SHAPE]",
     "enables each mutant in turn and searches for a violation"},
    {"mutants", " --shrink [--out=DIR] [--mutant=NAME] [SHAPE]",
     "also shrinks each failing run"},
    {"mutants",
     " --guards [--time=25s] [--survivors=FILE] [--mutant=PLACE] [--jobs=J]",
     "counts the guard mutants that fuzzing kills in the given CPU time"},
    {"mutants",
     " --compare [--fuzzer=FILE] [--time=2s] [--mutant=NAME] [SHAPE]",
     "compares how quickly each schedule kills the mutants"},
    {"shrink",
     " --seed=N|--tape=FILE|--bytes=FILE [--out=FILE.textproto] [SHAPE]",
     "reduces a failing run to the events that the violation needs,\n"
     "as a scenario"},
    {"shrink", " SCENARIO.textproto [--out=FILE.textproto] [--mutant=NAME]",
     "shrinks a failing scenario"},
    {"shrink",
     " --exec=COMMAND --seed=N|SCENARIO.textproto [CHECK] "
     "[--out=FILE.textproto]",
     "shrinks a failure of your own protocol"},
    {"help", "", "prints this help"},
    {"version", "", "prints the program's name and version"},
};

std::string HelpOf(absl::string_view section) {
  // Programs add modes of their own (core/modes.h).
  const std::string modes =
      absl::StrReplaceAll(ModeNames(), {{", ", "|"}, {" or ", "|"}});
  std::string lines;
  for (FlagRow<Flags> flag : FlagTable()) {
    if (flag.takers.section != section) continue;
    if (flag.form == "MODES") flag.form = modes;
    absl::StrAppend(&lines, HelpLines(flag));
  }
  return lines;
}

}  // namespace

std::vector<absl::string_view> CommandNames() {
  std::vector<absl::string_view> names;
  for (const Form& form : kForms) {
    if (names.empty() || names.back() != form.command) {
      names.push_back(form.command);
    }
  }
  return names;
}

std::string Usage() {
  std::string text;
  for (const Form& form : kForms) {
    absl::StrAppend(&text, HelpLines(absl::StrCat(ProgramName(), " ",
                                                  form.command, form.arguments),
                                     form.what));
  }
  absl::StrAppend(
      &text, "Where a command accepts them, the flags are:\n", HelpOf(""),
      "CHECK flags judge the states that the nodes of --exec report:\n",
      HelpOf("CHECK"), "VIEW flags display one run:\n", HelpOf("VIEW"),
      "SHAPE flags constrain runs; the seed generates the rest, "
      "but never selects mode raft or ordered:\n",
      HelpOf("SHAPE"));
  return text;
}

}  // namespace distdb::sim
