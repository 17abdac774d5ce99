// LargeRevision: sends a watch the events of one revision that exceed a slice. It reads them from
// the MVCC history as the client takes them, so its memory does not depend on their size.
//
// It takes two passes, as a large range does (scans.h). The first adds up the size, which gRPC
// sends ahead of a message. The second sends the parts of that message, or fragments.
//
// pace.h says what happens if its revision is compacted or discarded meanwhile.

#ifndef DISTDB_CORE_SERVICE_LARGE_REVISION_H_
#define DISTDB_CORE_SERVICE_LARGE_REVISION_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/read/read_gate.h"
#include "core/service/host.h"
#include "core/service/messages.h"
#include "core/service/pace.h"

namespace distdb::service {

class LargeRevision {
 public:
  // The pointers outlive it. The changes from `first` to before `end` are of one revision, and the
  // first is an event of the watch. See KeyHistory::Pin for `last_chance`.
  LargeRevision(const StoreView& view, Host* host, ReadGate* gate,
                StreamId stream, CreateWatch watch, uint64_t first,
                uint64_t end, KeyHistory::LastChance last_chance);

  // Works for about `slice_bytes`. After an error, the response cannot be completed.
  absl::Status Advance(const StoreView& view, size_t slice_bytes);
  bool is_done() const { return is_measured_ && bytes_left_ == 0; }
  // To be called regularly. Fails as Pace::Check does, or if its client has stalled while writes
  // need the space of its compacted revision.
  absl::Status CheckPin(const StoreView& view);
  // For `last_chance`. After false it waits neither for its client nor for a prefetch.
  bool Keep(const KeyHistory::Remnant& remnant) { return pace_.Keep(remnant); }
  bool Hurries() const { return pace_.Hurries(bytes_left_); }

  const CreateWatch& watch() const { return watch_; }

 private:
  // `base` is the number of the revision's first change.
  void Measure(const StoreView& view, uint64_t base, size_t slice_bytes);
  absl::Status Send(const StoreView& view, uint64_t base, size_t slice_bytes);

  Host& host_;
  ReadGate& gate_;
  const StreamId stream_;
  const CreateWatch watch_;
  const Revision revision_;
  const Revision header_revision_;
  const std::shared_ptr<const void> pin_;
  const size_t pinned_bytes_max_;
  // These count from the revision's first change, since a state transfer renumbers all changes.
  const uint64_t first_;
  const uint64_t end_;
  uint64_t next_;
  size_t bytes_left_ = 0;  // Host::EventBytes.
  bool is_measured_ = false;
  Pace pace_;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_LARGE_REVISION_H_
