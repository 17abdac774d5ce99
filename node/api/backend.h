// Backend: what the RESP server asks of the node behind it.

#ifndef DISTDB_NODE_API_BACKEND_H_
#define DISTDB_NODE_API_BACKEND_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/base/types.h"
#include "core/base/value.h"
#include "core/client/command.h"
#include "core/etcd/undo.h"
#include "core/read/replica_status.h"
#include "core/read/store_view.h"
#include "core/store/arrivals.h"
#include "core/store/user.h"
#include "node/api/backup_detail.h"

namespace distdb {

struct BackupPage {
  uint64_t session = 0;
  bool last = false;
  std::string bytes;
  // Where it is from.
  uint64_t cluster_id = 0;
  NodeId node;
  // The keys that this page leaves out, because their values are damaged.
  std::vector<std::string> skipped;
};

class Backend {
 public:
  virtual ~Backend() = default;

  // Starts `command`. Exactly one Reply with the same (client, request) must be
  // given to RespServer::OnReply, at any later time but not before this call
  // returns. Called from within the loop's RunOnce only, never from OnReply or
  // Flush: what a reply makes possible (the next page of KEYS, a read that
  // waited for a write) follows in the next turn.
  //
  // Requests of one client may be in flight together: writes and transactions,
  // which must take effect in the order in which they were started, and reads,
  // of other keys than those. A read must see what was answered before it was started;
  // no write of its keys is started before it is answered. After a transient refusal of a write
  // (refusal.h), the client's later writes that are in flight are refused too.
  //
  // A write is checked again by the latest permissions of `user`, which is null for an anonymous
  // client. Times of expiry are those of wall clocks, here and in the reply.
  virtual void Execute(ClientId client, RequestId request, Command command,
                       const User* user) = 0;

  // Like Execute without a user, but under overload the write uses the share of `owner`.
  virtual void ExecuteFor(ClientId /*owner*/, ClientId client,
                          RequestId request, Command write) {
    Execute(client, request, std::move(write), /*user=*/nullptr);
  }

  // Overload can keep writes waiting. Cancel refuses one that still waits. Abandon refuses all of
  // the client's, if the first has waited at least that long.
  virtual void Cancel(ClientId /*client*/, RequestId /*request*/) {}
  virtual void Abandon(ClientId /*client*/, Duration /*waited*/) {}
  // Whether so many wait that each client should start only one at a time.
  virtual bool IsBacklogged() const { return false; }

  // In a mode with a log. While it is paused, the replica begins to apply no further entry, so only
  // a state transfer changes a store that can be read. It is called like Execute.
  virtual void PauseApplying(bool /*is_paused*/) {}
  // How many have replaced the store.
  virtual uint64_t StateTransfers() const { return 0; }

  // What it holds is behind a ReadGate.
  virtual const ReplicaStatus& replica() const = 0;

  // In a mode with a log: tells which keys come into the store. Null: WATCH hears only of
  // changes that are there still.
  virtual Arrivals* arrivals() { return nullptr; }

  // Appends the stored values that a command would read.
  virtual void AppendValuesOf(const Command& /*command*/,
                              std::vector<Value>& /*values*/) const {}
  // False if reading these would not wait for the disk. Otherwise it fetches them, and calls
  // `done` from a later turn of the loop.
  virtual bool Prefetch(absl::Span<const Value> /*values*/,
                        std::function<void()> /*done*/) {
    return false;
  }

  // These require a history. Keeps the revision readable at this node for some minutes, despite
  // compactions. False: it is gone already.
  virtual bool PinHistory(Revision /*revision*/) { return false; }
  // What its writes may add before they are refused, or compact what it reads.
  virtual etcd::UndoBytes RoomForUndo(const etcd::Undo& /*undo*/,
                                      int64_t /*added_history*/) const {
    return {};
  }
  // In bytes; negative if the quota is exceeded.
  virtual int64_t QuotaLeft(const std::string& /*grant*/) const {
    return INT64_MAX;
  }

  // What TIME adds to the clock of this machine, which may be wrong.
  virtual Duration ClockCorrection() const { return 0; }

  // How many bytes its data may take; 0: as many as there are.
  virtual uint64_t MemoryMax() const { return 0; }
  // Whether writes are refused for lack of memory or disk space, or soon will be.
  virtual bool IsShortOfSpace() const { return false; }

  // INFO: lines `name:value` and `# Section`, each ended by "\r\n". `sections`
  // are in lower case, with spaces between them; none stands for all.
  virtual std::string Info(const std::string& sections) const = 0;
  // Lines for people and scripts, each ended by '\n'.
  // DISTDB.NODES: one line per node.
  virtual std::string Nodes() const = 0;
  // DISTDB.STATUS, and with JSON. It names keys only if it `shows_keys`.
  virtual std::string Status(bool shows_keys) const = 0;
  virtual std::string StatusJson(bool shows_keys) const = 0;

  // DISTDB.STATUS PROOF: that of the member's equivocation, or empty.
  virtual std::string ProofAgainst(NodeId /*member*/) const { return ""; }

  // DISTDB.MEMBERS, with what stands behind the name: who belongs to the cluster, or a
  // change of that.
  virtual absl::StatusOr<std::string> ChangeMembers(
      const std::vector<std::string>& /*words*/) {
    return absl::UnimplementedError("membership changes are not supported");
  }

  // DISTDB.BACKUP: the next page of a backup of everything that this node
  // holds; 0 begins one, and beyond four ends the one that has been idle longest.
  // NotFound for a session that is not, or no longer, under way. `detail` counts only for
  // one that begins.
  virtual absl::StatusOr<BackupPage> Backup(const StoreView& view,
                                            uint64_t session,
                                            BackupDetail detail) = 0;
  // Like Backup with session 0, but that backup leaves out damaged values instead of failing.
  virtual absl::StatusOr<BackupPage> BeginBackupOfIntact(const StoreView& view,
                                                         BackupDetail detail) {
    return Backup(view, 0, detail);
  }
  // The stored values that its next page would read.
  virtual std::vector<Value> BackupValues(const StoreView& /*view*/,
                                          uint64_t /*session*/) const {
    return {};
  }
  // For one of the last backups that are complete (node/backup/attestation.h). Only a node
  // that holds a grant signs them. Empty: there is none.
  virtual std::string BackupSignature(uint64_t /*session*/) const { return ""; }
};

}  // namespace distdb

#endif  // DISTDB_NODE_API_BACKEND_H_
