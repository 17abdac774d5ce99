// Peers: the links to the other nodes, and the commit index that each reports.
//
// A Byzantine peer can report anything, so reports only pace retransmission and
// compaction unless f + 1 of them agree.

#ifndef DISTDB_CORE_ORDERED_PEERS_H_
#define DISTDB_CORE_ORDERED_PEERS_H_

#include <algorithm>
#include <cstddef>
#include <vector>

#include "core/event.h"
#include "core/fields.h"
#include "core/node_set.h"
#include "core/sequence/index.h"
#include "core/types.h"
#include "core/way.h"

namespace distdb::ordered {

class Peers {
 public:
  explicit Peers(int nodes) : peers_(static_cast<size_t>(nodes)) {}

  NodeSet up() const { return up_; }
  bool IsUp(NodeId node) const { return up_.Contains(node); }
  const Way& WayTo(NodeId node) const { return peers_[node.value()].way; }
  // Whether the answer to a request may still be in transit. A peer can fake
  // that, so it is believed for a minute only.
  bool IsAnswering(NodeId node, Time asked_at, Time now) const {
    return WayTo(node).brings() && now < asked_at + 60 * kSecond;
  }
  // The peer reports the entries up to this index as committed and durable.
  sequence::Index CommitIndexOf(NodeId node) const {
    return peers_[node.value()].commit_index;
  }
  bool IsAnyBehind(sequence::Index index) const {
    for (const NodeId node : up_) {
      if (CommitIndexOf(node) < index) return true;
    }
    return false;
  }

  void SetLink(NodeId node, bool is_up) {
    up_ = is_up ? up_.With(node) : up_.Without(node);
    peers_[node.value()].way.Reopen();
  }
  void NoteRoundTrip(NodeId node, Duration time) {
    peers_[node.value()].way.HearRoundTrip(time);
  }
  void NoteTransit(const Transit& transit) {
    peers_[transit.peer.value()].way.HearTransit(transit);
  }
  void NoteCommitIndex(NodeId node, sequence::Index index) {
    peers_[node.value()].commit_index = std::max(CommitIndexOf(node), index);
  }
  void ForgetCommitIndex(NodeId node) { peers_[node.value()].commit_index = 0; }

  void Fields(auto& archive) { archive(up_, InPlace{peers_}); }

 private:
  struct Peer {
    Way way;
    sequence::Index commit_index = 0;

    void Fields(auto& archive) { archive(way, commit_index); }
  };

  NodeSet up_;
  std::vector<Peer> peers_;  // By node.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_PEERS_H_
