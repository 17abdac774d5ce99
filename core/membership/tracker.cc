#include "core/membership/tracker.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/modes.h"

namespace distdb::membership {

Tracker::Tracker(Mode mode, NodeId self, Roster roster, Duration farewell)
    : mode_(mode),
      self_(self),
      farewell_(farewell),
      initial_(std::move(roster)),
      roster_(initial_),
      was_member_(!initial_.at(self).joins),
      weak_quorum_(QuorumInForce()) {}

bool Tracker::Accepts(NodeId node, const std::string& key) const {
  const auto found = roster_.find(node);
  return found != roster_.end() && found->second.machine.key == key;
}

bool Tracker::IsListedIn(const std::map<NodeId, Machine>& machines) const {
  return machines.contains(self_) && machines.at(self_).key == key();
}

bool Tracker::IsJoining() const {
  return !was_member_ && !IsListedIn(last_.machines);
}

bool Tracker::TrustsOnlyFiles() const {
  return RowOf(mode_).survives_liars && IsJoining();
}

bool Tracker::HasAppliedRemoval() const {
  // Being absent proves nothing: a new machine also replays the configurations
  // from before it joined.
  return absl::c_linear_search(applied_.gone, key());
}

bool Tracker::Observe(const Members& applied, const Members& last, Time now) {
  // In raft, an uncommitted configuration can be replaced by another one.
  if (applied.number == applied_.number && last.number == last_.number &&
      (last.number == applied.number || last == last_)) {
    return false;
  }
  applied_ = applied;
  last_ = last;
  was_member_ = was_member_ || IsListedIn(applied.machines);
  weak_quorum_ = QuorumInForce();
  for (const auto& [peer, each] : announcements_) MaybeBelieve(each);
  UpdateLeaving();
  replaced_ = NodesOf(roster_).Without(self_).Where([&](NodeId node) {
    return !TrustsOnlyFiles() && last.machines.contains(node) &&
           !Accepts(node, last.machines.at(node).key);
  });
  relink_at_ = Departing().empty() ? now : now + farewell_;
  return true;
}

NodeSet Tracker::Departing() const {
  NodeSet staying = applied_.All() | last_.All();
  if (IsJoining()) staying.Insert(self_);
  return NodesOf(roster_).Where(
      [&](NodeId node) { return !staying.Contains(node); });
}

// --- Reports of peers ---

WeakQuorum Tracker::QuorumInForce() const {
  const ModeRow& mode = RowOf(mode_);
  if (!mode.survives_liars) return {};
  KeysByNode voters;
  if (last_.number == 0 || TrustsOnlyFiles()) {
    // The files do not say whether this machine votes. If it does, f may be larger.
    for (const NodeId node : FoundersOf(initial_, mode_).With(self_)) {
      voters[node] = initial_.at(node).machine.key;
    }
  } else {
    for (const auto& [node, machine] : last_.machines) {
      if (last_.voters.Contains(node)) voters[node] = machine.key;
    }
  }
  const int faults = mode.Liars(static_cast<int>(voters.size()));
  return {std::move(voters), faults};
}

bool Tracker::AddSender(NodeId peer, KeysByNode& senders) const {
  const auto sender = roster_.find(peer);
  if (sender == roster_.end()) return false;
  senders[peer] = sender->second.machine.key;
  return true;
}

bool Tracker::HandleAnnouncement(NodeId from, Announcement announcement,
                                 Time now) {
  if (!AddSender(from, announced_by_)) return false;
  announcements_[from] = std::move(announcement);
  if (!MaybeBelieve(announcements_[from])) return false;
  UpdateLeaving();
  relink_at_ = now;
  return true;
}

bool Tracker::MaybeBelieve(const Announcement& announcement) {
  // The latest one counts: a removed node may still announce an earlier one.
  if (announcement.number <= std::max(last_.number, later_.number))
    return false;
  // One without this machine may be older than its files, and name retired keys.
  if (TrustsOnlyFiles() && !IsListedIn(announcement.machines)) return false;
  KeysByNode senders;
  for (const auto& [peer, each] : announcements_) {
    if (each == announcement) senders[peer] = announced_by_.at(peer);
  }
  if (!weak_quorum_.IsMetBy(senders)) return false;
  later_ = announcement;
  return true;
}

void Tracker::UpdateLeaving() {
  // In mode ordered, a voter that leaves is the last one to apply its removal.
  is_leaving_ =
      HasAppliedRemoval() || (was_member_ && later_.number > last_.number &&
                              !later_.machines.contains(self_));
}

void Tracker::HandleRejection(NodeId peer) {
  AddSender(peer, rejected_by_);
  if (!weak_quorum_.IsMetBy(rejected_by_)) return;
  status_.Update(absl::FailedPreconditionError(absl::StrCat(
      "its peers report that node ", self_.value() + 1,
      " was removed from the cluster or replaced by another machine; to use "
      "this machine again, run `distdb members add`")));
}

bool Tracker::HandleKeyInUse(NodeId peer) {
  AddSender(peer, key_in_use_at_);
  return weak_quorum_.IsMetBy(key_in_use_at_);
}

void Tracker::NoteLinkUp(NodeId peer) {
  key_in_use_at_.erase(peer);
  announcements_.erase(peer);
}

bool Tracker::MayRelay(NodeId relay, NodeId peer) const {
  const auto announced = announcements_.find(relay);
  // Configuration 0 is never announced.
  if (announced == announcements_.end()) {
    return last_.number == 0 && later_.number == 0 && was_member_;
  }
  const std::map<NodeId, Machine>& machines = announced->second.machines;
  return machines.contains(peer) && Accepts(peer, machines.at(peer).key);
}

// --- The roster ---

Roster Tracker::NextRoster() const {
  // Configuration 0 names no machines. It returns if its successor is truncated.
  Roster roster =
      applied_.number == 0 || TrustsOnlyFiles() ? initial_ : Roster();
  const auto add = [&](const std::map<NodeId, Machine>& machines) {
    for (const auto& [node, machine] : machines) {
      roster[node].machine = machine;
    }
  };
  if (!TrustsOnlyFiles()) {
    add(applied_.machines);
    add(last_.machines);
  }
  if (later_.number > last_.number) add(later_.machines);
  // A new machine also replays configurations that lack it, or name its predecessor.
  if (roster[self_].machine.key != key()) roster[self_] = initial_.at(self_);
  return roster;
}

Tracker::Update Tracker::Relink() {
  relink_at_ = kNever;
  if (HasAppliedRemoval()) {
    status_.Update(absl::FailedPreconditionError(absl::StrCat(
        "this machine is no longer node ", self_.value() + 1,
        ": the node was removed from the cluster or replaced by another "
        "machine; to use this machine again, run `distdb members add`")));
  }
  if (!status_.ok()) return {};
  Update update;
  for (const auto& [node, before] : std::exchange(roster_, NextRoster())) {
    if (roster_.contains(node) && !Accepts(node, before.machine.key)) {
      update.rekeyed.Insert(node);
    }
  }
  DISTDB_CHECK(Accepts(self_, key()), "the roster names this machine");
  retired_ = applied_.gone;
  replaced_ = NodeSet();
  update.announces =
      std::exchange(announced_, applied_.number) != applied_.number;
  // A configuration from before this machine joined must not replace a later one.
  if (applied_.number == last_.number && IsListedIn(applied_.machines)) {
    update.to_save = RosterToJoin(applied_, self_);
  }
  return update;
}

absl::Status Tracker::ReloadKeys(const KeysByNode& keys) {
  // Once the log has a configuration, only the node's own key comes from a file.
  const bool has_configuration = last_.number > 0;
  Roster reloaded = initial_;
  for (auto& [node, entry] : reloaded) {
    const auto found = keys.find(node);
    if (found != keys.end() && (node == self_ || !has_configuration)) {
      entry.machine.key = found->second;
    }
  }
  if (reloaded != initial_ && (has_configuration || mode_ == Mode::kOrdered)) {
    return absl::FailedPreconditionError(absl::StrCat(
        has_configuration ? "node keys cannot be reloaded, because the "
                            "membership configuration in the log records them"
                          : "node keys cannot be reloaded, because they sign "
                            "the log in mode ordered",
        ": put the old key back, and use `distdb members replace` to change a "
        "node's key"));
  }
  initial_ = std::move(reloaded);
  weak_quorum_ = QuorumInForce();
  return absl::OkStatus();
}

}  // namespace distdb::membership
