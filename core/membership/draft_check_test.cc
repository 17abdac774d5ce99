#include "core/membership/draft_check.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/next_members.h"

namespace distdb::membership {
namespace {

// A Byzantine node drafts the requested change, although a correct one would ask for --yes.
class DraftCheckTest : public ::testing::Test {
 protected:
  void HaveVoters(int voters) {
    members_ = {.number = 1, .voters = NodeSet::FirstN(voters)};
    agreed_ = {.number = 1, .entry_format = kEntryFormat3};
    for (const NodeId node : members_.voters) {
      members_.machines[node].key = absl::StrCat("key ", node.value());
      agreed_.members[node.value() + 1] = {.key = members_.machines[node].key,
                                           .state = Listed::State::kUp,
                                           .supported_format = kEntryFormat4};
    }
  }

  // Empty if the draft is signed. With --yes it must be.
  std::string Refusal(ChangeRequest request, const Members& draft) const {
    const absl::Status status = CheckDraft(request, draft, agreed_);
    request.is_sure = true;
    EXPECT_EQ(CheckDraft(request, draft, agreed_), absl::OkStatus());
    return std::string(status.message());
  }
  std::string RefusalToRemove(uint32_t id) const {
    return Refusal({Verb::kRemove, id}, ListWithout(members_, NodeId(id - 1)));
  }

