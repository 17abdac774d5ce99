// Host: all that the etcd service knows of its node, and where its responses go.
//
// The real node and the simulator each implement it. None of these functions may
// call the service.

#ifndef DISTDB_CORE_SERVICE_HOST_H_
#define DISTDB_CORE_SERVICE_HOST_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "core/base/types.h"
#include "core/etcd/read.h"
#include "core/read/replica_status.h"
#include "core/service/messages.h"

namespace distdb::service {

// One gRPC call or HTTP request. It is never 0, and never used again.
using StreamId = uint64_t;

class Host {
 public:
  virtual ~Host() = default;

  // Monotonic.
  virtual Time Now() const = 0;
  virtual uint64_t Random() = 0;

  virtual const ReplicaStatus& status() const = 0;
  // False if the mode has a leader and the node knows none, or if it knows that it cannot commit.
  virtual bool HasLeader() const = 0;

  virtual void Respond(StreamId stream, Response response) = 0;
  // The stream ends with this error. After DeadlineExceeded a write to keys
  // may still take effect. After any other error it has none. The host ignores
  // what follows for the stream.
  virtual void Fail(StreamId stream, absl::Status status) = 0;
  // The bytes of responses that the stream's client has not taken yet.
  virtual size_t Unread(StreamId stream) const = 0;
  // What a key takes in the response to a range, which is never 0. It must not read the value.
  virtual size_t WireBytes(const etcd::KeyValueView& kv) const {
    return 1 + kv.key.size() + kv.value.size();
  }
  // The same for an event in a watch response.
  virtual size_t EventBytes(const EventView& event) const {
    return WireBytes(event.kv) +
           (event.previous.has_value() ? WireBytes(*event.previous) : 0);
  }
  // Whether reading these would wait for the disk. If so, the host fetches them, and then calls
  // OnFetched at the service's gate.
  virtual bool Prefetch(StreamId /*stream*/,
                        absl::Span<const Value> /*values*/) {
    return false;
  }
  // Whether there is memory for another response of more than kSmallBytes.
  static constexpr size_t kSmallBytes = 32 * 1024;
  virtual bool HasRoom() const = 0;
  virtual bool HasRoomForWatches() const { return true; }
  // Whether a response may take so much more memory. Unless `only_spare`, it would otherwise fail,
  // and may borrow what writes need.
  virtual bool MayBuffer(size_t /*bytes*/, bool /*only_spare*/) const {
    return HasRoom();
  }
  // Whether writes need the memory or disk space of compacted history. Until then, a slow client
  // may keep what its response needs. A host that cannot tell says yes.
  virtual bool IsShortOfSpace() const { return true; }
};

// Those that have to be read for this range.
inline std::vector<Value> StoredValuesOf(
    const etcd::Range& range, absl::Span<const etcd::KeyValueView> kvs) {
  std::vector<Value> values;
  for (const etcd::KeyValueView& kv : kvs) {
    if (!range.keys_only && kv.value.is_stored())
      values.push_back(kv.value.stored());
  }
  return values;
}

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_HOST_H_
