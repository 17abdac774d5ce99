#include "core/service/scans.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/etcd/refusals.h"
#include "core/service/events.h"

namespace distdb::service {
namespace {

// FNV-1a: whoever compares two members needs no more.
void AddToHash(const etcd::KeyValueView& kv, absl::string_view value,
               uint32_t& hash) {
  const auto add_byte = [&](uint8_t byte) { hash = (hash ^ byte) * 16777619U; };
  const auto add_number = [&](uint64_t number) {
    for (int i = 0; i < 8; ++i) add_byte(static_cast<uint8_t>(number >> 8 * i));
  };
  for (const absl::string_view text : {kv.key, value}) {
    add_number(text.size());
    for (const char c : text) add_byte(static_cast<uint8_t>(c));
  }
  add_number(kv.lineage.create_revision);
  add_number(kv.lineage.mod_revision);
  add_number(kv.lineage.version);
  add_number(static_cast<uint64_t>(kv.lineage.lease));
}

absl::Status WasCompacted() {
  return absl::UnavailableError(
      "the revision of this read was compacted before the read finished; "
      "retry");
}

// What is read to measure a range, and to sort it.
etcd::Range FirstPassOf(etcd::Range range) {
  range.keys_only = true;
  return etcd::IsInKeyOrder(range) ? range
                                   : etcd::BeforeSorting(std::move(range));
}

}  // namespace

absl::StatusOr<std::vector<etcd::Range>> RangesOfBranch(const etcd::Txn& txn,
                                                        bool succeeded,
                                                        Revision compacted,
                                                        Revision now) {
  std::vector<etcd::Range> ranges;
  for (const etcd::Operation& each : succeeded ? txn.success : txn.failure) {
    const auto& range = ranges.emplace_back(std::get<etcd::Range>(each.is));
    if (const auto refusal =
            etcd::CheckRevision(range.revision, compacted, now))
      return ToStatus(*refusal);
  }
  return ranges;
}

void Scans::StartRange(const StoreView& view, StreamId stream,
                       const etcd::Range& range) {
  AddRange(view, Start(view, stream, Phase::kMeasuring, view->history()->now()),
           {range});
}

void Scans::StartTxn(const StoreView& view, StreamId stream,
                     const etcd::Txn& txn, size_t bytes_max) {
  Scan& scan = Start(view, stream, Phase::kComparing, view->history()->now());
  scan.txn = std::make_unique<etcd::Txn>(txn);
  scan.comparison.emplace(scan.txn->compares, *view);
  scan.bytes_max = bytes_max;
  // Either branch may be taken.
  Revision oldest = scan.revision;
  for (const auto* const branch : {&txn.success, &txn.failure}) {
    for (const etcd::Operation& each : *branch) {
      const int64_t revision = std::get<etcd::Range>(each.is).revision;
      if (revision > 0 && !etcd::CheckRevision(revision, *view))
        oldest = std::min(oldest, static_cast<Revision>(revision));
    }
  }
  scan.pinned_bytes_max = KeyHistory::kBytesWanted;
  Pin(view, scan, oldest);
}

void Scans::StartAnswer(const StoreView& view, StreamId stream,
                        etcd::Answer answer) {
  // A node that has found its state corrupted has no history.
  if (view->history() == nullptr)
    return host_.Fail(stream, ToStatus(etcd::LacksResponse(WasCompacted())));
  Scan& scan = Start(view, stream, Phase::kMeasuring, answer.revision);
  scan.next.outline = std::make_shared<Outline>(
      Outline{.is = std::move(answer.is), .has_written = true});
  scan.pinned_bytes_max = PinnedBytesMax(*view->history(), scan.revision);
  for (etcd::DeferredRange& range : answer.deferred)
    AddRange(view, scan, std::move(range));
}

void Scans::StartHash(const StoreView& view, StreamId stream,
                      int64_t revision) {
  const std::string all(1, '\0');
  AddRange(view, Start(view, stream, Phase::kHashing, view->history()->now()),
           {{.keys = {all, all}, .revision = revision}});
}

Scans::Scan& Scans::Start(const StoreView& view, StreamId stream, Phase phase,
                          Revision revision) {
  const KeyHistory& history = *view->history();
  Scan scan{.stream = stream,
            .phase = phase,
            .pace = {&host_, stream},
            .oldest = revision,
            .pin = history.Pin(revision),
            .revision = revision,
            .compacted = history.compacted()};
  turns_.Add(stream);
  return scans_.emplace(stream, std::move(scan)).first->second;
}

void Scans::AddRange(const StoreView& view, Scan& scan,
                     etcd::DeferredRange range) {
  if (range.revision <= 0) range.revision = static_cast<int64_t>(scan.revision);
  std::optional<SortedKeys> sorted;
  if (!etcd::IsInKeyOrder(range)) sorted.emplace(range, SortedBytesMax());
  const etcd::RangeCursor cursor(
      scan.phase == Phase::kMeasuring ? FirstPassOf(range) : etcd::Range(range),
      scan.pace.SourceIn(view));
  scan.oldest = std::min(scan.oldest, cursor.revision());
  scan.ranges.push_back({.range = std::move(range),
                         .cursor = cursor,
                         .sorted = std::move(sorted)});
  Pin(view, scan, scan.oldest);
}

void Scans::Pin(const StoreView& view, Scan& scan, Revision oldest) {
  const KeyHistory& history = *scan.pace.SourceIn(view).history();
  scan.pin =
      scan.pinned_bytes_max == SIZE_MAX
          ? history.Pin(oldest)
          : history.Pin(oldest, SIZE_MAX,
                        std::bind_front(&Scans::Rescue, this, scan.stream));
}

void Scans::Rescue(StreamId stream, const KeyHistory::Remnant& remnant) {
  if (!scans_.contains(stream)) return;
  Scan& scan = scans_.at(stream);
  if (scan.pace.Keep(remnant)) return;
  queued_.erase(stream);
  gate_.TryRead(kOnceLoaded, [&](const StoreView& view) {
    while (!IsLarge(scan) || scan.pace.Hurries(scan.next.bytes_after)) {
      size_t budget = slice_bytes_;
      if (Serve(view, stream, scan, budget)) return End(stream);
    }
  });
}

bool Scans::Waits(StreamId stream) const {
  const Scan& scan = scans_.at(stream);
  if (queued_.contains(stream)) return true;
  if (scan.pace.Hurries(scan.next.bytes_after)) return false;
  return host_.Unread(stream) > slice_bytes_ || (!has_room_ && IsLarge(scan));
}

void Scans::End(StreamId stream) {
  scans_.erase(stream);
  turns_.Remove(stream);
  queued_.erase(stream);
  if (admitted_ == stream) admitted_ = 0;
}

void Scans::Fail(StreamId stream, const absl::Status& why) {
  host_.Fail(stream, scans_.at(stream).next.Failure(why));
}

Time Scans::NextDeadline() const {
  if (empty()) return kNever;
  if (!has_room_ && host_.HasRoom()) return Time(0);
  return std::min(check_at_, turns_.NextDeadline());
}

bool Scans::AwaitsRoom() const {
  return std::ranges::any_of(scans_,
                             [this](const auto& each) {
                               return IsLarge(each.second) &&
                                      host_.Unread(each.first) == 0;
                             }) &&
         !host_.HasRoom();
}

void Scans::Tick(const StoreView& view) {
  if (empty() || host_.Now() < NextDeadline()) return;
  if (host_.Now() >= check_at_) {
    FailOvertaken(view);
    FailStalledSorts();
  }
  has_room_ = host_.HasRoom();
  turns_.Serve(slice_bytes_, [&](StreamId stream, size_t& budget) {
    if (Serve(view, stream, scans_.at(stream), budget)) End(stream);
  });
  AdmitQueued();
}

bool Scans::Serve(const StoreView& view, StreamId stream, Scan& scan,
                  size_t& budget) {
  const KeyHistory* const history = scan.pace.SourceIn(view).history();
  scan.pace.NoteServed();
  absl::Status status;
  if (history == nullptr || scan.oldest < history->intact() ||
      scan.revision > history->now()) {
    status = WasCompacted();
  } else if (scan.phase == Phase::kHashing) {
    return Hash(view, stream, scan, budget);
  } else if (scan.phase == Phase::kSending) {
    if (admitted_ == stream) admitted_ = 0;
    return Send(view, stream, scan, budget);
  } else if (scan.phase == Phase::kComparing) {
    status = Compare(view, stream, scan, budget);
  } else if (!MayGoOnSorting(stream, scan)) {
    // Scans that waited with half of their keys could block each other for ever.
    RestartSort(view, scan);
    scan.held.clear();
    gate_.TakeAwaited(stream);
    queued_.insert(stream);
  } else {
    status = scan.phase == Phase::kMeasuring
                 ? Measure(view, stream, scan, budget)
                 : Sort(view, stream, scan, budget);
  }
  if (!status.ok()) {
    Fail(stream, status);
    return true;
  }
  if (scan.phase == Phase::kComparing || !scan.ranges.empty()) return false;
  // No range has any keys.
  host_.Respond(stream,
                *ToResponse({scan.revision, std::move(scan.next.outline->is)}));
  return true;
}

absl::Status Scans::Compare(const StoreView& view, StreamId stream, Scan& scan,
                            size_t& budget) {
  const auto values = [&] {
    return scan.comparison->NextValues(scan.pace.SourceIn(view), budget);
  };
  if (!scan.pace.is_last_chance() && gate_.AwaitsValues(stream, values))
    return absl::OkStatus();
  ValueReader reader;
  const std::optional<bool> succeeds =
      scan.comparison->Next(scan.pace.SourceIn(view), budget, reader);
  if (!succeeds.has_value()) return reader.status();
  auto ranges =
      RangesOfBranch(*scan.txn, *succeeds, scan.compacted, scan.revision);
  if (!ranges.ok()) return ranges.status();
  etcd::TxnAnswer answer{.succeeded = *succeeds};
  answer.responses.assign(
      ranges->size(), {scan.revision, etcd::RangeAnswer{.is_deferred = true}});
  scan.comparison.reset();
  scan.txn = nullptr;
  scan.phase = Phase::kMeasuring;
  scan.next.outline = std::make_shared<Outline>(Outline{std::move(answer)});
  for (etcd::Range& range : *ranges) AddRange(view, scan, {std::move(range)});
  return absl::OkStatus();
}

size_t Scans::SortedBytes(const Scan& scan) {
  size_t bytes = 0;
  for (const RangeScan& each : scan.ranges) {
    if (each.sorted.has_value()) bytes += each.sorted->memory_bytes();
  }
  return bytes;
}

bool Scans::IsLarge(const Scan& scan) {
  size_t bytes = SortedBytes(scan);
  for (const RangeScan& each : scan.ranges) bytes += each.totals.bytes;
  return bytes > Host::kSmallBytes;
}

size_t Scans::AllSortedBytes() const {
  size_t bytes = 0;
  for (const auto& [stream, scan] : scans_) bytes += SortedBytes(scan);
  return bytes;
}

size_t Scans::SortedBytesMax() const {
  return Lowered(Knob::kSortedSlices, kSortedSlicesMax) * slice_bytes_;
}

bool Scans::MayGoOnSorting(StreamId stream, const Scan& scan) const {
  const size_t own = SortedBytes(scan);
  if (own <= slice_bytes_ || stream == admitted_ || scan.pace.is_last_chance())
    return true;
  const bool overtakes = !queued_.empty() && *queued_.begin() < stream;
  return !overtakes && AllSortedBytes() - own <= SortedBytesMax();
}

void Scans::RestartSort(const StoreView& view, Scan& scan) const {
  RangeScan& current = scan.current();
  current.sorted.emplace(current.range, SortedBytesMax());
  current.cursor =
      etcd::RangeCursor(FirstPassOf(current.range), scan.pace.SourceIn(view));
}

void Scans::AdmitQueued() {
  if (admitted_ == 0 && !queued_.empty() &&
      AllSortedBytes() <= SortedBytesMax())
    admitted_ = queued_.extract(queued_.begin()).value();
}

void Scans::FailStalledSorts() {
  if (queued_.empty() || admitted_ != 0) return;
  size_t bytes = AllSortedBytes();
  for (auto at = scans_.begin();
       at != scans_.end() && bytes > SortedBytesMax();) {
    const auto& [stream, scan] = *at++;
    if (SortedBytes(scan) == 0 || !scan.pace.HasStalled()) continue;
    bytes -= SortedBytes(scan);
    Fail(stream, absl::UnavailableError(
                     "the client stopped reading a sorted range while others "
                     "were waiting for its memory; retry"));
    End(stream);
  }
}

void Scans::FailOvertaken(const StoreView& view) {
  check_at_ = host_.Now() + kSecond;
  for (auto at = scans_.begin(); at != scans_.end();) {
    auto& [stream, scan] = *at++;
    if (scan.pace.Check(view, scan.oldest, scan.pinned_bytes_max,
                        scan.next.bytes_after))
      continue;
    Fail(stream, WasCompacted());
    End(stream);
  }
}

size_t Scans::WireBytes(const RangeScan& scan, etcd::KeyValueView kv) const {
  if (scan.range.keys_only) kv.value = {};
  return host_.WireBytes(kv);
}

std::optional<std::vector<etcd::KeyValueView>> Scans::NextSlice(
    const StoreView& view, StreamId stream, Scan& scan, size_t& budget) {
  std::vector<etcd::KeyValueView> kvs;
  if (gate_.TakeAwaited(stream)) {
    for (const auto& [key, value, lineage] : scan.held) {
      kvs.push_back({key, value, lineage});
      budget -= std::min(budget, key.size() + value.size());
    }
    return kvs;
  }
  scan.held.clear();
  RangeScan& current = scan.current();
  if (scan.phase == Phase::kSending && current.sorted.has_value()) {
    kvs = NextSorted(current, scan.pace.SourceIn(view), budget);
  } else if (current.range.target == etcd::SortTarget::kValue &&
             current.sorted->is_full()) {
    // Each of these values may be compared with about so many others on the disk.
    constexpr size_t kComparisons = 16;
    size_t share = 1 + std::exchange(budget, 0) / kComparisons;
    kvs = current.cursor.Next(scan.pace.SourceIn(view), share,
                              current.range.overlay);
  } else {
    kvs = current.cursor.Next(scan.pace.SourceIn(view), budget,
                              current.range.overlay);
  }
  const bool is_first_pass =
      scan.phase == Phase::kMeasuring || scan.phase == Phase::kSorting;
  const auto values = [&] {
    return StoredValuesOf(
        is_first_pass ? FirstPassOf(current.range) : etcd::Range(current.range),
        kvs);
  };
  if (scan.pace.is_last_chance() || !gate_.AwaitsValues(stream, values))
    return kvs;
  for (const etcd::KeyValueView& kv : kvs)
    scan.held.push_back({std::string(kv.key), kv.value, kv.lineage});
  return std::nullopt;
}

absl::Status Scans::Measure(const StoreView& view, StreamId stream, Scan& scan,
                            size_t& budget) {
  const Store& store = scan.pace.SourceIn(view);
  RangeScan& current = scan.current();
  auto& [range, cursor, sorted, totals] = current;
  const auto kvs = NextSlice(view, stream, scan, budget);
  if (!kvs.has_value()) return absl::OkStatus();
  for (const etcd::KeyValueView& kv : *kvs) {
    if (sorted.has_value()) {
      if (absl::Status status = AddSorted(current, kv); !status.ok())
        return status;
      totals.bytes = sorted->bytes();
    } else {
      totals.bytes += WireBytes(current, kv);
    }
  }
  if (totals.bytes > scan.bytes_max) return ReadsTooMuch();
  if (!cursor.is_done()) return absl::OkStatus();
  scan.bytes_max -= totals.bytes;
  totals.more = sorted.has_value() ? sorted->has_dropped() : cursor.has_more();
  totals.count = range.overlay.has_value()
                     ? range.overlay->count
                     : etcd::Count(range.keys, cursor.revision(), store);
  cursor = etcd::RangeCursor(range, store);
  // Only one range at a time holds its keys, so it is sorted again when its turn comes.
  if (sorted.has_value() && scan.ranges.size() > 1) RestartSort(view, scan);
  if (++scan.next.range < scan.ranges.size()) return absl::OkStatus();
  if (scan.next.outline != nullptr) CompleteOutline(scan);
  if (!scan.ranges.empty()) BeginSending(scan, 0);
  return absl::OkStatus();
}

// Only the ranges that have keys stay deferred.
void Scans::CompleteOutline(Scan& scan) {
  Outline& outline = *scan.next.outline;
  auto next = scan.ranges.begin();
  etcd::ForEachDeferred(outline.is, [&](auto& answer) {
    const RangeTotals& totals = (next++)->totals;
    if constexpr (requires { answer.count; }) {
      answer.more = totals.more;
      answer.count = totals.count;
    }
    answer.is_deferred = totals.bytes > 0;
    if (answer.is_deferred) outline.bytes.push_back(totals.bytes);
  });
  std::erase_if(scan.ranges,
                [](const RangeScan& each) { return each.totals.bytes == 0; });
}

absl::Status Scans::Sort(const StoreView& view, StreamId stream, Scan& scan,
                         size_t& budget) {
  RangeScan& current = scan.current();
  const auto kvs = NextSlice(view, stream, scan, budget);
  if (!kvs.has_value()) return absl::OkStatus();
  for (const etcd::KeyValueView& kv : *kvs) {
    if (absl::Status status = AddSorted(current, kv); !status.ok())
      return status;
  }
  if (current.cursor.is_done()) scan.phase = Phase::kSending;
  return absl::OkStatus();
}

absl::Status Scans::AddSorted(RangeScan& scan,
                              const etcd::KeyValueView& kv) const {
  scan.sorted->Add(kv, WireBytes(scan, kv));
  return scan.sorted->status();
}

void Scans::BeginSending(Scan& scan, size_t range) {
  const RangeTotals& totals = scan.ranges[range].totals;
  const std::optional<SortedKeys>& sorted = scan.ranges[range].sorted;
  const bool sorts_again =
      sorted.has_value() && sorted->empty() && totals.bytes > 0;
  scan.phase = sorts_again ? Phase::kSorting : Phase::kSending;
  scan.next = {.answer = {.more = totals.more, .count = totals.count},
               .bytes_after = totals.bytes,
               .outline = scan.next.outline,
               .range = range};
}

std::vector<etcd::KeyValueView> Scans::NextSorted(RangeScan& scan,
                                                  const Store& store,
                                                  size_t& budget) {
  std::vector<etcd::KeyValueView> kvs;
  while (budget > 0 && !scan.sorted->empty()) {
    etcd::RangeCursor one({.keys = {scan.sorted->TakeFirst(), ""},
                           .revision = scan.range.revision,
                           .keys_only = scan.range.keys_only},
                          store);
    for (const etcd::KeyValueView& kv :
         one.Next(store, budget, scan.range.overlay))
      kvs.push_back(kv);
  }
  return kvs;
}

bool Scans::Send(const StoreView& view, StreamId stream, Scan& scan,
                 size_t& budget) {
  RangeScan& current = scan.current();
  const bool is_sorted = current.sorted.has_value();
  auto kvs = NextSlice(view, stream, scan, budget);
  if (!kvs.has_value()) return false;
  const etcd::Found found{.kvs = *std::move(kvs)};
  const bool is_done =
      is_sorted ? current.sorted->empty() : current.cursor.is_done();
  size_t bytes = 0;
  for (const etcd::KeyValueView& kv : found.kvs)
    bytes += WireBytes(current, kv);
  RangePart& next = scan.next;
  // Only a state transfer that has replaced a corrupted store makes the passes differ.
  if (bytes > next.bytes_after || (is_done && bytes < next.bytes_after)) {
    Fail(stream, WasCompacted());
    return true;
  }
  next.bytes_after -= bytes;
  if (found.kvs.empty() && next.bytes_after > 0) return false;
  RangePart part = next;
  ValueReader reader;
  part.answer.kvs = etcd::Copy(found, current.range.keys_only, reader).kvs;
  if (!reader.ok()) {
    Fail(stream, reader.status());
    return true;
  }
  host_.Respond(stream, {scan.revision, std::move(part)});
  if (next.IsLast()) return true;
  next.is_first = false;
  if (next.bytes_after == 0) BeginSending(scan, next.range + 1);
  return false;
}

bool Scans::Hash(const StoreView& view, StreamId stream, Scan& scan,
                 size_t& budget) {
  etcd::RangeCursor& cursor = scan.current().cursor;
  ValueReader reader;
  const auto kvs = NextSlice(view, stream, scan, budget);
  if (!kvs.has_value()) return false;
  for (const etcd::KeyValueView& kv : *kvs)
    AddToHash(kv, reader.Read(kv.value), scan.hash);
  if (!reader.ok()) {
    Fail(stream, reader.status());
    return true;
  }
  if (!cursor.is_done()) return false;
  host_.Respond(stream, {scan.revision,
                         KvHash{scan.hash, scan.compacted, cursor.revision()}});
  return true;
}

}  // namespace distdb::service
