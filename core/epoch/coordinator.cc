#include "core/epoch/coordinator.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/epoch/closing_batch.h"
#include "core/epoch/quorums.h"
#include "core/membership/node_names.h"
#include "core/membership/safeguards.h"
#include "core/modes.h"
#include "core/protocol/next_members.h"

namespace distdb::epoch {
namespace {

// A survey waits this long for all members, and longer for a quorum.
constexpr Duration kSurveyTime = 2 * kSecond;
constexpr Duration kSurveyTimeMax = 10 * kSecond;
// Between two attempts, the nodes take writes and catch up.
constexpr Duration kRetryPause = kSecond;

Members NextMembers(const Members& last,
                    const membership::ChangeRequest& request) {
  const NodeId node(request.number - 1);
  Members next =
      request.verb == membership::Verb::kRemove
          ? ListWithout(last, node)
          : ListWith(last, node, request.machine, Arrival::kReplaces);
  if (next.is_new_machine) next.voters.Insert(node);
  // Retired keys only tell a removed machine why it is refused. A SWITCH must fit into a frame.
  if (next.gone.size() > size_t{kNodesMax}) next.gone.erase(next.gone.begin());
  return next;
}

}  // namespace

Coordinator::Coordinator(const ClusterInfo& cluster, Members founders,
                         std::optional<Directive> last_switch, Ballot first)
    : cluster_(cluster),
      last_switch_(std::move(last_switch)),
      members_(std::move(founders)),
      ballot_(first) {
  if (!last_switch_.has_value()) return;
  members_ = last_switch_->transition->next;
  has_former_signature_ =
      !IsAuthentic(*last_switch_, cluster_.id, *cluster_.admin);
}

NodeSet Coordinator::Up() const {
  return members_.voters.Where(
      [this](NodeId node) { return responses_.contains(node); });
}

NodeSet Coordinator::WithData() const {
  return Up().Where(
      [this](NodeId node) { return responses_.at(node).has_data; });
}

NodeSet Coordinator::Disputed() const {
  return Up().Where(
      [this](NodeId node) { return responses_.at(node).is_disputed; });
}

bool Coordinator::IsAnyPaused() const {
  return std::ranges::any_of(responses_, [](const auto& each) {
    const std::optional<Directive>& promised = each.second.promised;
    return promised.has_value() && promised->kind != Directive::Kind::kResume;
  });
}

void Coordinator::Survey(Time now) {
  Finish(absl::OkStatus());
  task_ = Task::kSurvey;
  began_ = now;
  surveyed_after_ = sequence_;
  responses_.clear();
  keys_heard_.clear();
}

NodeSet Coordinator::ExcludedIf(bool is_sure) const {
  const bool helps =
      cluster_.mode == Mode::kBroadcast || members_.voters.size() == 2;
  return is_sure && helps ? Down() : NodeSet();
}

absl::Status Coordinator::CheckFeasible(const Members& next,
                                        bool is_sure) const {
  using membership::NamesAre;
  const NodeSet remaining = Remaining(next);
  if (remaining.empty()) {
    return absl::FailedPreconditionError(
        "that node is the only member, so nobody would keep the data; add "
        "another node first");
  }
  const Quorums quorums =
      QuorumsOf(cluster_.mode, members_.voters, ExcludedIf(is_sure));
  const int keepers = KeepersNeeded(cluster_.mode, next);
  const int up_after =
      (remaining & Up()).size() + (next.is_new_machine ? 1 : 0);
  if ((remaining & Up()).size() < keepers ||
      Up().size() < quorums.acceptors() ||
      up_after < RowOf(cluster_.mode).nodes_needed(next.voters.size())) {
    return absl::FailedPreconditionError(
        absl::StrCat(NamesAre(Down()),
                     " down, which leaves too few members for this change; "
                     "start the nodes that are down",
                     is_sure || ExcludedIf(true).empty()
                         ? ""
                         : ", or pass --yes if they are dead for good. Writes "
                           "that only they hold are then lost"));
  }
  // Only the operator can tell the last survivor from a Byzantine member of a new cluster.
  if (!is_sure && !Disputed().empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(NamesAre(Disputed()),
                     " empty, but another member claims to have data; see "
                     "`distdb status`, or pass --yes if nothing was ever "
                     "written. Data that only that member holds is then lost"));
  }
  const NodeSet lagging(Up().bits() & ~WithData().bits());
  const NodeSet full = (remaining & Up()).Where([this](NodeId node) {
    return !responses_.at(node).has_disk_room;
  });
  const NodeSet ready(remaining.bits() & WithData().bits() & ~full.bits());
  const bool may_proceed =
      ready.size() >= keepers && WithData().size() >= quorums.reports;
  if (may_proceed && (is_sure || ready == (remaining & Up())))
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      full.empty()
          ? NamesAre(lagging) + " not in sync with the other members; see "
                                "`distdb status`, and repeat the command later"
          : NamesAre(full) + " short of disk space for a snapshot; free some",
      may_proceed ? ", or pass --yes to let such nodes fetch all data again; "
                    "but first back up one whose status says holds_last_copy"
                  : ""));
}

