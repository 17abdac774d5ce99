// Watches: sends clients each change of the keys that they watch, in order and
// once, from any revision that is not compacted.
//
// A *synced* watch gets each write as it is applied. One that starts in the past, or
// whose client is slow, is *unsynced*: it reads the history in slices, and becomes
// synced at its end. Both read the same changes, so none is lost or repeated in
// between.
//
// Compaction cancels only an unsynced watch. The history stays pinned for the synced ones, and for
// kGracePeriod after a burst of writes has made one unsynced. That period is renewed while the
// burst is being sent, unless the client stops reading.
//
// The events of one revision come in one response, unless the client asks for
// fragments. A large one is streamed (large_revision.h), and all else on its stream waits for its
// end.

#ifndef DISTDB_CORE_SERVICE_WATCHES_H_
#define DISTDB_CORE_SERVICE_WATCHES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/service/host.h"
#include "core/service/large_revision.h"
#include "core/service/messages.h"
#include "core/service/round_robin.h"
#include "core/service/watch_index.h"
#include "core/store/history.h"

namespace distdb::service {

class Watches {
 public:
  // A response to an unsynced watch has at most so many revisions.
  static constexpr Revision kRevisionsMax = 1'000;
  // A client with more unread bytes counts as slow.
  static constexpr size_t kBytesMax = 1024 * 1024;
  // The work of catching up in one Tick.
  static constexpr size_t kSliceBytes = 256 * 1024;
  static constexpr size_t kFragmentBytes = 1536 * 1024;
  // Further watches are refused.
  static constexpr size_t kWatchesMax = 100'000;
  // An Observe call with so many unread bytes fails (locks.h).
  static constexpr size_t kUnreadBytesMax = 32 * kBytesMax;

  static constexpr Duration kGracePeriod = 5 * kSecond;

  // The pointers outlive it.
  Watches(Host* host, ReadGate* gate, Duration progress_interval)
      : host_(*host),
        gate_(*gate),
        progress_interval_(progress_interval),
        lagging_(host, gate,
                 [this](StreamId stream) { return Waits(stream); }) {}
  Watches(const Watches&) = delete;
  Watches& operator=(const Watches&) = delete;

  // Requires an MVCC history.
  void Create(const StoreView& view, StreamId stream, CreateWatch request);
  void Refuse(StreamId stream, absl::Status reason);
  void Cancel(StreamId stream, int64_t id);
  void CancelAll(absl::string_view reason);
  // Reports up to which revision the stream has all its events, once its watches
  // are synced. Nothing is reported if a watch starts beyond this node's
  // revision: its client would resume too early.
  void ReportProgress(const StoreView& view, StreamId stream);
  void End(StreamId stream);

  // Sends synced watches what the history has gained.
  void Publish(const StoreView& view);
  // Starts over if the store has lost its history, and returns whether it has. Requires that no
  // watch is left then.
  bool NoteLostHistory();

  void Tick(const StoreView& view);
  Time NextDeadline() const;
  // Whether a client that has read all it was sent waits for memory.
  bool AwaitsRoom() const;

  bool empty() const { return watches_.empty(); }
  // About the memory that they take while they are synced.
  size_t bytes() const { return bytes_; }
  std::vector<StreamId> Streams() const;
  // Whether `holds` is true for the request of each watch of the stream.
  bool AllOf(StreamId stream,
             const std::function<bool(const CreateWatch&)>& holds) const;

 private:
  using Handle = uint64_t;

  struct Watch {
    StreamId stream = 0;
    CreateWatch request;
    Revision next = 0;  // It needs no event of an earlier revision.
    Time sent_at;
    // How many changes of the revision `next` it has passed. None of them is an event for it.
    uint64_t passed = 0;
    bool is_wide =
        false;  // Its range has too many changes to look them up by key.
    bool kept_up =
        false;  // It is unsynced only for a burst, so it gets each prev_kv.
  };
  struct Stream {
    std::map<int64_t, Handle> watches;
    int64_t next_id = 0;
    std::set<Handle> unsynced;
    Handle last_served = 0;
    // A large revision holds up all watches of the stream, so no grace period ends before this.
    Time excused_until;
    bool awaits_progress = false;
  };
  struct Large {
    LargeRevision events;
    // Confirmations of new and cancelled watches. Beyond 2 * kWatchesMax, the stream fails.
    std::vector<Response> queued;
  };
  // What an unsynced watch gets next. Changes are named by their numbers in the history.
  struct Slice {
    std::vector<uint64_t> changes;
    uint64_t end = 0;  // The first change that it has not passed.
    // It is one large revision. Then the first and the last of `changes` only enclose its events.
    bool is_large = false;
    size_t work = 0;  // In bytes.
  };
  struct Grace {
    std::shared_ptr<const void> pin;
    Time until;
    Revision last = 0;  // Of the burst.
  };

  // By synced watch: the numbers of its changes.
  using News = std::map<Handle, std::vector<uint64_t>>;

  // From the revision `first` on. Not set: they are too many for one step.
  std::optional<News> FindNews(const StoreView& view, Revision first) const;
  void Send(StreamId stream, WatchUpdate update);
  // `changes`: their numbers in the history. Up to `compacted` they get no prev_kv.
  void SendEvents(const StoreView& view, Watch& watch,
                  const std::vector<uint64_t>& changes, Revision compacted);
  void Unsync(Handle handle, Revision next);
  // Requires a change from `next` on.
  void UnsyncWithGrace(const StoreView& view, Handle handle, Revision next);
  // Keeps what the next step writes, even if that step also compacts it.
  void PinUnpublished(const StoreView& view);
  void RenewGrace(Handle handle);
  void EndGracePeriods(const StoreView& view);
  void Remove(Handle handle);
  void CancelWith(Handle handle, WatchUpdate update);
  // Sends an unsynced watch its next slice, and returns the work in bytes.
  size_t CatchUp(const StoreView& view, Handle handle);
  Slice NextSlice(const StoreView& view, Watch& watch) const;
  void ServeBacklog(const StoreView& view, StreamId stream, size_t& budget);
  void ServeLarge(const StoreView& view, StreamId stream);
  // The stream's large revision is about to be discarded.
  void RescueLarge(StreamId stream, const KeyHistory::Remnant& remnant);
  // For its client, or for memory.
  bool Waits(StreamId stream) const;
  void Fail(StreamId stream, absl::Status why);
  // False: a watch of the stream is still unsynced.
  bool TryProgress(StreamId stream);
  void NotifyIdle();

  bool IsSlow(const Watch& watch) const {
    return lagging_.IsSlow(watch.stream) || large_.contains(watch.stream);
  }
  // Whether the client has already seen revisions that this node lacks.
  bool IsAhead(const Watch& watch) const;

  Host& host_;
  ReadGate& gate_;
  const Duration progress_interval_;
  bool has_history_ = false;
  Revision published_ = 0;  // Synced watches have all events up to here.
  Handle last_handle_ = 0;
  std::map<Handle, Watch> watches_;
  size_t bytes_ = 0;
  std::map<StreamId, Stream> streams_;
  // Each watch is either here or among the unsynced ones of its stream.
  WatchIndex synced_;
  // The streams that have an unsynced watch or a large revision.
  RoundRobin lagging_;
  std::map<StreamId, Large> large_;
  bool has_room_ = true;  // As of the last Tick.
  Time notify_at_ = kNever;
  std::shared_ptr<const void> unpublished_pin_;
  std::map<Handle, Grace> graces_;  // Only of unsynced watches.
  Time grace_ends_at_ = kNever;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_WATCHES_H_
