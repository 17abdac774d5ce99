#include "node/run/leader_log.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/replica/health.h"
#include "node/status/last_leader.h"

namespace distdb {

void LeaderLog::Update(const Replica& replica, Narrator& narrator,
                       ClusterStats& stats) {
  const std::optional<Leadership> now = LeadershipOf(replica);
  if (now == logged_) return;
  const std::optional<Leadership> last = std::exchange(logged_, now);
  if (!now->leader.has_value()) {
    const int n = replica.Voters().size();
    const NodeId self = replica.config().self;
    const bool is_new = n > 1 && replica.Voters().Contains(self) &&
                        !replica.replicator().Counts(self);
    const std::string why = WhyLeaderWent(replica.replicator());
    const bool had_one = last.has_value() && last->leader.has_value();
    return narrator.Info(
        "leader",
        absl::StrCat(
            "no leader is known",
            had_one && !why.empty()
                ? absl::StrCat(": node ", last->leader->value() + 1, " ", why)
                : "",
            is_new ? absl::StrCat(
                         "; this node has no data yet, and votes once all ", n,
                         " nodes are up or a leader readmits it")
                   : ""),
        {{"term", now->term}});
  }
  if (!last.has_value() || last->leader != now->leader) ++stats.leader_changes;
  const uint64_t leader = now->leader->value() + 1;
  narrator.Info("leader",
                absl::StrCat("node ", leader, " leads in term ", now->term),
                {{"peer", leader}, {"term", now->term}});
}

}  // namespace distdb
