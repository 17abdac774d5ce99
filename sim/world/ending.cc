#include "sim/world/ending.h"

#include <algorithm>
#include <cstddef>

#include "core/base/knob.h"
#include "sim/plan/answers_pulls.h"

namespace distdb::sim {
namespace {

Duration LookInterval(const Plan& plan) {
  return AtScaleOf(plan.config.mode, 50 * kMillisecond);
}

}  // namespace

void Ending::Begin(Time last_ask) {
  last_ask_ = last_ask;
  run_.agenda.Push(run_.now() + LookInterval(run_.plan), Agenda::Kind::kLook);
}

bool Ending::Look() {
  if (!IsSettled()) {
    settled_since_.reset();
  } else if (!settled_since_.has_value()) {
    settled_since_ = run_.now();
  }
  const bool has_lingered = settled_since_.has_value() &&
                            run_.now() - *settled_since_ >= run_.plan.linger;
  Time last = std::max(clients_.last_success(), run_.last_offer);
  // Then a node that was away may need seconds for each instance.
  if (!CatchesUpSoon(run_.plan)) last = std::max(last, run_.last_delivery);
  // With one lease in each tick and one entry in the window, expiry can outlast the clients.
  if (clients_.AreDone() && run_.plan.config.mode == Mode::kOrdered &&
      run_.plan.knobs[static_cast<size_t>(Knob::kTickLeases)] != 0)
    last =
        std::clamp(run_.last_delivery, last, last + 8 * run_.plan.settle_time);
  const Duration in_vain = run_.now() - last;
  if (has_lingered || in_vain >= run_.plan.settle_time) {
    return true;
  }
  run_.agenda.Push(run_.now() + LookInterval(run_.plan), Agenda::Kind::kLook);
  return false;
}

bool Ending::IsSettled() const {
  return run_.now() >= last_ask_ && clients_.AreDone() &&
         run_.audience.IsSettled();
}

}  // namespace distdb::sim
