#include "core/store/auth_table.h"

#include <cstdint>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/store/entries_codec.h"
#include "core/store/store.h"
#include "core/store/user.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

AuthChange DrawAuthChange(std::mt19937& random) {
  const auto name = [&] {
    return random() % 3 == 0 ? "root" : absl::StrCat("n", random() % 2);
  };
  const auto key = [&] {
    return std::string(random() % 2, static_cast<char>('a' + random() % 3));
  };
  return {static_cast<AuthChange::Kind>(random() % 12),
          name(),
          name(),
          std::string(random() % 4, 'p'),
          random() % 4 == 0,
          key(),
          key(),
          static_cast<uint8_t>(random() % 5)};
}

TEST(AuthTableTest, AnyChangesKeepItsInvariantsAndSurviveASnapshot) {
  std::mt19937 random(1);
  Store store;
  store.BeginHistory(1);
  AuthTable& table = store.MutableAuth();
  int enabled = 0;
  for (uint64_t i = 1; i <= 3'000; ++i) {
    const AuthTable before = table;
    if (!table.Apply(DrawAuthChange(random), random() % 8 == 0).ok()) {
      ASSERT_EQ(table, before);
    }
    if (table.is_enabled()) {
      ++enabled;
      ASSERT_TRUE(HasUnrestricted(table.Find("root").get(), kAllRights));
    }
    Store restored;
    store.past().Begin(Seq(i), 0);
    for (bool last = false; !last;)
      ASSERT_TRUE(DecodeEntries(EncodeSnapshot(store, last), restored).ok());
    ASSERT_EQ(restored.auth(), table);
    ASSERT_EQ(restored.auth().bytes(), table.bytes());
    for (const auto& [name, account] : table.users())
      ASSERT_EQ(*table.Find(name), *restored.auth().Find(name));
  }
  EXPECT_GT(enabled, 100);
}

TEST(AuthTableTest, AFullTableRefusesOnlyWhatWouldGrowIt) {
  using enum AuthChange::Kind;
  AuthTable table;
  ASSERT_TRUE(table.Apply({.kind = kAddRole, .role = "r"}).ok());
  AuthChange grant{
      .kind = kGrantPermission, .role = "r", .rights = kRightToRead};
  for (int i = 0; i < 300; ++i) {
    grant.key = absl::StrCat(i, std::string(60'000, 'k'));
    table.Apply(grant).IgnoreError();
  }
  EXPECT_TRUE(absl::IsInvalidArgument(table.Apply(grant)));
  AuthChange add{.kind = kAddUser, .user = "u"};
  while (add.user.size() < 1'000 && table.Apply(add).ok()) add.user += 'u';
  EXPECT_EQ(table.Find(add.user), nullptr);
  EXPECT_LE(table.bytes(), AuthTable::kBytesMax);
  EXPECT_TRUE(table.Apply({.kind = kDeleteRole, .role = "r"}).ok());
  for (add.user.pop_back(); !add.user.empty(); add.user.pop_back())
    EXPECT_TRUE(table.Apply({.kind = kDeleteUser, .user = add.user}).ok());
  EXPECT_EQ(table.bytes(), 0u);
}

TEST(KeyRangesTest, CoversARangeExactlyIfItCoversEachKeyInIt) {
  const std::string open(1, '\0');
  // Each bound that is drawn, a key right after it, and one between it and the next.
  std::vector<std::string> keys;
  for (const std::string key : {"a", "b", "c", "d", "e"})
    keys.insert(keys.end(), {key, key + open, key + "m"});
  std::mt19937 random(2);
  const auto draw = [&] {
    const size_t first = random() % 5;
    const size_t end = first + random() % 4;
    return std::pair(keys[3 * first], end == first ? ""
                                      : end >= 5   ? open
                                                   : keys[3 * end]);
  };
  const auto has = [&](const auto& range, const std::string& key) {
    if (range.second.empty()) return key == range.first;
    return key >= range.first && (range.second == open || key < range.second);
  };
  for (int i = 0; i < 5'000; ++i) {
    std::vector<std::pair<std::string, std::string>> granted(random() % 5);
    for (auto& each : granted) each = draw();
    const auto asked = draw();
    bool is_covered = true;
    for (const std::string& key : keys) {
      bool is_granted = false;
      for (const auto& each : granted) is_granted |= has(each, key);
      is_covered &= is_granted || !has(asked, key);
    }
    ASSERT_EQ(KeyRanges(granted).Covers(asked.first, asked.second), is_covered)
        << i;
  }
}

TEST(AuthTableTest, RefusesInvalidNamesAndPermissions) {
  using enum AuthChange::Kind;
  AuthTable table;
  ASSERT_TRUE(table.Apply({.kind = kAddRole, .role = "r"}).ok());
  const auto grant = [](std::string key, std::string end, uint8_t rights) {
    return AuthChange{kGrantPermission, "", "r", "", false, key, end, rights};
  };
  const std::string long_name(AuthTable::kNameBytesMax + 1, 'n');
  for (const AuthChange& change :
       {grant("", "b", kRightToRead), grant("b", "a", kRightToRead),
        grant("a", "b", 0), grant("a", "b", kRightToBackUp),
        grant(std::string(kKeyBytesMax + 1, 'k'), "", kRightToRead),
        AuthChange{.kind = kAddUser, .user = long_name},
        AuthChange{.kind = kAddRole}}) {
    EXPECT_TRUE(absl::IsInvalidArgument(table.Apply(change)));
  }
  EXPECT_TRUE(table.Apply(grant("a", "b", kRightToRead)).ok());
}

TEST(AuthTableTest, ClearingAnEmptyTableIsNoChange) {
  AuthTable table;
  table.Clear();
  EXPECT_EQ(table, AuthTable());
}

// May read the keys from "a" to before `read_end`, and write those before `write_end`.
User UserUpTo(const std::string& read_end, const std::string& write_end) {
  using Spans = std::vector<std::pair<std::string, std::string>>;
  return {.ranges = User::Ranges{KeyRanges(Spans{{"a", read_end}}),
                                 KeyRanges(Spans{{"a", write_end}})}};
}

TEST(UserRightsTest, AccessNeedsTheRightAndEveryKeyOfTheRange) {
  const User reader{.rights = kRightToRead, .keys = {"a*", "b*z"}};
  EXPECT_TRUE(MayAccess(&reader, kRightToRead, "a", "b"));
  EXPECT_FALSE(MayAccess(&reader, kRightToWrite, "a"));
  EXPECT_TRUE(MayAccess(&reader, kRightToRead, "bz"));
  EXPECT_FALSE(MayAccess(&reader, kRightToRead, "b", "c"));
  const User writer = UserUpTo("b", "c");
  EXPECT_TRUE(MayAccess(&writer, kRightToWrite, "b"));
  EXPECT_FALSE(MayAccess(&writer, kRightToRead, "b"));
}

TEST(UserRightsTest, EveryKindOfRestrictionIsALossOfRights) {
  const std::vector<std::pair<User, User>> wider_and_narrower = {
      {{}, {.rights = kRightToRead}},
      {{}, {.may_run_scripts = false}},
      {{}, {.keys = {"a*"}}},
      {{}, UserUpTo("c", "c")},
      {UserUpTo("c", "c"), UserUpTo("b", "c")},
      {UserUpTo("c", "c"), UserUpTo("c", "b")}};
  for (const auto& [wider, narrower] : wider_and_narrower) {
    EXPECT_FALSE(KeepsRights(wider, narrower));
    EXPECT_TRUE(KeepsRights(narrower, wider));
  }
}

}  // namespace
}  // namespace distdb
