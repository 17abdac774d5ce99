// InputDelay: for how long the requests of one HTTP/2 connection wait in socket buffers.
//
// A gRPC timeout is relative, and a cancellation queues behind its request. So a server that cannot
// keep up with its input would spend all its time on calls whose clients have left. While input is
// backlogged, the server sends PINGs, whose acknowledgements wait in the same buffers.

#ifndef DISTDB_NET_HTTP_INPUT_DELAY_H_
#define DISTDB_NET_HTTP_INPUT_DELAY_H_

#include <algorithm>

#include "core/base/types.h"

namespace distdb {

class InputDelay {
 public:
  // After each turn of reading. Returns whether to send a PING.
  bool NoteRead(bool has_more, Time now) {
    constexpr Duration kPingInterval = 100 * kMillisecond;
    backlogged_since_ = has_more ? std::min(backlogged_since_, now) : kNever;
    if (is_ping_out_ ||
        std::max(backlogged_since_, pinged_at_) > now - kPingInterval)
      return false;
    pinged_at_ = now;
    is_ping_out_ = true;
    return true;
  }
  void NotePong(Time now) {
    if (is_ping_out_) round_trip_ = now - pinged_at_;
    is_ping_out_ = false;
  }

  Duration At(Time now) const {
    if (backlogged_since_ > pinged_at_) return 0;
    const Duration delay =
        std::max(round_trip_, is_ping_out_ ? now - pinged_at_ : 0);
    return std::min(delay, now - backlogged_since_);
  }

  // Whether to refuse a call with this timeout, which waits for so long. After a refusal the limit
  // is lower for a while: a client that sends too much gains nothing from a long queue.
  bool Sheds(Duration delay, Duration timeout, Time now) {
    const Duration limit = now < sheds_until_ ? timeout / 8 : timeout / 4 * 3;
    if (timeout == 0 || delay <= limit) return false;
    sheds_until_ = now + timeout / 2;
    return true;
  }

 private:
  Time backlogged_since_ = kNever;
  Time pinged_at_;
  bool is_ping_out_ = false;
  Duration round_trip_ = 0;
  Time sheds_until_;
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_INPUT_DELAY_H_
