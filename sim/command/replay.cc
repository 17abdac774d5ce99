#include "sim/command/replay.h"

#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "sim/checkers/claims.h"
#include "sim/choice/tape_text.h"
#include "sim/command/answers.h"
#include "sim/command/program.h"
#include "sim/narration/columns.h"
#include "sim/narration/terminal.h"
#include "sim/narration/violation_mark.h"
#include "sim/observe/describe.h"
#include "sim/observe/json_value.h"
#include "sim/plan/changes.h"
#include "sim/plan/describe_plan.h"
#include "sim/run/hash_trail.h"
#include "sim/run/run.h"
#include "sim/run/write_file.h"
#include "sim/shrink/violation_explainer.h"
#include "sim/trace/tracer.h"
#include "sim/trace/write_trace.h"
#include "sim/viewer/views.h"

namespace distdb::sim {
namespace {

void Print(const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
}

std::string DescribeViolation(const Violation& violation) {
  std::string text =
      absl::StrCat("violated: ", PropertyName(violation.property), " at ",
                   DescribeTime(violation.at.value()));
  if (!violation.nodes.empty()) {
    absl::StrAppend(&text, ", nodes ", Describe(violation.nodes));
  }
  if (violation.instance.has_value()) {
    absl::StrAppend(&text, ", instance ", Describe(*violation.instance));
  }
  return absl::StrCat(text, "\n", violation.what, "\n");
}

// What a person needs to know of a violation. `name`: of the answers.
std::string Explain(const Violation& violation,
                    ViolationExplainer& violation_explainer,
                    const std::string& name, const Flags& flags) {
  return absl::StrCat(
      violation_explainer.Explain(violation),
      "To find the events that cause it:\n  ",
      CommandLine(absl::StrCat("shrink --", name, PrintOptions(flags.run))),
      "\n");
}

// What the viewer's page tells of the run.
PageAbout AboutRun(const std::string& name, const Flags& flags,
                   const Plan& plan, const RunResult& result,
                   const std::string& explanation) {
  return {.title = absl::StrReplaceAll(name, {{"=", " "}}),
          .command = CommandLine(
              absl::StrCat("replay --", name, PrintOptions(flags.run))),
          .about = absl::StrSplit(DescribePlan(plan), '\n', absl::SkipEmpty()),
          .result = ResultWord(result),
          .violation = result.violation,
          .explanation = explanation,
          .focus = {}};
}

absl::Status WriteTapeFile(const Tape& tape, const std::string& name,
                           const Flags& flags) {
  return WriteFile(
      absl::StrCat("# The random decisions of ", name, ". Replay them with\n",
                   "#   ",
                   CommandLine(absl::StrCat("replay --tape=", flags.write_tape,
                                            PrintOptions(flags.run))),
                   "\n", WriteTape(tape)),
      flags.write_tape);
}

// Runs it once more; a violation if that is not the same.
std::optional<Violation> CheckAgain(Answers& answers, const Flags& flags,
                                    const HashTrail& first, Time end) {
  HashTrail second(&first);
  Observer* const again[] = {&second};
  answers.Run(flags.run, again);
  const auto difference = second.Difference();
  if (!difference.has_value()) return std::nullopt;
  return Violation{.property = Property::kNondeterminism,
                   .at = end,
                   .nodes = {},
                   .instance = {},
                   .what = *difference};
}

std::optional<ViolationMark> MarkOf(Answers& answers, const Flags& flags) {
  if (!flags.views.Any()) return std::nullopt;
  ViolationLocator locator;
  Observer* const observers[] = {&locator};
  return locator.Locate(answers.Run(flags.run, observers).violation);
}

std::string DescribeUnchecked(const Plan& plan) {
  std::vector<absl::string_view> names;
  for (const Property property : AllProperties()) {
    if (MayClaim(RowOf(plan.config.mode), property) && !Claims(plan, property))
      names.push_back(PropertyName(property));
  }
  return absl::StrCat("not checked across epochs: ", absl::StrJoin(names, ", "),
                      "\n");
}

int Refuse(const absl::Status& why) {
  std::fprintf(stderr, "sim: %s\n", std::string(why.message()).c_str());
  return 2;
}

}  // namespace

int ReplaySeed(const Flags& flags) {
  const WrittenFieldOrder field_order;
  Answers answers;
  if (const absl::Status loaded = answers.Load(flags); !loaded.ok()) {
    return Refuse(loaded);
  }
  const Plan plan = answers.DrawPlan(flags.run);
  std::unique_ptr<Tracer> trace;
  if (!flags.trace.empty()) {
    trace = MakeTracer(plan, absl::StrReplaceAll(answers.name(), {{"=", " "}}));
  }
  if (!flags.trace.empty() && trace == nullptr) {
    return Refuse(absl::InvalidArgumentError(
        absl::StrCat("--trace: ", answers.name(), " has no trace, because ",
                     WhyUntraced(plan), "; try another seed or --mode")));
  }
  const Terminal terminal = LookAtTerminal();
  Print(WrapLines(SummarizeCluster(plan), terminal.width));
  std::fputs(TellMissing(flags.views.focus, plan.nodes()).c_str(), stderr);
  Views views(flags.views, terminal, &plan, ValueNames(), {},
              MarkOf(answers, flags));
  HashTrail trail;
  std::vector<Observer*> watching = views.observers();
  if (trace != nullptr) watching.push_back(trace.get());
  if (flags.check) watching.push_back(&trail);
  ViolationExplainer violation_explainer(&plan, ValueNames());
  watching.push_back(&violation_explainer);
  Tape tape;
  RunResult result = answers.Run(flags.run, watching,
                                 flags.write_tape.empty() ? nullptr : &tape);
  Print(WrapLines(SummarizeFaults(plan, result.faults), terminal.width));
  std::string explanation;
  if (result.violation.has_value()) {
    explanation =
        Explain(*result.violation, violation_explainer, answers.name(), flags);
  }
  absl::Status written;
  if (!flags.write_tape.empty()) {
    written.Update(WriteTapeFile(tape, answers.name(), flags));
  }
  if (trace != nullptr) written.Update(WriteTrace(trace->Text(), flags.trace));
  written.Update(views.WriteFiles(
      AboutRun(answers.name(), flags, plan, result, explanation)));
  if (!written.ok()) return Refuse(written);
  Print(views.TranscriptText());
  Print(views.LanesText());
  if (flags.check) {
    const auto difference = CheckAgain(answers, flags, trail, result.end);
    if (difference.has_value()) {
      result.violation = difference;
      explanation =
          Explain(*difference, violation_explainer, answers.name(), flags);
    } else {
      Print("checked: a second run was identical, event by event\n");
    }
  }
  if (result.violation.has_value()) {
    Print(DescribeViolation(*result.violation));
    Print(explanation);
  } else if (result.gave_up) {
    Print(
        "given up: the search for a linearization took too long, or the "
        "right reply was unknown, so a wrong reply may have been missed\n");
  }
  if (HasEpochChanges(plan)) Print(DescribeUnchecked(plan));
  Print(answers.TellNotApplied());
  Print(absl::StrCat(answers.name(), " events=", result.events,
                     " hash=", result.hash, answers.Suffix(),
                     " result=", ResultWord(result), "\n"));
  return result.violation.has_value() ? 1 : 0;
}

}  // namespace distdb::sim
