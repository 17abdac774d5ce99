// NodeState: the state that all components of mode raft read.
//
// They hold it by const reference. A component that changes a part gets that
// part as a separate constructor argument, so engine.h lists who writes what.

#ifndef DISTDB_CORE_RAFT_NODE_STATE_H_
#define DISTDB_CORE_RAFT_NODE_STATE_H_

#include <cstdint>
#include <optional>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/compactor.h"
#include "core/consensus/index.h"
#include "core/consensus/links.h"
#include "core/consensus/proposal_queue.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/raft/hard_state.h"
#include "core/raft/membership.h"
#include "core/raft/raft_log.h"
#include "core/raft/wal.h"

namespace distdb::raft {

enum class Role : uint8_t {
  kFollower = 1,
  kPreCandidate = 2,
  kCandidate = 3,
  kLeader = 4,
};

// The outcome of elections. It is not durable, and only Election changes it.
struct SoftState {
  Role role = Role::kFollower;
  std::optional<NodeId> leader;
  Index term_start = 0;  // On a leader, the index of its first entry.

  void Fields(auto& archive) { archive(role, leader, term_start); }
};

struct NodeState {
  explicit NodeState(const Config& settings) : config(settings) {}
  NodeState(const NodeState&) = delete;
  NodeState& operator=(const NodeState&) = delete;

  NodeId self() const { return config.self; }
  Term term() const { return hard.term(); }
  const Membership& members() const { return log.members(); }
  NodeSet others() const { return members().others(); }
  bool IsLeader() const { return soft.role == Role::kLeader; }
  // Only then does a leader know all that earlier leaders have committed.
  bool HasCommittedInTerm() const;
  // How long to wait for the leader before a request is repeated.
  Duration RetryInterval() const;
  // How long a large message or a snapshot may make no progress.
  Duration TransferTimeout() const { return 4 * config.resend_interval_max; }

  // After a pause of this process, messages that have queued up are handled only
  // after the next tick. This gives them a moment to arrive before `deadline`.
  Time AfterPause(Time deadline, Time resumed_at) const;

  InstanceId Instance(Seq seq) const { return {config.epoch, self(), seq}; }
  // A message without a term gets the current one.
  template <typename Numbers>
  void Send(NodeSet to, Numbers numbers, Effects& effects) const {
    if (numbers.term == 0) numbers.term = term();
    effects.send.push_back({to, Tell(numbers, Instance(Seq(numbers.term)))});
  }

  void Fields(auto& archive) {
    archive(now, links, wal, hard, soft, log, compactor, proposals);
  }

  const Config config;
  Time now;
  sequence::Links links{config.nodes};
  Wal wal{config};
  HardState hard{config.self, &wal};
  SoftState soft;
  RaftLog log{config, &wal};
  sequence::Compactor compactor{config};
  sequence::ProposalQueue proposals{/*signature_bytes=*/0};
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_NODE_STATE_H_
