#include "sim/world/members_command.h"

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/event.h"
#include "core/membership/agreed_listing.h"
#include "core/membership/draft_check.h"
#include "core/membership/planner.h"
#include "core/membership/roster.h"
#include "core/modes.h"
#include "core/protocol/entry_format.h"
#include "sim/adversary/ordered/forged_configuration.h"
#include "sim/observe/fault_counters.h"

namespace distdb::sim {
namespace {

int FaultsTolerated(NodeSet voters) {
  return RowOf(Mode::kOrdered).Liars(voters.size());
}

// Whether the command would believe a Byzantine voter that alone answers, and lists only itself.
bool BelievesALoneVoter(const membership::Listing& truth) {
  membership::KnownMembers known{truth.number, truth.OthersThan(0)};
  const NodeSet voters = FoundersOf(known.roster, Mode::kOrdered);
  if (FaultsTolerated(voters) == 0) return false;
  for (const auto& [node, entry] : known.roster)
    known.machines.push_back(entry.machine);
  const uint32_t id = (*voters.begin()).value() + 1;
  const membership::Listing forged{.number = truth.number + 1,
                                   .members = {{id, truth.members.at(id)}}};
  return ConfirmListing(known, {{id, forged}}).ok();
}

// Whether the command would sign `draft` without --yes, although it ends the last tolerated fault,
// replaces a live node, or shuts out one that is down.
bool SignsWithoutYes(membership::ChangeRequest request, const Members& draft,
                     const membership::Listing& agreed) {
  using membership::Verb;
  request.is_sure = false;
  if (!CheckDraft(request, draft, agreed).ok()) return false;
  if (request.verb == Verb::kReplace)
    return agreed.members.at(request.number).IsUp();
  if (request.verb == Verb::kUpgrade) {
    return !agreed.lacks_views &&
           absl::c_any_of(agreed.members, [](const auto& each) {
             return each.second.state == membership::Listed::State::kDown;
           });
  }
  const NodeSet voters = FoundersOf(agreed.OthersThan(0), Mode::kOrdered);
  return request.verb == Verb::kRemove && FaultsTolerated(voters) > 0 &&
         FaultsTolerated(voters.Without(draft.changed)) == 0;
}

}  // namespace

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
  const membership::MembersView view =
      ViewOf(replica, machines_.tracker({replica.config().self}), connected,
             run_.now());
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
  // The command takes its next request to another node.
  if (change_.lie == Change::Lie::kRandom ? dice_.OneIn(2) : requests_ > 0)
    return Change::Lie::kNone;
  if (change_.lie != Change::Lie::kNone) run_.Count(FaultName::kCommandLie);
  return change_.lie;
}

absl::StatusOr<membership::Listing> MembersCommand::Look(
    const membership::MembersView& view) {
  membership::Listing listing = ListingOf(view);
  if (view.mode == Mode::kOrdered && BelievesALoneVoter(listing)) {
    ReportWrongChange(run_, change_.node,
                      "is changed on the word of a single voter");
  }
  if (pretended_.has_value()) {
    std::vector<membership::Listing> answers(3, listing);
    answers[0] = membership::ListingOf({.mode = view.mode,
                                        .tracker = view.tracker,
                                        .applied = *pretended_,
                                        .last = *pretended_,
                                        .up = pretended_->All(),
                                        .entry_format = kLatestEntryFormat});
    return answers[FindAgreedListing(answers).value_or(0)];
  }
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
  if (lie == kRandom) next = ForgeConfiguration(next, run_.plan.nodes(), dice_);
  if (lie == kRetireOtherKey && !next.gone.empty())
    next.gone.back() = next.machines.begin()->second.key;
  ++requests_;
  if (view.mode == Mode::kOrdered) {
    const absl::Status verdict =
        CheckDraft(command_->request(), next, command_->listing());
    if (!verdict.ok()) {
      command_->HandleResult(verdict);
      return std::nullopt;
    }
    if (SignsWithoutYes(command_->request(), next, command_->listing())) {
      ReportWrongChange(run_, change_.node,
                        "is changed without the --yes that the change needs");
    }
    command_->NoteSigned();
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
  ExpectCommitted("has its files installed");
  membership::UnfinishedNode& files = folder_.at(command_->request().number);
  if (std::exchange(files.is_draft, false)) {
    files.listed_in = command_->listing().number;
    // The machine gets members.current, which overrides the members of an old draft. Mode raft
    // must also work without that file.
    if (run_.plan.config.mode == Mode::kOrdered)
      drafted_ = command_->listing().OthersThan(command_->request().number);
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
