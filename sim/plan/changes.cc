#include "sim/plan/changes.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/config.h"
#include "core/modes.h"
#include "core/protocol/signer.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

using What = Change::What;

Roster FirstRoster(const Plan& plan) {
  return {.voters = MembersOf(plan.config),
          .has_latest_format = FirstEntryFormat(plan.config) >=
                               LatestEntryFormat(plan.config.mode)};
}

// Empty: nothing.
std::string WhatIsWrong(const Plan& plan, const Roster& roster,
                        const Change& change) {
  const bool comes = change.what == What::kAdd || change.what == What::kObserve;
  if (comes == roster.All().Contains(change.node)) {
    return comes ? "is already a member; remove it from `members`"
                 : "is not a member at that point; changes are applied in file "
                   "order";
  }
  if (change.what == What::kUpgrade && roster.has_latest_format)
    return "already uses the latest entry format; remove this change";
  if (change.what == What::kGrant) {
    if (plan.config.mode != Mode::kOrdered)
      return "does not support grants; set `mode: ORDERED`";
    if (FindGrant(roster.grants, change.name) == change.grant)
      return "already has these grants; remove this change";
    Roster next = roster;
    next.Apply(change);
    const absl::Status valid = ValidateGrants(next.grants, next.All());
    if (!valid.ok())
      return absl::StrCat("rejects the grant: ", valid.message());
  }
  if (!change.BringsMachine()) return "";
  if ((plan.liars & MembersOf(plan.config)).Contains(change.node))
    return "is Byzantine from the start, and cannot get a new machine; choose "
           "another node";
  const auto is_it = [&](const LeftOut& out) {
    return out.node == change.node;
  };
  if (plan.dead.Contains(change.node) ||
      std::any_of(plan.left_out.begin(), plan.left_out.end(), is_it)) {
    return "is permanently down or in `left_out`; to replace its machine, use "
           "`lose_disk { new_machine: true }`";
  }
  if (roster.renewed.Contains(change.node)) {
    return "already got a new machine, and a run allows only one per node; "
           "choose another node";
  }
  return "";
}

}  // namespace

std::vector<Change> ChangesOf(const Plan& plan) {
  std::vector<Change> changes;
  for (const Action& action : plan.actions) {
    const Change* change = std::get_if<Change>(&action.body);
    if (change != nullptr) changes.push_back(*change);
  }
  return changes;
}

bool HasChanges(const Plan& plan) {
  return !plan.config.members.empty() || !ChangesOf(plan).empty();
}

bool HasEpochs(Mode mode) {
  return mode == Mode::kBracha || mode == Mode::kBroadcast;
}

bool HasEpochChanges(const Plan& plan) {
  return HasEpochs(plan.config.mode) && !plan.config.members.empty();
}

void Roster::Apply(const Change& change) {
  if (change.what == What::kRemove) {
    voters.Erase(change.node);
    observers.Erase(change.node);
    for (auto& [name, grant] : grants) grant.nodes.Erase(change.node);
    return;
  }
  if (change.what == What::kGrant) grants.erase(change.name);
  if (change.grant.has_value()) grants[change.name] = *change.grant;
  if (change.what == What::kUpgrade) has_latest_format = true;
  if (change.BringsMachine()) renewed.Insert(change.node);
  if (change.what == What::kAdd) voters.Insert(change.node);
  if (change.what == What::kObserve) observers.Insert(change.node);
}

Roster LastRoster(const Plan& plan) {
  Roster roster = FirstRoster(plan);
  for (const Change& change : ChangesOf(plan)) roster.Apply(change);
  return roster;
}

NodeId SignerOfNew(NodeId node) {
  constexpr uint32_t kFirst = 100;
  static_assert(kFirst > kOperator.value());
  return NodeId(kFirst + node.value());
}

NodeSet NewLiars(const Plan& plan) {
  return NodeSet(plan.liars.bits() & ~MembersOf(plan.config).bits());
}

NodeId SignerOfLiar(const Plan& plan, NodeId liar) {
  return NewLiars(plan).Contains(liar) ? SignerOfNew(liar) : liar;
}

void FindRolesOfChanges(Plan& plan) {
  const Roster last = LastRoster(plan);
  plan.outsiders = NodeSet::FirstN(plan.nodes()).Where([&](NodeId node) {
    return !last.All().Contains(node);
  });
  plan.amnesiacs = plan.amnesiacs | (last.renewed & MembersOf(plan.config));
}

std::optional<WrongChange> FindWrongChange(const Plan& plan) {
  Roster roster = FirstRoster(plan);
  NodeSet under_way;
  NodeSet stay;  // However the changes under way overtake each other.
  size_t number = 0;
  for (const Change& change : ChangesOf(plan)) {
    if (number == 0 || !change.at_once) {
      under_way = NodeSet();
      stay = roster.voters;
    }
    if (change.what == What::kRemove) stay.Erase(change.node);
    std::string why = WhatIsWrong(plan, roster, change);
    if (under_way.Contains(change.node))
      why = "has another change in progress; remove `at_once`";
    if (stay.empty()) why = "is the last voter; add another voter first";
    if (!why.empty()) {
      return WrongChange{number, absl::StrCat(Describe(change.node), " ", why)};
    }
    under_way.Insert(change.node);
    roster.Apply(change);
    ++number;
  }
  return std::nullopt;
}

NodeSet FaultyOf(const Plan& plan) {
  NodeSet faulty = plan.liars | plan.dead | plan.amnesiacs | plan.false_clocks;
  for (const LeftOut& out : plan.left_out) faulty.Insert(out.node);
  return faulty;
}

std::optional<NodeSet> FindTooFaulty(const Plan& plan) {
  const NodeSet faulty = FaultyOf(plan);
  const auto survives = [&](NodeSet voters) {
    return !voters.empty() &&
           (voters & faulty).size() <=
               RowOf(plan.config.mode).faults_max(voters.size());
  };
  Roster roster = FirstRoster(plan);
  // Of the changes under way, those come first that do harm.
  Roster worst = roster;
  for (const Change& change : ChangesOf(plan)) {
    if (!survives(worst.voters)) break;
    if (!change.at_once) worst = roster;
    roster.Apply(change);
    if (faulty.Contains(change.node) != (change.what == What::kRemove)) {
      worst.Apply(change);
    }
  }
  if (survives(worst.voters)) return std::nullopt;
  return worst.voters;
}

std::string ChangePhrase(const Change& change) {
  if (change.what == What::kUpgrade) return "upgrade the entry format";
  if (change.what == What::kGrant) {
    if (!change.grant.has_value()) return "remove the grant " + change.name;
    return absl::StrCat("grant ", change.name, " to ",
                        Describe(change.grant->nodes), ": ",
                        absl::StrJoin(change.grant->prefixes, "* "), "*, ",
                        change.grant->quota, " bytes");
  }
  static constexpr const char* kVerbs[] = {"add ", "add the observer ",
                                           "replace ", "remove "};
  return absl::StrCat(kVerbs[static_cast<size_t>(change.what)],
                      Describe(change.node));
}

bool HasByzantineMachines(const Plan& plan) {
  return !plan.liars.empty() ||
         std::any_of(plan.actions.begin(), plan.actions.end(),
                     [](const Action& action) {
                       const LoseDisk* const lost =
                           std::get_if<LoseDisk>(&action.body);
                       return lost != nullptr && lost->tamper_seed != 0;
                     });
}

}  // namespace distdb::sim
