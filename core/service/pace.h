// Pace: whether a streamed response waits for its client, is completed in memory, or fails.
//
// It waits, and pins its revision. If FLUSHALL, a restore or a state transfer discards that, all
// responses go on from one remnant of the old store. A pin is costly if it holds a remnant or much
// compacted history. The response then hurries, which means that it no longer waits, provided that
// its rest fits into spare memory.
//
// A pin on a lost revision ends once its client has stalled while the host is short of space. It
// also times out after kPinTime if the host is short, or if it is costly and its client has
// stalled. A short host takes a remnant back after kStallTime. The response then fails, unless it
// can hurry.

#ifndef DISTDB_CORE_SERVICE_PACE_H_
#define DISTDB_CORE_SERVICE_PACE_H_

#include <cstddef>
#include <memory>

#include "core/base/types.h"
#include "core/read/store_view.h"
#include "core/service/host.h"

namespace distdb::service {

class Pace {
 public:
  static constexpr Duration kPinTime = 30 * kSecond;

  // `host` outlives it.
  Pace(const Host* host, StreamId stream)
      : host_(host), stream_(stream), served_at_(host->Now()) {}

  // What the response is read from.
  const Store& SourceIn(const StoreView& view) const {
    return remnant_ == nullptr ? *view : *remnant_;
  }
  void NoteServed() { served_at_ = host_->Now(); }
  // See stall.h.
  bool HasStalled() const;

  // To be called regularly, with the oldest revision that the response reads. False: it must fail.
  // If `pinned_bytes_max` is SIZE_MAX, it fails instead of hurrying.
  bool Check(const StoreView& view, Revision oldest, size_t pinned_bytes_max,
             size_t bytes_left);
  // The revision is about to be discarded. False: there is no memory for the remnant, so the
  // response must be completed now.
  bool Keep(const KeyHistory::Remnant& remnant);
  bool Hurries(size_t bytes_left) const {
    return hurries_ &&
           host_->MayBuffer(bytes_left, /*only_spare=*/!may_borrow_);
  }
  bool is_last_chance() const { return is_last_chance_; }

 private:
  const Host* host_;
  StreamId stream_;
  Time served_at_;
  Time lost_at_ = kNever;
  std::shared_ptr<const Store> remnant_;
  bool is_last_chance_ = false;
  bool hurries_ = false;
  bool may_borrow_ = false;  // Memory that writes need.
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_PACE_H_
