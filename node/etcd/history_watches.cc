#include "node/etcd/history_watches.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/store/entry.h"
#include "node/etcd/messages.h"
#include "node/etcd/rights.h"

namespace distdb {
namespace {

namespace pb = etcdserverpb;

// Looked at in one go for one watch that is behind.
constexpr uint64_t kChangesMax = 20'000;
// After which those whose clients are slow are looked at again.
constexpr Duration kSlowPause = 10 * kMillisecond;

bool HasFilter(const pb::WatchCreateRequest& request,
               pb::WatchCreateRequest::FilterType filter) {
  return std::find(request.filters().begin(), request.filters().end(),
                   filter) != request.filters().end();
}

}  // namespace

HistoryWatches::HistoryWatches(MakeHeader make_header, EventLoop* loop,
                               Listener* listener, Duration progress_interval)
    : make_header_(std::move(make_header)),
      loop_(*loop),
      listener_(*listener),
      progress_interval_(progress_interval) {}

HistoryWatches::~HistoryWatches() {
  loop_.Cancel(catch_up_);
  loop_.Cancel(quiet_);
}

pb::WatchResponse HistoryWatches::Answer(int64_t id) const {
  pb::WatchResponse answer;
  *answer.mutable_header() = make_header_();
  answer.set_watch_id(id);
  return answer;
}

void HistoryWatches::Refuse(StreamId stream, const std::string& why) {
  pb::WatchResponse refusal = Answer(-1);
  refusal.set_created(true);
  refusal.set_canceled(true);
  refusal.set_cancel_reason(why);
  listener_.Say(stream, refusal);
}

void HistoryWatches::Create(StreamId stream,
                            const pb::WatchCreateRequest& request,
                            const User* user, const Store& store) {
  if (store_ == nullptr) {
    store_ = &store;
    told_ = store.history()->now();
    TellQuietOnes();
  }
  OnNews();
  Watch watch{
      .stream = stream,
      .id = request.watch_id(),
      .keys = {request.key(), request.range_end()},
      .hears_puts = !HasFilter(request, pb::WatchCreateRequest::NOPUT),
      .hears_deletes = !HasFilter(request, pb::WatchCreateRequest::NODELETE),
      .wants_previous = request.prev_kv(),
      .wants_progress = request.progress_notify(),
      .takes_fragments = request.fragment(),
      .told_at = loop_.now()};
  if (watch.keys.key.empty()) watch.keys.key = std::string(1, '\0');
  if (watch.keys.IsEmpty()) {
    return Refuse(stream, "mvcc: watcher range is empty");
  }
  if (!MayTouch(user, kRightToRead, watch.keys).ok()) {
    return Refuse(stream,
                  "rpc error: code = PermissionDenied desc = etcdserver: "
                  "permission denied");
  }
  if (watches_.size() >= kWatchesMax) {
    return Refuse(stream, "etcdserver: too many watches at this node");
  }
  Stream& own = streams_[stream];
  if (watch.id == 0) {
    while (own.watches.contains(own.next_id)) ++own.next_id;
    watch.id = own.next_id++;
  } else if (own.watches.contains(watch.id)) {
    return Refuse(stream,
                  "mvcc: duplicate watch ID provided on the WatchStream");
  }
  const int64_t start = request.start_revision();
  watch.next = start == 0 ? told_ + 1
                          : static_cast<Revision>(std::max<int64_t>(start, 0));
  const Handle handle = ++last_handle_;
  own.watches[watch.id] = handle;
  Watch& added = watches_[handle] = std::move(watch);
  pb::WatchResponse answer = Answer(added.id);
  answer.set_created(true);
  listener_.Say(stream, answer);
  if (added.next <= told_) {
    behind_.insert(handle);
    CatchUpSoon(/*at_once=*/true);
  } else {
    Listen(handle, added);
  }
}

void HistoryWatches::Listen(Handle handle, const Watch& watch) {
  if (watch.keys.IsOne()) {
    of_one_[watch.keys.key].insert(handle);
  } else {
    of_ranges_[watch.keys.key].insert(handle);
  }
}

void HistoryWatches::Unlisten(Handle handle, const Watch& watch) {
  const auto remove = [&](auto& all) {
    const auto found = all.find(watch.keys.key);
    if (found == all.end()) return;
    found->second.erase(handle);
    if (found->second.empty()) all.erase(found);
  };
  if (watch.keys.IsOne()) {
    remove(of_one_);
  } else {
    remove(of_ranges_);
  }
}

void HistoryWatches::FallBehind(Handle handle, Watch& watch, Revision next) {
  Unlisten(handle, watch);
  watch.next = std::max(watch.next, next);
  behind_.insert(handle);
}

void HistoryWatches::Forget(Handle handle) {
  const auto found = watches_.find(handle);
  if (behind_.erase(handle) == 0) Unlisten(handle, found->second);
  const auto stream = streams_.find(found->second.stream);
  if (stream != streams_.end()) stream->second.watches.erase(found->second.id);
  watches_.erase(found);
}

void HistoryWatches::Cancel(StreamId stream, int64_t id) {
  const auto own = streams_.find(stream);
  if (own == streams_.end()) return;
  const auto watch = own->second.watches.find(id);
  if (watch == own->second.watches.end()) return;
  Forget(watch->second);
  pb::WatchResponse answer = Answer(id);
  answer.set_canceled(true);
  listener_.Say(stream, answer);
}

void HistoryWatches::CancelCompacted(Handle handle) {
  const Watch& watch = watches_[handle];
  pb::WatchResponse answer = Answer(watch.id);
  answer.set_canceled(true);
  answer.set_compact_revision(
      static_cast<int64_t>(store_->history()->compacted()));
  listener_.Say(watch.stream, answer);
  Forget(handle);
}

std::vector<HistoryWatches::StreamId> HistoryWatches::Streams() const {
  std::vector<StreamId> streams;
  for (const auto& [id, stream] : streams_) streams.push_back(id);
  return streams;
}

void HistoryWatches::End(StreamId stream) {
  const auto own = streams_.find(stream);
  if (own == streams_.end()) return;
  const std::map<int64_t, Handle> watches = own->second.watches;
  for (const auto& [id, handle] : watches) Forget(handle);
  streams_.erase(own);
}

template <typename Take>
void HistoryWatches::ForEachListener(absl::string_view key, Take take) {
  const auto one = of_one_.find(key);
  if (one != of_one_.end()) {
    for (const Handle handle : one->second) take(handle);
  }
  for (const auto& [first, handles] : of_ranges_) {
    if (first > key) break;
    for (const Handle handle : handles) {
      if (!watches_[handle].keys.IsBefore(key)) take(handle);
    }
  }
}

bool HistoryWatches::IsFor(const Watch& watch,
                           const KeyHistory::Change& change) const {
  return change.revision >= watch.next && !change.IsVoid() &&
         (change.deletes ? watch.hears_deletes : watch.hears_puts);
}

void HistoryWatches::OnNews() {
  if (store_ == nullptr || store_->history() == nullptr) return;
  const KeyHistory& history = *store_->history();
  const Revision first = told_ + 1;
  const size_t were_behind = behind_.size();
  // All keys went at once, or the state of another node has taken the place of this one's.
  if (history.now() < told_ || history.compacted() > first) {
    for (auto& [handle, watch] : watches_) {
      if (!behind_.contains(handle)) FallBehind(handle, watch, first);
    }
  }
  std::map<Handle, std::vector<uint64_t>> news;
  for (uint64_t number = history.FirstOf(first); number != history.end();
       ++number) {
    const KeyHistory::Change& change = history.At(number);
    ForEachListener(change.key, [&](Handle handle) {
      if (IsFor(watches_[handle], change)) news[handle].push_back(number);
    });
  }
  told_ = history.now();
  for (const auto& [handle, changes] : news) {
    Watch& watch = watches_[handle];
    if (listener_.IsSlow(watch.stream)) {
      FallBehind(handle, watch, first);
    } else {
      Tell(watch, changes);
    }
  }
  if (behind_.size() > were_behind) CatchUpSoon(/*at_once=*/true);
}

etcd::KeyValueView HistoryWatches::After(const KeyHistory::Change& put) const {
  if (put.next == 0) {
    const Entry entry = *store_->entries().Find(put.key);
    return {put.key, entry.value, LineageOf(entry)};
  }
  const KeyHistory::Change& next = store_->history()->At(put.next);
  next.CheckValue();
  return {put.key, next.before->value, next.before->lineage};
}

void HistoryWatches::WriteEvent(const Watch& watch,
                                const KeyHistory::Change& change,
                                pb::Event& event) const {
  const KeyHistory& history = *store_->history();
  pb::KeyValue& kv = *event.mutable_kv();
  if (change.deletes) {
    event.set_type(pb::Event::DELETE);
    kv.set_key(change.key);
    kv.set_mod_revision(static_cast<int64_t>(change.revision));
  } else {
    WriteTo(After(change), /*keys_only=*/false, kv);
  }
  if (watch.wants_previous && change.before.has_value() &&
      change.revision > history.compacted()) {
    change.CheckValue();
    WriteTo({change.key, change.before->value, change.before->lineage},
            /*keys_only=*/false, *event.mutable_prev_kv());
  }
}

void HistoryWatches::Tell(Watch& watch, const std::vector<uint64_t>& changes) {
  watch.told_at = loop_.now();
  pb::WatchResponse answer = Answer(watch.id);
  constexpr size_t kFramingBytes = 8;  // More than a field's tag and length.
  const size_t empty_bytes = answer.ByteSizeLong() + kFramingBytes;
  size_t bytes = empty_bytes;
  for (const uint64_t number : changes) {
    pb::Event event;
    WriteEvent(watch, store_->history()->At(number), event);
    const size_t event_bytes = event.ByteSizeLong() + kFramingBytes;
    if (watch.takes_fragments && !answer.events().empty() &&
        bytes + event_bytes > kFragmentBytes) {
      answer.set_fragment(true);
      listener_.Say(watch.stream, answer);
      answer.clear_fragment();
      answer.clear_events();
      bytes = empty_bytes;
    }
    *answer.add_events() = std::move(event);
    bytes += event_bytes;
  }
  listener_.Say(watch.stream, answer);
}

void HistoryWatches::CatchUpSoon(bool at_once) {
  if (catch_up_ != TimerId()) {
    if (!at_once) return;
    loop_.Cancel(catch_up_);
  }
  catch_up_ =
      loop_.AddTimer(at_once ? loop_.now() : loop_.now() + kSlowPause, [this] {
        catch_up_ = TimerId();
        CatchUp();
      });
}

void HistoryWatches::CatchUp() {
  OnNews();
  bool goes_on = false;
  const std::set<Handle> behind = behind_;
  for (const Handle handle : behind) {
    const auto found = watches_.find(handle);
    if (found != watches_.end()) goes_on |= CatchUp(handle, found->second);
  }
  TellProgress();
  if (!behind_.empty()) CatchUpSoon(goes_on);
}

bool HistoryWatches::CatchUp(Handle handle, Watch& watch) {
  const KeyHistory& history = *store_->history();
  if (watch.next < history.compacted()) {
    CancelCompacted(handle);
    return true;
  }
  if (listener_.IsSlow(watch.stream)) return false;
  std::vector<uint64_t> changes;
  size_t bytes = 0;
  const Revision begin = watch.next;
  uint64_t number = history.FirstOf(begin);
  const uint64_t first = number;
  for (; number != history.end(); ++number) {
    const KeyHistory::Change& change = history.At(number);
    const bool begins_one =
        number == first || change.revision != history.At(number - 1).revision;
    if (begins_one &&
        (bytes >= kBytesMax || change.revision >= begin + kRevisionsMax ||
         number - first >= kChangesMax)) {
      break;
    }
    if (!watch.keys.Contains(change.key) || !IsFor(watch, change)) continue;
    changes.push_back(number);
    bytes += KeyHistory::kChangeBytes + change.key.size();
    if (change.before.has_value()) bytes += change.before->value.size();
    if (!change.deletes) bytes += After(change).value.size();
  }
  if (!changes.empty()) Tell(watch, changes);
  if (number != history.end()) {
    watch.next = history.At(number).revision;
    return true;
  }
  watch.next = std::max(watch.next, told_ + 1);
  behind_.erase(handle);
  Listen(handle, watch);
  return true;
}

void HistoryWatches::TellProgress(StreamId stream) {
  OnNews();
  streams_[stream].wants_progress = true;
  TellProgress();
}

void HistoryWatches::TellProgress() {
  for (auto& [id, stream] : streams_) {
    if (!stream.wants_progress) continue;
    const bool is_behind = std::any_of(
        stream.watches.begin(), stream.watches.end(),
        [this](const auto& each) { return behind_.contains(each.second); });
    if (is_behind) continue;
    stream.wants_progress = false;
    const bool is_ahead = std::any_of(
        stream.watches.begin(), stream.watches.end(),
        [this](const auto& each) { return IsAhead(watches_.at(each.second)); });
    if (!is_ahead) listener_.Say(id, Answer(-1));
  }
}

void HistoryWatches::TellQuietOnes() {
  const Time since = loop_.now() - progress_interval_;
  for (auto& [handle, watch] : watches_) {
    if (!watch.wants_progress || watch.told_at > since ||
        behind_.contains(handle) || IsAhead(watch) ||
        listener_.IsSlow(watch.stream)) {
      continue;
    }
    watch.told_at = loop_.now();
    listener_.Say(watch.stream, Answer(watch.id));
  }
  quiet_ = loop_.AddTimer(loop_.now() + progress_interval_ / 10,
                          [this] { TellQuietOnes(); });
}

}  // namespace distdb
