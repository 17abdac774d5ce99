// Disables each guard of core in turn, and looks for a unit test of core that then fails.
//
// Usage: guard_tests [PREFIX...] [FILE_test.cc...]. A prefix selects guards by their place, such as
// core/raft/. If files are named, only their tests run.
// The output has the format of survivors.txt. Guards that no test kills are comments there.

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/types/span.h"
#include "core/base/check.h"
#include "gtest/gtest.h"
#include "sim/mutants/registry.h"

namespace distdb::sim {
namespace {

// Of CPU time, for the tests of one guard. The quickest come first.
constexpr double kBudgetSeconds = 3;
// Without its guard a loop may never end, and take all memory meanwhile.
constexpr rlim_t kMemoryMax = rlim_t{4} << 30;

struct UnitTest {
  std::string name;
  double seconds = 0;
  std::vector<bool> reaches;  // By guard: whether that rejects something.
};

// Runs one test in a process of its own. `refused` is shared memory, with an element per guard.
bool Passes(UnitTest& test, const MutantInfo* disabled, bool* refused) {
  std::fflush(nullptr);
  const pid_t child = fork();
  DISTDB_CHECK(child >= 0, "there is a process for each test");
  if (child == 0) {
    const int null = open("/dev/null", O_WRONLY);
    for (const int fd : {STDOUT_FILENO, STDERR_FILENO}) dup2(null, fd);
    const rlimit memory{kMemoryMax, kMemoryMax};
    setrlimit(RLIMIT_DATA, &memory);
    for (const MutantInfo& each : GuardMutants())
      each.guard->Set(GuardSite::State::kWatched);
    if (disabled != nullptr) {
      disabled->guard->Set(GuardSite::State::kDisabled);
      const auto limit = static_cast<time_t>(3 + 10 * test.seconds);
      const itimerval timer{.it_value = {.tv_sec = limit}};
      setitimer(ITIMER_PROF, &timer, nullptr);
    }
    GTEST_FLAG_SET(filter, test.name);
    const int failed = RUN_ALL_TESTS();
    for (const MutantInfo& each : GuardMutants())
      *refused++ = each.guard->state() == GuardSite::State::kHasRefused;
    std::_Exit(failed);
  }
  int status = 0;
  rusage usage{};
  wait4(child, &status, 0, &usage);
  if (disabled == nullptr) {
    test.seconds = static_cast<double>(usage.ru_utime.tv_sec) +
                   static_cast<double>(usage.ru_utime.tv_usec) / 1e6;
    test.reaches.assign(refused, refused + GuardMutants().size());
  }
  return status == 0;
}

// Those that pass with all guards enabled, the quickest first.
std::vector<UnitTest> RunBaseline(absl::Span<const std::string> files,
                                  bool* refused) {
  std::vector<UnitTest> tests;
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *all.GetTestSuite(i);
    absl::FPrintF(stderr, "suite %d of %d, with all guards enabled\r", i + 1,
                  all.total_test_suite_count());
    for (int j = 0; j < suite.total_test_count(); ++j) {
      if (!files.empty() &&
          std::ranges::count(files, suite.GetTestInfo(j)->file()) == 0)
        continue;
      UnitTest test{
          absl::StrCat(suite.name(), ".", suite.GetTestInfo(j)->name())};
      if (Passes(test, /*disabled=*/nullptr, refused)) {
        tests.push_back(test);
      } else {
        absl::PrintF("# skipped, as it fails in this program: %s\n", test.name);
      }
    }
  }
  std::ranges::sort(tests, {}, &UnitTest::seconds);
  return tests;
}

int Hunt(absl::Span<char* const> arguments) {
  std::vector<std::string> prefixes;
  std::vector<std::string> files;
  for (const char* const argument : arguments)
    (absl::EndsWith(argument, "_test.cc") ? files : prefixes)
        .emplace_back(argument);
  const absl::Span<const MutantInfo> guards = GuardMutants();
  void* const memory = mmap(nullptr, guards.size(), PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  DISTDB_CHECK(memory != MAP_FAILED, "there is memory for a test's result");
  bool* const refused = static_cast<bool*>(memory);
  std::vector<UnitTest> tests = RunBaseline(files, refused);
  if (tests.empty()) {
    absl::FPrintF(
        stderr,
        "guard_tests: those files have no test; name them from core/ on\n");
    return 2;
  }
  int selected = 0;
  int killed = 0;
  for (size_t i = 0; i < guards.size(); ++i) {
    const MutantInfo& guard = guards[i];
    const auto selects = [&](const std::string& prefix) {
      return absl::StartsWith(guard.name, prefix);
    };
    if (!prefixes.empty() && std::ranges::none_of(prefixes, selects)) continue;
    ++selected;
    double spent = 0;
    int tried = 0;
    const auto killer = std::ranges::find_if(tests, [&](UnitTest& test) {
      if (!test.reaches[i] || spent > kBudgetSeconds) return false;
      spent += test.seconds;
      ++tried;
      return !Passes(test, &guard, refused);
    });
    if (killer == tests.end()) {
      absl::PrintF("# survives %d tests: %s %s\n", tried, guard.name,
                   guard.what);
    } else {
      absl::PrintF("tested: %s\n%s\n", killer->name, guard.what);
      ++killed;
    }
  }
  absl::PrintF("# guards=%d killed=%d survived=%d\n", selected, killed,
               selected - killed);
  if (selected > 0) return 0;
  absl::FPrintF(stderr, "guard_tests: no guard has such a prefix; try core/\n");
  return 2;
}

}  // namespace
}  // namespace distdb::sim

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  return distdb::sim::Hunt({argv + 1, static_cast<size_t>(argc - 1)});
}
