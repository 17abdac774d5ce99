// EtcdApi: runs the etcd service (core/service) in a real node.
//
//   EtcdGrpc ────┐                        ┌──► service::Service
//                ├── protobuf ──► EtcdApi ┼──► EtcdAdmin
//   EtcdGateway ─┘                        └──► EtcdSnapshot
//
// It authenticates each request, converts it, and ends each call as its method
// demands. README.md says what the API covers.

#ifndef DISTDB_NODE_ETCD_API_H_
#define DISTDB_NODE_ETCD_API_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/event.h"
#include "core/flow/sender.h"
#include "core/service/host.h"
#include "core/service/service.h"
#include "net/event_loop.h"
#include "node/api/backend.h"
#include "node/api/user_source.h"
#include "node/api/users.h"
#include "node/backup/etcd_converter.h"
#include "node/etcd/admin.h"
#include "node/etcd/auth_messages.h"
#include "node/etcd/authenticator.h"
#include "node/etcd/messages.h"
#include "node/etcd/methods.h"
#include "node/etcd/parts.h"
#include "node/etcd/snapshot.h"
#include "node/etcd/tokens.h"

namespace distdb {

// What a transport knows of a call.
struct EtcdCaller {
  std::string token;
  bool is_encrypted = false;
  std::string common_name;  // Of the client's certificate.
  std::string address;
  bool requires_leader = false;
  Duration timeout = 0;  // 0: the client has no deadline.
  // The transport carries one request per call, so a watch is the whole call.
  bool has_one_request = false;
  uint64_t connection = 0;  // See HttpReplies::ConnectionKey.
};

// Where the responses of one call go. It must not call EtcdApi.
class EtcdReply {
 public:
  virtual ~EtcdReply() = default;
  virtual void Send(const EtcdMessage& response) = 0;
  // In place of that for a large read.
  virtual absl::Status SendPart(service::RangePart part,
                                const etcdserverpb::ResponseHeader& header) = 0;
  // The same for a large watch response.
  virtual absl::Status SendEvents(WatchPart part) = 0;
  // Nothing follows it.
  virtual void Finish(const absl::Status& status) = 0;
  virtual size_t Unread() const = 0;
};

class EtcdApi : private service::Host {
 public:
  using StreamId = service::StreamId;

  struct Options {
    uint64_t cluster = 0;
    size_t value_bytes_max = kValueBytesMax;
    Users users;
    UserSource* user_source =
        nullptr;  // Null: `users` are all, and have fast hashes.
    Tokens::Keys keys;
    // Whether no other machine reaches the port.
    bool is_on_loopback = false;
    bool allows_plain_http = false;  // From other machines, too.
    bool requires_certificate = false;
    // Snapshots have etcd's format, and a temporary file in `temporary_folder`.
    bool has_etcd_snapshots = false;
    std::string temporary_folder;
    service::Options service;
    EtcdAdmin::Options admin;
    // Hands a command to the replica. Its reply goes to service().OnReply.
    std::function<void(Request, const flow::Sender&)> submit;
    // Refuses a command that has not reached the replica yet.
    std::function<void(ClientId, RequestId)> cancel = [](ClientId, RequestId) {
    };
    // Why this node cannot serve a read without a quorum's confirmation.
    std::function<absl::Status()> check_stale_read = [] {
      return absl::OkStatus();
    };
    std::function<Time()> clock = EventLoop::ReadClock;
    std::function<uint64_t()> term;
    // See service::Host.
    std::function<bool()> has_leader;
    std::function<bool()> has_room;
    std::function<bool()> has_room_for_watches = [] { return true; };
    std::function<bool(size_t bytes, bool only_spare)> may_buffer =
        [](size_t, bool) { return true; };
    std::function<void(absl::string_view)> log = [](absl::string_view) {};
  };

  explicit EtcdApi(Options options);

  // --- For transports. Each of these may finish the call before it returns. ---

  StreamId Open(const EtcdMethod& method, EtcdCaller caller,
                std::unique_ptr<EtcdReply> reply);
  void OnRequest(StreamId id, EtcdMessage& request);
  void OnHalfClose(StreamId id);
  void Finish(StreamId id, const absl::Status& status);
  // Without a call of its reply: the client has gone.
  void Close(StreamId id);
  // Refuses the writes of EtcdCaller::connection that still wait for admission.
  void AbandonWrites(uint64_t connection);

  // A write has up to 1 MiB more than a value, and base64 makes 4 bytes of 3.
  size_t MessageBytesMax() const {
    return 2 * (options_.value_bytes_max + kValueBytesMax);
  }
  bool HasUsers() const { return !authenticator_.users().empty(); }
  // Until the node has read its log, requests are refused.
  bool IsLoading() const { return backend_.replica().IsLoading(); }

  // --- For the node ---

