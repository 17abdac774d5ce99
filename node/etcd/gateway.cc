#include "node/etcd/gateway.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/service/steps.h"
#include "net/codec/json.h"
#include "net/http/http2_headers.h"
#include "node/etcd/errors.h"
#include "node/etcd/guard.h"
#include "node/etcd/json.h"
#include "node/etcd/parts.h"

namespace distdb {
namespace {

// Older clients take one of the others by default.
constexpr absl::string_view kRoots[] = {"/v3/", "/v3beta/", "/v3alpha/"};

// What follows it; empty for another path.
absl::string_view MethodOf(absl::string_view path) {
  for (const absl::string_view root : kRoots) {
    if (absl::ConsumePrefix(&path, root)) return path;
  }
  return "";
}

constexpr Duration kRetryPause = 250 * kMillisecond;

// For how long a refused request is retried.
Duration RetryTime(const EtcdMethod& method, const HttpPost& post) {
  // The request is kept meanwhile. A real one has a few dozen bytes.
  constexpr size_t kBodyBytesMax = 1024;
  constexpr Duration kLongest = service::Context::kDefaultTimeout;
  if ((method.name != "lease/keepalive" && method.name != "lease/grant") ||
      post.has_leader == "true" || post.body.size() > kBodyBytesMax)
    return 0;
  const Duration timeout = ParseGrpcTimeout(post.timeout);
  return timeout == 0 ? kLongest : std::min(timeout, kLongest);
}

HttpAnswer JsonAnswer(int code, std::string json) {
  json += "\n";
  return {.code = code, .type = "application/json", .body = std::move(json)};
}

HttpAnswer ErrorAnswer(const EtcdError& error) {
  return JsonAnswer(error.http_status, ToJson(error.json));
}

// The last line of a stream. Clients of etcd 3.5 read `grpc_code`, and those of 3.6 `code`.
std::string ErrorLine(const EtcdError& error) {
  const int code = static_cast<int>(error.json.code());
  JsonObject fields("error", error.json.message(), "code", code, "message",
                    error.json.message());
  fields.Add("grpc_code", code, "http_code", error.http_status);
  return JsonObject("error", std::move(fields)).Finish() + "\n";
}

class JsonReply final : public EtcdReply {
 public:
  // `retry` hears of a refusal, and returns whether the request will be tried again. May be null.
  JsonReply(HttpReplies* http, HttpId id, const EtcdMethod* method,
            std::function<bool()> retry)
      : http_(*http), id_(id), method_(*method), retry_(std::move(retry)) {}

  void Send(const EtcdMessage& response) override {
    // A node that stops cancels its watches. Finish then aborts the open response.
    if (is_partial_) return;
    if (!method_.rpc->server_streaming())
      return http_.Answer(id_, JsonAnswer(200, ToJson(response)));
    std::string line = JsonObject("result", RawJson{ToJson(response)}).Finish();
    // This stream has only one response.
    if (method_.name == "lease/keepalive")
      return http_.Answer(id_, JsonAnswer(200, std::move(line)));
    is_streaming_ = true;
    http_.Say(id_, std::move(line) + "\n");
  }
  absl::Status SendPart(service::RangePart part,
                        const etcdserverpb::ResponseHeader& header) override {
    const bool is_last = part.IsLast();
    std::string json = PartToJson(std::move(part), header);
    if (is_last && !is_streaming_) {
      http_.Answer(id_, JsonAnswer(200, std::move(json)));
      return absl::OkStatus();
    }
    is_streaming_ = true;
    is_partial_ = !is_last;
    SayPart(std::move(json) + (is_last ? "\n" : ""));
    return absl::OkStatus();
  }
  absl::Status SendEvents(WatchPart part) override {
    is_streaming_ = true;
    is_partial_ = part.bytes_after > 0;
    SayPart(PartToJson(part));
    return absl::OkStatus();
  }