void Coordinator::Change(const membership::ChangeRequest& request, Time now) {
  Members next = NextMembers(members_, request);
  absl::Status status = CheckFeasible(next, request.is_sure);
  if (has_former_signature_)
    status.Update(absl::FailedPreconditionError(
        "the nodes do not confirm members.current; remove that file, and "
        "repeat the command"));
  if (status.ok())
    status = membership::CheckSafeguards(
        cluster_.mode, request, {members_.voters, members_.voters, Up()});
  const NodeSet excluded = ExcludedIf(request.is_sure);
  if (status.ok()) return BeginBallots(std::move(next), excluded, now);
  if (!IsAnyPaused() || has_former_signature_ || !HasQuorumWithout(NodeSet()))
    return Finish(status);
  // The seal of a killed command may be what keeps the members from getting in sync.
  refusal_ = absl::Status(
      status.code(),
      absl::StrCat(
          status.message(),
          ". An earlier command had paused writes; they have resumed"));
  BeginBallots(std::nullopt, NodeSet(), now);
}

bool Coordinator::HasQuorumWithout(NodeSet excluded) const {
  return Up().size() >=
         QuorumsOf(cluster_.mode, members_.voters, excluded).promises;
}

void Coordinator::Cancel(bool is_sure, Time now) {
  const NodeSet excluded =
      task_ == Task::kBallots ? excluded_ : ExcludedIf(is_sure);
  // Its own DRAIN would pause a cluster that it cannot resume.
  if (!HasQuorumWithout(excluded)) {
    return Finish(absl::FailedPreconditionError(absl::StrCat(
        membership::NamesAre(Down()),
        " down, which leaves no quorum; start the nodes that are down")));
  }
  BeginBallots(std::nullopt, excluded, now);
}

void Coordinator::BeginBallots(std::optional<Members> next, NodeSet excluded,
                               Time now) {
  task_ = Task::kBallots;
  next_ = std::move(next);
  excluded_ = excluded;
  attempts_ = 0;
  BeginAttempt(now);
}

void Coordinator::BeginAttempt(Time now) {
  ++ballot_.number;
  retry_at_ = kNever;
  attempt_.emplace(cluster_,
                   Attempt::Plan{.configuration = members_.number,
                                 .members = members_.voters,
                                 .up = NodeSet(Up().bits() & ~excluded_.bits()),
                                 .excluded = excluded_,
                                 .next = next_,
                                 .ballot = ballot_,
                                 .patience = kFirstPatience << attempts_++},
                   now);
}

void Coordinator::EndAttempt(Time now) {
  if (attempt_->phase() == Attempt::Phase::kSwitched) {
    std::vector<std::string> keys = KeysIn(attempt_->batch());
    Adopt(attempt_->directive());
    closing_keys_ = std::move(keys);
    return;
  }
  const bool has_resumed = attempt_->phase() == Attempt::Phase::kResumed;
  if (has_resumed && !next_.has_value()) return Finish(refusal_);
  if (attempts_ < kAttemptsMax) {
    setback_ = attempt_->obstacle();
    retry_at_ = now + kRetryPause;
    return;
  }
  Finish(absl::UnavailableError(absl::StrCat(
      attempt_->obstacle(),
      has_resumed
          ? ". The members are unchanged, and writes have resumed; see `distdb "
            "status`, and repeat the command"
          : ". Writes may be paused; start the nodes that are down, and then "
            "repeat the command or run `distdb members cancel`")));
}

