// Keys, configurations and addresses survive short writes and power failures.

#include "node/testing/files.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "node/config/address_file.h"
#include "node/config/key_file.h"
#include "node/testing/temp_dir.h"
#include "sim/host/host.h"

namespace distdb {
namespace {

class FilesTest : public ::testing::Test {
 protected:
  // A power failure keeps an unsynced name in half of the cases.
  static constexpr uint64_t kPowerFailures = 20;

  FilesTest() { disk_.SyncAll(); }

  const TempDir dir_;
  const std::string path_ = dir_.path() + "/file";
  host::Disk& disk_ = host::Host::Current()->self().machine.disk;
};

TEST_F(FilesTest, AShortWriteIsContinued) {
  disk_.faults().short_write_one_in = 1;
  const std::vector<std::string> records{std::string(100, 'x')};
  ASSERT_TRUE(WriteSecretFile(path_, records[0]).ok());
  EXPECT_EQ(ReadFile(path_), records[0]);
  ASSERT_TRUE(WriteAddressFile(path_, records, "").ok());
  EXPECT_EQ(ReadAddressFile(path_).value(), records);
}

TEST_F(FilesTest, AKeyInANewDirectorySurvivesAPowerFailure) {
  for (uint64_t i = 0; i < kPowerFailures; ++i) {
    const std::string key = path_ + std::to_string(i) + "/key.pem";
    ASSERT_TRUE(WriteSecretFile(key, "key").ok());
    disk_.CutPower(host::Dice(i));
    ASSERT_EQ(ReadFile(key), "key");
  }
}

TEST_F(FilesTest, AReplacedFileSurvivesAPowerFailure) {
  ASSERT_TRUE(WriteSecretFile(path_, "first").ok());
  for (uint64_t i = 0; i < kPowerFailures; ++i) {
    ASSERT_TRUE(ReplaceFileKeepingMode(path_, std::to_string(i)).ok());
    disk_.CutPower(host::Dice(i));
    ASSERT_EQ(ReadFile(path_), std::to_string(i));
  }
}

}  // namespace
}  // namespace distdb
