#include "node/members/members_file.h"

#include <google/protobuf/text_format.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "net/tls/keys.h"
#include "node/config/roster.h"
#include "node/testing/files.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

// Node 1 of three founders.
class MembersFileTest : public ::testing::Test {
 protected:
  MembersFileTest() {
    for (const NodeId node : NodeSet::FirstN(6)) {
      machines_[node].machine = {ToString(PrivateKey::Generate()->public_key()),
                                 "a:1 a:2"};
    }
    config_.set_mode(ORDERED);
    config_.set_cluster_id(7);
    config_.set_node_id(1);
    config_.set_data_dir(dir_.path());
    for (const Member& member : MembersIn(Voters(0, 3).roster))
      *config_.add_members() = member;
  }

  SavedRoster Voters(uint32_t number, int voters) const {
    SavedRoster saved{number};
    for (const NodeId node : NodeSet::FirstN(voters))
      saved.roster[node] = machines_.at(node);
    return saved;
  }
  // As node 1 starts from it.
  SavedRoster Joining(uint32_t number, int voters) const {
    SavedRoster saved = Voters(number, voters);
    saved.roster[NodeId(0)].joins = true;
    return saved;
  }
  std::string Path(const std::string& name) const {
    return InDataDir(config_, name);
  }
  void Write(const std::string& name, const SavedRoster& saved) const {
    ASSERT_TRUE(WriteRoster(Path(name), 7, saved).ok());
  }
  absl::StatusOr<SavedRoster> Start(bool has_log) const {
    return SettleFirstRoster(config_, Path(kConfirmedMembers), has_log);
  }

  TempDir dir_;
  membership::Roster machines_;
  NodeConfig config_;
};

TEST_F(MembersFileTest, WhatWasWrittenIsReadInTheSameCluster) {
  EXPECT_EQ(ReadRoster(Path(kLastMembers), 7).value(), SavedRoster());
  Write(kLastMembers, Joining(9, 4));
  EXPECT_EQ(ReadRoster(Path(kLastMembers), 7).value(), Joining(9, 4));
  EXPECT_EQ(ReadRoster(Path(kLastMembers), 8).value(), SavedRoster());
  Write(kLastMembers, {});
  EXPECT_EQ(ReadRoster(Path(kLastMembers), 7).value(), SavedRoster());
}

TEST_F(MembersFileTest, EarlierReleasesReadAndWriteTheSameFields) {
  Write(kLastMembers, Joining(9, 4));
  NodeConfig fields;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
      ReadFile(Path(kLastMembers)), &fields));
  EXPECT_THAT(ReadFile(Path(kLastMembers)),
              ::testing::HasSubstr("\n# configuration: 9\n"));
  for (const auto& [heading, number] :
       {std::pair{"# Who belongs to the cluster, for a start without a log.\n",
                  0},
        {"# What this node knows of the members, for its next start.\n", 0},
        {"# configuration: 9\n", 9}}) {
    for (const char* const name : {kLastMembers, kConfirmedMembers}) {
      WriteFile(Path(name), heading + fields.DebugString());
      EXPECT_EQ(ReadRoster(Path(name), 7).value(), Joining(number, 4));
    }
  }
  fields.clear_cluster_id();
  fields.clear_members();
  EXPECT_EQ(fields.DebugString(), "");
}

TEST_F(MembersFileTest, ANodeWithoutALogStartsFromTheLatestFileThatNamesIt) {
  EXPECT_EQ(Start(/*has_log=*/false).value(), SavedRoster()) << "it founds";
  Write(kConfirmedMembers, Voters(2, 4));
  EXPECT_EQ(Start(/*has_log=*/false).value(), Joining(2, 4));
  Write(kLastMembers, Joining(4, 5));
  EXPECT_EQ(Start(/*has_log=*/false).value(), Joining(4, 5));
  Write(kConfirmedMembers, Voters(6, 6));
  EXPECT_EQ(Start(/*has_log=*/false).value(), Joining(6, 6));
  SavedRoster replaced = Voters(7, 5);
  replaced.roster[NodeId(0)] = machines_.at(NodeId(5));
  Write(kConfirmedMembers, replaced);
  EXPECT_EQ(Start(/*has_log=*/false).value(), Joining(4, 5));
}

TEST_F(MembersFileTest, NewerFilesDoNotChangeTheRosterOfALog) {
  for (const bool is_founder : {true, false}) {
    const SavedRoster first = Start(/*has_log=*/false).value();
    EXPECT_EQ(first.roster.empty(), is_founder);
    Write(kConfirmedMembers, Voters(first.number + 2, is_founder ? 4 : 5));
    Write(kLastMembers, Joining(first.number + 1, 6));
    EXPECT_EQ(Start(/*has_log=*/true).value(), first);
  }
}

