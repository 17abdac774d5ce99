// ReadIndex: linearizable reads without a log entry (Ongaro's thesis, 6.4).
//
// The leader notes its commit index and starts a heartbeat round. Once a majority
// has answered that round or a later one, no other leader can have committed
// more by then. The read may be served wherever that index is applied.
//
// Reads are batched twice. A node sends one request per event-loop iteration,
// under an ascending ticket, and one round confirms all requests before it.
//
// Invariant: a ticket becomes readable only after it was requested.

#ifndef DISTDB_CORE_RAFT_READ_INDEX_H_
#define DISTDB_CORE_RAFT_READ_INDEX_H_

#include <cstdint>
#include <vector>

#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/effects.h"
#include "core/raft/messages.h"
#include "core/raft/node_state.h"
#include "core/raft/replication.h"

namespace distdb::raft {

class ReadIndex {
 public:
  ReadIndex(const NodeState& node, Replication* replication)
      : node_(node), replication_(*replication) {}

  // This node's reads; see Replicator::BeginRead.
  uint64_t Begin() {
    is_wanted_ = true;
    return requested_ + 1;
  }
  uint64_t readable() const { return readable_; }
  Time NextDeadline() const {
    if (!node_.proposals.is_open()) return kNever;
    if (is_wanted_) return node_.now;
    return readable_ < requested_ ? requested_at_ + node_.RetryInterval()
                                  : kNever;
  }
  void Tick(Effects& effects) {
    if (node_.now >= NextDeadline()) Request(effects);
  }
  void NoteNewLeader(Effects& effects) {
    if (readable_ < requested_) Request(effects);
  }
  void HandleGrant(uint64_t ticket, Index index);
  // Releases the reads whose index is applied.
  void Release();

  // The leader's side.
  void HandleRequest(NodeId from, const Read& read, Effects& effects);
  // Sends a heartbeat, which serves as the round for all waiting requests.
  void StartRound(Effects& effects);
  // Does so only if requests are waiting, and no round is in flight.
  void MaybeStartRound(Effects& effects);
  void GrantConfirmed(Effects& effects);
  // This node has gained or lost the leadership.
  void DropRequests();

  void Fields(auto& archive) {
    archive(is_wanted_, requested_, requested_at_, grants_, readable_, pending_,
            confirmed_round_);
  }

 private:
  struct Pending {
    NodeId node;
    uint32_t session =
        0;  // A later process must not take the grant for its own.
    uint64_t ticket = 0;
    uint64_t round = 0;  // 0 until a round has started for it.
    Index index = 0;

    void Fields(auto& archive) { archive(node, session, ticket, round, index); }
  };
  struct Grant {
    uint64_t ticket = 0;
    Index index = 0;

    void Fields(auto& archive) { archive(ticket, index); }
  };

  void Request(Effects& effects);

  const NodeState& node_;
  Replication& replication_;
  bool is_wanted_ = false;
  uint64_t requested_ = 0;
  Time requested_at_;
  std::vector<Grant> grants_;
  uint64_t readable_ = 0;
  std::vector<Pending> pending_;
  uint64_t confirmed_round_ = 0;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_READ_INDEX_H_
