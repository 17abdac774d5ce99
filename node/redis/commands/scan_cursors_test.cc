#include "node/redis/commands/scan_cursors.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

std::string Key(int i) { return absl::StrCat("session:user:", i); }

// A store, as a search reads it.
class Keys {
 public:
  explicit Keys(int count) {
    for (int i = 0; i < count; ++i) keys_.insert(Key(i));
  }

  Reply Read(const List& list) {
    Reply page;
    auto at = keys_.lower_bound(list.start);
    for (; at != keys_.end() && page.entries.size() < list.limit; ++at) {
      page.entries.push_back({*at, ""});
    }
    page.more = at != keys_.end();
    read += page.entries.size();
    return page;
  }
  uint64_t interval() const { return ScanCursors::Interval(keys_.size()); }
  const std::set<std::string>& all() const { return keys_; }

  size_t read = 0;

 private:
  std::set<std::string> keys_;
};

// Null where there is no such place.
const std::string* Search(ScanCursors& cursors, uint64_t cursor, Keys& keys) {
  ScanSearch search(&cursors, cursor);
  while (cursors.Find(cursor) == nullptr && !search.over()) {
    search.Take(keys.Read(search.NextPage()), keys.interval());
  }
  return cursors.Find(cursor);
}

TEST(ScanCursorsTest, ACursorIsTheSameEverywhereAndFitsIntoADouble) {
  // It must stay so: nodes of different releases serve one scan.
  EXPECT_EQ(ScanCursors::CursorOf("session:user:1"), 6724797200103677u);
  for (int i = 0; i < 1000; ++i) {
    const uint64_t cursor = ScanCursors::CursorOf(Key(i));
    EXPECT_TRUE(ScanCursors::IsCursor(cursor));
    EXPECT_EQ(static_cast<uint64_t>(static_cast<double>(cursor)), cursor);
  }
  EXPECT_FALSE(ScanCursors::IsCursor(0));
  EXPECT_FALSE(ScanCursors::IsCursor(77));
  EXPECT_FALSE(ScanCursors::IsCursor(~uint64_t{0}));
}

TEST(ScanCursorsTest, PlacesAreBoundedByNumberAndBytes) {
  ScanCursors cursors;
  const uint64_t first = cursors.Remember("first");
  ASSERT_NE(cursors.Find(first), nullptr);
  EXPECT_EQ(*cursors.Find(first), "first");
  for (size_t i = 0; i < ScanCursors::kPlacesMax; ++i) {
    cursors.Remember(absl::StrCat(i));
  }
  EXPECT_EQ(cursors.Find(first), nullptr) << "the oldest is forgotten";
  const uint64_t last = cursors.Remember("last");
  const size_t size = ScanCursors::kKeyBytesHeldMax / 4;
  for (char c = 'a'; c <= 'd'; ++c) cursors.Remember(std::string(size, c));
  EXPECT_EQ(cursors.Find(last), nullptr);
  EXPECT_NE(cursors.Find(ScanCursors::CursorOf(std::string(size, 'd'))),
            nullptr);
}

TEST(ScanCursorsTest, OneLookThroughTheKeysFindsAllPlaces) {
  Keys keys(40'000);
  ASSERT_GT(keys.interval(), 1u);
  ScanCursors cursors;
  size_t landmarks = 0;
  for (const std::string& key : keys.all()) {
    if (!ScanCursors::IsLandmark(key, keys.interval())) continue;
    ++landmarks;
    const uint64_t cursor = ScanCursors::CursorOf(key);
    const std::string* found = Search(cursors, cursor, keys);
    ASSERT_NE(found, nullptr);
    ASSERT_EQ(*found, key);
  }
  EXPECT_GT(landmarks, ScanCursors::kLandmarks / 2);
  EXPECT_LT(landmarks, ScanCursors::kLandmarks * 3);
  EXPECT_LE(keys.read, keys.all().size());
}

TEST(ScanCursorsTest, APlaceThatIsNotThereIsSoughtOnce) {
  Keys keys(5000);
  ScanCursors cursors;
  // The second round begins in the middle.
  ASSERT_NE(Search(cursors, ScanCursors::CursorOf(Key(2500)), keys), nullptr);
  keys.read = 0;
  EXPECT_EQ(Search(cursors, ScanCursors::CursorOf("gone"), keys), nullptr);
  EXPECT_GE(keys.read, keys.all().size());
  EXPECT_LE(keys.read, keys.all().size() + 2048);
  Keys none(0);
  EXPECT_EQ(Search(cursors, ScanCursors::CursorOf("gone"), none), nullptr);
}

TEST(ScanCursorsTest, OfManySearchesOneReadsAndItsEndIsNoLoss) {
  Keys keys(20'000);
  ScanCursors cursors;
  std::vector<std::unique_ptr<ScanSearch>> searches;
  std::vector<uint64_t> sought;
  for (int i = 0; i < 400; ++i) {
    sought.push_back(ScanCursors::CursorOf(Key(50 * i)));
    searches.push_back(std::make_unique<ScanSearch>(&cursors, sought.back()));
  }
  size_t left = searches.size();
  while (left > 0) {
    for (size_t i = 0; i < searches.size(); ++i) {
      if (searches[i] == nullptr) continue;
      // A client may hang up at any time, also that of the search that reads.
      if (cursors.Find(sought[i]) != nullptr || i % 50 == 0) {
        searches[i].reset();
        --left;
        continue;
      }
      ASSERT_FALSE(searches[i]->over());
      searches[i]->Take(keys.Read(searches[i]->NextPage()), keys.interval());
    }
  }
  // One look through the keys, and one key for each turn of the others.
  EXPECT_LT(keys.read, 3 * keys.all().size());
}

}  // namespace
}  // namespace distdb
