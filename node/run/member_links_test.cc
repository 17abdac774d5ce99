#include "node/run/member_links.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/status/status.h"
#include "net/discovery/address_record.h"
#include "net/socket.h"
#include "net/tls/keys.h"
#include "node/run/component_test_util.h"

namespace distdb {
namespace {

using MemberLinksTest = NodeComponentTest;

TEST_F(MemberLinksTest, WithoutKeysNobodyChangesOrEndsTheNode) {
  EXPECT_TRUE(absl::IsUnavailable(members_.HandleCommand({}).status()));
  Load();
  EXPECT_TRUE(
      absl::IsUnimplemented(members_.HandleCommand({"remove", "1"}).status()));
  members_.HandleRejection(NodeId(1));
  EXPECT_TRUE(members_.status().ok());
}

}  // namespace
}  // namespace distdb
