// SeedReport: what a worker process tells of one seed, as plain bytes in a pipe
// between two ends of the same program.

#ifndef DISTDB_SIM_RUN_SEED_REPORT_H_
#define DISTDB_SIM_RUN_SEED_REPORT_H_

#include <array>
#include <climits>
#include <cstdint>
#include <optional>
#include <type_traits>

#include "core/config.h"
#include "sim/checkers/claims.h"
#include "sim/observe/fault_counters.h"
#include "sim/observe/verdict.h"

namespace distdb::sim {

// What the honest nodes have put out.
struct Outputs {
  uint64_t decisions = 0;
  uint64_t replies = 0;
  // With a checker: the states that it has judged, which are none in a run that it has skipped.
  std::optional<uint64_t> checked_states = {};
};

struct SeedReport {
  uint64_t seed = 0;
  uint64_t events = 0;
  Mode mode{};
  uint8_t nodes = 0;  // 0: not known, nor is the mode; its process died.
  bool failed = false;
  Property property = Property::kCrash;  // If it failed.
  FaultCounters faults;
  uint64_t excused = 0;  // As in RunResult.
  bool gave_up = false;  // The same.
  int trace_error = 0;   // The errno of its trace, where that was not written.
  // Why it has no trace: a literal, so valid in the process that forked.
  const char* untraced = nullptr;
  PropertySet checked = {};
  std::array<char, 128> cause = {};  // If it failed. Ends with a NUL.
  std::optional<Outputs> outputs = {};
  // Unless it is empty, the seed has no result, and the campaign ends with this error.
  std::array<char, 1536> error = {};
};
static_assert(sizeof(SeedReport) <= PIPE_BUF);
static_assert(std::is_trivially_copyable_v<SeedReport>);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_RUN_SEED_REPORT_H_
