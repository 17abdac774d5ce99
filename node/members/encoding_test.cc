#include "node/members/encoding.h"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/digest_signer.h"
#include "core/testing/cluster.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "net/tls/keys.h"
#include "node/config/roster.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

constexpr char kNow[] = "1700000000";

std::string DrawKey() { return ToString(PrivateKey::Generate()->public_key()); }

// Four nodes that have never changed, as one of them sees them.
class MembershipTest : public ::testing::Test {
 protected:
  MembershipTest() {
    config_.set_mode(RAFT);
    for (uint32_t id = 1; id <= 4; ++id) {
      Member& member = *config_.add_members();
      member.set_id(id);
      member.set_public_key(DrawKey());
      member.set_peer_address(absl::StrCat("10.0.0.", id, ":7101"));
      member.set_client_address(absl::StrCat("10.0.0.", id, ":7001"));
    }
    list_.voters = up_ = NodeSet::FirstN(4);
    tracker_ = std::make_unique<membership::Tracker>(Mode::kRaft, NodeId(0),
                                                     RosterOf(config_), 0);
  }

  void Apply() {
    tracker_->Observe(list_, list_, Time());
    tracker_->Relink();
    const auto members = MembersIn(tracker_->roster());
    config_.mutable_members()->Assign(members.begin(), members.end());
  }
  static absl::StatusOr<std::variant<ChangeMembers, LetLead>>
  ReadMembersRequest(const membership::MembersView& view,
                     const std::vector<std::string>& words) {
    const auto request = ReadChangeRequest(words);
    if (!request.ok()) return request.status();
    return PlanChange(view, *request);
  }

  membership::MembersView View() const {
    return {.mode = static_cast<Mode>(config_.mode()),
            .tracker = *tracker_,
            .applied = list_,
            .last = list_,
            .up = up_,
            .lacking = NodeSet(),
            .leader = NodeId(0)};
  }
  absl::StatusOr<std::variant<ChangeMembers, LetLead>> Ask(
      const std::vector<std::string>& words) const {
    return ReadMembersRequest(View(), words);
  }
  std::string Refusal(const std::vector<std::string>& words) const {
    return std::string(Ask(words).status().message());
  }
  Members Next(const std::vector<std::string>& words) const {
    const auto asked = Ask(words);
    EXPECT_TRUE(asked.ok()) << asked.status();
    return asked.ok() ? std::get<ChangeMembers>(*asked).next : Members();
  }

  NodeConfig config_;
  std::unique_ptr<membership::Tracker> tracker_;
  Members list_;
  NodeSet up_;
};

TEST_F(MembershipTest, EachChangeMakesTheNextList) {
  const std::string key = DrawKey();
  list_ = Next({"ADD", "5", key, "10.0.0.5:7101", "10.0.0.5:7001", kNow});
  EXPECT_EQ(list_.number, 1u);
  EXPECT_EQ(list_.listeners, NodeSet::Of(NodeId(4)));
  EXPECT_TRUE(MayFollow(Members{.voters = NodeSet::FirstN(4)}, list_));
  Apply();
  ASSERT_EQ(config_.members_size(), 5);
  EXPECT_EQ(config_.members(4).public_key(), key);
  EXPECT_EQ(config_.members(0).client_address(), "10.0.0.1:7001");
  EXPECT_THAT(Refusal({"ADD", "6", DrawKey(), "", "", kNow}),
              HasSubstr("node 5 is still catching up"));
  list_ = Next({"REMOVE", "5"});
  Apply();
  EXPECT_EQ(config_.members_size(), 4);
}

TEST_F(MembershipTest, AnObserverComesAndGoesAndNeverCounts) {
  const Members before = list_;
  list_ = Next({"OBSERVE", "5", DrawKey(), "", "", kNow});
  EXPECT_TRUE(MayFollow(before, list_));
  EXPECT_EQ(list_.voters, NodeSet::FirstN(4));
  EXPECT_TRUE(list_.listeners.empty());
  up_.Insert(NodeId(4));
  EXPECT_EQ(Next({"REMOVE", "4"}).voters, NodeSet::FirstN(3));
  EXPECT_EQ(Next({"REMOVE", "5"}).All(), NodeSet::FirstN(4));
}

TEST_F(MembershipTest, NothingBeginsThatTooFewWouldEnd) {
  up_ = NodeSet::FirstN(3);
  EXPECT_EQ(Next({"REMOVE", "4"}).voters, NodeSet::FirstN(3));
  list_.number = 1;
  up_ = NodeSet::FirstN(2);
  EXPECT_THAT(Refusal({"REPLACE", "4", DrawKey(), "", "", kNow}),
              HasSubstr("would leave too few up-to-date voters for a quorum: "
                        "node 3 is down"));
}

