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

TEST_F(MemberLinksTest, AForwardedAddressRecordIsNeverAnAnnouncement) {
  const PrivateKey key = PrivateKey::Generate().value();
  // To protobuf these are three unknown fields, of 4, 32 and 57 bytes.
  const std::string announcement = "member " + std::string(32, '0') + "29 2 " +
                                   ToString(key.public_key()) + " x";
  const Endpoint address{"127.0.0.1", 7101};
  const std::string record =
      SignRecord({.peer_addresses = {address}, .client_address = address}, key);
  EXPECT_TRUE(members_.HandleRecords(NodeId(1), {announcement}));
  EXPECT_FALSE(members_.HandleRecords(NodeId(1), {announcement + record}));
}

}  // namespace
}  // namespace distdb