  Members members_;
  Listing agreed_;
};

TEST_F(DraftCheckTest, TheCommandSignsAwayNoFaultToleranceWithoutYes) {
  HaveVoters(4);
  EXPECT_TRUE(absl::StrContains(RefusalToRemove(3), "tolerates no Byzantine"));
  HaveVoters(5);
  EXPECT_EQ(RefusalToRemove(3), "");
}

TEST_F(DraftCheckTest, RemovingALiveVoterWhileAnotherIsDownNeedsYes) {
  HaveVoters(5);
  agreed_.members[2].state = Listed::State::kDown;
  EXPECT_TRUE(absl::StrContains(RefusalToRemove(3), "but node 2 is down"));
  EXPECT_EQ(RefusalToRemove(2), "");
}

TEST_F(DraftCheckTest, TheFirstConfigurationCarriesNoPadding) {
  HaveVoters(5);
  members_.number = agreed_.number = 0;
  const ChangeRequest request{Verb::kRemove, 3};
  Members draft = ListWithout(members_, NodeId(2));
  EXPECT_EQ(CheckDraft(request, draft, agreed_), absl::OkStatus());
  draft.machines[NodeId(0)].place = "   " + std::string(1000, 'x');
  EXPECT_FALSE(CheckDraft(request, draft, agreed_).ok());
}

TEST_F(DraftCheckTest, ReplacingALiveNodeNeedsYes) {
  HaveVoters(4);
  const Machine machine{"new"};
  using enum Listed::State;
  for (const Listed::State state : {kUp, kFilling, kDown, kExpected}) {
    agreed_.members[3].state = state;
    const std::string refusal =
        Refusal({Verb::kReplace, 3, machine},
                ListWith(members_, NodeId(2), machine, Arrival::kReplaces));
    EXPECT_EQ(absl::StrContains(refusal, "node 3 is up"),
              state == kUp || state == kFilling);
  }
}

TEST_F(DraftCheckTest, AnUpgradeThatShutsAMemberOutNeedsYes) {
  HaveVoters(4);
  const ChangeRequest request{Verb::kUpgrade, kEntryFormat4};
  const Members draft = ListWithFormat(members_, NodeId(0), kEntryFormat4);
  EXPECT_EQ(Refusal(request, draft), "");
  agreed_.members[4].supported_format = kEntryFormat3;
  EXPECT_TRUE(absl::StrContains(Refusal(request, draft), "node 4 runs an old"));
  agreed_.members[4].state = Listed::State::kDown;
  EXPECT_TRUE(absl::StrContains(Refusal(request, draft), "node 4 is down"));
  agreed_.lacks_views = true;
  EXPECT_NE(Refusal(request, draft), "");
  EXPECT_EQ(Refusal(request, ListAgain(members_, NodeId(0))), "")
      << "resetting the view counter shuts nobody out";
}

TEST_F(DraftCheckTest, AResetOfTheViewsMustNameAMachineOfTheDraft) {
  HaveVoters(4);
  agreed_.lacks_views = true;
  Members draft = ListAgain(members_, NodeId(0));
  draft.machines.erase(NodeId(0));
  EXPECT_EQ(CheckDraft({Verb::kUpgrade, kEntryFormat4}, draft, agreed_),
            DraftsSomethingElse());
}

TEST_F(DraftCheckTest, TheFirstConfigurationChangesNoOtherMachine) {
  HaveVoters(5);
  members_.number = agreed_.number = 0;
  for (void (*const forge)(Members&) : std::vector<void (*)(Members&)>{
           [](Members& it) { it.listeners.Insert(NodeId(0)); },
           [](Members& it) { it.machines[NodeId(0)].place = "own:1"; },
           [](Members& it) { it.machines[NodeId(0)].place = " own:1"; },
           [](Members& it) { it.gone = {"key 0"}; }}) {
    Members draft = ListWithout(members_, NodeId(2));
    forge(draft);
    EXPECT_TRUE(
        absl::IsUnavailable(CheckDraft({Verb::kRemove, 3}, draft, agreed_)));
  }
}

TEST_F(DraftCheckTest, ADraftIsSignedOnlyForItsOwnRequest) {
  HaveVoters(5);
  const Machine machine{"new"};
  const Grant grant{.prefixes = {"a/"}};
  const NodeId first(0), sixth(5);
  const std::vector<std::pair<ChangeRequest, Members>> changes = {
      {{Verb::kRemove, 3}, ListWithout(members_, NodeId(2))},
      {{Verb::kAdd, 6, machine},
       ListWith(members_, sixth, machine, Arrival::kListens)},
      {{Verb::kObserve, 6, machine},
       ListWith(members_, sixth, machine, Arrival::kObserves)},
      {{Verb::kUpgrade, kEntryFormat4},
       ListWithFormat(members_, first, kEntryFormat4)},
      {{Verb::kGrant, 0, {}, false, "a", grant},
       ListWithGrant(members_, first, "a", grant)},
      {{.verb = Verb::kGrant, .name = "a"},
       ListWithGrant(members_, first, "a", std::nullopt)}};
  for (const auto& [request, own] : changes) {
    for (const auto& [other, draft] : changes)
      EXPECT_EQ(CheckDraft(request, draft, agreed_).ok(), draft == own);
    Members later = own;
    ++later.number;
    EXPECT_TRUE(absl::IsUnavailable(CheckDraft(request, later, agreed_)));
  }
  const auto differs = [&](const ChangeRequest& request, const Members& draft) {
    return CheckDraft(request, draft, agreed_) == DraftsSomethingElse();
  };
  Members removal = changes[0].second;
  EXPECT_TRUE(differs({Verb::kRemove, 6}, removal));
  EXPECT_TRUE(differs({Verb::kGrant}, removal));
  removal.formats[kEntryFormat4] = 9;
  EXPECT_TRUE(differs({Verb::kUpgrade, kEntryFormat4}, removal));
  const auto& [add, addition] = changes[1];
  EXPECT_TRUE(differs({Verb::kReplace, 6, machine}, addition));
  Members forged = addition;
  forged.is_new_machine = false;
  EXPECT_TRUE(differs(add, forged));
  forged = addition;
  forged.machines.erase(sixth);
  EXPECT_TRUE(differs(add, forged));
  agreed_.lacks_views = true;
  EXPECT_TRUE(
      differs({Verb::kUpgrade, kEntryFormat3}, ListAgain(members_, sixth)));
}

TEST_F(DraftCheckTest, RemovingOneGrantDoesNotChangeAnother) {
  HaveVoters(4);
  const Members draft =
      ListWithGrant(members_, NodeId(0), "own", Grant{.prefixes = {""}});
  EXPECT_EQ(CheckDraft({.verb = Verb::kGrant, .name = "a"}, draft, agreed_),
            DraftsSomethingElse());
}

TEST_F(DraftCheckTest, AGrantIsSignedWithNoOtherChange) {
  HaveVoters(4);
  const ChangeRequest request{
      .verb = Verb::kGrant, .name = "a", .grant = Grant{.prefixes = {"a/"}}};
  for (void (*const forge)(Members&) : std::vector<void (*)(Members&)>{
           [](Members& it) { it.changed = NodeId(4); },
           [](Members& it) { it.changed = NodeId(kNodesMax); },
           [](Members& it) { it.is_new_machine = true; },
           [](Members& it) { it.voters.Erase(NodeId(1)); },
           [](Members& it) { it.observers.Insert(NodeId(9)); },
           [](Members& it) { it.machines[NodeId(1)].key = "own"; },
           [](Members& it) { it.gone = {"key 1"}; },
           [](Members& it) { it.formats[kEntryFormat4] = 0; },
           [](Members& it) { (*it.grants)["own"] = {}; }}) {
    Members draft = ListWithGrant(members_, NodeId(0), "a", request.grant);
    ASSERT_EQ(CheckDraft(request, draft, agreed_), absl::OkStatus());
    forge(draft);
    EXPECT_EQ(CheckDraft(request, draft, agreed_), DraftsSomethingElse());
  }
}

}  // namespace
}  // namespace distdb::membership
