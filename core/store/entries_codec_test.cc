#include "core/store/entries_codec.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "core/base/fields.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

// Any item of a snapshot that is no entry.
struct RawItem {
  EntryKind kind;
  uint64_t second = 0;
  uint32_t index = 0;
  std::string key;
  std::string value;
  size_t numbers = 0;  // How many follow the value.

  absl::Status Decode() const {
    std::string bytes;
    FieldWriter writer(&bytes);
    writer(uint64_t{1}, uint32_t{0}, second, index, kind, key, value);
    Store store;
    return DecodeEntries(bytes.append(8 * numbers, '\0'), store);
  }
};

TEST(EntriesCodecTest, RefusesAnItemWithOneMalformedField) {
  using enum EntryKind;
  const std::string add_role(
      ToPayload(AuthChange{.kind = AuthChange::Kind::kAddRole, .role = "r"})
          .bytes());
  const std::string enable_without_root(ToPayload(AuthChange()).bytes());
  const struct {
    RawItem good, bad;
  } cases[] = {
      {{.kind = kChange, .numbers = 4}, {kChange}},
      {{.kind = kCreation, .index = 1}, {.kind = kCreation, .index = 2}},
      {{.kind = kLeaseVotes, .numbers = 1}, {kLeaseVotes}},
      {{kLeaseVotes, 0, 0, "", "", 1}, {kLeaseVotes, 0, 0, "", "v", 1}},
      {{kAuth, 0, 0, "", add_role}, {kAuth, 0, 0, "k", add_role}},
      {{kAuth, 0, 0, "", add_role}, {kAuth, 0, 0, "", add_role + "x"}},
      {{kAuth, 0, 0, "", add_role}, {kAuth, 0, 0, "", enable_without_root}},
      {{kMark}, {.kind = kMark, .key = "k"}},
      {{kMark}, {.kind = kMark, .value = "v"}},
      {{kVoterClock, 0, kNodesMax - 1}, {kVoterClock, 0, kNodesMax}},
      {{kTime}, {.kind = kTime, .second = 1}},
      {{.kind = kRevisions, .second = 1}, {.kind = kRevisions, .second = 2}},
      {{.kind = kLease, .numbers = 1}, {kLease}},
      {{.kind = kLease, .numbers = 1}, {.kind = EntryKind{99}, .numbers = 1}}};
  for (const auto& each : cases) {
    EXPECT_TRUE(each.good.Decode().ok()) << &each - cases;
    EXPECT_TRUE(absl::IsDataLoss(each.bad.Decode())) << &each - cases;
  }
}

TEST(EntriesCodecTest, RefusesAnOversizedKeyOrValueInEveryKindOfItem) {
  using enum EntryKind;
  const std::pair<EntryKind, size_t> kinds_and_numbers[] = {
      {kValue, 0},  {kTombstone, 0}, {kExpires, 1},   {kOfHistory, 5},
      {kChange, 4}, {kCreation, 0},  {kLeaseVotes, 1}};
  for (const auto& [kind, numbers] : kinds_and_numbers) {
    SCOPED_TRACE(static_cast<int>(kind));
    RawItem item{kind, 1, 0, std::string(kKeyBytesMax, 'k'), "", numbers};
    EXPECT_TRUE(item.Decode().ok());
    // An EntryRecord would keep only 24 bits of the second size.
    for (const size_t size : {kKeyBytesMax + 1, (size_t{1} << 24) + 2}) {
      item.key.resize(size);
      EXPECT_TRUE(absl::IsDataLoss(item.Decode())) << size;
    }
    item.key = "k";
    item.value.resize(kValueBytesCeiling);
    EXPECT_EQ(item.Decode().ok(), kind != kLeaseVotes);
    item.value += 'v';
    EXPECT_TRUE(absl::IsDataLoss(item.Decode()));
  }
}

// Earlier releases refuse a snapshot with an item that they do not know.
TEST(EntriesCodecTest, ASnapshotHasNoItemOfAnUnusedFeature) {
  Store store;
  store.BeginHistory(1);
  store.leases()->Grant(7, 1, 1'000);
  bool last = false;
  const auto check = [](const EntryItem& item) {
    EXPECT_LE(item.kind, EntryKind::kMark);
  };
  EXPECT_TRUE(VisitEntries(EncodeSnapshot(store, last), check).ok());
  EXPECT_TRUE(last);
}

}  // namespace
}  // namespace distdb
