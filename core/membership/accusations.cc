#include "core/membership/accusations.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace distdb::membership {
namespace {

// Lines follow: "accusation ACCUSED_KEY ACCUSER_KEY KIND", and "verdict ACCUSED_KEY".
constexpr absl::string_view kAccusationsMagic = "distdb accusations 1\n";

FaultKind CommonestKind(const auto& kinds) {
  return std::ranges::max(kAllFaultKinds, {}, [&](FaultKind kind) {
    return std::ranges::count(kinds, kind);
  });
}

}  // namespace

std::optional<Accusations> Accusations::FromText(absl::string_view text) {
  if (!absl::ConsumePrefix(&text, kAccusationsMagic)) return std::nullopt;
  Accusations read;
  for (const absl::string_view line :
       absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    if (uint32_t kind = 0; words.size() == 4 && words[0] == "accusation" &&
                           absl::SimpleAtoi(words[3], &kind)) {
      read.cases_[words[1]].accusers[words[2]] = FaultKindOf(kind);
    } else if (words.size() == 2 && words[0] == "verdict") {
      read.cases_[words[1]].has_verdict = true;
    } else {
      return std::nullopt;
    }
  }
  return read;
}

std::string Accusations::ToText() const {
  std::string text(kAccusationsMagic);
  for (const auto& [accused, its] : cases_) {
    for (const auto& [accuser, kind] : its.accusers) {
      absl::StrAppend(&text, "accusation ", accused, " ", accuser, " ",
                      static_cast<int>(kind), "\n");
    }
    if (its.has_verdict) absl::StrAppend(&text, "verdict ", accused, "\n");
  }
  return text;
}

bool Accusations::Add(NodeId accuser, const Accusation& accusation,
                      const Roster& roster, const WeakQuorum& quorum) {
  const auto is_accused = [&](const auto& member) {
    return member.second.machine.key == accusation.key;
  };
  if (accusation.key.empty() || !roster.contains(accuser) ||
      std::ranges::none_of(roster, is_accused))
    return false;
  Case& its = cases_[accusation.key];
  const bool is_new =
      its.accusers.emplace(roster.at(accuser).machine.key, accusation.kind)
          .second;
  if (its.has_verdict) return is_new;
  KeysByNode senders;
  for (const auto& [node, member] : roster) {
    if (its.accusers.contains(member.machine.key))
      senders[node] = member.machine.key;
  }
  its.has_verdict = quorum.IsMetBy(senders);
  return is_new || its.has_verdict;
}

std::map<NodeId, Charge> Accusations::Charges(const Roster& roster) const {
  std::map<NodeId, Charge> charges;
  for (const auto& [accused, member] : roster) {
    const auto found = cases_.find(member.machine.key);
    if (found == cases_.end()) continue;
    const Case& its = found->second;
    Charge charge{.has_verdict = its.has_verdict};
    for (const auto& [node, other] : roster) {
      if (its.accusers.contains(other.machine.key))
        charge.accusers[node] = its.accusers.at(other.machine.key);
    }
    if (charge.has_verdict || !charge.accusers.empty())
      charges[accused] = std::move(charge);
  }
  return charges;
}

std::vector<Accusation> Accusations::MadeBy(NodeId accuser,
                                            const Roster& roster,
                                            const WeakQuorum& quorum) const {
  const bool is_voter = roster.contains(accuser) &&
                        quorum.Counts(accuser, roster.at(accuser).machine.key);
  std::vector<Accusation> made;
  for (const auto& [accused, charge] : Charges(roster)) {
    const std::string& key = roster.at(accused).machine.key;
    if (charge.accusers.contains(accuser)) {
      made.push_back({key, charge.accusers.at(accuser)});
    } else if (charge.has_verdict && is_voter && accused != accuser) {
      made.push_back(
          {key, CommonestKind(cases_.at(key).accusers | std::views::values)});
    }
  }
  return made;
}

}  // namespace distdb::membership
