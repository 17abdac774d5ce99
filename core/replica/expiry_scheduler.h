// ExpiryScheduler: makes keys and leases expire on time.
//
// In mode raft, expiry goes by the timestamps in the log, so that all
// replicas agree. The leader advances that time with an empty batch when a key is
// due, and proposes the expiry of leases. In modes without a log, each node hides expired
// keys by its own clock, and deletes them a while later.
//
// A lease must not expire while its owner could not renew it. So a new leader
// first extends all leases, and proposes an expiry only once it has seen the log
// make progress past the due time.
//
// Invariant: only the leader proposes anything here, and nothing expires unless the time is known.

#ifndef DISTDB_CORE_REPLICA_EXPIRY_SCHEDULER_H_
#define DISTDB_CORE_REPLICA_EXPIRY_SCHEDULER_H_

#include <cstdint>
#include <utility>

#include "core/base/types.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/replica/timekeeper.h"
#include "core/replica/write_queue.h"
#include "core/replicator.h"
#include "core/store/store.h"

namespace distdb {

class ExpiryScheduler {
 public:
  ExpiryScheduler(const Config& config, bool has_one_log,
                  const Timekeeper& time, const Replicator& replicator,
                  Store* store, WriteQueue* writes)
      : config_(config),
        has_one_log_(has_one_log),
        time_(time),
        replicator_(replicator),
        store_(*store),
        writes_(*writes) {}

  // When Expire is due, as of the last Reschedule or Expire.
  Time deadline() const { return deadline_; }

  // In modes without one log, the store follows the wall clock.
  void NoteWallTime() {
    if (time_.knows_time())
      store_.TellTime(time_.wall_now().value() / kMillisecond);
  }
  // In modes with one log, to be called after each event.
  void NoteLeadership();
  void Reschedule() {
    deadline_ = has_one_log_ ? NextProposal() : NextDeletion();
  }
  void Expire(Effects& effects);

  void Fields(auto& archive) {
    archive(deadline_, not_before_, led_, must_extend_leases_,
            leases_not_before_);
  }

 private:
  // Whether this node leads, knows the time, and may write.
  bool MayExpire() const;
  bool HasLogProgressed() const;
  Time NextDeletion() const;
  Time NextLeaseProposal() const;
  Time NextProposal() const;
  // If not, the next attempt is postponed.
  bool CanPropose();
  void MaybeExpireLeases(Effects& effects);

  const Config& config_;
  const bool has_one_log_;
  const Timekeeper& time_;
  const Replicator& replicator_;
  Store& store_;
  WriteQueue& writes_;
  Time deadline_ = kNever;
  Time not_before_;
  std::pair<uint64_t, Time> led_;  // The term, and Timekeeper::known_since.
  bool must_extend_leases_ = false;
  Time leases_not_before_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_EXPIRY_SCHEDULER_H_
