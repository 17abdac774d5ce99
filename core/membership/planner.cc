#include "core/membership/planner.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/membership/node_names.h"
#include "core/membership/roster.h"
#include "core/membership/safeguards.h"
#include "core/modes.h"
#include "core/protocol/next_members.h"
#include "core/replica/health.h"
#include "core/replicator.h"

namespace distdb::membership {
namespace {

NodeSet Minus(NodeSet all, NodeSet some) {
  return NodeSet(all.bits() & ~some.bits());
}

NodeSet VotersAway(const MembersView& view) {
  return Minus(view.applied.voters, view.up);
}

// So many of the present voters have to be up.
int VotersNeeded(const MembersView& view) {
  return RowOf(view.mode).nodes_needed(view.applied.voters.size());
}

bool AreTooFewUp(const MembersView& view) {
  return (view.applied.voters & view.up).size() < VotersNeeded(view);
}

// Why that member cannot be told to lead.
absl::Status CheckTransferee(const MembersView& view, NodeId node) {
  const std::string name = Names(NodeSet::Of(node));
  if (view.applied.observers.Contains(node)) {
    return absl::FailedPreconditionError(
        name + " is an observer, and cannot become the leader");
  }
  if (!view.up.Contains(node) || view.lacking.Contains(node) ||
      !view.applied.voters.Contains(node)) {
    return absl::FailedPreconditionError(name +
                                         " is down or still catching up");
  }
  if (AreTooFewUp(view)) {
    return absl::FailedPreconditionError(
        absl::StrCat("too few voters are up to elect a leader: start ",
                     Names(VotersAway(view)), " first"));
  }
  return absl::OkStatus();
}

// Why the members cannot change now, whatever is asked for.
absl::Status CheckMoment(const MembersView& view, NodeId changed) {
  if (!view.leader.has_value()) {
    const NodeSet away = VotersAway(view);
    return absl::UnavailableError(absl::StrCat(
        "the cluster has no leader",
        away.empty() ? ""
                     : absl::StrCat(": ", NamesAre(away),
                                    " down, and a quorum must be up")));
  }
  if (view.last.number != view.applied.number) {
    return absl::UnavailableError(
        absl::StrCat("another membership change is in progress, for node ",
                     view.last.changed.value() + 1, "; retry shortly"));
  }
  const NodeSet listeners = view.applied.listeners.Without(changed);
  if (!listeners.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        NamesAre(listeners), " still catching up: wait for it, or remove it"));
  }
  return absl::OkStatus();
}

// Whether enough are left to go on with `next`, where the word of `out` does not count.
absl::Status CheckRest(const MembersView& view, const Members& next,
                       NodeSet out) {
  const ModeRow& mode = RowOf(view.mode);
  const int voters = next.voters.size();
  const NodeSet there = Minus(next.voters & view.up, view.lacking | out);
  if (there.size() < mode.nodes_needed(voters)) {
    const NodeSet missing = Minus(Minus(next.voters, there), out);
    return absl::FailedPreconditionError(absl::StrCat(
        "the change would leave too few up-to-date voters for a quorum",
        missing.empty()
            ? std::string(": add another node first")
            : absl::StrCat(": ", NamesAre(missing),
                           " down or still catching up; start or wait for ",
                           missing.size() == 1 ? "it" : "them", " first")));
  }
  if (AreTooFewUp(view)) {
    return absl::UnavailableError(
        absl::StrCat(NamesAre(VotersAway(view)), " down, and ",
                     VotersNeeded(view), " of ", view.applied.voters.size(),
                     " voters must be up for a membership change"));
  }
  return absl::OkStatus();
}

Availability AvailabilityIn(const MembersView& view) {
  return {.members = view.applied.All(),
          .voters = view.applied.voters,
          .up = view.up};
}

uint32_t FormatSupportedBy(const MembersView& view, NodeId node) {
  const auto format = view.supported_formats.find(node);
  return format == view.supported_formats.end() ? 0 : format->second;
}

