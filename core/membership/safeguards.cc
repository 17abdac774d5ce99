#include "core/membership/safeguards.h"

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "core/membership/node_names.h"
#include "core/modes.h"

namespace distdb::membership {
namespace {

NodeSet DownAmong(NodeSet nodes, const Availability& cluster) {
  return NodeSet(nodes.bits() & ~cluster.up.bits());
}

absl::Status CheckReplacement(NodeId node, const Availability& cluster) {
  if (!cluster.up.Contains(node)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "node ", node.value() + 1,
      cluster.voters.Contains(node)
          ? " is up, and the cluster would tolerate one failure fewer until "
            "its replacement has caught up. Add a node and then remove this "
            "one, or pass --yes"
          : " is up, and replacing it would disconnect its clients; pass --yes "
            "to proceed"));
}

absl::Status CheckRemoval(const ModeRow& mode, NodeId node,
                          const Availability& cluster) {
  const NodeSet down = DownAmong(cluster.voters, cluster);
  if ((cluster.voters & cluster.up).Contains(node) && !down.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "node ", node.value() + 1, " is up, but ", NamesAre(down),
        " down. Start or remove the nodes that are down first, or pass --yes"));
  }
  const int voters = cluster.voters.Without(node).size();
  if (!mode.IsBestEffort() && mode.faults_max(cluster.voters.size()) > 0 &&
      mode.faults_max(voters) == 0) {
    return absl::FailedPreconditionError(absl::StrCat(
        "with ", voters, voters == 1 ? " node" : " nodes", ", mode ", mode.name,
        mode.survives_liars
            ? " tolerates no Byzantine node, and may stall if a node is down"
            : " tolerates no node failure",
        "; pass --yes to proceed"));
  }
  return absl::OkStatus();
}

absl::Status CheckFormatSwitch(uint32_t format, const Availability& cluster) {
  absl::Status status = CheckNoneIsOld(cluster.outdated, format);
  const NodeSet down = DownAmong(cluster.members, cluster);
  if (!down.empty()) {
    status.Update(absl::FailedPreconditionError(
        absl::StrCat(NamesAre(down),
                     " down, and could rejoin only with this release: start or "
                     "remove the nodes that are down first, or pass --yes")));
  }
  return status;
}

}  // namespace

absl::Status CheckSafeguards(Mode mode, const ChangeRequest& request,
                             const Availability& cluster) {
  if (request.is_sure) return absl::OkStatus();
  switch (request.verb) {
    case Verb::kReplace:
      return CheckReplacement(NodeId(request.number - 1), cluster);
    case Verb::kRemove:
      return CheckRemoval(RowOf(mode), NodeId(request.number - 1), cluster);
    case Verb::kUpgrade:
      return CheckFormatSwitch(request.number, cluster);
    default:
      return absl::OkStatus();
  }
}

absl::Status CheckNoneIsOld(NodeSet old, uint32_t format) {
  if (old.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(Names(old), old.size() == 1 ? " runs" : " run",
                   " an older release without entry format ", format,
                   ": upgrade ", old.size() == 1 ? "it" : "them", " first"));
}

}  // namespace distdb::membership
