// QuorumEvidence: each decision in mode raft rests on the messages that the node has
// really received in its term. The checker counts these itself.
//
//   a vote           answers a request of the same term
//   a leader         has the votes of a majority, and is the only one whom others follow
//   a commit         has the acknowledgements of a majority with admitted disks
//   a read index     has a majority's answers to a heartbeat sent after the request
//   a configuration  follows a committed one, and a commit in the leader's term

#ifndef DISTDB_SIM_CHECKERS_RAFT_RAFT_EVIDENCE_H_
#define DISTDB_SIM_CHECKERS_RAFT_RAFT_EVIDENCE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

#include "core/raft/engine.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class RaftEvidence final : public StateChecker {
 public:
  RaftEvidence(const Population& population, Verdict* verdict)
      : StateChecker(population, verdict),
        nodes_(static_cast<size_t>(population.nodes)) {}

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  void OnCrash(Time, NodeId node, Token) override { nodes_[node.value()] = {}; }

 private:
  // The highest value that each peer has reported.
  using Reports = std::map<NodeId, uint64_t>;

  // What a process has seen in its current term.
  struct Node {
    raft::Term term = 0;
    Reports votes;
    Reports acknowledged;
    Reports answered_rounds;
    uint64_t round = 0;  // Of its last heartbeat.
    // That round as a read request first came, by sender, session and ticket.
    std::map<std::tuple<NodeId, uint32_t, uint64_t>, uint64_t> reads;
    // As of its last step.
    bool leads = false;
    raft::Index commit = 0;
    uint32_t configuration = 0;
    NodeSet voters;
  };

  static void NoteReceived(Node& node, const Receive& received);
  // Returns what is wrong with the leader's step, or null.
  static const char* Judge(NodeId self, Node& node, const raft::Engine& engine,
                           const Effects& effects);

  std::vector<Node> nodes_;
  std::map<raft::Term, NodeId> leaders_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_RAFT_RAFT_EVIDENCE_H_