  // For the replica's events, and for health checks.
  service::Service& service() { return service_; }
  // About what its calls and watches take, also in the transports.
  size_t MemoryBytes() const {
    constexpr size_t kCallBytes = 1'400;
    return streams_.size() * kCallBytes + service_.watch_bytes();
  }
  // In each iteration of the event loop, and by NextDeadline.
  void Tick();
  Time NextDeadline() const;

  // Ends the long calls and snapshots that their users may no longer make.
  void SetUsers(Users users);
  // The node's ReadScope has shrunk. Ends all calls, since they were checked by the earlier one.
  void EndCheckedCalls();
  // Ends watches, and calls that wait for a lock. Clients resume at another node.
  void EndLongCalls(absl::string_view why);

  // How many requests for keys have come, by method.
  std::vector<std::pair<absl::string_view, uint64_t>> Requests() const;
  uint64_t failed_sign_ins() const { return authenticator_.failures(); }

 private:
  struct Stream {
    const EtcdMethod* method = nullptr;
    EtcdCaller caller;
    std::unique_ptr<EtcdReply> reply;
    Time opened_at;
    uint64_t requests = 0;
    uint64_t responses = 0;
    bool is_half_closed = false;
    bool is_dispatched = false;
    std::string user_name;  // Of its last request; empty if that was anonymous.
    std::unique_ptr<const User> user;  // Who has made a long call.
  };

  Stream* Find(StreamId id);
  void Submit(Request command);
  // Finds the request's user, and dispatches it.
  void Identify(StreamId id, EtcdMessage& request, bool has_caught_up);
  absl::Status Dispatch(StreamId id, const User* user, EtcdMessage& request);
  // `user`: whom this node's present users make the caller, if anybody.
  bool MustCatchUp(const Stream& stream, EtcdMessage& request,
                   const User* user) const;
  void Refuse(StreamId id, const absl::Status& why);
  void Authenticate(StreamId id,
                    const etcdserverpb::AuthenticateRequest& request);
  void HandleAuth(StreamId id, const User* user, AuthCall call);
  void Serve(StreamId id, const User* user, service::Request&& request);
  // Brings the stream's user up to date. False: it may not go on with this call.
  bool RenewUser(StreamId id, Stream& stream);
  void EndLongCall(StreamId id, absl::string_view why);
  std::unique_ptr<EtcdMessage> NewResponse(const Stream& stream,
                                           Revision revision) const;
  void Send(StreamId id, const EtcdMessage& response);
  void SendEvents(StreamId id, service::Response response);
  void SendPart(StreamId id, Revision revision, service::RangePart part);
  void FillHeader(Revision revision,
                  etcdserverpb::ResponseHeader& header) const;
  // Begins the snapshot once this node has all acknowledged writes, or fails the call.
  void AwaitFreshSnapshot(StreamId id);
  absl::Status BeginSnapshot(StreamId id);
  // Ends one whose client has stopped reading. False: there is none.
  bool EndStalledSnapshot();
  bool IsSnapshotPaused(StreamId id) const;
  void SendSnapshot(const StoreView& view, StreamId id);
  // By the cluster's clock, so that nodes agree on the age of a token.
  WallTime WallNow() const;

  // service::Host.
  Time Now() const override { return options_.clock(); }
  uint64_t Random() override { return uint64_t{random_()} << 32 | random_(); }
  const ReplicaStatus& status() const override { return backend_.replica(); }
  bool HasLeader() const override {
    return !IsLoading() && options_.has_leader();
  }
  void Respond(StreamId id, service::Response response) override;
  void Fail(StreamId id, absl::Status status) override;
  size_t Unread(StreamId id) const override;
  size_t WireBytes(const etcd::KeyValueView& kv) const override {
    return BytesInRange(kv);
  }
  size_t EventBytes(const service::EventView& event) const override {
    return BytesInWatch(event);
  }
  bool IsShortOfSpace() const override { return backend_.IsShortOfSpace(); }
  bool Prefetch(StreamId id, absl::Span<const Value> values) override;
  bool HasRoom() const override { return options_.has_room(); }
  bool HasRoomForWatches() const override {
    return options_.has_room_for_watches();
  }
  bool MayBuffer(size_t bytes, bool only_spare) const override {
    return options_.may_buffer(bytes, only_spare);
  }

  const Options options_;
  Backend& backend_;
  std::random_device random_;
  Authenticator authenticator_;
  EtcdAdmin admin_;
  service::Service service_;
  StreamId last_id_ = 0;
  std::map<StreamId, Stream> streams_;
  // Finished from within the service, which hears of it in the next Tick.
  std::vector<StreamId> finished_;
  std::map<StreamId, EtcdSnapshot> snapshots_;
  // Of snapshots that have ended. Each is kept until its thread has stopped.
  std::vector<std::unique_ptr<EtcdConverter>> stopping_;
  std::map<absl::string_view, uint64_t> counts_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_API_H_
