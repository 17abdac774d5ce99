#include "sim/world/members_command.h"

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/entry_format.h"
#include "core/event.h"
#include "core/membership/planner.h"
#include "sim/adversary/forged_configuration.h"
#include "sim/observe/fault_counters.h"

namespace distdb::sim {

bool HasChange(const Members& list, const Change& change) {
  if (change.what == Change::What::kUpgrade) return !list.formats.empty();
  if (change.what == Change::What::kGrant)
    return FindGrant(list.grants, change.name) == change.grant;
  const auto machine = list.machines.find(change.node);
  if (change.what == Change::What::kRemove)
    return !list.All().Contains(change.node);
  return machine != list.machines.end() &&
         machine->second.key == Machines::NewKey(change.node);
}

void MembersCommand::Launch() {
  using membership::Verb;
  static constexpr Verb kVerbs[] = {Verb::kAdd,     Verb::kObserve,
                                    Verb::kReplace, Verb::kRemove,
                                    Verb::kUpgrade, Verb::kGrant};
  const Verb verb = kVerbs[static_cast<size_t>(change_.what)];
  const uint32_t number = verb == Verb::kUpgrade
                              ? LatestEntryFormat(run_.plan.config.mode)
                              : change_.node.value() + 1;
  command_ = std::make_unique<Command>(
      membership::ChangeRequest{.verb = verb,
                                .number = number,
                                .is_sure = true,
                                .name = change_.name,
                                .grant = change_.grant},
      /*host=*/"", folder_, run_.plan.config.raft.election_timeout);
}

std::optional<Members> MembersCommand::Step(const Replica& replica,
                                            NodeSet connected) {
  if (has_succeeded_) return std::nullopt;
  if (command_ == nullptr) Launch();
  membership::MembersView view =
      ViewOf(replica, machines_.tracker({replica.config().self}), connected,
             run_.now());
  view.has_history = true;  // So no node that is down can be of an old release.
  std::optional<Members> next;
  const Command::Step step = command_->step();
  switch (step) {
    case Command::Step::kLook:
      command_->HandleListing(Look(view), run_.now());
      break;
    case Command::Step::kDraft:
      Draft();
      break;
    case Command::Step::kRequest:
      next = Request(view);
      break;
    case Command::Step::kDropDraft:
      DiscardKey();
      command_->HandleResult(absl::OkStatus());
      break;
    case Command::Step::kPlace:
      Place();
      break;
    case Command::Step::kConfirm:
      has_succeeded_ = true;
      break;
    case Command::Step::kDone:
      // "No member" is what an operator gets who repeats a finished removal.
      has_succeeded_ =
          command_->result().ok() ||
          (!change_.BringsMachine() && absl::IsNotFound(command_->result()) &&
           HasChange(machines_.latest(), change_));
      command_.reset();
  }
  if (has_succeeded_) ExpectCommitted("is reported as changed");
  // A request that is refused leaves nothing to resume from.
  const bool had_effect = step != Command::Step::kRequest || next.has_value();
  if (change_.how == Change::How::kInterrupted && had_effect &&
      interrupted_after_.insert(step).second) {
    run_.Count(FaultName::kInterruptedCommand);
    command_.reset();
  }
  return next;
}

Change::Lie MembersCommand::NextLie() {
  if (change_.lie == Change::Lie::kRandom && dice_.OneIn(2))
    return Change::Lie::kNone;
  if (change_.lie != Change::Lie::kNone) run_.Count(FaultName::kCommandLie);
  return change_.lie;
}

absl::StatusOr<membership::Listing> MembersCommand::Look(
    const membership::MembersView& view) {
  if (pretended_.has_value()) {
    return membership::ListingOf({.mode = view.mode,
                                  .tracker = view.tracker,
                                  .applied = *pretended_,
                                  .last = *pretended_,
                                  .up = pretended_->All(),
                                  .entry_format = kLatestEntryFormat});
  }
  membership::Listing listing = ListingOf(view);
  seen_.try_emplace(listing.number, listing);
  if (NextLie() != Change::Lie::kRandom) return listing;
  if (dice_.OneIn(4)) return absl::DeadlineExceededError("no answer");
  return std::next(seen_.begin(), static_cast<int>(dice_.Roll(seen_.size())))
      ->second;
}

std::optional<Members> MembersCommand::Request(
    const membership::MembersView& view) {
  const auto planned = PlanChange(view, command_->request());
  if (!planned.ok()) {
    command_->HandleResult(planned.status());
    return std::nullopt;
  }
  using enum Change::Lie;
  const Change::Lie lie = NextLie();
  Members next = std::get<ChangeMembers>(*planned).next;
  if (lie == kRandom) next = Forge(next);
  if (lie == kRetireOtherKey && !next.gone.empty())
    next.gone.back() = next.machines.begin()->second.key;
  if (lie != kNone && !WouldSign(next)) {
    command_->HandleResult(absl::DataLossError("it drafts another change"));
    return std::nullopt;
  }
  was_proposed_ = true;
  command_->HandleResult(lie == kFalseRefusal
                             ? absl::FailedPreconditionError("refused")
                             : absl::OkStatus());
  if (lie == kFalseSuccess) pretended_ = next;
  if (lie == kFalseSuccess || (lie == kRandom && dice_.OneIn(8)))
    return std::nullopt;
  return next;
}

Members MembersCommand::Forge(const Members& draft) {
  Members forged = ForgeConfiguration(draft, run_.plan.nodes(), dice_);
  // A known limit, which Lie::kRetireOtherKey shows: in the first configuration nobody
  // checks the retired key or the addresses.
  if (draft.number == 1) {
    if (forged.gone.size() == draft.gone.size()) forged.gone = draft.gone;
    for (auto& [node, machine] : forged.machines) machine.place.clear();
  }
  return forged;
}

// Repeats the checks of node/command/operators_word.cc. The voters must check the rest.
bool MembersCommand::WouldSign(const Members& draft) const {
  using enum Change::What;
  const auto has = [&](NodeId node, const std::string& key) {
    return draft.machines.contains(node) && draft.machines.at(node).key == key;
  };
  for (const NodeId node : MembersOf(run_.plan.config)) {
    const bool is_exempt = node == draft.changed && draft.formats.empty();
    if (draft.number == 1 && !is_exempt && !has(node, Machines::FirstKey(node)))
      return false;
  }
  if (change_.what == kUpgrade) {
    const auto format = draft.formats.find(kLatestEntryFormat);
    return format != draft.formats.end() && format->second == 0;
  }
  const NodeId node = change_.node;
  if (draft.changed != node) return false;
  if (change_.what == kRemove) return !draft.All().Contains(node);
  const NodeSet role = change_.what == kAdd       ? draft.listeners
                       : change_.what == kObserve ? draft.observers
                                                  : draft.All();
  return draft.is_new_machine && role.Contains(node) &&
         draft.machines.contains(node) &&
         draft.machines.at(node) == command_->request().machine;
}

void MembersCommand::Draft() {
  const uint32_t id = command_->request().number;
  if (!folder_.contains(id) || !folder_.at(id).is_draft) {
    DiscardKey();
    folder_[id] = {.key = Machines::NewKey(change_.node)};
    drafted_ = command_->listing().OthersThan(id);
  }
  command_->HandleDraft(Machine{.key = folder_.at(id).key});
}

// A real command would go on with another key, which no machine here has.
void MembersCommand::DiscardKey() {
  folder_.clear();
  if (!was_proposed_) return;
  ReportWrongChange(run_, change_.node,
                    "loses a key that the cluster was asked to admit");
}

void MembersCommand::Place() {
  ExpectCommitted("gets its files");
  membership::UnfinishedNode& files = folder_.at(command_->request().number);
  if (std::exchange(files.is_draft, false)) {
    files.listed_in = command_->listing().number;
    machines_.WriteFiles(change_.node, drafted_);
  }
  command_->HandleResult(absl::OkStatus());
}

void MembersCommand::ExpectCommitted(absl::string_view what) {
  if (HasChange(machines_.latest(), change_)) return;
  ReportWrongChange(run_, change_.node,
                    absl::StrCat(what, ", but no node has applied the change"));
}

}  // namespace distdb::sim
