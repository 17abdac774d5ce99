#include "core/membership/draft_check.h"

#include <cstddef>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "core/config.h"
#include "core/membership/safeguards.h"

namespace distdb::membership {
namespace {

// Whether the node keeps its key, its addresses and its role.
bool IsAsListed(NodeId node, const Members& draft, const Listing& agreed) {
  if (!draft.machines.contains(node)) return false;
  const Machine& machine = draft.machines.at(node);
  const Listed* const listed = agreed.Find(node.value() + 1, machine.key);
  const Location at = LocationOf(machine);
  // Every later configuration, and every attestation, would repeat any padding.
  constexpr size_t kSinceBytesMax = 22;
  return listed != nullptr &&
         machine.place.size() <= at.peer_address.size() +
                                     at.client_address.size() +
                                     kSinceBytesMax &&
         listed->is_learner == draft.listeners.Contains(node) &&
         at.peer_address == listed->location.peer_address &&
         at.client_address == listed->location.client_address;
}

bool MakesTheChange(const ChangeRequest& request, const Members& draft,
                    const Listing& agreed) {
  const Verb verb = request.verb;
  if (draft.changed_grant != request.name) return false;
  if (verb == Verb::kGrant)
    return !request.name.empty() &&
           FindGrant(draft.grants, request.name) == request.grant;
  if (verb == Verb::kUpgrade) {
    // A configuration that changes nothing resets the count of views.
    if (agreed.lacks_views && !draft.is_new_machine &&
        IsAsListed(draft.changed, draft, agreed))
      return true;
    const auto format = draft.formats.find(request.number);
    return format != draft.formats.end() && format->second == 0;
  }
  const NodeId node(request.number - 1);
  if (draft.changed != node) return false;
  if (verb == Verb::kRemove) return !draft.All().Contains(node);
  // A machine that took the place of another would inherit its grant.
  if (agreed.members.contains(request.number) != (verb == Verb::kReplace))
    return false;
  const NodeSet role = verb == Verb::kAdd       ? draft.listeners
                       : verb == Verb::kObserve ? draft.observers
                                                : draft.All();
  return draft.is_new_machine && role.Contains(node) &&
         draft.machines.contains(node) &&
         draft.machines.at(node) == request.machine;
}

// No configuration before the first one names machines, so the voters cannot compare these.
bool KeepsFirstMachines(const Members& draft, const Listing& agreed) {
  return absl::c_all_of(draft.gone,
                        [&](const std::string& key) {
                          return agreed.Find(draft.changed.value() + 1, key) !=
                                 nullptr;
                        }) &&
         absl::c_all_of(draft.machines, [&](const auto& each) {
           return (draft.is_new_machine && each.first == draft.changed) ||
                  IsAsListed(each.first, draft, agreed);
         });
}

Availability AvailabilityAsListed(const ChangeRequest& request,
                                  const Listing& agreed) {
  Availability cluster;
  for (const auto& [id, listed] : agreed.members) {
    const NodeId node(id - 1);
    cluster.members.Insert(node);
    if (listed.IsVoter()) cluster.voters.Insert(node);
    if (listed.IsConnected()) cluster.up.Insert(node);
    if (listed.IsConnected() && request.verb == Verb::kUpgrade &&
        listed.supported_format < request.number)
      cluster.outdated.Insert(node);
  }
  return cluster;
}

}  // namespace

absl::Status CheckDraft(const ChangeRequest& request, const Members& draft,
                        const Listing& agreed) {
  // A signature for a later number could be used to undo a later change.
  if (draft.number != agreed.number + 1 ||
      (draft.number == 1 && !KeepsFirstMachines(draft, agreed)))
    return absl::UnavailableError(
        "the contacted node's membership configuration differs from that of "
        "the other nodes");
  if (!MakesTheChange(request, draft, agreed)) return DraftsSomethingElse();
  const bool only_resets_views =
      request.verb == Verb::kUpgrade &&
      absl::c_none_of(draft.formats,
                      [](const auto& each) { return each.second == 0; });
  return only_resets_views
             ? absl::OkStatus()
             : CheckSafeguards(Mode::kOrdered, request,
                               AvailabilityAsListed(request, agreed));
}

absl::Status DraftsSomethingElse() {
  return absl::DataLossError(
      "the contacted node proposed a different change from the one requested; "
      "choose another node with --addr");
}

}  // namespace distdb::membership
