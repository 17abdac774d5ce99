#include "node/etcd/grpc.h"

#include <google/protobuf/util/json_util.h>

#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "net/resp/out_of_memory.h"
#include "node/etcd/json.h"
#include "node/etcd/messages.h"
#include "node/etcd/reflection.h"
#include "node/etcd/rpc.pb.h"

namespace distdb {
namespace {

namespace pb = etcdserverpb;
using Proto = google::protobuf::Message;

// A client that has left so much unread is told of history later.
constexpr size_t kSlowBytes = 1024 * 1024;
// So long a stream of watches stays without a leader, of a client who wants one.
constexpr Duration kLeaderPatience = 3 * kSecond;

absl::Status NoLeader() {
  return absl::UnavailableError("etcdserver: no leader");
}

// A node that has started gets its clients once it has its data and knows who leads, as
// etcd's do, whose clients wait for that. But those for whom what is here is enough do not
// wait for ever.
constexpr Duration kStartPatience = 10 * kSecond;
constexpr Duration kStartPause = 10 * kMillisecond;

constexpr absl::string_view kHealth = "/grpc.health.v1.Health/Check";
constexpr absl::string_view kWatch = "/etcdserverpb.Watch/Watch";
constexpr absl::string_view kSnapshot = "/etcdserverpb.Maintenance/Snapshot";

// Of a snapshot, in one message.
constexpr size_t kPartBytes = 32 * 1024;
// Until a client that reads slowly is looked at again.
constexpr Duration kPartPause = 2 * kMillisecond;

// False: an answer that clients of gRPC cannot be told.
bool FromJson(absl::string_view json, Proto& message) {
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  return google::protobuf::util::JsonStringToMessage(std::string(json),
                                                     &message, options)
      .ok();
}

// Of an answer that is none of success.
absl::Status StatusOf(const HttpAnswer& answer) {
  const absl::StatusOr<Json> body = ParseJson(answer.body);
  if (!body.ok()) return absl::InternalError("an answer without a reason");
  Fields fields(*body);
  const auto code = static_cast<absl::StatusCode>(fields.Integer("code"));
  return {code, fields.Text("message")};
}

template <typename Type>
std::unique_ptr<Proto> New() {
  return std::make_unique<Type>();
}

pb::WatchResponse WatchAnswer(const EtcdView& view, int64_t watch) {
  pb::WatchResponse answer;
  answer.mutable_header()->set_cluster_id(view.cluster);
  answer.mutable_header()->set_member_id(view.member);
  answer.mutable_header()->set_revision(static_cast<int64_t>(view.revision));
  answer.set_watch_id(watch);
  return answer;
}

}  // namespace

struct EtcdGrpc::Method {
  absl::string_view path;
  absl::string_view json;  // Behind /v3/.
  std::unique_ptr<Proto> (*request)() = nullptr;
  std::unique_ptr<Proto> (*answer)() = nullptr;
};

const EtcdGrpc::Method* EtcdGrpc::Find(absl::string_view path) {
  static constexpr Method kMethods[] = {
      {"/etcdserverpb.KV/Range", "kv/range", New<pb::RangeRequest>,
       New<pb::RangeResponse>},
      {"/etcdserverpb.KV/Put", "kv/put", New<pb::PutRequest>,
       New<pb::PutResponse>},
      {"/etcdserverpb.KV/DeleteRange", "kv/deleterange",
       New<pb::DeleteRangeRequest>, New<pb::DeleteRangeResponse>},
      {"/etcdserverpb.KV/Txn", "kv/txn", New<pb::TxnRequest>,
       New<pb::TxnResponse>},
      {"/etcdserverpb.Auth/Authenticate", "auth/authenticate",
       New<pb::AuthenticateRequest>, New<pb::AuthenticateResponse>},
      {"/etcdserverpb.Maintenance/Status", "maintenance/status",
       New<pb::StatusRequest>, New<pb::StatusResponse>},
      {"/etcdserverpb.Cluster/MemberList", "cluster/member/list",
       New<pb::MemberListRequest>, New<pb::MemberListResponse>},
      // What there is not, by the first letters. EtcdServer says why.
      {"/etcdserverpb.KV/Compact", "kv/compaction"},
      {"/etcdserverpb.Lease/", "lease/grant"},
      {"/etcdserverpb.Maintenance/MoveLeader",
       "maintenance/transfer-leadership"},
      {"/etcdserverpb.Maintenance/", "maintenance/"},
      {"/etcdserverpb.Cluster/", "cluster/"},
      {"/etcdserverpb.Auth/", "auth/"},
      {"/v3lockpb.Lock/", "lock/lock"},
      {"/v3electionpb.Election/", "election/campaign"},
  };
  for (const Method& method : kMethods) {
    if (method.request == nullptr ? absl::StartsWith(path, method.path)
                                  : path == method.path) {
      return &method;
    }
  }
  return nullptr;
}

EtcdGrpc::EtcdGrpc(EtcdServer* etcd, EventLoop* loop, size_t descriptors_max)
    : etcd_(*etcd),
      loop_(*loop),
      waiting_max_(descriptors_max / GrpcServer::kDescriptorsWithTls),
      server_(loop, this, etcd->BodyBytesMax(), descriptors_max) {
  look_ = loop_.AddTimer(loop_.now() + kLeaderPatience, [this] { Tick(); });
}

EtcdGrpc::~EtcdGrpc() {
  loop_.Cancel(look_);
  loop_.Cancel(start_);
  loop_.Cancel(next_part_);
}

bool EtcdGrpc::Take(UniqueFd connection, const std::string& client) {
  if (IsReady()) return server_.Take(std::move(connection), client);
  if (waiting_.size() == waiting_max_) return false;
  waiting_.emplace_back(std::move(connection), client);
  if (start_ == TimerId()) LookWhetherReady();
  return true;
}

bool EtcdGrpc::IsReady() {
  if (is_ready_ || !etcd_.HasStore()) return is_ready_;
  const Time now = EventLoop::ReadClock();
  if (!has_store_at_.has_value()) has_store_at_ = now;
  is_ready_ = !etcd_.LacksLeader() || now >= *has_store_at_ + kStartPatience;
  return is_ready_;
}

void EtcdGrpc::LookWhetherReady() {
  start_ = TimerId();
  if (!IsReady()) {
    start_ = loop_.AddTimer(loop_.now() + kStartPause,
                            [this] { LookWhetherReady(); });
    return;
  }
  led_at_ = loop_.now();
  for (auto& [connection, client] : std::exchange(waiting_, {})) {
    server_.Take(std::move(connection), client);
  }
}

void EtcdGrpc::Tick() {
  look_ = loop_.AddTimer(loop_.now() + kSecond, [this] { Tick(); });
  if (etcd_.HasWaitingReads())
    server_.ResetStalled(HttpServer::kPatienceSeconds * kSecond);
  LookForLeader();
}

void EtcdGrpc::LookForLeader() {
  if (!etcd_.LacksLeader()) led_at_ = loop_.now();
  if (loop_.now() < led_at_ + kLeaderPatience) return;
  std::vector<GrpcId> lost;
  for (const auto& [id, call] : calls_) {
    if (call.about.needs_leader) lost.push_back(id);
  }
  for (const GrpcId id : lost) Fail(id, NoLeader());
}

bool EtcdGrpc::HandleOfServer(GrpcId id, absl::string_view path,
                              const std::string& message) {
  if (path == kHealth) {
    // HealthCheckResponse{status: SERVING}, or NOT_SERVING.
    const char status = etcd_.LacksLeader() ? 2 : 1;
    server_.Say(id, std::string{'\x08', status});
    OnGone(id);
    server_.Finish(id, absl::OkStatus());
    return true;
  }
  if (!IsReflection(path)) return false;
  const std::string answer = Reflect(message);
  if (answer.empty()) {
    Fail(id, absl::InternalError("a malformed message"));
  } else {
    server_.Say(id, answer);
  }
  return true;
}

void EtcdGrpc::OnCall(GrpcId id, GrpcCall call) {
  const Method* const method = Find(call.path);
  const EtcdApi::Method* const api = EtcdApi::Find(call.path);
  const bool is_of_server = call.path == kHealth || IsReflection(call.path);
  if (method == nullptr && api == nullptr && call.path != kWatch &&
      !is_of_server) {
    return server_.Finish(id, absl::UnimplementedError(
                                  absl::StrCat("unknown method ", call.path)));
  }
  Call& own = calls_[id];
  own.method = method;
  own.api = api;
  own.about = std::move(call);
  if (api != nullptr && etcd_.KeepsHistory()) return;
  if (own.about.path == kSnapshot) return;
  // Of a stream the client may wait for an answer before it says anything.
  if (method != nullptr && method->request == nullptr) {
    Ask(id, own.request, method->json, "{}");
  }
}

void EtcdGrpc::Ask(GrpcId id, HttpId& as, absl::string_view method,
                   std::string json, int64_t watch) {
  const GrpcCall& about = calls_[id].about;
  const HttpId request = as = ++last_request_;
  requests_[request] = {.call = id, .watch = watch};
  etcd_.OnPost(request, {.path = absl::StrCat("/v3/", method),
                         .body = std::move(json),
                         .is_encrypted = about.is_encrypted,
                         .client = about.client,
                         .host = "",
                         .origin = "",
                         .content_type = "application/json",
                         .authorization = about.token});
}

void EtcdGrpc::OnMessage(GrpcId id, std::string message) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  Call& call = found->second;
  call.has_message = true;
  if (HandleOfServer(id, call.about.path, message)) return;
  if (call.about.path == kSnapshot) return BeginSnapshot(id, call);
  if (etcd_.KeepsHistory() && HandleAsMessage(id, call, message)) return;
  if (call.method == nullptr) return HandleWatch(id, call, message);
  if (call.request != 0) return;
  const std::unique_ptr<Proto> request = call.method->request();
  if (!request->ParseFromString(message)) {
    calls_.erase(found);
    return server_.Finish(id, absl::InternalError("a malformed message"));
  }
  Ask(id, call.request, call.method->json, ToJson(*request));
}