TEST_F(MembershipTest, WhatCostsSafetyIsToBeMeant) {
  EXPECT_THAT(Refusal({"REPLACE", "4", DrawKey(), "", "", kNow}),
              HasSubstr("node 4 is up"));
  EXPECT_TRUE(
      Next({"REPLACE", "4", DrawKey(), "", "", kNow, "YES"}).is_new_machine);
  list_.voters = NodeSet::FirstN(3);
  EXPECT_THAT(Refusal({"REMOVE", "3"}),
              HasSubstr("with 2 nodes, mode raft tolerates no node failure"));
  EXPECT_EQ(Next({"REMOVE", "3", "YES"}).voters, NodeSet::FirstN(2));
}

TEST_F(MembershipTest, ToReplaceAnObserverThatIsUpCostsOnlyItsClients) {
  list_ = Next({"OBSERVE", "5", DrawKey(), "", "", kNow});
  up_ = NodeSet::FirstN(5);
  EXPECT_THAT(
      Refusal({"REPLACE", "5", DrawKey(), "", "", kNow}),
      HasSubstr("node 5 is up, and replacing it would disconnect its clients"));
}

TEST_F(MembershipTest, WhoRemovesANodeThatIsUpHearsOfThoseThatAreDown) {
  list_ = Next({"OBSERVE", "5", DrawKey(), "", "", kNow});
  up_ = NodeSet::FirstN(5).Without(NodeId(1));
  for (const ReplicationMode mode : {RAFT, ORDERED}) {
    config_.set_mode(mode);
    EXPECT_THAT(Refusal({"REMOVE", "3"}),
                HasSubstr("node 3 is up, but node 2 is down"));
    EXPECT_EQ(Next({"REMOVE", "3", "YES"}).voters.size(), 3);
    EXPECT_EQ(Next({"REMOVE", "5"}).voters.size(), 4);
    // --yes is not offered where it would not help.
    EXPECT_THAT(
        Refusal({"REPLACE", "3", DrawKey(), "", "", kNow}),
        HasSubstr("would leave too few up-to-date voters for a quorum"));
  }
  up_.Erase(NodeId(2));
  EXPECT_THAT(
      Refusal({"REMOVE", "3", "YES"}),
      HasSubstr("nodes 2 and 3 are down, and 3 of 4 voters must be up"));
}

TEST_F(MembershipTest, TheListSaysSinceWhenEachMachineIsAMember) {
  EXPECT_THAT(MembersText(config_, View()),
              HasSubstr("4 10.0.0.4:7001 up since=init "));
  list_ = Next({"REPLACE", "4", DrawKey(), "", "10.0.0.9:7001", kNow, "YES"});
  list_ = Next({"REMOVE", "2"});
  Apply();
  EXPECT_THAT(MembersText(config_, View()),
              HasSubstr("3 10.0.0.3:7001 up since=init "));
  EXPECT_THAT(MembersText(config_, View()),
              HasSubstr("4 10.0.0.9:7001 up since=2023-11-14T22:13:20Z "));
}

TEST_F(MembershipTest, TheKeyOfOneThatHasGoneComesBackNeverMore) {
  const std::string old = config_.members(3).public_key();
  list_ = Next({"REMOVE", "4"});
  EXPECT_THAT(list_.gone, ::testing::ElementsAre(old));
  EXPECT_THAT(Refusal({"ADD", "4", old, "", "", kNow}),
              HasSubstr("belongs to a removed or replaced node"));
}

TEST_F(MembershipTest, WhoWasAwayIsToldWhoHasCome) {
  const std::string key = DrawKey();
  const Members later = Next({"ADD", "5", key, "10.0.0.5:7101", "", kNow});
  const auto told =
      ReadAnnouncement(WriteAnnouncement({later.number, later.machines}));
  ASSERT_TRUE(told.has_value());
  EXPECT_EQ(told->number, 1u);
  tracker_->HandleAnnouncement(NodeId(1), *told, Time());
  Apply();
  ASSERT_EQ(config_.members_size(), 5);
  EXPECT_EQ(config_.members(4).public_key(), key);
  EXPECT_EQ(config_.members(4).peer_address(), "10.0.0.5:7101");
  EXPECT_FALSE(ReadAnnouncement({"an address record"}).has_value());
  EXPECT_FALSE(ReadAnnouncement({"member 1 99 key "}).has_value());
}

TEST_F(MembershipTest, WordsThatSayNothingAreRefused) {
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{
           {"ADD"}, {"ADD", "0"}, {"ADD", "65"}, {"DROP", "4"}, {"4", "ADD"}}) {
    EXPECT_THAT(Refusal(words), HasSubstr("expected ADD, OBSERVE"));
  }
  EXPECT_THAT(Refusal({"ADD", "5", "key", "", "", kNow}),
              HasSubstr("ed25519:"));
  EXPECT_THAT(Refusal({"ADD", "5", DrawKey(), "here", "", kNow}),
              HasSubstr("\"here\" is not HOST:PORT"));
  EXPECT_THAT(
      Refusal({"ADD", "5", config_.members(0).public_key(), "", "", kNow}),
      HasSubstr("node 1 already has that key"));
}

