#include "core/raft/node_state.h"

namespace distdb::raft {

bool NodeState::HasCommittedInTerm() const {
  return log.commit_index() >= soft.term_start;
}

Duration NodeState::RetryInterval() const {
  if (!soft.leader.has_value()) return config.resend_interval;
  return links.WayTo(*soft.leader).ResendInterval(config, proposals.bytes());
}

}  // namespace distdb::raft
