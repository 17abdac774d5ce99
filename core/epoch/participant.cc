#include "core/epoch/participant.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/epoch/closing_batch.h"
#include "core/replica/health.h"
#include "core/transfer/floors.h"

namespace distdb::epoch {

bool Participant::IsPaused() const {
  return IsJoining() ||
         (latest().has_value() && latest()->kind != Directive::Kind::kResume);
}

SealEpoch Participant::seal() const {
  const std::optional<Directive>& last =
      state_.next.has_value() ? state_.next : state_.accepted;
  if (!last.has_value() || last->kind == Directive::Kind::kResume) return {};
  // The SWITCH may be that of a later epoch, with other members.
  return {.is_sealed = true,
          .ignored = last->configuration == configuration() ? last->excluded
                                                            : NodeSet()};
}

absl::Status Participant::Commit(DurableState state) {
  absl::Status status = host_.Save(state);
  if (status.ok()) state_ = std::move(state);
  return status;
}

absl::Status Participant::NoteLogLost() {
  if (!state_.prepared.has_value()) return absl::OkStatus();
  return Commit(
      {state_.entered, state_.next, state_.promised, state_.accepted});
}

bool Participant::IsNamedBy(const Directive& last_switch) const {
  const auto& machines = last_switch.transition->next.machines;
  const auto own = machines.find(identity_.self);
  return own != machines.end() && own->second.key == identity_.key;
}

bool Participant::IsNews(const Directive& directive) const {
  if (directive.kind == Directive::Kind::kSwitch) {
    if (!directive.transition.has_value() ||
        directive.configuration <
            std::max(configuration(), NumberAfter(state_.next)))
      return false;
    // A new machine may be shown configurations from before its time.
    return !IsJoining() || IsNamedBy(directive) ||
           std::ranges::count(directive.transition->next.gone, identity_.key) >
               0;
  }
  if (IsJoining() || state_.next.has_value() ||
      directive.configuration != configuration())
    return false;
  if (!state_.promised.has_value() ||
      directive.rank() > state_.promised->rank())
    return true;
  // The ballots of a former admin key, which may have been stolen, bind nobody.
  return directive != *state_.promised && !IsSigned(*state_.promised);
}

absl::Status Participant::Obey(const Directive& directive) {
  // After a rotation of the admin key, the command signs the last SWITCH again.
  if (directive.kind == Directive::Kind::kSwitch &&
      directive.configuration + 1 == configuration() &&
      state_.entered.has_value() && directive != *state_.entered &&
      !IsSigned(*state_.entered) && IsSigned(directive)) {
    DurableState renewed = state_;
    renewed.entered = directive;
    return Commit(std::move(renewed));
  }
  if (!IsNews(directive)) return absl::OkStatus();
  if (!IsSigned(directive))
    return absl::PermissionDeniedError(
        "the membership change is not signed with this node's admin_key");
  DurableState next = state_;
  if (directive.kind == Directive::Kind::kSwitch) {
    next.next = directive;
  } else {
    next.promised = directive;
    // A DRAIN only asks what was accepted. It lifts no seal.
    if (directive.kind != Directive::Kind::kDrain) next.accepted = directive;
  }
  // No earlier proposal can be chosen any more.
  if (directive.kind == Directive::Kind::kResume) {
    next.prepared.reset();
    next.batch.clear();
  }
  if (absl::Status saved = Commit(std::move(next)); !saved.ok()) return saved;
  report_.reset();
  std::string().swap(received_);
  host_.Step(seal());
  return absl::OkStatus();
}

absl::Status Participant::Enter() {
  DISTDB_CHECK(MustSwitch(), "the caller asks first");
  return Commit({.entered = state_.next});
}

bool Participant::IsSealedBy(const Ballot& ballot) const {
  return latest().has_value() &&
         latest()->rank() == std::pair(ballot, Directive::Kind::kSeal);
}

bool Participant::HasReached(const std::vector<Seq>& cut) const {
  const Replica& replica = host_.replica();
  return std::ranges::equal(
      transfer::WatermarksOf(replica.replicator(), replica.config().nodes), cut,
      std::greater_equal());
}

bool Participant::HasData() const {
  const Replica& replica = host_.replica();
  return HasAllProvenData(replica) && !replica.replicator().IsLogDoubtful() &&
         replica.scrub().lost_by_peers() == 0;
}

bool Participant::KnowsItsVotes() const {
  // Vote recovery would wait for ever for an excluded member, whose writes are given up anyway.
  if (!seal().ignored.empty()) return true;

  const Replica& replica = host_.replica();
  return !transfer::HasLostVotes(replica.config(), replica.replicator()) &&
         !replica.recall().HasSaid() && !replica.recall().IsUnderWay();
}

absl::Status Participant::Prepare(const Query& query) {
  const Transition& transition = *query.prepare;
  if (!IsSealedBy(transition.sealed_by) || state_.prepared == transition)
    return absl::OkStatus();
  if (query.offset == received_.size()) received_ += query.page;
  if (received_.size() != transition.batch_bytes || !HasData() ||
      !HasReached(transition.cut) || !host_.HasRoomForSnapshot())
    return absl::OkStatus();
  return Commit({state_.entered, state_.next, state_.promised, state_.accepted,
                 transition, received_});
}

ReportPage Participant::PageOfReport(const std::vector<Seq>& watermarks,
                                     uint64_t offset) {
  if (!report_.has_value() || report_->watermarks != watermarks) {
    report_ = {watermarks, PendingMutations(host_.replica())};
    report_->digest = host_.replica().config().digester->Compute(
        InstanceId(), report_->bytes);
  }
  const std::string& bytes = report_->bytes;
  if (offset > bytes.size()) offset = 0;
  return {bytes.size(), report_->digest, offset,
          bytes.substr(offset, kPageBytes)};
}

Response Participant::Respond(const Query& query) {
  const Replica& replica = host_.replica();
  const bool has_data = HasData();
  Response response{
      .nonce = query.nonce,
      .sequence = query.sequence,
      .key = identity_.key,
      .last_switch = state_.next.has_value() ? state_.next : state_.entered,
      .configuration = configuration(),
      .members = replica.Members(),
      .promised = state_.promised,
      .accepted = state_.accepted,
      .watermarks =
          transfer::WatermarksOf(replica.replicator(), replica.config().nodes),
      .last_proposal = replica.replicator().NextOwn() - 1,
      .is_idle = replica.Memory().waiting_writes == 0,
      .has_data = has_data,
      .is_disputed = has_data && !HasItsData(replica),
      .has_disk_room = host_.HasRoomForSnapshot(),
      .batch_received = received_.size()};
  if (state_.prepared.has_value()) response.keeps = state_.prepared->sealed_by;
  if (query.directive.has_value() && IsSealedBy(query.directive->ballot) &&
      !query.prepare.has_value() && response.has_data && KnowsItsVotes())
    response.report = PageOfReport(response.watermarks, query.offset);
  Sign(*identity_.signer, response);
  return response;
}

absl::StatusOr<std::string> Participant::HandleQuery(absl::string_view bytes) {
  const std::optional<Query> query = Decode<Query>(bytes);
  if (!query.has_value())
    return absl::InvalidArgumentError(
        "the request is malformed; use `distdb members` of this node's "
        "release");
  if (!IsAuthentic(*query, identity_.cluster_id, *identity_.signer)) {
    return absl::FailedPreconditionError(
        "the request is not signed with this node's admin_key; set that to "
        "what `distdb key "
        "DIR/admin.pem` prints, and restart the node");
  }
  absl::Status status;
  if (query->last_switch.has_value()) status = Obey(*query->last_switch);
  if (status.ok() && query->directive.has_value())
    status = Obey(*query->directive);
  if (status.ok() && query->prepare.has_value()) status = Prepare(*query);
  if (!status.ok()) return status;
  host_.Step(seal());  // It also makes the replica settle.
  return Encode(Respond(*query));
}

}  // namespace distdb::epoch
