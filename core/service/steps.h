// Steps: the requests in progress, each as a continuation that waits for a reply
// of the replica, for the next tick, or for memory.
//
// A continuation runs at most once, and never after its stream was cancelled.
// Admission control bounds the commands that wait, and the transports the streams.

#ifndef DISTDB_CORE_SERVICE_STEPS_H_
#define DISTDB_CORE_SERVICE_STEPS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/etcd/apply.h"
#include "core/event.h"
#include "core/read/read_gate.h"
#include "core/service/host.h"
#include "core/store/user.h"

namespace distdb::service {

// On whose behalf a step is taken.
struct Context {
  // For a request without a deadline, as in etcd.
  static constexpr Duration kDefaultTimeout = 7 * kSecond;

  StreamId stream = 0;  // 0: the service itself.
  std::shared_ptr<const User> user;
  // For each command. 0: Config::request_timeout.
  Duration timeout = 0;
  // Set unless the user is of a configuration file, or the cluster has no replicated users.
  std::optional<etcd::Account> account;
  // If set, says whether a read is still permitted after its barrier.
  std::shared_ptr<const ReadNeeds::Permission> authorize;

  // For a read that has passed its barrier, or has none.
  ReadNeeds LocalNeeds() const {
    return {.freshness = ReadNeeds::Freshness::kLocal,
            .timeout = timeout,
            .permission = authorize};
  }
};

class Steps {
 public:
  // Commands carry client ids from this one on.
  static constexpr uint64_t kFirstClient = uint64_t{1} << 63;

  using OnReply = std::function<void(Reply& reply)>;

  explicit Steps(Host* host) : host_(*host) {}

  // Sends a command to the replica. `then` also gets errors.
  RequestId Execute(const Context& context, Command command, OnReply then);
  // Continues in the next Tick after `pause`, so that other clients are served in between.
  void Yield(StreamId stream, std::function<void()> then, Duration pause = 0);
  // Whether a response of this size may be built now. If not, call AwaitRoom.
  bool HasRoomFor(size_t bytes) const;
  // Continues once HasRoomFor is true for any size, in the order of arrival.
  void AwaitRoom(StreamId stream, std::function<void()> then);

  void HandleReply(Reply& reply);
  void Tick();
  bool HasCommands() const { return !commands_.empty(); }
  std::vector<distdb::Request> TakeCommands() {
    return std::exchange(commands_, {});
  }
  // The stream that waits for this command, or 0.
  StreamId StreamOf(RequestId command) const;
  // Drops the stream's continuations, and returns its unanswered commands, which may still take
  // effect.
  using CommandIds = std::vector<std::pair<ClientId, RequestId>>;
  CommandIds Cancel(StreamId stream);

  // When Tick or TakeCommands has work.
  Time NextDeadline() const;
  bool AwaitsRoom() const { return !awaiting_room_.empty(); }
  // Whether no client waits.
  bool IsIdle() const {
    return of_stream_.lower_bound({1, 0}) == of_stream_.end();
  }
  // The streams that have waited for the replica since `time` or longer.
  std::set<StreamId> WaitingSince(Time time) const;

 private:
  struct Step {
    StreamId stream = 0;
    Time sent_at = kNever;  // Of a command.
    OnReply then;
  };

  uint64_t Add(Step step);
  void Run(uint64_t id, Reply& reply);

  Host& host_;
  uint64_t last_id_ = 0;
  std::map<uint64_t, Step> steps_;
  std::set<std::pair<StreamId, uint64_t>> of_stream_;
  std::vector<distdb::Request> commands_;
  std::multimap<Time, uint64_t> yielded_;
  std::set<uint64_t> awaiting_room_;
  bool serves_waiter_ = false;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_STEPS_H_
