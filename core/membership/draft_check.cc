#include "core/membership/draft_check.h"

#include <cstddef>
#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "core/config.h"
#include "core/membership/safeguards.h"
#include "core/protocol/next_members.h"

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

// The confirmed configuration. A listing lacks the retired keys, the sessions, the indexes of
// formats and the exact locations, so the draft supplies those. Each voter compares them with its
// own, and false ones only void the signature.
Members Confirmed(const Listing& agreed, const Members& draft) {
  Members last{.number = agreed.number,
               .gone = draft.gone,
               .lives = draft.lives,
               .formats = draft.formats,
               .grants = agreed.grants};
  std::erase_if(last.formats,
                [](const auto& each) { return each.second == 0; });
  for (const auto& [id, listed] : agreed.members) {
    const NodeId node(id - 1);
    (listed.is_learner    ? last.listeners
     : listed.is_observer ? last.observers
                          : last.voters)
        .Insert(node);
    std::erase(last.gone, listed.key);
    const auto drafted = draft.machines.find(node);
    last.machines[node] = {listed.key, drafted == draft.machines.end()
                                           ? ""
                                           : drafted->second.place};
  }
  return last;
}

// The only configuration that the command signs for this request.
std::optional<Members> Requested(const ChangeRequest& request,
                                 const Members& draft, const Listing& agreed) {
  const Verb verb = request.verb;
  const Members last = Confirmed(agreed, draft);
  // These two changes name any member.
  const NodeId node = verb == Verb::kGrant || verb == Verb::kUpgrade
                          ? draft.changed
                          : NodeId(request.number - 1);
  // A machine that took the place of another would inherit its grant.
  if (last.All().Contains(node) ==
      (verb == Verb::kAdd || verb == Verb::kObserve))
    return std::nullopt;
  switch (verb) {
    case Verb::kAdd:
      return ListWith(last, node, request.machine, Arrival::kListens);
    case Verb::kObserve:
      return ListWith(last, node, request.machine, Arrival::kObserves);
    case Verb::kReplace:
      return ListWith(last, node, request.machine, Arrival::kReplaces);
    case Verb::kRemove:
      return ListWithout(last, node);
    case Verb::kGrant:
      if (request.name.empty()) break;
      return ListWithGrant(last, node, request.name, request.grant);
    case Verb::kUpgrade:
      // A configuration that changes nothing resets the count of views.
      if (agreed.lacks_views && draft.formats == last.formats &&
          IsAsListed(node, draft, agreed))
        return ListAgain(last, node);
      return ListWithFormat(last, node, request.number);
    case Verb::kLead:
      break;
  }
  return std::nullopt;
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
  if (Requested(request, draft, agreed) != draft) return DraftsSomethingElse();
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
