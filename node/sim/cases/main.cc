// Runs each test as the script of a simulated host, in a process of its own.
//
// Started through a link named foo_test, it runs the tests of foo_test.cc.
//
//   --test_arg=--gtest_filter=Suite.Name   one test; no patterns
//   --test_env=DISTDB_SEED=7               with other delays and keys

#include <sys/wait.h>
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/sim/program.h"
#include "node/testing/temp_dir.h"
#include "sim/host/host.h"

namespace distdb {
namespace {

// Long delays keep clients that never pause from costing much per virtual second.
constexpr host::Network::Options kNetwork{.latency = kMillisecond,
                                          .jitter = kMillisecond,
                                          .buffer_bytes = 512 << 10,
                                          .splits = true};
constexpr Duration kSyncTimeMax = 8 * kMillisecond;

[[noreturn]] void RunSimulated(const std::string& test, uint64_t seed,
                               const std::string& directory) {
  node_sim::PrepareProcess();
  setenv("TEST_TMPDIR", directory.c_str(), /*replace=*/1);
  GTEST_FLAG_SET(filter, test);
  host::Host host(
      {.seed = seed, .network = kNetwork, .sync_time_max = kSyncTimeMax});
  bool has_passed = false;
  host.Run([&] {
    host.self().on_output = [](int fd, absl::string_view text) {
      if (write(fd, text.data(), text.size()) < 0) _exit(1);
    };
    has_passed =
        RUN_ALL_TESTS() == 0 &&
        testing::UnitTest::GetInstance()->successful_test_count() +
                testing::UnitTest::GetInstance()->skipped_test_count() ==
            1;
  });
  _exit(has_passed ? 0 : 1);
}

bool Passes(const std::string& test, uint64_t seed) {
  const TempDir directory;
  std::fflush(nullptr);
  const pid_t child = fork();
  if (child == 0) RunSimulated(test, seed, directory.path());
  int status = -1;
  if (child > 0 && waitpid(child, &status, 0) == child && status == 0)
    return true;
  std::printf("FAILED with seed %s: %s\n", absl::StrCat(seed).c_str(),
              test.c_str());
  return false;
}

int RunTestsOf(const std::string& file, uint64_t seed) {
  const std::string only = GTEST_FLAG_GET(filter);
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  int passed = 0;
  int failed = 0;
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *all.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const testing::TestInfo& test = *suite.GetTestInfo(j);
      const std::string name = absl::StrCat(suite.name(), ".", test.name());
      if (only == "*" ? std::filesystem::path(test.file()).stem() == file
                      : only == name)
        ++(Passes(name, seed) ? passed : failed);
    }
  }
  std::printf("%d passed, %d failed\n", passed, failed);
  return passed > 0 && failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace distdb

int main(int argc, char** argv) {
  unsetenv("XML_OUTPUT_FILE");  // Each test would overwrite it.
  testing::InitGoogleMock(&argc, argv);
  uint64_t seed = 1;
  const char* const given = std::getenv("DISTDB_SEED");
  if (given != nullptr && !absl::SimpleAtoi(given, &seed)) {
    std::fputs("DISTDB_SEED must be a number\n", stderr);
    return 2;
  }
  return distdb::RunTestsOf(std::filesystem::path(argv[0]).filename(), seed);
}
