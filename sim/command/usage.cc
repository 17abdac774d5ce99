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
     "one run, and what became of it"},
    {"replay", " --tape=FILE [--write_tape=FILE] [VIEW] [SHAPE]",
     "the same with these decisions"},
    {"replay", " --bytes=FILE [--write_tape=FILE] [VIEW] [SHAPE]",
     "what a fuzzer has found (sim/schedules)"},
    {"replay", " SCENARIO.textproto [--check] [--trace=FILE] [VIEW]",
     "a run written by hand, and whether what it expects came true"},
    {"replay", " --recording=FILE [VIEW]",
     "what a node recorded (distdb serve --record=FILE), and whether\n"
     "it is the same"},
    {"fuzz",
     " --seeds=N [--first_seed=K] [--jobs=J] [--time=60s] [--traces=DIR|-]\n"
     "         [--shard=I/N] [--json=FILE [--resume]] [--junit=FILE] "
     "[--report=FILE.html] [SHAPE]",
     "many runs, and those that failed"},
    {"fuzz", " --guide=states|random --seeds=N [--traces=-]",
     "schedules of the model that `explore` explores, and the states\n"
     "they reach"},
    {"merge", " FILE.json… [--json=FILE] [--junit=FILE] [--report=FILE.html]",
     "joins the shards of a campaign, and names those that are missing"},
    {"hashes", " --seeds=N [--first_seed=K] [SHAPE]",
     "a line `SEED HASH` for each run"},
    {"mutants", " [--mutant=NAME] [--seeds=N] [--first_seed=K] [SHAPE]",
     "plants each bug of core and looks for it"},
    {"mutants", " --shrink [--out=DIR] [--mutant=NAME] [SHAPE]",
     "and shrinks what it has found"},
    {"mutants",
     " --guards [--time=25s] [--survivors=FILE] [--mutant=PLACE] [--jobs=J]",
     "how many mechanical mutants that much CPU time of `fuzz` finds"},
    {"mutants",
     " --compare [--fuzzer=FILE] [--time=2s] [--mutant=NAME] [SHAPE]",
     "how soon each schedule finds them"},
    {"shrink",
     " --seed=N|--tape=FILE|--bytes=FILE [--out=FILE.textproto] [SHAPE]",
     "the few events without which nothing would have failed, as a\n"
     "scenario"},
    {"shrink", " SCENARIO.textproto [--out=FILE.textproto] [--mutant=NAME]",
     "the same of a scenario"},
    {"help", "", "this text"},
    {"version", "", "the name and the version of this program"},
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
  absl::StrAppend(&text, "Where a command has them:\n", HelpOf(""),
                  "VIEW, of one run:\n", HelpOf("VIEW"),
                  "SHAPE: the seed draws what is not given, but never modes "
                  "raft and ordered:\n",
                  HelpOf("SHAPE"));
  return text;
}

}  // namespace distdb::sim
