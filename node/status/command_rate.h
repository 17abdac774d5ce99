// CommandRate: how many commands a second clients have sent of late.

#ifndef DISTDB_NODE_STATUS_COMMAND_RATE_H_
#define DISTDB_NODE_STATUS_COMMAND_RATE_H_

#include <cstdint>

#include "core/base/types.h"

namespace distdb {

// Measured between two looks that are a second or more apart; a look that comes
// sooner gets the rate of the last one.
class CommandRate {
 public:
  explicit CommandRate(Time start) : since_(start) {}

  // `total` commands have come up to `now`.
  uint64_t Look(Time now, uint64_t total) {
    const Duration passed = now - since_;
    if (passed >= kSecond) {
      rate_ = static_cast<uint64_t>(static_cast<double>(total - counted_) *
                                    kSecond / static_cast<double>(passed));
      counted_ = total;
      since_ = now;
    }
    return rate_;
  }

 private:
  Time since_;
  uint64_t counted_ = 0;
  uint64_t rate_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_COMMAND_RATE_H_