void Coordinator::Finish(absl::Status result) {
  task_ = Task::kNone;
  result_ = std::move(result);
  refusal_ = absl::OkStatus();
  attempt_.reset();
  setback_.clear();
}

void Coordinator::Adopt(const Directive& last_switch) {
  last_switch_ = last_switch;
  has_former_signature_ = false;
  members_ = last_switch.transition->next;
  responses_.clear();
  closing_keys_.clear();
  if (task_ == Task::kBallots) Finish(absl::OkStatus());
}

void Coordinator::Tick(Time now) {
  if (task_ == Task::kSurvey) {
    const bool has_quorum = HasQuorumWithout(ExcludedIf(true));
    if ((WithData() == members_.voters && Disputed().empty()) ||
        now >= began_ + (has_quorum ? kSurveyTime : kSurveyTimeMax))
      Finish(absl::OkStatus());
  }
  if (task_ != Task::kBallots) return;
  if (now >= retry_at_) BeginAttempt(now);
  if (attempt_->has_ended()) return;
  attempt_->Tick(now);
  if (attempt_->has_ended()) EndAttempt(now);
}

std::string Coordinator::NextQuery(std::optional<NodeId> to) {
  Query query{.cluster_id = cluster_.id,
              .nonce = ballot_.nonce,
              .sequence = ++sequence_};
  if (!has_former_signature_) query.last_switch = last_switch_;
  if (attempt_.has_value()) attempt_->FillQuery(to, query);
  Sign(*cluster_.admin, query);
  return Encode(query);
}

bool Coordinator::IsConsistent(const Response& response) const {
  return response.configuration == members_.number &&
         response.members == members_.voters &&
         response.watermarks.size() ==
             static_cast<size_t>(std::bit_width(members_.voters.bits()));
}

// That is no more than a Byzantine member can do, which may hide any directive.
void Coordinator::DropIfInvalid(std::optional<Directive>& directive) const {
  if (directive.has_value() &&
      (directive->configuration != members_.number ||
       !IsAuthentic(*directive, cluster_.id, *cluster_.admin)))
    directive.reset();
}

// The directory's copy may be damaged, so a correct member must confirm it.
void Coordinator::SignLastSwitchAgain() {
  const NodeSet witnesses = Up().Where([this](NodeId node) {
    const std::optional<Directive>& shown = responses_.at(node).last_switch;
    return shown.has_value() && shown->transition == last_switch_->transition;
  });
  if (witnesses.size() <= RowOf(cluster_.mode).Liars(members_.voters.size()))
    return;
  Sign(*cluster_.admin, *last_switch_);
  has_former_signature_ = false;
}

std::optional<NodeId> Coordinator::HandleResponse(absl::string_view bytes) {
  std::optional<Response> response = Decode<Response>(bytes);
  if (!response.has_value() || response->nonce != ballot_.nonce ||
      !IsAuthentic(*response, *cluster_.admin))
    return std::nullopt;
  if (const std::optional<Directive>& shown = response->last_switch;
      NumberAfter(shown) > members_.number &&
      shown->kind == Directive::Kind::kSwitch &&
      IsAuthentic(*shown, cluster_.id, *cluster_.admin))
    Adopt(*shown);
  keys_heard_.insert(response->key);
  const NodeSet signers = members_.voters.Where([&](NodeId node) {
    return members_.machines.at(node).key == response->key;
  });
  if (signers.empty()) return std::nullopt;
  const NodeId from = *signers.begin();
  // A Byzantine member may replay what a correct one has signed earlier.
  const uint64_t newest = responses_.contains(from)
                              ? responses_.at(from).sequence
                              : surveyed_after_;
  if (response->sequence <= newest || !IsConsistent(*response)) return from;
  DropIfInvalid(response->promised);
  DropIfInvalid(response->accepted);
  if (response->promised.has_value())
    ballot_.number =
        std::max(ballot_.number, response->promised->ballot.number);
  if (attempt_.has_value()) attempt_->HandleResponse(from, *response);
  responses_[from] = *std::move(response);
  if (has_former_signature_) SignLastSwitchAgain();
  return from;
}

}  // namespace distdb::epoch
