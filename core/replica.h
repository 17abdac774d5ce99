// Replica: one node of the database as a pure state machine: a Replicator, the
// Store and what connects them. The simulator and the node drive this same
// class.
//
//              peer message   client request   timer   bytes durable
//                     \             |            |          /
//                      v            v            v         v
//                        Replica::Step(event, effects)
//                      |            |            |         |
//                      v            v            v         v
//              append to the log  send now  send once durable  reply
//
// The driver's duties are listed in event.h, the meaning of the effects in
// effects.h. A step does no I/O, reads no clock and draws no randomness: two
// replicas of equal configuration and records that are given equal events have
// equal effects, on every compiler and machine.
//
// Writes that arrive in one loop turn share an instance: a Write is appended to
// the open batch, and the next Tick, which `next_deadline` asks for at once,
// proposes it.
//
//   auto replica = Replica::Create(config, records_from_the_log);
//   Effects effects;
//   (*replica)->Step(Tick{now, wall_now}, effects);
//   … carry out the effects, effects.Clear(), next event …
//
// Guarantees (mode bracha, at most f faulty nodes): a Write answered OK will be
// delivered by every correct node, and survives any crash of this one; a Get
// that gives the write's token sees it, on any node.
//
// Not handled here: who a client is, how a peer is reached, where bytes lie.
// Not thread-safe.

#ifndef DISTDB_CORE_REPLICA_H_
#define DISTDB_CORE_REPLICA_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/apply/ordered_batch.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/modes.h"
#include "core/protocol/evidence.h"
#include "core/protocol/memory_use.h"
#include "core/protocol/record.h"
#include "core/protocol/state_marks.h"
#include "core/replica/apply_loop.h"
#include "core/replica/expiry_scheduler.h"
#include "core/replica/expiry_voter.h"
#include "core/replica/protocol.h"
#include "core/replica/read_queue.h"
#include "core/replica/timekeeper.h"
#include "core/replica/ttl_gate.h"
#include "core/replica/write_queue.h"
#include "core/replicator.h"
#include "core/snapshot/value_exchange.h"
#include "core/store/arrivals.h"
#include "core/store/batch.h"
#include "core/store/clocks.h"
#include "core/store/hybrid_clock.h"
#include "core/store/store.h"
#include "core/transfer/recovery.h"

namespace distdb {

class Calls;

class Replica {
 public:
  // Builds the replica from the records that survived, ascending by token; what
  // a crash at any point leaves on disk is valid. InvalidArgument for a
  // configuration out of range; DataLoss for records that no crash explains.
  // Appends to `recovered`, if given, what was delivered, in order; of what the
  // last snapshot holds only what is kept for peers.
  static absl::StatusOr<std::unique_ptr<Replica>> Create(
      const Config& config, absl::Span<const Record> records,
      std::vector<Delivery>* recovered = nullptr);

  // One that goes on exactly as another of equal configuration would, at the
  // moment at which Save wrote `state` and its store held what `store` holds.
  // DataLoss for a state that another version wrote or that does not fit.
  static absl::StatusOr<std::unique_ptr<Replica>> Resume(
      const Config& config, Store store, absl::string_view state);

  ~Replica();

  // Appends all of the state but the store's to `state`. Requires !IsApplying().
  void Save(std::string& state) const;

  // Handles one event. Appends to `effects`, which the driver has cleared, and
  // sets its next_deadline.
  void Step(const Event& event, Effects& effects);

