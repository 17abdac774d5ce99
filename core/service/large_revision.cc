#include "core/service/large_revision.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/service/events.h"

namespace distdb::service {
namespace {

// Clients resume the watches of a failed stream, and then learn of the compaction.
absl::Status EventsWereCompacted() {
  return absl::UnavailableError(
      "a revision was compacted before the client had read its events; watch "
      "again");
}

}  // namespace

LargeRevision::LargeRevision(const StoreView& view, Host* host, ReadGate* gate,
                             StreamId stream, CreateWatch watch, uint64_t first,
                             uint64_t end, KeyHistory::LastChance last_chance)
    : host_(*host),
      gate_(*gate),
      stream_(stream),
      watch_(std::move(watch)),
      revision_(view->history()->ChangeAt(first).revision),
      header_revision_(view->history()->now()),
      pin_(view->history()->Pin(revision_, SIZE_MAX, std::move(last_chance))),
      pinned_bytes_max_(PinnedBytesMax(*view->history(), revision_)),
      first_(first - view->history()->FirstOf(revision_)),
      end_(first_ + end - first),
      next_(first_),
      pace_(host, stream) {}

absl::Status LargeRevision::CheckPin(const StoreView& view) {
  return pace_.Check(view, revision_, pinned_bytes_max_, bytes_left_)
             ? absl::OkStatus()
             : EventsWereCompacted();
}

absl::Status LargeRevision::Advance(const StoreView& view, size_t slice_bytes) {
  DISTDB_CHECK(!is_done(), "a response ends once");
  const KeyHistory* const history = pace_.SourceIn(view).history();
  if (history == nullptr || revision_ < history->intact())
    return EventsWereCompacted();
  const uint64_t base = history->FirstOf(revision_);
  if (base + end_ > history->end()) return EventsWereCompacted();
  pace_.NoteServed();
  if (is_measured_) return Send(view, base, slice_bytes);
  Measure(view, base, slice_bytes);
  return absl::OkStatus();
}

void LargeRevision::Measure(const StoreView& view, uint64_t base,
                            size_t slice_bytes) {
  const Store& store = pace_.SourceIn(view);
  for (size_t work = 0; next_ < end_; ++next_, work += kChangeStepBytes) {
    if (work >= slice_bytes) return;
    const KeyChange& change = store.history()->ChangeAt(base + next_);
    if (!IsEventOf(watch_, change)) continue;
    bytes_left_ += host_.EventBytes(ViewEvent(change, watch_.prev_kv, store));
    work += change.key.size();
  }
  is_measured_ = true;
  next_ = first_;
}

absl::Status LargeRevision::Send(const StoreView& view, uint64_t base,
                                 size_t slice_bytes) {
  const Store& store = pace_.SourceIn(view);
  std::vector<KeyChange> changes;
  std::vector<Value> stored;
  size_t bytes = 0;
  uint64_t next = next_;
  for (size_t work = 0; next < end_ && work < slice_bytes;
       ++next, work += kChangeStepBytes) {
    const KeyChange& change = store.history()->ChangeAt(base + next);
    if (!IsEventOf(watch_, change)) continue;
    const EventView event = ViewEvent(change, watch_.prev_kv, store);
    const size_t event_bytes = host_.EventBytes(event);
    work += kFramingBytes + event_bytes;
    if (work > slice_bytes && !changes.empty()) break;
    bytes += event_bytes;
    changes.push_back(change);
    if (event.kv.value.is_stored()) stored.push_back(event.kv.value.stored());
    if (event.previous.has_value() && event.previous->value.is_stored())
      stored.push_back(event.previous->value.stored());
  }
  // Only a state transfer that has replaced a corrupted store makes the passes differ.
  if (bytes > bytes_left_ || (next == end_ && bytes < bytes_left_))
    return EventsWereCompacted();
  if (!pace_.is_last_chance() &&
      gate_.AwaitsValues(stream_, [&] { return std::move(stored); }))
    return absl::OkStatus();

  WatchUpdate update{.id = watch_.id};
  ValueReader reader;
  for (const KeyChange& change : changes)
    update.events.push_back(CopyEvent(change, watch_.prev_kv, store, reader));
  if (!reader.ok()) return reader.status();
  bytes_left_ -= bytes;
  if (watch_.fragment) {
    update.fragment = bytes_left_ > 0;
  } else {
    update.is_first = next_ == first_;
    update.bytes_after = bytes_left_;
  }
  next_ = next;
  if (!changes.empty())
    host_.Respond(stream_, {header_revision_, std::move(update)});
  return absl::OkStatus();
}

}  // namespace distdb::service
