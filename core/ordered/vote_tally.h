// VoteTally: the votes of the other nodes, and the commit rule.
//
// A vote (ACCEPT) names a log by its index and digest. It counts only once the
// local log has that digest, and only in the installed view. The local log is
// committed up to an index if
//   * Quorums::decides voters have accepted it (3 of 4, 6 of 7), or
//   * Quorums::most voters have locked it in a second round (5 of 7), or
//   * f + 1 other voters report it as committed, since one of them is correct.
//
// Invariant: no counted vote reaches past the end of the local log. Whoever
// truncates the log calls UncountAfter.

#ifndef DISTDB_CORE_ORDERED_VOTE_TALLY_H_
#define DISTDB_CORE_ORDERED_VOTE_TALLY_H_

#include <cstddef>
#include <deque>
#include <vector>

#include "core/base/digest.h"
#include "core/base/fields.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/ordered/choice.h"
#include "core/ordered/configuration.h"
#include "core/ordered/messages.h"
#include "core/ordered/quorums.h"
#include "core/ordered/voted_log.h"

namespace distdb::ordered {

class VoteTally {
 public:
  struct Vote {
    Place place;
    Index commit_index = 0;  // The voter reports this prefix as committed.

    void Fields(auto& archive) { archive(place, commit_index); }
  };

  // Both references outlive the tally.
  VoteTally(int nodes, const Configuration& configuration, const VotedLog& log)
      : configuration_(configuration),
        log_(log),
        voters_(static_cast<size_t>(nodes)) {}

  // The highest view in which `node` has voted.
  View ViewOf(NodeId node) const { return voters_[node.value()].view; }
  // Its votes in that view that do not match the local log, in ascending order.
  const std::deque<Vote>& Unmatched(NodeId node) const {
    return voters_[node.value()].unmatched;
  }
  // Whether some node votes in a later view, or for entries that are not here.
  bool IsAnyAhead(View view) const;
  // Whether f + 1 voters have moved on to a later configuration.
  bool IsConfigurationStale() const;

  Index CommitIndex(View view) const;
  // The index up to which this node may cast its second-round vote.
  Index LockableIndex(View view) const;

  void Add(NodeId from, const Accept& accept, const Digest& digest);
  // Counts the votes of `view` that match the local log by now.
  void Count(View view);
  void UncountAfter(Index index);
  void StartView(View view);
  void DropVotes();
  void Forget(NodeId node) { voters_[node.value()] = {}; }

  void Fields(auto& archive) { archive(InPlace{voters_}); }

 private:
  struct Voter {
    View view = 0;
    // These three are indexes of the local log.
    Index accepted = 0;
    Index locked = 0;
    Index committed = 0;
    Index reported_lock = 0;
    std::deque<Vote> unmatched;

    void Fields(auto& archive) {
      archive(view, accepted, locked, committed, reported_lock, unmatched);
    }
  };

  void Match(Voter& voter) const;
  // The highest index that `quorum` voters have reached. This node has `own`.
  Index ReachedBy(int quorum, View view, Index own,
                  Index Voter::*reached) const;

  const Configuration& configuration_;
  const VotedLog& log_;
  std::vector<Voter> voters_;  // By node.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_VOTE_TALLY_H_