  void Finish(const absl::Status& status) override {
    if (is_partial_) {
      http_.Abort(id_);
    } else if (is_streaming_) {
      if (!status.ok()) http_.Say(id_, ErrorLine(ToEtcdError(status)));
      http_.End(id_);
    } else if (!status.ok()) {
      const EtcdError error = ToEtcdError(status);
      if (error.http_status == 503 && retry_ != nullptr && retry_()) return;
      http_.Answer(id_, ErrorAnswer(error));
    }
  }
  size_t Unread() const override { return http_.Unread(id_); }

 private:
  void SayPart(std::string json) {
    // All parts may wait in memory, where spare capacity would count too.
    json.shrink_to_fit();
    http_.Say(id_, std::move(json));
  }

  HttpReplies& http_;
  const HttpId id_;
  const EtcdMethod& method_;
  const std::function<bool()> retry_;
  bool is_streaming_ = false;
  bool is_partial_ = false;  // In the middle of a JSON object.
};

}  // namespace

EtcdGateway::~EtcdGateway() {
  for (const auto& [id, call] : calls_) loop_.Cancel(call.retry);
}

bool EtcdGateway::HasRetries() const {
  return std::ranges::any_of(
      calls_, [](const auto& each) { return each.second.retry != TimerId(); });
}

std::optional<HttpAnswer> EtcdGateway::AnswerGet(absl::string_view path) {
  if (!MethodOf(path).empty()) {
    return JsonAnswer(
        405, ToJson(absl::UnimplementedError(absl::StrCat(
                 absl::CHexEscape(path),
                 " requires a POST with a JSON body: curl -d '{…}'"))));
  }
  if (path != "/version") return std::nullopt;
  return JsonAnswer(
      200, JsonObject("etcdserver", kEtcdVersion, "etcdcluster", kEtcdVersion)
               .Finish());
}

bool EtcdGateway::Takes(absl::string_view path) const {
  return !MethodOf(path).empty();
}

bool EtcdGateway::IsLong(absl::string_view path) const {
  return IsLongCall(MethodOf(path));
}

HttpAnswer EtcdGateway::Refusal(int code, std::string why) const {
  return ErrorAnswer(ToEtcdError(code, why));
}

void EtcdGateway::OnPost(HttpId id, HttpPost post) {
  absl::Status status = CheckSite(post, api_.HasUsers());
  const absl::StatusOr<const EtcdMethod*> method =
      FindEtcdMethod(MethodOf(post.path));
  status.Update(method.status());
  if (!status.ok()) return http_->Answer(id, ErrorAnswer(ToEtcdError(status)));
  Start(id, **method, post, loop_.now() + RetryTime(**method, post));
}

void EtcdGateway::Start(HttpId id, const EtcdMethod& method,
                        const HttpPost& post, Time retries_until) {
  std::function<bool()> retry;
  if (loop_.now() < retries_until) {
    retry = [this, id, &method, post, retries_until] {
      const Time next = loop_.now() + kRetryPause;
      if (is_stopping_ || next >= retries_until) return false;
      calls_[id].retry =
          loop_.AddTimer(next, [this, id, &method, post, retries_until] {
            calls_[id].retry = {};
            Start(id, method, post, retries_until);
          });
      return true;
    };
  }
  const EtcdApi::StreamId stream = api_.Open(
      method,
      {.token = post.authorization,
       .is_encrypted = post.is_encrypted,
       .common_name = post.client,
       .address = post.address,
       .requires_leader = post.has_leader == "true",
       .timeout = ParseGrpcTimeout(post.timeout),
       .has_one_request = true,
       .connection = http_->ConnectionKey(id)},
      std::make_unique<JsonReply>(http_, id, &method, std::move(retry)));
  const std::unique_ptr<EtcdMessage> request = NewMessage(method.request);
  const absl::Status status =
      post.body.empty() ? absl::OkStatus() : FromJson(post.body, *request);
  if (!status.ok()) return api_.Finish(stream, status);
  calls_[id].stream = stream;
  api_.OnRequest(stream, *request);
  api_.OnHalfClose(stream);
}

void EtcdGateway::OnEnd(HttpId id) {
  const auto call = calls_.extract(id);
  if (call.empty()) return;
  loop_.Cancel(call.mapped().retry);
  api_.Close(call.mapped().stream);
}

}  // namespace distdb
