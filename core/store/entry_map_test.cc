#include "core/store/entry_map.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/store/rank_index.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

using Pairs = std::vector<std::pair<std::string, std::string>>;

// splitmix64: a fixed sequence per seed, on every machine.
uint64_t Next(uint64_t& state) {
  uint64_t z = state += 0x9E3779B97F4A7C15;
  z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
  z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
  return z ^ (z >> 31);
}

Pairs Contents(const EntryMap& map) {
  Pairs pairs;
  for (const auto& [key, entry] : map)
    pairs.emplace_back(std::string(key), std::string(entry.value));
  return pairs;
}

EntryMap MapOf(const std::vector<std::string>& keys) {
  EntryMap map;
  for (const std::string& key : keys) map.Set(key, {.value = key});
  return map;
}

TEST(EntryMapTest, IsAnOrderedMapWhateverIsDoneToIt) {
  EntryMap map;
  std::map<std::string, std::string> model;
  uint64_t random = 1;
  for (int i = 0; i < 20'000; ++i) {
    // Short keys and some beyond what a string holds in itself.
    const uint64_t number = Next(random) % 700;
    const std::string key =
        std::string(number % 3 * 10, 'k') + std::to_string(number);
    if (Next(random) % 4 == 0) {
      map.Erase(key);
      model.erase(key);
    } else {
      EXPECT_EQ(map.Look(key).is_empty(), !model.contains(key));
      map.Set(key, {.value = model[key] = std::to_string(i)});
    }
    const std::string other = std::to_string(Next(random) % 700);
    const auto found = model.find(other);
    ASSERT_EQ(map.Find(other) != nullptr, found != model.end());
    if (found != model.end()) {
      EXPECT_EQ(map.Find(other)->value, found->second);
    }
    const auto lower = model.lower_bound(other);
    ASSERT_EQ(map.lower_bound(other) == map.end(), lower == model.end());
    if (lower != model.end()) {
      EXPECT_EQ(map.lower_bound(other)->key, lower->first);
    }
    const auto upper = model.upper_bound(other);
    ASSERT_EQ(map.upper_bound(other) == map.end(), upper == model.end());
    if (upper != model.end()) {
      EXPECT_EQ(map.upper_bound(other)->key, upper->first);
    }
  }
  EXPECT_GT(map.size(), 100u);
  EXPECT_EQ(map.size(), model.size());
  EXPECT_EQ(Contents(map), Pairs(model.begin(), model.end()));
  auto at = map.end();
  for (auto last = model.rbegin(); last != model.rend(); ++last) {
    EXPECT_EQ((--at)->key, last->first);
  }
  EXPECT_EQ(at, map.begin());
}

// As much as strings, expiries and lineages can change of an entry.
TEST(EntryMapTest, HoldsEachPartOfAnEntryWhateverChanges) {
  EntryMap map;
  uint64_t random = 7;
  for (int i = 0; i < 20'000; ++i) {
    const uint64_t drawn = Next(random);
    const std::string key = std::to_string(drawn % 50);
    const size_t size = drawn % 7 == 0 ? drawn / 7 % 5'000 : drawn / 7 % 60;
    const std::string value(size, static_cast<char>('a' + i % 26));
    Entry entry{
        .version = {Timestamp(drawn), NodeId(static_cast<uint32_t>(i) % 64),
                    Seq(drawn / 3), 5},
        .deleted = value.empty(),
        .value = value};
    if (drawn % 3 == 0) entry.expires_at = i;
    if (drawn % 5 == 0) entry.lineage = {drawn, drawn / 2, 3, -4};
    map.Set(key, entry);
    ASSERT_EQ(*map.Find(key), entry);
    // An entry may be given its own value again.
    entry = *map.Find(key);
    entry.expires_at = i + 1;
    map.Set(key, entry);
    ASSERT_EQ(map.Find(key)->value, value);
    ASSERT_EQ(map.lower_bound(key)->entry.expires_at, i + 1);
  }
}

