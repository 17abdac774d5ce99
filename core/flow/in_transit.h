// What a link between two nodes must know of the messages that it queues. The node's links and the
// simulator's follow the same two rules:
//
//   1. Control messages overtake bulk messages. Bulk messages keep their order.
//   2. A bulk message is not queued while an identical one is in transit on that connection.

#ifndef DISTDB_CORE_FLOW_IN_TRANSIT_H_
#define DISTDB_CORE_FLOW_IN_TRANSIT_H_

#include <cstddef>
#include <cstdint>
#include <deque>

#include "absl/container/flat_hash_set.h"
#include "core/protocol/message.h"

namespace distdb::flow {

// Whether the message carries data, or must stay behind data, as a signed log head must.
bool IsBulk(const Message& message);

// The bulk messages that one connection has queued, and that may not have arrived yet.
class InTransit {
 public:
  bool Contains(const Message& message) const {
    return index_.contains(&message);
  }
  // Requires !Contains(message). `bytes` is its size on the connection.
  void Add(const Message& message, size_t bytes);
  // At most the last `bytes` of what was added are still in transit.
  void KeepLast(size_t bytes);

 private:
  struct Queued {
    Message message;
    size_t bytes = 0;
  };
  struct Hash {
    size_t operator()(const Message* message) const;
  };
  struct Equal {
    bool operator()(const Message* a, const Message* b) const {
      return *a == *b;
    }
  };

  std::deque<Queued> queued_;
  absl::flat_hash_set<const Message*, Hash, Equal> index_;  // not iterated
  size_t bytes_ = 0;
};

}  // namespace distdb::flow

#endif  // DISTDB_CORE_FLOW_IN_TRANSIT_H_