  // For an operator and for checkers; never needed to drive the replica.
  const Config& config() const { return config_; }
  // Of the applied entry at this index; by default, of new entries.
  uint32_t EntryFormat(uint64_t index = UINT64_MAX) const {
    return EntryFormatAt(config_, *replicator_, index);
  }
  const Store& store() const { return store_; }
  // Whether a long write or a snapshot is half applied (replica/apply_loop.h). Then the keys of the
  // store must not be read. Only modes raft and ordered come to that.
  bool IsApplying() const { return apply_.is_busy(); }
  bool AwaitsRepair() const { return apply_.awaits_repair(); }
  // The stored values that it will read once it is given this record as Loaded. A driver may first
  // bring them into its cache.
  std::vector<Value> ValuesToRead(const Record& record) const {
    return values_.WantedOf(record);
  }
  // Of the stored values that it holds for an unfinished state transfer.
  uint64_t TransferBytes() const { return values_.HeldBytes(); }
  // Is told of the keys that come from now on, in a mode with one order of all writes.
  // Not owned.
  void TellArrivals(Arrivals* arrivals) { store_.set_arrivals(arrivals); }
  // That of config().mode.
  const Replicator& replicator() const { return *replicator_; }
  // Who belongs to the cluster, as far as it knows.
  NodeSet Members() const;
  // Of these, whose word counts.
  NodeSet Voters() const;
  Seq Watermark(NodeId origin) const { return replicator_->Watermark(origin); }
  PeerView View(NodeId peer) const { return replicator_->View(peer); }
  // The time that a write would get now, in milliseconds since the Unix epoch, in a mode
  // with one order of all writes.
  int64_t LogTime() const { return time_.LogTime(); }
  // In milliseconds, by the clock that expires it. Requires a lease of the store.
  int64_t TimeLeftOf(int64_t lease) const;
  // OK, or why this node grants no TTL and expires nothing (replica/timekeeper.h).
  absl::Status CheckKnowsTime() const;
  // The clock behind LogTime, for PeerClock::log_time.
  WallTime LogClock() const { return time_.log_clock(); }
  // Whether f + 1 voters decide what expires (replica/expiry_voter.h), and not a leader.
  bool ExpiresByVotes() const { return config_.mode == Mode::kOrdered; }
  // See replica/protocol.h.
  bool AwaitsUpgrade() const {
    return distdb::AwaitsUpgrade(config_, *replicator_);
  }
  // Null unless the cluster is under grants.
  const Grants* grants() const;
  // Whether clients may read and write here. If not, only a Get of the empty key is answered,
  // for health checks.
  bool ServesData() const {
    return grants() == nullptr || GrantOf(*grants(), config_.self) != nullptr;
  }
  // What time it is, as of the last Tick: by the own wall clock, or by those of others
  // where that one is wrong.
  WallTime wall_now() const { return time_.wall_now(); }
  // In modes without a log order, the next write gets a later timestamp than this.
  Timestamp latest_timestamp() const { return clock_.latest(); }
  // What the wall clocks of the members show.
  const Clocks& clocks() const { return time_.clocks(); }
  // How far the times at which keys expire here are ahead of the wall clocks, in
  // milliseconds: as the log is, where its time cannot be mended at once.
  int64_t ExpiriesAhead() const {
    return MayTransact() ? time_.LogOffset() / kMillisecond : 0;
  }
  // See Replicator.
  bool IsMakingRoom() const { return replicator_->IsMakingRoom(); }
  // The most that a snapshot of the current store takes. Deleting a key does not increase it.
  size_t SnapshotBytesMax() const;
  static constexpr size_t kLeaseBytes = 160;  // Of those, for each lease.
  // How it gets what it lacks from its peers.
  const transfer::Transfer& transfer() const;
  // Whether it has the store with which its epoch began (Config::start).
  bool HasReachedStart() const { return recovery_->HasReachedStart(); }
  // What it does for peers that lack something.
  const transfer::Server& transfer_server() const;
  // How it finds out what it said before it lost its disk.
  const transfer::VoteRecovery& recall() const;
  // Which deleted keys it can forget.
  const transfer::TombstoneHorizon& horizon() const;
  // How it finds what it holds wrongly.
  const transfer::Scrub& scrub() const;
  const transfer::Rollbacks& rollbacks() const {
    return recovery_->rollbacks();
  }
  // What to tell the others of its state, for PeerClock::states.
  std::vector<StateMark> Marks() const {
    if (IsApplying()) return {};
    return marks_.Tell(store_.entries().checksum());
  }
  // Who has been proven to lie since this replica was built.
  const Evidence& evidence() const { return evidence_; }
  // What it holds now; cheap. Never more than bracha/memory_bound.h says.
  MemoryUse Memory() const {
    MemoryUse use = replicator_->Memory();
    use.evidence = evidence_.Bytes();
    use.waiting_writes = writes_.bytes() + ttl_gate_.bytes();
    use.waiting_reads = reads_.bytes();
    return use;
  }