TEST(EntryMapTest, ALongValueTakesNoMoreRoomThanItNeeds) {
  EntryMap map;
  const auto room = [&map] { return map.Look("k").long_value()->capacity(); };
  const std::string large(100'000, 'v');
  map.Set("k", {.value = large});
  map.Set("k", {.value = large + "v"});
  EXPECT_EQ(room(), large.size() + 1);
  map.Set("k", {.value = absl::string_view(large).substr(0, 50'000)});
  EXPECT_EQ(room(), 50'000u);
  map.Set("k", {.value = "small"});
  EXPECT_EQ(map.Look("k").long_value(), nullptr);
}

// Memory that has rotted.
void FlipABit(absl::string_view bytes) { const_cast<char&>(bytes.back()) ^= 1; }

TEST(EntryMapDeathTest, NobodyReadsWhatHasRotted) {
  for (const size_t size : {3, 100'000}) {
    EntryMap map;
    map.Set("k", {.value = std::string(size, 'v')});
    map.Set("l", {.value = "v"});
    FlipABit(map.Find("k")->value.inline_bytes());
    EXPECT_DEATH(map.Find("k"), kMemoryHolds);
    EXPECT_DEATH(map.FindItem("k"), kMemoryHolds);
    EXPECT_EQ(map.Find("l")->value, "v");
  }
  EntryMap map;
  map.Set("k", {.value = "v"});
  FlipABit(map.begin().key());
  EXPECT_DEATH(static_cast<void>(*map.begin()), kMemoryHolds);
}

TEST(EntryMapTest, MapsWithTheSameEntriesHaveTheSameChecksum) {
  uint64_t random = 7;
  EntryMap map;
  std::map<std::string, std::string> model;
  for (int i = 0; i < 2'000; ++i) {
    const std::string key = std::to_string(Next(random) % 20);
    std::string& value = model[key];
    const size_t from = value.empty() ? 0 : Next(random) % value.size();
    if (Next(random) % 5 == 0) {
      map.Erase(key);
      model.erase(key);
    } else if (value.size() >= EntryRecord::kLongBytes &&
               Next(random) % 2 == 0) {
      const EntryMap::Place place = map.Look(key);
      const std::string added(Next(random) % 9'000, 'a');
      const auto change = [&](std::string& bytes) {
        bytes.resize(std::max(bytes.size(), from + added.size()));
        bytes.replace(from, added.size(), added);
      };
      change(value);
      Entry entry = place.entry();
      place.ChangeLong(from, from + added.size(), change);
      entry.value = *place.long_value();
      map.Set(place, key, entry);
    } else {
      value =
          std::string(Next(random) % 12'000, static_cast<char>('b' + i % 9));
      map.Set(key, {.value = value});
    }
    if (model.count(key) > 0) {
      ASSERT_EQ(map.Find(key)->value, value);
    }
    EntryMap other;
    for (const auto& [its, text] : model) other.Set(its, {.value = text});
    ASSERT_EQ(map.checksum(), other.checksum()) << i;
  }
}

TEST(EntryMapTest, FindsWhatIsLeftOfManyKeys) {
  EntryMap map;
  for (int i = 0; i < 50'000; ++i) map.Set(std::to_string(i), {});
  for (int i = 3; i < 50'000; ++i) map.Erase(std::to_string(i));
  for (int i = 0; i < 50'000; ++i) {
    ASSERT_EQ(map.Find(std::to_string(i)) != nullptr, i < 3) << i;
  }
  EXPECT_TRUE(map.Look("3").is_empty());
}

TEST(EntryMapTest, FindsEachKeyBeforeAndAfterItsIndexSplits) {
  constexpr size_t kSplitAt = RecordIndex::kSplitAt;
  for (const size_t size :
       {kSplitAt - 1, kSplitAt, kSplitAt + 1, 9 * kSplitAt}) {
    EntryMap map;
    for (size_t i = 0; i < size; ++i)
      map.Set(std::to_string(i), {.value = "a"});
    EntryMap filled = map;
    filled.BeginFill();
    filled.EndFill();
    for (EntryMap* const each : {&map, &filled}) {
      each->Set("last", {});
      for (size_t i = 0; i < size; ++i) {
        const std::string key = std::to_string(i);
        ASSERT_NE(each->Find(key), nullptr) << key;
        each->Set(key, {.value = std::string(100, 'b')});  // Another record.
        ASSERT_EQ(each->Find(key)->value.size(), 100u) << key;
      }
      EXPECT_EQ(each->size(), size + 1);
      EXPECT_EQ(each->Find("none"), nullptr);
    }
  }
}

TEST(EntryMapTest, AStoredEntryKeepsItsKeyWhileItsRevisionsChangeInLength) {
  const Value value = Value::InMemory({}, 0, "stored");
  for (std::string key = "k"; key.size() < 40;
       key += std::to_string(key.size() % 10)) {
    EntryMap map;
    for (const Revision revision : {1, 200, 70'000, 1, 9'000'000, 200}) {
      const Entry entry{
          .value = value,
          .lineage = Lineage{.create_revision = 1, .mod_revision = revision}};
      EntryMap fresh;
      for (EntryMap* const each : {&map, &fresh}) each->Set(key, entry);
      ASSERT_NE(map.Find(key), nullptr);
      ASSERT_EQ(map.checksum(), fresh.checksum());
    }
  }
}

TEST(EntryMapTest, IsFilledInAnyOrder) {
  EntryMap map = MapOf({"d", "b"});
  map.BeginFill();
  for (const std::string key : {"a", "b", "e", "f", "c", "f"}) {
    const EntryMap::Place place = map.Look(key);
    map.Set(place, key, {.value = key + std::string(100, '+')});
  }
  map.EndFill();
  for (const std::string key : {"a", "b", "c", "e", "f"}) {
    ASSERT_NE(map.Find(key), nullptr) << key;
    EXPECT_EQ(map.Find(key)->value, key + std::string(100, '+'));
  }
  EXPECT_EQ(map.Find("d")->value, "d");
  EXPECT_EQ(map.size(), 6u);
}

TEST(EntryMapTest, ACopyIsAnotherMap) {
  EntryMap map = MapOf({"b", "a", "c"});
  EntryMap copy = map;
  EXPECT_EQ(copy, map);
  copy.Set("a", {.value = "changed"});
  EXPECT_NE(copy, map);
  EXPECT_EQ(map.Find("a")->value, "a");
  map = copy;
  copy = EntryMap();
  EXPECT_EQ(map.Find("a")->value, "changed");
  EXPECT_EQ(map.size(), 3u);
  EXPECT_TRUE(copy.empty());
}

TEST(EntryMapTest, EqualsOneThatWasFilledInAnotherOrder) {
  EXPECT_EQ(MapOf({"a", "b", "c"}), MapOf({"c", "a", "b"}));
  EXPECT_NE(MapOf({"a", "b"}), MapOf({"a", "b", "c"}));
  EXPECT_NE(MapOf({"a", "b"}), MapOf({"a", "c"}));
}

// Otherwise a queue, whose keys ascend, would leak them.
TEST(RankIndexTest, DropsBucketsThatBecomeEmpty) {
  std::vector<std::string> keys;
  const auto seek = [&](absl::string_view start, size_t steps) {
    return absl::string_view(std::lower_bound(
        keys.begin(), keys.end(), start)[static_cast<ptrdiff_t>(steps)]);
  };
  RankIndex index;
  for (int i = 1'000; i < 3'000; ++i)
    index.Add(keys.emplace_back(std::to_string(i)), seek);
  ASSERT_NE(index.BucketOf(keys.back()).start, "");
  for (size_t i = 1; i < keys.size(); ++i) index.Remove(keys[i]);
  EXPECT_EQ(index.BucketOf(keys.back()).start, "");
}

}  // namespace
}  // namespace distdb
