// QuorumEvidence in mode ordered (see raft_evidence.h).
//
//   a commit on a vote  has the votes, locks or commit indexes of a quorum in that view
//   a read              has a quorum's answers to a round of this process that began after
//                       it, or an own write. It waits while a reconfiguration takes effect.
//   a restart           keeps the last vote that was sent, as far as no commit has replaced it
//   a node that does not vote       holds only entries that pass the voters' checks
//   a machine that is no founder    takes no entry before a checkpoint has given it its voters
//   a founder without its disk      takes no reconfiguration from the log
//   an admitted disk with a session keeps its vote in entry format 4, unless it is corrupted

#ifndef DISTDB_SIM_CHECKERS_ORDERED_ORDERED_EVIDENCE_H_
#define DISTDB_SIM_CHECKERS_ORDERED_ORDERED_EVIDENCE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/ordered/inspector.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class OrderedEvidence final : public StateChecker {
 public:
  OrderedEvidence(const Population& population, Verdict* verdict)
      : StateChecker(population, verdict),
        nodes_(static_cast<size_t>(population.nodes)),
        last_votes_(nodes_.size()) {}

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  void OnCrash(Time, NodeId node, Token) override { nodes_[node.value()] = {}; }

 private:
  struct Reached {
    ordered::Index accepted = 0;
    ordered::Index locked = 0;
    ordered::Index committed = 0;
  };
  // What a process has received, and where it was after its last step.
  struct Node {
    std::map<std::pair<ordered::View, NodeId>, Reached> votes;
    std::map<uint64_t, NodeSet> answers;  // By the tickets that it has sent.
    ordered::View view = 0;
    ordered::Index commit = 0;
    ordered::Index last = 0;
    uint64_t readable = 0;
    bool is_reconfiguring = false;
    bool was_unadmitted = false;
    bool can_vote = false;
    bool has_session = false;
  };
  struct Vote {
    ordered::View view = 0;
    ordered::Place place;
  };

  static bool IsCommitProven(NodeId self, Node& node,
                             const ordered::Inspector& engine);
  static bool IsReadProven(Node& node, const Replica& replica);
  // Each returns what is wrong, or null.
  static bool ReplaysReconfiguration(const ordered::Inspector& engine);
  static const char* CheckEntries(const Replica& replica);
  static const char* CheckVote(Node& node, const Effects& effects,
                               const Replica& replica);

  std::vector<Node> nodes_;
  std::vector<Vote> last_votes_;  // By node.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ORDERED_ORDERED_EVIDENCE_H_
