// What the engine tells its replica and the operator about itself.

#include <algorithm>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/ordered/engine.h"

namespace distdb::ordered {
namespace {

// A voter may enter a view that the others never reach, since they have withdrawn their suspicion.
// It then serves its clients through the installed view, until f + 1 others have left that too.
bool FollowsInstalledView(const NodeState& node,
                          const ViewChangeMessages& view_changes) {
  const NodeId leader = node.InstalledLeader();
  return view_changes.VotersInLaterViews().size() <= node.quorums().faults &&
         leader != node.self() && node.peers.IsUp(leader) &&
         !node.views.is_abandoned();
}

}  // namespace

absl::Status Engine::Admission() const {
  if (node_.configuration.members().listeners.Contains(node_.self())) {
    return absl::UnavailableError(
        "this node is still catching up; use another node");
  }
  if (certificates_.is_refounded()) {
    return absl::UnavailableError(
        "this node has lost its disk together with other voters, and must not "
        "serve: back up a node that still has the data, and restore that "
        "backup into a new cluster");
  }
  return node_.wal.snapshots().Admission();
}

std::optional<Leadership> Engine::Leads() const {
  if (!node_.views.IsNormal() && FollowsInstalledView(node_, view_changes_))
    return Leadership{node_.InstalledLeader(), node_.installed_view()};
  // A restarted node does not lead the view in which it finds itself.
  const bool has_led = node_.leader() == node_.self() && !node_.views.MayLead();
  if (!node_.views.IsNormal() || has_led)
    return Leadership{std::nullopt, node_.view()};
  return Leadership{node_.leader(), node_.view()};
}

bool Engine::Counts(NodeId node) const {
  if (node_.quorums().voters.Contains(node)) {
    return node == node_.self() ? node_.CanVote()
                                : !readmission_.IsAwaited(node) &&
                                      !certificates_.IsRefounded(node);
  }
  // An observer that has lost its disk may have to wait for a newer checkpoint.
  if (node == node_.self() && LacksState()) return false;
  // Any other member counts once it has the configuration that names it.
  const Index has = node == node_.self() ? node_.log.applied_index()
                                         : node_.peers.CommitIndexOf(node);
  return node_.configuration.members().All().Contains(node) &&
         has >= node_.configuration.first_view().place.index;
}

Seq Engine::Watermark(NodeId origin) const {
  return node_.log.applied_sessions()[origin.value()].seq;
}

PeerView Engine::View(NodeId peer) const {
  return {.up = node_.peers.IsUp(peer),
          .watermarks = node_.log.entries().WritesUpTo(
              std::max(node_.peers.CommitIndexOf(peer),
                       checkpoints_.replicated_index()),
              node_.log.applied_index(), node_.log.applied_sessions())};
}

MemoryUse Engine::Memory() const {
  return {.open_payloads = node_.proposals.bytes(),
          .retained_payloads = node_.log.entries().bytes(),
          .journal = node_.wal.journal().size() * sizeof(Record) +
                     node_.wal.snapshots().payload_bytes()};
}

void Engine::Describe(StateListener& listener) const {
  listener.OnLine("ordered",
                  node_.views.IsNormal() ? "is in" : "is changing to",
                  absl::StrCat("view ", node_.view(), ", led by p",
                               node_.leader().value()));
  if (monitor_.suspected_view() == node_.view()) {
    listener.OnLine("ordered", "leader", "is suspected by this node");
  }
  if (!node_.views.IsNormal() && node_.InstalledLeader() != node_.self()) {
    const char* why = monitor_.Verdict();
    listener.OnLine("ordered", "last leader", why);
  }
  listener.OnLine("ordered", "log",
                  absl::StrCat("up to ", node_.log.last_index(),
                               ", accepted up to ", node_.log.accepted_index(),
                               ", committed up to ", node_.log.commit_index()));
  if (node_.configuration.pending().has_value()) {
    listener.OnLine(
        "ordered", "members",
        absl::StrCat("change at entry ", node_.configuration.pending_index(),
                     ", once enough nodes have endorsed it"));
  }
}

}  // namespace distdb::ordered
