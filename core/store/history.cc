#include "core/store/history.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/check.h"
#include "core/knob.h"
#include "core/log/crc32c.h"
#include "core/store/clocks.h"
#include "core/store/entry_codec.h"
#include "core/store/entry_record.h"

namespace distdb {
namespace {

uint32_t ChecksumOf(const KeyHistory::Change& change) {
  const bool was_there = change.before.has_value();
  const Lineage lineage = was_there ? change.before->lineage : Lineage();
  const uint64_t numbers[] = {
      change.revision,         uint64_t{change.deletes} << 1 | was_there,
      change.previous,         change.next,
      lineage.create_revision, lineage.mod_revision,
      lineage.version,         static_cast<uint64_t>(lineage.lease)};
  return ExtendCrc32c(
      Crc32c({reinterpret_cast<const char*>(numbers), sizeof(numbers)}),
      change.key);
}

uint32_t ValueChecksumOf(const KeyHistory::Change& change) {
  if (!change.before.has_value()) return 0;
  const ValueView value = change.before->value;
  return value.is_stored() ? ExtendByHandle(0, value.stored())
                           : Crc32c(value.inline_bytes());
}

void SetChecksums(KeyHistory::Change& change) {
  change.checksum = ChecksumOf(change);
  change.value_checksum = ValueChecksumOf(change);
}

}  // namespace

void KeyHistory::Change::CheckValue() const {
  DISTDB_CHECK(value_checksum == ValueChecksumOf(*this), kMemoryHolds);
}

const KeyHistory::Change& KeyHistory::At(uint64_t number) const {
  DISTDB_CHECK(number - first_ < changes_.size(), kMemoryHolds);
  const Change& change = changes_[number - first_];
  DISTDB_CHECK(change.checksum == ChecksumOf(change), kMemoryHolds);
  return change;
}

template <typename Alter>
void KeyHistory::Amend(uint64_t number, Alter alter) {
  At(number);  // A new checksum would hide what has rotted.
  Change& change = changes_[number - first_];
  alter(change);
  change.checksum = ChecksumOf(change);
}

void KeyHistory::Count(uint64_t number) {
  Change& change = changes_[number - first_];
  const bool was_there = change.before.has_value();
  change.offset = end_offset_;
  end_offset_ += kChangeBytes + 2 * change.key.size() +
                 (was_there ? change.before->value.size() : 0);
  change.snapshot_offset = end_snapshot_offset_;
  end_snapshot_offset_ +=
      kEntryBytesMin + kLineageBytes + 2 * change.key.size() +
      (was_there ? BytesInSnapshot(change.before->value) : 0);
  if (was_there == change.deletes) NoteGrowth(number, was_there ? -1 : 1);
}

void KeyHistory::NoteGrowth(uint64_t number, int delta) {
  growth_.Add(number, delta, [this](uint64_t each) -> absl::string_view {
    return changes_[each - first_].key;
  });
}

int64_t KeyHistory::GrowthSince(Revision revision, absl::string_view start,
                                std::optional<absl::string_view> end) const {
  if (revision == now_) return 0;
  return growth_.Since(FirstOf(revision + 1), start, end,
                       [this](uint64_t each) -> absl::string_view {
                         return changes_[each - first_].key;
                       });
}

std::shared_ptr<const void> KeyHistory::Pin(Revision revision, size_t bytes_max,
                                            LastChance last_chance) const {
  if (pins_ == nullptr)
    pins_ = std::make_shared<std::multimap<Revision, Reader>>();
  const auto pin =
      pins_->emplace(revision, Reader{bytes_max, std::move(last_chance)});
  return {nullptr, [pins = pins_, pin](const void*) { pins->erase(pin); }};
}

Revision KeyHistory::WarnReaders(const Remnant& remnant) const {
  Revision oldest = now_;
  if (pins_ == nullptr) return oldest;
  std::vector<LastChance> calls;
  for (auto& [revision, reader] : *pins_) {
    if (reader.last_chance == nullptr) continue;
    oldest = std::min(oldest, revision);
    calls.push_back(std::exchange(reader.last_chance, nullptr));
  }
  for (const LastChance& call : calls) call(remnant);
  return oldest;
}

KeyHistory KeyHistory::CopyFrom(Revision revision) const {
  revision = std::max(revision, intact_);
  KeyHistory copy;
  for (uint64_t number = FirstOf(revision); number != end(); ++number) {
    const Change& change = At(number);
    change.CheckValue();
    copy.Restore(change.revision, change.key, change.deletes, change.before);
  }
  copy.RestoreRevisions(now_, revision);
  return copy;
}

// A batch may have many short writes, and each may copy a large value. A compaction among them ends
// all watches, as these have not heard of the batch yet. So this bound lies above that of NoteTime.
void KeyHistory::BeginWrite() {
  is_open_ = false;
  if (bytes() > BytesMax() + kBytesWanted) CompactBySize(now_);
}

uint64_t KeyHistory::Open(absl::string_view key) {
  if (!is_open_) {
    is_open_ = true;
    ++now_;
    return 0;
  }
  const uint64_t last = LastOf(key);
  return last != 0 && At(last).revision == now_ ? last : 0;
}

auto KeyHistory::IsLastOf(absl::string_view key, size_t hash) const {
  return [this, key, hash](const Last& each) {
    return each.hash == hash && At(each.number).key == key;
  };
}

uint64_t KeyHistory::LastOf(absl::string_view key) const {
  const size_t hash = HashOfKey(key);
  const Last* const last = last_.Find(hash, IsLastOf(key, hash));
  return last == nullptr ? 0 : last->number;
}

uint64_t KeyHistory::SetLast(absl::string_view key, uint64_t number) {
  const size_t hash = HashOfKey(key);
  const Last* const last =
      last_.Insert(hash, IsLastOf(key, hash), {hash, number});
  return last == nullptr ? 0 : std::exchange(last->number, number);
}

void KeyHistory::Add(Change change) {
  const uint64_t number = end();
  change.time = entry_time_;
  change.previous = SetLast(change.key, number);
  if (change.previous != 0) {
    Amend(change.previous, [&](Change& earlier) {
      earlier.next = number;
      if (earlier.deletes) deleted_.erase(change.key);
    });
  }
  if (change.deletes) deleted_.insert(change.key);
  SetChecksums(change);
  changes_.push_back(std::move(change));
  Count(number);
}

Lineage KeyHistory::Put(absl::string_view key, std::optional<Version> before,
                        int64_t lease) {
  const uint64_t open = Open(key);
  Lineage lineage{.create_revision = now_,
                  .mod_revision = now_,
                  .version = 1,
                  .lease = lease};
  if (before.has_value()) {
    lineage.create_revision = before->lineage.create_revision;
    // Several values of one revision are one version.
    lineage.version = before->lineage.version + (open == 0 ? 1 : 0);
  }
  if (open != 0) {
    Amend(open, [](Change& change) { change.deletes = false; });
    if (!before.has_value()) NoteGrowth(open, 1);
    deleted_.erase(key);
  } else {
    Add({.revision = now_,
         .key = std::string(key),
         .before = std::move(before)});
  }
  return lineage;
}

void KeyHistory::Delete(absl::string_view key, Version before) {
  const uint64_t open = Open(key);
  if (open != 0) {
    Amend(open, [](Change& change) { change.deletes = true; });
    NoteGrowth(open, -1);
    deleted_.emplace(key);
  } else {
    Add({.revision = now_,
         .key = std::string(key),
         .deletes = true,
         .before = std::move(before)});
  }
}

void KeyHistory::Clear() {
  // Whoever has heard of all up to now lacks the next one, which nobody can tell.
  now_ += is_open_ ? 1 : 2;
  CompactAll();
  intact_ = now_;
  is_open_ = true;
}

void KeyHistory::GoOnFrom(Revision revision) {
  if (revision <= now_) return;
  now_ = revision;
  CompactAll();
  intact_ = now_;
  is_open_ = false;
}

void KeyHistory::SkipRevision() {
  ++now_;
  CompactAll();
  is_open_ = false;
}

void KeyHistory::FreeCompacted(uint64_t before) {
  for (size_t i = 0;
       i < Lowered(Knob::kFreedChanges, kFreedMax) && HasCompacted(); ++i) {
    if (first_ >= before) break;
    if (const Change& change = At(first_); change.next == 0) {
      const bool was_last = last_.Erase(
          HashOfKey(change.key),
          [this](const Last& each) { return each.number == first_; });
      DISTDB_CHECK(was_last, kMemoryHolds);
      if (change.deletes) deleted_.erase(change.key);
    }
    intact_ = std::max(intact_, changes_.front().revision + 1);
    changes_.pop_front();
    ++first_;
  }
  growth_.DropBefore(first_);
}

void KeyHistory::FreeLongValues(uint64_t first) {
  next_long_ = std::max({next_long_, first, first_});
  const uint64_t added =
      end_offset_ - std::exchange(paced_offset_, end_offset_);
  const uint64_t stop =
      std::min(end(), next_long_ + 1 + 2 * added / kChangeBytes);
  for (; next_long_ < stop && At(next_long_).revision < FirstNeeded();
       ++next_long_) {
    Change& change = changes_[next_long_ - first_];
    if (change.before.has_value() &&
        change.before->value.view().inline_bytes().size() >=
            Lowered(Knob::kLongValueBytes, kLongBytes)) {
      intact_ = std::max(intact_, change.revision + 1);
      change.before->value.Clear();
      change.value_checksum = ValueChecksumOf(change);
    }
  }
}

const KeyHistory::Change* KeyHistory::FirstAfter(absl::string_view key,
                                                 Revision revision) const {
  const Change* found = nullptr;
  for (uint64_t number = LastOf(key); number != 0 && number >= first_;) {
    const Change& change = At(number);
    DISTDB_CHECK(change.key == key, kMemoryHolds);
    if (change.revision <= revision) break;
    found = &change;
    number = change.previous;
  }
  return found;
}

uint64_t KeyHistory::FirstOf(Revision revision) const {
  if (changes_.empty() || changes_.front().revision >= revision) return first_;
  const auto found = std::partition_point(
      changes_.begin(), changes_.end(),
      [&](const Change& c) { return c.revision < revision; });
  return first_ + static_cast<uint64_t>(found - changes_.begin());
}

void KeyHistory::Restore(Revision revision, std::string key, bool deletes,
                         std::optional<Version> before) {
  Add({.revision = revision,
       .key = std::move(key),
       .deletes = deletes,
       .before = std::move(before)});
}

void KeyHistory::CountAll() {
  intact_ = compacted_;
  for (Change& change : changes_) SetChecksums(change);
  last_ = {};
  deleted_.clear();
  growth_ = KeyGrowth();
  for (uint64_t number = first_; number != end(); ++number) {
    const Change& change = At(number);
    SetLast(change.key, number);
    if (change.deletes && change.next == 0) deleted_.insert(change.key);
    Count(number);
  }
  compacted_offset_ = OffsetOf(compacted_);
}

size_t KeyHistory::SnapshotBytes() const {
  const uint64_t first = FirstOf(compacted_);
  return first == end() ? 0 : end_snapshot_offset_ - At(first).snapshot_offset;
}

size_t KeyHistory::MemoryBytes() const {
  return std::min(
      bytes(), SnapshotBytes() + (end() - FirstOf(compacted_)) * kChangeBytes);
}

Revision KeyHistory::FirstNeeded() const {
  if (pins_ == nullptr) return compacted_;
  for (auto pin = pins_->lower_bound(intact_);
       pin != pins_->end() && pin->first < compacted_; ++pin) {
    if (CompactedBytesFrom(pin->first) <= pin->second.bytes_max)
      return pin->first;
  }
  return compacted_;
}

uint64_t KeyHistory::OffsetOf(Revision revision) const {
  const uint64_t number = FirstOf(revision);
  return number == end() ? end_offset_ : At(number).offset;
}

Revision KeyHistory::FirstWithin(size_t bytes) const {
  const auto kept = std::partition_point(
      changes_.begin(), changes_.end(), [&](const Change& change) {
        return end_offset_ - change.offset > bytes;
      });
  return kept == changes_.begin()
             ? compacted_
             : std::max(compacted_, std::prev(kept)->revision + 1);
}

size_t KeyHistory::RoomKeeping(Revision revision) const {
  const size_t unused = BytesMax() - std::min(BytesMax(), bytes());
  const size_t kept = retention_.bytes == 0 ? 0 : BytesMax() / 4 * 3;
  const size_t needed = end_offset_ - OffsetOf(revision);
  return std::max(unused, kept - std::min(kept, needed));
}

void KeyHistory::CompactBySize(Revision revision) {
  if (revision > compacted_) forced_ = revision;
  Compact(revision);
}

void KeyHistory::Compact(Revision revision) {
  compacted_offset_ = OffsetOf(revision);
  compacted_ = revision;
  while (marks_.size() > 1 && marks_[1].revision <= compacted_) {
    marks_.pop_front();
  }
}

void KeyHistory::CompactAll() {
  Compact(now_);
  timed_since_ = std::max(timed_since_, entry_time_);
}

void KeyHistory::SetEntryTime(int64_t time) {
  if (timed_since_ == INT64_MAX) timed_since_ = time;
  entry_time_ = time;
}

KeyHistory::Bounds KeyHistory::RevisionsAt(int64_t time) const {
  Bounds bounds{.low = now_};
  for (const Change& change : changes_) {
    if (change.revision < compacted_) continue;
    if (change.time > time)
      bounds.low = std::min(bounds.low, change.revision - 1);
    if (change.time <= time - kClocksApartMax / kMillisecond)
      bounds.high = change.revision;
  }
  bounds.high = std::max(bounds.low, bounds.high);
  return bounds;
}

void KeyHistory::NoteTime(int64_t time) {
  if (marks_.empty() ||
      (time >= marks_.back().time + kMinute && marks_.back().revision < now_)) {
    marks_.push_back({time, now_});
  }
  CompactByLimits(time);
}

void KeyHistory::CompactByLimits(int64_t time) {
  const bool is_fixed = retention_.bytes == 0;
  const bool is_large = is_fixed && bytes() > kBytesWanted;
  const bool is_full = bytes() > BytesMax();
  const int64_t age = retention_.seconds * kMinute / 60;
  const int64_t kept_since =
      time - (is_large ? std::min(age, kKeptAtLeast) : age);
  Revision last = 0;
  if (is_full)
    last = is_fixed ? now_ : std::min(now_, FirstWithin(BytesMax() / 4 * 3));
  for (const Mark& mark : marks_) {
    if (mark.time > kept_since) break;
    last = std::max(last, mark.revision);
  }
  if (last <= compacted_) return;
  if (is_large || is_full) return CompactBySize(last);
  Compact(last);
}

}  // namespace distdb
