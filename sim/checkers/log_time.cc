#include "sim/checkers/log_time.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/replica.h"
#include "sim/observe/describe.h"

namespace distdb::sim {

void LogTime::OnState(Time at, NodeId node, const Event&, const Effects&,
                      const Replica& replica) {
  const std::optional<Leadership> known = replica.replicator().Leads();
  if (!known.has_value() || known->leader != node) return;
  if (replica.store().time() == 0) return;  // Nothing can expire yet.
  const Duration ahead = replica.LogTime() * kMillisecond - at.value();
  // A node that has restarted or resumed lags until it knows the time. It grants no TTL meanwhile.
  if (!replica.clocks().MajorityAgrees() &&
      (!ahead_.has_value() || ahead < ahead_->least))
    return;
  if (!ahead_.has_value()) ahead_ = {ahead, ahead};
  ahead_->least = std::min(ahead_->least, ahead);
  ahead_->most = std::max(ahead_->most, ahead);
  const Duration moved = ahead_->most - ahead_->least;
  // Clocks run up to 5% fast or slow, the monotonic ones, too.
  const Duration drift = at.value() / 10;
  if (moved <= apart_max_ + drift) return;
  Report({.property = Property::kLogTime,
          .at = at,
          .nodes = NodeSet::Of(node),
          .instance = std::nullopt,
          .what = absl::StrCat(
              "the log clock has drifted by ", moved / kMillisecond,
              " ms from real time while ", Describe(node), " is the leader")});
}

}  // namespace distdb::sim
