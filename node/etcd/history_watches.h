// HistoryWatches: tells clients of each change of the keys that they watch, in order and
// once, from any revision on that the store still has.
//
//   stream ── create, cancel, progress ──► HistoryWatches ◄── OnNews: the store has more
//          ◄── answers, through Listener ──
//
// A watch that has heard of all so far is *live*: it hears of each write as that comes. One
// that begins in the past, or whose client reads too slowly, is *behind*: it hears of the
// history a piece at a time, and becomes live where it ends. Both read the same changes
// (core/store/history.h), so none is missed or told twice between the two. One that is
// behind what was compacted is cancelled, and hears which revision is the first to be had.
//
// What one revision has changed comes in one answer, but for fragments, for which a client
// has to ask.

#ifndef DISTDB_NODE_ETCD_HISTORY_WATCHES_H_
#define DISTDB_NODE_ETCD_HISTORY_WATCHES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/etcd/read.h"
#include "core/etcd/request.h"
#include "core/store/history.h"
#include "core/store/store.h"
#include "net/event_loop.h"
#include "net/resp/users.h"
#include "node/etcd/rpc.pb.h"

namespace distdb {

class HistoryWatches {
 public:
  // Names a client's stream of watches.
  using StreamId = uint64_t;

  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void Say(StreamId stream,
                     const etcdserverpb::WatchResponse& response) = 0;
    // Whether it has left so much unread that more has to wait.
    virtual bool IsSlow(StreamId stream) const = 0;
  };

  // One answer tells a watch that is behind of so many revisions, or bytes, and the last one
  // whole.
  static constexpr Revision kRevisionsMax = 1'000;
  static constexpr size_t kBytesMax = 1024 * 1024;
  // Beyond, an answer is sent in fragments, if the client takes them.
  static constexpr size_t kFragmentBytes = 1536 * 1024;
  // A watch that asks for it hears so often how far it is, if nothing changes; by default.
  static constexpr Duration kProgressEvery = 600 * kSecond;
  static constexpr size_t kWatchesMax = 100'000;

  using MakeHeader = std::function<etcdserverpb::ResponseHeader()>;

  // `loop` and `listener` outlive it.
  HistoryWatches(MakeHeader make_header, EventLoop* loop, Listener* listener,
                 Duration progress_interval = kProgressEvery);
  ~HistoryWatches();

  // Requires a store with a history from now on, which outlives it.
  void Create(StreamId stream, const etcdserverpb::WatchCreateRequest& request,
              const User* user, const Store& store);
  // Another one that may not begin.
  void Refuse(StreamId stream, const std::string& why);
  void Cancel(StreamId stream, int64_t id);
  // The next answer says up to where all watches of the stream have heard of everything. There
  // is none if a watch starts beyond this node's revision: its client would resume too early.
  void TellProgress(StreamId stream);
  void End(StreamId stream);
  // Those that have a watch, or have had one.
  std::vector<StreamId> Streams() const;

  // The store has other changes, or more.
  void OnNews();

  size_t size() const { return watches_.size(); }

 private:
  using Handle = uint64_t;

  struct Watch {
    StreamId stream = 0;
    int64_t id = 0;
    etcd::KeyRange keys;
    Revision next = 0;  // The first to hear of.
    bool hears_puts = true;
    bool hears_deletes = true;
    bool wants_previous = false;
    bool wants_progress = false;
    bool takes_fragments = false;
    Time told_at;
  };
  struct Stream {
    std::map<int64_t, Handle> watches;
    int64_t next_id = 0;
    bool wants_progress = false;
  };

  etcdserverpb::WatchResponse Answer(int64_t id) const;
  // Adds the watch to, or takes it from, those that hear of each write.
  void Listen(Handle handle, const Watch& watch);
  void Unlisten(Handle handle, const Watch& watch);
  void FallBehind(Handle handle, Watch& watch, Revision next);
  void Forget(Handle handle);
  void CancelCompacted(Handle handle);

  template <typename Take>
  void ForEachListener(absl::string_view key, Take take);
  bool IsFor(const Watch& watch, const KeyHistory::Change& change) const;
  // Whether the client has already seen revisions that this node lacks.
  bool IsAhead(const Watch& watch) const { return watch.next > told_ + 1; }
  // The key as a put has left it.
  etcd::KeyValueView After(const KeyHistory::Change& put) const;
  // Of these changes, by their numbers.
  void Tell(Watch& watch, const std::vector<uint64_t>& changes);
  void WriteEvent(const Watch& watch, const KeyHistory::Change& change,
                  etcdserverpb::Event& event) const;

  // Tells those that are behind a piece more.
  void CatchUp();
  // Whether it has gone on.
  bool CatchUp(Handle handle, Watch& watch);
  void CatchUpSoon(bool at_once);
  void TellProgress();
  void TellQuietOnes();

  const MakeHeader make_header_;
  EventLoop& loop_;
  Listener& listener_;
  const Duration progress_interval_;
  const Store* store_ = nullptr;
  Revision told_ = 0;  // Those that are live have heard of all up to there.
  Handle last_handle_ = 0;
  std::map<Handle, Watch> watches_;
  std::map<StreamId, Stream> streams_;
  std::set<Handle> behind_;
  // The live ones: of one key, and of a range by its first key.
  absl::flat_hash_map<std::string, std::set<Handle>> of_one_;
  std::map<std::string, std::set<Handle>, std::less<>> of_ranges_;
  TimerId catch_up_;
  TimerId quiet_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_HISTORY_WATCHES_H_
