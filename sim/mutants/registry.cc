#include "sim/mutants/registry.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "sim/mutants/planted.h"

namespace distdb::sim {

#ifdef DISTDB_MUTANTS

namespace {

constexpr MutantInfo kMutants[] = {
#include "sim/mutants/bugs.inc"
};

}  // namespace

absl::Span<const MutantInfo> AllMutants() { return kMutants; }

#else

absl::Span<const MutantInfo> AllMutants() { return {}; }

#endif  // DISTDB_MUTANTS

absl::Span<const MutantInfo> GuardMutants() {
  static const std::vector<MutantInfo> mutants = [] {
    std::vector<MutantInfo> all;
    for (GuardSite* guard = GuardSite::First(); guard != nullptr;
         guard = guard->next()) {
      all.push_back(
          {.name = guard->where(), .what = guard->what(), .guard = guard});
    }
    std::reverse(all.begin(), all.end());
    return all;
  }();
  return mutants;
}

const MutantInfo* FindMutant(absl::string_view name) {
  for (const auto mutants : {AllMutants(), GuardMutants()}) {
    for (const MutantInfo& mutant : mutants) {
      if (mutant.name == name) return &mutant;
    }
  }
  return nullptr;
}

std::string MutantNames() {
  std::string names;
  for (const MutantInfo& mutant : AllMutants()) {
    absl::StrAppend(&names, names.empty() ? "must be one of " : ", ",
                    mutant.name);
  }
  return names.empty() ? "this build has no mutants; use ./bazelw run //sim"
                       : names;
}

void PlantMutant(absl::string_view name) {
  const MutantInfo* mutant = FindMutant(name);
  DISTDB_CHECK(mutant != nullptr || name.empty(), "the name has been checked");
  planted_bug = mutant == nullptr ? 0 : mutant->number;
  for (const MutantInfo& each : GuardMutants()) {
    each.guard->Set(&each == mutant ? GuardSite::State::kDisabled
                                    : GuardSite::State::kEnabled);
  }
}

absl::string_view PlantedMutant() {
  for (const MutantInfo& mutant : AllMutants()) {
    if (mutant.number == planted_bug) return mutant.name;
  }
  for (const MutantInfo& mutant : GuardMutants()) {
    if (mutant.guard->state() == GuardSite::State::kDisabled)
      return mutant.name;
  }
  return "";
}

}  // namespace distdb::sim
