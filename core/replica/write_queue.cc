#include "core/replica/write_queue.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/apply/authorize.h"
#include "core/apply/operations.h"
#include "core/apply/permits.h"
#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/base/rare_event.h"
#include "core/client/answer.h"
#include "core/client/out_of_memory.h"
#include "core/replica/protocol.h"
#include "core/replica/write_checks.h"

namespace distdb {
namespace {

constexpr absl::string_view kDoneUnseen =
    "the write was committed, but this node was too far behind to see its "
    "result";
constexpr absl::string_view kTtlInDoubt =
    "the write was committed, but its TTL may end early, because the clocks "
    "jumped meanwhile; do not rely on it as a lock";
// What a waiting write takes beside its bytes, if it has a batch to itself.
constexpr size_t kWriteOverhead = kWaitingWriteBytes + kWaitingBatchBytes;
// Each hop waits for the whole of a batch, so a single long one would leave the others idle. The
// n-th batch in flight is closed at n times this size, which keeps the signatures few.
constexpr size_t kFirstBatchBytes = 16 * 1024;

// Whether the previous value is unknown for one of these mutations.
bool IsGuessed(const Applied& applied, size_t begin, size_t end) {
  for (size_t i = begin; i < end && i < applied.guessed.size(); ++i) {
    if (applied.guessed[i]) return true;
  }
  return false;
}

absl::Status RefusalOfMutations(const Applied& applied, size_t begin,
                                size_t end) {
  const auto first = applied.refused.lower_bound(begin);
  if (first == applied.refused.end() || first->first >= end)
    return absl::OkStatus();
  if (first->second == Applied::Refusal::kDenied) return UsersHaveChanged();
  if (first->second == Applied::Refusal::kRestoring) return RestoreInProgress();
  return QuotaExceeded();
}

// Each operation with an integer result tells whether one key existed.
Transaction AsTransaction(const Write& write, bool has_user) {
  // kLook needs the right to read. It is shorter, so the largest writes of earlier releases fit.
  const OperationKind exists =
      has_user ? OperationKind::kSkipIfThere : OperationKind::kLook;
  Transaction transaction;
  for (const Mutation& mutation : write.mutations) {
    const bool puts = mutation.kind == MutationKind::kPut;
    transaction.operations.push_back(
        {.kind = puts ? exists : OperationKind::kDelete,
         .key = mutation.key,
         .value = ""});
    if (!puts) continue;
    transaction.operations.push_back({.kind = OperationKind::kSet,
                                      .key = mutation.key,
                                      .value = mutation.value});
  }
  return transaction;
}

void NoteExisted(const Outcome& outcome, Reply& reply) {
  for (const Result& result : outcome.results) {
    if (result.kind != Result::Kind::kInteger) continue;
    reply.existed += result.integer != 0 ? 1 : 0;
    reply.which_existed.push_back(result.integer != 0);
  }
}

}  // namespace

void WriteQueue::Add(const Request& request, const Write& write,
                     Effects& effects) {
  absl::Status status = CheckWrite(write, config_);
  const bool expires = std::any_of(
      write.mutations.begin(), write.mutations.end(), [](const Mutation& each) {
        return each.expiry.kind != Expiry::Kind::kNone;
      });
  std::vector<Mutation> resolved;
  if (expires && has_one_log_) {
    status.Update(absl::InvalidArgumentError(
        "in this mode, a write with an expiry must be a transaction"));
  } else if (expires && status.ok()) {
    resolved = write.mutations;
    ResolveExpiries(resolved, store_);
  }
  const bool has_user =
      request.account.has_value() && !request.account->name.empty();
  const bool is_one_step = store_.history() != nullptr || has_user;
  if (status.ok() && write.mutations.size() > 1 &&
      (is_one_step || config_.mode == Mode::kOrdered)) {
    // As a transaction, the mutations share one revision, permission check and quota check. The
    // first grant may commit before this write does.
    return AddTransaction(request, AsTransaction(write, has_user),
                          Kind::kWriteAsTransaction, effects);
  }
  const std::vector<Mutation>& mutations = expires ? resolved : write.mutations;
  size_t bytes = 0;
  for (const Mutation& mutation : mutations) bytes += EncodedBytes(mutation);
  BatchBuilder* const builder = Admit(request, std::move(status), Kind::kWrite,
                                      bytes, mutations.size(), effects);
  if (builder == nullptr) return;
  for (const Mutation& mutation : mutations)
    builder->Add(mutation, request.account);
}

void WriteQueue::Add(const Request& request, const Transaction& transaction,
                     Effects& effects) {
  AddTransaction(request, transaction, Kind::kTransaction, effects);
}

void WriteQueue::AddTransaction(const Request& request,
                                const Transaction& transaction, Kind kind,
                                Effects& effects) {
  absl::Status status = CheckTransaction(transaction, config_);
  // A node that is alone has nobody to recover from, so it also looks for unknown damage.
  if (const Members* const members = replicator_.AppliedMembers();
      status.ok() && members != nullptr && config_.value_log != nullptr &&
      (config_.value_log->HasDamaged() || members->All().size() == 1))
    status = CheckValuesRead(transaction, store_);
  BatchBuilder* const builder =
      Admit(request, std::move(status), kind, 1 + EncodedBytes(transaction),
            /*mutations=*/0, effects);
  if (builder != nullptr) builder->Add(transaction, request.account);
}

absl::Status WriteQueue::CheckRoom(Kind kind, size_t bytes,
                                   size_t mutations) const {
  const size_t bytes_max = config_.payload_bytes_max - kBatchHeaderBytes;
  if (bytes > bytes_max || mutations > kBatchMutationsMax) {
    return TooLong(kind == Kind::kWrite ? "a write" : "a transaction", bytes,
                   bytes_max);
  }
  if (open_bytes_ + bytes + kWriteOverhead > config_.waiting_bytes_max) {
    return absl::ResourceExhaustedError(absl::StrCat(
        open_bytes_,
        " bytes of writes wait already: this node is overloaded; retry"));
  }
  return Admission();
}

absl::Status WriteQueue::Admission() const {
  if (AwaitsUpgrade(config_, replicator_)) return ReadOnlyUntilUpgrade();
  if (!is_sealed_) return replicator_.Admission();
  return absl::ResourceExhaustedError(
      "the membership is changing, so the write was not applied; retry");
}

absl::Status WriteQueue::Review(const Command& command,
                                size_t& range_compares) const {
  if (config_.mode != Mode::kOrdered) return absl::OkStatus();
  // Voters would reject the whole batch.
  WriteReview review(*replicator_.AppliedMembers(), config_.self,
                     kLatestEntryFormat);
  if (const auto* const write = std::get_if<Write>(&command)) {
    review.Add(*write);
  } else {
    review.Add(std::get<Transaction>(command));
  }
  range_compares = review.range_compares();
  return review.Verdict();
}

bool WriteQueue::IsInvalid(const Command& command) const {
  const auto* const write = std::get_if<Write>(&command);
  const absl::Status status =
      write != nullptr
          ? CheckWrite(*write, config_)
          : CheckTransaction(std::get<Transaction>(command), config_);
  size_t range_compares = 0;
  return !status.ok() || !Review(command, range_compares).ok() ||
         (write != nullptr && has_one_log_ && SetsTtl(command)) ||
         kBatchHeaderBytes + BytesInBatch(command) > config_.payload_bytes_max;
}

BatchBuilder* WriteQueue::Admit(const Request& request, absl::Status validity,
                                Kind kind, size_t bytes, size_t mutations,
                                Effects& effects) {
  size_t range_compares = 0;
  validity.Update(Review(request.command, range_compares));
  const size_t with_account =
      bytes +
      (request.account.has_value() ? EncodedBytes(*request.account) : 0);
  absl::Status status = validity.ok() ? CheckRoom(kind, with_account, mutations)
                                      : std::move(validity);
  if (!status.ok()) {
    effects.replies.push_back(
        Answer(request.client, request.request, std::move(status)));
    return nullptr;
  }
  const Time deadline =
      time_.now() + request.TimeoutOr(config_.request_timeout);
  order_.Add(deadline, open_.empty() && proposed_writes_ == 0);
  const size_t items = kind == Kind::kWrite ? mutations : 1;
  const size_t bytes_max =
      std::min(config_.payload_bytes_max,
               kFirstBatchBytes * (proposed_.size() + open_.size()));
  if (open_.empty() ||
      open_.back().builder.bytes() + with_account > bytes_max ||
      open_.back().builder.count() + items > kBatchMutationsMax ||
      open_.back().range_compares + range_compares >
          Lowered(Knob::kBatchRangeCompares, kRangeComparesMax) ||
      Rarely(config_.rare_events, RareEvent::kBatchOfOne,
             {config_.epoch, config_.self, Seq(0)})) {
    open_.emplace_back();
  }
  Batch& batch = open_.back();
  batch.range_compares += static_cast<uint16_t>(range_compares);
  batch.writes.push_back({request.client, request.request,
                          static_cast<uint32_t>(mutations), deadline, kind,
                          SetsTtl(request.command)});
  batch.sets_ttl |= batch.writes.back().sets_ttl;
  open_bytes_ +=
      bytes + batch.builder.BytesFor(request.account) + kWriteOverhead;
  timeout_at_ = std::min(timeout_at_, deadline);
  is_flush_due_ = true;
  return &batch.builder;
}

// --- Proposing ---

// A node that has lost its disk first repeats what its peers say it had proposed,
// or it would equivocate. Returns whether new batches may follow.
bool WriteQueue::ProposeRecovered(Effects& effects) {
  if (!recovery_.MayPropose()) return false;
  while (recovery_.HasSaid()) {
    if (!replicator_.HasRoom() || !Admission().ok()) return false;
    Payload payload = recovery_.NextSaid();
    if (!payload.has_value()) break;
    const InstanceId id = replicator_.Propose(payload, effects);
    effects.proposed.push_back({id, std::move(payload)});
  }
  return true;
}

void WriteQueue::Propose(Effects& effects) {
  const bool may_propose = ProposeRecovered(effects);
  while (!open_.empty()) {
    if (const absl::Status admission = Admission(); !admission.ok()) {
      // Peers get a moment to report that there is room again.
      refuse_at_ = std::min(refuse_at_, time_.now() + config_.resend_interval);
      if (time_.now() < refuse_at_) return;
      Fail(open_.front(), admission, effects);
      DropFirstOpen(effects);
      continue;
    }
    refuse_at_ = kNever;
    if (!may_propose || !replicator_.HasRoom()) return;
    // The quorum that the write needs also reports its clocks. Mode broadcast needs none.
    if (config_.mode == Mode::kBracha && !time_.TrustsWallNow()) return;
    // The TtlGate has let it pass, but since then the machine may have been suspended. No later
    // write may overtake it.
    if (has_one_log_ && open_.front().sets_ttl && !time_.knows_time()) {
      for (; !open_.empty(); DropFirstOpen(effects))
        Fail(open_.front(), time_.Refusal(NodeSet()), effects);
      return;
    }
    if (recovery_.recall().IsUnderWay() && replicator_.HasVotesAhead()) return;
    Batch& batch = proposed_.emplace_back(std::move(open_.front()));
    open_.pop_front();
    open_bytes_ -= QueuedBytes(batch);
    proposed_writes_ += batch.writes.size();
    Payload payload(batch.builder.Build(clock_.Issue(time_.wall_now())));
    const InstanceId id = replicator_.Propose(payload, effects);
    batch.seq = id.seq;
    batch.log_lead = time_.LogLead();
    if (!has_one_log_) batch.payload = payload;
    effects.proposed.push_back({id, std::move(payload)});
  }
}

void WriteQueue::ProposeInternal(BatchBuilder builder, Effects& effects) {
  const Timestamp time = clock_.Issue(time_.wall_now());
  Payload payload(builder.count() == 0 ? EmptyBatch(time)
                                       : builder.Build(time));
  const InstanceId id = replicator_.Propose(payload, effects);
  effects.proposed.push_back({id, std::move(payload)});
  proposed_.push_back({.seq = id.seq});
}

size_t WriteQueue::QueuedBytes(const Batch& batch) {
  return batch.builder.bytes() - kBatchHeaderBytes +
         batch.writes.size() * kWriteOverhead;
}

void WriteQueue::DropFirstOpen(Effects& effects) {
  const size_t bytes = QueuedBytes(open_.front());
  DISTDB_CHECK(bytes <= open_bytes_, "every open batch is counted");
  open_bytes_ -= bytes;
  effects.forgotten += open_.front().writes.size();
  open_.pop_front();
  if (open_.empty()) refuse_at_ = kNever;
}

void WriteQueue::DropFirstProposed() {
  proposed_writes_ -= proposed_.front().writes.size();
  proposed_.pop_front();
  DISTDB_CHECK(HasProposed() || proposed_writes_ == 0,
               "only proposed writes are counted");
}

// --- Answering ---

void WriteQueue::Fail(const Batch& batch, const absl::Status& why,
                      Effects& effects) {
  for (const Waiting& write : batch.writes) {
    if (write.is_answered) continue;
    effects.replies.push_back(Answer(write.client, write.request, why));
  }
}

void WriteQueue::CompleteUnseen(Seq last, Effects& effects) {
  while (!proposed_.empty() && proposed_.front().seq <= last) {
    const absl::string_view why =
        has_one_log_
            ? kDoneUnseen
            : "the outcome of the write is unknown, because this node was too "
              "far behind or had lost its log; read the key to check";
    Fail(proposed_.front(), absl::DeadlineExceededError(why), effects);
    DropFirstProposed();
  }
}

void WriteQueue::Complete(const Delivery& delivery, Applied applied,
                          Effects& effects) {
  const Seq seq = delivery.instance.seq;
  // Earlier batches were skipped, or their seq was already taken.
  CompleteUnseen(seq - 1, effects);
  // No client waits for a batch from before a restart.
  if (proposed_.empty() || proposed_.front().seq != seq) return;
  // The origin has replaced the batch, because a new configuration forbids some of it.
  if (delivery.configuration != nullptr &&
      delivery.payload.size() == kBatchHeaderBytes) {
    Fail(proposed_.front(),
         absl::PermissionDeniedError("the write was not applied: the grants "
                                     "changed while it was in flight"),
         effects);
    return DropFirstProposed();
  }
  // A node that has lost its log may use a number again, under which the others
  // know an earlier write.
  const Payload& proposed = proposed_.front().payload;
  const bool is_ours = !proposed.has_value() || proposed == delivery.payload;
  // A machine that was stopped with all its clocks learns that only from its peers.
  const bool may_end_early = has_one_log_ && proposed_.front().sets_ttl &&
                             !time_.Confirms(proposed_.front().log_lead);
  const std::vector<bool>& existed = applied.existed;
  size_t index = 0;
  size_t transactions = 0;
  for (const Waiting& write : proposed_.front().writes) {
    const size_t end = index + write.mutations;
    Reply reply = Answer(write.client, write.request, absl::OkStatus());
    reply.token = {config_.self, seq};
    const bool is_there =
        is_ours &&
        (write.kind != Kind::kWrite ? transactions < applied.transactions.size()
                                    : end <= existed.size());
    if (!is_there) {
      reply.status = absl::DataLossError(
          "the write was not applied: another write was delivered in its "
          "place, because this node had lost its log, or more nodes are "
          "Byzantine than the cluster tolerates");
    }
    const size_t begin = index;
    reply.status.Update(RefusalOfMutations(applied, begin, end));
    if (is_there && IsGuessed(applied, begin, end)) {
      reply.status = absl::DeadlineExceededError(kDoneUnseen);
    }
    for (; is_there && index < end && index < existed.size(); ++index) {
      reply.existed += existed[index] ? 1 : 0;
      if (write.mutations > 1) reply.which_existed.push_back(existed[index]);
    }
    index = end;
    if (is_there && write.kind != Kind::kWrite) {
      Outcome& outcome = applied.transactions[transactions++];
      if (outcome.exceeds_quota) reply.status = QuotaExceeded();
      if (outcome.meets_restore) reply.status = RestoreInProgress();
      if (outcome.is_denied) reply.status = UsersHaveChanged();
      if (write.kind == Kind::kWriteAsTransaction) {
        NoteExisted(outcome, reply);
      } else {
        reply.executed = outcome.executed;
        reply.results = std::move(outcome.results);
      }
    }
    if (may_end_early && write.sets_ttl)
      reply.status.Update(absl::DeadlineExceededError(kTtlInDoubt));
    if (!write.is_answered) effects.replies.push_back(std::move(reply));
  }
  DropFirstProposed();
}

void WriteQueue::AnswerOverdue(Effects& effects) {
  timeout_at_ = kNever;
  for (std::deque<Batch>* batches : {&proposed_, &open_}) {
    for (Batch& batch : *batches) {
      for (size_t i = batch.FirstUnanswered(); i < batch.writes.size(); ++i) {
        Waiting& write = batch.writes[i];
        if (write.is_answered) continue;
        if (write.deadline > time_.now()) {
          timeout_at_ = std::min(timeout_at_, write.deadline);
          if (!order_.MayPrecede(write.deadline, timeout_at_)) return;
          continue;
        }
        write.is_answered = true;
        effects.replies.push_back(Answer(
            write.client, write.request,
            absl::DeadlineExceededError("the write did not complete in time; "
                                        "it may still take effect")));
      }
    }
  }
}

void WriteQueue::TimeOut(Effects& effects) {
  AnswerOverdue(effects);
  // Otherwise every retry of a client would make the queue longer.
  while (!open_.empty() &&
         open_.front().FirstUnanswered() == open_.front().writes.size()) {
    DropFirstOpen(effects);
  }
}

}  // namespace distdb