bool EtcdGrpc::HandleAsMessage(GrpcId id, Call& call,
                               const std::string& message) {
  const EtcdCaller caller{call.about.token, call.about.is_encrypted,
                          call.about.client};
  // A new one is elected within a moment.
  if (call.about.needs_leader && etcd_.LacksLeader() &&
      loop_.now() >= led_at_ + kLeaderPatience) {
    Fail(id, NoLeader());
    return true;
  }
  if (call.about.path == kWatch) {
    // Those that have begun without a history go on so.
    if (!call.watches.empty()) return false;
    pb::WatchRequest request;
    if (!request.ParseFromString(message)) {
      Fail(id, absl::InternalError("a malformed message"));
      return true;
    }
    if (call.stream == 0) {
      call.stream = ++last_request_;
      requests_[call.stream] = {.call = id};
    }
    etcd_.OnWatch(call.stream, caller, request);
    return true;
  }
  if (call.api == nullptr) return false;
  const std::unique_ptr<Proto> request = call.api->request();
  if (!request->ParseFromString(message)) {
    Fail(id, absl::InternalError("a malformed message"));
    return true;
  }
  const HttpId asked = ++last_request_;
  call.pending.insert(asked);
  requests_[asked] = {.call = id};
  etcd_.Ask(asked, caller, *call.api, *request);
  return true;
}

