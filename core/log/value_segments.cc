#include "core/log/value_segments.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/log/crc32c.h"

namespace distdb {
namespace {

// Of one write, which bounds the time that reading them takes.
constexpr size_t kMovedValuesMax = 2'048;

class ClosedLog final : public Value::Source {
  bool Read(Value::Shared&, std::string&) override { return false; }
  void Release(Value::Shared&) override {}
  void Exit() override {}
};

}  // namespace

ValueSegments::~ValueSegments() {
  static ClosedLog closed;
  for (Value::Shared* const value : missing_.values) value->source = &closed;
  for (const auto& [number, segment] : segments_) {
    for (Value::Shared* const value : segment.values) value->source = &closed;
  }
}

// --- Segments ---

void ValueSegments::Add(const SegmentHeader& header, Token named_by) {
  Segment& segment = segments_[header.number];
  segment.header = header;
  segment.named_by = named_by;
  by_begin_[header.begin] = &segment;  // The one before it may be empty.
}

bool ValueSegments::Retire(uint64_t number, uint64_t end) {
  Segment& segment = segments_.at(number);
  segment.end = end;
  if (!IsRemovable(segment)) return false;
  Remove(number);
  return true;
}

bool ValueSegments::IsRemovable(const Segment& segment) const {
  return segment.end.has_value() && segment.values.empty() && !IsNamed(segment);
}

void ValueSegments::Remove(uint64_t number) {
  const Segment& segment = segments_.at(number);
  const auto found = by_begin_.find(segment.header.begin);
  if (found != by_begin_.end() && found->second == &segment)
    by_begin_.erase(found);
  if (cleaned_ == &segment) cleaned_ = nullptr;
  segments_.erase(number);
  files_.Close(number);
}

std::optional<SyncedSegment> ValueSegments::FindRetired(uint64_t number) const {
  auto found = segments_.lower_bound(number);
  while (found != segments_.end() &&
         found->second.end == found->second.header.begin)
    ++found;
  if (found == segments_.end() || !found->second.end.has_value())
    return std::nullopt;
  const Segment& segment = found->second;
  return SyncedSegment{segment.header, *segment.end,
                       std::max(segment.values_end, segment.header.begin)};
}

ValueSegments::Segment& ValueSegments::SegmentAt(uint64_t position) {
  const auto after = by_begin_.upper_bound(position);
  return after == by_begin_.begin() ? missing_ : *std::prev(after)->second;
}

// --- Handles ---

void ValueSegments::Place(const Value& value, uint64_t position) {
  Value::Shared& shared = *value.shared();
  if (Holds(value)) {
    missing_.is_corrupted |= IsInNoFile(shared);
    Release(shared);
  }
  Segment& segment = SegmentAt(position);
  shared.source = this;
  shared.position = position;
  shared.slot = static_cast<uint32_t>(segment.values.size());
  segment.values.push_back(&shared);
  segment.live_bytes += shared.size;
  if (IsInNoFile(shared)) return NoteDamaged(segment, shared, {});
  segment.values_end = std::max(segment.values_end, position + shared.size);
}

bool ValueSegments::IsInNoFile(const Value::Shared& value) {
  const Segment& segment = SegmentAt(value.position);
  const uint64_t end = value.position + value.size;
  return &segment == &missing_ || end > segment.end.value_or(end);
}

void ValueSegments::Release(Value::Shared& value) {
  Segment& segment = SegmentAt(value.position);
  DISTDB_CHECK(value.slot < segment.values.size() &&
                   segment.values[value.slot] == &value,
               "a segment stays while it has values");
  segment.values.back()->slot = value.slot;
  segment.values[value.slot] = segment.values.back();
  segment.values.pop_back();
  segment.live_bytes -= value.size;
  NoteIntact(segment, value);
}

void ValueSegments::NoteNamed(uint64_t position, Token run) {
  Token& last = SegmentAt(position).named_by;
  last = std::max(last, run);
}

void ValueSegments::DropRunsBefore(Token token) {
  runs_from_ = std::max(runs_from_, token);
}

// --- Cleaning ---

std::vector<uint64_t> ValueSegments::Review(const Policy& policy) {
  std::vector<uint64_t> removed;
  ahead_.Clear();
  usage_ = {.live_bytes = missing_.live_bytes,
            .values = missing_.values.size()};
  uint64_t live = 0;  // In the retired segments that could be cleaned.
  uint64_t dead = 0;
  Segment* emptiest = nullptr;
  Segment* corrupted = nullptr;
  Segment* of_index = nullptr;
  bool names_corrupted = missing_.is_corrupted && missing_.values.empty();
  for (auto& [number, segment] : segments_) {
    const bool is_movable = segment.values.size() > segment.damaged;
    usage_.live_bytes += segment.live_bytes;
    usage_.values += segment.values.size();
    if (segment.is_corrupted && is_movable) corrupted = &segment;
    if (is_movable && IsMostlyIndex(segment)) of_index = &segment;
    if (IsRemovable(segment)) {
      removed.push_back(number);
    } else if (segment.end.has_value()) {
      usage_.retired_bytes += segment.bytes();
      if (segment.values.empty()) {
        usage_.freeable_bytes += segment.bytes();
        names_corrupted |= segment.is_corrupted;
      }
      if (segment.damaged > 0 || !is_movable) continue;
      live += segment.live_bytes;
      dead += segment.bytes() - std::min(segment.bytes(), segment.live_bytes);
      if (emptiest == nullptr ||
          segment.live_bytes * (emptiest->bytes() >> 8) <
              emptiest->live_bytes * (segment.bytes() >> 8))
        emptiest = &segment;
    }
  }
  for (const uint64_t number : removed) Remove(number);
  if (missing_.values.empty()) missing_.is_corrupted = false;

  // A snapshot should free more than it writes. On a short disk it need only free more than the
  // partly used segments that it leaves behind, or cleaning would never end.
  const uint64_t worthwhile = 2 * (segment_bytes_ + policy.snapshot_bytes);
  const uint64_t tolerated =
      policy.is_short_of_room
          ? live / 16 + std::min(worthwhile, 3 * segment_bytes_)
          : live / 2 + worthwhile;
  // Copies take room until a snapshot frees their originals.
  const uint64_t enough = policy.is_short_of_room
                              ? std::clamp(policy.free_bytes / 4,
                                           2 * segment_bytes_, 8 * worthwhile)
                              : 8 * worthwhile;
  const bool cleans = dead > tolerated && usage_.freeable_bytes < enough;
  wants_snapshot_ = names_corrupted || usage_.freeable_bytes >= worthwhile ||
                    (policy.is_short_of_room && !cleans &&
                     usage_.freeable_bytes > segment_bytes_);
  if (cleaned_ != nullptr) return removed;
  if (corrupted != nullptr) {
    Clean(*corrupted);
  } else if (cleans) {
    Clean(*emptiest);
  } else if (of_index != nullptr && policy.is_between_snapshots) {
    Clean(*of_index);
  }
  return removed;
}

// The few values that were written during a snapshot would keep it on disk after the next one.
bool ValueSegments::IsMostlyIndex(const Segment& segment) const {
  return segment.index_bytes > segment_bytes_ / 3 &&
         segment.live_bytes < segment.index_bytes &&
         segment.header.number != segments_.rbegin()->first;
}

uint64_t ValueSegments::CountValuelessBytes() const {
  uint64_t bytes = 0;
  const Segment* previous = nullptr;
  for (const auto& [number, segment] : segments_) {
    if (previous != nullptr && previous->values.empty())
      bytes +=
          previous->end.value_or(segment.header.begin) - previous->header.begin;
    previous = &segment;
  }
  return bytes;
}

void ValueSegments::Clean(Segment& segment) {
  cleaned_ = &segment;
  // They leave from the back, so the file is read in order.
  std::ranges::stable_sort(segment.values, std::greater(),
                           &Value::Shared::position);
  uint32_t slot = 0;
  for (Value::Shared* const value : segment.values) value->slot = slot++;
}

std::vector<Value> ValueSegments::NextToMove(size_t bytes_max) {
  std::vector<Value> next;
  if (cleaned_ == nullptr) return next;
  size_t bytes = 0;
  for (auto it = cleaned_->values.rbegin();
       it != cleaned_->values.rend() && bytes < bytes_max &&
       next.size() < Lowered(Knob::kCleanedValues, kMovedValuesMax);
       ++it) {
    if ((*it)->is_damaged != 0) continue;
    bytes += next.emplace_back(*it).size();
  }
  if (next.empty()) cleaned_ = nullptr;
  return next;
}

// --- Reading, and damage ---

ValueExtent ValueSegments::ExtentOf(const Value::Shared& value) {
  const SegmentHeader& header = SegmentAt(value.position).header;
  return {value.position, header.number,
          kSegmentHeaderBytes + value.position - header.begin, value.size};
}

absl::Status ValueSegments::ReadChecked(const Value::Shared& value,
                                        std::string& to) {
  if (value.is_damaged != 0 && IsInNoFile(value))
    return absl::DataLossError("the file of a value is missing");
  absl::StatusOr<std::string> bytes = std::string();
  if (!ahead_.Take(value.position, *bytes)) {
    const ValueExtent extent = ExtentOf(value);
    bytes = files_.Read(extent.segment, extent.offset, extent.size);
  }
  if (!bytes.ok()) return bytes.status();
  if (bytes->size() != value.size || Crc32c(*bytes) != value.crc) {
    return absl::DataLossError(absl::StrCat("corrupted value at byte ",
                                            ExtentOf(value).offset,
                                            ": checksum mismatch"));
  }
  to = *std::move(bytes);
  return absl::OkStatus();
}

std::vector<ValueExtent> ValueSegments::ReadCached(
    absl::Span<const Value> values) {
  std::vector<ValueExtent> wanted;
  wanted.reserve(values.size());
  for (const Value& value : values) {
    if (Holds(value) && !value.is_damaged())
      wanted.push_back(ExtentOf(*value.shared()));
  }
  return ahead_.Fill(std::move(wanted));
}

bool ValueSegments::Read(Value::Shared& value, std::string& to) {
  absl::Status status = ReadChecked(value, to);
  if (status.ok()) return true;
  if (absl::IsResourceExhausted(status)) {
    // No descriptor was free. The file is intact, and the next Review resumes the cleaning.
    last_failure_ = std::move(status);
    StopCleaning();
    return false;
  }
  NoteDamaged(SegmentAt(value.position), value, std::move(status));
  return false;
}

void ValueSegments::NoteDamaged(Segment& segment, Value::Shared& value,
                                absl::Status why) {
  if (damaged_.emplace(value.position, &value).second) ++segment.damaged;
  value.is_damaged = 1;
  // No file is to blame, and after a restart an obsolete snapshot may name such a value.
  if (IsInNoFile(value)) {
    last_failure_ = absl::DataLossError(
        absl::StrCat("the file of the value at position ", value.position,
                     " of the log is missing or truncated"));
    return;
  }
  const uint64_t number = segment.header.number;
  last_failure_ = absl::Status(
      why.code(), absl::StrCat(files_.PathOf(number), ": ", why.message()));
  if (!std::exchange(segment.is_corrupted, true))
    failures_.push_back({number, std::move(why)});
}

void ValueSegments::NoteIntact(Segment& segment, Value::Shared& value) {
  if (value.is_damaged == 0) return;
  value.is_damaged = 0;
  segment.damaged -= damaged_.erase({value.position, &value});
}

void ValueSegments::Exit() {
  if (exit_ != nullptr) exit_(last_failure_);
}

void ValueSegments::NoteCorrupted(uint64_t number) {
  const auto found = segments_.find(number);
  if (found != segments_.end()) found->second.is_corrupted = true;
}

std::vector<Value> ValueSegments::Damaged(size_t count_max) {
  std::vector<Value> values;
  auto it = damaged_.lower_bound({next_damaged_, nullptr});
  while (values.size() < std::min(count_max, damaged_.size())) {
    if (it == damaged_.end()) it = damaged_.begin();
    next_damaged_ = it->first + 1;
    values.emplace_back((it++)->second);
  }
  // A failure may have passed. Only one read may fail here, since a failing disk is slow.
  auto failed = values.begin();
  for (std::string bytes; failed != values.end() && failed->Read(bytes);
       ++failed) {
    NoteIntact(SegmentAt(failed->shared()->position), *failed->shared());
  }
  values.erase(values.begin(), failed);
  return values;
}

std::optional<ValueSegments::Failure> ValueSegments::TakeFailure() {
  if (failures_.empty()) return std::nullopt;
  Failure failure = std::move(failures_.back());
  failures_.pop_back();
  return failure;
}

}  // namespace distdb
