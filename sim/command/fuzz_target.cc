// The simulator as a target of libFuzzer, which answers all decisions of a run
// by bytes and looks for such as reach new code, or break a property.
//
//   ./bazelw run --config=libfuzzer //sim/command:fuzz_bytes --
//       [SHAPE] [FLAG OF LIBFUZZER]… [DIR FOR WHAT IT FINDS] [CORPUS]…
//
// SHAPE is what shapes a run in all commands of sim, such as --mutant=NAME. The
// flags of libFuzzer have a single dash (-help=1 lists them). It needs clang and
// libclang-rt-22-dev. As soon as a property breaks, it ends with a file crash-…:
//
//   mkdir found
//   ./bazelw run --config=libfuzzer //sim/command:fuzz_bytes --
//       --mutant=not_fifo found testdata/fuzz
//   ./bazelw run //sim -- replay --bytes=crash-… --mutant=not_fifo

#include <unistd.h>

#include <cinttypes>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "sim/command/flags.h"
#include "sim/command/program.h"
#include "sim/mutants/registry.h"
#include "sim/plan/run_options.h"
#include "sim/run/run.h"
#include "sim/schedules/bytes_driver.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

RunOptions options;
uint64_t runs = 0;

// Paths are relative to where the command was typed, also under `bazel run`.
void GoToWorkingDirectory() {
  const char* directory = std::getenv("BUILD_WORKING_DIRECTORY");
  if (directory != nullptr && chdir(directory) != 0) {
    std::fprintf(stderr, "fuzz_bytes: %s: cannot change to this directory\n",
                 directory);
  }
}

void Begin(const std::vector<std::string>& arguments) {
  // Of all commands this one takes what shapes a run and little else.
  std::vector<std::string> words = {"hashes", "--seeds=1"};
  for (const std::string& argument : arguments) {
    if (absl::StartsWith(argument, "--")) words.push_back(argument);
  }
  const absl::StatusOr<Flags> flags = ParseFlags(words);
  if (!flags.ok()) {
    std::fprintf(
        stderr,
        "fuzz_bytes: %s (this target accepts the flags of `sim hashes`)\n",
        std::string(flags.status().message()).c_str());
    std::exit(2);
  }
  options = flags->run;
  InstallThrowingCheckHandler();
  PlantMutant(options.mutant);
}

// libFuzzer writes the bytes of a run that aborts to a file.
void TestOne(absl::string_view bytes) {
  ++runs;
  BytesDriver driver(bytes);
  const RunResult run = RunDriver(&driver, options);
  if (!run.violation.has_value()) return;
  std::fprintf(
      stderr,
      "FAIL runs=%" PRIu64 " core_seconds=%.2f property=%s replay: %s\n", runs,
      static_cast<double>(std::clock()) / CLOCKS_PER_SEC,
      std::string(PropertyName(run.violation->property)).c_str(),
      CommandLine(absl::StrCat("replay --bytes=FILE", PrintOptions(options)))
          .c_str());
  std::abort();
}

}  // namespace
}  // namespace distdb::sim

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  distdb::sim::GoToWorkingDirectory();
  distdb::sim::Begin(std::vector<std::string>(*argv + 1, *argv + *argc));
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  distdb::sim::TestOne({reinterpret_cast<const char*>(data), size});
  return 0;
}
