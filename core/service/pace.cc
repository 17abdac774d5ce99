#include "core/service/pace.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/knob.h"
#include "core/service/stall.h"
#include "core/store/history.h"

namespace distdb::service {

bool Pace::HasStalled() const {
  if (hurries_) return had_stalled_;
  return host_->Unread(stream_) > 0 && host_->Now() >= served_at_ + kStallTime;
}

void Pace::SetHurries(bool hurries) {
  had_stalled_ = HasStalled();
  hurries_ = hurries;
}

bool Pace::Check(Revision oldest, size_t pinned_bytes_max, size_t bytes_left) {
  const KeyHistory* const history = host_->store().history();
  if (history != nullptr && oldest >= history->compacted()) return true;
  const Time now = host_->Now();
  pinned_until_ = std::min(pinned_until_,
                           now + Lowered(Knob::kScanPinNanoseconds, kPinTime));
  const bool is_late = now >= pinned_until_;
  if (history == nullptr || oldest < history->intact()) return !is_late;
  const bool is_costly = (is_late && host_->IsShortOfSpace()) ||
                         history->CompactedBytesFrom(oldest) > pinned_bytes_max;
  SetHurries(is_costly && pinned_bytes_max != SIZE_MAX);
  return !is_costly || !is_late || Hurries(bytes_left);
}

}  // namespace distdb::service
