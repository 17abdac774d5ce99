// Driver: events in, effects out. It steps the replica, keeps its log and
// carries out what it asks, in the order that core/effects.h demands.
//
// One turn of the event loop is
//
//   driver.Handle(event)     for each event that the turn brought
//   driver.OnSynced(status)  if the disk is done
//   driver.FinishTurn()      Tick if it is due, one write and sync begun for all
//                            records, replies
//
// The replica takes all of a turn to happen as it began (core/driver/owed_tick.h).
//
// One sync is under way at a time. Meanwhile the replica goes on; the records
// that come up wait, and are written and synced together once it is done. What
// was held back for the records of a sync leaves when it is done, and the log's
// mark says so. The mark itself is synced when for a while nothing else has
// been. Records for which nobody waits (Effects::patient) are written with the next
// ones for which somebody does, or a moment later.
//
// Not thread-safe.

#ifndef DISTDB_NODE_RUN_DRIVER_H_
#define DISTDB_NODE_RUN_DRIVER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/types/span.h"
#include "core/base/check.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/driver/held_back.h"
#include "core/driver/owed_tick.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/log/segmented_log.h"
#include "core/protocol/fault.h"
#include "core/replica.h"
#include "core/space/budget.h"
#include "core/space/reclaimer.h"
#include "node/api/histogram.h"
#include "node/status/driver_stats.h"
#include "node/status/instance_times.h"

namespace distdb {

// Where the effects go.
class DriverHost {
 public:
  virtual ~DriverHost() = default;

  // Called from within the driver; must not call it.
  virtual void Send(const Envelope& envelope) = 0;
  // The store has it now.
  virtual void OnDelivered(const Delivery& delivery) = 0;
  // These keys are gone, as their time had come.
  virtual void OnExpired(const std::vector<std::string>& /*keys*/) {}
  // Before the effects of this step are carried out.
  virtual void OnStepped(const Event&, const Effects&) {}
  // After the deliveries of one step.
  virtual void OnApplied() {}
  // The state of another node has taken the place of the store.
  virtual void OnRestored() {}
  virtual void OnFault(const Fault& fault) = 0;
  virtual void OnProof(NodeId /*accused*/, const Payload& /*proof*/) {}
  // The disk is full, or no longer: then `why` is empty.
  virtual void OnDisk(const std::string& why) = 0;

  // Calls log().Sync(), and the driver's OnSynced with what it returned when it
  // has: now, or later from another turn.
  virtual void StartSync() = 0;
  // See ValuePrefetcher.
  virtual bool Prefetch(absl::Span<const Value> /*values*/,
                        const std::function<void()>& /*done*/) {
    return false;
  }

  // Called from within FinishTurn; may call Handle.
  virtual void Answer(Reply reply) = 0;
};

// Hears what the replica is given and what it asks for.
class StepObserver {
 public:
  virtual ~StepObserver() = default;

  // Called from within the driver; must not call it.
  virtual void BeforeStep() {}
  virtual void OnStep(const Event& event, const Effects& effects) = 0;
  // Between two steps.
  virtual void OnTurnEnd(const Replica& replica) = 0;
};

class Driver {
 public:
  struct Now {
    Time monotonic;
    WallTime wall;
  };
  using Clock = std::function<Now()>;

  // `host` outlives the driver.
  Driver(std::unique_ptr<Replica> replica, std::unique_ptr<SegmentedLog> log,
         Clock clock, DriverHost* host);

  // Not owned; outlives the driver. Called before the first step.
  void SetObserver(StepObserver* observer) { observer_ = observer; }

  // From Suspend until Resume the replica takes no step, and Handle drops its events. Requires that
  // it has taken none yet.
  void Suspend() {
    DISTDB_CHECK(stats_.steps == 0, "a replica that runs is not suspended");
    is_suspended_ = true;
  }
  void Resume() { is_suspended_ = false; }
  bool is_suspended() const { return is_suspended_; }

  // Steps the replica. For every event but Tick and those of the disk, which
  // are the driver's own.
  void Handle(const Event& event);

  // The log's segment of that number is damaged, as `why` says. A snapshot is
  // written, so that the segment can go; nothing more is written to it.
  void Mend(uint64_t segment, const std::string& why);
  // Until that snapshot is complete. If something in the segment is needed then,
  // it is another node that lacks it.
  bool is_mending() const { return mend_after_.has_value(); }

  const space::Budget& budget() const { return reclaimer_.budget(); }
  // Has the free space measured soon.
  void MeasureDisk() { log_->WantMeasurement(budget().reserve_bytes()); }
  // What the disk must gain for writes that add data, and for those that it has refused.
  uint64_t MissingBytes() const {
    return budget().MissingBytes(refused_bytes_.value_or(0));
  }