void EtcdGrpc::BeginSnapshot(GrpcId id, const Call& call) {
  auto snapshot = etcd_.TakeSnapshot(
      {call.about.token, call.about.is_encrypted, call.about.client});
  if (!snapshot.ok()) return Fail(id, snapshot.status());
  snapshots_[id] = *std::move(snapshot);
  loop_.Cancel(next_part_);
  next_part_ = loop_.AddTimer(loop_.now(), [this] { SendSnapshots(); });
}

void EtcdGrpc::SendSnapshots() {
  next_part_ = TimerId();
  bool waits = true;
  std::vector<GrpcId> all;
  for (const auto& [id, snapshot] : snapshots_) all.push_back(id);
  for (const GrpcId id : all) {
    if (server_.Unread(id) > kSlowBytes) continue;
    waits = false;
    SendSnapshot(id);
  }
  if (snapshots_.empty()) return;
  next_part_ = loop_.AddTimer(loop_.now() + (waits ? kPartPause : 0),
                              [this] { SendSnapshots(); });
}

void EtcdGrpc::SendSnapshot(GrpcId id) {
  // The client may go with any word.
  auto found = snapshots_.extract(id);
  if (found.empty()) return;
  const absl::StatusOr<std::string> bytes = found.mapped()->Next();
  if (!bytes.ok()) return Fail(id, bytes.status());
  for (size_t at = 0; at < bytes->size(); at += kPartBytes) {
    pb::SnapshotResponse part;
    part.set_blob(bytes->substr(at, kPartBytes));
    server_.Say(id, part.SerializeAsString());
  }
  if (!calls_.contains(id)) return;
  if (found.mapped()->done()) {
    calls_.erase(id);
    return server_.Finish(id, absl::OkStatus());
  }
  snapshots_[id] = std::move(found.mapped());
}

