#include "node/sim/connections.h"

#include <poll.h>

#include <algorithm>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "google/protobuf/util/json_util.h"
#include "node/etcd/json.h"
#include "node/etcd/rpc.pb.h"

namespace distdb::node_sim {
namespace {

constexpr Duration kConnectTimeout = 2 * kSecond;
constexpr Duration kCallTimeout = 10 * kSecond;

Time Now() { return host::Host::Current()->now(); }

RespValue ErrorReply(absl::string_view word, const absl::Status& why) {
  return {.type = RespType::kError,
          .text = absl::StrCat(word, " ", why.message())};
}

int NumberAfter(const std::string& text, const std::string& mark) {
  const size_t at = text.find(mark);
  return at == std::string::npos ? -1
                                 : std::atoi(text.c_str() + at + mark.size());
}

std::string Listed(const auto& all) {
  constexpr size_t kListedMax = 30;
  std::string text;
  for (size_t i = 0; i < std::min(all.size(), kListedMax); ++i)
    absl::StrAppend(&text, i == 0 ? "" : " ", Quoted(all[i]));
  return all.size() > kListedMax ? text + " …" : text;
}

}  // namespace

std::string Quoted(const std::string& bytes) {
  constexpr size_t kShownMax = 32;
  std::string text = absl::CHexEscape(bytes.substr(0, kShownMax));
  if (text.empty() || absl::StrContains(text, ' ')) text = '"' + text + '"';
  return bytes.size() <= kShownMax
             ? text
             : absl::StrCat(text, "…(", bytes.size(), " bytes)");
}

std::string Quoted(const std::vector<std::string>& words) {
  return Listed(words);
}

std::string Quoted(const RespValue& reply) {
  switch (reply.type) {
    case RespType::kSimple:
      return "+" + reply.text;
    case RespType::kError:
      return "(error) " + reply.text;
    case RespType::kInteger:
      return absl::StrCat(":", reply.integer);
    case RespType::kBulk:
      return Quoted(reply.text);
    case RespType::kArray:
      return "[" + Listed(reply.elements) + "]";
    case RespType::kNil:
      break;
  }
  return "(nil)";
}

bool WriteAll(Stream& stream, absl::string_view bytes, Time deadline) {
  while (!bytes.empty()) {
    const absl::StatusOr<Transfer> written = stream.Write(bytes);
    if (!written.ok() ||
        (written->bytes == 0 &&
         !AwaitReady(stream.socket().get(), POLLOUT, deadline)))
      return false;
    bytes.remove_prefix(written->bytes);
  }
  return true;
}

bool ReadSome(Stream& stream, std::string& to, Time deadline) {
  char bytes[32 << 10];
  do {
    const absl::StatusOr<Transfer> read = stream.Read(bytes, sizeof(bytes));
    if (!read.ok() || read->closed) return false;
    to.append(bytes, read->bytes);
    if (read->bytes > 0) return true;
  } while (AwaitReady(stream.socket().get(), POLLIN, deadline));
  return false;
}

bool AwaitReady(int fd, int16_t events, Time deadline) {
  pollfd one{.fd = fd, .events = events};
  return Now() < deadline &&
         poll(&one, 1,
              static_cast<int>((deadline - Now()) / kMillisecond) + 1) > 0;
}

// etcd reports a timeout as Unavailable. The other error has lost only its response.
absl::Status EtcdError(int code, absl::string_view why) {
  return absl::StrContains(why, "timed out") ||
                 absl::StrContains(why, "the request was applied")
             ? absl::DeadlineExceededError(why)
             : absl::Status(static_cast<absl::StatusCode>(code), why);
}

absl::Status StatusOf(const RespValue& reply) {
  if (reply.type != RespType::kError) return absl::OkStatus();
  // The second has lost its result, since an old value is corrupted.
  return absl::StartsWith(reply.text, "TIMEOUT") ||
                 absl::StartsWith(reply.text, "ERR the command was executed")
             ? absl::DeadlineExceededError(reply.text)
             : absl::AbortedError(reply.text);
}

absl::StatusOr<std::unique_ptr<Stream>> Dial(const Endpoint& endpoint,
                                             const ClientTls& tls) {
  const Time deadline = Now() + kConnectTimeout;
  const absl::Status failed =
      absl::UnavailableError("no connection to " + ToString(endpoint));
  absl::StatusOr<UniqueFd> socket = StartConnect(endpoint);
  if (!socket.ok() || !AwaitReady(socket->get(), POLLOUT, deadline) ||
      !ConnectResult(*socket).ok())
    return failed;
  if (tls == nullptr) return std::make_unique<PlainStream>(*std::move(socket));
  std::unique_ptr<Stream> stream =
      NewClientStream(*std::move(socket), tls, endpoint.host).value();
  for (absl::StatusOr<bool> done; (done = stream->Establish()).ok();) {
    if (*done) return stream;
    if (!AwaitReady(stream->socket().get(),
                    stream->wants_write() ? POLLOUT : POLLIN, deadline))
      break;
  }
  return failed;
}

absl::Status RedisConnection::Connect() {
  if (client_.has_value()) return absl::OkStatus();
  absl::StatusOr<RespClient> client =
      RespClient::Connect(access_.redis, kConnectTimeout, access_.tls);
  if (!client.ok()) return client.status();
  if (!access_.password.empty()) {
    const auto reply =
        client->Call({"AUTH", access_.user, access_.password}, kCallTimeout);
    if (!reply.ok() || !StatusOf(*reply).ok())
      return reply.ok() ? StatusOf(*reply) : reply.status();
  }
  client_ = *std::move(client);
  return absl::OkStatus();
}

std::vector<RespValue> RedisConnection::CallAll(
    const std::vector<Words>& requests) {
  if (const absl::Status connected = Connect(); !connected.ok())
    return {requests.size(), ErrorReply("UNSENT", connected)};
  absl::StatusOr<std::vector<RespValue>> replies =
      client_->CallAll(requests, kCallTimeout);
  if (replies.ok()) return *std::move(replies);
  client_.reset();
  return {requests.size(), ErrorReply("TIMEOUT", replies.status())};
}

absl::Status EtcdConnection::Break() {
  grpc_.reset();
  stream_.reset();
  received_.clear();
  lines_.clear();
  return absl::DeadlineExceededError("no response");
}

absl::Status EtcdConnection::Connect() {
  if (is_connected()) return absl::OkStatus();
  const bool is_http2 = transport_ != Transport::kJson;
  auto stream = Dial(access_.http, is_http2 ? access_.http2_tls : access_.tls);
  if (!stream.ok()) return stream.status();
  fd_ = (*stream)->socket().get();
  if (is_http2) {
    grpc_ = std::make_unique<GrpcTestClient>(*std::move(stream));
  } else {
    stream_ = *std::move(stream);
  }
  return absl::OkStatus();
}

absl::Status EtcdConnection::Call(absl::string_view name,
                                  const EtcdMessage& request,
                                  EtcdMessage* response) {
  const absl::Status opened = Open(name, request);
  absl::Status status = opened.ok() ? Next(response, kCallTimeout) : opened;
  // A large response comes in chunks, of which the last is still unread.
  if (stream_ != nullptr && !content_length_.has_value() &&
      !FindEtcdMethod(name).value()->rpc->server_streaming())
    Close();
  return status;
}

absl::Status EtcdConnection::Open(absl::string_view name,
                                  const EtcdMessage& request) {
  const absl::Status authenticated = Token().status();
  return authenticated.ok() ? Send(name, request) : authenticated;
}

absl::StatusOr<std::string> EtcdConnection::Token() {
  if (token_.empty() && !access_.password.empty()) {
    etcdserverpb::AuthenticateRequest credentials;
    credentials.set_name(access_.user);
    credentials.set_password(access_.password);
    etcdserverpb::AuthenticateResponse response;
    absl::Status status = Send("auth/authenticate", credentials);
    if (status.ok()) status = Next(&response, kCallTimeout);
    if (!status.ok()) return absl::UnauthenticatedError(status.message());
    token_ = response.token();
  }
  return token_;
}

absl::Status EtcdConnection::Send(absl::string_view name,
                                  const EtcdMessage& request) {
  const EtcdMethod& method = *FindEtcdMethod(name).value();
  if (transport_ == Transport::kGrpc) {
    return OpenGrpc(absl::StrCat("/", method.rpc->service()->full_name(), "/",
                                 method.rpc->name()),
                    request.SerializeAsString(),
                    /*is_last=*/!method.rpc->client_streaming());
  }
  if (absl::Status connected = Connect(); !connected.ok()) return connected;
  const std::string path = absl::StrCat("/v3/", method.name);
  if (transport_ == Transport::kJson)
    return SendHttp("POST " + path, ToJson(request));
  call_ = grpc_->Request("POST", path, ToJson(request),
                         {{"authorization", token_}});
  return absl::OkStatus();
}

absl::Status EtcdConnection::OpenGrpc(const std::string& path,
                                      absl::string_view message, bool is_last) {
  if (absl::Status connected = Connect(); !connected.ok()) return connected;
  call_ = grpc_->Call(path, token_);
  grpc_->Say(call_, message, is_last);
  return absl::OkStatus();
}

void EtcdConnection::Say(const EtcdMessage& request) {
  if (grpc_ != nullptr)
    grpc_->Say(call_, request.SerializeAsString(), /*is_last=*/false);
}

void EtcdConnection::Cancel() {
  if (grpc_ != nullptr) grpc_->Cancel(call_);
}

absl::Status EtcdConnection::SendHttp(absl::string_view head,
                                      absl::string_view body) {
  const std::string all = absl::StrCat(
      head, " HTTP/1.1\r\nHost: ", access_.http.host,
      "\r\nContent-Length: ", body.size(),
      token_.empty() ? "" : "\r\nAuthorization: ", token_, "\r\n\r\n", body);
  if (!WriteAll(*stream_, all, Now() + kCallTimeout)) return Break();
  http_status_ = 0;
  return absl::OkStatus();
}

absl::StatusOr<std::string> EtcdConnection::ReadHttp(Time deadline) {
  const auto take = [&](absl::string_view end,
                        size_t from) -> std::optional<std::string> {
    size_t at = 0;
    while (received_.size() < from ||
           (at = received_.find(end.data(), from, end.size())) ==
               std::string::npos) {
      if (!ReadSome(*stream_, received_, deadline)) return std::nullopt;
    }
    std::string taken = received_.substr(0, at);
    received_.erase(0, at + end.size());
    return taken;
  };
  if (http_status_ == 0) {
    const std::optional<std::string> head = take("\r\n\r\n", 0);
    if (!head.has_value()) return Break();
    http_status_ = NumberAfter(*head, " ");
    const int length =
        NumberAfter(absl::AsciiStrToLower(*head), "content-length:");
    content_length_ = length < 0 ? std::nullopt : std::optional<size_t>(length);
  }
  std::optional<std::string> body;
  if (content_length_.has_value()) {
    body = take("", *content_length_);
  } else if (const std::optional<std::string> size = take("\r\n", 0)) {
    body = take("\r\n", std::strtoul(size->c_str(), nullptr, 16));
  }
  if (!body.has_value() || (body->empty() && !content_length_.has_value()))
    return Break();
  return *std::move(body);
}

absl::StatusOr<std::string> EtcdConnection::NextLine(Time deadline) {
  const auto take = [](std::string& lines) {
    std::string line = lines.substr(0, lines.find('\n'));
    lines.erase(0, line.size() + 1);
    return line;
  };
  if (transport_ == Transport::kJsonOverHttp2) {
    if (!AwaitHttp2(deadline, [](const auto& answer) {
          return absl::StrContains(answer.body, '\n');
        }))
      return Break();
    GrpcTestClient::Answer& answer = grpc_->At(call_);
    if (answer.body.empty()) return Break();
    http_status_ = NumberAfter(answer.headers[":status"], "");
    return take(answer.body);
  }
  if (stream_ == nullptr) return Break();
  // The messages of a stream are lines, which need not be its chunks.
  while (!absl::StrContains(lines_, '\n')) {
    absl::StatusOr<std::string> more = ReadHttp(deadline);
    if (!more.ok() || content_length_.has_value()) return more;
    lines_ += *more;
  }
  return take(lines_);
}

absl::Status EtcdConnection::Next(EtcdMessage* response, Duration patience) {
  const Time deadline = Now() + patience;
  if (transport_ == Transport::kGrpc) return NextOfGrpc(response, deadline);
  const absl::StatusOr<std::string> next = NextLine(deadline);
  if (!next.ok()) return next.status();
  const std::string& line = *next;
  if (http_status_ != 200 || absl::StartsWith(line, "{\"error\"")) {
    if (stream_ != nullptr && !content_length_.has_value())
      Break().IgnoreError();
    return EtcdError(std::max(NumberAfter(line, "code\":"), 2),
                     absl::StripTrailingAsciiWhitespace(line));
  }
  absl::string_view json = absl::StripTrailingAsciiWhitespace(line);
  if (absl::ConsumePrefix(&json, "{\"result\":")) json.remove_suffix(1);
  if (response == nullptr) return absl::OkStatus();
  response->Clear();
  // This parser is not the node's own.
  const auto parsed =
      google::protobuf::util::JsonStringToMessage(std::string(json), response);
  return parsed.ok() ? absl::OkStatus()
                     : absl::DataLossError(parsed.ToString());
}

bool EtcdConnection::AwaitHttp2(
    Time deadline,
    absl::FunctionRef<bool(const GrpcTestClient::Answer&)> has_come) {
  while (grpc_ != nullptr) {
    // The second call sends what the first one has made room for.
    const bool is_open = grpc_->Go() && grpc_->Go();
    if (has_come(grpc_->At(call_)) || grpc_->At(call_).is_over) return true;
    if (!is_open || Now() >= deadline) return false;
    // It may wait for room to send, too.
    AwaitReady(fd_, POLLIN, std::min(deadline, Now() + 100 * kMillisecond));
  }
  return false;
}

absl::Status EtcdConnection::NextOfGrpc(EtcdMessage* response, Time deadline) {
  if (!AwaitHttp2(deadline, [](const auto& answer) {
        // The text of an error may come in a later segment than its code.
        return !answer.messages.empty() ||
               (answer.code.value_or(0) != 0 && !answer.why.empty());
      }))
    return Break();
  GrpcTestClient::Answer& answer = grpc_->At(call_);
  if (answer.messages.empty())
    return answer.code.value_or(0) != 0 ? EtcdError(*answer.code, answer.why)
                                        : Break();
  const bool is_valid =
      response == nullptr || response->ParseFromString(answer.messages.front());
  answer.messages.erase(answer.messages.begin());
  return is_valid ? absl::OkStatus()
                  : absl::DataLossError("the response is malformed");
}

int EtcdConnection::Get(absl::string_view path, std::string* body) {
  if (!Connect().ok() || !SendHttp(absl::StrCat("GET ", path), "").ok())
    return 0;
  absl::StatusOr<std::string> page = ReadHttp(Now() + kCallTimeout);
  if (!page.ok()) return 0;
  if (body != nullptr) *body = *std::move(page);
  return http_status_;
}

}  // namespace distdb::node_sim
