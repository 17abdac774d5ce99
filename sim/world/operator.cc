#include "sim/world/operator.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "core/base/mix.h"
#include "core/protocol/digest_signer.h"
#include "core/protocol/next_members.h"

namespace distdb::sim {
namespace {

using What = Change::What;

// The first one behind `last`, round the table.
NodeId NextOf(NodeSet nodes, NodeId last) {
  const NodeSet later = nodes.Where([&](NodeId node) { return last < node; });
  return *(later.empty() ? nodes : later).begin();
}

}  // namespace

Operator::Operator(RunState* run, Machines* machines)
    : run_(*run), machines_(*machines) {
  const std::vector<Action>& actions = run_.plan.actions;
  for (uint32_t i = 0; i < actions.size(); ++i) {
    if (const Change* change = std::get_if<Change>(&actions[i].body)) {
      commands_.push_back(
          {.action = i, .change = *change, .asked = change->node});
      if (change->how != Change::How::kDirect) {
        commands_.back().real =
            std::make_unique<MembersCommand>(run, machines, *change);
      }
    }
  }
}

void Operator::Begin(uint32_t action) {
  for (Command& command : commands_) {
    if (command.action == action) command.is_due = true;
  }
  if (std::exchange(is_at_work_, true)) return;
  run_.agenda.Push(run_.now(), Agenda::Kind::kOperator);
}

bool Operator::IsMachineToCome(NodeId node) const {
  const std::vector<Action>& actions = run_.plan.actions;
  return !run_.healed &&
         std::any_of(actions.begin(), actions.end(), [&](const Action& action) {
           const LoseDisk* lost = std::get_if<LoseDisk>(&action.body);
           return lost != nullptr && lost->node == node &&
                  lost->how == LoseDisk::How::kNewMachine;
         });
}

NodeSet Operator::GoOn(NodeSet up) {
  const Members& latest = machines_.latest();
  NodeSet needed;
  bool are_done = true;
  is_at_work_ = false;
  for (uint32_t i = 0; i < commands_.size(); ++i) {
    Command& command = commands_[i];
    const Change& change = command.change;
    if (command.is_done) continue;
    if (!command.is_due || !(are_done || change.at_once)) break;
    const bool brings_machine = change.BringsMachine();
    if (!std::exchange(command.has_begun, true) && brings_machine &&
        command.real == nullptr) {
      machines_.WriteFiles(change.node,
                           membership::RosterToJoin(latest, change.node));
    }
    if (brings_machine && !IsMachineToCome(change.node)) {
      needed.Insert(change.node);
    }
    const bool has_come = !latest.listeners.Contains(change.node) &&
                          machines_.HasArrived(change.node);
    // Nobody waits for a liar to catch up.
    command.is_done =
        (command.real == nullptr || command.real->has_succeeded()) &&
        HasChange(latest, change) &&
        (!brings_machine || has_come || run_.plan.liars.Contains(change.node));
    if (command.is_done) continue;
    are_done = false;
    is_at_work_ = true;
    const NodeSet members = up & latest.All();
    const bool ends_machine =
        change.what == What::kRemove || change.what == What::kReplace;
    if (members.empty()) continue;
    if (ends_machine &&
        (command.real == nullptr || !HasChange(latest, change)) &&
        machines_.WouldStrand(change.node))
      continue;
    // In strict rotation, the same step of a real command could always fall on the
    // same partitioned node.
    const uint64_t skips =
        command.real == nullptr ? 0 : Mix64(run_.now().value()) % 2;
    for (uint64_t k = 0; k <= skips; ++k) {
      command.asked = NextOf(members, command.asked);
    }
    run_.agenda.Push(run_.now(), Agenda::Kind::kCommand, command.asked,
                     NodeId(), i);
  }
  if (is_at_work_) {
    // It is quick while there is something to meet, and spares the events later.
    // Runs of hours have election timeouts of seconds.
    const Duration pause =
        run_.healed
            ? 50 * kMillisecond
            : std::max(4 * kMillisecond,
                       run_.plan.config.raft.election_timeout - 2 * kSecond);
    run_.agenda.Push(run_.now() + pause, Agenda::Kind::kOperator);
  }
  return needed;
}

std::optional<Members> Operator::Next(const Change& change,
                                      const Members& last) const {
  const NodeId node = change.node;
  if (HasChange(last, change)) return std::nullopt;
  const Arrival arrival = change.what == What::kAdd       ? Arrival::kListens
                          : change.what == What::kObserve ? Arrival::kObserves
                                                          : Arrival::kReplaces;
  const Members named = machines_.Named(last);
  if (change.what == What::kGrant)
    return ListWithGrant(named, node, change.name, change.grant);
  return change.what == What::kRemove ? ListWithout(named, node)
         : change.what == What::kUpgrade
             ? ListWithFormat(named, node,
                              LatestEntryFormat(run_.plan.config.mode))
             : ListWith(named, node, {.key = Machines::NewKey(node)}, arrival);
}

std::optional<ChangeMembers> Operator::Ask(uint32_t number,
                                           const Replica& replica,
                                           NodeSet connected) {
  Command& command = commands_[number];
  if (command.is_done) return std::nullopt;
  std::optional<Members> next =
      command.real != nullptr
          ? command.real->Step(replica, connected)
          : Next(command.change, *replica.replicator().LastMembers());
  if (!next.has_value()) return std::nullopt;
  const Signature signature =
      DigestSigner(run_.digester, kOperator)
          .Sign(OperatorsText(run_.plan.config.epoch, WriteMembers(*next)));
  return ChangeMembers{*std::move(next), std::string(signature.bytes.begin(),
                                                     signature.bytes.end())};
}

}  // namespace distdb::sim