// With its machines, which the first list takes from the configuration.
Members NamedMembers(const MembersView& view) {
  Members named = view.applied;
  if (named.number > 0) return named;
  // A joining machine's files may lack founders that have gone since.
  for (const auto& [node, entry] : view.tracker.initial_roster()) {
    if (named.All().Contains(node)) named.machines[node] = entry.machine;
  }
  return named;
}

absl::StatusOr<ChangeMembers> DraftUpgrade(const MembersView& view,
                                           const ChangeRequest& request) {
  const uint32_t format = request.number;
  const NodeId any = view.leader.value_or(NodeId());
  if (format <= view.entry_format && view.lacks_views) {
    if (absl::Status status = CheckMoment(view, any); !status.ok())
      return status;
    return ChangeMembers{ListAgain(NamedMembers(view), any)};
  }
  if (format < kEntryFormat4 || format > LatestEntryFormat(view.mode) ||
      format <= view.entry_format) {
    return absl::FailedPreconditionError(
        absl::StrCat("the cluster has entry format ", view.entry_format,
                     ", and the latest that this node supports is ",
                     LatestEntryFormat(view.mode),
                     "; run the command with the same release as the nodes"));
  }
  absl::Status status = CheckMoment(view, any);
  Availability cluster = AvailabilityIn(view);
  cluster.outdated = (cluster.members & view.up).Where([&](NodeId node) {
    return FormatSupportedBy(view, node) < format;
  });
  // In mode ordered --yes overrides this: a Byzantine member can claim any release.
  if (view.mode == Mode::kRaft)
    status.Update(CheckNoneIsOld(cluster.outdated, format));
  status.Update(CheckSafeguards(view.mode, request, cluster));
  if (Minus(cluster.voters & view.up, cluster.outdated).size() <
      VotersNeeded(view)) {
    status.Update(absl::FailedPreconditionError(absl::StrCat(
        VotersNeeded(view), " voters must be up and running this release")));
  }
  if (!status.ok()) return status;
  return ChangeMembers{ListWithFormat(NamedMembers(view), any, format)};
}

absl::StatusOr<ChangeMembers> DraftGrant(const MembersView& view,
                                         const ChangeRequest& request) {
  if (view.mode != Mode::kOrdered) {
    return absl::FailedPreconditionError(
        "grants need mode ordered; in this mode, limit clients with `distdb "
        "user`");
  }
  if (view.entry_format < kEntryFormat3) return ReadOnlyUntilUpgrade();
  const NodeId any = view.leader.value_or(NodeId());
  if (absl::Status status = CheckMoment(view, any); !status.ok()) return status;
  if (FindGrant(view.applied.grants, request.name) == request.grant) {
    return absl::AlreadyExistsError("the grants are already as requested");
  }
  Members next =
      ListWithGrant(NamedMembers(view), any, request.name, request.grant);
  absl::Status status =
      ValidateGrants(next.grants.value_or(Grants()), next.All());
  status.Update(CheckRest(view, next, NodeSet()));
  if (!status.ok()) return status;
  return ChangeMembers{std::move(next)};
}

}  // namespace

MembersView ViewOf(const Replica& replica, const Tracker& tracker,
                   NodeSet connected, Time now) {
  const Replicator& replicator = replica.replicator();
  const NodeSet up = connected.With(replica.config().self);
  const auto is_expected = [&](NodeId node) {
    return !up.Contains(node) && !replicator.Counts(node);
  };
  std::map<NodeId, uint32_t> formats;
  for (const NodeId node : up) formats[node] = kLatestEntryFormat;
  return {
      .mode = replica.config().mode,
      .tracker = tracker,
      .applied = *replicator.AppliedMembers(),
      .last = *replicator.LastMembers(),
      .up = up,
      .lacking = HealthOf(replica, up, now).lacking,
      .expected = replica.Members().Where(is_expected),
      // Without a leader, a command asks a node whose configuration is current.
      .leader = tracker.IsJoining()
                    ? std::nullopt
                    : LeadershipOf(replica).value_or(Leadership()).leader,
      .entry_format = replica.EntryFormat(),
      .supported_formats = std::move(formats),
      .lacks_views = replicator.LacksViews()};
}

