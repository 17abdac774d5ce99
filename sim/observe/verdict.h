// Verdict: where checkers report the first thing that went wrong in a run.

#ifndef DISTDB_SIM_OBSERVE_VERDICT_H_
#define DISTDB_SIM_OBSERVE_VERDICT_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/base/types.h"

namespace distdb::sim {

// The properties, named as in the specification; then those that only a
// program can break.
enum class Property : uint8_t {
  kAgreement = 1,
  kValidity = 2,
  kIntegrity = 3,
  kTotality = 4,
  kNoFalseConviction = 5,
  kConvergence = 6,
  kReadYourWrites = 7,
  kLiveness = 8,
  kCrash = 9,
  kHang = 10,
  kNondeterminism = 11,
  kMemoryBound = 12,
  kWindowRespected = 13,
  kLastWriteWins = 14,
  kTrueReplies = 15,
  kNodeLinearizability = 16,
  kLinearizability = 17,
  kPayloadsKept = 18,
  kCatchUp = 19,
  kRecovery = 20,
  // Of mode raft (checkers/raft/raft_invariants.h).
  kElectionSafety = 30,
  kLogMatching = 31,
  kCommittedIsDurable = 32,
  kStateMachineSafety = 33,
  kLeaderCompleteness = 34,
  kCommitsOwnTermOnly = 35,
  kSnapshotOfOneIndex = 36,  // checkers/snapshot_of_one_index.h
  kLogTime = 37,             // checkers/log_time.h
  kTrueHistory = 38,         // checkers/true_history.h
  // Of mode ordered (checkers/ordered/ordered_invariants.h).
  kOneLogPerView = 40,
  kDecidedFits = 41,
  kDecidedIsDurable = 42,
  kLockStands = 43,
  kAcceptedIsTold = 44,
  kSafeIsTrue = 45,
  kBeginsWithDecided = 46,
  kSameState = 47,
  // Where members change (checkers/member_invariants.h).
  kOneListPerNumber = 50,
  kChangesEnd = 51,
  kConfigurationIsInLog = 52,  // checkers/raft/raft_invariants.h
  // With etcd clients (checkers/etcd_guarantees.h).
  kEtcdLinearizable = 53,
  kEtcdWatches = 54,
  kEtcdLeases = 55,
  kEtcdPermissions = 56,
  kEtcdProgress = 57,
  kNoEarlyExpiry = 58,  // checkers/no_early_expiry.h
  // Of mode ordered (checkers/ordered/ordered_bounds.h).
  kFetchBound = 59,
  kInitialLogBound = 60,
  // Their checkers defer a violation (see Verdict).
  kFreshReads = 61,
  kQuorumEvidence = 62,
  kAuthenticProofs = 63,
  // Of protocol 2 (checkers/ordered/authorized.h, not_censored.h).
  kAuthorized = 64,
  kWithinQuota = 65,
  kNotCensored = 66,
  kNoLoss = 67,       // checkers/epoch_history.h
  kEpochGuards = 68,  // checkers/epoch_guards.h
  kPeerBudgets = 69,  // checkers/ordered/peer_budgets.h
};

inline constexpr Property kAllProperties[] = {Property::kAgreement,
                                              Property::kValidity,
                                              Property::kIntegrity,
                                              Property::kTotality,
                                              Property::kNoFalseConviction,
                                              Property::kConvergence,
                                              Property::kReadYourWrites,
                                              Property::kLiveness,
                                              Property::kCrash,
                                              Property::kHang,
                                              Property::kNondeterminism,
                                              Property::kMemoryBound,
                                              Property::kWindowRespected,
                                              Property::kLastWriteWins,
                                              Property::kTrueReplies,
                                              Property::kNodeLinearizability,
                                              Property::kLinearizability,
                                              Property::kPayloadsKept,
                                              Property::kCatchUp,
                                              Property::kRecovery,
                                              Property::kElectionSafety,
                                              Property::kLogMatching,
                                              Property::kCommittedIsDurable,
                                              Property::kStateMachineSafety,
                                              Property::kLeaderCompleteness,
                                              Property::kCommitsOwnTermOnly,
                                              Property::kSnapshotOfOneIndex,
                                              Property::kLogTime,
                                              Property::kTrueHistory,
                                              Property::kOneLogPerView,
                                              Property::kDecidedFits,
                                              Property::kDecidedIsDurable,
                                              Property::kLockStands,
                                              Property::kAcceptedIsTold,
                                              Property::kSafeIsTrue,
                                              Property::kBeginsWithDecided,
                                              Property::kSameState,
                                              Property::kOneListPerNumber,
                                              Property::kChangesEnd,
                                              Property::kConfigurationIsInLog,
                                              Property::kEtcdLinearizable,
                                              Property::kEtcdWatches,
                                              Property::kEtcdLeases,
                                              Property::kEtcdPermissions,
                                              Property::kEtcdProgress,
                                              Property::kNoEarlyExpiry,
                                              Property::kFetchBound,
                                              Property::kInitialLogBound,
                                              Property::kFreshReads,
                                              Property::kQuorumEvidence,
                                              Property::kAuthenticProofs,
                                              Property::kAuthorized,
                                              Property::kWithinQuota,
                                              Property::kNotCensored,
                                              Property::kNoLoss,
                                              Property::kEpochGuards,
                                              Property::kPeerBudgets};

// "Agreement", …: what `FAIL … property=` prints.
absl::string_view PropertyName(Property property);

// Adds a property that only this program knows (checkers/own_property.h). To be called
// before anything else, with a name that no other property has.
Property AddPropertyNamed(absl::string_view name);
// Whether it was added.
constexpr bool IsOwn(Property property) {
  return static_cast<uint8_t>(property) >= 128;
}
// All of the above, and then those that were added.
std::vector<Property> AllProperties();
std::optional<Property> FindProperty(absl::string_view name);

struct Violation {
  Property property = Property::kCrash;
  Time at;
  // Those that differ, or that lack something.
  NodeSet nodes;
  // The instance it is about, if it is about one.
  std::optional<InstanceId> instance;
  // One sentence for a person. Further lines may give details.
  std::string what;
  // Of a Crash: the check that failed, "core/journal.h:70: size_ > 0".
  std::string where = {};
  // The request whose reply, at `at`, shows the violation.
  std::optional<RequestId> request = {};

  std::string Summary() const { return what.substr(0, what.find('\n')); }
};

class Verdict {
 public:
  // Only the first violation of a run is kept.
  void Report(Violation violation);
  const std::optional<Violation>& violation() const { return violation_; }
  bool EndsRun() const { return violation_.has_value(); }

  // A rule of the protocol is broken, and has done no harm yet. The run goes on, since the
  // harm tells a reader more. If none comes, Finish reports this.
  void Defer(Violation violation) {
    if (!deferred_.has_value()) deferred_ = std::move(violation);
  }
  void Finish() {
    if (!violation_.has_value()) violation_ = std::move(deferred_);
  }

  // While it is set, a lack of progress is reported as its consequence.
  void SetObstacle(std::optional<Violation> obstacle) {
    obstacle_ = std::move(obstacle);
  }

  // A search took too long. So a run without a violation may have one.
  void GiveUp() { gave_up_ = true; }
  bool gave_up() const { return gave_up_; }

 private:
  std::optional<Violation> violation_;
  std::optional<Violation> deferred_;
  std::optional<Violation> obstacle_;
  bool gave_up_ = false;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_OBSERVE_VERDICT_H_
