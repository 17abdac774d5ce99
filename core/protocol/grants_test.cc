#include "core/protocol/grants.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/protocol/members.h"
#include "core/protocol/next_members.h"

namespace distdb {
namespace {

NodeSet Only(int node) { return NodeSet::Of(NodeId(node)); }

TEST(GrantsTest, ARangeIsCoveredExactlyIfAllItsKeysAre) {
  std::vector<std::string> keys = {""};
  for (size_t i = 0; keys[i].size() < 3; ++i) {
    for (const char byte : {'\0', '\xfe', '\xff'})
      keys.push_back(keys[i] + byte);
  }
  const std::vector<std::string> bounds(keys.begin(), keys.begin() + 13);
  for (size_t i = 0; i < bounds.size(); ++i)
    keys.push_back(bounds[i] + "between");
  for (const std::string& prefix : bounds) {
    const Grant grant{.prefixes = {prefix}};
    for (const std::string& begin : bounds) {
      for (const std::string& end : bounds) {
        if (!end.empty() && end <= begin) continue;
        const bool all = absl::c_all_of(keys, [&](const std::string& key) {
          return key < begin || (!end.empty() && key >= end) ||
                 grant.Covers(key);
        });
        ASSERT_EQ(grant.CoversRange(begin, end), all)
            << ::testing::PrintToString(std::vector{prefix, begin, end});
      }
    }
  }
}

TEST(GrantsTest, ANodeOrPrefixBelongsToOneGrant) {
  const auto with = [](const std::string& name, const Grant& grant) {
    return ValidateGrants({{"a", {Only(0), {"a/"}}}, {name, grant}},
                          NodeSet::FirstN(2));
  };
  EXPECT_TRUE(with("b", {Only(1), {"a/b/", ""}}).ok());
  EXPECT_TRUE(absl::IsAlreadyExists(with("b", {Only(0), {"b/"}})));
  EXPECT_TRUE(absl::IsAlreadyExists(with("b", {Only(1), {"a/"}})));
  EXPECT_TRUE(absl::IsNotFound(with("b", {Only(2), {"b/"}})));
  EXPECT_TRUE(absl::IsInvalidArgument(with("b", {Only(1), {}})));
  EXPECT_TRUE(absl::IsInvalidArgument(with("../b", {Only(1), {"b/"}})));
}

// Voter 0, learner 1, and observer 2 with a grant.
Members UnderGrants() {
  Members members{.voters = Only(0)};
  members.machines[NodeId(0)].key = "a";
  members = ListWith(members, NodeId(1), {.key = "b"}, Arrival::kListens);
  members = ListWith(members, NodeId(2), {.key = "c"}, Arrival::kObserves);
  return ListWithGrant(members, NodeId(0), "app", Grant{Only(2), {"a/"}, 9});
}

TEST(GrantsTest, NoOtherChangeCanCarryAGrant) {
  const Members last = UnderGrants();
  for (const Members& next :
       {ListWithVoter(last, NodeId(1)), ListAgain(last, NodeId(0)),
        ListWithout(last, NodeId(1)),
        ListWith(last, NodeId(2), {.key = "d"}, Arrival::kReplaces),
        ListWithGrant(last, NodeId(0), "other", Grant{{}, {"o/"}})}) {
    ASSERT_TRUE(MayFollow(last, next));
    EXPECT_EQ(ReadMembers(WriteMembers(next)), next);
    EXPECT_TRUE(next.Serves(NodeId(2)));
    Members forged = next;
    forged.grants = {{"app", {Only(0), {""}}}};
    EXPECT_FALSE(MayFollow(last, forged));
    forged.changed_grant = "app";
    EXPECT_FALSE(OnlyLetsCount(last, forged));
    forged.grants.reset();
    EXPECT_FALSE(MayFollow(last, forged));
  }
}

TEST(GrantsTest, TheNextNodeWithANumberInheritsNoGrant) {
  const Members last = UnderGrants();
  Members next = ListWithout(last, NodeId(2));
  EXPECT_FALSE(ListWith(next, NodeId(2), {.key = "d"}, Arrival::kObserves)
                   .Serves(NodeId(2)));
  next.grants = last.grants;
  EXPECT_FALSE(MayFollow(last, next));
}

TEST(GrantsTest, RemovingTheLastGrantGivesVotersNothing) {
  EXPECT_FALSE(ListWithGrant(UnderGrants(), NodeId(0), "app", std::nullopt)
                   .Serves(NodeId(0)));
}

}  // namespace
}  // namespace distdb
