#include "core/store/history.h"

#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/store/key_growth.h"
#include "core/store/keys_since.h"
#include "core/store/store.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

TEST(KeyHistoryTest, KeepsTheCompactedChangesThatASnapshotStillNeeds) {
  KeyHistory history(1);
  for (int i = 0; i < 10; ++i) {
    history.BeginWrite();
    history.Put(absl::StrCat(i), std::nullopt, 0);
  }
  history.Compact(history.now());
  const uint64_t needed = history.first() + 3;
  history.FreeCompacted(needed);
  EXPECT_EQ(history.first(), needed);
}

TEST(KeyHistoryTest, FindsTheLastChangeOfEachKeyAsAScanOfAllChangesDoes) {
  using Changes = std::map<std::string, uint64_t>;
  std::mt19937 random(1);
  Store store;
  store.BeginHistory(1);
  KeyHistory& history = *store.history();
  for (uint64_t position = 2; position < 3'000; ++position) {
    store.BeginWrite();
    const Version version{.timestamp = Timestamp(position)};
    for (uint32_t writes = random() % 4; writes > 0; --writes) {
      const std::string key = absl::StrCat(random() % 12);
      if (random() % 3 == 0) {
        store.Remove(key, version);
      } else {
        store.Put(key, version, absl::StrCat("value of ", key));
      }
    }
    if (random() % 300 == 0) store.Clear(version);
    const auto draw_revision = [&] {
      return history.compacted() +
             random() % (history.now() - history.compacted() + 1);
    };
    if (random() % 20 == 0) history.Compact(draw_revision());
    if (random() % 2 == 0) store.FreeCleared();

    const Revision revision = draw_revision();
    Changes expected;
    for (uint64_t number = history.FirstOf(revision + 1);
         number != history.end(); ++number)
      expected[std::string(history.ChangeAt(number).key)] = number;
    Changes found;
    std::string previous;
    VisitLastChanges(
        store, "", revision, [&](absl::string_view key, uint64_t last) {
          EXPECT_LT(std::exchange(previous, std::string(key)), key);
          if (last != 0) found[previous] = last;
          return true;
        });
    ASSERT_EQ(found, expected) << position;
    // A lineage that grows moves the key and the value within their record.
    for (const auto& [key, entry] : store.entries())
      ASSERT_EQ(entry.value, absl::StrCat("value of ", key));
  }
  history.GoOnFrom(history.now() + 1);
  while (store.IsFreeing()) store.FreeCleared();
  EXPECT_TRUE(history.deleted().empty());
}

TEST(KeyHistoryTest, ARecordingKeepsTheLinksToFreedChanges) {
  KeyHistory history(1);
  std::optional<KeyVersionView> before;
  for (int i = 0; i < 300; ++i) {
    history.BeginWrite();
    before = {"value", history.Put("key", before, i)};
  }
  history.Compact(200);
  history.FreeCompacted();
  const Payload recorded = ToPayload(history);
  KeyHistory copy;
  ASSERT_TRUE(ReadAll(recorded.bytes(), copy));
  EXPECT_TRUE(copy == history);
  EXPECT_EQ(copy.bytes(), history.bytes());
  EXPECT_EQ(ToPayload(copy).bytes(), recorded.bytes());
}

TEST(KeyGrowthTest, ReadsNoFreedChangeAndBisectsFullBlocks) {
  constexpr uint64_t kBlock = KeyGrowth::kBlockSize;
  constexpr uint64_t kFreed = 10;
  uint64_t reads = 0;
  const auto key_of = [&](uint64_t change) -> absl::string_view {
    EXPECT_GE(change, kFreed);
    ++reads;
    return change % 2 == 0 ? "a" : "b";
  };
  KeyGrowth growth;
  for (uint64_t change = 0; change < 3 * kBlock; ++change) {
    growth.Add(change, 1, key_of);
    if (change == kFreed) growth.DropBefore(kFreed);
  }
  reads = 0;
  EXPECT_EQ(growth.Since(kFreed, "a", "b", key_of),
            int64_t{3 * kBlock - kFreed} / 2);
  EXPECT_LT(reads, 2 * kBlock);
}

}  // namespace
}  // namespace distdb
