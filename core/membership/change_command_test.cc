#include "core/membership/change_command.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace distdb::membership {
namespace {

using Step = ChangeCommand::Step;

// The keys are those of nodes 1, 2 and so on.
Listing ListingWith(uint32_t number, const std::vector<std::string>& keys) {
  Listing listing{number};
  for (uint32_t i = 0; i < keys.size(); ++i) {
    listing.members[i + 1] = {.key = keys[i], .state = Listed::State::kUp};
  }
  return listing;
}

TEST(ChangeCommandTest, ADraftIsDroppedOnlyIfNoRequestCanHaveArrived) {
  const absl::Status refused = absl::FailedPreconditionError("no");
  for (const absl::Status& first :
       {refused, absl::OkStatus(), absl::DeadlineExceededError("")}) {
    for (const bool resumes : {false, true}) {
      std::map<uint32_t, UnfinishedNode> files;
      if (resumes) files[2] = {"b"};
      ChangeCommand command({}, "", files, /*retry=*/0);
      command.HandleListing(ListingWith(0, {"a"}), Time());
      command.HandleDraft(Machine{"b"});
      command.HandleListing(ListingWith(0, {"a"}), Time());
      for (absl::Status answer = first; command.step() == Step::kRequest;
           answer = refused) {
        command.HandleResult(answer);
        command.HandleListing(ListingWith(0, {"a"}), Time());
      }
      EXPECT_EQ(command.result(), refused);
      EXPECT_EQ(command.step() == Step::kDropDraft,
                first == refused && !resumes);
    }
  }
}

TEST(ChangeCommandTest, AnInterruptedAddResumesAndIgnoresANodeThatLags) {
  ChangeCommand command(
      {}, "", {{2, {"b", /*is_draft=*/false, /*listed_in=*/1}}}, kSecond);
  command.HandleListing(ListingWith(0, {"a"}), Time());
  EXPECT_TRUE(command.is_polling());
  command.HandleListing(ListingWith(1, {"a", "b"}), Time());
  EXPECT_EQ(command.step(), Step::kPlace);
  EXPECT_EQ(command.request().number, 2u);
}

TEST(ChangeCommandTest, RemovingANonMemberSucceedsOnlyIfItResumesARemoval) {
  for (const bool resumes : {false, true}) {
    ChangeCommand command({Verb::kRemove, 2}, "", {{resumes ? 2 : 3, {}}},
                          kSecond);
    while (command.step() == Step::kLook)
      command.HandleListing(ListingWith(3, {"a"}), Time());
    EXPECT_EQ(command.step(), Step::kDone);
    EXPECT_EQ(command.result().code(),
              resumes ? absl::StatusCode::kOk : absl::StatusCode::kNotFound);
  }
}

TEST(ChangeCommandTest, ANodeThatLagsDoesNotConfirmARemoval) {
  ChangeCommand command({Verb::kRemove, 2}, "", {}, kSecond);
  command.HandleListing(ListingWith(2, {"a", "b"}), Time());
  command.HandleListing(ListingWith(0, {"a"}), Time());
  EXPECT_EQ(command.step(), Step::kLook);
  command.HandleListing(ListingWith(3, {"a"}), Time());
  EXPECT_EQ(command.step(), Step::kDone);
}

TEST(ChangeCommandTest, AWipedNodeConfirmsNoRemovalWhileItReplaysTheLog) {
  ChangeCommand command({Verb::kRemove, 2}, "", {}, kSecond);
  command.HandleListing(ListingWith(0, {"a", "b"}), Time());
  for (const uint32_t number : {0, 1}) {
    Listing partial = ListingWith(number, {"a"});
    partial.is_joining = true;
    command.HandleListing(partial, Time());
    EXPECT_EQ(command.step(), Step::kLook);
  }
}

TEST(ChangeCommandTest, RemovingAnUnknownGrantFails) {
  ChangeCommand command({.verb = Verb::kGrant, .name = "app"}, "", {}, kSecond);
  command.HandleListing(ListingWith(1, {"a"}), Time());
  EXPECT_TRUE(absl::IsNotFound(command.result()));
}

TEST(ChangeCommandTest, AnUpgradeIsRequestedAgainOnlyIfViewsRunOut) {
  for (const bool lacks_views : {false, true}) {
    Listing listing = ListingWith(1, {"a"});
    listing.entry_format = 3;
    listing.lacks_views = lacks_views;
    ChangeCommand command({Verb::kUpgrade, 3}, "", {}, kSecond);
    while (command.step() == Step::kLook)
      command.HandleListing(listing, Time());
    EXPECT_EQ(command.step(), lacks_views ? Step::kRequest : Step::kDone);
  }
}

TEST(ChangeCommandTest, OnlyATransientErrorBeforeAnyRefusalIsWaitedOut) {
  const absl::Status denied = absl::PermissionDeniedError("no");
  for (const bool is_refused : {false, true}) {
    ChangeCommand command({Verb::kRemove, 2}, "", {}, kSecond);
    command.HandleListing(absl::UnavailableError(""), Time());
    ASSERT_TRUE(command.is_polling());
    if (is_refused) {
      while (command.step() == Step::kLook)
        command.HandleListing(ListingWith(0, {"a", "b"}), Time());
      command.HandleResult(denied);
    }
    command.HandleListing(is_refused ? absl::UnavailableError("") : denied,
                          Time());
    EXPECT_EQ(command.step(), Step::kDone);
    EXPECT_EQ(command.result(), denied);
  }
}

TEST(ChangeCommandTest, ATransferIsRequestedUnlessTheNodeLeads) {
  Listing listing = ListingWith(0, {"a", "b"});
  listing.members[1].leads = true;
  for (const uint32_t id : {1, 2, 3}) {
    ChangeCommand command({Verb::kLead, id}, "", {}, kSecond);
    while (command.step() == Step::kLook)
      command.HandleListing(listing, Time());
    EXPECT_EQ(command.step(), id == 1 ? Step::kDone : Step::kRequest);
  }
}

TEST(ChangeCommandTest, AnAddNeedsAFreeNumberAndADraft) {
  ChangeCommand full({}, "", {}, kSecond);
  full.HandleListing(ListingWith(0, std::vector<std::string>(kNodesMax)),
                     Time());
  EXPECT_TRUE(absl::IsResourceExhausted(full.result()));
  ChangeCommand command({}, "", {}, kSecond);
  command.HandleListing(ListingWith(0, {"a"}), Time());
  command.HandleDraft(absl::PermissionDeniedError("no"));
  EXPECT_TRUE(absl::IsPermissionDenied(command.result()));
}

TEST(ChangeCommandTest, AResumedAddFailsInAnotherRoleOrOnceTheNodeIsRemoved) {
  ChangeCommand observe({Verb::kObserve, 2}, "", {{2, {"b"}}}, kSecond);
  observe.HandleListing(ListingWith(1, {"a", "b"}), Time());
  EXPECT_TRUE(absl::IsFailedPrecondition(observe.result()));
  ChangeCommand add({Verb::kAdd, 2}, "", {{2, {"b"}}}, kSecond);
  add.HandleListing(ListingWith(1, {"a", "b"}), Time());
  add.HandleResult(absl::OkStatus());
  add.HandleListing(ListingWith(2, {"a"}), Time());
  EXPECT_TRUE(absl::IsAborted(add.result()));
}

}  // namespace
}  // namespace distdb::membership
