// The writes of a replica: they wait for a place in its stream, are proposed in batches,
// and are answered when those are delivered, or too late.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/answer.h"
#include "core/replica.h"
#include "core/transfer/recovery.h"

namespace distdb {
namespace {

constexpr absl::string_view kDoneUnseen =
    "done, but this node was too far behind to see what it did";

// Whether it is not known of one of these mutations what was there before.
bool IsGuessed(const Applied& applied, size_t begin, size_t end) {
  for (size_t i = begin; i < end && i < applied.guessed.size(); ++i) {
    if (applied.guessed[i]) return true;
  }
  return false;
}

// Of a write whose mutations have become a transaction (Together).
void NoteExisted(const Outcome& outcome, Reply& reply) {
  for (const Result& result : outcome.results) {
    if (result.kind != Result::Kind::kInteger) continue;
    reply.existed += result.integer != 0 ? 1 : 0;
    reply.which_existed.push_back(result.integer != 0);
  }
}

// Each operation that answers with a number says whether a mutation's key was there.
Transaction Together(const Write& write) {
  Transaction transaction;
  for (const Mutation& mutation : write.mutations) {
    const bool puts = mutation.kind == MutationKind::kPut;
    transaction.operations.push_back(
        {.kind = puts ? OperationKind::kLook : OperationKind::kDelete,
         .key = mutation.key,
         .value = ""});
    if (!puts) continue;
    transaction.operations.push_back({.kind = OperationKind::kSet,
                                      .key = mutation.key,
                                      .value = mutation.value});
  }
  return transaction;
}

// What a write takes in the budget of those that wait, beside its bytes.
constexpr size_t kWriteCharge = kWaitingWriteBytes + kWaitingBatchBytes;

}  // namespace

void Replica::HandleWrite(const Request& request, const Write& write,
                          Effects& effects) {
  absl::Status status = CheckWrite(write);
  const bool expires = std::any_of(
      write.mutations.begin(), write.mutations.end(), [](const Mutation& each) {
        return each.expiry.kind != Expiry::Kind::kNone;
      });
  std::vector<Mutation> settled;
  if (expires && status.ok()) {
    settled = write.mutations;
    status = SettleExpiries(settled);
  }
  if (status.ok() && store_.history() != nullptr &&
      write.mutations.size() > 1) {
    // Together they get one revision (store/history.h).
    return HandleTransaction(request, Together(write), effects,
                             /*is_write=*/true);
  }
  const std::vector<Mutation>& mutations = expires ? settled : write.mutations;
  Share share{.mutations = mutations.size()};
  for (const Mutation& mutation : mutations) {
    share.bytes += EncodedBytes(mutation);
  }
  PendingBatch* const batch = Admit(request, std::move(status), share, effects);
  if (batch == nullptr) return;
  for (const Mutation& mutation : mutations) batch->builder.Add(mutation);
}

Replica::PendingBatch* Replica::Admit(const Request& request,
                                      absl::Status status, const Share& share,
                                      Effects& effects) {
  if (status.ok()) status = CheckSize(share);
  if (status.ok()) status = replicator_->Admission();
  if (!status.ok()) {
    effects.replies.push_back(
        Answer(request.client, request.request, std::move(status)));
    return nullptr;
  }
  PendingBatch& batch =
      OpenBatch(share.bytes, share.mutations + (share.transacts ? 1 : 0));
  waiting_bytes_ += share.bytes + kWriteCharge;
  const Time deadline =
      time_.now() + request.TimeoutOr(config_.request_timeout);
  batch.writes.push_back({.client = request.client,
                          .request = request.request,
                          .mutations = static_cast<uint32_t>(share.mutations),
                          .deadline = deadline,
                          .transacts = share.transacts});
  expire_at_ = std::min(expire_at_, deadline);
  flush_due_ = true;
  return &batch;
}

absl::Status Replica::CheckWrite(const Write& write) const {
  if (write.mutations.empty()) {
    return absl::InvalidArgumentError("a write without a mutation");
  }
  for (const Mutation& mutation : write.mutations) {
    if (mutation.key.size() > kKeyBytesMax) {
      return TooLong("a key", mutation.key.size(), kKeyBytesMax);
    }
    if (mutation.value.size() > config_.value_bytes_max) {
      return TooLong("a value", mutation.value.size(), config_.value_bytes_max);
    }
    if (mutation.kind == MutationKind::kDelete &&
        (!mutation.value.empty() || mutation.expiry != Expiry())) {
      return absl::InvalidArgumentError("a delete with a value or an expiry");
    }
  }
  return absl::OkStatus();
}

absl::Status Replica::CheckSize(const Share& share) const {
  const size_t bytes_max = config_.payload_bytes_max - kBatchHeaderBytes;
  if (share.bytes > bytes_max || share.mutations > kBatchMutationsMax) {
    return TooLong(share.transacts ? "a transaction" : "a write", share.bytes,
                   bytes_max);
  }
  if (waiting_bytes_ + share.bytes + kWriteCharge > config_.waiting_bytes_max) {
    return absl::ResourceExhaustedError(absl::StrCat(
        waiting_bytes_, " bytes of writes wait already: try again"));
  }
  return absl::OkStatus();
}

Replica::PendingBatch& Replica::OpenBatch(size_t bytes, size_t mutations) {
  if (open_.empty() ||
      open_.back().builder.bytes() + bytes > config_.payload_bytes_max ||
      open_.back().builder.count() + mutations > kBatchMutationsMax ||
      Rarely(config_.rare_events, RareEvent::kBatchOfOne,
             {config_.epoch, config_.self, Seq(0)})) {
    open_.emplace_back();
  }
  return open_.back();
}

bool Replica::SayAgain(Effects& effects) {
  // A node that may have lost its disk does not say something else now than it
  // did before.
  if (!recovery_->MayPropose()) return false;
  while (recovery_->HasSaid()) {
    if (!replicator_->HasRoom() || !replicator_->Admission().ok()) return false;
    Payload payload = recovery_->NextSaid();
    if (!payload.has_value()) break;
    const InstanceId id = replicator_->Propose(payload, effects);
    effects.proposed.push_back({id, std::move(payload)});
  }
  return true;
}

void Replica::MaybePropose(Effects& effects) {
  const bool may_go_on = SayAgain(effects);
  while (!open_.empty()) {
    const absl::Status admission = replicator_->Admission();
    if (!admission.ok()) {
      refuse_at_ = std::min(refuse_at_, time_.now() + config_.resend_interval);
      if (time_.now() >= refuse_at_) RefuseOpen(admission, effects);
      return;
    }
    refuse_at_ = kNever;
    if (!may_go_on || !replicator_->HasRoom()) return;
    if (recall().IsUnderWay() && replicator_->HasVotesAhead()) return;
    PendingBatch& batch = open_.front();
    waiting_bytes_ -= QueuedBytes(batch);
    Payload payload(batch.builder.Build(clock_.Issue(time_.wall_now())));
    const InstanceId id = replicator_->Propose(payload, effects);
    batch.seq = id.seq;
    if (!MayTransact()) batch.payload = payload;
    effects.proposed.push_back({id, std::move(payload)});
    AddInFlight(std::move(batch));
    open_.pop_front();
  }
}

size_t Replica::QueuedBytes(const PendingBatch& batch) {
  return batch.builder.bytes() - kBatchHeaderBytes +
         batch.writes.size() * kWriteCharge;
}

void Replica::RefuseOpen(const absl::Status& why, Effects& effects) {
  for (const PendingBatch& batch : open_) {
    effects.forgotten += batch.writes.size();
    for (const PendingWrite& write : batch.writes) {
      if (write.answered) continue;  // It has run out of time.
      effects.replies.push_back(Answer(write.client, write.request, why));
    }
  }
  open_.clear();
  waiting_bytes_ = 0;
  refuse_at_ = kNever;
}

void Replica::AddInFlight(PendingBatch batch) {
  writes_in_flight_ += batch.writes.size();
  in_flight_.push_back(std::move(batch));
}

void Replica::DropInFlight() {
  writes_in_flight_ -= in_flight_.front().writes.size();
  in_flight_.pop_front();
}

void Replica::AnswerUnseen(Seq last, Effects& effects) {
  while (!in_flight_.empty() && in_flight_.front().seq <= last) {
    for (const PendingWrite& write : in_flight_.front().writes) {
      if (write.answered) continue;
      effects.replies.push_back(Answer(
          write.client, write.request,
          absl::DeadlineExceededError(
              MayTransact()
                  ? kDoneUnseen
                  : "this node was too far behind, or had lost its log, to see "
                    "whether that was done: read it")));
    }
    DropInFlight();
  }
}

void Replica::AnswerWrites(const Delivery& delivery, Applied applied,
                           Effects& effects) {
  const Seq seq = delivery.instance.seq;
  // What came before it was skipped, or proposed under a number that was used.
  AnswerUnseen(seq - 1, effects);
  // An instance from before a restart has nobody who waits.
  if (in_flight_.empty() || in_flight_.front().seq != seq) return;
  // A node that has lost its log may use a number again, under which the others
  // know an earlier write.
  const Payload& proposed = in_flight_.front().payload;
  const bool is_ours = !proposed.has_value() || proposed == delivery.payload;
  const std::vector<bool>& existed = applied.existed;
  size_t index = 0;
  size_t transactions = 0;
  for (const PendingWrite& write : in_flight_.front().writes) {
    const size_t end = index + write.mutations;
    Reply reply = Answer(write.client, write.request, absl::OkStatus());
    reply.token = {config_.self, seq};
    const bool is_there =
        is_ours && (write.transacts ? transactions < applied.transactions.size()
                                    : end <= existed.size());
    if (!is_there) {
      reply.status = absl::DataLossError(
          "not done: another write was delivered in its place, because this "
          "node had lost its log, or more nodes lie than this cluster "
          "survives");
    }
    const size_t begin = index;
    if (is_there && IsGuessed(applied, begin, end)) {
      reply.status = absl::DeadlineExceededError(kDoneUnseen);
    }
    for (; is_there && index < end && index < existed.size(); ++index) {
      reply.existed += existed[index] ? 1 : 0;
      if (write.mutations > 1) reply.which_existed.push_back(existed[index]);
    }
    index = end;
    if (is_there && write.transacts) {
      Outcome& outcome = applied.transactions[transactions++];
      if (write.is_write) {
        NoteExisted(outcome, reply);
      } else {
        reply.executed = outcome.executed;
        reply.results = std::move(outcome.results);
      }
    }
    if (!write.answered) effects.replies.push_back(std::move(reply));
  }
  DropInFlight();
}

void Replica::ExpireRequests(Effects& effects) {
  expire_at_ = kNever;
  for (std::deque<PendingBatch>* batches : {&in_flight_, &open_}) {
    for (PendingBatch& batch : *batches) {
      for (PendingWrite& write : batch.writes) {
        if (write.answered) continue;
        if (write.deadline > time_.now()) {
          expire_at_ = std::min(expire_at_, write.deadline);
          continue;
        }
        write.answered = true;
        effects.replies.push_back(
            Answer(write.client, write.request,
                   absl::DeadlineExceededError(
                       "not delivered in time; it may still be, later")));
      }
    }
  }
  const auto first_wanted =
      std::find_if(open_.begin(), open_.end(), [](const PendingBatch& batch) {
        return std::any_of(
            batch.writes.begin(), batch.writes.end(),
            [](const PendingWrite& write) { return !write.answered; });
      });
  for (auto batch = open_.begin(); batch != first_wanted; ++batch) {
    waiting_bytes_ -= QueuedBytes(*batch);
    effects.forgotten += batch->writes.size();
  }
  open_.erase(open_.begin(), first_wanted);
  if (open_.empty()) refuse_at_ = kNever;
  reads_.TimeOut(effects);
}

}  // namespace distdb
