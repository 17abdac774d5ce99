// The components of node 0 of three, without an engine. It starts as a follower
// in term 1, and the test speaks for the other nodes.

#ifndef DISTDB_CORE_RAFT_COMPONENT_TEST_UTIL_H_
#define DISTDB_CORE_RAFT_COMPONENT_TEST_UTIL_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/effects.h"
#include "core/numbers.h"
#include "core/protocol/record.h"
#include "core/raft/election.h"
#include "core/raft/election_timer.h"
#include "core/raft/follower.h"
#include "core/raft/node_state.h"
#include "core/raft/proposer.h"
#include "core/raft/raft_log.h"
#include "core/raft/read_index.h"
#include "core/raft/reconfiguration.h"
#include "core/raft/replication.h"
#include "core/raft/snapshot_receiver.h"
#include "core/raft/snapshot_sender.h"
#include "core/raft/snapshotter.h"

namespace distdb::raft {

class ComponentTest : public ::testing::Test {
 protected:
  ComponentTest() {
    node_.now = Time(kSecond);
    node_.wal.Tick(node_.now, false, effects_);
    node_.hard.Restore({.term = 1, .disk = 1});
    node_.proposals.Renew(1, node_.now);
    node_.proposals.Reconcile({.life = 1}, [] { return true; });
    for (const NodeId peer : node_.others()) node_.links.SetLink(peer, true);
  }

  void Sync() {
    while (const auto record = node_.wal.PopDurable(Token(UINT64_MAX))) {
      log_.NoteDurable(record->token);
      if (IsOfSnapshot(record->kind)) snapshotter_.NoteDurable(*record);
    }
  }
  void AppendEntries(std::initializer_list<Term> terms) {
    for (const Term term : terms) {
      log_.Append({.term = term, .instance = node_.Instance(Seq(0))}, term,
                  effects_);
    }
    Sync();
  }
  // Wins term 2, and appends the empty entry.
  void Lead() {
    election_.HandleTimeout(effects_);
    election_.HandlePreVoted(NodeId(1), {.term = 2}, effects_);
    Sync();
    ASSERT_TRUE(election_.HandleVoted(NodeId(1), {.term = 2}));
    replication_.StartTerm();
    replication_.Append({.term = 2}, effects_);
    Sync();
  }
  // Returns whether that commits more.
  bool Acknowledge(int from, Index index, uint32_t disk = 1) {
    replication_.HandleAppended(NodeId(from), {node_.term(), disk, index});
    return replication_.MaybeCommit(effects_);
  }
  // Returns the messages of one kind that may leave at once, and forgets them.
  template <typename T>
  std::vector<T> TakeSent() {
    std::vector<T> sent;
    std::erase_if(effects_.send, [&](const Envelope& each) {
      if (each.message.kind != T::kKind) return false;
      sent.push_back(ReadNumbers<T>(each.message.digest));
      return true;
    });
    return sent;
  }
  void Pass(Duration time) { node_.now = node_.now + time; }

  NodeState node_{{.nodes = 3, .mode = Mode::kRaft}};
  RaftLog& log_ = node_.log;
  Follower follower_{node_, &node_.log};
  SnapshotReceiver receiver_{node_, &node_.wal.snapshots(),
                             &node_.wal.values()};
  Snapshotter snapshotter_{node_, &node_.wal.snapshots(), &node_.compactor,
                           &receiver_};
  SnapshotSender sender_{node_, &snapshotter_};
  Replication replication_{node_, &node_.log, &sender_};
  ReadIndex reads_{node_, &replication_};
  ElectionTimer timer_{node_};
  Reconfiguration reconfiguration_{node_, timer_, &node_.wal, &replication_};
  Proposer proposer_{node_,
                     {},
                     &node_.proposals,
                     &node_.hard,
                     &replication_,
                     &reconfiguration_};
  Election election_{node_,         &node_.hard, &node_.soft,
                     &node_.log,    &timer_,     &sender_,
                     &replication_, &reads_,     &reconfiguration_};
  Effects effects_;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_COMPONENT_TEST_UTIL_H_
