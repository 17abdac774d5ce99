#include "sim/checkers/member_invariants.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/next_members.h"
#include "core/replica.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

// Whether `list` differs from `last` by one change, field by field.
bool MakesOneChange(const Members& last, const Members& list) {
  const NodeId node = list.changed;
  Members expected;
  if (!list.changed_grant.empty()) {
    expected = ListWithGrant(last, node, list.changed_grant,
                             FindGrant(list.grants, list.changed_grant));
  } else if (!list.All().Contains(node)) {
    expected = ListWithout(last, node);
    expected.is_new_machine = list.is_new_machine;  // Of no member.
  } else if (list.is_new_machine) {
    const Arrival arrival = last.All().Contains(node)       ? Arrival::kReplaces
                            : list.observers.Contains(node) ? Arrival::kObserves
                                                            : Arrival::kListens;
    expected = ListWith(
        last, node, {.key = absl::StrCat(SignerOfNew(node).value())}, arrival);
  } else if (last.formats.empty() && list.formats.size() == 1) {
    expected = ListWithFormat(last, node, list.formats.begin()->first);
    expected.PlaceAt(list.formats.begin()->second);
  } else {
    if (!last.listeners.Contains(node)) return false;
    expected = ListWithVoter(last, node);
  }
  // Nodes fill this in as they apply the change.
  if (list.is_new_machine && list.lives.contains(node))
    expected.lives[node] = list.lives.at(node);
  return list == expected && (!list.grants.has_value() ||
                              ValidateGrants(*list.grants, list.All()).ok());
}

}  // namespace

MemberInvariants::MemberInvariants(const Population& population,
                                   Verdict* verdict, const Plan& plan,
                                   FindReplica find_replica)
    : StateChecker(population, verdict),
      changes_(ChangesOf(plan)),
      last_(LastRoster(plan)),
      new_liars_(NewLiars(plan)),
      staying_(plan.Returning()),
      find_replica_(std::move(find_replica)),
      looked_at_(static_cast<size_t>(population.nodes)) {
  Members& first = lists_[0];
  first.voters = MembersOf(plan.config);
  if (plan.config.starts_under_grants) first.grants.emplace();
  for (const NodeId node : first.voters)
    first.machines[node].key = absl::StrCat(node.value());
}

void MemberInvariants::OnState(Time at, NodeId node, const Event&,
                               const Effects&, const Replica& replica) {
  const Members& list = *replica.replicator().AppliedMembers();
  const uint32_t before = std::exchange(looked_at_[node.value()], list.number);
  if (list.number == before || list.number == 0) return;
  const std::string applies =
      absl::StrCat("applies configuration ", list.number);
  if (lists_.emplace(list.number, list).first->second != list) {
    Say(Property::kOneListPerNumber, at, node,
        absl::StrCat(applies,
                     ", but a different configuration had this number before"));
  } else if (!WasAskedFor(list)) {
    Say(Property::kOneListPerNumber, at, node,
        absl::StrCat(applies, ", whose change of ", Describe(list.changed),
                     " the operator did not request"));
  } else if (lists_.contains(list.number - 1) &&
             !MakesOneChange(lists_.at(list.number - 1), list)) {
    Say(Property::kOneListPerNumber, at, node,
        absl::StrCat(applies,
                     ", which changes more than the operator requested"));
  }
}

bool MemberInvariants::WasAskedFor(const Members& list) const {
  const bool goes = !list.All().Contains(list.changed);
  // The upgrade command names whichever member it likes.
  const auto previous = lists_.find(list.number - 1);
  const bool upgrades =
      !list.formats.empty() &&
      (previous == lists_.end() || previous->second.formats.empty());
  const auto grants_it = [&](const Change& each) {
    return each.what == Change::What::kGrant &&
           each.name == list.changed_grant &&
           FindGrant(list.grants, each.name) == each.grant;
  };
  if (!list.changed_grant.empty())
    return std::any_of(changes_.begin(), changes_.end(), grants_it);
  return std::any_of(changes_.begin(), changes_.end(), [&](const Change& each) {
    if (each.what == Change::What::kUpgrade && upgrades)
      return !goes && !list.is_new_machine;
    return each.node == list.changed &&
           goes == (each.what == Change::What::kRemove);
  });
}

std::optional<std::pair<NodeId, std::string>> MemberInvariants::FindBehind()
    const {
  // A new machine makes one list, and one more where it comes to vote.
  size_t lists = changes_.size();
  size_t by_liars = 0;
  for (const Change& change : changes_) {
    if (change.what != Change::What::kAdd) continue;
    ++(new_liars_.Contains(change.node) ? by_liars : lists);
  }
  for (const NodeId node : staying_) {
    const Replica* const replica = find_replica_(node);
    if (replica == nullptr) return std::pair(node, "is down");
    const Members& list = *replica->replicator().AppliedMembers();
    const NodeSet voters = list.voters | (list.listeners & new_liars_);
    if (list.number < lists || list.number > lists + by_liars ||
        voters != last_.voters || list.observers != last_.observers) {
      return std::pair(
          node, absl::StrCat("has configuration ", list.number, " of ", lists,
                             ", with the voters ", Describe(list.voters), ","));
    }
    if (list.voters.Contains(node) && !replica->replicator().Counts(node)) {
      return std::pair(node, "is a voter whose vote does not count");
    }
  }
  return std::nullopt;
}

void MemberInvariants::Finish(Time at) {
  const auto behind = FindBehind();
  if (!behind.has_value()) return;
  Say(Property::kChangesEnd, at, behind->first,
      absl::StrCat(behind->second, " at the end of the run"));
}

void MemberInvariants::Say(Property property, Time at, NodeId node,
                           const std::string& what) {
  Report({.property = property,
          .at = at,
          .nodes = NodeSet::Of(node),
          .instance = std::nullopt,
          .what = absl::StrCat(Describe(node), " ", what)});
}

}  // namespace distdb::sim
