// Peers: the links to the other nodes, and the commit index that each reports.
//
// A Byzantine peer can report anything, so reports only pace retransmission and
// compaction unless f + 1 of them agree.

#ifndef DISTDB_CORE_ORDERED_PEERS_H_
#define DISTDB_CORE_ORDERED_PEERS_H_

#include <algorithm>
#include <cstddef>
#include <vector>

#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/consensus/links.h"

namespace distdb::ordered {

class Peers : public sequence::Links {
 public:
  explicit Peers(int nodes)
      : Links(nodes),
        commit_indexes_(static_cast<size_t>(nodes)),
        recorded_indexes_(commit_indexes_) {}

  // Whether the answer to a request may still be in transit. A peer can fake
  // that, so it is believed for a minute only.
  bool IsAnswering(NodeId node, Time asked_at, Time now) const {
    return WayTo(node).brings() && now < asked_at + 60 * kSecond;
  }
  // The peer reports the entries up to this index as committed and durable.
  sequence::Index CommitIndexOf(NodeId node) const {
    return commit_indexes_[node.value()];
  }
  // It reports that a restart would not lower its commit index below this.
  sequence::Index RecordedIndexOf(NodeId node) const {
    return recorded_indexes_[node.value()];
  }
  bool IsAnyBehind(sequence::Index index) const {
    for (const NodeId node : up()) {
      if (CommitIndexOf(node) < index) return true;
    }
    return false;
  }

  // The linked peers that know HEADER and SLICE. Release 2027.1 would close the link.
  NodeSet taking_slices() const { return up() & taking_slices_; }

  void NoteTakesSlices(NodeId node, bool takes) {
    taking_slices_ =
        takes ? taking_slices_.With(node) : taking_slices_.Without(node);
  }
  void NoteCommitIndex(NodeId node, sequence::Index index) {
    commit_indexes_[node.value()] = std::max(CommitIndexOf(node), index);
  }
  void ForgetCommitIndex(NodeId node) {
    commit_indexes_[node.value()] = recorded_indexes_[node.value()] = 0;
  }
  void NoteRecordedIndex(NodeId node, sequence::Index index) {
    recorded_indexes_[node.value()] = std::max(RecordedIndexOf(node), index);
  }

  void Fields(auto& archive) {
    Links::Fields(archive);
    archive(InPlace{commit_indexes_}, InPlace{recorded_indexes_},
            taking_slices_);
  }

 private:
  std::vector<sequence::Index> commit_indexes_;  // By node.
  std::vector<sequence::Index> recorded_indexes_;
  NodeSet taking_slices_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_PEERS_H_
