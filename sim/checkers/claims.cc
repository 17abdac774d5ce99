#include "sim/checkers/claims.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/modes.h"
#include "sim/plan/changes.h"

namespace distdb::sim {
namespace {

const PropertyClaim* FindClaim(const ModeRow& mode, Property property) {
  const auto found = std::find_if(
      mode.claims.begin(), mode.claims.end(), [&](const PropertyClaim& claim) {
        return claim.property == PropertyName(property);
      });
  return found == mode.claims.end() ? nullptr : &*found;
}

// Whether raft_invariants.h says it, which looks into the engine of mode raft.
bool IsOfLeaders(Property property) {
  switch (property) {
    case Property::kElectionSafety:
    case Property::kLogMatching:
    case Property::kCommittedIsDurable:
    case Property::kStateMachineSafety:
    case Property::kLeaderCompleteness:
    case Property::kCommitsOwnTermOnly:
    case Property::kConfigurationIsInLog:

      return true;
    default:
      return false;
  }
}

bool IsOfGrantsOrTicks(Property property) {
  return property >= Property::kAuthorized &&
         property <= Property::kNotCensored;
}

// Whether ordered_invariants.h says it.
bool IsOfViews(Property property) {
  return (property >= Property::kOneLogPerView &&
          property <= Property::kSameState) ||
         property == Property::kFetchBound ||
         property == Property::kPeerBudgets ||
         property == Property::kAuthenticProofs ||
         IsOfGrantsOrTicks(property) || property == Property::kInitialLogBound;
}

bool IsOfEtcd(Property property) {
  return property >= Property::kEtcdLinearizable &&
         property <= Property::kEtcdProgress;
}

bool IsOfMembers(Property property) {
  return property == Property::kOneListPerNumber ||
         property == Property::kChangesEnd;
}

bool IsOfEpochs(Property property) {
  return property == Property::kNoLoss || property == Property::kEpochGuards;
}

// The other checkers assume fixed members, and streams that begin at 1.
bool IsCheckedAcrossEpochs(Property property) {
  using enum Property;
  return IsOfMembers(property) || IsOfEpochs(property) ||
         property == kAgreement || property == kConvergence ||
         property == kLiveness || property == kNoFalseConviction;
}

// Whether its checker looks at keys and their values.
bool IsOfKeys(Property property) {
  switch (property) {
    case Property::kConvergence:
    case Property::kReadYourWrites:
    case Property::kLastWriteWins:
    case Property::kTrueReplies:
    case Property::kNodeLinearizability:
      return true;
    default:
      return false;
  }
}

}  // namespace

bool Claims(const Plan& plan, Property property) {
  if (property == Property::kCrash || property == Property::kHang ||
      property == Property::kNondeterminism) {
    return true;
  }
  if (HasEpochChanges(plan)) {
    return IsCheckedAcrossEpochs(property) &&
           (RowOf(plan.config.mode).survives_liars || plan.liars.empty());
  }
  const std::vector<Property>& also = plan.also_claimed;
  if (std::find(also.begin(), also.end(), property) != also.end()) return true;
  const PropertyClaim* claim = FindClaim(RowOf(plan.config.mode), property);
  return claim != nullptr && (claim->when != ClaimedWhile::kNobodyLies ||
                              !HasByzantineMachines(plan));
}

bool IsLiveness(const Plan& plan, Property property) {
  using enum Property;
  static constexpr Property kAll[] = {kTotality,   kConvergence, kLiveness,
                                      kHang,       kCatchUp,     kRecovery,
                                      kChangesEnd, kEtcdProgress};
  if (property == kValidity) return DeclarationOf(plan.config.mode) == nullptr;
  return absl::c_linear_search(kAll, property);
}

bool HasTrueClocks(const Plan& plan, Duration error_max) {
  for (size_t i = 0; i < plan.wall_offset.size(); ++i) {
    const Duration drifted =
        plan.heal_at.value() / 1'000'000 * plan.drift_ppm[i];
    if (std::max(std::abs(plan.wall_offset[i]), std::abs(drifted)) > error_max)
      return false;
  }
  return absl::c_none_of(plan.actions, [&](const Action& action) {
    const auto* const jump = std::get_if<ClockJump>(&action.body);
    return jump != nullptr && !plan.false_clocks.Contains(jump->node);
  });
}

PropertySet CheckedProperties(const Plan& plan) {
  PropertySet checked;
  for (const Property property : AllProperties()) {
    checked[static_cast<size_t>(property)] =
        Claims(plan, property) && property != Property::kNondeterminism &&
        (!IsOfEtcd(property) || plan.etcd_clients != 0) &&
        (!IsOfMembers(property) || HasChanges(plan)) &&
        (property != Property::kWithinQuota ||
         !LastRoster(plan).grants.empty()) &&
        (property != Property::kNoEarlyExpiry || HasTrueClocks(plan)) &&
        (HasEpochChanges(plan) || CheckClaim(plan.config.mode, property).ok());
  }
  return checked;
}

bool MayClaim(const ModeRow& mode, Property property) {
  return FindClaim(mode, property) != nullptr ||
         (HasEpochs(mode.mode) && IsCheckedAcrossEpochs(property)) ||
         property == Property::kNondeterminism;
}

absl::Status CheckClaim(Mode mode, Property property) {
  const ModeRow& row = RowOf(mode);
  absl::string_view lacks;
  if (property == Property::kMemoryBound && row.memory_bound == nullptr &&
      FindClaim(row, property) == nullptr) {
    lacks = "declares no memory bound";
  }
  if (property == Property::kPayloadsKept &&
      FindClaim(row, property) == nullptr) {
    lacks = "does not report which payloads it retains";
  }
  if (IsOfLeaders(property) && mode != Mode::kRaft) lacks = "has no leader";
  if (IsOfViews(property) && mode != Mode::kOrdered) lacks = "has no views";
  const bool is_of_one_log =
      property == Property::kSnapshotOfOneIndex ||
      property == Property::kLogTime || property == Property::kQuorumEvidence ||
      property == Property::kFreshReads ||
      property == Property::kNoEarlyExpiry ||
      property == Property::kTrueHistory || IsOfEtcd(property);
  if (is_of_one_log && FindClaim(row, property) == nullptr) {
    lacks = "has no total order of writes";
  }

  if (IsOfMembers(property) && FindClaim(row, property) == nullptr) {
    lacks = "does not support reconfiguration";
  }
  if (IsOfEpochs(property)) lacks = "has no epochs";
  if (HasEpochs(mode) && (IsOfMembers(property) || IsOfEpochs(property)))
    lacks = "has fixed members without --changes";
  if (row.clients != nullptr && IsOfKeys(property)) {
    lacks = "has no key-value clients";
  }
  // It takes the mode's replicator for what it is written for.
  if (IsOwn(property) && FindClaim(row, property) == nullptr) {
    lacks = "does not list the property in its claims";
  }
  if (lacks.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("mode ", row.name, " ", lacks,
                   ", so it cannot be checked for ", PropertyName(property)));
}

absl::Status CheckClaims() {
  for (const ModeRow& mode : Modes()) {
    for (const PropertyClaim& claim : mode.claims) {
      const std::optional<Property> property = FindProperty(claim.property);
      if (!property.has_value()) {
        return absl::InvalidArgumentError(absl::StrCat(
            "mode ", mode.name, " claims ", claim.property,
            ", which has no checker; call AddProperty for it first, or use one "
            "of ",
            absl::StrJoin(AllProperties(), ", ",
                          [](std::string* out, Property each) {
                            absl::StrAppend(out, PropertyName(each));
                          })));
      }
      if (mode.clients == nullptr) continue;
      absl::Status status = CheckClaim(mode.mode, *property);
      if (!status.ok()) return status;
    }
  }
  return absl::OkStatus();
}

}  // namespace distdb::sim
