#include "core/store/history.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/store/clocks.h"
#include "core/store/entry_codec.h"
#include "core/store/entry_record.h"

namespace distdb {
namespace {

// A change as a recording has it.
struct RecordedChange {
  Revision revision = 0;
  std::string key;
  bool deletes = false;
  std::optional<KeyHistory::Version> before;
  uint64_t previous = 0;
  uint64_t next = 0;

  void Fields(auto& archive) {
    archive(revision, key, deletes, before, previous, next);
  }
};

// As std::partition_point, over the numbers from `low` to before `high`.
uint64_t PartitionPoint(uint64_t low, uint64_t high, auto is_early) {
  while (low < high) {
    const uint64_t middle = low + (high - low) / 2;
    if (is_early(middle)) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

}  // namespace

void KeyHistory::NoteGrowth(uint64_t number, int delta) {
  growth_.Add(number, delta, [this](uint64_t each) -> absl::string_view {
    return changes_.KeyOf(each);
  });
}

int64_t KeyHistory::GrowthSince(Revision revision, absl::string_view start,
                                std::optional<absl::string_view> end) const {
  if (revision == now_) return 0;
  return growth_.Since(FirstOf(revision + 1), start, end,
                       [this](uint64_t each) -> absl::string_view {
                         return changes_.KeyOf(each);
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
    const KeyChange change = ChangeAt(number);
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
  return newest_revision_ == now_ && last >= newest_first_ ? last : 0;
}

auto KeyHistory::IsLastOf(absl::string_view key, size_t hash) const {
  return [this, key, hash](const Last& each) {
    // Another key with the same hash is probably corrupted, which At detects.
    return each.hash == hash && (changes_.KeyOf(each.number) == key ||
                                 ChangeAt(each.number).key == key);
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

void KeyHistory::Add(KeyChange change) {
  const uint64_t number = end();
  const bool was_there = change.before.has_value();
  if (const uint64_t last = SetLast(change.key, number); last != 0) {
    change.previous = last;
    if (!was_there) deleted_.erase(change.key);
  }
  if (change.deletes) deleted_.emplace(change.key);
  if (std::exchange(newest_revision_, change.revision) != change.revision)
    newest_first_ = number;
  change.offset = end_offset_;
  end_offset_ += kChangeBytes + 2 * change.key.size() +
                 (was_there ? change.before->value.size() : 0);
  const size_t in_snapshot =
      kEntryBytesMin + kLineageBytes + change.key.size() +
      (was_there ? BytesInSnapshot(change.before->value) : 0);
  change.heap_offset = end_heap_offset_;
  end_heap_offset_ += in_snapshot + change.key.size();
  change.snapshot_offset = end_snapshot_offset_;
  end_snapshot_offset_ += in_snapshot;
  changes_.PushBack(change);
  if (was_there == change.deletes) NoteGrowth(number, was_there ? -1 : 1);
}

Lineage KeyHistory::Put(absl::string_view key,
                        const std::optional<KeyVersionView>& before,
                        int64_t lease, HadExpiry had_expiry) {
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
    changes_.SetDeletes(open, false);
    if (!before.has_value()) NoteGrowth(open, 1);
    deleted_.erase(key);
  } else {
    Add({.revision = now_,
         .key = key,
         .before = before,
         .time = entry_time_,
         .had_expiry = had_expiry});
  }
  return lineage;
}

void KeyHistory::Delete(absl::string_view key, const KeyVersionView& before,
                        HadExpiry had_expiry) {
  const uint64_t open = Open(key);
  if (open != 0) {
    changes_.SetDeletes(open, true);
    NoteGrowth(open, -1);
    deleted_.emplace(key);
  } else {
    Add({.revision = now_,
         .key = key,
         .deletes = true,
         .before = before,
         .time = entry_time_,
         .had_expiry = had_expiry});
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
    if (first() >= before) break;
    const KeyChange change = ChangeAt(first());
    if (change.next == 0) {
      const bool was_last = last_.Erase(
          HashOfKey(change.key),
          [this](const Last& each) { return each.number == first(); });
      DISTDB_CHECK(was_last, kMemoryHolds);
      if (change.deletes) deleted_.erase(change.key);
    }
    intact_ = std::max(intact_, change.revision + 1);
    changes_.PopFront();
  }
  growth_.DropBefore(first());
}

void KeyHistory::FreeLongValues(uint64_t first) {
  next_long_ = std::max({next_long_, first, changes_.first()});
  const uint64_t added =
      end_offset_ - std::exchange(paced_offset_, end_offset_);
  const uint64_t stop =
      std::min(end(), next_long_ + 1 + 2 * added / kChangeBytes);
  for (; next_long_ < stop && changes_.RevisionOf(next_long_) < FirstNeeded();
       ++next_long_) {
    const KeyChange change = ChangeAt(next_long_);
    if (change.before.has_value() &&
        change.before->value.inline_bytes().size() >=
            Lowered(Knob::kLongValueBytes, kLongBytes)) {
      intact_ = std::max(intact_, change.revision + 1);
      changes_.FreeValue(next_long_);
    }
  }
}

std::optional<KeyChange> KeyHistory::ChangeAfter(absl::string_view key,
                                                 Revision revision) const {
  std::optional<KeyChange> found;
  for (uint64_t number = LastOf(key); number != 0 && number >= first();) {
    const KeyChange change = ChangeAt(number);
    DISTDB_CHECK(change.key == key, kMemoryHolds);
    if (change.revision <= revision) break;
    found = change;
    number = change.previous;
  }
  return found;
}

uint64_t KeyHistory::FirstOf(Revision revision) const {
  if (changes_.empty() || revision > newest_revision_) return end();
  if (changes_.RevisionOf(first()) >= revision) return first();
  if (revision == newest_revision_) return newest_first_;
  return PartitionPoint(first(), end(), [&](uint64_t number) {
    return changes_.RevisionOf(number) < revision;
  });
}

void KeyHistory::Restore(Revision revision, absl::string_view key, bool deletes,
                         const std::optional<KeyVersionView>& before) {
  Add({.revision = revision,
       .key = key,
       .deletes = deletes,
       .before = before,
       .time = entry_time_});
}

void KeyHistory::Fields(FieldWriter& writer) const {
  writer(now_, compacted_, is_open_, first(), next_long_,
         static_cast<uint32_t>(end() - first()));
  for (uint64_t number = first(); number != end(); ++number) {
    const KeyChange change = ChangeAt(number);
    std::optional<Version> before;
    if (change.before.has_value())
      before = {change.before->value, change.before->lineage};
    writer(RecordedChange{change.revision, std::string(change.key),
                          change.deletes, std::move(before), change.previous,
                          change.next});
  }
  writer(marks_, retention_);
}

void KeyHistory::Fields(FieldReader& reader) {
  uint64_t first = 0;
  uint32_t count = 0;
  reader(now_, compacted_, is_open_, first, next_long_, count);
  if (first == 0 || first > KeyGrowth::kChangesMax - count)
    return reader.Fail();
  changes_ = PackedChanges(first);
  newest_revision_ = 0;
  last_ = {};
  deleted_.clear();
  growth_ = KeyGrowth();
  for (; count > 0; --count) {
    RecordedChange change;
    reader(change);
    if (!reader.ok()) return;
    Add({.revision = change.revision,
         .key = change.key,
         .deletes = change.deletes,
         .before = change.before,
         .previous = change.previous < first ? change.previous : 0});
  }
  reader(marks_, retention_);
  RestoreRevisions(now_, compacted_);
}

size_t KeyHistory::SnapshotBytes() const {
  const uint64_t first = FirstOf(compacted_);
  return first == end()
             ? 0
             : end_snapshot_offset_ - ChangeAt(first).snapshot_offset;
}

size_t KeyHistory::HeapBytes() const {
  const uint64_t first = FirstOf(compacted_);
  return first == end() ? 0 : end_heap_offset_ - ChangeAt(first).heap_offset;
}

size_t KeyHistory::MemoryBytes() const {
  return std::min(bytes(),
                  HeapBytes() + (end() - FirstOf(compacted_)) * kChangeBytes);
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
  return number == end() ? end_offset_ : ChangeAt(number).offset;
}

Revision KeyHistory::FirstWithin(size_t bytes) const {
  const uint64_t kept = PartitionPoint(first(), end(), [&](uint64_t number) {
    return end_offset_ - changes_.OffsetOf(number) > bytes;
  });
  return kept == first()
             ? compacted_
             : std::max(compacted_, changes_.RevisionOf(kept - 1) + 1);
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
  for (uint64_t number = FirstOf(compacted_); number != end(); ++number) {
    const Revision revision = changes_.RevisionOf(number);
    const int64_t changed_at = changes_.TimeOf(number);
    if (changed_at > time) bounds.low = std::min(bounds.low, revision - 1);
    if (changed_at <= time - kClocksApartMax / kMillisecond)
      bounds.high = revision;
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
