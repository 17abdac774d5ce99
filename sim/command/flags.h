// Flags: the command line of `sim`, parsed and checked.

#ifndef DISTDB_SIM_COMMAND_FLAGS_H_
#define DISTDB_SIM_COMMAND_FLAGS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/types.h"
#include "sim/campaign/shard.h"
#include "sim/narration/view_flags.h"
#include "sim/plan/run_options.h"

namespace distdb::sim {

struct Flags {
  std::string command;             // "replay", "fuzz", …
  std::vector<std::string> files;  // What is no flag: scenarios, or results.
  RunOptions run;
  std::optional<uint64_t> seed;
  std::optional<uint64_t> seeds;
  uint64_t first_seed = 1;
  std::optional<int> jobs;  // Not given: one per processor.
  std::optional<Duration> time;
  bool check = false;
  ViewFlags views;             // replay: what of the run is shown.
  std::string trace;           // replay: a file for the trace, or "".
  std::string traces;          // fuzz: a folder for them, "-", or "".
  std::string report;          // fuzz: a file for the report, or "".
  std::string guide;           // fuzz: "states", "random", or "".
  std::string recording;       // replay: what a node recorded, or "".
  std::string tape;            // replay, shrink: decisions to replay, or "".
  std::string bytes;           // replay, shrink: a fuzzer's file, or "".
  std::string write_tape;      // replay: a file for those of the run, or "".
  std::string out;             // shrink: a file, or mutants: a folder; or "".
  bool shrink = false;         // mutants
  bool guards = false;         // mutants
  std::string survivors;       // mutants --guards
  bool compare = false;        // mutants
  std::string fuzzer;          // mutants --compare: libFuzzer's program, or "".
  std::string exec;            // The command of external nodes, or "".
  std::string inputs;          // replay: a folder for their input, or "".
  bool all_modes = false;      // fuzz: --mode=all
  Shard shard;                 // fuzz
  bool is_bazel_test = false;  // fuzz: --shard=auto
  bool resume = false;         // fuzz
  std::string json;            // fuzz, merge: a file for the results, or "".
  std::string junit;           // The same.
};

// `arguments` without the program's name. InvalidArgument: one line that names
// the flag at fault and the fix.
absl::StatusOr<Flags> ParseFlags(absl::Span<const std::string> arguments);

// The flags that give these options again: " --nodes=4 --quorum_policy=…", with
// a leading space, or nothing.
std::string PrintOptions(const RunOptions& options);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_COMMAND_FLAGS_H_
