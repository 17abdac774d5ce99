#include "core/service/watches.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/etcd/read.h"
#include "core/service/events.h"
#include "core/store/entry.h"
#include "core/store/keys_since.h"

namespace distdb::service {
namespace {

// How many keys and changes a lookup may visit.
constexpr size_t kLookupStepsMax = 4'096;
// One step publishes at most so many changes and events, beside two events for each watch, and
// so many bytes of values. The rest is sent in slices.
constexpr size_t kPublishStepsMax = 32'768;
constexpr size_t kPublishedBytesMax = 8 * 1024 * 1024;

// The numbers of the changes of these keys from `first` on, ascending, none of which is before
// `revision`. Not set: that takes more than `steps`, which it counts down.
std::optional<std::vector<uint64_t>> LookUpChanges(const etcd::KeyRange& keys,
                                                   Revision revision,
                                                   uint64_t first,
                                                   const Store& store,
                                                   size_t& steps) {
  std::vector<uint64_t> numbers;
  bool has_all = true;
  VisitLastChanges(store, keys.key, revision - 1,
                   [&](absl::string_view key, uint64_t last) {
                     if (keys.IsBefore(key)) return false;
                     for (uint64_t number = last; steps > 0;
                          number = store.history()->ChangeAt(number).previous) {
                       --steps;
                       if (number < first) return true;
                       numbers.push_back(number);
                     }
                     return has_all = false;
                   });
  if (!has_all) return std::nullopt;
  absl::c_sort(numbers);
  return numbers;
}

// The index has another copy of the keys.
size_t MemoryBytes(const CreateWatch& request) {
  constexpr size_t kWatchBytes = 400;
  return kWatchBytes + 2 * (request.keys.key.size() + request.keys.end.size());
}

size_t WireBytes(const WatchEvent& event) {
  const auto of = [](const etcd::KeyValue& kv) {
    return kv.key.size() + kv.value.size();
  };
  return kFramingBytes + of(event.kv) +
         (event.previous.has_value() ? of(*event.previous) : 0);
}

// Visits the previous values that the watch needs, and `with_new` also the written ones.
void VisitValues(const CreateWatch& request, absl::Span<const uint64_t> changes,
                 const Store& store, bool with_new, auto visit) {
  for (const uint64_t number : changes) {
    const KeyChange& change = store.history()->ChangeAt(number);
    if (request.prev_kv && change.before.has_value())
      visit(change.before->value);
    if (with_new && !change.deletes)
      visit(ViewEvent(change, /*prev_kv=*/false, store).kv.value);
  }
}

size_t ValueBytes(const CreateWatch& request,
                  absl::Span<const uint64_t> changes, const Store& store) {
  size_t bytes = 0;
  VisitValues(request, changes, store, /*with_new=*/true,
              [&](const ValueView& value) { bytes += value.size(); });
  return bytes;
}

// What a change has just written is cached, unless `is_old`.
std::vector<Value> ValuesToFetch(const CreateWatch& request,
                                 absl::Span<const uint64_t> changes,
                                 const Store& store, bool is_old) {
  std::vector<Value> values;
  if (!is_old && !request.prev_kv) return values;
  VisitValues(request, changes, store, /*with_new=*/is_old,
              [&](const ValueView& value) {
                if (value.is_stored()) values.push_back(value.stored());
              });
  return values;
}

}  // namespace

void Watches::Send(StreamId stream, WatchUpdate update) {
  const auto large = large_.find(stream);
  if (large == large_.end())
    return host_.Respond(stream, {published_, std::move(update)});
  DISTDB_CHECK(update.events.empty(), "events wait in the history");
  if (large->second.queued.size() >= 2 * kWatchesMax) {
    return host_.Fail(stream, absl::UnavailableError(
                                  "the client sends requests, but does not "
                                  "read their responses; watch again"));
  }
  large->second.queued.push_back({published_, std::move(update)});
}

void Watches::Fail(StreamId stream, absl::Status why) {
  host_.Fail(stream, std::move(why));
  End(stream);
}

void Watches::Refuse(StreamId stream, absl::Status reason) {
  gate_.TryRead(kOnceLoaded, [this](const StoreView& view) { Publish(view); });
  Send(stream,
       {.created = true, .canceled = true, .reason = std::move(reason)});
}

void Watches::Create(const StoreView& view, StreamId stream,
                     CreateWatch request) {
  Publish(view);
  const int64_t start = request.start_revision;
  const Revision next =
      start == 0 ? published_ + 1
                 : static_cast<Revision>(std::max<int64_t>(start, 0));
  if (watches_.size() >= kWatchesMax || !host_.HasRoomForWatches()) {
    return Refuse(stream, absl::InvalidArgumentError(
                              "etcdserver: too many watches at this node"));
  }
  Stream& own = streams_[stream];
  if (request.id == 0) {
    while (own.watches.contains(own.next_id)) ++own.next_id;
    request.id = own.next_id++;
  } else if (own.watches.contains(request.id)) {
    return Refuse(stream,
                  absl::InvalidArgumentError(
                      "mvcc: duplicate watch ID provided on the WatchStream"));
  }
  Send(stream, {.id = request.id, .created = true});
  if (request.progress_notify)
    notify_at_ = std::min(notify_at_, host_.Now() + progress_interval_);
  const Handle handle = ++last_handle_;
  own.watches[request.id] = handle;
  synced_.Add(handle, request.keys);
  bytes_ += MemoryBytes(request);
  watches_[handle] = {stream, std::move(request), next, host_.Now()};
  if (next <= published_) Unsync(handle, next);
  PinUnpublished(view);
}

void Watches::PinUnpublished(const StoreView& view) {
  const KeyHistory* const history = view->history();
  unpublished_pin_ =
      history == nullptr || empty() ? nullptr : history->Pin(published_ + 1);
}

void Watches::RenewGrace(Handle handle) {
  Grace& grace = graces_.at(handle);
  if (watches_.at(handle).next <= grace.last)
    grace.until = host_.Now() + kGracePeriod;
}

void Watches::EndGracePeriods(const StoreView& view) {
  const Time now = host_.Now();
  for (auto at = large_.begin(); at != large_.end();) {
    auto& [stream, large] = *at++;
    streams_.at(stream).excused_until = now + kGracePeriod;
    if (absl::Status status = large.events.CheckPin(view); !status.ok())
      Fail(stream, std::move(status));
  }
  for (auto& [handle, grace] : graces_) {
    const Watch& watch = watches_.at(handle);
    if (!IsSlow(watch)) RenewGrace(handle);
    grace.until =
        std::max(grace.until, streams_.at(watch.stream).excused_until);
  }
  std::erase_if(graces_,
                [now](const auto& each) { return each.second.until <= now; });
  grace_ends_at_ = large_.empty() ? kNever : now + kGracePeriod;
  for (const auto& [handle, grace] : graces_)
    grace_ends_at_ = std::min(grace_ends_at_, grace.until);
}

bool Watches::AllOf(
    StreamId stream,
    const std::function<bool(const CreateWatch&)>& holds) const {
  const auto large = large_.find(stream);
  if (large != large_.end() && !holds(large->second.events.watch()))
    return false;
  const auto own = streams_.find(stream);
  return own == streams_.end() ||
         std::all_of(own->second.watches.begin(), own->second.watches.end(),
                     [&](const auto& each) {
                       return holds(watches_.at(each.second).request);
                     });
}

void Watches::Unsync(Handle handle, Revision next) {
  DISTDB_CHECK(has_history_, "a watch catches up from the history");
  Watch& watch = watches_.at(handle);
  if (!streams_.at(watch.stream).unsynced.insert(handle).second) return;
  synced_.Remove(handle, watch.request.keys);
  watch.next = std::max(watch.next, next);
  watch.is_wide = watch.kept_up = false;
  lagging_.Add(watch.stream);
}

void Watches::UnsyncWithGrace(const StoreView& view, Handle handle,
                              Revision next) {
  Unsync(handle, next);
  watches_.at(handle).kept_up = true;
  const Time until = host_.Now() + kGracePeriod;
  const KeyHistory& history = *view->history();
  const size_t burst_bytes = history.ChangeAt(history.end() - 1).offset -
                             history.ChangeAt(history.FirstOf(next)).offset;
  graces_[handle] = {history.Pin(next, KeyHistory::kBytesWanted + burst_bytes),
                     until, published_};
  grace_ends_at_ = std::min(grace_ends_at_, until);
}

void Watches::Remove(Handle handle) {
  const Watch& watch = watches_.at(handle);
  Stream& own = streams_.at(watch.stream);
  if (own.unsynced.erase(handle) == 0)
    synced_.Remove(handle, watch.request.keys);
  // The next watch needs a prefetch of its own.
  if (handle == own.last_served || handle == own.last_served + 1)
    gate_.TakeAwaited(watch.stream);
  own.watches.erase(watch.request.id);
  bytes_ -= MemoryBytes(watch.request);
  graces_.erase(handle);
  watches_.erase(handle);
}

void Watches::CancelWith(Handle handle, WatchUpdate update) {
  const Watch& watch = watches_.at(handle);
  update.id = watch.request.id;
  update.canceled = true;
  Send(watch.stream, std::move(update));
  Remove(handle);
}

void Watches::Cancel(StreamId stream, int64_t id) {
  if (!streams_.contains(stream)) return;
  const Stream& own = streams_.at(stream);
  const auto watch = own.watches.find(id);
  if (watch != own.watches.end()) CancelWith(watch->second, {});
}

void Watches::CancelAll(absl::string_view reason) {
  while (!large_.empty())
    Fail(large_.begin()->first, absl::UnavailableError(reason));
  while (!empty())
    CancelWith(watches_.begin()->first, {.reason = absl::AbortedError(reason)});
}

std::vector<StreamId> Watches::Streams() const {
  std::vector<StreamId> all;
  for (const auto& [stream, state] : streams_) all.push_back(stream);
  return all;
}

void Watches::End(StreamId stream) {
  const auto own = streams_.find(stream);
  if (own == streams_.end()) return;
  while (!own->second.watches.empty())
    Remove(own->second.watches.begin()->second);
  lagging_.Remove(stream);
  large_.erase(stream);
  streams_.erase(own);
}

bool Watches::NoteLostHistory() {
  if (!has_history_ || host_.status().HasHistory()) return false;
  DISTDB_CHECK(empty(), "no watch outlives its history");
  has_history_ = false;
  published_ = 0;
  unpublished_pin_ = nullptr;
  return true;
}

void Watches::Publish(const StoreView& view) {
  const KeyHistory* const history = view->history();
  if (history == nullptr) return;
  has_history_ = true;
  const Revision first = std::exchange(published_, history->now()) + 1;
  PinUnpublished(view);
  if (empty() || first == published_ + 1) return;
  // FLUSHALL, a state transfer, or more writes in one step than a pin holds.
  if (first > published_ || history->intact() > first) {
    for (const auto& [handle, watch] : watches_) Unsync(handle, first);
  }
  const std::optional<News> news = FindNews(view, first);
  if (!news.has_value()) {
    for (const auto& [handle, watch] : watches_) {
      if (!streams_.at(watch.stream).unsynced.contains(handle))
        UnsyncWithGrace(view, handle, first);
    }
    return;
  }
  // A state transfer may bring any number of revisions at once.
  const bool is_backlog =
      published_ >= first + Lowered(Knob::kWatchRevisions, kRevisionsMax);
  size_t bytes = 0;
  for (const auto& [handle, changes] : *news) {
    Watch& watch = watches_.at(handle);
    const bool waits =
        is_backlog || bytes > kPublishedBytesMax || IsSlow(watch);
    if (!waits) bytes += ValueBytes(watch.request, changes, *view);
    if (waits || bytes > kPublishedBytesMax ||
        gate_.Prefetch(watch.stream, ValuesToFetch(watch.request, changes,
                                                   *view, /*is_old=*/false))) {
      UnsyncWithGrace(view, handle, first);
    } else {
      SendEvents(view, watch, changes, /*compacted=*/0);
    }
  }
}

std::optional<Watches::News> Watches::FindNews(const StoreView& view,
                                               Revision first) const {
  const KeyHistory& history = *view->history();
  const size_t steps_max =
      Lowered(Knob::kWatchLookupSteps, kPublishStepsMax) + 2 * watches_.size();
  News news;
  size_t steps = 0;
  for (uint64_t number = history.FirstOf(first); number != history.end();
       ++number) {
    if (++steps > steps_max) return std::nullopt;
    const KeyChange& change = history.ChangeAt(number);
    synced_.ForEach(change.key, [&](Handle handle) {
      ++steps;
      const Watch& watch = watches_.at(handle);
      if (change.revision >= watch.next && IsEventOf(watch.request, change))
        news[handle].push_back(number);
    });
  }
  return news;
}

void Watches::SendEvents(const StoreView& view, Watch& watch,
                         const std::vector<uint64_t>& changes,
                         Revision compacted) {
  const Store& store = *view;
  watch.sent_at = host_.Now();
  std::vector<WatchEvent> events;
  size_t bytes = kFramingBytes;
  ValueReader reader;
  for (const uint64_t number : changes) {
    const KeyChange& change = store.history()->ChangeAt(number);
    WatchEvent event =
        CopyEvent(change, watch.request.prev_kv && change.revision > compacted,
                  store, reader);
    // Clients resume a failed stream at another node.
    if (!reader.ok()) return host_.Fail(watch.stream, reader.status());
    if (watch.request.fragment && !events.empty() &&
        bytes + WireBytes(event) >
            Lowered(Knob::kWatchFragmentBytes, kFragmentBytes)) {
      Send(watch.stream, {.id = watch.request.id,
                          .fragment = true,
                          .events = std::exchange(events, {})});
      bytes = kFramingBytes;
    }
    bytes += WireBytes(event);
    events.push_back(std::move(event));
  }
  Send(watch.stream, {.id = watch.request.id, .events = std::move(events)});
}

Time Watches::NextDeadline() const {
  return std::min({lagging_.NextDeadline(), notify_at_, grace_ends_at_});
}

bool Watches::AwaitsRoom() const {
  return std::ranges::any_of(large_,
                             [this](const auto& each) {
                               return host_.Unread(each.first) == 0;
                             }) &&
         !host_.HasRoom();
}

void Watches::Tick(const StoreView& view) {
  const Time now = host_.Now();
  if (now < NextDeadline()) return;
  Publish(view);
  if (now >= grace_ends_at_) EndGracePeriods(view);
  has_room_ = large_.empty() || host_.HasRoom();
  lagging_.Serve(Lowered(Knob::kWatchSliceBytes, kSliceBytes),
                 [&](StreamId stream, size_t& budget) {
                   ServeBacklog(view, stream, budget);
                 });
  if (now >= notify_at_) NotifyIdle();
}

void Watches::ServeLarge(const StoreView& view, StreamId stream) {
  LargeRevision& events = large_.at(stream).events;
  if (absl::Status status =
          events.Advance(view, Lowered(Knob::kWatchSliceBytes, kSliceBytes));
      !status.ok())
    return Fail(stream, std::move(status));
  if (!events.is_done()) return;
  streams_.at(stream).excused_until = host_.Now() + kGracePeriod;
  const auto large = large_.extract(stream);
  for (Response& response : large.mapped().queued)
    host_.Respond(stream, std::move(response));
}

void Watches::RescueLarge(StreamId stream, const KeyHistory::Remnant& remnant) {
  if (!large_.contains(stream) || large_.at(stream).events.Keep(remnant))
    return;
  gate_.TryRead(kOnceLoaded, [&](const StoreView& view) {
    while (large_.contains(stream) && large_.at(stream).events.Hurries())
      ServeLarge(view, stream);
  });
}

bool Watches::Waits(StreamId stream) const {
  const auto large = large_.find(stream);
  const bool is_large = large != large_.end();
  if (is_large && large->second.events.Hurries()) return false;
  return host_.Unread(stream) > kBytesMax || (is_large && !has_room_);
}

void Watches::ServeBacklog(const StoreView& view, StreamId stream,
                           size_t& budget) {
  if (large_.contains(stream)) {
    budget = 0;
    return ServeLarge(view, stream);
  }
  Stream& own = streams_.at(stream);
  if (!own.unsynced.empty()) {
    const auto next = own.unsynced.upper_bound(own.last_served);
    own.last_served =
        *(next == own.unsynced.end() ? own.unsynced.begin() : next);
    budget -= std::min(budget, kFramingBytes + CatchUp(view, own.last_served));
    // A watch that waits for the disk keeps its turn.
    if (gate_.IsFetching(stream)) --own.last_served;
  }
  if (!own.unsynced.empty() || large_.contains(stream)) return;
  lagging_.Remove(stream);
  if (std::exchange(own.awaits_progress, false)) TryProgress(stream);
}

size_t Watches::CatchUp(const StoreView& view, Handle handle) {
  const KeyHistory& history = *view->history();
  Watch& watch = watches_.at(handle);
  const bool has_grace = graces_.contains(handle);
  if (watch.next < (has_grace ? history.intact() : history.compacted())) {
    CancelWith(handle, {.compact_revision = history.compacted()});
    return 0;
  }
  if (has_grace) RenewGrace(handle);
  const Slice slice = NextSlice(view, watch);
  const auto values = [&] {
    return ValuesToFetch(watch.request, slice.changes, *view, /*is_old=*/true);
  };
  if (!slice.is_large && gate_.AwaitsValues(watch.stream, values))
    return slice.work;
  const Revision compacted = watch.kept_up ? 0 : history.compacted();
  if (slice.is_large) {
    const uint64_t first = slice.changes.front();
    CreateWatch request = watch.request;
    request.prev_kv &= history.ChangeAt(first).revision > compacted;
    large_.emplace(
        watch.stream,
        Large{{view, &host_, &gate_, watch.stream, std::move(request), first,
               slice.changes.back() + 1,
               std::bind_front(&Watches::RescueLarge, this, watch.stream)}});
    watch.sent_at = host_.Now();
    grace_ends_at_ = std::min(grace_ends_at_, host_.Now() + kGracePeriod);
  } else if (!slice.changes.empty()) {
    SendEvents(view, watch, slice.changes, compacted);
  }
  if (slice.end != history.end()) {
    watch.next = history.ChangeAt(slice.end).revision;
    watch.passed = slice.end - history.FirstOf(watch.next);
    return slice.work;
  }
  watch.next = std::max(watch.next, published_ + 1);
  watch.passed = 0;
  streams_.at(watch.stream).unsynced.erase(handle);
  graces_.erase(handle);
  synced_.Add(handle, watch.request.keys);
  return slice.work;
}

// A slice never ends between two events of one revision.
Watches::Slice Watches::NextSlice(const StoreView& view, Watch& watch) const {
  const KeyHistory& history = *view->history();
  const uint64_t first = history.FirstOf(watch.next) + watch.passed;
  const size_t steps_max =
      watch.is_wide
          ? 0
          : std::min(history.end() - first,
                     Lowered(Knob::kWatchLookupSteps, kLookupStepsMax));
  size_t steps = steps_max;
  // Without these, it passes all changes of the store.
  const auto own =
      LookUpChanges(watch.request.keys, std::max<Revision>(watch.next, 1),
                    first, *view, steps);
  watch.is_wide = !own.has_value();
  const size_t count = own.has_value() ? own->size() : history.end() - first;

  Slice slice{.end = history.end()};
  Revision revisions = 0;
  Revision last = 0;  // Of an event.
  for (size_t i = 0; i < count; ++i, slice.work += kChangeStepBytes) {
    const uint64_t number = own.has_value() ? (*own)[i] : first + i;
    const KeyChange& change = history.ChangeAt(number);
    const bool is_event = IsEventOf(watch.request, change);
    const bool is_full =
        slice.work >= Lowered(Knob::kWatchSliceBytes, kSliceBytes);
    const bool continues = change.revision == last;
    if (continues ? is_full && is_event
                  : is_full || revisions == Lowered(Knob::kWatchRevisions,
                                                    kRevisionsMax)) {
      slice.end = number;
      slice.is_large = continues;
      break;
    }
    if (!is_event) continue;
    if (std::exchange(last, change.revision) != change.revision) ++revisions;
    slice.changes.push_back(number);
    slice.work += kFramingBytes + change.key.size() +
                  ValueBytes(watch.request, {number}, *view);
  }
  // That revision may fit into a slice of its own.
  if (slice.is_large && history.FirstOf(last) > first) {
    slice.end = history.FirstOf(last);
    slice.is_large = false;
    std::erase_if(slice.changes,
                  [&](uint64_t each) { return each >= slice.end; });
  } else if (slice.is_large) {
    slice.end = history.FirstOf(last + 1);
    slice.changes.push_back(
        own.has_value() ? *std::prev(std::ranges::lower_bound(*own, slice.end))
                        : slice.end - 1);
  }
  slice.work += (steps_max - steps) * kChangeStepBytes;
  return slice;
}

bool Watches::IsAhead(const Watch& watch) const {
  return watch.next > published_ + 1;
}

void Watches::ReportProgress(const StoreView& view, StreamId stream) {
  Publish(view);
  if (!TryProgress(stream)) streams_.at(stream).awaits_progress = true;
}

bool Watches::TryProgress(StreamId stream) {
  if (!streams_[stream].unsynced.empty()) return false;
  if (large_.contains(stream)) return false;
  bool is_ahead = false;
  for (const auto& [id, handle] : streams_[stream].watches) {
    is_ahead |= IsAhead(watches_.at(handle));
  }
  if (!is_ahead) Send(stream, {});
  return true;
}

void Watches::NotifyIdle() {
  const Time now = host_.Now();
  notify_at_ = kNever;
  for (auto& [handle, watch] : watches_) {
    if (!watch.request.progress_notify) continue;
    notify_at_ = now + progress_interval_ / 10;
    if (now < watch.sent_at + progress_interval_ ||
        streams_.at(watch.stream).unsynced.contains(handle) || IsAhead(watch) ||
        IsSlow(watch))
      continue;
    watch.sent_at = now;
    Send(watch.stream, {.id = watch.request.id});
  }
}

}  // namespace distdb::service
