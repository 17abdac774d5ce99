#include "core/store/entry_map.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace distdb {
namespace {

// So many keys ahead their places in the table are fetched.
constexpr size_t kPrefetched = 8;
constexpr int kFillStepsMax = 2;

}  // namespace

EntryMap::~EntryMap() { Free(ordered_.size()); }

EntryMap& EntryMap::operator=(EntryMap&& other) noexcept {
  if (this == &other) return *this;
  Free(ordered_.size());
  ordered_ = std::exchange(other.ordered_, Ordered());
  index_ = std::exchange(other.index_, RecordIndex());
  ranks_ = std::exchange(other.ranks_, std::nullopt);
  checksum_ = std::exchange(other.checksum_, 0);
  return *this;
}

EntryMap::EntryMap(const EntryMap& other) {
  if (other.ranks_.has_value()) KeepRanks();
  for (const auto& [key, entry] : other) Add(key, entry);
}

EntryMap& EntryMap::operator=(const EntryMap& other) {
  return *this = EntryMap(other);
}

EntryPtr EntryMap::Find(absl::string_view key) const {
  const auto* const found = index_.Find(key);
  if (found == nullptr) return nullptr;
  (*found)->Check();
  (*found)->CheckLong();
  return EntryPtr((*found)->entry());
}

EntryPtr EntryMap::Peek(absl::string_view key) const {
  const auto* const found = index_.Find(key);
  if (found == nullptr) return nullptr;
  (*found)->Check();
  return EntryPtr((*found)->entry());
}

std::optional<EntryMap::Item> EntryMap::FindItem(absl::string_view key) const {
  const auto* const found = index_.Find(key);
  if (found == nullptr) return std::nullopt;
  (*found)->Check();
  (*found)->CheckLong();
  return Item{(*found)->key(), (*found)->entry()};
}

EntryMap::Place EntryMap::Look(absl::string_view key) {
  Place place;
  if (is_filling()) {
    Ordered::iterator& at = *fill_at_;
    const auto is_early = [&] {
      return at != ordered_.end() && (*at)->key() < key;
    };
    // A snapshot has keys that changed while it was written ahead of their turn.
    for (int passed = 0; passed < kFillStepsMax && is_early(); ++passed) ++at;
    if (is_early() ||
        (at != ordered_.begin() && (*std::prev(at))->key() >= key))
      at = ordered_.lower_bound(key);
    if (at != ordered_.end() && (*at)->key() == key)
      place.record_ = const_cast<EntryRecord**>(&*at);
    return place;
  }
  // Another record of the same key is found in the same place.
  place.record_ = const_cast<EntryRecord**>(index_.Find(key));
  return place;
}

void EntryMap::Set(Place place, absl::string_view key, const Entry& entry) {
  if (place.is_empty()) return Add(key, entry);
  EntryRecord* const last = *place.record_;
  checksum_ -= last->checksum();
  if (last->Assign(entry)) {
    checksum_ += last->checksum();
    return;
  }
  EntryRecord* const next = EntryRecord::New(last->key(), entry);
  checksum_ += next->checksum();
  const_cast<EntryRecord*&>(*ordered_.find(last->key())) = next;
  *place.record_ = next;
  EntryRecord::Delete(last);
}

void EntryMap::Add(absl::string_view key, const Entry& entry) {
  EntryRecord* const record = EntryRecord::New(key, entry);
  checksum_ += record->checksum();
  if (is_filling()) {
    fill_at_ = std::next(ordered_.insert(*fill_at_, record));
  } else if (ordered_.empty() || (*ordered_.rbegin())->key() < key) {
    ordered_.insert(ordered_.end(), record);
  } else {
    ordered_.insert(record);
  }
  if (!is_filling()) index_.Insert(record);
  if (ranks_.has_value()) AddRank(key);
}

void EntryMap::AddRank(absl::string_view key) {
  ranks_->Add(key, [this](absl::string_view start, size_t steps) {
    return std::next(lower_bound(start), static_cast<ptrdiff_t>(steps)).key();
  });
}

void EntryMap::KeepRanks() {
  if (ranks_.has_value()) return;
  ranks_.emplace();
  for (const EntryRecord* const record : ordered_) AddRank(record->key());
}

size_t EntryMap::Rank(absl::string_view key) const {
  const RankIndex::Bucket bucket = ranks_->BucketOf(key);
  return bucket.keys_before + static_cast<size_t>(std::distance(
                                  lower_bound(bucket.start), lower_bound(key)));
}

void EntryMap::BeginFill() {
  index_ = RecordIndex();
  fill_at_ = ordered_.end();
}

void EntryMap::EndFill() {
  fill_at_.reset();
  index_.Reserve(ordered_.size());
  auto ahead = ordered_.begin();
  for (size_t i = 0; i < kPrefetched && ahead != ordered_.end(); ++i) ++ahead;
  for (EntryRecord* const record : ordered_) {
    if (ahead != ordered_.end()) Prefetch((*ahead++)->key());
    index_.Insert(record);
  }
}

void EntryMap::Erase(absl::string_view key) {
  const auto found = ordered_.find(key);
  if (found == ordered_.end()) return;
  EntryRecord* const record = *found;
  checksum_ -= record->checksum();
  if (ranks_.has_value()) ranks_->Remove(key);
  index_.Erase(record->key());
  ordered_.erase(found);
  EntryRecord::Delete(record);
}

void EntryMap::Free(size_t count) {
  index_ = RecordIndex();
  for (; count > 0 && !ordered_.empty(); --count) {
    const auto last = std::prev(ordered_.end());
    EntryRecord::Delete(*last);
    ordered_.erase(last);
  }
}

bool operator==(const EntryMap& a, const EntryMap& b) {
  return a.size() == b.size() && std::equal(a.begin(), a.end(), b.begin());
}

}  // namespace distdb
