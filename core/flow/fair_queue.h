// FairQueue: writes that wait for admission. Each connection's writes keep their order, and the
// connections share the bytes equally (self-clocked fair queueing).
//
// By that rule alone, a large write would wait until each other connection has sent as much. So the
// connection that has waited longest is overtaken by at most twice the size of its write.
//
// Invariant: each connection here has a write, and exactly one place in `turns_` and `by_age_`.

#ifndef DISTDB_CORE_FLOW_FAIR_QUEUE_H_
#define DISTDB_CORE_FLOW_FAIR_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "core/base/types.h"
#include "core/event.h"

namespace distdb::flow {

using WriteId = std::pair<ClientId, RequestId>;

struct WaitingWrite {
  WriteId id() const { return {request.client, request.request}; }

  Request request;
  uint64_t connection = 0;
  size_t bytes = 0;
  bool has_deadline = false;
  std::optional<std::string> user;
  uint64_t space_cost = 0;
  bool is_urgent = false;
  bool is_deferred = false;
};

class FairQueue {
 public:
  bool empty() const { return writes_.empty(); }
  size_t size() const { return writes_.size(); }
  size_t bytes() const { return bytes_; }
  size_t BytesOf(uint64_t connection) const;
  bool Contains(const WriteId& id) const { return writes_.contains(id); }

  // The write whose turn it is. Requires !empty().
  const WaitingWrite& Next() const;
  // Null if the connection has none.
  const WaitingWrite* FirstOf(uint64_t connection) const;
  std::vector<WriteId> Select(
      absl::FunctionRef<bool(const WaitingWrite&)> matches) const;

  // Each write has a timer. FirstToExpire requires !empty().
  Time NextExpiry() const { return empty() ? kNever : timers_.begin()->first; }
  const WaitingWrite& FirstToExpire() const {
    return writes_.at(timers_.begin()->second)->write;
  }
  void SetExpiry(const WriteId& id, Time at);

  void Add(WaitingWrite write, Time expires_at);
  // Removes Next(), and ends its connection's turn.
  WaitingWrite Pop();
  // Sends the connection of Next() to the back, as if it had just joined.
  void Defer();
  // Removes a write at no cost to its connection.
  WaitingWrite Remove(const WriteId& id);

  // Says that writes with up to that timeout have missed it. The mark ends at `until`, or when the
  // connection has no write here.
  struct Mark {
    Duration timeout = 0;
    Time until;
  };
  Mark MarkOf(uint64_t connection) const;
  void SetMark(uint64_t connection, const Mark& mark);

 private:
  using Timers = std::multimap<Time, WriteId>;
  // Connections, by the virtual time at which their first write is served.
  using Turns = std::multimap<uint64_t, uint64_t>;
  struct Entry {
    WaitingWrite write;
    Timers::iterator timer;
  };
  using Position = std::list<Entry>::iterator;
  struct Connection {
    std::list<Entry> entries;
    size_t bytes = 0;
    uint64_t served_at = 0;  // In virtual time.
    Turns::iterator turn;
    std::list<uint64_t>::iterator age;
    Mark mark;
  };

  void Schedule(uint64_t number, Connection& connection);

  std::map<uint64_t, Connection> connections_;
  absl::flat_hash_map<WriteId, Position> writes_;  // not iterated
  Turns turns_;
  std::list<uint64_t>
      by_age_;  // Connections, by when they joined or were last served.
  size_t overtaking_bytes_ =
      0;  // Served since the first of these became the first.
  Timers timers_;
  uint64_t virtual_time_ =
      0;  // The bytes that a busy connection has been served.
  size_t bytes_ = 0;
};

}  // namespace distdb::flow

#endif  // DISTDB_CORE_FLOW_FAIR_QUEUE_H_
