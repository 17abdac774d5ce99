// ExpiryVoter: a voter's part in expiry, in mode ordered.
//
// No single node lets anything expire. Each voter proposes a *tick* when something is due:
// its log clock, and the leases whose TTL has passed here. A key expires once f + 1 ticks
// have reached its time, and a lease once f + 1 have named its last renewal.
//
//   note the content ─► barrier ─► sign and propose ─► applied
//
// The barrier (ordered/held_writes.h) keeps a leader from ordering correct ticks ahead of a
// renewal that it censors. The content is fixed first, so it cannot name a lease that fell
// due after the barrier began.
//
// Invariant: at most one tick is under way.

#ifndef DISTDB_CORE_REPLICA_EXPIRY_VOTER_H_
#define DISTDB_CORE_REPLICA_EXPIRY_VOTER_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "core/config.h"
#include "core/effects.h"
#include "core/replica/lease_timers.h"
#include "core/replica/timekeeper.h"
#include "core/replicator.h"
#include "core/store/batch.h"
#include "core/store/store.h"

namespace distdb {

class ExpiryVoter {
 public:
  static constexpr Duration kInterval = 50 * kMillisecond;

  // All arguments outlive it.
  ExpiryVoter(const Config& config, const Timekeeper& time, const Store& store,
              Replicator* replicator)
      : config_(config),
        self_(config.self),
        quiet_time_(2 * config.raft.election_timeout),
        time_(time),
        store_(store),
        replicator_(*replicator) {}

  Time deadline() const { return deadline_; }
  // See LeaseTimers::EndOf.
  std::optional<Time> EndOf(int64_t lease, uint64_t renewal) const {
    const std::optional<Time> end = timers_.EndOf(lease, renewal);
    return end.has_value() ? std::optional(*end - (time_.missed() - missed_))
                           : end;
  }

  void NoteChanged(const std::vector<int64_t>& leases);
  // A state transfer has replaced the store.
  void NoteRestored() { configuration_.reset(); }
  // To be called after each event. `faults` is f.
  void Poll(int faults, Effects& effects);

  void Fields(auto& archive) {
    archive(timers_, configuration_, view_, known_since_, missed_, grace_until_,
            phase_, since_, clock_, tick_, seq_, not_before_, deadline_);
  }

 private:
  enum class Phase : uint8_t { kIdle, kBarrier, kProposed };

  // When the store's time needs this voter's clock.
  Time ClockDueAt() const;
  bool NeedsVote(int64_t lease, uint64_t renewal) const;
  void Enter(Phase phase);
  void Propose(Effects& effects);

  const Config& config_;
  const NodeId self_;
  // After a start or a reconfiguration, origins get this long to broadcast their renewals again.
  const Duration quiet_time_;
  const Timekeeper& time_;
  const Store& store_;
  Replicator& replicator_;

  LeaseTimers timers_;
  std::optional<uint32_t>
      configuration_;  // Unset while the timers are incomplete.
  uint64_t view_ = 0;
  Time known_since_;
  Duration missed_ = 0;  // Of Timekeeper::missed, what the timers know.
  Time grace_until_;

  Phase phase_ = Phase::kIdle;
  Time since_;
  int64_t clock_ = 0;
  ExpiryTick tick_;
  Seq seq_;
  Time not_before_;
  Time deadline_ = kNever;
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_EXPIRY_VOTER_H_
