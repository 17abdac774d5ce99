#include "sim/observe/verdict.h"

#include <iterator>

#include "absl/algorithm/container.h"
#include "core/base/check.h"

namespace distdb::sim {
namespace {

constexpr size_t kFirstOwn = 128;
static_assert(IsOwn(Property{kFirstOwn}) && !IsOwn(Property{kFirstOwn - 1}));

// Of those that were added, ascending by number.
std::vector<std::string>& OwnNames() {
  static std::vector<std::string> names;
  return names;
}

}  // namespace

Property AddPropertyNamed(absl::string_view name) {
  DISTDB_CHECK(!FindProperty(name).has_value() && !name.empty(),
               "a property has a name of its own");
  DISTDB_CHECK(OwnNames().size() < kFirstOwn, "there is a number for it");
  OwnNames().emplace_back(name);
  return static_cast<Property>(kFirstOwn + OwnNames().size() - 1);
}

std::vector<Property> AllProperties() {
  std::vector<Property> all(std::begin(kAllProperties),
                            std::end(kAllProperties));
  for (size_t i = 0; i < OwnNames().size(); ++i) {
    all.push_back(static_cast<Property>(kFirstOwn + i));
  }
  return all;
}

absl::string_view PropertyName(Property property) {
  switch (property) {
    case Property::kAgreement:
      return "Agreement";
    case Property::kValidity:
      return "Validity";
    case Property::kIntegrity:
      return "Integrity";
    case Property::kTotality:
      return "Totality";
    case Property::kNoFalseConviction:
      return "NoFalseConviction";
    case Property::kConvergence:
      return "Convergence";
    case Property::kReadYourWrites:
      return "ReadYourWrites";
    case Property::kLiveness:
      return "Liveness";
    case Property::kCrash:
      return "Crash";
    case Property::kHang:
      return "Hang";
    case Property::kNondeterminism:
      return "Nondeterminism";
    case Property::kMemoryBound:
      return "MemoryBound";
    case Property::kWindowRespected:
      return "WindowRespected";
    case Property::kLastWriteWins:
      return "LastWriteWins";
    case Property::kTrueReplies:
      return "TrueReplies";
    case Property::kNodeLinearizability:
      return "NodeLinearizability";
    case Property::kLinearizability:
      return "Linearizability";
    case Property::kPayloadsKept:
      return "PayloadsKept";
    case Property::kCatchUp:
      return "CatchUp";
    case Property::kRecovery:
      return "Recovery";
    case Property::kElectionSafety:
      return "ElectionSafety";
    case Property::kLogMatching:
      return "LogMatching";
    case Property::kCommittedIsDurable:
      return "CommittedIsDurable";
    case Property::kStateMachineSafety:
      return "StateMachineSafety";
    case Property::kLeaderCompleteness:
      return "LeaderCompleteness";
    case Property::kCommitsOwnTermOnly:
      return "CommitsOwnTermOnly";
    case Property::kSnapshotOfOneIndex:
      return "SnapshotOfOneIndex";
    case Property::kLogTime:
      return "LogTime";
    case Property::kEtcdLinearizable:
      return "EtcdLinearizable";
    case Property::kEtcdWatches:
      return "EtcdWatches";
    case Property::kEtcdLeases:
      return "EtcdLeases";
    case Property::kEtcdPermissions:
      return "EtcdPermissions";
    case Property::kEtcdProgress:
      return "EtcdProgress";
    case Property::kNoEarlyExpiry:
      return "NoEarlyExpiry";
    case Property::kFetchBound:
      return "FetchBound";
    case Property::kInitialLogBound:
      return "InitialLogBound";
    case Property::kFreshReads:
      return "FreshReads";
    case Property::kQuorumEvidence:
      return "QuorumEvidence";
    case Property::kAuthenticProofs:
      return "AuthenticProofs";
    case Property::kAuthorized:
      return "Authorized";
    case Property::kWithinQuota:
      return "WithinQuota";
    case Property::kNotCensored:
      return "NotCensored";
    case Property::kNoLoss:
      return "NoLoss";
    case Property::kEpochGuards:
      return "EpochGuards";
    case Property::kPeerBudgets:
      return "PeerBudgets";
    case Property::kTrueHistory:
      return "TrueHistory";
    case Property::kOneLogPerView:
      return "OneLogPerView";
    case Property::kDecidedFits:
      return "DecidedFits";
    case Property::kDecidedIsDurable:
      return "DecidedIsDurable";
    case Property::kLockStands:
      return "LockStands";
    case Property::kAcceptedIsTold:
      return "AcceptedIsTold";
    case Property::kSafeIsTrue:
      return "SafeIsTrue";
    case Property::kBeginsWithDecided:
      return "BeginsWithDecided";
    case Property::kSameState:
      return "SameState";
    case Property::kOneListPerNumber:
      return "OneListPerNumber";
    case Property::kChangesEnd:
      return "ChangesEnd";
    case Property::kConfigurationIsInLog:
      return "ConfigurationIsInLog";
  }
  const size_t own = static_cast<size_t>(property) - kFirstOwn;
  return own < OwnNames().size() ? absl::string_view(OwnNames()[own]) : "?";
}

std::optional<Property> FindProperty(absl::string_view name) {
  for (const Property property : AllProperties()) {
    if (PropertyName(property) == name) return property;
  }
  return std::nullopt;
}

void Verdict::Report(Violation violation) {
  static constexpr Property kOfProgress[] = {
      Property::kLiveness, Property::kTotality,   Property::kConvergence,
      Property::kRecovery, Property::kChangesEnd, Property::kHang};
  if (violation_.has_value()) return;
  if (obstacle_.has_value() &&
      absl::c_linear_search(kOfProgress, violation.property)) {
    violation.property = obstacle_->property;
    violation.what = obstacle_->what + ": " + violation.what;
  }
  violation_ = std::move(violation);
}

}  // namespace distdb::sim
