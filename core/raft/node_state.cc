#include "core/raft/node_state.h"

#include <algorithm>

namespace distdb::raft {

bool NodeState::HasCommittedInTerm() const {
  return log.commit_index() >= soft.term_start;
}

Duration NodeState::RetryInterval() const {
  if (!soft.leader.has_value()) return config.resend_interval;
  return links.WayTo(*soft.leader).ResendInterval(config, proposals.bytes());
}

Time NodeState::AfterPause(Time deadline, Time resumed_at) const {
  const Duration moment = config.raft.heartbeat_interval;
  // It moves only once, or a process that is always late would wait for ever.
  return deadline - now > moment ? std::max(deadline, resumed_at + moment)
                                 : deadline;
}

}  // namespace distdb::raft