void EtcdGrpc::Fail(GrpcId id, const absl::Status& status) {
  OnGone(id);
  if (absl::IsDeadlineExceeded(status)) {
    // As etcd says it, whose clients know no other code for this.
    return server_.Finish(
        id, absl::UnavailableError("etcdserver: request timed out"));
  }
  if (IsOutOfMemory(status)) {  // In the words that etcd's clients know.
    return server_.Finish(id, absl::ResourceExhaustedError(
                                  "etcdserver: mvcc: database space exceeded"));
  }
  // Nothing was done. At this code clients ask another node.
  server_.Finish(id, absl::IsResourceExhausted(status)
                         ? absl::UnavailableError(status.message())
                         : status);
}

void EtcdGrpc::Answer(HttpId id, EtcdApi::ProtoOr answer) {
  const auto request = requests_.find(id);
  if (request == requests_.end()) return;
  const GrpcId of = request->second.call;
  requests_.erase(request);
  const auto found = calls_.find(of);
  if (found == calls_.end()) return;
  // With this code nothing was proposed, which "no leader" promises as well.
  if (absl::IsResourceExhausted(answer.status()) &&
      found->second.about.needs_leader && etcd_.LacksLeader()) {
    return Fail(of, NoLeader());
  }
  if (!answer.ok()) return Fail(of, answer.status());
  server_.Say(of, (*answer)->SerializeAsString());
  Call& call = found->second;
  call.pending.erase(id);
  if (call.api->is_stream && !(call.is_half_closed && call.pending.empty()))
    return;
  OnGone(of);
  server_.Finish(of, absl::OkStatus());
}

void EtcdGrpc::Say(HistoryWatches::StreamId stream,
                   const pb::WatchResponse& response) {
  const auto request = requests_.find(stream);
  if (request == requests_.end()) return;
  server_.Say(request->second.call, response.SerializeAsString());
}

bool EtcdGrpc::IsSlow(HistoryWatches::StreamId stream) const {
  const auto request = requests_.find(stream);
  return request != requests_.end() &&
         server_.Unread(request->second.call) > kSlowBytes;
}

void EtcdGrpc::HandleWatch(GrpcId id, Call& call, const std::string& message) {
  pb::WatchRequest request;
  if (!request.ParseFromString(message)) {
    OnGone(id);
    return server_.Finish(id, absl::InternalError("a malformed message"));
  }
  if (request.has_progress_request()) {
    // Watches hear of a write before anybody else does.
    return server_.Say(id, WatchAnswer(etcd_.View(), -1).SerializeAsString());
  }
  if (request.has_cancel_request()) {
    const int64_t watch = request.cancel_request().watch_id();
    const auto own = call.watches.find(watch);
    if (own == call.watches.end()) return;
    etcd_.OnEnd(own->second);
    requests_.erase(own->second);
    call.watches.erase(own);
    pb::WatchResponse answer = WatchAnswer(etcd_.View(), watch);
    answer.set_canceled(true);
    return server_.Say(id, answer.SerializeAsString());
  }
  if (!request.has_create_request()) return;
  pb::WatchCreateRequest& create = *request.mutable_create_request();
  int64_t watch = create.watch_id();
  if (watch == 0) {
    while (call.watches.contains(watch)) ++watch;
  } else if (call.watches.contains(watch)) {
    return Refuse(id, call, -1,
                  ErrorAnswer(absl::AlreadyExistsError(
                      "mvcc: duplicate watch ID provided on the WatchStream")));
  }
  // It is said again in front of each answer.
  create.clear_watch_id();
  Ask(id, call.watches[watch], "watch", ToJson(request), watch);
}

