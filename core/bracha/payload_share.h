// PayloadShare: how many bytes of payloads one peer may have by asking (PULL).
//
// To ask takes 44 bytes, and an answer has up to payload_bytes_max: a liar that
// asks for the same again and again would keep a node from all other work. A
// correct peer asks for what its windows take in, and tells a watermark beyond
// it soon after. So what a peer has had counts no longer
//   * once its watermark has passed as much, however fast that goes: a peer
//     that catches up is held back by nothing;
//   * by and by, as time goes: what was lost on its way can be asked for again.
//
// Bounded: a peer has at most `bytes_max` and one payload more at once, and in
// the long run as much again per `period`, and what its watermarks pass.

#ifndef DISTDB_CORE_BRACHA_PAYLOAD_SHARE_H_
#define DISTDB_CORE_BRACHA_PAYLOAD_SHARE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/base/fields.h"
#include "core/base/types.h"
#include "core/config.h"

namespace distdb::bracha {

class PayloadShare {
 public:
  // Both are at least 1.
  PayloadShare(size_t bytes_max, Duration period)
      : bytes_max_(bytes_max), period_(period) {}

  // Two windows: one is on its way while the watermark of the one before is. A
  // peer that asks several for what it lacks needs less of each.
  explicit PayloadShare(const Config& config)
      : PayloadShare(2 * (config.window_bytes_max + config.payload_bytes_max),
                     config.resend_interval_max) {}

  // Whether the peer may have a payload of so many bytes now. One that is
  // larger than what is left may pass, so that none is too large for ever.
  bool Take(size_t bytes, Time now) {
    Forgive(now);
    if (taken_ >= bytes_max_) return false;
    taken_ = std::min(taken_ + bytes, 2 * bytes_max_);
    return true;
  }

  // The peer has delivered a payload of so many bytes.
  void GiveBack(size_t bytes) { taken_ -= std::min(taken_, bytes); }

  // Whether nothing can be given back.
  bool is_whole() const { return taken_ == 0; }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(taken_, forgiven_at_);
  }

 private:
  // A period passes in so many steps.
  static constexpr int64_t kSteps = 1'000;

  void Forgive(Time now) {
    const Duration step = std::max<Duration>(period_ / kSteps, 1);
    const int64_t steps = (now - forgiven_at_) / step;
    forgiven_at_ = forgiven_at_ + steps * step;
    // Two periods give back all that can be taken.
    const auto counted = static_cast<size_t>(std::min(steps, 2 * kSteps));
    GiveBack(counted * (bytes_max_ / kSteps + 1));
  }

  size_t bytes_max_;
  Duration period_;
  size_t taken_ = 0;
  Time forgiven_at_;
};

}  // namespace distdb::bracha

#endif  // DISTDB_CORE_BRACHA_PAYLOAD_SHARE_H_
