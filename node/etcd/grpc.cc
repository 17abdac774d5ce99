#include "node/etcd/grpc.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "node/etcd/errors.h"
#include "node/etcd/grpc_stats.h"
#include "node/etcd/methods.h"
#include "node/etcd/parts.h"
#include "node/etcd/reflection.h"
#include "node/etcd/request_size.h"

namespace distdb {
namespace {

constexpr Duration kStartPatience = 10 * kSecond;
constexpr Duration kStartPause = 10 * kMillisecond;

absl::Status Malformed() { return absl::InternalError("malformed message"); }

GrpcMethodStats NewMethodStats(const google::protobuf::MethodDescriptor& rpc) {
  const std::string& service = rpc.service()->full_name();
  const EtcdMethod& method =
      **FindEtcdMethod(absl::StrCat("/", service, "/", rpc.name()));
  return {.service = service,
          .method = rpc.name(),
          .type = rpc.client_streaming()   ? "bidi_stream"
                  : rpc.server_streaming() ? "server_stream"
                                           : "unary",
          .is_timed = !rpc.server_streaming() && !IsLongCall(method.name)};
}

// A client whose deadline passes only resets the stream. Its timer began before the call
// arrived, and the header rounds the timeout up, so the reset may seem a little early.
bool HasTimedOut(Duration elapsed, Duration timeout) {
  return timeout > 0 && elapsed >= timeout - timeout / 10;
}

}  // namespace

class EtcdGrpc::Responder final : public EtcdReply {
 public:
  Responder(EtcdGrpc* grpc, GrpcId id) : grpc_(*grpc), id_(id) {}

  void Send(const EtcdMessage& response) override {
    grpc_.Send(id_, response.SerializeAsString());
  }
  absl::Status SendPart(service::RangePart part,
                        const etcdserverpb::ResponseHeader& header) override {
    if (grpc_.calls_.at(id_).method->rpc->server_streaming()) {
      grpc_.SendPart(
          id_, PartToChunk(std::move(part), header).SerializeAsString(), 0);
      return absl::OkStatus();
    }
    auto [bytes, bytes_after] = SerializePart(std::move(part), header);
    if (bytes.size() + bytes_after > INT32_MAX)
      return absl::InvalidArgumentError(
          "the response would exceed gRPC's 2 GiB; set a limit, or use "
          "RangeStream");
    grpc_.SendPart(id_, std::move(bytes), bytes_after);
    return absl::OkStatus();
  }
  absl::Status SendEvents(WatchPart part) override {
    const size_t bytes_after = part.bytes_after;
    std::string bytes = SerializePart(std::move(part));
    if (bytes.size() + bytes_after > INT32_MAX)
      return absl::InvalidArgumentError(
          "the events of one revision exceed gRPC's 2 GiB; watch with "
          "`fragment`");
    grpc_.SendPart(id_, std::move(bytes), bytes_after);
    return absl::OkStatus();
  }
  void Finish(const absl::Status& status) override {
    grpc_.Finish(id_, ToEtcdError(status).grpc);
  }
  size_t Unread() const override { return grpc_.server_.Unread(id_); }