void EtcdGrpc::Refuse(GrpcId id, Call& call, int64_t watch,
                      const HttpAnswer& answer) {
  const absl::Status status = StatusOf(answer);
  const EtcdView view = etcd_.View();
  pb::WatchResponse refusal = WatchAnswer(view, -1);
  refusal.set_created(true);
  refusal.set_canceled(true);
  refusal.set_cancel_reason(CancelReason(status));
  // What is over is not kept: the client may go on from the next write.
  if (absl::IsOutOfRange(status)) {
    refusal.set_compact_revision(static_cast<int64_t>(view.revision) + 1);
  }
  call.watches.erase(watch);
  server_.Say(id, refusal.SerializeAsString());
}

void EtcdGrpc::OnHalfClose(GrpcId id) {
  const auto found = calls_.find(id);
  // Watches go on, as in etcd.
  if (found == calls_.end() || found->second.about.path == kWatch) return;
  Call& call = found->second;
  call.is_half_closed = true;
  if (IsReflection(call.about.path) ||
      (call.api != nullptr && call.api->is_stream)) {
    if (!call.pending.empty()) return;
    OnGone(id);
    server_.Finish(id, absl::OkStatus());
  } else if (!call.has_message) {
    Fail(id, absl::InternalError("the call ended without a complete request"));
  }
}

void EtcdGrpc::OnGone(GrpcId id) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  const Call call = std::move(found->second);
  calls_.erase(found);
  snapshots_.erase(id);
  const auto end = [this](HttpId request) {
    if (requests_.erase(request) > 0) etcd_.OnEnd(request);
  };
  end(call.request);
  end(call.stream);
  for (const HttpId request : call.pending) end(request);
  for (const auto& [watch, request] : call.watches) end(request);
}

void EtcdGrpc::Answer(HttpId id, HttpAnswer answer) {
  const auto request = requests_.extract(id);
  if (request.empty()) return;
  const GrpcId of = request.mapped().call;
  const auto found = calls_.find(of);
  if (found == calls_.end()) return;
  Call& call = found->second;
  if (call.method == nullptr) {
    return Refuse(of, call, request.mapped().watch, answer);
  }
  const Method& method = *call.method;
  calls_.erase(found);
  if (answer.code != 200 || method.answer == nullptr) {
    return server_.Finish(of, StatusOf(answer));
  }
  const std::unique_ptr<Proto> message = method.answer();
  if (!FromJson(answer.body, *message)) {
    return server_.Finish(of, absl::InternalError("an answer makes no sense"));
  }
  server_.Say(of, message->SerializeAsString());
  server_.Finish(of, absl::OkStatus());
}

void EtcdGrpc::Say(HttpId id, absl::string_view line) {
  const auto request = requests_.find(id);
  if (request == requests_.end()) return;
  // {"result":…}
  absl::ConsumePrefix(&line, "{\"result\":");
  absl::ConsumeSuffix(&line, "}\n");
  pb::WatchResponse answer;
  if (!FromJson(line, answer)) return;
  answer.set_watch_id(request->second.watch);
  server_.Say(request->second.call, answer.SerializeAsString());
}

void EtcdGrpc::End(HttpId id) {
  const auto request = requests_.extract(id);
  if (request.empty()) return;
  const auto found = calls_.find(request.mapped().call);
  if (found != calls_.end()) {
    found->second.watches.erase(request.mapped().watch);
  }
}

}  // namespace distdb
