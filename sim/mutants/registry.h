// The planted bugs of this folder's tables by name, and how to plant one.
//
// In a build without mutants there are none, and planting fails with a clear
// error.

#ifndef DISTDB_SIM_MUTANTS_REGISTRY_H_
#define DISTDB_SIM_MUTANTS_REGISTRY_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sim/mutants/planted.h"

namespace distdb::sim {

struct MutantInfo {
  absl::string_view name;
  // The property that must break for the mutant to count as found.
  absl::string_view property;
  // What is wrong, for a person.
  absl::string_view what;
  // In which it is; empty: in more than one, or in the one that is drawn mostly.
  absl::string_view mode;
  // The flags without which it does not show: see `needs:` in README.md.
  absl::string_view needs;
  // What it takes to show it, if that is drawn too seldom; else empty.
  absl::string_view elusive;
  // The GoogleTest of core that fails with it, if no scenario does; else empty.
  absl::string_view test;
  // One that shows it, where it takes many to come to one; else 0.
  uint64_t seed = 0;
  GuardSite* guard =
      nullptr;          // The one that it disables, if it is of no table.
  uint32_t number = 0;  // for planted.h
};

// In the order of their declaration.
absl::Span<const MutantInfo> AllMutants();

// One for each guard, named for its place in the source. Any property may break.
absl::Span<const MutantInfo> GuardMutants();

// The one of this name, or null.
const MutantInfo* FindMutant(absl::string_view name);

// A line for a person: which names there are, or why there are none.
std::string MutantNames();

// Plants it in all replicas of this process; an empty name plants none. The
// name must be there. Not thread-safe: call it while no world runs.
void PlantMutant(absl::string_view name);

// The name of the one that is planted, or "".
absl::string_view PlantedMutant();

// Plants a mutant unless the name is empty, and in the end what was planted before.
class PlantedScope {
 public:
  explicit PlantedScope(const std::string& mutant) : before_(PlantedMutant()) {
    if (!mutant.empty()) PlantMutant(mutant);
  }
  ~PlantedScope() { PlantMutant(before_); }
  PlantedScope(const PlantedScope&) = delete;
  PlantedScope& operator=(const PlantedScope&) = delete;

 private:
  const std::string before_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_MUTANTS_REGISTRY_H_
