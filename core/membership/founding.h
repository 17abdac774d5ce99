// Founding: keeps nodes that have lost their disks from founding their cluster a second time.
//
// No protocol can tell a new cluster from one whose disks are all lost. So the replica of a voter
// without data does not run until it has the operator's permission, which a lost disk does not
// repeat, or until enough voters have the data that it can recover from them:
//
//   kWaiting ── permission ──────────────► kFounding ───┐
//      │                                                ├─► kHasData
//      └─────── f + 1 voters have data ──► kRecovering ─┘
//
// Here f counts Byzantine nodes, so one voter suffices in raft and broadcast. A node that restarts
// before it has recovered waits again. At most n − f − 1 voters are therefore recovering at once,
// which is too few to found a cluster: raft needs all voters for that, and ordered n − f.
//
// A voter that has never started still has its permission when the others lose their disks. So a
// permitted node founds only beside a majority of the voters, and two majorities intersect.
//
// A machine that joins, or enters a later epoch, founds nothing. It starts in kRecovering.

#ifndef DISTDB_CORE_MEMBERSHIP_FOUNDING_H_
#define DISTDB_CORE_MEMBERSHIP_FOUNDING_H_

#include <algorithm>
#include <cstddef>
#include <map>
#include <vector>

#include "core/base/check.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/protocol/founding_state.h"

namespace distdb::membership {

class Founding {
 public:
  using State = FoundingState;

  struct Voters {
    NodeSet all;
    int liars = 0;  // How many of them may be Byzantine.

    bool HasWeakQuorum(NodeSet nodes) const {
      return (nodes & all).size() > liars;
    }
  };

  struct Start {
    bool has_records = false;
    // An earlier process started without data, and had not recovered when it ended.
    bool was_recovering = false;
    // An earlier process had the permission, and had not finished founding when it ended.
    bool was_founding = false;
    bool has_permission = false;
    // Whether the protocol would found a cluster with this node, if all voters were empty.
    bool could_found = true;
  };

  explicit Founding(const Start& start)
      : state_(StateAt(start)), has_records_(start.has_records) {}

  State state() const { return state_; }
  bool is_waiting() const { return state_ == State::kWaiting; }
  // Whether the store may be empty only because its disk was lost.
  bool may_have_lost_data() const {
    return is_waiting() || state_ == State::kRecovering;
  }

  // Records prove that the cluster exists.
  bool MayPermit() const { return is_waiting() && !has_records_; }
  void Permit() {
    DISTDB_CHECK(MayPermit(), "only an empty node founds a cluster");
    state_ = State::kFounding;
  }

  // What a peer reports. One whose link is down counts as waiting. In the leaderless modes,
  // `delivered` has its watermark for each origin.
  void NotePeer(NodeId peer, State state, const Voters& voters,
                const std::vector<Seq>& delivered = {}) {
    const bool has_data = state == State::kHasData;
    // Later reports would be a moving target under load.
    if (has_data && !with_data_.Contains(peer)) targets_[peer] = delivered;
    with_data_ = has_data ? with_data_.With(peer) : with_data_.Without(peer);
    permitted_ = state == State::kFounding ? permitted_.With(peer)
                                           : permitted_.Without(peer);
    if (is_waiting() && voters.HasWeakQuorum(with_data_))
      state_ = State::kRecovering;
  }

  // Whether this node is permitted, but can neither found the cluster nor fetch its data yet.
  bool LacksFounders(const Voters& voters) const {
    const int founders = ((permitted_ | with_data_) & voters.all).size() + 1;
    return state_ == State::kFounding && 2 * founders <= voters.all.size() &&
           !voters.HasWeakQuorum(with_data_);
  }

  // Whether f + 1 voters have reported more than `delivered`, and this node has not caught up with
  // f + 1 others instead. A recovery whose source fails halfway is therefore not complete.
  bool IsBehind(const std::vector<Seq>& delivered, const Voters& voters) const {
    NodeSet ahead;
    for (const auto& [peer, target] : targets_) {
      for (size_t i = 0; i < std::min(target.size(), delivered.size()); ++i) {
        if (target[i] > delivered[i]) ahead.Insert(peer);
      }
    }
    const NodeSet reached =
        with_data_.Where([&](NodeId peer) { return !ahead.Contains(peer); });
    return voters.HasWeakQuorum(ahead) && !voters.HasWeakQuorum(reached);
  }

  void NoteHasData() {
    DISTDB_CHECK(!is_waiting(), "a replica that does not run gets no data");
    state_ = State::kHasData;
  }

 private:
  static State StateAt(const Start& start) {
    if (start.has_records && !start.was_recovering && !start.was_founding)
      return State::kHasData;
    if (!start.could_found) return State::kRecovering;
    if (start.was_founding && start.has_records) return State::kFounding;
    return start.has_permission && !start.has_records ? State::kFounding
                                                      : State::kWaiting;
  }

  State state_;
  bool has_records_;
  NodeSet with_data_;
  NodeSet permitted_;
  // What each peer had delivered when it last began to report data.
  std::map<NodeId, std::vector<Seq>> targets_;
};

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_FOUNDING_H_
