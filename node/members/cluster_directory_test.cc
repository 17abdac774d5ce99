#include "node/members/cluster_directory.h"

#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "net/tls/keys.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/key_file.h"
#include "node/config/manifests.h"
#include "node/config/roster.h"
#include "node/members/added_node.h"
#include "node/members/members_file.h"
#include "node/testing/files.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

class ClusterDirectoryTest : public ::testing::Test {
 protected:
  void Init(int voters, int endpoints = 0) {
    plan_ = *DrawPlan(ORDERED, ConsecutivePorts(voters + endpoints, 7001));
    plan_.endpoints = endpoints;
    ASSERT_TRUE(WriteClusterFiles(plan_, dir_.path()).ok());
    for (int id = 1; id <= voters; ++id)
      listing_.members[id].key = ToString(plan_.keys[id - 1].public_key());
  }
  // As the command of an earlier release does, which keeps no record.
  void Add(uint32_t id, bool is_observer) {
    const NodeConfig config =
        *DraftNode(dir_.path(), id, "", MembersIn(listing_.OthersThan(id)));
    ASSERT_TRUE(PlaceNode(dir_.path(), id, ++listing_.number).ok());
    listing_.members[id] = {
        .key = RosterOf(config).at(NodeId(id - 1)).machine.key,
        .is_observer = is_observer};
  }
  membership::KnownMembers Known() const {
    return KnownMembersIn(dir_.path(), plan_.cluster_id).value();
  }
  absl::Status Record() const {
    return RecordListing(dir_.path(), plan_.cluster_id, listing_);
  }

  TempDir dir_;
  ClusterPlan plan_;
  membership::Listing listing_;
};

TEST_F(ClusterDirectoryTest, ANewOneKnowsItsFoundersAndGetsNoRecord) {
  Init(4, /*endpoints=*/2);
  EXPECT_EQ(Known().Witnesses(), NodeSet::FirstN(4));
  EXPECT_TRUE(Record().ok());
  EXPECT_FALSE(std::filesystem::exists(ConfirmedMembersIn(dir_.path())));
}

TEST_F(ClusterDirectoryTest, AVoterWhoseRemovalWasAskedRaisesFButIsNoWitness) {
  Init(7);
  EXPECT_TRUE(BeginLeaving(dir_.path(), 1));
  EXPECT_FALSE(BeginLeaving(dir_.path(), 1));
  EXPECT_EQ(Known().Witnesses(), NodeSet::FirstN(7).Without(NodeId(0)));
  EXPECT_EQ(Known().Needed(), 3);
  EXPECT_FALSE(NodesIn(dir_.path())->current.contains(1));
  EndLeaving(dir_.path(), 1);
  EXPECT_EQ(Known().Witnesses(), NodeSet::FirstN(7));
}

TEST_F(ClusterDirectoryTest, WithoutARecordTheFilesOfAddedNodesCount) {
  Init(3);
  Add(4, /*is_observer=*/true);
  Add(5, /*is_observer=*/false);
  Add(6, /*is_observer=*/true);
  EXPECT_EQ(Known().Witnesses(), NodeSet::FirstN(5).Without(NodeId(3)));
}

TEST_F(ClusterDirectoryTest, ANodeOfUnknownRoleRaisesFButIsNoWitness) {
  Init(6);
  EXPECT_EQ(Known().Needed(), 2);
  Add(7, /*is_observer=*/true);
  EXPECT_EQ(Known().Witnesses(), NodeSet::FirstN(6));
  EXPECT_EQ(Known().Needed(), 3);
}

TEST_F(ClusterDirectoryTest, AnAddressCountsOnceAndThatLowersNoThreshold) {
  // A voter or an endpoint takes over the address of the last voter, which was removed.
  for (const auto& [voters, endpoints] : {std::pair{3, 0}, {7, 0}, {7, 2}}) {
    for (const auto& each : std::filesystem::directory_iterator(dir_.path()))
      std::filesystem::remove_all(each);
    Init(voters, endpoints);
    const int needed = Known().Needed();
    const int moved = endpoints > 0 ? voters + 1 : voters - 1;
    const std::string path = ConfigPath(dir_.path(), moved);
    const auto address = [&](int id) {
      return LoadNodeConfig(path)->members(id - 1).client_address();
    };
    WriteFile(path, absl::StrReplaceAll(ReadFile(path),
                                        {{address(voters), "127.0.0.1:1"},
                                         {address(moved), address(voters)}}));
    EXPECT_EQ(Known().Witnesses(), NodeSet::FirstN(voters - 1));
    EXPECT_EQ(Known().Needed(), needed);
  }
}

TEST_F(ClusterDirectoryTest, AMissingFileLowersNoThreshold) {
  Init(4);
  for (const uint32_t id : {2, 3, 4})
    std::filesystem::remove(ConfigPath(dir_.path(), id));
  EXPECT_EQ(Known().Needed(), 2);
}

