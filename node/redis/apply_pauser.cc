#include "node/redis/apply_pauser.h"

#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "core/base/check.h"
#include "core/base/types.h"

namespace distdb {

PauseTicket::~PauseTicket() {
  if (pauser_ != nullptr) pauser_->Remove(*this);
}

absl::Status PauseTicket::Check() const {
  if (has_expired_) {
    return absl::DeadlineExceededError(
        "this read made writes wait for the whole request timeout; use SCAN, "
        "or request fewer keys");
  }
  // The installation of a snapshot does not wait.
  if (pauser_ != nullptr && pauser_->holder_ == this &&
      pauser_->backend_.StateTransfers() != pauser_->state_transfers_) {
    return absl::ResourceExhaustedError(
        "a state transfer replaced this node's data during the read; retry");
  }
  return absl::OkStatus();
}

void ApplyPauser::Add(PauseTicket& ticket, std::function<void()> on_paused) {
  DISTDB_CHECK(ticket.pauser_ == nullptr, "a ticket is queued once");
  ticket.pauser_ = this;
  ticket.place_ = queue_.insert(queue_.end(), &ticket);
  ticket.on_paused_ = std::move(on_paused);
  if (paused_since_ == kNever) AdvanceAt(may_pause_at_);
}

void ApplyPauser::Remove(PauseTicket& ticket) {
  queue_.erase(ticket.place_);
  ticket.pauser_ = nullptr;
  if (holder_ != &ticket) return;
  holder_ = nullptr;
  AdvanceAt(Time(0));
}

void ApplyPauser::Advance() {
  const Time now = loop_.now();
  if (holder_ != nullptr) {
    holder_->has_expired_ = true;
    Remove(*holder_);
  }
  if (paused_since_ != kNever) {
    backend_.PauseApplying(false);
    may_pause_at_ = now + (now - std::exchange(paused_since_, kNever)) / 4;
    return AdvanceAt(may_pause_at_);
  }
  if (queue_.empty()) return;
  backend_.PauseApplying(true);
  paused_since_ = now;
  state_transfers_ = backend_.StateTransfers();
  holder_ = queue_.front();
  AdvanceAt(now + backend_.replica().RequestTimeout());
  std::exchange(holder_->on_paused_, nullptr)();
}

void ApplyPauser::AdvanceAt(Time time) {
  loop_.Cancel(timer_);
  timer_ = loop_.AddTimer(time, [this] { Advance(); });
}

}  // namespace distdb
