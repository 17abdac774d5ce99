// AuthenticProofs: an honest node of mode ordered acts only on what the specification
// lets Byzantine nodes show it. The checker verifies no signature. It compares with what
// honest nodes have really sent.
//
//   an installed view  was endorsed by so many honest voters that the others make f + 1
//   an endorsement     follows a proposal with the statements of distinct voters, by which
//                      the log is safe (safe_logs.h). An honest voter's is the one that it
//                      sent. Any other names an installable view, and a log of its leader.
//   an ordered entry   comes from the leader of the installed view, and follows no
//                      reconfiguration that has yet to take effect
//   a promise          (view change, proposal, lock) is sent only once it is durable, and a
//                      proposal only by the process that entered the view
//
// A node that has lost its disk sends no promise, and answers no read, until it is readmitted.

#ifndef DISTDB_SIM_CHECKERS_ORDERED_AUTHENTIC_PROOFS_H_
#define DISTDB_SIM_CHECKERS_ORDERED_AUTHENTIC_PROOFS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/ordered/inspector.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class AuthenticProofs final : public StateChecker {
 public:
  AuthenticProofs(const Population& population, Verdict* verdict)
      : StateChecker(population, verdict),
        nodes_(static_cast<size_t>(population.nodes)),
        configurations_{{0, {population.FirstVoters(), {}}}} {}

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  void OnCrash(Time, NodeId node, Token) override { nodes_[node.value()] = {}; }

 private:
  using View = ordered::View;
  using Head = std::tuple<View, ordered::Index, Digest>;

  struct Configuration {
    NodeSet voters;
    ordered::Place start;
  };
  struct Node {
    View installed = 0;
    ordered::Index last = 0;
    bool could_vote = false;
    std::map<View, std::vector<Message>> proposals;
    // The view and the lock that this process has written last, and their records.
    std::pair<View, Token> entered;
    std::pair<std::pair<View, ordered::Index>, Token> locked;
    Token durable;
  };

  // Each of these returns what is wrong, or null.
  const char* JudgeSent(NodeId id, const Message& message, bool is_held,
                        const Replica& replica);
  const char* JudgeProposal(const Message& proposal,
                            const ordered::Inspector& engine);
  const char* JudgeWitness(const ordered::Witness& witness, View view);
  static const char* JudgeAppended(const Receive& received,
                                   const ordered::Inspector& engine);
  bool IsInstallable(View view, const ordered::Place& place);
  static void NoteRecords(Node& node, const Event& event,
                          const Effects& effects);

  std::vector<Node> nodes_;
  std::map<uint32_t, Configuration> configurations_;
  std::map<Head, NodeSet> endorsers_;
  std::set<Head> sealed_;  // By honest leaders.
  std::set<std::tuple<NodeId, View, std::string>> statements_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ORDERED_AUTHENTIC_PROOFS_H_
