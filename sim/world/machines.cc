#include "sim/world/machines.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/modes.h"
#include "sim/checkers/claims.h"
#include "sim/observe/describe.h"
#include "sim/observe/fault_counters.h"
#include "sim/observe/verdict.h"
#include "sim/plan/changes.h"
#include "sim/plan/fault_plan.h"
#include "sim/plan/plan.h"
#include "sim/world/agenda.h"

namespace distdb::sim {
namespace {

// A key is the number under which its machine signs.
NodeId SignerOf(absl::string_view key) {
  uint32_t number = 0;
  return absl::SimpleAtoi(key, &number) ? NodeId(number) : kNobody;
}

}  // namespace

Signature Machines::Host::Sign(absl::string_view text) const {
  return signatures->Sign(SignerOf(key), text);
}

bool Machines::Host::Verify(NodeId node, absl::string_view text,
                            const Signature& signature) const {
  if (node == kOperator) return VerifyBy(FirstKey(node), text, signature);
  const membership::Roster& roster = tracker->initial_roster();
  const auto machine = roster.find(node);
  return machine != roster.end() &&
         VerifyBy(machine->second.machine.key, text, signature);
}

bool Machines::Host::VerifyBy(absl::string_view by, absl::string_view text,
                              const Signature& signature) const {
  return signatures->Verify(SignerOf(by), text, signature);
}

Machines::Machines(RunState* run) : run_(*run) {
  if (!HasChanges(run_.plan) || HasEpochChanges(run_.plan)) return;
  latest_.voters = MembersOf(run_.plan.config);
  latest_ = Named(latest_);
  for (const auto& [node, machine] : latest_.machines) {
    founders_[node].machine = machine;
  }
  hosts_.resize(2 * static_cast<size_t>(run_.plan.nodes()));
  for (Host& host : hosts_) {
    host.signatures = &run_.signatures;
    host.saved = latest_;
  }
  for (const NodeId node : NodeSet::FirstN(run_.plan.nodes())) {
    HostOf({node}).key =
        founders_.contains(node) ? FirstKey(node) : NewKey(node);
  }
}

std::string Machines::FirstKey(NodeId node) {
  return absl::StrCat(node.value());
}

std::string Machines::NewKey(NodeId node) {
  return absl::StrCat(SignerOfNew(node).value());
}

Members Machines::Named(Members members) const {
  if (!members.machines.empty()) return members;
  for (const NodeId node : members.All()) {
    members.machines[node].key = FirstKey(node);
  }
  return members;
}

void Machines::Renew(NodeId node) {
  if (IsNew(node)) return;
  std::swap(HostOf({node}), HostOf({node, /*is_old=*/true}));
  HostOf({node}).key = NewKey(node);
}

void Machines::WriteFiles(NodeId node, membership::Roster others) {
  others[node] = {{.key = NewKey(node)}, /*joins=*/true};
  new_files_[node] = std::move(others);
}

bool Machines::WouldStrand(NodeId going) const {
  const Plan& plan = run_.plan;
  NodeSet absent = (plan.liars | plan.dead).With(going);
  for (const LeftOut& out : plan.left_out) absent.Insert(out.node);
  const auto stays = [&](NodeId node, const std::string& key) {
    const auto machine = latest_.machines.find(node);
    return !absent.Contains(node) && machine != latest_.machines.end() &&
           machine->second.key == key;
  };
  const auto is_stranded = [&](NodeId node) {
    const Host& host = HostOf({node});
    const Members& list = host.saved;
    if (!stays(node, host.key) || list.number == latest_.number ||
        (IsNew(node) && !HasArrived(node))) {
      return false;
    }
    const NodeSet known = list.voters.Without(node).Where([&](NodeId other) {
      // One that has yet to lose its disk could not help it then.
      return stays(other, list.machines.at(other).key) &&
             !plan.amnesiacs.Contains(other);
    });
    return known.size() <= RowOf(plan.config.mode).Liars(list.voters.size());
  };
  return !latest_.All().Where(is_stranded).empty();
}

void Machines::Configure(MachineId id, bool has_log, Config& config) {
  Host& host = HostOf(id);
  const membership::Roster& configured =
      host.key == NewKey(id.node) ? new_files_.at(id.node) : founders_;
  membership::Roster roster = RosterAtStart(
      configured, has_log ? host.first_file : host.members_file, id.node);
  if (!has_log) host.first_file = roster;
  if (!has_log) host.first_number = roster.empty() ? 0 : host.saved.number;
  config.joins_from = host.first_number;
  if (roster.empty()) roster = configured;
  config.members = FoundersOf(roster, config.mode);
  if (roster.at(id.node).joins) config.raft.has_its_disk = false;
  config.signer = &host;
  host.applied = {};
  host.tracker = std::make_unique<membership::Tracker>(
      config.mode, id.node, std::move(roster),
      2 * config.raft.election_timeout);
}

void Machines::NoteStart(MachineId id, const Replicator& replicator) {
  NoteStep(id, replicator);
  Update(id);
  if (!tracker(id).status().ok()) Schedule(id, run_.now());
}

void Machines::NoteStep(MachineId id, const Replicator& replicator) {
  if (IsByzantine(id)) return;
  Host& host = HostOf(id);
  const Members& applied = *replicator.AppliedMembers();
  if (!host.tracker->Observe(applied, *replicator.LastMembers(), run_.now())) {
    return;
  }
  CheckWeakQuorum(id, applied);
  host.applied = applied;
  if (applied.number > latest_.number) {
    latest_ = applied;
    run_.Count(FaultName::kMembersChange);
  }
  Schedule(id, host.tracker->relink_at());
}

void Machines::CheckWeakQuorum(MachineId id, const Members& next) {
  const ModeRow& mode = RowOf(run_.plan.config.mode);
  if (!mode.survives_liars || next.number == 0) return;
  const Host& host = HostOf(id);
  const membership::Roster& files = host.tracker->initial_roster();
  membership::Tracker probe(mode.mode, id.node, files, /*farewell=*/0);
  probe.Observe(host.applied, host.applied, Time());
  probe.Relink();
  probe.Observe(next, next, Time());
  const auto own = next.machines.find(id.node);
  const bool is_listed =
      own != next.machines.end() && own->second.key == host.key;
  if (!is_listed && !probe.IsJoining()) return;  // It was removed.
  const membership::Roster trusted =
      is_listed ? membership::RosterToJoin(next, kOperator) : files;
  const NodeSet voters = FoundersOf(trusted, mode.mode);
  NodeSet correct = voters.Without(id.node);
  for (int i = 0; i < mode.Liars(voters.size()); ++i)
    correct.Erase(*correct.begin());
  bool is_deceived = false;
  // First with the keys of the former configuration, then with the new ones.
  for (int round = 0; round < 2; ++round) {
    for (const auto& [peer, entry] : probe.roster()) {
      if (peer == id.node ||
          (correct.Contains(peer) &&
           entry.machine.key == trusted.at(peer).machine.key)) {
        continue;
      }
      is_deceived |= probe.HandleKeyInUse(peer);
      is_deceived |= probe.HandleAnnouncement(
          peer, {UINT32_MAX, {{id.node, {host.key}}}}, Time());
    }
    probe.Relink();
  }
  if (is_deceived) {
    ReportWrongChange(run_, id.node,
                      "would believe a report of at most f voters");
  }
}

void Machines::Announce(MachineId from, MachineId to) {
  if (IsByzantine(to)) return;
  // A Byzantine node announces a configuration that locks everybody out.
  membership::Announcement announcement{.number = UINT32_MAX};
  if (IsByzantine(from)) {
    for (const auto& [node, entry] : founders_) {
      announcement.machines[node].key = "forged";
    }
    // It also claims that the receiver was removed.
    if (RowOf(run_.plan.config.mode).survives_liars)
      HostOf(to).tracker->HandleRejection(from.node);
  } else {
    announcement = tracker(from).Announce();
  }
  if (HostOf(to).tracker->HandleAnnouncement(from.node, std::move(announcement),
                                             run_.now())) {
    Schedule(to, run_.now());
  }
}

void Machines::Refuse(MachineId caller, MachineId callee) {
  if (IsByzantine(caller) || IsByzantine(callee) || !Accepts(caller, callee) ||
      !absl::c_linear_search(tracker(callee).retired_keys(),
                             HostOf(caller).key)) {
    return;
  }
  HostOf(caller).tracker->HandleRejection(callee.node);
  if (!tracker(caller).status().ok()) Schedule(caller, run_.now());
}

void Machines::NoteDelivery(MachineId from, MachineId to) {
  const Members& applied = HostOf(to).applied;
  // A removed machine keeps its links for a moment, to learn of its removal.
  if (applied.All().Contains(from.node) &&
      absl::c_linear_search(applied.gone, HostOf(from).key)) {
    ReportWrongChange(
        run_, to.node,
        absl::StrCat("still accepts messages from the replaced machine of ",
                     Describe(from.node)));
  }
}

bool Machines::Relink(MachineId id) {
  const bool is_due =
      run_.now() >= tracker(id).relink_at() || !tracker(id).status().ok();
  if (is_due) Update(id);
  return is_due;
}

void Machines::Update(MachineId id) {
  Host& host = HostOf(id);
  membership::Roster to_save = host.tracker->Relink().to_save;
  if (!to_save.empty()) {
    host.members_file = std::move(to_save);
    host.saved = host.applied;
  }
  const bool is_out =
      host.tracker->is_leaving() || !host.tracker->status().ok();
  if (is_out && !absl::c_linear_search(latest_.gone, host.key)) {
    ReportWrongChange(run_, id.node, "stops serving, but was never removed");
  }
}

void Machines::Schedule(MachineId id, Time at) {
  run_.agenda.Push(at, Agenda::Kind::kRelink, id.node, NodeId(), id.is_old);
}

bool Machines::Accepts(MachineId id, MachineId other) const {
  if (IsByzantine(id)) return true;
  const Host& host = HostOf(id);
  return host.tracker != nullptr &&
         host.tracker->Accepts(other.node, HostOf(other).key);
}

void ReportWrongChange(RunState& run, NodeId node, absl::string_view what) {
  if (!Claims(run.plan, Property::kChangesEnd)) return;
  run.verdict->Report({.property = Property::kChangesEnd,
                       .at = run.now(),
                       .nodes = NodeSet::Of(node),
                       .what = absl::StrCat(Describe(node), " ", what)});
}

}  // namespace distdb::sim
