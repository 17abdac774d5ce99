// Service: etcd's KV, Watch, Lease, Auth, Lock and Election services, as a state machine
// beside one replica. The node and the simulator run this same code.
//
//   client ── Handle ──►         ── TakeCommands ──────────►
//                        Service                             Replica
//          ◄── Host ────         ◄── OnReply, OnDelivered ──
//
// It validates and authorizes each request, and hands it to a component. The caller
// parses requests and authenticates users.
//
// The permissions and passwords of replicated users are linearizable. A node that lags may know old
// ones, so it catches up before it denies a request. A write is checked again when it is applied,
// and a linearizable read after its barrier.

#ifndef DISTDB_CORE_SERVICE_SERVICE_H_
#define DISTDB_CORE_SERVICE_SERVICE_H_

#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/service/health.h"
#include "core/service/host.h"
#include "core/service/locks.h"
#include "core/service/messages.h"
#include "core/service/mvcc_calls.h"
#include "core/service/plain_calls.h"
#include "core/service/reads.h"
#include "core/service/steps.h"
#include "core/service/watches.h"
#include "core/store/user.h"

namespace distdb::service {

struct Options {
  size_t request_bytes_max = kValueBytesMax + kEtcdExtraBytes;
  Duration progress_interval = 600 * kSecond;
  // False: the operator has set Config::request_timeout, which then always holds.
  bool honours_deadlines = true;
  // The work of large reads in one Tick (scans.h).
  size_t slice_bytes = 256 * 1024;
};

struct Caller {
  const User* user = nullptr;  // Of a configuration file.
  Duration timeout = 0;        // Until the client's deadline. 0: it has none.
  etcd::Account account;       // Without `user`.
};

class Service {
 public:
  // `host` outlives it.
  Service(const Options& options, Host* host);
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  // --- From clients ---

  // A stream carries one request, or any number of watch or keep-alive requests.
  void Handle(StreamId stream, const Caller& caller, Request request);
  // Refuses a watch whose client could not be authenticated.
  void RefuseWatch(StreamId stream, absl::Status reason) {
    watches_.Refuse(stream, std::move(reason));
  }
  // The stream fails with NoLeader if this node has lost its leader, or with
  // `throughout` whenever it does. Only streaming calls ask for that.
  void RequireLeader(StreamId stream, bool throughout);
  // Whether the user, as it is now, may make the stream's open watches, or its lock or election
  // call. If not, the host must end the stream.
  bool IsStillPermitted(StreamId stream, const User& user) const;
  // Must follow for each stream, however it has ended. Returns the commands that nobody waits
  // for any more. The host may refuse those that it still holds.
  Steps::CommandIds End(StreamId stream);

  // --- From and to the replica ---

  static bool Owns(ClientId client) {
    return client.value() >= Steps::kFirstClient;
  }
  // Each needs exactly one OnReply.
  std::vector<distdb::Request> TakeCommands() { return steps_.TakeCommands(); }
  StreamId StreamOf(RequestId command) const {
    return steps_.StreamOf(command);
  }
  void OnReply(Reply reply);
  void OnDelivered(const Delivery& delivery);
  void OnStateTransfer();

  // When Tick and TakeCommands are next due. Any call may change that.
  Time NextDeadline() const;
  void Tick();
  // The host polls it after the replica's steps, and tells it of fetched values.
  ReadGate& gate() { return reads_.gate(); }
  const ReadGate& gate() const { return reads_.gate(); }

  // A health check calls this, so that the next ones see all causes (health.h).
  void KeepProbing() { probes_until_ = host_.Now() + 60 * kSecond; }
  // Whether the Auth API is served, and its users count.
  bool ReplicatesUsers() const;
  bool LacksLeader() const { return health_.LacksLeader(); }
  bool IsServing() const {
    return !LacksLeader() && !host_.status().IsRestoring();
  }
  Revision revision() const;
  // Whether no client waits for the replica, for memory or for the rest of a read.
  bool IsIdle() const {
    return steps_.IsIdle() && gate().IsIdle() && scans_.empty();
  }
  size_t watch_bytes() const { return watches_.bytes(); }
  bool AwaitsRoom() const {
    return steps_.AwaitsRoom() || scans_.AwaitsRoom() || watches_.AwaitsRoom();
  }

 private:
  absl::Status Admit(const Request& request) const;
  absl::Status CheckSupport(const Request& request) const;
  void HandleAccount(Context&& context, Request&& request, bool has_caught_up);
  void Dispatch(const Context& context, Request&& request);
  void HandleWatch(const Context& context, Request request);
  void ServeWatch(const StoreView& view, const Context& context,
                  Request request);
  void Refuse(StreamId stream, const Request& request, const absl::Status& why);
  // Whether PlainCalls serves it, in place of MvccCalls.
  bool IsPlain(const Request& request) const;
  Duration TimeoutOf(const Caller& caller, const Request& request) const;
  void CheckHealth();
  // Precedes all that publishes changes, since the node goes on applying writes.
  void EndStreamsWithoutGrant();

  const Options options_;
  Host& host_;
  // Refuses an anonymous client once authentication is on.
  const std::shared_ptr<const ReadNeeds::Permission> authorize_anonymous_;
  Steps steps_;
  Reads reads_;
  Scans scans_;
  MvccCalls mvcc_;
  PlainCalls plain_;
  Watches watches_;
  Locks locks_;
  Health health_;
  std::set<StreamId> requiring_leader_;
  // Lock and election calls, and watch requests that wait at the gate.
  std::multimap<StreamId, Request> waiting_;
  Time check_at_;
  Time probes_until_;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_SERVICE_H_
