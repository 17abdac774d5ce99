// WriteQueue: clients' writes, from their arrival until they are answered.
//
//   Add ─► open batch ─► proposed, when the window has room ─► applied: answered
//
// The writes of one event-loop iteration share a batch (group commit). A write
// that times out is answered at once, and may still take effect.
//
// Invariants: each write is answered exactly once, and with OK only after it is
// applied. Batches are proposed and completed in order. Open batches stay within
// Config::waiting_bytes_max.

#ifndef DISTDB_CORE_REPLICA_WRITE_QUEUE_H_
#define DISTDB_CORE_REPLICA_WRITE_QUEUE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "absl/status/status.h"
#include "core/apply/ordered_batch.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/memory_use.h"
#include "core/replica/deadline_order.h"
#include "core/replica/timekeeper.h"
#include "core/replicator.h"
#include "core/store/batch.h"
#include "core/store/hybrid_clock.h"
#include "core/store/store.h"
#include "core/transfer/recovery.h"

namespace distdb {

class WriteQueue {
 public:
  // `has_one_log` says whether the mode puts all writes into one order.
  WriteQueue(const Config& config, bool has_one_log, const Timekeeper& time,
             const Store& store, HybridClock* clock,
             transfer::Recovery* recovery, Replicator* replicator)
      : config_(config),
        has_one_log_(has_one_log),
        time_(time),
        store_(store),
        clock_(*clock),
        recovery_(*recovery),
        replicator_(*replicator) {}

  bool HasProposed() const { return !proposed_.empty(); }
  bool empty() const { return open_.empty() && proposed_.empty(); }
  size_t bytes() const {
    return open_bytes_ + proposed_.size() * kWaitingBatchBytes +
           proposed_writes_ * kWaitingWriteBytes;
  }
  // Meanwhile it refuses all writes that it has not proposed.
  bool is_sealed() const { return is_sealed_; }
  void set_sealed(bool is_sealed) { is_sealed_ = is_sealed; }
  bool is_flush_due() const { return is_flush_due_; }
  // No write times out earlier.
  Time timeout_at() const { return timeout_at_; }
  Time NextDeadline() const { return std::min(timeout_at_, refuse_at_); }

  // Whether Add is sure to refuse this write, however long it waits.
  bool IsInvalid(const Command& command) const;
  void Add(const Request& request, const Write& write, Effects& effects);
  void Add(const Request& request, const Transaction& transaction,
           Effects& effects);
  // Proposes what this iteration has collected.
  void Flush(Effects& effects) {
    is_flush_due_ = false;
    Propose(effects);
  }
  // Proposes what has only been waiting for room in the window.
  void Poll(Effects& effects) {
    if (!is_flush_due_ && (!open_.empty() || recovery_.HasSaid())) {
      Propose(effects);
    }
  }
  // Proposes a batch that no client waits for. It may be empty. Requires room.
  void ProposeInternal(BatchBuilder builder, Effects& effects);

  // A batch of this node has been applied, with these results.
  void Complete(const Delivery& delivery, Applied applied, Effects& effects);
  // The batches up to `last` came by state transfer, so their results are unknown.
  void CompleteUnseen(Seq last, Effects& effects);
  void TimeOut(Effects& effects);

  void Fields(auto& archive) {
    archive(is_sealed_, open_, open_bytes_, proposed_, proposed_writes_,
            is_flush_due_, timeout_at_, refuse_at_);
  }

 private:
  enum class Kind : uint8_t { kWrite, kTransaction, kWriteAsTransaction };
  struct Waiting {
    ClientId client;
    RequestId request;
    uint32_t mutations = 0;
    Time deadline;
    Kind kind = Kind::kWrite;
    bool sets_ttl = false;
    bool is_answered = false;

    void Fields(auto& archive) {
      archive(client, request, mutations, deadline, kind, sets_ttl,
              is_answered);
    }
  };
  struct Batch {
    BatchBuilder builder;
    std::vector<Waiting> writes;

    Seq seq;
    Payload payload;  // As proposed. Unset where the leader adds the timestamp.
    Duration log_lead = 0;  // Timekeeper::LogLead, as it was proposed.
    uint16_t range_compares = 0;
    bool sets_ttl = false;
    uint32_t answered = 0;  // Caches FirstUnanswered, and is not recorded.

    size_t FirstUnanswered() {
      while (answered < writes.size() && writes[answered].is_answered)
        ++answered;
      return answered;
    }
    void Fields(auto& archive) {
      archive(builder, writes, range_compares, sets_ttl, log_lead, seq,
              payload);
    }
  };
  static_assert(sizeof(Waiting) <= kWaitingWriteBytes);
  static_assert(sizeof(Batch) <= kWaitingBatchBytes);

  void AddTransaction(const Request& request, const Transaction& transaction,
                      Kind kind, Effects& effects);
  // Returns where to add the request, or null if it has refused the request.
  BatchBuilder* Admit(const Request& request, absl::Status validity, Kind kind,
                      size_t bytes, size_t mutations, Effects& effects);
  absl::Status Review(const Command& command, size_t& range_compares) const;
  absl::Status CheckRoom(Kind kind, size_t bytes, size_t mutations) const;
  absl::Status Admission() const;
  bool ProposeRecovered(Effects& effects);
  void Propose(Effects& effects);
  static void Fail(const Batch& batch, const absl::Status& why,
                   Effects& effects);
  static size_t QueuedBytes(const Batch& batch);
  void DropFirstOpen(Effects& effects);
  void DropFirstProposed();
  void AnswerOverdue(Effects& effects);

  const Config& config_;
  const bool has_one_log_;
  const Timekeeper& time_;
  const Store& store_;
  HybridClock& clock_;
  transfer::Recovery& recovery_;
  Replicator& replicator_;
  std::deque<Batch> open_;
  size_t open_bytes_ = 0;
  std::deque<Batch> proposed_;
  size_t proposed_writes_ = 0;
  bool is_flush_due_ = false;
  bool is_sealed_ = false;
  Time timeout_at_ = kNever;
  DeadlineOrder order_;
  // The open batches are refused if the replicator admits nothing until then.
  Time refuse_at_ = kNever;
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_WRITE_QUEUE_H_