Listing ListingOf(const MembersView& view) {
  using State = Listed::State;
  Listing listing{.number = view.applied.number,
                  .entry_format = view.entry_format,
                  .grants = view.applied.grants,
                  .lacks_views = view.lacks_views,
                  .is_joining = !view.tracker.was_member()};
  // The roster would also show machines that are not committed yet.
  for (const auto& [node, machine] : NamedMembers(view).machines) {
    const bool is_up = view.up.Contains(node);
    listing.members[node.value() + 1] = {
        .key = machine.key,
        .location = LocationOf(machine),
        .state = view.expected.Contains(node)  ? State::kExpected
                 : !is_up                      ? State::kDown
                 : view.lacking.Contains(node) ? State::kFilling
                                               : State::kUp,
        .is_learner = view.applied.listeners.Contains(node),
        .is_observer = view.applied.observers.Contains(node),
        .leads = is_up && view.leader == node,
        .supported_format = FormatSupportedBy(view, node)};
  }
  return listing;
}

std::string ChangeUnderWay(const MembersView& view) {
  if (view.last.number != view.applied.number) {
    return absl::StrCat("node ", view.last.changed.value() + 1,
                        " is about to change");
  }
  const NodeSet waits =
      (view.last.listeners | view.expected | view.lacking) & view.last.All();
  if (waits.empty()) return "none";
  return absl::StrCat(Names(waits), waits.size() == 1 ? " is" : " are",
                      " still catching up");
}

absl::StatusOr<std::variant<ChangeMembers, LetLead>> PlanChange(
    const MembersView& view, const ChangeRequest& request) {
  const auto& [verb, number, machine, is_sure, name, grant] = request;
  if (verb == Verb::kGrant) return DraftGrant(view, request);
  DISTDB_CHECK(number >= 1 && number <= kNodesMax,
               "the caller checks the number");
  if (verb == Verb::kUpgrade) return DraftUpgrade(view, request);
  const NodeId node(number - 1);
  const bool adds = verb == Verb::kAdd || verb == Verb::kObserve;
  const bool is_member = view.applied.All().Contains(node);
  if (adds && is_member) {
    return absl::AlreadyExistsError(
        absl::StrCat("node ", number, " is already a member"));
  }
  if (!adds && !is_member) {
    return absl::NotFoundError(
        absl::StrCat("node ", number, " is not a member"));
  }
  if (verb == Verb::kLead) {
    if (absl::Status status = CheckTransferee(view, node); !status.ok())
      return status;
    return LetLead{node};
  }
  if (absl::Status status = CheckMoment(view, node); !status.ok()) {
    return status;
  }
  Members next = NamedMembers(view);
  NodeSet out;
  if (verb == Verb::kRemove) {
    next = ListWithout(std::move(next), node);
    if (next.voters.empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "node ", number, " is the only voter: add another voter first"));
    }
  } else {
    for (const auto& [other, known] : next.machines) {
      if (known.key == machine.key) {
        return absl::AlreadyExistsError(
            absl::StrCat("node ", other.value() + 1,
                         " already has that key; generate a new one"));
      }
    }
    if (absl::c_linear_search(view.applied.gone, machine.key)) {
      return absl::AlreadyExistsError(
          "that key belongs to a removed or replaced node; generate a new one");
    }
    if (verb == Verb::kReplace) out = NodeSet::Of(node);
    next = ListWith(std::move(next), node, machine,
                    verb == Verb::kAdd       ? Arrival::kListens
                    : verb == Verb::kObserve ? Arrival::kObserves
                                             : Arrival::kReplaces);
  }
  absl::Status status = CheckRest(view, next, out);
  status.Update(CheckSafeguards(view.mode, request, AvailabilityIn(view)));
  if (!status.ok()) return status;
  return ChangeMembers{std::move(next)};
}

}  // namespace distdb::membership
