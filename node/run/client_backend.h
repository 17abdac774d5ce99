// ClientBackend: the one backend under the Redis and etcd front ends.
//
// It refuses what this node cannot serve, and passes the rest to the replica:
//
//   write ─► RequestGate ─► flow::Admission ─► AuthBarrier ─► WriteGate ─► QuorumGate ─► Driver
//
// Invariant: a request that it refuses has had no effect, and its reply is never
// given from within Execute or Submit. After a transient refusal of a Redis client's write, the
// replica gets none of the later writes that the client had started.

#ifndef DISTDB_NODE_RUN_CLIENT_BACKEND_H_
#define DISTDB_NODE_RUN_CLIENT_BACKEND_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/flow/admission.h"
#include "core/flow/baseline.h"
#include "core/flow/write_gate.h"
#include "core/read/live_status.h"
#include "core/read/read_scope.h"
#include "core/service/messages.h"
#include "core/store/arrivals.h"
#include "core/store/store.h"
#include "net/event_loop.h"
#include "node/api/backend.h"
#include "node/api/pipelined_writes.h"
#include "node/config/config.h"
#include "node/run/auth_barrier.h"
#include "node/run/backups.h"
#include "node/run/local_replica.h"
#include "node/run/member_links.h"
#include "node/run/peers.h"
#include "node/run/reporter.h"
#include "node/run/request_gate.h"
#include "node/run/user_directory.h"
#include "node/status/cluster_stats.h"

namespace distdb {

class ClientBackend final : public Backend {
 public:
  // All of it outlives this object.
  struct Uses {
    const NodeConfig& config;
    const EventLoop& loop;
    LocalReplica& local;
    const Peers& peers;
    MemberLinks& members;
    UserDirectory& users;
    RequestGate& request_gate;
    Backups& backups;
    const Reporter& reporter;
    ClusterStats& stats;
  };
  explicit ClientBackend(const Uses& uses);

  // Like Execute, for a request that may have its own timeout.
  void Submit(Request asked, flow::Sender sender = {});
  absl::Status CheckStaleRead() const { return request_gate_.CheckStaleRead(); }
  void RefuseQueuedWrites(const absl::Status& why);
  // These have lost rights since their writes were checked.
  void RefuseQueuedWritesOf(const std::set<std::string>& users);
  // Hands the replica the writes that are admitted, and have waited long enough for a batch.
  void PassWrites();
  Time NextDeadline() const;
  void NoteAnswered(const Reply& reply) {
    admission_.NoteAnswered(reply, loop_.now());
    pipelined_.NoteAnswered(reply);
  }
  void NoteApplied(const Delivery& delivery) {
    admission_.NoteApplied(delivery);
  }
  const flow::Admission& admission() const { return admission_; }
  flow::Baseline& baseline() { return baseline_; }
  std::vector<Reply> TakeRefused() { return std::exchange(refused_, {}); }
  // After each step of the replica. Returns whether requests under way may read keys that the
  // node's grant no longer covers.
  bool RefreshScope();
  // Whether a leader is known, a quorum is connected, and the disk responds.
  bool CanMakeProgress() const;

  // Backend.
  void Execute(ClientId client, RequestId request, Command command,
               const User* user) override;
  void ExecuteFor(ClientId owner, ClientId client, RequestId request,
                  Command write) override {
    Submit({client, request, std::move(write)}, {.connection = owner.value()});
  }
  void Cancel(ClientId client, RequestId request) override {
    admission_.Cancel({client, request});
  }
  void Abandon(ClientId client, Duration waited) override {
    admission_.Abandon(client.value(), loop_.now() - waited);
  }
  bool IsBacklogged() const override { return admission_.IsHalfFull(); }
  void PauseApplying(bool is_paused) override;
  uint64_t StateTransfers() const override {
    return local_.driver().snapshots_installed();
  }
  const ReplicaStatus& replica() const override { return status_; }
  uint64_t MemoryMax() const override { return config_.memory_max(); }
  Duration ClockCorrection() const override;
  std::string Info(const std::string& section) const override;
  std::string Nodes() const override;
  std::string Status(bool shows_keys) const override;
  std::string StatusJson(bool shows_keys) const override;
  std::string ProofAgainst(NodeId member) const override {
    return reporter_.faults().ProofAgainst(member);
  }
  absl::StatusOr<BackupPage> Backup(const StoreView& view, uint64_t session,
                                    BackupDetail detail) override {
    return backups_.NextPage(*view, session, detail);
  }
  absl::StatusOr<BackupPage> BeginBackupOfIntact(const StoreView& view,
                                                 BackupDetail detail) override {
    return backups_.NextPage(*view, 0, detail, OnDamage::kSkip);
  }
  std::vector<Value> BackupValues(const StoreView& view,
                                  uint64_t session) const override {
    return backups_.NextValues(*view, session);
  }
  absl::StatusOr<std::string> ChangeMembers(
      const std::vector<std::string>& words) override {
    return members_.HandleCommand(words);
  }
  std::string BackupSignature(uint64_t session) const override {
    return backups_.SignatureOf(session);
  }
  bool IsShortOfSpace() const override { return local_.memory().IsShort(); }
  bool PinHistory(Revision revision) override {
    return local_.memory().Pin(revision);
  }
  etcd::UndoBytes RoomForUndo(const etcd::Undo& undo,
                              int64_t added_history) const override;
  int64_t QuotaLeft(const std::string& grant) const override;
  Arrivals* arrivals() override { return local_.arrivals(); }
  void AppendValuesOf(const Command& command,
                      std::vector<Value>& values) const override;
  bool Prefetch(absl::Span<const Value> values,
                std::function<void()> done) override {
    return local_.prefetcher().Prefetch(values, std::move(done));
  }

 private:
  LiveStatus::Sources StatusSources() const;
  // For admission, which may see a part of a write.
  const Store& store() const { return local_.replica().store(); }
  NodeView StatusView(bool shows_keys) const;
  bool HasWritesUnderWay() const;
  bool IsDiskBlocked() const;
  void AdmitWrites();
  void PassToReplica(std::vector<Request> requests);
  // Whether the read needs the confirmation of other nodes.
  bool NeedsPeers(const Command& read) const;
  // Whether every member has connected, with a release that keeps MVCC history.
  bool NeedsAuthBarrier(const Request& write) const;
  // Checks the account of a write that has waited for `read`.
  void PassHeld(Request write, const absl::Status& read);
  void RefuseHeld(const Request& write, const absl::Status& why);
  void Refuse(ClientId client, RequestId request, absl::Status why);
  void CollectAdmissionRefusals();

  const NodeConfig& config_;
  const EventLoop& loop_;
  LocalReplica& local_;
  const Peers& peers_;
  MemberLinks& members_;
  UserDirectory& users_;
  RequestGate& request_gate_;
  Backups& backups_;
  const Reporter& reporter_;
  ClusterStats& stats_;
  std::optional<uint32_t> scope_configuration_;
  std::optional<ReadScope> scope_;
  const LiveStatus status_;
  flow::Admission admission_;
  flow::Baseline baseline_;
  WriteGate write_gate_;
  PipelinedWrites pipelined_;
  std::vector<Reply> refused_;
  AuthBarrier auth_{std::bind_front(&ClientBackend::PassHeld, this)};
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_CLIENT_BACKEND_H_