 private:
  Replica(const Config& config, const ModeRow& mode,
          std::unique_ptr<Replicator> replicator);

  // All that is not const but the replicator and the store's entries. See
  // fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(clock_, evidence_, members_, list_, store_, marks_, time_, reads_,
            writes_, ttl_gate_, expiry_, expiry_voter_, *recovery_, values_,
            apply_, ignored_);
    if (calls_ != nullptr) archive(*calls_);
  }

  void CompareStates(const PeerClock& told, Effects& effects);
  // Where others have come or gone, their clocks count.
  void NoteMembers();
  // From the last complete snapshot, if there is one.
  absl::Status RestoreStore(absl::Span<const Record> records);
  // 0 unless the store has an MVCC history.
  size_t StateBytes() const;
  // The next entries for it.
  void SupplyEntries(Effects& effects);

  // Whether the replicator may hear of it. Else the payload is a write for
  // which this node does not vote, at least not yet: as if it were lost, its
  // origin sends it again. Where others deliver it, it is pulled, and never
  // withheld.
  bool MayHandle(const Receive& receive, Effects& effects) const;

  // Returns whether the store has taken something that a peer has sent.
  bool HandleMessage(const Receive& receive, Effects& effects);
  // All that a Tick does that is not due (owed_tick.h).
  void TellTime(const Tick& tick, Effects& effects);
  void HandleTick(const Tick& tick, Effects& effects);
  void HandleRequest(const Request& request, Effects& effects);
  void HandleCall(const Request& request, const Call& call, Effects& effects);

  // Takes what peers have sent of streams that have skipped it.
  void TakeSkipped(Effects& effects);
  // Answers those who have waited for what has just been applied.
  void CompleteApplied(Effects& effects);
  Time NextDeadline() const;

  // --- Modes with one order of all writes ---

  bool MayTransact() const { return (mode_.commands & kMayTransact) != 0; }
  // Tells the replicator which time the writes get that it puts in order.
  void KeepTime();
  // Lets the held writes pass, or refuses those whose time is up.
  void PollTtlGate(Effects& effects);
  // `may_be_stale`: the scheduler has not seen all of this step.
  void PollExpiry(bool may_be_stale, Effects& effects);

  const Config config_;
  const ModeRow& mode_;
  std::unique_ptr<Replicator> replicator_;
  Store store_;
  HybridClock clock_;
  Evidence evidence_;

  StateMarks marks_;    // Only with one order of all writes.
  Time next_deadline_;  // As the last step has told; at first: at once.
  NodeSet members_;
  NodeSet ignored_;    // See SealEpoch.
  uint32_t list_ = 0;  // Of members, the last one that was noted.
  const std::unique_ptr<transfer::Recovery> recovery_;
  const std::unique_ptr<Calls> calls_;  // Null where the mode has none.
  Timekeeper time_;
  ReadQueue reads_{config_, MayTransact(), time_,
                   store_,  *recovery_,    replicator_.get()};
  WriteQueue writes_{config_,         MayTransact(),    time_, store_, &clock_,
                     recovery_.get(), replicator_.get()};
  TtlGate ttl_gate_{config_, time_};
  ExpiryScheduler expiry_{config_,      MayTransact(), time_,
                          *replicator_, &store_,       &writes_};
  ExpiryVoter expiry_voter_{config_, time_, store_, replicator_.get()};
  ValueExchange values_{config_, store_, replicator_.get()};
  ApplyLoop apply_{{config_, MayTransact(), writes_, *replicator_, *recovery_,
                    store_, marks_, clock_}};
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_H_
