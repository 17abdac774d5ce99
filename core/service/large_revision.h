// LargeRevision: sends a watch the events of one revision that exceed a slice. It reads them from
// the MVCC history as the client takes them, so its memory does not depend on their size.
//
// It takes two passes, as a large range does (scans.h). The first adds up the size, which gRPC
// sends ahead of a message. The second sends the parts of that message, or fragments.

#ifndef DISTDB_CORE_SERVICE_LARGE_REVISION_H_
#define DISTDB_CORE_SERVICE_LARGE_REVISION_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "core/service/host.h"
#include "core/service/messages.h"
#include "core/types.h"

namespace distdb::service {

class LargeRevision {
 public:
  // `host` outlives it. The changes from `first` to before `end` are of one revision, and the
  // first is an event of the watch.
  LargeRevision(Host* host, StreamId stream, CreateWatch watch, uint64_t first,
                uint64_t end);

  // Works for about `slice_bytes`. After an error, the response cannot be completed.
  absl::Status Advance(size_t slice_bytes);
  bool is_done() const { return is_measured_ && bytes_left_ == 0; }
  // To be called regularly. Fails if writes need the space of its compacted revision, and it has
  // kept that for Scans::kPinTime, or its client has stalled for `patience`.
  absl::Status CheckPin(Duration patience);

  const CreateWatch& watch() const { return watch_; }

 private:
  // `base` is the number of the revision's first change.
  void Measure(uint64_t base, size_t slice_bytes);
  absl::Status Send(uint64_t base, size_t slice_bytes);

  Host& host_;
  const StreamId stream_;
  const CreateWatch watch_;
  const Revision revision_;
  const Revision header_revision_;
  const std::shared_ptr<const void> pin_;
  // These count from the revision's first change, since a state transfer renumbers all changes.
  const uint64_t first_;
  const uint64_t end_;
  uint64_t next_;
  size_t bytes_left_ = 0;  // Host::EventBytes.
  bool is_measured_ = false;
  bool has_prefetched_ = false;  // The values of the next part.
  Time advanced_at_;
  Time pinned_until_ = kNever;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_LARGE_REVISION_H_
