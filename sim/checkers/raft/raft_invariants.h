// The invariants of mode raft, by the names that they have in spec/Raft.tla.
// They are looked at after every step of every node.
//
//   ElectionSafety       ∀ terms t: at most one node ever leads in t
//   LogMatching          ∀ (i, t): at most one entry ever has this index and term,
//                          and one term stands before it
//   CommittedIsDurable   what a node takes for committed is on the disks of a
//                          majority of its voters
//   StateMachineSafety   no two nodes ever take different entries for committed at
//                          one index
//   LeaderCompleteness   who begins to lead has all that was committed in earlier
//                          terms
//   CommitsOwnTermOnly   a leader counts only entries of its own term
//   ConfigurationIsInLog a node counts by the last list of members in its log
//
// Together with LogMatching, logs are equal up to any entry that they share.

#ifndef DISTDB_SIM_CHECKERS_RAFT_RAFT_INVARIANTS_H_
#define DISTDB_SIM_CHECKERS_RAFT_RAFT_INVARIANTS_H_

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/payload.h"
#include "core/raft/engine.h"
#include "core/raft/messages.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class RaftInvariants final : public StateChecker {
 public:
  RaftInvariants(const Population& population, Verdict* verdict)
      : StateChecker(population, verdict),
        disks_(static_cast<size_t>(population.nodes)),
        looked_at_(disks_.size()),
        voters_(disks_.size(), population.FirstVoters()) {}

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  void OnStart(Time at, NodeId node, absl::Span<const Record> records) override;
  void OnCrash(Time at, NodeId node, Token lost_from) override;

 private:
  using Index = raft::Index;
  using Term = raft::Term;

  // An entry on its way to a disk.
  struct Written {
    Token token;
    Index index = 0;
    Term term = 0;
  };
  // Of an entry that is a part of a snapshot, where nobody has seen it committed.
  static constexpr Term kUnseen = ~Term{0};
  struct Disk {
    std::vector<Term> terms;  // Of the entries from 1 on.
    std::deque<Written> pending;
    bool has_started = false;  // And has not been looked at since.
  };
  struct Content {
    InstanceId instance;
    uint32_t life = 0;
    Term previous_term = 0;
    Payload payload;

    friend bool operator==(const Content&, const Content&) = default;
  };

  struct Committed {
    // Its own. 0: every member had it, and all had forgotten it, before anybody
    // looked.
    Term term = 0;
    Term in = 0;  // When it was committed.
  };

  // A leader's snapshot may have taken the place of what the disk had.
  void NoteSnapshot(Disk& disk, const raft::Engine& engine) const;
  void NoteRecord(Time at, NodeId node, const Record& record);
  // All up to `token` is on the disk.
  static void NoteDurable(Disk& disk, Token token);
  void CheckLeader(Time at, const raft::Engine& engine, NodeId node);
  void CheckCommitted(Time at, const raft::Engine& engine, NodeId node);
  void CheckMembers(Time at, const raft::Engine& engine, NodeId node);
  NodeSet VotersOf(const raft::Engine& engine) const;
  NodeSet OnDisks(Index index, Term term) const;
  void Say(Property property, Time at, NodeSet nodes, std::string what);

  std::map<Term, NodeId> leaders_;
  std::map<std::pair<Index, Term>, Content> contents_;
  // The entries from 1 on.
  std::vector<Committed> committed_;
  std::vector<Disk> disks_;       // By node.
  std::vector<Index> looked_at_;  // Up to where each node's were compared.
  Index unseen_ =
      0;  // A sole voter has committed and compacted up to here in one step.
  std::vector<NodeSet> voters_;  // By which each node counted before its step.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_RAFT_RAFT_INVARIANTS_H_
