#include "core/store/history.h"

#include <algorithm>
#include <utility>

namespace distdb {

size_t KeyHistory::BytesOf(const Change& change) {
  return kChangeBytes + 2 * change.key.size() +
         (change.before.has_value() ? change.before->value.size() : 0);
}

// A batch may have many short writes, and each may copy a large value. A compaction among them ends
// all watches, as these have not heard of the batch yet. So this bound lies above that of NoteTime.
void KeyHistory::BeginWrite() {
  is_open_ = false;
  if (bytes_ > kBytesMax + kBytesWanted) Compact(now_);
}

KeyHistory::Change* KeyHistory::Open(absl::string_view key) {
  if (!is_open_) {
    is_open_ = true;
    ++now_;
    return nullptr;
  }
  const auto last = last_.find(key);
  if (last == last_.end()) return nullptr;
  Change& change = changes_[last->second - first_];
  return change.revision == now_ ? &change : nullptr;
}

void KeyHistory::Add(Change change) {
  const uint64_t number = end();
  uint64_t& last = last_[change.key];
  if (last >= first_ && last != 0) {
    change.previous = last;
    changes_[last - first_].next = number;
  }
  last = number;
  bytes_ += BytesOf(change);
  changes_.push_back(std::move(change));
}

Lineage KeyHistory::Put(absl::string_view key, std::optional<Version> before,
                        int64_t lease) {
  Change* const open = Open(key);
  Lineage lineage{.create_revision = now_,
                  .mod_revision = now_,
                  .version = 1,
                  .lease = lease};
  if (before.has_value()) {
    lineage.create_revision = before->lineage.create_revision;
    // Several values of one revision are one version.
    lineage.version = before->lineage.version + (open == nullptr ? 1 : 0);
  }
  if (open != nullptr) {
    open->deletes = false;
  } else {
    Add({.revision = now_,
         .key = std::string(key),
         .before = std::move(before)});
  }
  return lineage;
}

void KeyHistory::Delete(absl::string_view key, Version before) {
  Change* const open = Open(key);
  if (open != nullptr) {
    open->deletes = true;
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
  Compact(now_);
  is_open_ = true;
}

void KeyHistory::GoOnFrom(Revision revision) {
  if (revision <= now_) return;
  now_ = revision;
  Compact(now_);
  is_open_ = false;
}

void KeyHistory::FreeCompacted() {
  for (size_t i = 0; i < kFreedMax && HasCompacted(); ++i) {
    const auto last = last_.find(changes_.front().key);
    if (last->second == first_) last_.erase(last);
    changes_.pop_front();
    ++first_;
  }
}

void KeyHistory::FreeLongValues(uint64_t first) {
  next_long_ = std::max({next_long_, first, first_});
  for (; next_long_ < end() && At(next_long_).revision < compacted_;
       ++next_long_) {
    std::optional<Version>& before = changes_[next_long_ - first_].before;
    if (before.has_value() && before->value.size() >= kLongBytes) {
      std::string().swap(before->value);
    }
  }
}

const KeyHistory::Change* KeyHistory::FirstAfter(absl::string_view key,
                                                 Revision revision) const {
  const auto last = last_.find(key);
  const Change* found = nullptr;
  for (uint64_t number = last == last_.end() ? 0 : last->second;
       number != 0 && number >= first_;) {
    const Change& change = At(number);
    if (change.revision <= revision) break;
    found = &change;
    number = change.previous;
  }
  return found;
}

uint64_t KeyHistory::FirstOf(Revision revision) const {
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
  last_.clear();
  for (uint64_t number = first_; number != end(); ++number) {
    last_[At(number).key] = number;
  }
  CountBytes();
}

void KeyHistory::CountBytes() {
  bytes_ = 0;
  for (uint64_t number = FirstOf(compacted_); number != end(); ++number) {
    bytes_ += BytesOf(At(number));
  }
}

void KeyHistory::Compact(Revision revision) {
  const uint64_t end = FirstOf(revision);
  for (uint64_t number = FirstOf(compacted_); number != end; ++number) {
    bytes_ -= BytesOf(At(number));
  }
  compacted_ = revision;
  while (marks_.size() > 1 && marks_[1].revision <= compacted_) {
    marks_.pop_front();
  }
}

void KeyHistory::NoteTime(int64_t time) {
  if (marks_.empty() ||
      (time >= marks_.back().time + kMinute && marks_.back().revision < now_)) {
    marks_.push_back({time, now_});
  }
  const bool is_large = bytes_ > kBytesWanted;
  const int64_t kept_since = time - (is_large ? kKeptAtLeast : kDay);
  Revision last = bytes_ > kBytesMax ? now_ : 0;
  for (const Mark& mark : marks_) {
    if (mark.time > kept_since) break;
    last = std::max(last, mark.revision);
  }
  if (last > compacted_) Compact(last);
}

}  // namespace distdb
