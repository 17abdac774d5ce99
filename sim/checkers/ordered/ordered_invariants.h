// The invariants of mode ordered. They are looked at after every step of every honest node.
//
// The checker counts all votes itself, also those that nobody has heard. An entry is *chosen* in a
// view once so many honest nodes have accepted it there, or locked it, that the others can make it
// decided. So a broken rule shows though no liar makes use of it.
//
//   OneLogPerView      the logs that a node accepts in a view fit each other, over restarts, too,
//                        and have the one with which it began; those that it signs as the leader
//                        fit each other
//   DecidedFits        at one index no two entries are ever chosen or decided
//   DecidedIsDurable   a node accepts only what is on its disk, and takes only what is chosen
//                        for decided
//   LockStands         what a node locks, most nodes have accepted, if the others all have
//   AcceptedIsTold     what a node shows as it leaves a view has all its votes there
//   SafeIsTrue         a log that a node calls safe has all that is ever chosen in earlier views
//   BeginsWithDecided  so has the log with which a view begins
//   SameState          after one entry all nodes hold the same, and vouch for the same
//
// The votes of a view are counted by the list of members to which that view belongs.

#ifndef DISTDB_SIM_CHECKERS_ORDERED_ORDERED_INVARIANTS_H_
#define DISTDB_SIM_CHECKERS_ORDERED_ORDERED_INVARIANTS_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/payload.h"
#include "core/ordered/inspector.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class OrderedInvariants final : public StateChecker {
 public:
  OrderedInvariants(const Population& population, Verdict* verdict)
      : StateChecker(population, verdict),
        quorums_{{0, ordered::Quorums(population.FirstVoters())}},
        nodes_(static_cast<size_t>(population.nodes)) {}

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  void OnCrash(Time at, NodeId node, Token lost_from) override;

 private:
  using Index = ordered::Index;
  using Place = ordered::Place;
  using View = ordered::View;

  // The step that is looked at.
  struct Step {
    Time at;
    NodeId node;
    const Replica& replica;
    ordered::Inspector engine;
  };
  // Who has said what of one entry in one view.
  struct Tally {
    Digest digest;
    NodeSet signers = {};
    NodeSet accepters = {};
    NodeSet lockers = {};
  };
  struct Chosen {
    Digest digest;
    View view = 0;  // The first one in which it is.
  };
  struct Vote {
    View view = 0;
    Place place;

    bool IsBefore(View other, Index index) const {
      return std::pair(view, place.index) < std::pair(other, index);
    }
  };
  // A HELD record on its way to the disk; or with index 0, a VIEW record.
  struct Written {
    Token token;
    View view = 0;
    Index index = 0;
  };
  struct Node {
    Vote accepted;  // The last of each.
    Vote locked;
    View come_to = 0;  // As it has told, or its disk says.
    std::deque<Written> pending;
    // As they were when this process was looked at last.
    View begun = 0;
    Index decided = 0;
    Index applied = 0;
    Payload statement;
  };

  // Null where the node has no vote in that view.
  const ordered::Quorums* QuorumsOf(const Step& step, View view) const;
  // The earliest view in which this log had a quorum.
  std::optional<View> ViewThatChose(const Place& place) const;
  void NoteDisk(Node& node, const Event& event, const Effects& effects);
  void NoteMessage(const Step& step, const Message& message);
  void NoteAccepted(const Step& step, View view, const Place& place);
  void NoteLocked(const Step& step, View view, Index index);
  // Counts the node for the log that ends there, in all of its entries.
  void Count(const Step& step, View view, const Place& end, NodeSet Tally::*as);
  void Choose(const Step& step, View view, const Place& place);
  // No log is put together of two.
  void CheckChain(const Step& step);
  void CheckAddsToFirstLog(const Step& step);
  void CheckDecided(const Step& step);
  void CheckStatement(const Step& step, View view, const Payload& statement);
  // `property`: SafeIsTrue or BeginsWithDecided.
  void CheckFirstLog(const Step& step, Property property, View view,
                     const Place& end);
  void CheckState(const Step& step);
  void Say(Property property, const Step& step, const std::string& what);

  std::map<uint32_t, ordered::Quorums> quorums_;  // By the number of the list.
  std::vector<Node> nodes_;
  std::map<std::pair<View, Index>, std::vector<Tally>> tallies_;
  std::map<Index, Chosen> chosen_;
  // By the digest of a log, that of the log without its last entry.
  std::map<Digest, Digest> before_;
  // By view and property, the shortest log that was called safe, or has begun it.
  std::map<std::pair<View, Property>, Index> first_logs_;
  std::map<Index, uint64_t> checksums_;  // Of the store after each entry.
  std::map<Index, Payload> vouched_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ORDERED_ORDERED_INVARIANTS_H_
