#include "core/membership/agreed_listing.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

namespace distdb::membership {
namespace {

TEST(AgreedListingTest, NoFieldOfOneNodeIsBelieved) {
  using Lie = void (*)(Listing&);
  for (const uint32_t number : {0, 3}) {
    for (const Lie lie :
         std::vector<Lie>{[](Listing& it) { ++it.number; },
                          [](Listing& it) { it.entry_format = 3; },
                          [](Listing& it) { it.grants.emplace(); },
                          [](Listing& it) { it.lacks_views = true; },
                          [](Listing& it) { it.is_joining = true; },
                          [](Listing& it) { it.members.erase(2); },
                          [](Listing& it) { it.members[2].key = "own"; },
                          [](Listing& it) { it.members[2].is_learner = true; },
                          [](Listing& it) {
                            it.members[2].location.peer_address = "own:1";
                          }}) {
      std::vector<Listing> listings(
          3, {.number = number, .members = {{1, {"a"}}, {2, {"b"}}}});
      lie(listings[0]);
      EXPECT_EQ(FindAgreedListing(listings), 1u);
    }
  }
}

TEST(AgreedListingTest, TheLatestThatIsConfirmedWins) {
  EXPECT_EQ(FindAgreedListing({{1}, {1}, {2}, {2}}), 2u);
  EXPECT_EQ(FindAgreedListing({{1}, {2}, {3}}), std::nullopt);
}

TEST(AgreedListingTest, TheOnlyNodeThatIsAskedIsBelieved) {
  EXPECT_EQ(FindAgreedListing(std::vector<Listing>(1)), 0u);
}

Listing ListingOfVoters(uint32_t number, uint32_t voters) {
  Listing listing{number};
  for (uint32_t id = 1; id <= voters; ++id) {
    listing.members[id] = {.key = absl::StrCat("key ", id),
                           .state = Listed::State::kUp};
  }
  return listing;
}

KnownMembers DirectoryOf(const Listing& listing) {
  KnownMembers known{listing.number, listing.OthersThan(0)};
  for (const auto& [node, entry] : known.roster)
    known.machines.push_back(entry.machine);
  return known;
}

// All that a command acts on.
std::string Summary(const Listing& listing) {
  std::string text = absl::StrCat(listing.number, " ", listing.entry_format);
  for (const auto& [id, it] : listing.members) {
    absl::StrAppend(&text, "; ", id, it.key, it.location.peer_address,
                    static_cast<int>(it.state), it.is_learner, it.is_observer,
                    it.leads, it.supported_format);
  }
  return text;
}

TEST(ConfirmListingTest, FByzantineVotersChangeNothingThatIsBelieved) {
  using Lie = void (*)(Listing&);
  for (const Lie lie : std::vector<Lie>{
           [](Listing& it) { it.number += 5; },
           [](Listing& it) { it.entry_format = 4; },
           [](Listing& it) { it.members.erase(3); },
           [](Listing& it) { it.members[3].key = "own"; },
           [](Listing& it) { it.members[3].is_observer = true; },
           [](Listing& it) { it.members[3].is_learner = true; },
           [](Listing& it) { it.members[3].location.peer_address = "own:1"; },
           [](Listing& it) { it.members[3].state = Listed::State::kDown; },
           [](Listing& it) { it.members[3].leads = true; },
           [](Listing& it) { it.members[3].supported_format = 4; }}) {
    for (const auto& [number, f] : {std::pair{0u, 1u}, {3u, 1u}, {3u, 2u}}) {
      const Listing truth = ListingOfVoters(number, 3 * f + 1);
      std::map<uint32_t, Listing> answers;
      for (uint32_t id = 1; id <= 3 * f + 1; ++id) {
        answers[id] = truth;
        if (id <= f) lie(answers[id]);
        const auto confirmed = ConfirmListing(DirectoryOf(truth), answers);
        if (id <= f) {
          EXPECT_TRUE(absl::IsUnavailable(confirmed.status()));
        } else if (id > 2 * f || confirmed.ok()) {
          EXPECT_EQ(Summary(confirmed.value()), Summary(truth));
        }
      }
    }
  }
}

TEST(ConfirmListingTest, OnlyTheDirectorysVotersCount) {
  Listing truth = ListingOfVoters(3, 6);
  truth.members[5].is_observer = truth.members[6].is_learner = true;
  const Listing forged = ListingOfVoters(4, 7);
  EXPECT_FALSE(
      ConfirmListing(DirectoryOf(truth),
                     {{1, forged}, {5, forged}, {6, forged}, {7, forged}})
          .ok());
}

TEST(ConfirmListingTest, NothingOlderThanTheDirectoryIsBelieved) {
  const Listing old = ListingOfVoters(2, 3);
  EXPECT_FALSE(
      ConfirmListing(DirectoryOf(ListingOfVoters(3, 4)), {{1, old}, {2, old}})
          .ok());
}

TEST(ConfirmListingTest, ADirectoryThatIsBehindNeedsTwoOfItsVoters) {
  const Listing old = ListingOfVoters(0, 3);
  const Listing now = ListingOfVoters(4, 5);
  EXPECT_FALSE(ConfirmListing(DirectoryOf(old), {{1, now}}).ok());
  EXPECT_EQ(
      ConfirmListing(DirectoryOf(old), {{1, old}, {2, now}, {3, now}})->number,
      4u);
  EXPECT_TRUE(CheckConfirmable(DirectoryOf(old), now).ok());
  Listing later = now;
  later.members[2].key = later.members[3].key = "of a replacement";
  EXPECT_TRUE(
      absl::IsFailedPrecondition(CheckConfirmable(DirectoryOf(old), later)));
}

TEST(ConfirmListingTest, TheOnlyVoterNamesOnlyKeysOfTheDirectory) {
  KnownMembers known = DirectoryOf(ListingOfVoters(0, 1));
  const Listing grown = ListingOfVoters(1, 2);
  EXPECT_FALSE(ConfirmListing(known, {{1, grown}}).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckConfirmable(known, grown)));
  known.machines.push_back({"key 2"});
  EXPECT_TRUE(ConfirmListing(known, {{1, grown}}).ok());
}

}  // namespace
}  // namespace distdb::membership
