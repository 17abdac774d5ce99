#include "core/store/store.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "core/store/entry_record.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

// A delivered batch, with its payload.
struct Delivered {
  InstanceId instance;
  std::string payload;
};

Mutation Put(std::string key, std::string value) {
  return {MutationKind::kPut, std::move(key), std::move(value)};
}
Mutation Delete(std::string key) {
  return {MutationKind::kDelete, std::move(key), ""};
}

Delivered Batch(uint64_t timestamp, uint32_t origin, uint64_t seq,
                const std::vector<Mutation>& mutations) {
  BatchBuilder builder;
  for (const Mutation& mutation : mutations) builder.Add(mutation);
  return {{Epoch(1), NodeId(origin), Seq(seq)},
          builder.Build(Timestamp(timestamp))};
}

std::vector<bool> Apply(Store& store, const Delivered& delivered) {
  const absl::StatusOr<BatchView> batch = DecodeBatch(delivered.payload);
  EXPECT_TRUE(batch.ok()) << batch.status();
  return store.Apply(delivered.instance, *batch);
}

std::string Value(const Store& store, const std::string& key) {
  const EntryPtr entry = store.Find(key);
  return std::string(entry == nullptr ? "(nil)" : entry->value);
}

std::vector<std::string> Keys(const std::vector<KeyValue>& page) {
  std::vector<std::string> keys;
  for (const KeyValue& entry : page) keys.push_back(entry.key);
  return keys;
}

// Follows `more` page by page, as a client does.
std::vector<std::string> ListAll(const Store& store, std::string prefix,
                                 uint32_t limit) {
  std::vector<std::string> keys;
  List list{prefix, "", limit, Dot()};
  size_t pages = 0;
  for (bool more = true; more;) {
    EXPECT_LE(++pages, store.live_keys()) << "each page makes progress";
    if (pages > store.live_keys()) break;
    const std::vector<KeyValue> page = store.Page(list, more);
    EXPECT_LE(page.size(), limit);
    if (page.empty()) {
      EXPECT_FALSE(more) << "an empty page is the last";
      break;
    }
    for (const KeyValue& entry : page) keys.push_back(entry.key);
    list.start = page.back().key + '\0';
  }
  return keys;
}

using StringList = std::vector<std::string>;

Mutation Expiring(std::string key, int64_t at) {
  return {MutationKind::kPut, std::move(key), "v", {Expiry::Kind::kAt, at}};
}

