#include "node/command/operators_word.h"

#include <filesystem>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/members.h"
#include "core/protocol/next_members.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "net/tls/keys.h"
#include "node/config/cluster_files.h"
#include "node/members/encoding.h"
#include "node/testing/files.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

std::string DrawKey() { return ToString(PrivateKey::Generate()->public_key()); }

// A cluster of four, and what one of its nodes proposes.
class OperatorsWordTest : public ::testing::Test {
 protected:
  OperatorsWordTest()
      : plan_(DrawPlan(ORDERED, ConsecutivePorts(4, 7001)).value()) {
    EXPECT_TRUE(WriteClusterFiles(plan_, dir_.path()).ok());
    next_.number = 1;
    next_.voters = NodeSet::FirstN(4);
    for (uint32_t node = 0; node < 4; ++node) {
      agreed_.members[node + 1].key = next_.machines[NodeId(node)].key =
          ToString(plan_.keys[node].public_key());
    }
    next_.changed = NodeId(4);
    next_.is_new_machine = true;
    next_.listeners.Insert(NodeId(4));
    next_.machines[NodeId(4)] = {key_, "a:1 a:2 7"};
  }

  bool IsSigned(const std::vector<std::string>& asked) const {
    const std::string list = WriteMembers(next_);
    const absl::StatusOr<std::vector<std::string>> words = SignProposal(
        dir_.path(), asked, absl::StrCat("SIGN ", absl::BytesToHexString(list)),
        agreed_);
    return words.ok() && words->size() == 3 &&
           Verify(plan_.admin->public_key(), OperatorsText(Epoch(1), list),
                  absl::HexStringToBytes((*words)[2]));
  }

  const std::string key_ = DrawKey();
  const std::vector<std::string> add_{"ADD", "5", key_, "a:1", "a:2", "7"};
  TempDir dir_;
  ClusterPlan plan_;
  Members next_;
  membership::Listing agreed_;
};

TEST_F(OperatorsWordTest, WhatWasAskedForIsSigned) {
  EXPECT_TRUE(IsSigned(add_));
}

TEST_F(OperatorsWordTest, AKeyThatIsMissingOrDamagedIsNamedWithTheMend) {
  const std::string pem = AdminKeyPath(dir_.path());
  const std::string answer =
      "SIGN " + absl::BytesToHexString(WriteMembers(next_));
  const auto refusal = [&] {
    return std::string(
        SignProposal(dir_.path(), add_, answer, agreed_).status().message());
  };
  WriteFile(pem, "no key");
  EXPECT_THAT(refusal(),
              testing::HasSubstr("admin.pem is corrupted; restore it"));
  std::filesystem::remove(pem);
  EXPECT_THAT(refusal(), testing::HasSubstr("admin.pem is missing"));
}

TEST_F(OperatorsWordTest, ALiarGetsNoSignatureForAnythingElse) {
  EXPECT_FALSE(IsSigned({"ADD", "6", key_, "a:1", "a:2", "7"}));
  EXPECT_FALSE(IsSigned({"ADD", "5", DrawKey(), "a:1", "a:2", "7"}));
  EXPECT_FALSE(IsSigned({"ADD", "5", key_, "a:1", "a:2", "8"}));
  EXPECT_FALSE(IsSigned({"OBSERVE", "5", key_, "a:1", "a:2", "7"}));
  EXPECT_FALSE(IsSigned({"REMOVE", "5"}));
  next_.machines[NodeId(2)].key = "the liar's";
  EXPECT_FALSE(IsSigned(add_));
}

TEST_F(OperatorsWordTest, ADraftFollowsTheAgreedListingAndKeepsItsAddresses) {
  EXPECT_TRUE(IsSigned(add_));
  next_.machines[NodeId(2)].place = "elsewhere:1 elsewhere:2";
  EXPECT_FALSE(IsSigned(add_));
  next_.number = 2;
  EXPECT_FALSE(IsSigned(add_));
}

TEST_F(OperatorsWordTest, AGrantIsSignedOnlyAsItWasAskedFor) {
  const Grant grant{NodeSet::FirstN(1), {"a b", std::string(1, 0)}, 9};
  const std::vector<std::string> asked = WordsOf(
      {.verb = membership::Verb::kGrant, .name = "app", .grant = grant});
  const Members last = next_;
  agreed_.number = 1;
  agreed_.members[5] = {.key = key_, .is_learner = true};
  next_ = ListWithGrant(last, NodeId(0), "app", grant);
  EXPECT_TRUE(IsSigned(asked));
  EXPECT_FALSE(IsSigned({"UPGRADE", "3"}));
  next_.changed_grant = "other";
  EXPECT_FALSE(IsSigned(asked));
  next_ = ListWithGrant(last, NodeId(0), "app",
                        Grant{NodeSet::FirstN(2), grant.prefixes, 9});
  EXPECT_FALSE(IsSigned(asked));
}

TEST_F(OperatorsWordTest, NoSingleVoterChoosesTheViewOfALeadershipTransfer) {
  for (const char* lie : {"EACH 0", "EACH 9000", "EACH later", "OK"}) {
    const absl::StatusOr<std::vector<std::string>> words = SignLead(
        dir_.path(), {"LEAD", "2"}, {lie, "EACH 7", "EACH 7"}, agreed_);
    ASSERT_TRUE(words.ok()) << words.status();
    EXPECT_EQ((*words)[2], "7") << lie;
  }
}

}  // namespace
}  // namespace distdb
