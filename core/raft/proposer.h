// Proposer: gets this node's proposals to the leader, and on the leader admits
// proposals to the log. sequence/proposal_queue.h explains sessions and retries.
//
// The entry that opens a session also readmits a new disk (hard_state.h).

#ifndef DISTDB_CORE_RAFT_PROPOSER_H_
#define DISTDB_CORE_RAFT_PROPOSER_H_

#include <algorithm>
#include <cstdint>

#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/consensus/log.h"
#include "core/consensus/proposal_queue.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/raft/hard_state.h"
#include "core/raft/node_state.h"
#include "core/raft/reconfiguration.h"
#include "core/raft/replication.h"
#include "core/replicator.h"

namespace distdb::raft {

class Proposer {
 public:
  Proposer(const NodeState& node, WellFormed well_formed,
           sequence::ProposalQueue* queue, HardState* hard,
           Replication* replication, Reconfiguration* reconfiguration)
      : node_(node),
        well_formed_(well_formed),
        queue_(*queue),
        hard_(*hard),
        replication_(*replication),
        reconfiguration_(*reconfiguration) {}

  Time NextDeadline() const;

  // The leader stamps writes with this time of the log.
  void NoteTime(WallTime time) { time_ = std::max(time_, time); }
  InstanceId Propose(const Payload& payload, Effects& effects);
  void HandleProposal(NodeId from, const Message& message, Effects& effects);
  // The leader has sent an entry of this size.
  void NoteAppend(size_t bytes);
  void Tick(Effects& effects);
  // Sends all that the leader may lack.
  void Retry(Effects& effects);
  // This node's session has advanced by `entry`, or by a snapshot if it is null.
  void NoteApplied(const Entry* entry, Effects& effects);
  // The leader has found that this disk is an old copy.
  void RequestReadmission(Effects& effects);

  void Fields(auto& archive) {
    archive(time_, counted_since_, appended_bytes_);
  }

 private:
  Payload Opening() const;
  void Submit(Seq seq, const Payload& payload, Effects& effects);
  void Admit(const InstanceId& id, uint32_t session, const Payload& payload,
             Effects& effects);

  const NodeState& node_;
  const WellFormed well_formed_;
  sequence::ProposalQueue& queue_;
  HardState& hard_;
  Replication& replication_;
  Reconfiguration& reconfiguration_;
  WallTime time_;
  // The entries that have arrived since the proposals were last sent.
  Time counted_since_;
  uint64_t appended_bytes_ = 0;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_PROPOSER_H_
