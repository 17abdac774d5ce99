// WeakQuorum: the one rule for believing a peer's report that the node cannot
// verify, such as "your key is retired" or "my memory is full".
//
// It takes f + 1 voters of one configuration, so that one of them is correct. A
// voter is a node number with a key. So learners and observers never count, and
// neither does a report of a machine that has been replaced since.
//
// Invariant: the voters outnumber f.

#ifndef DISTDB_CORE_MEMBERSHIP_WEAK_QUORUM_H_
#define DISTDB_CORE_MEMBERSHIP_WEAK_QUORUM_H_

#include <map>
#include <optional>
#include <string>

#include "core/base/types.h"

namespace distdb::membership {

using KeysByNode = std::map<NodeId, std::string>;

class WeakQuorum {
 public:
  // For a mode without Byzantine nodes: any one peer suffices.
  WeakQuorum() = default;
  // At most `faults` of the voters are Byzantine.
  WeakQuorum(KeysByNode voters, int faults);

  int size() const { return faults_ + 1; }
  bool Counts(NodeId node, const std::string& key) const;
  // `senders` have sent the same report, each over a link with that key.
  bool IsMetBy(const KeysByNode& senders) const;

 private:
  std::optional<KeysByNode> voters_;
  int faults_ = 0;
};

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_WEAK_QUORUM_H_
