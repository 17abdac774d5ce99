// ClientBackend: the one backend under the Redis and etcd front ends.
//
// It refuses what this node cannot serve, and passes the rest to the replica:
//
//   write ─► memory and disk checks ─► AuthBarrier ─► WriteGate ─► QuorumGate ─► Driver
//
// Invariant: a request that it refuses has had no effect, and its reply is never
// given from within Execute or Submit.

#ifndef DISTDB_NODE_RUN_CLIENT_BACKEND_H_
#define DISTDB_NODE_RUN_CLIENT_BACKEND_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/command.h"
#include "core/service/messages.h"
#include "core/store/arrivals.h"
#include "core/store/store.h"
#include "core/types.h"
#include "node/api/backend.h"
#include "node/run/auth_barrier.h"
#include "node/run/backups.h"
#include "node/run/member_links.h"
#include "node/run/node_parts.h"
#include "node/run/reporter.h"
#include "node/run/write_gate.h"

namespace distdb {

class ClientBackend final : public Backend {
 public:
  // All arguments outlive this object.
  ClientBackend(NodeParts* parts, MemberLinks* members, Backups* backups,
                const Reporter& reporter)
      : parts_(*parts),
        members_(*members),
        backups_(*backups),
        reporter_(reporter) {}

  // Like Execute, for a request that may have its own timeout.
  void Submit(Request asked);
  // Hands the replica the writes that have waited long enough for a batch.
  void PassWrites();
  Time NextDeadline() const {
    return std::min(gate_.OpensAt(HasWritesUnderWay()),
                    parts_.quorum->RefusesAt());
  }
  std::vector<Reply> TakeRefused() { return std::exchange(refused_, {}); }
  // See AuthBarrier.
  void Revoke(absl::FunctionRef<bool(ClientId)> has_kept_rights) {
    auth_.Revoke(has_kept_rights);
  }
  // Whether a leader is known, a quorum is connected, and the disk responds.
  bool CanMakeProgress() const;

  // Backend.
  void Execute(ClientId client, RequestId request, Command command) override;
  bool MayTransact() const override;
  uint64_t MemoryMax() const override { return parts_.config.memory_max(); }
  Duration ClockCorrection() const override;
  bool IsLoading() const override { return parts_.driver == nullptr; }
  bool IsRestoring() const override {
    return !IsLoading() && store()->is_restoring();
  }
  size_t KeyCount() const override;
  std::string Info(const std::string& section) const override;
  std::string Nodes() const override;
  std::string Status() const override;
  std::string StatusJson() const override;
  absl::StatusOr<BackupPage> Backup(uint64_t session,
                                    BackupDetail detail) override {
    return backups_.NextPage(session, detail);
  }
  absl::StatusOr<std::string> ChangeMembers(
      const std::vector<std::string>& words) override {
    return members_.HandleCommand(words);
  }
  std::string BackupSignature(uint64_t session) const override {
    return backups_.SignatureOf(session);
  }
  bool ServesData() const override {
    return IsLoading() || parts_.replica().ServesData();
  }
  bool MayKeepHistory() const override;
  bool PinHistory(Revision revision) override {
    return parts_.memory->Pin(revision);
  }
  etcd::UndoBytes RoomForUndo(const etcd::Undo& undo,
                              int64_t added_history) const override;
  uint32_t EntryFormat() const override {
    return parts_.replica().EntryFormat();
  }
  Arrivals* arrivals() override { return &parts_.arrivals; }
  const Store* store() const override { return &parts_.replica().store(); }
  int64_t LogTime() const override {
    return IsLoading() ? 0 : parts_.replica().LogTime() - ExpiriesAhead();
  }
  bool ExpiresByVotes() const override {
    return !IsLoading() && parts_.replica().HasProtocol2();
  }
  int64_t ExpiriesAhead() const override {
    return IsLoading() ? 0 : parts_.replica().ExpiriesAhead();
  }

 private:
  bool HasWritesUnderWay() const;
  // Whether the read needs the confirmation of other nodes.
  bool IsForALeader(const Command& read) const;
  // Whether every member has connected, with a release that keeps MVCC history.
  bool AllKnowHistory() const;
  bool NeedsAuthBarrier(const Request& write) const;
  void RefuseHeld(const Request& write, const absl::Status& why);
  void Refuse(ClientId client, RequestId request, absl::Status why);

  NodeParts& parts_;
  MemberLinks& members_;
  Backups& backups_;
  const Reporter& reporter_;
  WriteGate gate_;
  std::vector<Reply> refused_;
  AuthBarrier auth_{[this](Request write) {
                      gate_.Add(std::move(write), parts_.loop->now());
                    },
                    [this](const Request& write, const absl::Status& why) {
                      RefuseHeld(write, why);
                    }};
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_CLIENT_BACKEND_H_