 private:
  EtcdGrpc& grpc_;
  const GrpcId id_;
};

EtcdGrpc::EtcdGrpc(EtcdApi* api, EventLoop* loop)
    : api_(*api),
      loop_(*loop),
      timer_(loop->AddTimer(loop->now(), [this] { ReleaseWhenReady(); })),
      server_(loop, this, api->MessageBytesMax()) {
  server_.HoldGrpc();
  for (const auto* file : EtcdFiles()) {
    for (int i = 0; i < file->service_count(); ++i) {
      for (int j = 0; j < file->service(i)->method_count(); ++j) {
        const auto* const rpc = file->service(i)->method(j);
        stats_by_method_[rpc] =
            &stats_.methods.emplace_back(NewMethodStats(*rpc));
      }
    }
  }
  health_stats_ = &stats_.methods.emplace_back(
      GrpcMethodStats{.service = "grpc.health.v1.Health",
                      .method = "Check",
                      .type = "unary",
                      .is_timed = true});
}

void EtcdGrpc::ReleaseWhenReady() {
  if (!api_.IsLoading()) {
    ready_by_ = std::min(ready_by_, loop_.now() + kStartPatience);
    if (!api_.service().LacksLeader() || loop_.now() >= ready_by_)
      return server_.ReleaseGrpc();
  }
  timer_ =
      loop_.AddTimer(loop_.now() + kStartPause, [this] { ReleaseWhenReady(); });
}

void EtcdGrpc::OnCall(GrpcId id, GrpcCall call) {
  if (call.path == "/grpc.health.v1.Health/Check") {
    ++health_stats_->started;
    calls_[id] = {
        .is_health = true, .stats = health_stats_, .began = loop_.now()};
    return;
  }
  if (IsReflection(call.path)) {
    calls_[id] = {};
    return;
  }
  const absl::StatusOr<const EtcdMethod*> method = FindEtcdMethod(call.path);
  if (!method.ok()) return server_.Finish(id, method.status());
  GrpcMethodStats* const stats = stats_by_method_.at((*method)->rpc);
  ++stats->started;
  // A deadline is a usual way to end a watch, and no failure.
  calls_[id] = {
      .method = *method,
      .stats = stats,
      .began = loop_.now(),
      .timeout = (*method)->rpc->server_streaming() ? 0 : call.timeout};
  const EtcdApi::StreamId stream =
      api_.Open(**method,
                {.token = std::move(call.token),
                 .is_encrypted = call.is_encrypted,
                 .common_name = std::move(call.client),
                 .address = std::move(call.address),
                 .requires_leader = call.needs_leader,
                 .timeout = call.timeout,
                 .connection = server_.ConnectionKey(id)},
                std::make_unique<Responder>(this, id));
  if (const auto open = calls_.find(id); open != calls_.end())
    open->second.stream = stream;
}

void EtcdGrpc::OnMessage(GrpcId id, std::string message) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  stats_.bytes_received += message.size();
  const Rpc call = found->second;
  if (call.method != nullptr) {
    const std::unique_ptr<EtcdMessage> request =
        NewMessage(call.method->request);
    if (const absl::Status size =
            CheckFieldCount(*request->GetDescriptor(), message);
        !size.ok())
      return api_.Finish(call.stream, size);
    if (!request->ParseFromString(message))
      return api_.Finish(call.stream, Malformed());
    return api_.OnRequest(call.stream, *request);
  }
  if (call.is_health) {
    api_.service().KeepProbing();
    // HealthCheckResponse{status: SERVING}, or NOT_SERVING.
    Send(id, api_.service().IsServing() ? "\x08\x01" : "\x08\x02");
    return Finish(id, absl::OkStatus());
  }
  const std::string answer = Reflect(message);
  if (answer.empty()) return Finish(id, Malformed());
  Send(id, answer);
}

void EtcdGrpc::OnHalfClose(GrpcId id) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  const Rpc call = found->second;
  if (call.method != nullptr) return api_.OnHalfClose(call.stream);
  Finish(id, call.is_health ? Malformed() : absl::OkStatus());
}

void EtcdGrpc::OnGone(GrpcId id, absl::StatusCode code) {
  const auto gone = calls_.extract(id);
  if (gone.empty()) return;
  const Rpc& call = gone.mapped();
  if (code == absl::StatusCode::kCancelled &&
      HasTimedOut(loop_.now() - call.began, call.timeout))
    code = absl::StatusCode::kDeadlineExceeded;
  CountEnd(call, code);
  api_.Close(call.stream);
}

void EtcdGrpc::Send(GrpcId id, std::string message) {
  stats_.bytes_sent += message.size();
  server_.Say(id, std::move(message));
}

void EtcdGrpc::SendPart(GrpcId id, std::string part, size_t bytes_after) {
  stats_.bytes_sent += part.size();
  server_.SayPart(id, std::move(part), bytes_after);
}

void EtcdGrpc::Finish(GrpcId id, const absl::Status& status) {
  if (const auto call = calls_.extract(id); !call.empty())
    CountEnd(call.mapped(), status.code());
  server_.Finish(id, status);
}

void EtcdGrpc::CountEnd(const Rpc& call, absl::StatusCode code) {
  if (call.stats == nullptr) return;
  ++call.stats->handled.at(static_cast<size_t>(code));
  // The loop's time stands still within an iteration, which may be all of the call.
  if (call.stats->is_timed)
    call.stats->handling.Add(EventLoop::ReadClock() - call.began);
}

}  // namespace distdb
