// Each mutant with a `test:` line makes that test of core fail, which passes without it.
//
// This program contains those tests, built over the simulator's copy of core. Each run is a process
// of its own, since a mutant may also break an invariant.

#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>

#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "sim/mutants/registry.h"

namespace distdb::sim {
namespace {

// False also if this program has no such test.
bool Passes(absl::string_view test, absl::string_view mutant) {
  std::fflush(nullptr);
  const pid_t child = fork();
  if (child == 0) {
    PlantMutant(mutant);
    GTEST_FLAG_SET(filter, std::string(test));
    const bool passed =
        RUN_ALL_TESTS() == 0 &&
        testing::UnitTest::GetInstance()->successful_test_count() == 1;
    std::fflush(nullptr);
    std::_Exit(passed ? 0 : 1);
  }
  int status = 0;
  return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

int RunAll() {
  int killed = 0;
  std::string errors;
  for (const MutantInfo& mutant : AllMutants()) {
    if (mutant.test.empty()) continue;
    const std::string test(mutant.test);
    if (!Passes(test, "")) {
      errors += test + " fails, or sim/mutants/BUILD.bazel lacks its file\n";
    } else if (Passes(test, mutant.name)) {
      errors += test + " does not kill " + std::string(mutant.name) + "\n";
    } else {
      ++killed;
    }
  }
  std::printf("%sunit tests killed %d mutants\n", errors.c_str(), killed);
  return errors.empty() && killed > 0 ? 0 : 1;
}

}  // namespace
}  // namespace distdb::sim

int main(int argc, char** argv) {
  // The report of the last child would stand for the whole program.
  unsetenv("XML_OUTPUT_FILE");
  unsetenv("TEST_PREMATURE_EXIT_FILE");
  testing::InitGoogleTest(&argc, argv);
  GTEST_FLAG_SET(output, "");
  return distdb::sim::RunAll();
}
