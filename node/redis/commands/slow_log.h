// SlowLog: the last commands of a node's clients that took long; SLOWLOG shows them.
//
// A command takes from its start until its answer is there. So the wait for other nodes
// and for the disk belongs to it, and that for earlier requests of its connection does
// not. (In Redis, which has no such waits, it is the time of the processor.)
//
// Bound: kEntriesMax commands; the oldest makes room. Not thread-safe.

#ifndef DISTDB_NODE_REDIS_COMMANDS_SLOW_LOG_H_
#define DISTDB_NODE_REDIS_COMMANDS_SLOW_LOG_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "node/redis/commands/request_note.h"

namespace distdb {

class SlowLog {
 public:
  // As Redis has them unless told otherwise; CONFIG GET tells them.
  static constexpr Duration kSlow = 10 * kMillisecond;
  static constexpr size_t kEntriesMax = 128;

  struct Client {
    std::string address;
    std::string name;
  };
  struct Entry {
    uint64_t id = 0;
    int64_t unix_seconds = 0;  // When it was answered.
    Duration took = 0;
    std::vector<std::string> words;
    Client client;
  };

  // `turn` tells when this turn of the loop began, which costs nothing to ask, `now` the
  // time, and `find` the client of an id.
  SlowLog(std::function<Time()> turn, std::function<Time()> now,
          std::function<Client(ClientId)> find)
      : turn_(std::move(turn)), now_(std::move(now)), find_(std::move(find)) {}

  // For RequestNote::set_started. Behind a slow command of the same turn it is the end
  // of that one.
  Time turn() const { return std::max(turn_(), last_answer_); }

  // Its answer is there. Returns how long that took.
  Duration Answered(ClientId client, const RequestNote& request);

  // The latest first.
  const std::deque<Entry>& entries() const { return entries_; }
  void Clear() { entries_.clear(); }

 private:
  std::function<Time()> turn_;
  std::function<Time()> now_;
  std::function<Client(ClientId)> find_;
  std::deque<Entry> entries_;
  uint64_t next_id_ = 0;
  Time last_answer_{0};
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_SLOW_LOG_H_
