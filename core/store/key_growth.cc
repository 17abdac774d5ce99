#include "core/store/key_growth.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"

namespace distdb {

void KeyGrowth::Add(uint64_t change, int delta, KeyOf key_of) {
  if (blocks_.empty() || blocks_.back().items.size() == kBlockSize)
    blocks_.emplace_back();
  Block& block = blocks_.back();
  block.first = std::min(block.first, change);
  block.last = std::max(block.last, change);
  block.items.push_back({change, delta});
  // A block that is partly freed is never bisected.
  if (block.items.size() < kBlockSize || block.first < dropped_before_) return;
  std::vector<std::pair<absl::string_view, Item>> by_key;
  by_key.reserve(kBlockSize);
  for (const Item& item : block.items)
    by_key.emplace_back(key_of(item.change), item);
  std::sort(by_key.begin(), by_key.end(),
            [](const auto& a, const auto& b) { return a.first < b.first; });
  int64_t sum = 0;
  for (size_t i = 0; i < kBlockSize; ++i) {
    block.items[i] = by_key[i].second;
    block.items[i].sum = sum += block.items[i].delta;
  }
}

void KeyGrowth::DropBefore(uint64_t change) {
  dropped_before_ = change;
  blocks_.erase(blocks_.begin(), std::find_if(blocks_.begin(), blocks_.end(),
                                              [change](const Block& block) {
                                                return block.last >= change;
                                              }));
}

int64_t KeyGrowth::Since(uint64_t first, absl::string_view start,
                         std::optional<absl::string_view> end,
                         KeyOf key_of) const {
  DISTDB_CHECK(first >= dropped_before_, "the changes are still there");
  int64_t growth = 0;
  for (auto block = blocks_.rbegin();
       block != blocks_.rend() && block->last >= first; ++block) {
    const std::vector<Item>& items = block->items;
    if (items.size() == kBlockSize && block->first >= first) {
      const auto below = [&](absl::string_view key) {
        const auto at = std::partition_point(
            items.begin(), items.end(),
            [&](const Item& item) { return key_of(item.change) < key; });
        return at == items.begin() ? 0 : std::prev(at)->sum;
      };
      growth +=
          (end.has_value() ? below(*end) : items.back().sum) - below(start);
      continue;
    }
    for (const Item& item : items) {
      if (item.change < first) continue;
      const absl::string_view key = key_of(item.change);
      if (key >= start && (!end.has_value() || key < *end))
        growth += item.delta;
    }
  }
  return growth;
}

}  // namespace distdb
