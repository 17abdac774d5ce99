#include "core/service/pace.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/base/knob.h"
#include "core/service/stall.h"
#include "core/store/history.h"

namespace distdb::service {

bool Pace::HasStalled() const {
  return host_->Unread(stream_) > 0 && host_->Now() >= served_at_ + kStallTime;
}

bool Pace::Keep(const KeyHistory::Remnant& remnant) {
  if (remnant.extra_bytes == 0 ||
      host_->MayBuffer(remnant.extra_bytes, /*only_spare=*/HasStalled())) {
    remnant_ = remnant.store;
    return true;
  }
  is_last_chance_ = hurries_ = true;
  may_borrow_ = !HasStalled();
  return false;
}

bool Pace::Check(const StoreView& view, Revision oldest,
                 size_t pinned_bytes_max, size_t bytes_left) {
  const KeyHistory* const history = SourceIn(view).history();
  if (remnant_ == nullptr && history != nullptr &&
      oldest >= history->compacted())
    return true;
  const Time now = host_->Now();
  lost_at_ = std::min(lost_at_, now);
  const bool is_late =
      now >= lost_at_ + Lowered(Knob::kScanPinNanoseconds, kPinTime);
  if (history == nullptr || oldest < history->intact()) return !is_late;
  // An operator who runs FLUSHALL at a full node expects its space back.
  const bool is_overdue = is_late || HasStalled() ||
                          (remnant_ != nullptr && now >= lost_at_ + kStallTime);
  const bool is_needed = is_overdue && host_->IsShortOfSpace();
  const bool is_costly = remnant_ != nullptr ||
                         history->CompactedBytesFrom(oldest) > pinned_bytes_max;
  hurries_ = (is_needed || is_costly) && pinned_bytes_max != SIZE_MAX;
  return Hurries(bytes_left) ||
         !(is_needed || (is_late && is_costly && HasStalled()));
}

}  // namespace distdb::service