TEST_F(MembersFileTest, TheOnlyVoterCannotRecoverWithoutItsLog) {
  Write(kConfirmedMembers, Voters(1, 1));
  EXPECT_THAT(Start(/*has_log=*/false).status().ToString(),
              ::testing::HasSubstr("knows no other voter"));
}

TEST_F(MembersFileTest, AnotherClustersRecordStopsOnlyANodeWithoutALog) {
  ASSERT_TRUE(WriteRoster(Path(kConfirmedMembers), 8, Voters(2, 4)).ok());
  for (const auto mode : {ORDERED, RAFT}) {
    config_.set_mode(mode);
    EXPECT_THAT(Start(/*has_log=*/false).status().ToString(),
                ::testing::HasSubstr("members.current belongs to cluster 8"));
    EXPECT_TRUE(Start(/*has_log=*/true).ok());
  }
}

TEST_F(MembersFileTest, ADanglingLinkIsNotTakenForAnAbsentFile) {
  std::filesystem::create_symlink("unmounted", Path(kConfirmedMembers));
  EXPECT_THAT(Start(/*has_log=*/false).status().ToString(),
              ::testing::HasSubstr("is a link to a file that does not exist"));
}

TEST_F(MembersFileTest, ASoleFounderThatHasLeftDoesNotFoundAgain) {
  config_.mutable_members()->DeleteSubrange(1, 2);
  EXPECT_EQ(Start(/*has_log=*/false).value(), SavedRoster());
  SavedRoster others = Voters(9, 5);
  others.roster.erase(NodeId(0));
  Write(kConfirmedMembers, others);
  for (const auto mode : {ORDERED, RAFT}) {
    config_.set_mode(mode);
    EXPECT_THAT(Start(/*has_log=*/false).status().ToString(),
                ::testing::HasSubstr("was removed or replaced"));
  }
}

TEST_F(MembersFileTest, TruncationAtAnyByteIsDetected) {
  for (const char* const name :
       {kLastMembers, kFirstMembers, kConfirmedMembers}) {
    Write(name, Joining(12, 4));
    const std::string text = ReadFile(Path(name));
    // Only the final line break carries no information.
    for (size_t size = 0; size < text.size() - 1; ++size) {
      WriteFile(Path(name), text.substr(0, size));
      EXPECT_FALSE(ReadRoster(Path(name), 7).ok()) << name << " at " << size;
    }
  }
}

TEST_F(MembersFileTest, AFileWithoutItsCommentsIsRefused) {
  Write(kConfirmedMembers, Voters(2, 4));
  const std::string text = ReadFile(Path(kConfirmedMembers));
  WriteFile(Path(kConfirmedMembers), text.substr(text.find("cluster_id")));
  EXPECT_THAT(Start(/*has_log=*/false).status().ToString(),
              ::testing::HasSubstr("has lost its comment"));
}

TEST_F(MembersFileTest, AFileAsEditorsSaveItReadsLikeTheOriginal) {
  const std::string path = Path(kConfirmedMembers);
  Write(kConfirmedMembers, Joining(12, 4));
  const std::string text = ReadFile(path);
  const auto with = [&](const char* from, const char* to) {
    return absl::StrReplaceAll(text, {{from, to}});
  };
  std::string little_endian = "\xff\xfe";
  std::string big_endian = "\xfe\xff";
  for (const char each : with("\n", "\r\n")) {
    little_endian += {each, '\0'};
    big_endian += {'\0', each};
  }
  for (const std::string& saved :
       {little_endian, big_endian, "\xef\xbb\xbf" + text, with("\n", "\r\n"),
        with("\n", "\r"), with("\n", " \n    "), with("\n", "\n\n\t"),
        with("\n", " # A note.\n"), with("# ", "#"), with(" ", "\t"),
        with(" ", "\u00a0"), text.substr(0, text.size() - 1)}) {
    WriteFile(path, saved);
    EXPECT_EQ(ReadRoster(path, 7).value_or(SavedRoster()), Joining(12, 4))
        << saved;
    EXPECT_FALSE(IsCopyOfNodesFile(path)) << saved;
  }
}

TEST_F(MembersFileTest, ACorruptedOneIsNamed) {
  Write(kLastMembers, Joining(9, 4));
  const std::string text = ReadFile(Path(kLastMembers));
  for (const auto& [right, wrong] :
       {std::pair{"id: 2", "id: \x01"},
        {"id: 2", "id: 65"},
        {"id: 2", "id: 0"},
        {"id: 2", "id: 3"},
        {"count: 4", "count: x"},
        {"configuration: 9", "configuration: 9\n# configuration: 8"},
        {"ed25519:", "x"},
        {"a:1", "a"},
        {"configuration: 9", "configuration: x"}}) {
    WriteFile(Path(kLastMembers), absl::StrReplaceAll(text, {{right, wrong}}));
    EXPECT_THAT(Start(/*has_log=*/false).status().ToString(),
                ::testing::HasSubstr("/members is corrupted; remove it"))
        << wrong;
  }
}

}  // namespace
}  // namespace distdb
