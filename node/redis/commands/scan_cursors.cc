#include "node/redis/commands/scan_cursors.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/base/mix.h"
#include "core/client/command.h"

namespace distdb {
namespace {

// The highest of a cursor's bits is set, so that a number that was never one is
// known as such.
constexpr int kHashBits = 52;
constexpr uint64_t kMark = uint64_t{1} << kHashBits;

// Keys that a search reads at a time; they come with their values.
constexpr uint32_t kSearchPage = 1024;

}  // namespace

uint64_t ScanCursors::CursorOf(absl::string_view key) {
  PairMixer mixer;
  MixBytes(key, mixer);
  return kMark | (mixer.Low() >> (64 - kHashBits));
}

bool ScanCursors::IsCursor(uint64_t cursor) { return cursor >> kHashBits == 1; }

uint64_t ScanCursors::Interval(size_t keys) {
  return std::bit_ceil(std::max<uint64_t>(keys / kLandmarks, 1));
}

bool ScanCursors::IsLandmark(absl::string_view key, uint64_t interval) {
  if (interval == 1) return true;
  PairMixer mixer;
  MixBytes(key, mixer);
  // Not by bits of the cursor: all landmarks would share them.
  return mixer.High() % interval == 0;
}

uint64_t ScanCursors::Remember(std::string key) {
  const uint64_t cursor = CursorOf(key);
  const size_t bytes = key.size();
  if (!places_.try_emplace(cursor, std::move(key)).second) return cursor;
  key_bytes_ += bytes;
  oldest_.push_back(cursor);
  while (oldest_.size() > kPlacesMax || key_bytes_ > kKeyBytesHeldMax) {
    const auto forgotten = places_.find(oldest_.front());
    key_bytes_ -= forgotten->second.size();
    places_.erase(forgotten);
    oldest_.pop_front();
  }
  return cursor;
}

const std::string* ScanCursors::Find(uint64_t cursor) const {
  const auto found = places_.find(cursor);
  return found == places_.end() ? nullptr : &found->second;
}

ScanSearch::ScanSearch(ScanCursors* cursors, uint64_t cursor)
    : cursors_(cursors), cursor_(cursor), end_(cursors->position_) {
  ++end_.round;
  ++cursors_->wanted_[cursor_];
}

ScanSearch::~ScanSearch() {
  if (cursors_->reader_ == this) cursors_->reader_ = nullptr;
  const auto wanted = cursors_->wanted_.find(cursor_);
  if (--wanted->second == 0) cursors_->wanted_.erase(wanted);
}

List ScanSearch::NextPage() {
  if (cursors_->reader_ == nullptr) cursors_->reader_ = this;
  const bool reads = cursors_->reader_ == this;
  return {.prefix = "",
          .start = cursors_->position_.key,
          .limit = reads ? kSearchPage : 1,
          .keys_only = true};
}

void ScanSearch::Take(const Reply& page, uint64_t interval) {
  if (cursors_->reader_ != this) return;
  // Nodes differ by what is on its way, and the keys grow in number: a scan may
  // have paused when there were half as many.
  const uint64_t remembered = std::max<uint64_t>(interval / 2, 1);
  for (const KeyValue& entry : page.entries) {
    if (ScanCursors::IsLandmark(entry.key, remembered) ||
        cursors_->wanted_.contains(ScanCursors::CursorOf(entry.key))) {
      cursors_->Remember(entry.key);
    }
  }
  ScanCursors::Position& position = cursors_->position_;
  if (page.more && !page.entries.empty()) {
    position.key = page.entries.back().key;
    position.key.push_back('\0');  // The smallest key behind it.
  } else {
    ++position.round;
    position.key.clear();
  }
}

}  // namespace distdb
