#include "sim/campaign/results.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/modes.h"
#include "sim/campaign/tier.h"
#include "sim/observe/fault_counters.h"

namespace distdb::sim {
namespace {

template <typename Map>
void AddEach(const Map& from, Map& to) {
  for (const auto& [key, value] : from) to[key] += value;
}

void KeepLowest(std::map<uint64_t, Results::Failure>& failures) {
  while (failures.size() > Results::kFailuresMax) {
    failures.erase(std::prev(failures.end()));
  }
}

// "shard 1 is", "shards 1, 2 are".
std::string ShardsAre(std::vector<uint64_t> indexes) {
  constexpr size_t kListedMax = 20;
  const size_t count = indexes.size();
  if (count == 1) return absl::StrCat("shard ", indexes[0], " is");
  indexes.resize(std::min(count, kListedMax));
  return absl::StrCat("shards ", absl::StrJoin(indexes, ", "),
                      count > kListedMax
                          ? absl::StrCat(" and ", count - kListedMax, " more")
                          : "",
                      " are");
}

// The length of the word, quotation or bracketed list that `text` begins with.
size_t TokenLength(absl::string_view text) {
  constexpr absl::string_view kOpen = "\"{[(";
  constexpr absl::string_view kClose = "\"}])";
  const size_t bracket = kOpen.find(text[0]);
  const size_t from = bracket == kOpen.npos ? 0 : text.find(kClose[bracket], 1);
  return std::min(text.find(' ', from), text.size());
}

constexpr char kCheckedStates[] = "checked states";

// Among those that have run. A results file may be of a program with other modes.
bool HoldsForAMode(const Results& results, const auto& holds) {
  const auto& modes = results.modes;
  const bool may_be_anything = results.outputs.empty();
  return std::any_of(modes.begin(), modes.end(), [&](const auto& each) {
    const ModeRow* const row = FindMode(each.first);
    return row == nullptr ? may_be_anything : holds(*row);
  });
}

}  // namespace

std::string CauseOf(const Violation& violation) {
  if (!violation.where.empty()) return violation.where;
  absl::string_view text = violation.what;
  // Details follow a colon or the first line.
  text = text.substr(0, std::min(text.find('\n'), text.find(": ")));
  std::vector<absl::string_view> words;
  while (!(text = absl::StripLeadingAsciiWhitespace(text)).empty()) {
    const absl::string_view token = text.substr(0, TokenLength(text));
    text.remove_prefix(token.size());
    const bool is_prose = std::all_of(token.begin(), token.end(), [](char c) {
      return absl::ascii_isalpha(c) || absl::StrContains(",.;'-_", c);
    });
    if (is_prose) {
      words.push_back(token);
    } else if (words.empty() || words.back() != "_") {
      words.emplace_back("_");
    }
  }
  return absl::StrJoin(words, " ");
}

std::string Campaign::Arguments() const {
  return absl::StrCat("fuzz",
                      seeds == 0 ? "" : absl::StrCat(" --seeds=", seeds),
                      " --first_seed=", first_seed, options);
}

absl::Status Campaign::CheckSame(const Campaign& other) const {
  const auto differs = [](absl::string_view what, const auto& its,
                          const auto& own) {
    return absl::FailedPreconditionError(
        absl::StrCat("its ", what, " is `", its, "`, not `", own, "`"));
  };
  if (other.Arguments() != Arguments()) {
    return differs("campaign", other.Arguments(), Arguments());
  }
  if (other.shards != shards) {
    return differs("shard count", other.shards, shards);
  }
  if (other.build != build) return differs("build", other.build, build);
  return absl::OkStatus();
}

void ShardProgress::NoteRun(uint64_t number) {
  DISTDB_CHECK(!HasRun(number), "each seed is counted once");
  ahead.insert(number);
  while (ahead.erase(next) > 0) ++next;
}

void Results::Runs::operator+=(const Runs& other) {
  seeds += other.seeds;
  failed += other.failed;
  events += other.events;
}

void Results::Strikes::operator+=(const Strikes& other) {
  count += other.count;
  seeds += other.seeds;
}

void Results::Cause::operator+=(const Cause& other) {
  if (seeds == 0 || std::tie(other.shortest.events, other.shortest.seed) <
                        std::tie(shortest.events, shortest.seed)) {
    shortest = other.shortest;
  }
  seeds += other.seeds;
}

std::string Results::Failure::Flags() const {
  return absl::StrCat("--seed=", seed, options);
}

void Results::Add(const SeedReport& report, const std::string& options) {
  const Runs run{.seeds = 1, .failed = report.failed, .events = report.events};
  total += run;
  const std::string mode(report.nodes > 0 ? RowOf(report.mode).name : "");
  if (report.nodes > 0) {
    modes[mode] += run;
    sizes[report.nodes] += run;
  }
  if (report.excused > 0) ++excused;
  if (report.gave_up) ++gave_up;
  if (report.outputs.has_value()) {
    outputs["decisions"] += report.outputs->decisions;
    outputs["replies"] += report.outputs->replies;
    if (const std::optional<uint64_t> states = report.outputs->checked_states) {
      outputs[kCheckedStates] += *states;
      if (*states == 0) ++outputs["runs without a checked state"];
    }
  }
  if (report.untraced != nullptr) ++untraced[report.untraced];
  for (size_t i = 0; i < CurrentTier().faults.size(); ++i) {
    const auto name = static_cast<FaultName>(i);
    if (report.faults[name] == 0) continue;
    faults[std::string(CurrentTier().faults[i])] +=
        {.count = report.faults[name], .seeds = 1};
  }
  for (const Property property : AllProperties()) {
    const bool broke = report.failed && report.property == property;
    if (!broke && !report.checked[static_cast<size_t>(property)]) continue;
    properties[std::string(PropertyName(property))] +=
        {.seeds = 1, .failed = broke, .events = report.events};
  }
  if (!report.failed) return;
  Failure failure{.seed = report.seed,
                  .options = options,
                  .property = std::string(PropertyName(report.property)),
                  .events = report.events};
  const std::string cause =
      mode.empty() ? ": the worker process died"
                   : absl::StrCat(" in ", mode, ": ", report.cause.data());
  causes[failure.property + cause] += {.seeds = 1, .shortest = failure};
  failures[report.seed] = failure;
  KeepLowest(failures);
}

absl::Status Results::Merge(const Results& other) {
  if (absl::Status same = campaign.CheckSame(other.campaign); !same.ok()) {
    return same;
  }
  for (const auto& [index, progress] : other.shards) {
    if (!shards.contains(index)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("shard ", index, " is also in an earlier file"));
  }
  shards.insert(other.shards.begin(), other.shards.end());
  total += other.total;
  AddEach(other.modes, modes);
  AddEach(other.sizes, sizes);
  AddEach(other.properties, properties);
  AddEach(other.faults, faults);
  AddEach(other.causes, causes);
  AddEach(other.untraced, untraced);
  AddEach(other.outputs, outputs);
  excused += other.excused;
  gave_up += other.gave_up;
  failures.insert(other.failures.begin(), other.failures.end());
  KeepLowest(failures);
  return absl::OkStatus();
}

std::string Results::Missing(bool needs_all_shards) const {
  const auto is_zero = [](const auto& count) { return count.second == 0; };
  if (const auto states = outputs.find(kCheckedStates);
      states != outputs.end() && is_zero(*states))
    return "the checker has judged no run; let the nodes report each change of "
           "their `state`, and check that the specification's assumptions hold";
  if (!outputs.empty() && std::ranges::all_of(outputs, is_zero))
    return "no node has decided anything or answered a call";
  std::vector<uint64_t> absent;
  for (uint64_t i = 0; needs_all_shards && i < campaign.shards; ++i) {
    if (!shards.contains(i)) absent.push_back(i);
  }
  std::vector<uint64_t> stopped;
  for (const auto& [index, progress] : shards) {
    if (!progress.complete) stopped.push_back(index);
  }
  std::vector<std::string> parts;
  if (!absent.empty()) parts.push_back(ShardsAre(absent) + " missing");
  if (!stopped.empty()) {
    parts.push_back(
        (campaign.shards == 1 ? "the campaign is" : ShardsAre(stopped)) +
        " unfinished");
  }
  return absl::StrJoin(parts, "; ");
}

std::vector<std::string> Results::UncheckedProperties() const {
  std::vector<std::string> names;
  for (const Property property : CurrentTier().properties) {
    std::string name(PropertyName(property));
    const auto concerns = [&](const ModeRow& row) {
      return CurrentTier().has_property(row, property);
    };
    if (!properties.contains(name) && HoldsForAMode(*this, concerns))
      names.push_back(std::move(name));
  }
  return names;
}

std::vector<absl::string_view> Results::RelevantFaults() const {
  const Tier& tier = CurrentTier();
  std::vector<absl::string_view> names;
  for (size_t i = 0; i < tier.faults.size(); ++i) {
    const auto concerns = [&](const ModeRow& row) {
      return tier.has_fault(row, i);
    };
    if (StrikesOf(tier.faults[i]).count > 0 || HoldsForAMode(*this, concerns))
      names.push_back(tier.faults[i]);
  }
  return names;
}

std::vector<std::pair<std::string, Results::Cause>> Results::CausesByFrequency()
    const {
  std::vector<std::pair<std::string, Cause>> sorted(causes.begin(),
                                                    causes.end());
  std::sort(sorted.begin(), sorted.end(), [](const auto& a, const auto& b) {
    return std::tie(b.second.seeds, a.first) <
           std::tie(a.second.seeds, b.first);
  });
  return sorted;
}

Results::Strikes Results::StrikesOf(absl::string_view fault) const {
  const auto found = faults.find(std::string(fault));
  return found == faults.end() ? Strikes() : found->second;
}

double Results::Seconds() const {
  double seconds = 0;
  for (const auto& [index, progress] : shards) {
    seconds = std::max(seconds, progress.seconds);
  }
  return seconds;
}

uint64_t Results::PerSecond(uint64_t count) const {
  return static_cast<uint64_t>(static_cast<double>(count) /
                               std::max(Seconds(), 0.001));
}

double Results::PercentOfSeeds(uint64_t count) const {
  return 100.0 * static_cast<double>(count) /
         static_cast<double>(std::max<uint64_t>(total.seeds, 1));
}

}  // namespace distdb::sim