TEST(SignedLeadTest, HoldsUntilThatNodeHasLedAndForItAlone) {
  const testing::TestDigester digester;
  const DigestSigner node(&digester, NodeId(0));
  const auto signed_by = [&](NodeId signer) {
    const Signature signature =
        DigestSigner(&digester, signer).Sign(LeadText("3", "8"));
    return absl::BytesToHexString(
        std::string(signature.bytes.begin(), signature.bytes.end()));
  };
  const std::string signature = signed_by(kOperator);
  const NodeSet voters = NodeSet::FirstN(4);  // Node 3 leads view 10.
  for (uint64_t view = 6; view < 16; ++view) {
    EXPECT_EQ(
        CheckSignedLead({"LEAD", "3", "8", signature}, node, view, voters).ok(),
        view >= 8 && view <= 10)
        << view;
  }
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"LEAD", "2", "8", signature},
        {"LEAD", "3", "9", signature},
        {"LEAD", "3", "8", signed_by(NodeId(1))},
        {"LEAD", "3", "8", "00"},
        {"LEAD", "3", "HERE"}}) {
    EXPECT_FALSE(CheckSignedLead(words, node, 9, voters).ok()) << words[2];
  }
}

TEST_F(MembershipTest, AnUpgradeWaitsForAllMembersUnlessTheOperatorInsists) {
  membership::MembersView view = View();
  const auto refusal = [&](const std::string& last) {
    return std::string(
        ReadMembersRequest(
            view,
            {"UPGRADE", std::to_string(LatestEntryFormat(view.mode)), last})
            .status()
            .message());
  };
  for (const NodeId node : NodeSet::FirstN(3))
    view.supported_formats[node] = kLatestEntryFormat;
  EXPECT_THAT(refusal("YES"),
              HasSubstr("node 4 runs an older release without"));
  view.mode = Mode::kOrdered;
  EXPECT_THAT(refusal(""), HasSubstr("node 4 runs an older release without"));
  EXPECT_EQ(refusal("YES"), "") << "a Byzantine member has no veto";
  view.up = NodeSet::FirstN(3);
  EXPECT_THAT(refusal(""), HasSubstr("node 4 is down"));
  view.supported_formats.erase(NodeId(2));
  EXPECT_THAT(refusal("YES"), HasSubstr("3 voters must be up"));
}

TEST_F(MembershipTest, EveryOldFormatUpgradesOnlyToFormat4) {
  config_.set_mode(ORDERED);
  membership::MembersView view = View();
  const auto drafted = [&](const std::string& format) {
    const auto next = ReadMembersRequest(view, {"UPGRADE", format});
    return next.ok() ? std::get<ChangeMembers>(*next).next.formats.size() : 0;
  };
  for (const NodeId node : up_) view.supported_formats[node] = kEntryFormat4;
  for (const uint32_t from : {1, 2, 3}) {
    view.entry_format = from;
    EXPECT_EQ(drafted("2"), 0u);
    EXPECT_EQ(drafted("3"), 0u);
    EXPECT_EQ(drafted("4"), 1u);
    EXPECT_EQ(drafted("5"), 0u);
  }
  view.entry_format = kFirstEntryFormat;
  view.supported_formats[NodeId(3)] = kEntryFormat3;
  EXPECT_EQ(drafted("4"), 0u);
  const ClusterListing listing = ReadListing(MembersText(config_, view));
  EXPECT_EQ(listing.members.at(3).supported_format, kEntryFormat4);
  EXPECT_LT(listing.members.at(4).supported_format, kEntryFormat4);
}

TEST_F(MembershipTest, WithTwoOfFiveDownEitherCanBeRemoved) {
  list_.voters = NodeSet::FirstN(5);
  up_ = NodeSet::FirstN(3);
  for (const bool is_new : {false, true}) {
    membership::MembersView view = View();
    if (is_new) view.entry_format = kLatestEntryFormat;
    for (const char* node : {"4", "5"})
      EXPECT_EQ(ReadMembersRequest(view, {"REMOVE", node}).status(),
                absl::OkStatus());
  }
}

TEST_F(MembershipTest, AListingShowsNoKeyThatIsNotCommitted) {
  const std::string key = DrawKey();
  tracker_->Observe(list_, Next({"REPLACE", "4", key, "", "", kNow, "YES"}),
                    Time());
  tracker_->Relink();
  ASSERT_TRUE(tracker_->Accepts(NodeId(3), key));
  EXPECT_EQ(ReadListing(MembersText(config_, View())).members.at(4).key,
            config_.members(3).public_key());
}

}  // namespace
}  // namespace distdb
