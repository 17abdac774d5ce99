#include "core/membership/agreed_listing.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <vector>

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

}  // namespace
}  // namespace distdb::membership
