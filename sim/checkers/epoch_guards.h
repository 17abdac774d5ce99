// EpochGuards: each step of an epoch change meets the guard of its action in spec/Epochs.tla and
// spec/EpochBallots.tla. A missing guard loses data only after several further faults, so NoLoss
// alone seldom shows it.
//
// A correct node
//   * never goes back to a directive of a lower rank, also after a restart;
//   * while sealed, proposes and echoes nothing, and takes nothing from an excluded member;
//   * gives no report while it abstains;
//   * as a keeper, begins with every mutation of the closing batch.
// A command
//   * signs a directive only after a quorum has obeyed the one before it;
//   * proposes a new change only after enough remaining members have stored its closing batch;
//   * completes no earlier change if writes have resumed since that was prepared.
//
// A Byzantine member counts as having obeyed and stored everything.

#ifndef DISTDB_SIM_CHECKERS_EPOCH_GUARDS_H_
#define DISTDB_SIM_CHECKERS_EPOCH_GUARDS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/epoch/messages.h"
#include "core/replica.h"
#include "sim/checkers/checker.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

class EpochGuards final : public StateChecker {
 public:
  // Both outlive it.
  EpochGuards(const Plan* plan, Verdict* verdict)
      : StateChecker({}, verdict), plan_(*plan) {}

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  // A member of this configuration has started, or has handled a directive or a query.
  void NoteParticipant(Time at, NodeId node, uint32_t configuration,
                       const epoch::DurableState& state);
  void NoteReport(Time at, const Replica& replica);
  // A keeper with this closing batch begins the next epoch with `log`.
  void NoteKeeper(Time at, NodeId node, absl::string_view batch,
                  absl::Span<const Record> log);
  // A command has signed it. `members` are those of its configuration.
  void NoteSigned(Time at, const epoch::Directive& directive, NodeSet members);

 private:
  using Kind = epoch::Directive::Kind;
  using Rank = std::pair<epoch::Ballot, Kind>;
  struct Member {
    std::optional<Rank> highest;
    bool must_seal = false;  // By the directives that it has obeyed.
    bool is_sealed = false;  // The same, from its replica's next SealEpoch on.
    NodeSet excluded;
  };
  struct OfEpoch {
    std::map<NodeId, Member> members;
    std::map<Rank, NodeSet> obeyed;
    std::map<epoch::Ballot, NodeSet> keepers;
    std::set<epoch::Ballot> resumed;
  };

  void CheckProposal(Time at, const epoch::Directive& directive);
  void Fail(Time at, NodeSet nodes, std::string what);

  const Plan& plan_;
  std::map<uint32_t, OfEpoch> epochs_;  // By the number of the configuration.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_EPOCH_GUARDS_H_
