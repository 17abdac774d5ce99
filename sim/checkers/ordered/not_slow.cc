#include "sim/checkers/ordered/not_slow.h"

#include <algorithm>
#include <optional>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/replica.h"
#include "sim/observe/describe.h"

namespace distdb::sim {

void NotSlow::NoteReply(Time at, Node& node, Duration timeout) const {
  const Duration allowed =
      2 * (std::max(timeout / 25, 4 * usual_) << node.doublings);
  const Duration more = std::min(at - node.sent_at - allowed, timeout / 2);
  node.excess = std::max<Duration>(node.excess + more, 0);
  node.has_cause = node.excess > 3 * timeout;
  node.timed.reset();
}

void NotSlow::OnState(Time at, NodeId id, const Event& event,
                      const Effects& effects, const Replica& replica) {
  constexpr int kDoublingsMax = 5;
  const ordered::Inspector engine(replica.replicator());
  Node& node = nodes_[id.value()];
  if (node.view != engine.view()) {
    const int doublings = node.doublings + (node.applied_in_view > 2 ? 1 : 0);
    node = {.view = engine.view(),
            .doublings = std::min(doublings, kDoublingsMax)};
  }
  node.applied_in_view += effects.delivered.size();
  if (!has_healed_ || !engine.CanVote()) return;
  const std::optional<NodeId> leader = replica.replicator().Leads()->leader;
  if (!leader.has_value() || !byzantine_.Contains(*leader)) return;
  if (const auto* request = std::get_if<Request>(&event)) {
    const bool is_alone =
        !node.timed.has_value() && replica.replicator().Undelivered().empty();
    node.timed =
        is_alone && std::holds_alternative<Transaction>(request->command)
            ? std::optional(request->request)
            : std::nullopt;
    node.sent_at = at;
  }
  for (const Reply& reply : effects.replies) {
    if (reply.request != node.timed) continue;
    NoteReply(at, node, engine.timeout());
    const NodeSet slowed =
        (population().correct & replica.Voters()).Where([&](NodeId each) {
          return nodes_[each.value()].has_cause &&
                 nodes_[each.value()].view == node.view;
        });
    if (slowed.size() <= engine.notary().quorums.faults) continue;
    Report({.property = Property::kLiveness,
            .at = at,
            .nodes = slowed,
            .what = absl::StrCat(
                Describe(*leader), " delays the writes of ", Describe(slowed),
                " by several timeouts, and stays the leader")});
  }
}

}  // namespace distdb::sim
