// QuorumEvidence for the rare steps of mode ordered. Each is reported where it is taken, although
// its harm may need more faults than the run has.
//
//   a checkpoint      is written to disk only after f + 1 voters have attested it to this process
//   a configuration   takes effect only after f + 1 voters of the last one have endorsed its start
//   a restart         does not go back to a view that the node has promised to leave
//   a lost disk       whose session was committed is followed by no vote in a view in which the
//                     node has voted

#ifndef DISTDB_SIM_CHECKERS_ORDERED_RECOVERY_EVIDENCE_H_
#define DISTDB_SIM_CHECKERS_ORDERED_RECOVERY_EVIDENCE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/ordered/inspector.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class RecoveryEvidence final : public StateChecker {
 public:
  RecoveryEvidence(const Population& population, Verdict* verdict)
      : StateChecker(population, verdict),
        processes_(static_cast<size_t>(population.nodes)),
        promises_(processes_.size()) {}

  void OnStart(Time at, NodeId id, absl::Span<const Record> records) override;
  void OnState(Time at, NodeId id, const Event& event, const Effects& effects,
               const Replica& replica) override;

 private:
  struct Process {
    // By index and state.
    std::map<ordered::Index, std::map<std::string, NodeSet>> attesters;
    bool is_writing = false;
    std::optional<uint32_t> configuration;
    NodeSet voters;
  };
  struct Promises {
    ordered::View left_for = 0;
    ordered::View voted_in = 0;
    bool has_session = false;
    ordered::View forgotten = 0;  // A lost disk has voted there.
  };

  // Each returns what is wrong, or null.
  const char* JudgeSent(NodeId id, const Effects& effects);
  static const char* JudgeCheckpoint(Process& process,
                                     const ordered::Inspector& engine);
  const char* JudgeConfiguration(NodeId id, const Effects& effects,
                                 const Replica& replica);

  std::vector<Process> processes_;
  std::vector<Promises> promises_;  // By node.
  std::map<ordered::View, NodeSet> endorsers_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ORDERED_RECOVERY_EVIDENCE_H_
