#include "sim/shrink/tolerance.h"

#include <algorithm>

#include "core/modes.h"

namespace distdb::sim {

void Tolerance::OnTransmission(Time, const Transmission& transmission,
                               const Message&) {
  const NodeSet honest = plan_.Honest();
  if (!honest.Contains(transmission.from) || !honest.Contains(transmission.to))
    return;
  if (transmission.fate == Fate::kLost) {
    is_exceeded_ |= !declared_.tolerates_loss;
  } else if (transmission.fate == Fate::kDuplicated) {
    is_exceeded_ |= !declared_.tolerates_duplication;
  } else if (transmission.fate == Fate::kReceived) {
    uint64_t& last = last_transit_[{transmission.from, transmission.to}];
    is_exceeded_ |=
        transmission.transit < last && !declared_.tolerates_reordering;
    last = transmission.transit;
  }
}

void Tolerance::OnStart(Time, NodeId node, absl::Span<const Record>) {
  is_exceeded_ |= started_.Contains(node) && !declared_.tolerates_restart;
  started_.Insert(node);
}

std::bitset<3> Tolerance::Kept(bool needs_time) const {
  std::bitset<3> kept;
  kept[0] = !is_exceeded_ && (declared_.tolerates_permanent_failure ||
                              plan_.Correct() == plan_.Honest());
  // Many protocols do not run with fewer nodes.
  kept[1] = FaultBudget(plan_.config) > 0;
  kept[2] =
      needs_time && plan_.settle_time >= declared_.SettleTime() &&
      plan_.config.request_timeout == declared_.RequestTimeout() &&
      std::ranges::max(plan_.network.link_delay) <= declared_.timeout / 10;
  return kept;
}

}  // namespace distdb::sim
