#include "core/epoch/quorums.h"

#include <algorithm>

#include "core/bracha/quorum.h"
#include "core/modes.h"

namespace distdb::epoch {

Quorums QuorumsOf(Mode mode, NodeSet members, NodeSet excluded) {
  const int n = members.size();
  const int alive = std::max(n - excluded.size(), 1);
  if (mode == Mode::kBroadcast) return {.promises = 1, .reports = alive};
  const int q = bracha::NodesNeeded(n);
  const int r = n - q + bracha::FaultBudget(n) + 1;
  return {.promises = n == 2 ? alive : q, .reports = r};
}

int KeepersNeeded(Mode mode, const Members& next) {
  return 2 * RowOf(mode).Liars(next.voters.size()) + 1;
}

}  // namespace distdb::epoch
