#include "sim/command/summary.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "sim/campaign/results_file.h"
#include "sim/campaign/tier.h"
#include "sim/command/junit.h"
#include "sim/command/program.h"
#include "sim/command/report.h"
#include "sim/observe/fault_counters.h"
#include "sim/run/write_file.h"

namespace distdb::sim {
namespace {

// What each count stands for, in a declared mode. Its author need not know distdb's terms.
absl::string_view MeaningOfFault(absl::string_view name) {
  constexpr std::pair<FaultName, absl::string_view> kMeanings[] = {
      {FaultName::kPartition,
       "two groups of nodes are cut off from each other"},
      {FaultName::kOneWayPartition,
       "two groups of nodes are cut off in one direction"},
      {FaultName::kWithholding, "a Byzantine node withholds a message"},
      {FaultName::kAimedFault,
       "a crash or a partition follows an unusual answer of a node"},
#define DISTDB_FAULT_MEANING(enumerator, text, what) \
  {FaultName::enumerator, what},
      DISTDB_FAULT_LIST(DISTDB_FAULT_MEANING)
#undef DISTDB_FAULT_MEANING
  };
  for (const auto& [fault, meaning] : kMeanings) {
    if (FaultNameText(fault) == name) return meaning;
  }
  return "";
}

void PrintFaults(const Results& results, std::FILE* out) {
  const bool explains = !results.outputs.empty();
  absl::FPrintF(out, "%-20s %14s %16s%s\n", "fault", "injected",
                "in % of seeds", explains ? "  counted when" : "");
  for (const absl::string_view name : results.RelevantFaults()) {
    const Results::Strikes strikes = results.StrikesOf(name);
    absl::FPrintF(out, "%-20s %14d %16.1f%s\n", name, strikes.count,
                  results.PercentOfSeeds(strikes.seeds),
                  explains ? absl::StrCat("  ", MeaningOfFault(name)) : "");
  }
}

// The first seed without a result may be one that hangs.
void PrintTimeLimits(const Results& results, std::FILE* out) {
  const Campaign& campaign = results.campaign;
  for (const auto& [index, progress] : results.shards) {
    const uint64_t share =
        Shard{index, campaign.shards}.ShareOf(campaign.seeds);
    if (!progress.complete || progress.seeds() == share) continue;
    absl::FPrintF(
        out,
        "time limit reached%s after %d%s seeds; the first seed without a "
        "result is %d\n",
        campaign.shards == 1 ? "" : absl::StrCat(" in shard ", index),
        progress.seeds(), share == 0 ? "" : absl::StrCat(" of ", share),
        campaign.first_seed + index + progress.next * campaign.shards);
  }
}

void PrintCoverage(const Results& results, std::FILE* out) {
  std::vector<std::string> modes;
  modes.reserve(results.modes.size());
  for (const auto& [mode, runs] : results.modes) {
    modes.push_back(absl::StrCat(mode, " (", runs.seeds, ")"));
  }
  if (results.outputs.empty()) {
    absl::FPrintF(out, "seeds per mode: %s\n", absl::StrJoin(modes, ", "));
  } else {
    absl::FPrintF(
        out, "%s\n",
        absl::StrJoin(results.outputs, ", ", absl::PairFormatter(": ")));
  }
  const std::string unchecked =
      absl::StrJoin(results.UncheckedProperties(), ", ");
  absl::FPrintF(out, "not checked: %s\n",
                unchecked.empty() ? "none" : unchecked);
  const auto tell = [&](absl::string_view what, uint64_t seeds,
                        absl::string_view why) {
    absl::FPrintF(out, "%s: in %d seeds (%.2f%%) %s\n", what, seeds,
                  results.PercentOfSeeds(seeds), why);
  };
  for (const auto& [why, seeds] : results.untraced) {
    tell("no trace", seeds, why);
  }
  if (results.excused > 0)
    tell("excused", results.excused,
         "Liveness was waived for a TTL that was refused because no majority "
         "of the clocks agreed, or for a write that was refused because a "
         "faulty member's watermark blocked the collection of payloads");
  if (results.gave_up == 0) return;
  tell("given up", results.gave_up,
       "the search for a linearization took too long, or the right reply was "
       "unknown, so a wrong reply may have been missed");
}

}  // namespace

void PrintFailure(const Results::Failure& failure, std::FILE* out) {
  absl::FPrintF(out, "FAIL seed=%d property=%s replay: %s\n", failure.seed,
                failure.property, CommandLine("replay " + failure.Flags()));
}

void PrintSummary(const Results& results, absl::string_view missing,
                  std::FILE* out) {
  PrintFaults(results, out);
  PrintCoverage(results, out);
  PrintTimeLimits(results, out);
  for (const auto& [name, cause] : results.CausesByFrequency()) {
    absl::FPrintF(out, "cause of %d: %s\n  shortest: %s\n", cause.seeds, name,
                  CommandLine("shrink " + cause.shortest.Flags()));
  }
  if (!missing.empty()) absl::FPrintF(out, "INCOMPLETE: %s\n", missing);
  const Results::Runs& total = results.total;
  absl::FPrintF(out, "seeds=%d failed=%d events=%d events_per_second=%d\n",
                total.seeds, total.failed, total.events,
                results.PerSecond(total.events));
}

absl::Status WriteResultFiles(const Results& results, absl::string_view missing,
                              const Flags& flags) {
  absl::Status status;
  const auto write = [&](absl::string_view flag, const std::string& path,
                         auto text) {
    if (path.empty()) return;
    const absl::Status written = ReplaceFile(text(), path);
    if (written.ok()) return;
    status.Update(
        absl::UnavailableError(absl::StrCat(flag, ": ", written.message())));
  };
  write("--json", flags.json,
        [&] { return ResultsJson(results, missing.empty()); });
  write("--junit", flags.junit, [&] { return JunitXml(results, missing); });
  write("--report", flags.report, [&] { return ReportPage(results, missing); });
  return status;
}

int RefuseCampaign(absl::string_view why, Flags flags) {
  absl::FPrintF(stderr, "sim: %s\n", why);
  flags.json.clear();  // It may hold hours of work.
  WriteResultFiles(Results(), why, flags).IgnoreError();
  return 2;
}

int ExitCodeOf(const Results& results, absl::string_view missing) {
  if (results.total.failed > 0) return 1;
  return missing.empty() ? 0 : kExitIncomplete;
}

}  // namespace distdb::sim
