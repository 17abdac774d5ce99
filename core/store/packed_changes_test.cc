#include "core/store/packed_changes.h"

#include <cstdint>
#include <random>
#include <tuple>
#include <vector>

#include "core/store/entry_record.h"
#include "gtest/gtest.h"

namespace distdb {

class PackedChangesDeathTest : public ::testing::Test {
 protected:
  // A byte of each part of the only change.
  static std::vector<void*> PartsOf(PackedChanges& changes) {
    auto& link = changes.links_.front();
    auto& block = changes.blocks_.front();
    std::vector<void*> parts = {const_cast<char*>(link.key.view().data()),
                                &link.next_distance, &link.checksum,
                                &block.deletes, block.starts.data()};
    for (uint64_t& base : block.base) parts.push_back(&base);
    for (char& byte : block.varints) parts.push_back(&byte);
    return parts;
  }
};

namespace {

TEST_F(PackedChangesDeathTest, ALaterChangeOfTheKeyHidesNoCorruption) {
  constexpr uint64_t kFirst = PackedChanges::kBlockSize;
  PackedChanges changes(kFirst);
  changes.PushBack(
      {.revision = 5, .key = "k", .before = {{"v", {2, 3, 2, 7}}}});
  const auto write_and_read = [&] {
    changes.PushBack({.revision = 6, .key = "k", .previous = kFirst});
    changes.At(kFirst);
  };
  for (void* const part : PartsOf(changes)) {
    *static_cast<char*>(part) ^= 1;
    EXPECT_DEATH(changes.At(kFirst), kMemoryHolds);
    EXPECT_DEATH(write_and_read(), kMemoryHolds);
    *static_cast<char*>(part) ^= 1;
  }
  write_and_read();
}

TEST(PackedChangesTest, KeepsNumbersOfAnySizeAndOrder) {
  std::mt19937_64 random(1);
  const auto any = [&] {
    const uint64_t shift = random() % 64;
    return random() >> shift;
  };
  const Value stored = Value::InMemory({}, 0, "stored");
  const ValueView values[] = {"", "inline", stored};
  PackedChanges changes(100);
  std::vector<KeyChange> added(1'000);
  for (KeyChange& change : added) {
    change = {.revision = any(),
              .key = "key",
              .deletes = random() % 2 == 0,
              .offset = any(),
              .heap_offset = any(),
              .snapshot_offset = any(),
              .time = static_cast<int64_t>(-any())};
    if (random() % 4 != 0)
      change.before = {values[random() % 3],
                       {any(), any(), any(), static_cast<int64_t>(any())}};
    changes.PushBack(change);
  }
  for (const KeyChange& wanted : added) {
    const KeyChange found = changes.At(changes.first());
    found.CheckValue();
    ASSERT_TRUE(found == wanted);
    ASSERT_EQ(std::tie(found.offset, found.heap_offset, found.snapshot_offset,
                       found.time),
              std::tie(wanted.offset, wanted.heap_offset,
                       wanted.snapshot_offset, wanted.time));
    changes.PopFront();
  }
  EXPECT_EQ(stored.shared()->holders, 1u);
}

TEST(PackedChangesTest, TheChangesOfAKeyShareItUntilTheLastIsFreed) {
  PackedChanges changes(1);
  changes.PushBack({.key = "key"});
  const char* const key = changes.At(1).key.data();
  for (uint64_t last = 1; last < 3 * PackedChanges::kBlockSize; ++last) {
    changes.PushBack({.key = "key", .previous = last});
    ASSERT_EQ(changes.At(last).next, last + 1);
    changes.PopFront();
    ASSERT_TRUE(changes.At(last + 1).key.data() == key);
  }
}

}  // namespace
}  // namespace distdb
