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

// Lines follow: "accusation ACCUSED_KEY ACCUSER_KEY KIND WITHSTANDS", and
// "verdict ACCUSED_KEY WITHSTANDS".
constexpr absl::string_view kAccusationsMagic = "distdb accusations 1\n";

int LiarsOf(const WeakQuorum& quorum) { return quorum.size() - 1; }

}  // namespace

std::optional<Accusations> Accusations::FromText(absl::string_view text) {
  if (!absl::ConsumePrefix(&text, kAccusationsMagic)) return std::nullopt;
  Accusations read;
  for (const absl::string_view line :
       absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    int withstands = 0;
    if (!absl::SimpleAtoi(words.back(), &withstands)) return std::nullopt;
    if (uint32_t kind = 0; words.size() == 5 && words[0] == "accusation" &&
                           absl::SimpleAtoi(words[3], &kind)) {
      read.cases_[words[1]].claims[words[2]] = {FaultKindOf(kind), withstands};
    } else if (words.size() == 3 && words[0] == "verdict") {
      read.cases_[words[1]].verdict_withstands = withstands;
    } else {
      return std::nullopt;
    }
  }
  return read;
}

std::string Accusations::ToText() const {
  std::string text(kAccusationsMagic);
  for (const auto& [accused, its] : cases_) {
    for (const auto& [accuser, claim] : its.claims) {
      absl::StrAppend(&text, "accusation ", accused, " ", accuser, " ",
                      static_cast<int>(claim.kind), " ", claim.withstands,
                      "\n");
    }
    if (its.verdict_withstands >= 0)
      absl::StrAppend(&text, "verdict ", accused, " ", its.verdict_withstands,
                      "\n");
  }
  return text;
}

std::map<NodeId, FaultKind> Accusations::Case::Accusers(const Roster& roster,
                                                        int liars) const {
  std::map<NodeId, FaultKind> accusers;
  for (const auto& [node, member] : roster) {
    const auto claim = claims.find(member.machine.key);
    if (claim != claims.end() && claim->second.withstands >= liars)
      accusers[node] = claim->second.kind;
  }
  return accusers;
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
  Claim& claim = its.claims[roster.at(accuser).machine.key];
  const bool is_new = accusation.withstands > claim.withstands;
  if (is_new) claim = {accusation.kind, accusation.withstands};
  const int liars = LiarsOf(quorum);
  if (its.verdict_withstands >= liars) return is_new;
  KeysByNode senders;
  for (const auto& [node, kind] : its.Accusers(roster, liars))
    senders[node] = roster.at(node).machine.key;
  if (!quorum.IsMetBy(senders)) return is_new;
  its.verdict_withstands = liars;
  return true;
}

std::map<NodeId, Charge> Accusations::Charges(const Roster& roster,
                                              const WeakQuorum& quorum) const {
  const int liars = LiarsOf(quorum);
  std::map<NodeId, Charge> charges;
  for (const auto& [accused, member] : roster) {
    const auto its = cases_.find(member.machine.key);
    if (its == cases_.end()) continue;
    Charge charge{.accusers = its->second.Accusers(roster, liars),
                  .has_verdict = its->second.verdict_withstands >= liars};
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
  for (const auto& [accused, charge] : Charges(roster, quorum)) {
    const std::string& key = roster.at(accused).machine.key;
    if (charge.accusers.contains(accuser)) {
      made.push_back({key, charge.accusers.at(accuser)});
    } else if (charge.has_verdict && is_voter && accused != accuser) {
      const Case& its = cases_.at(key);
      const auto claims_of = [&its](FaultKind kind) {
        return std::ranges::count(its.claims | std::views::values, kind,
                                  &Claim::kind);
      };
      made.push_back({key, std::ranges::max(kAllFaultKinds, {}, claims_of),
                      its.verdict_withstands});
    }
  }
  return made;
}

}  // namespace distdb::membership
