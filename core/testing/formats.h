// Runs a suite of cluster tests once in each of several entry formats.
//
// Config defaults to format 1, which older clusters run, but `distdb init`
// creates the latest. So a cluster test has to choose:
//
//   using ReadsTest = testing::FormatTest;
//   DISTDB_TEST_IN_FORMATS(ReadsTest, kFirstEntryFormat, kLatestEntryFormat);
//
//   TEST_P(ReadsTest, AreFresh) {  // ReadsTest.AreFresh/Format1, and /Format4.
//     Cluster cluster(4, UseOrdered);

#ifndef DISTDB_CORE_TESTING_FORMATS_H_
#define DISTDB_CORE_TESTING_FORMATS_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/check.h"
#include "core/config.h"
#include "core/entry_format.h"

namespace distdb::testing {

using FormatTest = ::testing::TestWithParam<uint32_t>;

// The entry format of the running FormatTest, also while its fixture is constructed.
inline uint32_t TestedFormat() {
  // GoogleTest would return the parameter of an earlier test.
  DISTDB_CHECK(
      ::testing::UnitTest::GetInstance()->current_test_info()->value_param() !=
          nullptr,
      "only a TEST_P has an entry format");
  return FormatTest::GetParam();
}

// These set the mode, and the entry format of the running FormatTest.
inline void UseMode(Mode mode, Config& config) {
  config.mode = mode;
  config.entry_format = TestedFormat();
}
inline void UseOrdered(Config& config) { UseMode(Mode::kOrdered, config); }
inline void UseRaft(Config& config) { UseMode(Mode::kRaft, config); }

inline std::string FormatName(const ::testing::TestParamInfo<uint32_t>& info) {
  return absl::StrCat("Format", info.param);
}

}  // namespace distdb::testing

#define DISTDB_TEST_IN_FORMATS(suite, ...)                          \
  INSTANTIATE_TEST_SUITE_P(, suite, ::testing::Values(__VA_ARGS__), \
                           ::distdb::testing::FormatName)

#endif  // DISTDB_CORE_TESTING_FORMATS_H_
