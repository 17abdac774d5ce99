// LocalReplica: this node's replica on its write-ahead log, with the monitors of its disk and
// memory.
//
// Reading the log may take minutes, and clients are answered meanwhile. So the object exists before
// its replica does: see is_loading.

#ifndef DISTDB_NODE_RUN_LOCAL_REPLICA_H_
#define DISTDB_NODE_RUN_LOCAL_REPLICA_H_

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "core/base/check.h"
#include "core/base/types.h"
#include "core/flow/sync_time.h"
#include "core/log/directory.h"
#include "core/log/recovered_payloads.h"
#include "core/membership/founding.h"
#include "core/membership/weak_quorum.h"
#include "core/protocol/message.h"
#include "core/recording/signer_answers.h"
#include "core/replica.h"
#include "core/store/arrivals.h"
#include "net/codec/sha256.h"
#include "net/codec/vitals.h"
#include "net/event_loop.h"
#include "net/tls/context.h"
#include "net/tls/key_signer.h"
#include "node/config/config.h"
#include "node/logging/narrator.h"
#include "node/run/audit_log.h"
#include "node/run/damaged_keys.h"
#include "node/run/disk_watch.h"
#include "node/run/driver.h"
#include "node/run/file_recorder.h"
#include "node/run/founding_markers.h"
#include "node/run/log_care.h"
#include "node/run/long_start.h"
#include "node/run/memory_care.h"
#include "node/run/value_prefetcher.h"
#include "node/status/hazards.h"
#include "node/wal/sync_thread.h"

namespace distdb {

class LocalReplica {
 public:
  struct Start {
    const TlsContext* keys = nullptr;  // Null if the members have none.
    uint32_t joins_from = 0;           // See Config.
    // Both outlive the replica.
    const membership::WeakQuorum* weak_quorum = nullptr;
    DriverHost* host = nullptr;
    // An iteration of the event loop. Another thread repeats it while the log is read.
    std::function<void()> meanwhile;
    Duration silence = LongStart::kSilence;  // Before the first such iteration.
    // Moves the configuration into a later epoch, unless it is null.
    std::function<Config(Config)> in_epoch;
  };

  // All arguments outlive this object.
  LocalReplica(const NodeConfig& config, EventLoop* loop, Narrator* narrator)
      : config_(config), loop_(*loop), narrator_(*narrator) {}

  // In this order. Errors are those of LockDirectory and SegmentedLog::Open.
  absl::Status Lock();
  absl::Status Load(const Start& start);
  absl::Status BeginRecording();

  // These require Lock.
  bool has_log() const { return progress_.bytes > 0; }
  const LoadProgress& progress() const { return progress_; }

  bool is_loading() const { return driver_ == nullptr; }
  // It is loading, or its replay waits for peers to repair a value. Until then the store, and so
  // the users, are older than what the node has acknowledged, and no client is served.
  bool is_starting() const { return is_loading() || is_replaying_; }
  Arrivals* arrivals() { return &arrivals_; }

  // All others require Load.
  const Replica& replica() const { return Loaded(driver_).replica(); }
  Driver& driver() const { return Loaded(driver_); }
  LogCare& log_care() const { return Loaded(log_care_); }
  DiskWatch& disk() const { return Loaded(disk_); }
  DamagedKeys& damaged_keys() const { return Loaded(damaged_keys_); }
  MemoryCare& memory() const { return Loaded(memory_); }
  ValuePrefetcher& prefetcher() const { return Loaded(prefetcher_); }
  // It also requires keys.
  const KeySigner& signer() const { return Loaded(signer_); }

  // The driver is suspended if the node starts in kWaiting.
  const membership::Founding& founding() const { return Loaded(founding_); }
  membership::Founding::Voters voters() const;
  bool LacksFounders() const { return founding().LacksFounders(voters()); }
  // The operator's permission. Does nothing unless the node is waiting.
  absl::Status Found();
  // Lets the driver run, once the node no longer waits.
  absl::Status Resume();
  // After each FinishTurn of the driver. An error means that the process must exit.
  absl::Status NoteRecovery();

  Time NextDeadline() const {
    return std::min({driver().NextDeadline(), log_care().NextDeadline(),
                     disk().NextDeadline(), damaged_keys().NextDeadline()});
  }
  // Once in each iteration, before the driver's FinishTurn.
  void Turn();
  // Whether the peers must be pinged at once: the disk has become short of space, and their writes
  // would use up the reserve; or the clocks have jumped, and only later reports count.
  bool TakeAlarm() {
    const Time jumped_at = replica().clocks().jumped_at();
    const bool has_jumped = std::exchange(jumped_at_, jumped_at) != jumped_at;
    return (!std::exchange(was_short_, disk().is_nearly_full()) &&
            was_short_) ||
           has_jumped;
  }
  void NoteStateTransfer();
  // For DriverHost::StartSync.
  void StartSync();
  Duration sync_time() const { return sync_time_.fixed(); }
  // Waits for a sync that is running. None may be started afterwards.
  void StopSyncing() { sync_->Stop(); }
  // Reads a payload that was left in the log. If that fails, the replica is told.
  std::optional<Payload> Read(const Payload& on_disk);
  // `key` is the one that the link to that peer has proven.
  void Hear(NodeId peer, const std::string& key, const Vitals& vitals);
  // Its link has closed.
  void Forget(NodeId peer);
  // All but the URL.
  Vitals OwnVitals() const;
  // OK, or what the operator must do before the cluster takes writes. A node that lags may have
  // missed the upgrade, so ask after a linearizable read.
  absl::Status CheckEntryFormat() const;
  Hazards FindHazards() const;

 private:
  absl::Status OpenFounding(bool has_records);
  // Logs each of the Hazards when it begins, and again every ten minutes.
  void LogHazards();
  void WatchAuditLog();

  template <typename T>
  static T& Loaded(const std::unique_ptr<T>& part) {
    DISTDB_CHECK(part != nullptr, "the log has been read");
    return *part;
  }

  const NodeConfig& config_;
  EventLoop& loop_;
  Narrator& narrator_;
  Sha256Digester digester_;
  std::unique_ptr<KeySigner> signer_;
  std::unique_ptr<NotingSigner> noting_signer_;  // The replica uses this one.
  std::unique_ptr<AuditLog> audit_log_;     // Null unless it is configured.
  std::unique_ptr<FileRecorder> recorder_;  // Null unless it records.
  Arrivals arrivals_;
  LoadProgress progress_;
  std::unique_ptr<Directory> directory_;  // From Lock to Load.
  RecoveredPayloads payloads_;
  bool is_replaying_ = false;
  std::unique_ptr<Driver> driver_;
  const FoundingMarkers markers_{config_};
  std::unique_ptr<membership::Founding> founding_;
  bool has_synced_record_ = false;
  flow::SyncTime sync_time_;
  Duration sync_took_ = 0;  // The sync's thread writes it.
  std::unique_ptr<SyncThread> sync_;
  std::unique_ptr<LogCare> log_care_;
  std::unique_ptr<DiskWatch> disk_;
  std::unique_ptr<DamagedKeys> damaged_keys_;
  std::unique_ptr<MemoryCare> memory_;
  std::unique_ptr<ValuePrefetcher> prefetcher_;
  bool has_logged_read_error_ = false;
  bool was_short_ = false;
  Time jumped_at_ = kNever;
  Time check_hazards_at_;
  std::array<Time, 4> log_hazard_at_;  // As in Hazards::All.
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_LOCAL_REPLICA_H_