  // The sync that was begun last has ended.
  void OnSynced(const absl::Status& status);

  // An error means that the log can no longer be trusted to be durable: the
  // process must end. Aborted: see Effects::differs.
  absl::Status FinishTurn();

  // To end in order: syncs the log and its mark. No sync may be running; what
  // is held back stays so. A full disk is no error.
  absl::Status Close();
  // Whoever waits for an answer is told that it takes too long. Nothing may follow.
  void AnswerWhoWaits();

  // When FinishTurn must run next, whatever happens until then.
  Time NextDeadline() const;

  const Replica& replica() const { return *replica_; }
  const SegmentedLog& log() const { return *log_; }
  SegmentedLog& log() { return *log_; }
  // Whether the mode orders all writes in one log.
  bool HasLogOrder() const;
  const DriverStats& stats() const { return stats_; }
  uint64_t snapshots_installed() const { return snapshots_installed_; }
  // Those that the host gets at the end of this turn.
  const std::deque<Reply>& replies() const { return replies_; }
  size_t writes_pending() const { return writes_.size(); }
  // When the sync under way began; kNever: there is none.
  Time syncing_since() const { return syncing_ ? sync_began_ : kNever; }
  // From a refused write until one succeeds and no snapshot is making room.
  bool disk_is_full() const { return disk_full_; }

  // How far the replica's time is behind, as it stands still within a turn.
  Duration TimeInTurn() const {
    return turn_began_.has_value() ? clock_().monotonic - turn_began_->monotonic
                                   : 0;
  }

 private:
  // Values are prefetched only once. Then they are read, also if that blocks.
  enum class Cache : uint8_t { kUnknown, kPrefetching, kPrefetched };
  struct Load {
    Token token;
    bool is_prefetched = false;
  };

  // The Tick that comes before any other event of the turn.
  void TellTime();
  void Tick(Now now, bool ends_turn);
  // One step, and its effects carried out or put where they wait.
  void Step(const Event& event);
  void CarryOut();
  // Whether a snapshot that was begun since Mend is complete.
  void NoteSnapshot();
  void ServeLoads();
  bool MayClean() const {
    return !replica_->IsMakingRoom() && cleaned_values_ != Cache::kPrefetching;
  }
  void Clean();
  bool IsWriteDue() const {
    return is_urgent_ || (MayClean() && log_->WantsCleaning());
  }
  void Persist();
  // Of the records up to `token`, which are written; with `mark`, of that, too.
  void BeginSync(Token token, bool mark);
  void MaybeSyncMark(Time now);
  void Refuse(Token first, const std::string& why);
  void MaybeClearDiskFull();
  // Sends what no longer waits for the disk.
  void Release();
  void AnswerAll();
  // How long a write took, if it was not refused: that is quick.
  void NoteWrite(const Request& request);
  void NoteAnswer(const Reply& reply, Time now);

  std::unique_ptr<SegmentedLog> log_;  // It holds the replica's values.
  std::unique_ptr<Replica> replica_;
  space::Reclaimer reclaimer_{replica_.get(), log_.get()};
  Clock clock_;
  DriverHost* host_;
  StepObserver* observer_ = nullptr;
  bool is_suspended_ = false;
  Effects effects_;
  OwedTick owed_;
  std::optional<Now> turn_began_;  // Once it matters.
  absl::Status disk_status_;       // Not OK: the process must end.
  // The sync under way: since when, and what is durable when it is done.
  bool syncing_ = false;
  Time sync_began_;
  Token sync_token_;
  // Whether somebody waits for records that are not written yet; and until when they
  // may stay so if nobody does.
  bool is_urgent_ = false;
  Time patient_until_ = kNever;
  // When the mark is synced, if nothing else is before.
  Time mark_due_ = kNever;
  bool disk_full_ = false;
  uint64_t unwritten_bytes_ = 0;
  uint64_t writing_bytes_ = 0;             // Of those, in the sync under way.
  std::optional<uint64_t> refused_bytes_;  // Unless the last write succeeded.
  // The last record when Mend was called, until that has been done.
  std::optional<Token> mend_after_;
  Token snapshot_begin_;  // Of the last snapshot begun since the start;
  bool has_end_ = false;  // and whether it is written to its end.
  HeldBack<Envelope> held_;
  std::deque<Reply> replies_;
  uint64_t snapshots_installed_ = 0;
  std::deque<Load> loads_;
  Cache cleaned_values_ = Cache::kUnknown;
  // Since when the writes are waited for that the replica has.
  absl::flat_hash_map<std::pair<ClientId, RequestId>, Time> writes_;
  DriverStats stats_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_DRIVER_H_
