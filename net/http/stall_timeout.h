// StallTimeout: how long a client that has stopped reading keeps its descriptor while connections
// wait in the accept queue.
//
// That queue is in order of arrival, so no health check can overtake. With a fixed timeout it would
// grow for as long as stalled clients arrive faster than they are closed. So the timeout is halved
// whenever the queue has grown although clients were closed, and doubled when the queue is empty.
// Clients that all keep reading never shorten it, and nor does a queue that shrinks.

#ifndef DISTDB_NET_HTTP_STALL_TIMEOUT_H_
#define DISTDB_NET_HTTP_STALL_TIMEOUT_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/types.h"

namespace distdb {

class StallTimeout {
 public:
  static constexpr Duration kLongest = 2 * kSecond;
  static constexpr Duration kShortest = kLongest / 16;

  Duration timeout() const { return timeout_; }
  // How often to look for stalled clients.
  Duration interval() const { return timeout_ / 2; }

  // After each such sweep. `queued` is the length of the queue before it.
  void NoteSweep(size_t queued, bool has_closed) {
    if (queued == 0) {
      timeout_ = std::min(2 * timeout_, kLongest);
      last_queued_ = SIZE_MAX;
    } else if (has_closed && queued > std::exchange(last_queued_, queued)) {
      timeout_ = std::max(timeout_ / 2, kShortest);
    }
  }

 private:
  Duration timeout_ = kLongest;
  size_t last_queued_ = SIZE_MAX;  // At the last sweep that closed a client.
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_STALL_TIMEOUT_H_
