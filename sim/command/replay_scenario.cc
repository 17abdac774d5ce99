#include "sim/command/replay_scenario.h"

#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "sim/command/exec.h"
#include "sim/command/program.h"
#include "sim/narration/value_names.h"
#include "sim/observe/json_value.h"
#include "sim/plan/describe_plan.h"
#include "sim/run/hash_trail.h"
#include "sim/scenario/load.h"
#include "sim/scenario/run.h"
#include "sim/shrink/needed.h"
#include "sim/shrink/violation_explainer.h"
#include "sim/trace/tracer.h"
#include "sim/trace/write_trace.h"
#include "sim/viewer/views.h"

namespace distdb::sim {
namespace {

// The first event that differs between two runs, or nothing.
std::optional<std::string> FirstDifference(const Scenario& scenario) {
  HashTrail first;
  Observer* const watching[] = {&first};
  RunScenario(scenario, watching);
  HashTrail second(&first);
  Observer* const again[] = {&second};
  RunScenario(scenario, again);
  return second.Difference();
}

// What the viewer's page tells of the run.
PageAbout AboutRun(const ReplayOptions& options, const Scenario& scenario,
                   const RunResult& run, const std::string& explanation) {
  PageAbout about = {
      .title = scenario.name,
      .command = CommandLine(absl::StrCat("replay ", options.path, ExecFlag())),
      .about =
          absl::StrSplit(DescribePlan(scenario.plan), '\n', absl::SkipEmpty()),
      .result = ResultWord(run),
      .violation = run.violation,
      .explanation = explanation,
      .focus = {}};
  about.about.insert(about.about.begin(), scenario.intent);
  return about;
}

void Refuse(absl::string_view why, ReplayOutput& output) {
  output.err = absl::StrCat("sim: ", why, "\n");
  output.exit_code = 2;
}

void Run(const ReplayOptions& options, const Scenario& scenario,
         ReplayOutput& output) {
  // The transcript has a frame of its own here.
  ViewFlags flags = options.views;
  flags.transcript = false;
  output.err = TellMissing(flags.focus, scenario.plan.nodes());
  Views views(flags, options.terminal, &scenario.plan,
              ValueNames(scenario.values), {},
              flags.Any() ? LocateViolation(scenario) : std::nullopt);
  std::vector<Observer*> observers = views.observers();
  std::unique_ptr<Tracer> trace;
  if (!options.trace.empty()) {
    trace = MakeTracer(scenario.plan, scenario.name);
    if (trace == nullptr) {
      return Refuse(
          absl::StrCat("--trace: ", options.path, " has no trace, because ",
                       WhyUntraced(scenario.plan)),
          output);
    }
    observers.push_back(trace.get());
  }
  ViolationExplainer violation_explainer(&scenario.plan,
                                         ValueNames(scenario.values));
  observers.push_back(&violation_explainer);
  ScenarioResult result = RunScenario(scenario, observers);
  if (trace != nullptr) {
    const absl::Status written = WriteTrace(trace->Text(), options.trace);
    if (!written.ok()) return Refuse(written.message(), output);
  }
  std::string explanation;
  if (result.run.violation.has_value()) {
    const Violation& violation = *result.run.violation;
    explanation = absl::StrCat(
        violation_explainer.Explain(violation),
        TellNeeded(
            scenario, violation.property,
            CommandLine(absl::StrCat("shrink ", options.path, ExecFlag()))));
  }
  if (const absl::Status written = views.WriteFiles(
          AboutRun(options, scenario, result.run, explanation));
      !written.ok()) {
    return Refuse(written.message(), output);
  }
  std::string word = ResultWord(result.run);
  if (options.check) {
    const std::optional<std::string> difference = FirstDifference(scenario);
    if (difference.has_value()) {
      word = absl::StrCat("violated:", PropertyName(Property::kNondeterminism));
      result.missed.push_back(*difference);
    }
  }
  if (options.views.transcript) {
    absl::StrAppend(&output.out, TellScenario(scenario, options.views.focus),
                    "\n");
  }
  if (options.views.lanes) {
    absl::StrAppend(&output.out, views.LanesText(), "\n");
  }
  if (result.run.violation.has_value()) {
    const Violation& violation = *result.run.violation;
    const bool needs_period = violation.what == violation.Summary() &&
                              !absl::EndsWith(violation.what, ".");
    // A transcript ends with it already.
    if (!options.views.transcript || options.views.lanes)
      absl::StrAppend(&output.out, violation.what, needs_period ? ".\n" : "\n");
    output.out += explanation;
  }
  for (const std::string& warning : UnfiredActions(scenario, result.run)) {
    absl::StrAppend(&output.err, "warning: ", warning, "\n");
  }
  for (const std::string& missed : result.missed) {
    absl::StrAppend(&output.err, "missed: ", missed, "\n");
  }
  absl::StrAppend(&output.out, "scenario=", scenario.name,
                  " events=", result.run.events, " hash=", result.run.hash,
                  " result=", word,
                  " expected=", result.met() ? "met" : "missed", "\n");
  output.exit_code = result.met() ? 0 : 1;
}

}  // namespace

ReplayOutput ReplayScenario(const ReplayOptions& options) {
  const WrittenFieldOrder field_order;
  ReplayOutput output;
  const absl::StatusOr<Scenario> scenario = LoadScenario(options.path);
  if (!scenario.ok()) {
    output.err = absl::StrCat(scenario.status().message(), "\n");
    output.exit_code = 2;
    return output;
  }
  Run(options, *scenario, output);
  return output;
}

}  // namespace distdb::sim