TEST_F(ClusterDirectoryTest, ACopyOfANodesFileLowersNoThreshold) {
  Init(7);
  listing_.number = 1;
  membership::Roster roster = listing_.OthersThan(0);
  roster.at(NodeId(4)).joins = true;
  const std::string copied = dir_.path() + "/members";
  ASSERT_TRUE(WriteRoster(copied, plan_.cluster_id, {1, roster}).ok());
  std::filesystem::copy(copied, ConfirmedMembersIn(dir_.path()));
  EXPECT_EQ(Known().Needed(), 3);

  // A command's record says that it is an observer.
  listing_.members[5].is_observer = true;
  ASSERT_TRUE(Record().ok());
  EXPECT_EQ(Known().Needed(), 2);
}

TEST_F(ClusterDirectoryTest, TheRecordOnlyAdvancesAndChangesNoOtherFile) {
  Init(4);
  const std::string config = ReadFile(ConfigPath(dir_.path(), 1));
  listing_.number = 5;
  listing_.members.erase(4);
  ASSERT_TRUE(Record().ok());
  listing_.members.erase(3);
  listing_.number = 4;
  ASSERT_TRUE(Record().ok());
  listing_.number = 6;
  listing_.is_joining = true;
  ASSERT_TRUE(Record().ok());
  EXPECT_EQ(Known().number, 5u);
  EXPECT_EQ(Known().Witnesses(), NodeSet::FirstN(3));
  EXPECT_EQ(ReadFile(ConfigPath(dir_.path(), 1)), config);
}

TEST_F(ClusterDirectoryTest, EachNodesSecretInTheManifestsFollowsTheRecord) {
  Init(4);
  const auto yaml = [](const std::string& members) {
    const auto secret = [&](const std::string& indent, const char* end) {
      return absl::StrCat(
          "data:", end,
          members.empty() ? "" : indent + "members.current: " + members + end,
          indent, "node.textproto: AA==", end);
    };
    return secret("  ", "\n") + "# Added by hand.\n" + secret("    ", "\r\n");
  };
  const std::string path = ManifestsPath(dir_.path());
  ASSERT_TRUE(WriteSecretFile(path, yaml("")).ok());
  for (const uint32_t id : {5, 6}) {
    Add(id, /*is_observer=*/false);
    ASSERT_TRUE(Record().ok());
    EXPECT_EQ(
        ReadPrivateFile(path, "").value(),
        yaml(absl::Base64Escape(ReadFile(ConfirmedMembersIn(dir_.path())))));
  }
}

TEST_F(ClusterDirectoryTest, ManifestsInAnotherLayoutAreNamedAndLeftAlone) {
  Init(4);
  Add(5, /*is_observer=*/false);
  const std::string path = ManifestsPath(dir_.path());
  for (const std::string yaml :
       {"stringData:\n  node.textproto: abcd\n",
        "data:\n  \"node.textproto\": AA==\n",
        "data: {\n  key.pem: AA==,\n  node.textproto: AA==\n}\n",
        "data:\n  members.current: >-\n    AA==\n  node.textproto: AA==\n"}) {
    WriteFile(path, yaml);
    EXPECT_THAT(std::string(Record().message()),
                ::testing::HasSubstr("kubernetes.yaml was left as it is"));
    EXPECT_EQ(ReadFile(path), yaml);
  }
  EXPECT_EQ(Known().number, 1u);
}

TEST_F(ClusterDirectoryTest, ManifestsBehindALinkChangeThere) {
  Init(4);
  Add(5, /*is_observer=*/false);
  const std::string target = dir_.path() + "/elsewhere.yaml";
  WriteFile(target, "data:\n  node.textproto: AA==  # Node 1.\n");
  std::filesystem::create_symlink(target, ManifestsPath(dir_.path()));
  ASSERT_TRUE(Record().ok());
  EXPECT_THAT(ReadFile(target), ::testing::HasSubstr("  members.current: "));
}

TEST_F(ClusterDirectoryTest, AnotherClustersRecordIsNeitherIgnoredNorReplaced) {
  Init(4);
  listing_.number = 1;
  ASSERT_TRUE(RecordListing(dir_.path(), 8, listing_).ok());
  for (const absl::Status& status :
       {Record(), KnownMembersIn(dir_.path(), plan_.cluster_id).status()})
    EXPECT_THAT(status.ToString(),
                ::testing::HasSubstr("belongs to cluster 8"));
}

TEST_F(ClusterDirectoryTest, ACorruptedRecordIsNamedWithTheRemedy) {
  Init(4);
  WriteFile(ConfirmedMembersIn(dir_.path()), "");
  EXPECT_THAT(KnownMembersIn(dir_.path(), plan_.cluster_id).status().ToString(),
              ::testing::HasSubstr("remove it and run `distdb members"));
}

}  // namespace
}  // namespace distdb