TEST(StoreTest, AnOlderPutBringsNoExpiredKeyBack) {
  Store store;
  store.TellTime(1'000);
  Apply(store, Batch(20, 1, 1, {Expiring("k", 1'500)}));
  EXPECT_EQ(Value(store, "k"), "v");
  EXPECT_TRUE(store.keeps_time());
  store.TellTime(1'500);
  EXPECT_EQ(Value(store, "k"), "(nil)");
  EXPECT_EQ(Apply(store, Batch(10, 2, 1, {Put("k", "old")})),
            std::vector<bool>{false});
  store.TellTime(1'500 + Store::kBuriedAfter);
  store.Bury();
  EXPECT_EQ(store.live_keys(), 0u);
  EXPECT_EQ(store.next_expiry(), kNoExpiry);
  Apply(store, Batch(11, 2, 2, {Put("k", "old")}));
  EXPECT_EQ(Value(store, "k"), "(nil)");
  Apply(store, Batch(21, 2, 3, {Put("k", "new")}));
  EXPECT_EQ(Value(store, "k"), "new");
  EXPECT_EQ(store.live_keys(), 1u);
}

TEST(StoreTest, ALaterWriteTakesTheExpiryAway) {
  Store store;
  Apply(store, Batch(1, 1, 1, {Expiring("a", 5), Expiring("b", 5)}));
  Apply(store, Batch(2, 1, 2, {Put("a", "w"), Delete("b")}));
  store.TellTime(5 + Store::kBuriedAfter);
  store.Bury();
  EXPECT_EQ(Value(store, "a"), "w");
  EXPECT_EQ(store.live_keys(), 1u);
}

TEST(StoreTest, ItKnowsWhatItsEntriesTakeInASnapshot) {
  Store store;
  const auto expect_bytes = [&store](const char* after_what) {
    // Behind the empty key there is no time.
    std::optional<std::string> after = "";
    bool last = false;
    EXPECT_EQ(store.bytes(),
              EncodeEntries(store, after, last, /*bytes=*/1'000'000).size())
        << after_what;
    EXPECT_TRUE(last);
  };
  expect_bytes("nothing");
  Apply(store, Batch(2, 1, 1, {Put("a", "value"), Put("b", ""), Delete("c")}));
  expect_bytes("new keys");
  Apply(store, Batch(3, 1, 2, {Put("a", "longer value"), Delete("b")}));
  expect_bytes("other values");
  Apply(store, Batch(1, 2, 1, {Put("a", "older"), Put("b", "older")}));
  expect_bytes("older writes");
  Apply(store, Batch(4, 1, 3, {Expiring("a", 5), Expiring("d", 5)}));
  expect_bytes("keys that expire");
  Entry entry;
  entry.version = {Timestamp(5), NodeId(1), Seq(4), 0};
  entry.value = "restored";
  store.Restore("a", entry);
  store.Restore("e", entry);
  expect_bytes("restored entries");
  store.TellTime(5 + Store::kBuriedAfter);
  EXPECT_EQ(store.Bury(), StringList{"d"});
  expect_bytes("a key that is buried");

  const Version version{Timestamp(6), NodeId(1), Seq(5), 0};
  store.Put("a", version, "put");
  store.Put("f", version, "put", /*expires_at=*/1'000'000);
  expect_bytes("a put");
  EXPECT_TRUE(store.Change("a", version,
                           [](std::string& value) { value.append(100, 'v'); }));
  EXPECT_FALSE(store.Change("none", version, [](std::string&) {}));
  expect_bytes("a change");
  store.Remove("a", version);
  store.Remove("f", version);
  expect_bytes("removed keys");
  store.Clear(version);
  EXPECT_EQ(store.bytes(), 0u);
}

TEST(StoreTest, WhatIsClearedIsFreedBitByBit) {
  Store store;
  const Version version{Timestamp(1), NodeId(0), Seq(1), 0};
  for (size_t key = 0; key < 2 * Store::kFreedMax; ++key) {
    store.Put(std::to_string(key), version, "old");
  }
  store.Clear(version);
  store.Put("1", version, "new");
  EXPECT_EQ(store.entries().size(), 1u);
  EXPECT_TRUE(store.FreeCleared());
  EXPECT_FALSE(store.FreeCleared());
  EXPECT_EQ(Value(store, "1"), "new");
  EXPECT_EQ(Value(store, "2"), "(nil)");
}

TEST(StoreTest, FindsWhatWasPutUntilItIsDeleted) {
  Store store;
  EXPECT_EQ(Value(store, "k"), "(nil)");
  Apply(store, Batch(1, 0, 1, {Put("k", "v")}));
  EXPECT_EQ(Value(store, "k"), "v");
  EXPECT_EQ(store.live_keys(), 1u);
  Apply(store, Batch(2, 0, 2, {Delete("k")}));
  EXPECT_EQ(Value(store, "k"), "(nil)");
  EXPECT_EQ(store.live_keys(), 0u);
  EXPECT_EQ(store.entries().size(), 1u) << "the tombstone stays";
  EXPECT_EQ(store.entries().begin()->entry.value, "");
}

TEST(StoreTest, TheLargestVersionWins) {
  // In this order: timestamp, then origin, then seq, then index.
  const std::vector<Delivered> ascending = {
      Batch(1, 3, 9, {Put("k", "a")}), Batch(2, 0, 9, {Put("k", "b")}),
      Batch(2, 1, 1, {Put("k", "c")}),
      Batch(2, 1, 2, {Put("k", "x"), Put("k", "d")}),
      Batch(3, 0, 1, {Put("k", "e")})};
  for (size_t larger = 1; larger < ascending.size(); ++larger) {
    Store forwards;
    Apply(forwards, ascending[larger - 1]);
    Apply(forwards, ascending[larger]);
    Store backwards;
    Apply(backwards, ascending[larger]);
    Apply(backwards, ascending[larger - 1]);
    const std::string winner(1, static_cast<char>('a' + larger));
    EXPECT_EQ(Value(forwards, "k"), winner);
    EXPECT_EQ(Value(backwards, "k"), winner);
  }
}

TEST(StoreTest, AnImpossibleTimestampLosesToEveryOther) {
  const std::vector<Delivered> ascending = {
      Batch(kTimestampsEnd.value(), 3, 1, {Put("k", "a")}),
      Batch(~uint64_t{0}, 2, 1, {Put("k", "b")}),
      Batch(~uint64_t{0}, 3, 2, {Put("k", "c")}),
      Batch(0, 0, 1, {Put("k", "d")}),
      Batch((kTimestampsEnd - 1).value(), 0, 2, {Put("k", "e")})};
  for (size_t larger = 1; larger < ascending.size(); ++larger) {
    for (size_t smaller = 0; smaller < larger; ++smaller) {
      Store forwards;
      Apply(forwards, ascending[smaller]);
      Apply(forwards, ascending[larger]);
      Store backwards;
      Apply(backwards, ascending[larger]);
      Apply(backwards, ascending[smaller]);
      const std::string winner(1, static_cast<char>('a' + larger));
      EXPECT_EQ(Value(forwards, "k"), winner);
      EXPECT_EQ(Value(backwards, "k"), winner);
    }
  }
}

TEST(StoreTest, RestoresAnEntryWithAnImpossibleTimestamp) {
  const Entry entry{{Timestamp(~uint64_t{0}), NodeId(0), Seq(1)}, false, "v"};
  Store store;
  store.Restore("k", entry);
  store.Restore("k", entry);
  EXPECT_EQ(Value(store, "k"), "v");
  EXPECT_EQ(store.live_keys(), 1u);
}

TEST(StoreTest, EveryOrderOfTheSameBatchesGivesTheSameEntries) {
  // Shared keys, equal timestamps, deletes, and keys named twice in a batch.
  std::vector<Delivered> batches = {
      Batch(5, 0, 1, {Put("a", "1"), Put("b", "1")}),
      Batch(5, 1, 1, {Delete("a"), Put("c", "2")}),
      Batch(5, 2, 1, {Put("b", "3"), Delete("b")}),
      Batch(4, 0, 2, {Put("c", "4"), Put("c", "5"), Delete("d")}),
      Batch(9, 1, 2, {Delete("c"), Put("a", "6")}),
      Batch(9, 2, 2, {Put("d", "7"), Delete("a")})};
  std::vector<size_t> order = {0, 1, 2, 3, 4, 5};
  Store first;
  for (size_t i : order) Apply(first, batches[i]);
  EXPECT_EQ(first.live_keys(), 1u);
  EXPECT_EQ(Value(first, "d"), "7");
  int orders = 0;
  do {
    Store store;
    for (size_t i : order) Apply(store, batches[i]);
    ASSERT_EQ(store.entries(), first.entries());
    ASSERT_EQ(store.live_keys(), first.live_keys());
    ++orders;
  } while (std::next_permutation(order.begin(), order.end()));
  EXPECT_EQ(orders, 720);
}

TEST(StoreTest, ANodeThatIsAloneKeepsOnlyTheNewestTombstone) {
  Store store;
  const auto apply = [&](uint64_t time, const std::vector<Mutation>& all) {
    const Delivered batch = Batch(time, 0, time, all);
    return store.ApplyAlone(batch.instance, *DecodeBatch(batch.payload));
  };
  apply(1, {Put("a", "1"), Put("b", "1")});
  EXPECT_EQ(apply(2, {Put("d", "2"), Delete("a"), Delete("c"), Delete("d")}),
            (std::vector<bool>{false, true, false, true}));
  EXPECT_EQ(store.entries().size(), 2u);  // b and d.
  apply(3, {Put("a", "3")});
  EXPECT_EQ(store.entries().size(), 2u);
  EXPECT_EQ(store.live_keys(), 2u);
  EXPECT_EQ(Value(store, "a"), "3");
}

TEST(StoreTest, TombstonesOfBeforeMayBeDroppedButTheNewest) {
  Store store;
  Apply(store, Batch(1, 0, 1, {Put("a", "1"), Put("b", "1"), Put("c", "1")}));
  Apply(store, Batch(2, 0, 2, {Delete("a"), Delete("c"), Delete("b")}));
  store.DropTombstones();
  ASSERT_EQ(store.entries().size(), 1u);
  EXPECT_EQ(store.entries().begin()->key, "b");
}

TEST(StoreTest, ATombstoneKeepsAnOlderPutDead) {
  Store store;
  EXPECT_EQ(Apply(store, Batch(9, 0, 1, {Delete("k")})),
            std::vector<bool>{false});
  EXPECT_EQ(Apply(store, Batch(3, 1, 1, {Put("k", "late")})),
            std::vector<bool>{false});
  EXPECT_EQ(Value(store, "k"), "(nil)");
  EXPECT_EQ(store.live_keys(), 0u);
  EXPECT_EQ(Apply(store, Batch(10, 1, 2, {Put("k", "new")})),
            std::vector<bool>{false});
  EXPECT_EQ(Value(store, "k"), "new");
  EXPECT_EQ(store.live_keys(), 1u);
}

TEST(StoreTest, AppliedTwiceIsAppliedOnce) {
  Store store;
  const Delivered batch = Batch(1, 0, 1, {Put("k", "v"), Put("l", "w")});
  Apply(store, batch);
  const Store::Map before = store.entries();
  Apply(store, batch);
  EXPECT_EQ(store.entries(), before);
  EXPECT_EQ(store.live_keys(), 2u);
}

TEST(StoreTest, SaysOfEachMutationWhetherItsKeyWasLiveJustBefore) {
  Store store;
  EXPECT_EQ(Apply(store, Batch(5, 0, 1,
                               {Put("k", "1"), Delete("k"), Put("k", "2"),
                                Put("k", "3"), Delete("x"), Delete("x")})),
            (std::vector<bool>{false, true, false, true, false, false}));
  EXPECT_EQ(Value(store, "k"), "3");
  // A write that loses leaves the key as it was.
  EXPECT_EQ(Apply(store, Batch(1, 0, 2, {Delete("k"), Delete("k")})),
            (std::vector<bool>{true, true}));
}

TEST(StoreTest, ListsAPrefixInKeyOrder) {
  Store store;
  Apply(store, Batch(1, 0, 1,
                     {Put("b", "1"), Put("ab", "2"), Put("a", "3"),
                      Put("aa", "4"), Put("abc", "5"), Delete("ab0")}));
  bool more = true;
  EXPECT_EQ(store.Page({"a", "", 10, Dot()}, more),
            (std::vector<KeyValue>{
                {"a", "3"}, {"aa", "4"}, {"ab", "2"}, {"abc", "5"}}));
  EXPECT_FALSE(more);
  EXPECT_EQ(Keys(store.Page({"ab", "", 10, Dot()}, more)),
            (StringList{"ab", "abc"}));
  EXPECT_EQ(Keys(store.Page({"", "", 10, Dot()}, more)),
            (StringList{"a", "aa", "ab", "abc", "b"}));
  EXPECT_EQ(Keys(store.Page({"c", "", 10, Dot()}, more)), StringList{});
  EXPECT_FALSE(more);
}

TEST(StoreTest, StartsAtTheGivenKeyWhetherItExistsOrNot) {
  Store store;
  Apply(store, Batch(1, 0, 1, {Put("p1", ""), Put("p3", ""), Put("q", "")}));
  bool more = false;
  EXPECT_EQ(Keys(store.Page({"p", "p1", 9, Dot()}, more)),
            (StringList{"p1", "p3"}));
  EXPECT_EQ(Keys(store.Page({"p", "p2", 9, Dot()}, more)), StringList{"p3"});
  EXPECT_EQ(Keys(store.Page({"p", "p4", 9, Dot()}, more)), StringList{});
  // Before and beyond the prefix.
  EXPECT_EQ(Keys(store.Page({"p", "a", 9, Dot()}, more)),
            (StringList{"p1", "p3"}));
  EXPECT_EQ(Keys(store.Page({"p", "z", 9, Dot()}, more)), StringList{});
}

TEST(StoreTest, SaysMoreOnlyIfALiveKeyOfThePrefixFollows) {
  Store store;
  Apply(store,
        Batch(1, 0, 1,
              {Put("p1", ""), Put("p2", ""), Delete("p3"), Put("q", "")}));
  bool more = false;
  EXPECT_EQ(Keys(store.Page({"p", "", 1, Dot()}, more)), StringList{"p1"});
  EXPECT_TRUE(more);
  EXPECT_EQ(Keys(store.Page({"p", "", 2, Dot()}, more)),
            (StringList{"p1", "p2"}));
  EXPECT_FALSE(more) << "p3 is a tombstone and q is beyond the prefix";
}

TEST(StoreTest, PagesThroughBinaryKeysAndPrefixesOf0xFF) {
  const StringList keys = {std::string("\0", 1),
                           std::string("\0\0", 2),
                           std::string("a\0b", 3),
                           "a\x7F",
                           "a\x80",
                           "a\xFF",
                           "a\xFF\xFF",
                           "b",
                           "\xFF",
                           std::string("\xFF\0", 2),
                           "\xFF\xFF",
                           "\xFF\xFF\x01"};
  Store store;
  for (size_t i = 0; i < keys.size(); ++i) {
    Apply(store, Batch(1, 0, i + 1, {Put(keys[i], "v")}));
  }
  for (uint32_t limit = 1; limit <= keys.size() + 1; ++limit) {
    EXPECT_EQ(ListAll(store, "", limit), keys);
    EXPECT_EQ(ListAll(store, "a\xFF", limit),
              (StringList{"a\xFF", "a\xFF\xFF"}));
    EXPECT_EQ(ListAll(store, "\xFF", limit),
              (StringList{"\xFF", std::string("\xFF\0", 2), "\xFF\xFF",
                          "\xFF\xFF\x01"}));
    EXPECT_EQ(ListAll(store, std::string("\0", 1), limit),
              (StringList{std::string("\0", 1), std::string("\0\0", 2)}));
  }
}

TEST(StoreTest, AnEmptyKeyIsAKeyAndAnEmptyValueAValue) {
  Store store;
  Apply(store, Batch(1, 0, 1, {Put("", "v"), Put("k", "")}));
  EXPECT_EQ(Value(store, ""), "v");
  EXPECT_EQ(Value(store, "k"), "");
  EXPECT_EQ(ListAll(store, "", 1), (StringList{"", "k"}));
}

TEST(StoreTest, APageEndsEarlyWhenItHoldsManyBytes) {
  Store store;
  BatchBuilder builder;
  const std::string value(kValueBytesMax, 'v');
  for (int i = 0; i < 6; ++i) {
    builder.Add({MutationKind::kPut, "k" + std::to_string(i), value});
  }
  const std::string payload = builder.Build(Timestamp(1));
  store.Apply({Epoch(1), NodeId(0), Seq(1)}, *DecodeBatch(payload));
  bool more = false;
  EXPECT_EQ(store.Page(List{}, more).size(), kListBytesMax / kValueBytesMax);
  EXPECT_TRUE(more);
  EXPECT_EQ(store.Page(List{.start = "k4"}, more).size(), 2u);
  EXPECT_FALSE(more);
}

TEST(StoreTest, ARestoredEntryDoesNotReplaceANewerOne) {
  Store store;
  Apply(store, Batch(2, 0, 2, {Put("k", "new")}));
  store.Restore("k", {{Timestamp(1), NodeId(0), Seq(1)}, false, "old"});
  EXPECT_EQ(Value(store, "k"), "new");
}

TEST(StoreTest, CountsAKeyUntilItExpires) {
  Store store;
  Apply(store,
        Batch(1, 0, 1, {Put("a", ""), Expiring("b", 5), Expiring("c", 6)}));
  store.TellTime(5);
  EXPECT_EQ(store.CountKeys().all, 2u);
  EXPECT_EQ(store.CountKeys().expiring, 1u);
}

TEST(StoreTest, AnUnknownLeaseTakesNoVotesAndIsNotRemoved) {
  Store store;
  store.RestoreLeaseVotes(7, 1, NodeSet::FirstN(1), "app");
  EXPECT_EQ(store.leases()->Vote(7, 0, NodeId(0)), 0);
  store.leases()->Remove(7);
  EXPECT_TRUE(store.leases()->all().empty());
}

TEST(StoreDeathTest, AChangeInPlaceDoesNotHideDamageElsewhereInALongValue) {
  Store store;
  const Version version{Timestamp(1), NodeId(0), Seq(1), 0};
  constexpr size_t kSize = 100'000;
  store.Put("k", version, std::string(kSize, 'v'));
  const_cast<char&>(store.Peek("k")->value.inline_bytes()[0]) = 'x';
  store.Change(
      "k", version, [](std::string& value) { value += 'v'; }, kSize);
  EXPECT_DEATH(store.Find("k"), kMemoryHolds);
}

}  // namespace
}  // namespace distdb
