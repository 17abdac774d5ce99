// Membership: the lists of members that a log has, as one node knows them.
//
// The last list in the log counts, committed or not: so two leaders never count by lists that
// are two changes apart. A cut brings the one before back. Until the last one is applied, the
// members of both are talked to.

#ifndef DISTDB_CORE_RAFT_MEMBERSHIP_H_
#define DISTDB_CORE_RAFT_MEMBERSHIP_H_

#include <optional>
#include <string>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/log.h"
#include "core/protocol/members.h"

namespace distdb::raft {

using sequence::Index;

class Membership {
 public:
  explicit Membership(const Config& config);

  // As of what this node has applied,
  const Members& applied() const { return lists_.front().members; }
  // and as of the end of its log, where the entry `last_index()` says it.
  const Members& last() const { return lists_.back().members; }
  Index last_index() const { return lists_.back().index; }

  NodeSet voters() const { return last().voters; }
  // All that these name, without this node.
  NodeSet others() const { return others_; }
  // One who is to go may have the only log with which somebody can lead.
  bool MayStand() const;

  int Majority() const;
  bool IsMajority(NodeSet votes) const {
    return (votes & voters()).size() >= Majority();
  }

  // The state of that entry has this list; not set: that of the configuration. What the log
  // has behind it is noted anew.
  void Begin(Index index, const std::optional<Members>& members);
  // An entry has been put at the end of the log. False: it is to be a list, and is none.
  bool Note(Index index, const sequence::Entry& entry);
  void Cut(Index from);
  void Apply(Index up_to);

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(lists_, others_);
    if constexpr (requires { archive.Fail(); }) {
      if (lists_.empty()) archive.Fail();
    }
  }

 private:
  struct Listed {
    Index index = 0;
    Members members;

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(index, members);
    }
  };

  void FindOthers();

  NodeId self_;
  Members first_;
  std::vector<Listed> lists_;  // Ascending.
  NodeSet others_;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_MEMBERSHIP_H_
