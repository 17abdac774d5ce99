// Pace: whether a streamed response waits for its client, is completed in memory, or fails.
//
// It waits, and pins its revision, until the pin becomes too costly: the pin holds too much
// compacted history, or has lasted for kPinTime while the host is short of space. Then the response
// hurries, which means that it no longer waits. It fails only if the host cannot buffer its rest.

#ifndef DISTDB_CORE_SERVICE_PACE_H_
#define DISTDB_CORE_SERVICE_PACE_H_

#include <cstddef>

#include "core/service/host.h"
#include "core/types.h"

namespace distdb::service {

class Pace {
 public:
  static constexpr Duration kPinTime = 30 * kSecond;

  // `host` outlives it.
  Pace(const Host* host, StreamId stream)
      : host_(host), stream_(stream), served_at_(host->Now()) {}

  void NoteServed() { served_at_ = host_->Now(); }
  // See stall.h. While it hurries, this tells how the client was reading before.
  bool HasStalled() const;

  // To be called regularly, with the oldest revision that the response reads. False: it must fail.
  // If `pinned_bytes_max` is SIZE_MAX, it fails instead of hurrying.
  bool Check(Revision oldest, size_t pinned_bytes_max, size_t bytes_left);
  // For a revision that is about to be discarded.
  void Hurry() { SetHurries(true); }
  bool Hurries(size_t bytes_left) const {
    return hurries_ && host_->MayBuffer(bytes_left, had_stalled_);
  }

 private:
  void SetHurries(bool hurries);

  const Host* host_;
  StreamId stream_;
  Time served_at_;
  Time pinned_until_ = kNever;
  bool hurries_ = false;
  bool had_stalled_ = false;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_PACE_H_
