#include "node/run/backups.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "node/run/component_test_util.h"

namespace distdb {
namespace {

using BackupsTest = NodeComponentTest;

TEST_F(BackupsTest, AFifthOneTakesOnlyTheSlotOfOneThatHasStalled) {
  Load();
  const Store& store = local_.replica().store();
  for (int i = 0; i < 16; ++i) {
    ASSERT_TRUE(Put(absl::StrCat(i), std::string(250'000, 'v')).ok());
  }
  for (uint64_t session = 1; session <= 4; ++session) {
    const BackupPage page =
        backups_.NextPage(store, 0, BackupDetail::kKeys).value();
    EXPECT_EQ(page.session, session);
    ASSERT_FALSE(page.last);
  }
  EXPECT_TRUE(absl::IsUnavailable(
      backups_.NextPage(store, 0, BackupDetail::kKeys).status()));
  backups_.set_stall_time(0);
  EXPECT_EQ(backups_.NextPage(store, 0, BackupDetail::kKeys).value().session,
            5u);
  EXPECT_TRUE(absl::IsNotFound(
      backups_.NextPage(store, 1, BackupDetail::kKeys).status()));
  while (!backups_.NextPage(store, 2, BackupDetail::kKeys).value().last)
    continue;
  EXPECT_TRUE(absl::IsNotFound(
      backups_.NextPage(store, 2, BackupDetail::kKeys).status()));
}

}  // namespace
}  // namespace distdb
