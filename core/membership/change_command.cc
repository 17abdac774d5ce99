#include "core/membership/change_command.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/node_set.h"

namespace distdb::membership {
namespace {

bool IsTransient(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

}  // namespace

bool IsRefusal(const absl::Status& answer) {
  return !answer.ok() && !IsTransient(answer);
}

void ChangeCommand::Go(Step step) {
  step_ = step;
  is_polling_ = false;
}

void ChangeCommand::Poll(std::string progress) {
  step_ = Step::kLook;
  is_polling_ = true;
  progress_ = std::move(progress);
}

void ChangeCommand::Fail(absl::Status why) {
  result_.Update(std::move(why));
  const bool has_unused_draft = phase_ == Phase::kChanging &&
                                BringsMachine(request_.verb) && !was_submitted_;
  Go(has_unused_draft && !was_signed_ ? Step::kDropDraft : Step::kDone);
}

bool ChangeCommand::IsStale(const Listing& listing) const {
  return listing.members.empty() || listing.is_joining ||
         listing.number < listing_.number ||
         absl::c_any_of(unfinished_, [&](const auto& each) {
           return listing.number < each.second.listed_in;
         });
}

void ChangeCommand::HandleListing(absl::StatusOr<Listing> listing, Time now) {
  DISTDB_CHECK(step_ == Step::kLook, "a listing answers a look");
  if (!listing.ok()) {
    if (!result_.ok() || !IsTransient(listing.status())) {
      return Fail(listing.status());
    }
    return Poll(absl::StrCat("Waiting: ", listing.status().message()));
  }
  if (IsStale(*listing)) {
    return Poll(
        "Waiting: the contacted node has an outdated membership "
        "configuration.");
  }
  listing_ = *std::move(listing);
  switch (phase_) {
    case Phase::kStarting:
      return Start();
    case Phase::kChanging:
      return FollowChange(now);
    case Phase::kJoining:
      return FollowJoin();
  }
}

// The member whose command was interrupted after the cluster had agreed, or null.
const Listed* ChangeCommand::Resumable(uint32_t id) const {
  const auto files = unfinished_.find(id);
  return files == unfinished_.end() ? nullptr
                                    : listing_.Find(id, files->second.key);
}

// The number of an interrupted command, or else the smallest free one, or 0.
uint32_t ChangeCommand::NumberToAdd() const {
  uint32_t free = 0;
  for (uint32_t id = kNodesMax; id > 0; --id) {
    if (!listing_.members.contains(id)) {
      if (unfinished_.contains(id) && unfinished_.at(id).is_draft) return id;
      free = id;
    } else if (const Listed* const listed = Resumable(id)) {
      // It may have joined while no command was waiting, and another one is meant.
      const bool is_meant =
          !IsElsewhere(*listed) &&
          listed->is_observer == (request_.verb == Verb::kObserve);
      if (is_meant || !listed->HasJoined()) return id;
    }
  }
  return free;
}

void ChangeCommand::Start() {
  const Verb verb = request_.verb;
  uint32_t& id = request_.number;
  // An interrupted removal may have committed.
  const bool needs_member =
      verb == Verb::kReplace ||
      (verb == Verb::kRemove && !unfinished_.contains(id));
  if (needs_member && !listing_.members.contains(id)) {
    return Fail(
        absl::NotFoundError(absl::StrCat("node ", id, " is not a member")));
  }
  if (verb == Verb::kGrant && !request_.grant.has_value() && IsCommitted()) {
    return Fail(absl::NotFoundError(absl::StrCat(
        "there is no grant ", request_.name, "; `distdb grant` lists them")));
  }
  if (!BringsMachine(verb)) {
    phase_ = Phase::kChanging;
    return Go(Step::kLook);
  }
  if (id == 0) id = NumberToAdd();
  if (id == 0) {
    return Fail(absl::ResourceExhaustedError(
        absl::StrCat("a cluster supports at most ", kNodesMax,
                     " members: remove one first")));
  }
  // A machine that never came may be replaced like any other.
  const Listed* const listed = Resumable(id);
  if (listed == nullptr || (verb == Verb::kReplace && IsElsewhere(*listed))) {
    return Go(Step::kDraft);
  }
  std::string conflict;
  if (verb != Verb::kReplace &&
      listed->is_observer != (verb == Verb::kObserve)) {
    conflict = listed->is_observer ? "as an observer: pass --observer"
                                   : "as a voter: omit --observer";
  } else if (IsElsewhere(*listed)) {
    conflict =
        absl::StrCat("at ", listed->location.peer_address, ": omit --host");
  }
  if (!conflict.empty()) {
    return Fail(absl::FailedPreconditionError(
        absl::StrCat("node ", id, " is already expected ", conflict,
                     ", or cancel its addition: distdb members remove ", id)));
  }
  request_.machine.key = listed->key;
  Go(Step::kPlace);
}

void ChangeCommand::HandleDraft(absl::StatusOr<Machine> machine) {
  DISTDB_CHECK(step_ == Step::kDraft, "a draft was asked for");
  if (!machine.ok()) return Fail(machine.status());
  request_.machine = *std::move(machine);
  // The interrupted command may have got as far as its request.
  const auto files = unfinished_.find(request_.number);
  was_submitted_ =
      files != unfinished_.end() && files->second.key == request_.machine.key;
  phase_ = Phase::kChanging;
  Go(Step::kLook);
}

bool ChangeCommand::IsCommitted() const {
  const uint32_t id = request_.number;
  switch (request_.verb) {
    case Verb::kRemove:
      return !listing_.members.contains(id);
    case Verb::kLead:
      return listing_.members.contains(id) && listing_.members.at(id).leads;
    case Verb::kUpgrade:
      return listing_.entry_format >= request_.number && !listing_.lacks_views;
    case Verb::kGrant:
      return FindGrant(listing_.grants, request_.name) == request_.grant;
    default:
      return listing_.Find(id, request_.machine.key) != nullptr;
  }
}

void ChangeCommand::FollowChange(Time now) {
  if (IsCommitted()) {
    result_ = absl::OkStatus();
    return Go(BringsMachine(request_.verb) ? Step::kPlace : Step::kDone);
  }
  if (!result_.ok()) return Fail(result_);
  if (retry_at_.has_value() && now < *retry_at_) return Poll(progress_);
  retry_at_ = now + retry_;
  Go(Step::kRequest);
}

void ChangeCommand::HandleResult(const absl::Status& status) {
  DISTDB_CHECK(step_ >= Step::kRequest && step_ != Step::kDone,
               "a result ends a step");
  if (step_ != Step::kRequest) {
    phase_ = Phase::kJoining;
    result_.Update(status);
    return Go(step_ == Step::kPlace && status.ok() ? Step::kLook : Step::kDone);
  }
  if (IsRefusal(status)) {
    // It may be refused because an earlier request has just taken effect.
    result_ = status;
    return Go(Step::kLook);
  }
  // A request may have arrived although its answer has not.
  const bool is_repeated = std::exchange(was_submitted_, true);
  if (!status.ok()) return Poll(absl::StrCat("Waiting: ", status.message()));
  Poll(is_repeated ? "Waiting: the change has not taken effect yet." : "");
}

void ChangeCommand::FollowJoin() {
  const uint32_t id = request_.number;
  const Listed* const listed = listing_.Find(id, request_.machine.key);
  if (listed == nullptr) {
    return Fail(absl::AbortedError(
        absl::StrCat("node ", id, " was removed while it was joining")));
  }
  if (listed->IsUp() && listed->HasJoined()) return Go(Step::kConfirm);
  Poll(absl::StrCat(
      "Node ", id,
      listed->IsConnected() ? " is catching up." : " is expected."));
}

}  // namespace distdb::membership
