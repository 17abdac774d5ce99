// DelayPicker: who chooses how long messages are under way, in place of the
// network.

#ifndef DISTDB_SIM_ADVERSARY_DELAY_PICKER_H_
#define DISTDB_SIM_ADVERSARY_DELAY_PICKER_H_

#include "core/base/types.h"
#include "sim/choice/about.h"

namespace distdb::sim {

class DelayPicker {
 public:
  virtual ~DelayPicker() = default;
  // For a message, or a copy of it, that goes on its way at `now`.
  virtual Duration PickDelay(Time now, const About& message) = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_DELAY_PICKER_H_
