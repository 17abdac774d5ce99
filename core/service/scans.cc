#include "core/service/scans.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/knob.h"

namespace distdb::service {
namespace {

// FNV-1a: whoever compares two members needs no more.
void AddToHash(const etcd::KeyValueView& kv, uint32_t& hash) {
  const auto add_byte = [&](uint8_t byte) { hash = (hash ^ byte) * 16777619U; };
  const auto add_number = [&](uint64_t number) {
    for (int i = 0; i < 8; ++i) add_byte(static_cast<uint8_t>(number >> 8 * i));
  };
  for (const absl::string_view text : {kv.key, kv.value}) {
    add_number(text.size());
    for (const char c : text) add_byte(static_cast<uint8_t>(c));
  }
  add_number(kv.lineage.create_revision);
  add_number(kv.lineage.mod_revision);
  add_number(kv.lineage.version);
  add_number(static_cast<uint64_t>(kv.lineage.lease));
}

}  // namespace

void Scans::StartRange(StreamId stream, const etcd::Range& range) {
  Start(stream, Phase::kMeasuring, range);
}

void Scans::StartHash(StreamId stream, int64_t revision) {
  const std::string all(1, '\0');
  Start(stream, Phase::kHashing, {.keys = {all, all}, .revision = revision});
}

void Scans::Start(StreamId stream, Phase phase, etcd::Range range) {
  const KeyHistory& history = *host_.store().history();
  etcd::Range first_pass = range;
  first_pass.keys_only = phase == Phase::kMeasuring;
  std::optional<SortedKeys> sorted;
  if (!etcd::IsInKeyOrder(range)) {
    sorted.emplace(range);
    first_pass = etcd::BeforeSorting(std::move(first_pass));
  }
  const etcd::RangeCursor cursor(std::move(first_pass), host_.store());
  range.revision = static_cast<int64_t>(cursor.revision());
  scans_.emplace(stream, Scan{.phase = phase,
                              .range = std::move(range),
                              .cursor = cursor,
                              .pin = history.Pin(cursor.revision()),
                              .revision = history.now(),
                              .compacted = history.compacted(),
                              .sorted = std::move(sorted)});
  turns_.Add(stream);
}

void Scans::End(StreamId stream) {
  scans_.erase(stream);
  turns_.Remove(stream);
}

void Scans::Fail(StreamId stream) {
  host_.Fail(stream,
             absl::UnavailableError("the revision of this read was compacted "
                                    "before the read finished; retry"));
  End(stream);
}

Time Scans::NextDeadline() const {
  if (empty()) return kNever;
  return std::min(check_at_, AwaitsRoom() ? kNever : turns_.NextDeadline());
}

void Scans::Tick() {
  if (host_.Now() < NextDeadline()) return;
  if (host_.Now() >= check_at_) FailOvertaken();
  if (AwaitsRoom()) return;
  turns_.Serve(slice_bytes_, [this](StreamId stream, size_t& budget) {
    Scan& scan = scans_.at(stream);
    const KeyHistory* const history = host_.store().history();
    if (history == nullptr || scan.cursor.revision() < history->intact() ||
        scan.cursor.revision() > history->now())
      return Fail(stream);
    if (scan.phase == Phase::kMeasuring && !HasRoomToSort(scan)) {
      host_.Fail(stream,
                 absl::UnavailableError(
                     "too many large ranges are being sorted; try again"));
      return End(stream);
    }
    if (scan.phase == Phase::kMeasuring) return Measure(scan, budget);
    if (scan.phase == Phase::kHashing ? Hash(stream, scan, budget)
                                      : Send(stream, scan, budget))
      End(stream);
  });
}

bool Scans::HasRoomToSort(const Scan& scan) const {
  if (!scan.sorted.has_value() || scan.sorted->memory_bytes() <= slice_bytes_)
    return true;
  size_t others = 0;
  for (const auto& [stream, other] : scans_) {
    if (&other != &scan && other.sorted.has_value())
      others += other.sorted->memory_bytes();
  }
  return others <=
         Lowered(Knob::kSortedSlices, kSortedSlicesMax) * slice_bytes_;
}

void Scans::FailOvertaken() {
  const Time now = host_.Now();
  check_at_ = now + kSecond;
  const KeyHistory* const history = host_.store().history();
  for (auto at = scans_.begin(); at != scans_.end();) {
    auto& [stream, scan] = *at++;
    if (history != nullptr && scan.cursor.revision() >= history->compacted())
      continue;
    scan.fails_at = std::min(
        scan.fails_at, now + Lowered(Knob::kScanPinNanoseconds, kPinTime));
    if (now >= scan.fails_at) Fail(stream);
  }
}

size_t Scans::WireBytes(const Scan& scan, etcd::KeyValueView kv) const {
  if (scan.range.keys_only) kv.value = {};
  return host_.WireBytes(kv);
}

void Scans::Measure(Scan& scan, size_t& budget) {
  const Store& store = host_.store();
  RangePart& next = scan.next;
  for (const etcd::KeyValueView& kv : scan.cursor.Next(store, budget)) {
    if (scan.sorted.has_value()) {
      scan.sorted->Add(kv, WireBytes(scan, kv));
      next.bytes_after = scan.sorted->bytes();
    } else {
      next.bytes_after += WireBytes(scan, kv);
    }
  }
  if (!scan.cursor.is_done()) return;
  next.answer = {
      .more = scan.sorted.has_value() ? scan.sorted->has_dropped()
                                      : scan.cursor.has_more(),
      .count = etcd::Count(scan.range.keys, scan.cursor.revision(), store)};
  scan.cursor = etcd::RangeCursor(scan.range, store);
  scan.phase = Phase::kSending;
}

std::vector<etcd::KeyValueView> Scans::NextSorted(Scan& scan, size_t& budget) {
  std::vector<etcd::KeyValueView> kvs;
  while (budget > 0 && !scan.sorted->empty()) {
    etcd::RangeCursor one({.keys = {scan.sorted->TakeFirst(), ""},
                           .revision = scan.range.revision,
                           .keys_only = scan.range.keys_only},
                          host_.store());
    for (const etcd::KeyValueView& kv : one.Next(host_.store(), budget))
      kvs.push_back(kv);
  }
  return kvs;
}

bool Scans::Send(StreamId stream, Scan& scan, size_t& budget) {
  const bool is_sorted = scan.sorted.has_value();
  const etcd::Found found{.kvs = is_sorted
                                     ? NextSorted(scan, budget)
                                     : scan.cursor.Next(host_.store(), budget)};
  const bool is_done = is_sorted ? scan.sorted->empty() : scan.cursor.is_done();
  size_t bytes = 0;
  for (const etcd::KeyValueView& kv : found.kvs) bytes += WireBytes(scan, kv);
  RangePart& next = scan.next;
  // Only a state transfer that has replaced a corrupted store makes the passes differ.
  if (bytes > next.bytes_after || (is_done && bytes < next.bytes_after)) {
    Fail(stream);
    return true;
  }
  next.bytes_after -= bytes;
  if (found.kvs.empty() && !next.IsLast()) return false;
  RangePart part = next;
  part.answer.kvs = etcd::Copy(found, scan.range.keys_only).kvs;
  host_.Respond(stream, {scan.revision, std::move(part)});
  next.is_first = false;
  return next.IsLast();
}

bool Scans::Hash(StreamId stream, Scan& scan, size_t& budget) {
  for (const etcd::KeyValueView& kv : scan.cursor.Next(host_.store(), budget))
    AddToHash(kv, scan.hash);
  if (!scan.cursor.is_done()) return false;
  host_.Respond(stream, {scan.revision, KvHash{scan.hash, scan.compacted,
                                               scan.cursor.revision()}});
  return true;
}

}  // namespace distdb::service
