// ApplyPauser: gives a long read one state of the store, by pausing the application of the log.
//
// Such reads take turns, in order. After each, the log is applied for at least a quarter as long as
// it was paused, so that no stream of them starves the writes. A pause ends after the request
// timeout at the latest, and its read then fails. Each connection has at most one such read.
//
// Not thread-safe.

#ifndef DISTDB_NODE_REDIS_APPLY_PAUSER_H_
#define DISTDB_NODE_REDIS_APPLY_PAUSER_H_

#include <cstdint>
#include <functional>
#include <list>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "node/api/backend.h"

namespace distdb {

class ApplyPauser;

// A read's place in the queue, and then its pause. Destroying it gives up either.
class PauseTicket {
 public:
  PauseTicket() = default;
  PauseTicket(const PauseTicket&) = delete;
  PauseTicket& operator=(const PauseTicket&) = delete;
  ~PauseTicket();

  // OK if the store has not changed since the pause began.
  absl::Status Check() const;

 private:
  friend class ApplyPauser;

  ApplyPauser* pauser_ = nullptr;  // Null unless it is in the queue.
  std::list<PauseTicket*>::iterator place_;
  std::function<void()> on_paused_;
  bool has_expired_ = false;
};

class ApplyPauser {
 public:
  // Both outlive it, and it outlives its tickets.
  ApplyPauser(EventLoop* loop, Backend* backend)
      : loop_(*loop), backend_(*backend) {}
  ApplyPauser(const ApplyPauser&) = delete;
  ApplyPauser& operator=(const ApplyPauser&) = delete;
  ~ApplyPauser() { loop_.Cancel(timer_); }

  // Calls `on_paused` in a later event-loop iteration, if the ticket still exists.
  void Add(PauseTicket& ticket, std::function<void()> on_paused);

 private:
  friend class PauseTicket;

  void Remove(PauseTicket& ticket);
  void Advance();
  void AdvanceAt(Time time);

  EventLoop& loop_;
  Backend& backend_;
  std::list<PauseTicket*> queue_;
  PauseTicket* holder_ = nullptr;  // The first of the queue, while it reads.
  Time paused_since_ = kNever;
  Time may_pause_at_;
  uint64_t state_transfers_ = 0;  // When the pause began.
  TimerId timer_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_APPLY_PAUSER_H_
