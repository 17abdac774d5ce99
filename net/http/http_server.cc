#include "net/http/http_server.h"

#include <microhttpd.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/http/door.h"
#include "net/http/stream_writer.h"
#include "net/http/upload_budget.h"
#include "net/socket.h"

namespace distdb {
namespace {

// From 1.0 on the library otherwise defers new connections to its next run, in case they come from
// another thread.
#if MHD_VERSION >= 0x01000000
constexpr unsigned kOneThread = MHD_USE_NO_THREAD_SAFETY;
#else
constexpr unsigned kOneThread = 0;
#endif

constexpr absl::string_view kPortIsFull =
    "too many watches, locks and connections are open, so the request "
    "was not applied: use another node, or raise this node's limit of open "
    "files, or memory_max";

std::string HeaderOf(MHD_Connection* connection, const char* name) {
  const char* const value =
      MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
  return value == nullptr ? "" : value;
}

// See HttpDoor::HandOn.
bool IsEncrypted(MHD_Connection* connection) {
  const sockaddr* const peer =
      MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)
          ->client_addr;
  return peer->sa_family == AF_UNIX;
}

int SocketOf(MHD_Connection* connection) {
  return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)
      ->connect_fd;
}

void SetTimeout(MHD_Connection* connection, unsigned seconds) {
  MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, seconds);
}

class Server;

// One request, from its headers until it is over.
struct Exchange {
  Server* server = nullptr;
  HttpId id = 0;
  MHD_Connection* connection = nullptr;
  bool takes_chunks = false;
  bool is_post = false;
  bool is_long = false;  // A long POST that was admitted.
  bool closes =
      false;  // It came to a crowded port, so its connection ends with the answer.
  HttpPost post;
  size_t body_bytes_max = 0;  // Its Content-Length, if it has one.
  bool is_large = false;      // It has a share of the budget, or waits for one.
  std::optional<HttpAnswer> answer;  // The body stays here while it is sent.
  bool was_handed_over = false;
  // Of a stream, or of a large answer while it is sent. That one has no timeout.
  Time response_began_at = kNever;
  bool is_suspended = false;
  std::unique_ptr<StreamWriter> stream;
  std::unique_ptr<StreamWriter>
      lookout;  // Only notices a hang-up, before that.
  TimerId lookout_timer;
  bool stream_ends = false;  // Nothing is added to it any more.
  // How a stream has ended: MHD_CONTENT_READER_END_…
  std::optional<ssize_t> stream_end;

  // What it adds to HttpServer::UnsentBytes.
  size_t Backlog() const {
    if (answer.has_value()) return answer->body.size();
    const size_t bytes = stream == nullptr ? 0 : stream->unread_bytes();
    return is_long && bytes <= kLongBacklogBytes ? 0 : bytes;
  }
};

class Server final : public HttpServer, private FdHandler {
 public:
  Server(EventLoop* loop, Handler handler, HttpPosts* posts,
         TakeHttp2 take_http2)
      : loop_(*loop),
        handler_(std::move(handler)),
        posts_(posts),
        take_http2_(std::move(take_http2)),
        uploads_(loop,
                 posts == nullptr ? 0 : kBodiesMax * posts->BodyBytesMax(),
                 [this](HttpId id, bool admitted) {
                   OnBudget(*exchanges_.at(id), admitted);
                 }) {}
  ~Server() override;

  absl::Status Start(UniqueFd listener, ClientTls tls,
                     DescriptorBudget* budget);

  void SetTls(ClientTls tls) override { door_->SetTls(std::move(tls)); }
  void SetLog(std::function<void(absl::string_view)> log) override {
    log_ = log;
    door_->SetLog(std::move(log));
  }
  void Answer(HttpId id, HttpAnswer answer) override;
  void Say(HttpId id, std::string line) override;
  void End(HttpId id) override;
  void Abort(HttpId id) override;
  size_t Unread(HttpId id) const override;
  size_t UnsentBytes() const override;
  size_t ResetStalled(size_t bytes, Duration timeout) override;
  void CloseStalled(DescriptorUse use, size_t count, Duration timeout) override;
  size_t AwaitedDescriptors() const override {
    return door_->AwaitedDescriptors();
  }
  void Flush() override {
    if (std::exchange(has_resumed_, false)) Run();
  }
  bool IsIdle() const override;

  // --- Called by the library ---

  MHD_Result OnRequest(MHD_Connection* connection, const char* url,
                       absl::string_view method, absl::string_view version,
                       absl::string_view upload, void** seen);
  ssize_t OnWantsMore(Exchange& exchange);
  void OnCompleted(Exchange* exchange);
  void OnAdded(MHD_Connection* connection) { added_ = connection; }
  void OnClosed(MHD_Connection* connection) {
    added_ = nullptr;
    clients_.erase(connection);
  }

 private:
  void OnReady(Interest /*ready*/) override { Run(); }
  void Take(HttpDoor::Connection connection);
  void HandOnHttp2(HttpDoor::Connection connection);
  void Run();

  static MHD_Result Send(Exchange& exchange);
  static MHD_Result SendNow(Exchange& exchange, HttpAnswer answer);
  static MHD_Result BeginStream(Exchange& exchange);
  MHD_Result Begin(Exchange& exchange, const char* url);
  void Take(Exchange& exchange, absl::string_view upload);
  void OnBudget(Exchange& exchange, bool admitted);
  void Refuse(Exchange& exchange, HttpAnswer answer);
  HttpAnswer TooLarge() const {
    return BodyTooLarge(*posts_, posts_->BodyBytesMax());
  }
  MHD_Result HandOver(Exchange& exchange);
  // The library does not watch a suspended connection.
  void WatchForHangUp(Exchange& exchange);
  void Resume(Exchange& exchange);
  // For how long its client has left a stream or a large answer unread, if it has.
  std::optional<Duration> StallOf(const Exchange& exchange) const;
  void Close(Exchange& exchange);

  EventLoop& loop_;
  const Handler handler_;
  HttpPosts* posts_;
  const TakeHttp2 take_http2_;
  UploadBudget uploads_;
  std::function<void(absl::string_view)> log_ = [](absl::string_view) {};
  std::unique_ptr<HttpDoor> door_;
  MHD_Daemon* daemon_ = nullptr;
  MHD_Connection* added_ = nullptr;  // The library does not return it.
  int epoll_ = -1;                   // Of the library.
  TimerId timer_;  // When it wants to look for connections that stand still.
  std::map<HttpId, std::unique_ptr<Exchange>> exchanges_;
  HttpId last_id_ = 0;
  // The library owns their sockets.
  std::map<const MHD_Connection*, HttpDoor::Connection> clients_;
  bool has_resumed_ = false;
};

// The library calls this when it has the headers, with each piece of a body, when all
// has come, and again when the connection is resumed.
MHD_Result OnRequest(void* server, MHD_Connection* connection, const char* url,
                     const char* method, const char* version,
                     const char* upload, size_t* upload_bytes, void** seen) {
  const absl::string_view piece(upload, *upload_bytes);
  *upload_bytes = 0;
  return static_cast<Server*>(server)->OnRequest(connection, url, method,
                                                 version, piece, seen);
}

void OnCompleted(void* server, MHD_Connection* connection, void** seen,
                 MHD_RequestTerminationCode how) {
  if (*seen == nullptr) return;
  auto* const exchange = static_cast<Exchange*>(*seen);
  if (how == MHD_REQUEST_TERMINATED_COMPLETED_OK &&
      exchange->stream == nullptr && exchange->response_began_at != kNever)
    SetTimeout(connection, HttpServer::kPatienceSeconds);
  static_cast<Server*>(server)->OnCompleted(exchange);
  *seen = nullptr;
}

void OnConnection(void* server, MHD_Connection* connection, void** /*own*/,
                  MHD_ConnectionNotificationCode what) {
  if (what == MHD_CONNECTION_NOTIFY_STARTED)
    static_cast<Server*>(server)->OnAdded(connection);
  if (what == MHD_CONNECTION_NOTIFY_CLOSED)
    static_cast<Server*>(server)->OnClosed(connection);
}

ssize_t OnWantsMore(void* exchange, uint64_t /*position*/, char* /*to*/,
                    size_t /*bytes_max*/) {
  Exchange& own = *static_cast<Exchange*>(exchange);
  return own.server->OnWantsMore(own);
}

Server::~Server() {
  door_.reset();
  loop_.Cancel(timer_);
  if (epoll_ >= 0) loop_.Remove(epoll_);
  posts_ = nullptr;
  for (const auto& [id, exchange] : exchanges_) {
    loop_.Cancel(exchange->lookout_timer);
    Resume(*exchange);
  }
  if (daemon_ != nullptr) MHD_stop_daemon(daemon_);
}

absl::Status Server::Start(UniqueFd listener, ClientTls tls,
                           DescriptorBudget* budget) {
  daemon_ = MHD_start_daemon(
      kOneThread | MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET |
          MHD_ALLOW_SUSPEND_RESUME,
      0, nullptr, nullptr, &distdb::OnRequest, this,
      MHD_OPTION_CONNECTION_LIMIT, std::numeric_limits<unsigned>::max(),
      MHD_OPTION_NOTIFY_CONNECTION, &OnConnection, this,
      MHD_OPTION_CONNECTION_TIMEOUT, kPatienceSeconds,
      MHD_OPTION_NOTIFY_COMPLETED, &distdb::OnCompleted, this, MHD_OPTION_END);
  if (daemon_ == nullptr) {
    return absl::InternalError("libmicrohttpd failed to start");
  }
  epoll_ = MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
  absl::Status added = loop_.Add(epoll_, {.read = true}, this);
  if (!added.ok()) {
    epoll_ = -1;
    return added;
  }
  absl::StatusOr<std::unique_ptr<HttpDoor>> door =
      HttpDoor::Create(std::move(listener), std::move(tls), budget, &loop_,
                       [this](HttpDoor::Connection connection) {
                         if (connection.http2 == nullptr)
                           return Take(std::move(connection));
                         if (take_http2_ != nullptr)
                           HandOnHttp2(std::move(connection));
                       });
  if (!door.ok()) return door.status();
  door_ = *std::move(door);
  return absl::OkStatus();
}

void Server::Take(HttpDoor::Connection connection) {
  sockaddr_storage peer{};
  socklen_t size = sizeof(peer);
  auto* const address = reinterpret_cast<sockaddr*>(&peer);
  // Else it has gone.
  if (getpeername(connection.socket.get(), address, &size) != 0) return;
  // The library closes it, also where it does not take it.
  added_ = nullptr;
  MHD_add_connection(daemon_, connection.socket.Release(), address, size);
  if (added_ == nullptr) return;
  clients_[added_] = std::move(connection);
  if (door_->IsCrowded())
    SetTimeout(added_, HttpDoor::kCrowdedPatience / kSecond);
  Run();
}

void Server::HandOnHttp2(HttpDoor::Connection connection) {
  const bool may_stay =
      connection.descriptors->TryMoveTo(DescriptorUse::kHttp2);
  if (!may_stay) log_(kPortIsFull);
  take_http2_({.stream = std::move(connection.http2),
               .descriptors = std::move(connection.descriptors),
               .refusal = std::string(may_stay ? "" : kPortIsFull)});
}

void Server::Run() {
  MHD_run(daemon_);
  loop_.Cancel(timer_);
  MHD_UNSIGNED_LONG_LONG wait = 0;
  if (MHD_get_timeout(daemon_, &wait) != MHD_YES) return;
  // It has more to do at once, or rounds down.
  const Duration pause =
      wait == 0 ? 0 : static_cast<Duration>(wait + 1) * kMillisecond;
  timer_ = loop_.AddTimer(loop_.now() + pause, [this] { Run(); });
}

MHD_Result Server::Send(Exchange& exchange) {
  const HttpAnswer& answer = *exchange.answer;
  MHD_Response* const response = MHD_create_response_from_buffer(
      answer.body.size(), const_cast<char*>(answer.body.data()),
      MHD_RESPMEM_PERSISTENT);
  if (response == nullptr) return MHD_NO;
  MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, answer.type);
  MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
  if (exchange.closes)
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONNECTION, "close");
  // A page of another site could have its visitors click on what they do not see.
  MHD_add_response_header(response, "X-Frame-Options", "SAMEORIGIN");
  const MHD_Result sent = MHD_queue_response(
      exchange.connection, static_cast<unsigned>(answer.code), response);
  MHD_destroy_response(response);
  return sent;
}

MHD_Result Server::SendNow(Exchange& exchange, HttpAnswer answer) {
  exchange.answer = std::move(answer);
  return Send(exchange);
}

MHD_Result Server::BeginStream(Exchange& exchange) {
  constexpr size_t kAnySize = 1024;  // Nothing is copied through it.
  MHD_Response* const response = MHD_create_response_from_callback(
      MHD_SIZE_UNKNOWN, kAnySize, &distdb::OnWantsMore, &exchange, nullptr);
  if (response == nullptr) return MHD_NO;
  MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE,
                          "application/json");
  MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
  if (exchange.closes)
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONNECTION, "close");
  // nginx would otherwise hold back the events of a watch until its buffer is full.
  MHD_add_response_header(response, "X-Accel-Buffering", "no");
  const MHD_Result sent =
      MHD_queue_response(exchange.connection, MHD_HTTP_OK, response);
  MHD_destroy_response(response);
  return sent;
}

MHD_Result Server::OnRequest(MHD_Connection* connection, const char* url,
                             absl::string_view method,
                             absl::string_view version,
                             absl::string_view upload, void** seen) {
  if (*seen == nullptr) {
    auto exchange = std::make_unique<Exchange>();
    exchange->server = this;
    exchange->id = ++last_id_;
    exchange->connection = connection;
    exchange->takes_chunks = version != MHD_HTTP_VERSION_1_0;
    exchange->closes = door_->IsCrowded();
    if (!exchange->closes) SetTimeout(connection, kPatienceSeconds);
    *seen = exchange.get();
    Exchange& own = *exchange;
    exchanges_.emplace(own.id, std::move(exchange));
    if (AsksForPage(method)) return MHD_YES;
    if (method == MHD_HTTP_METHOD_POST && posts_ != nullptr &&
        posts_->Takes(url)) {
      return Begin(own, url);
    }
    return SendNow(own, MethodNotAllowed());
  }
  Exchange& exchange = *static_cast<Exchange*>(*seen);
  if (!upload.empty()) {
    if (exchange.is_post) Take(exchange, upload);
    return MHD_YES;
  }
  if (exchange.is_post) return HandOver(exchange);
  constexpr absl::string_view kVerbose = "verbose";
  const char* const serializable = MHD_lookup_connection_value(
      connection, MHD_GET_ARGUMENT_KIND, "serializable");
  const HttpRequest request{
      .path = url,
      .verbose = MHD_lookup_connection_value_n(
                     connection, MHD_GET_ARGUMENT_KIND, kVerbose.data(),
                     kVerbose.size(), nullptr, nullptr) == MHD_YES,
      .serializable =
          serializable != nullptr && absl::string_view(serializable) == "true"};
  return SendNow(exchange, handler_(request));
}

MHD_Result Server::Begin(Exchange& exchange, const char* url) {
  MHD_Connection* const connection = exchange.connection;
  const HttpDoor::Connection& from = clients_.at(connection);
  exchange.is_post = true;
  exchange.post = {
      .path = url,
      .body = "",
      .is_encrypted = IsEncrypted(connection),
      .client = from.client,
      .address = from.address,
      .host = HeaderOf(connection, MHD_HTTP_HEADER_HOST),
      .origin = HeaderOf(connection, MHD_HTTP_HEADER_ORIGIN),
      .content_type = HeaderOf(connection, MHD_HTTP_HEADER_CONTENT_TYPE),
      .authorization = HeaderOf(connection, MHD_HTTP_HEADER_AUTHORIZATION),
      .has_leader = HeaderOf(connection, "Grpc-Metadata-Hasleader"),
      .timeout = HeaderOf(connection, "Grpc-Timeout")};
  uint64_t told = 0;
  const std::string length =
      HeaderOf(connection, MHD_HTTP_HEADER_CONTENT_LENGTH);
  if (absl::SimpleAtoi(length, &told) && told > posts_->BodyBytesMax()) {
    return SendNow(exchange, TooLarge());
  }
  exchange.body_bytes_max = told > 0 ? told : posts_->BodyBytesMax();
  if (!posts_->IsLong(url)) return MHD_YES;
  exchange.is_long = from.descriptors->TryMoveTo(DescriptorUse::kLongHttp);
  if (!exchange.is_long) {
    log_(kPortIsFull);
    // The body is still read: a client that is cut off would miss the answer.
    exchange.answer =
        posts_->Refusal(MHD_HTTP_SERVICE_UNAVAILABLE, std::string(kPortIsFull));
    exchange.closes = true;
  }
  return MHD_YES;
}

void Server::Take(Exchange& exchange, absl::string_view upload) {
  if (exchange.answer.has_value()) return;  // It is refused already.
  std::string& body = exchange.post.body;
  if (body.size() + upload.size() > exchange.body_bytes_max)
    return Refuse(exchange, TooLarge());
  body.append(upload.data(), upload.size());
  if (exchange.is_large)
    return uploads_.NoteProgress(exchange.id, upload.size());
  exchange.is_large = body.size() > UploadBudget::kSmallBytes;
  if (!exchange.is_large ||
      uploads_.Reserve(exchange.id, exchange.body_bytes_max))
    return;
  exchange.is_suspended = true;
  MHD_suspend_connection(exchange.connection);
}

void Server::OnBudget(Exchange& exchange, bool admitted) {
  if (exchange.was_handed_over) return;
  if (admitted) return Resume(exchange);
  const std::string why =
      "the upload stalled while others were waiting; the request was not "
      "applied, retry";
  log_("a request was refused: " + why);
  Refuse(exchange, posts_->Refusal(MHD_HTTP_SERVICE_UNAVAILABLE, why));
}

void Server::Refuse(Exchange& exchange, HttpAnswer answer) {
  exchange.answer = std::move(answer);
  std::string().swap(exchange.post.body);
  uploads_.Release(exchange.id);
  Resume(exchange);
}

MHD_Result Server::HandOver(Exchange& exchange) {
  if (!exchange.was_handed_over && !exchange.answer.has_value()) {
    exchange.was_handed_over = true;
    SetTimeout(exchange.connection, kPatienceSeconds);
    posts_->OnPost(exchange.id, std::move(exchange.post));
  }
  if (exchange.answer.has_value()) {
    if (exchange.answer->body.size() > kLongBacklogBytes) {
      exchange.response_began_at = loop_.now();
      SetTimeout(exchange.connection, 0);
    }
    return Send(exchange);
  }
  if (exchange.stream != nullptr) return BeginStream(exchange);
  exchange.is_suspended = true;
  MHD_suspend_connection(exchange.connection);
  if (exchange.is_long) {
    WatchForHangUp(exchange);
  } else if (exchange.lookout_timer == TimerId()) {
    exchange.lookout_timer =
        loop_.AddTimer(loop_.now() + kShortestClientTimeout, [this, &exchange] {
          if (!exchange.answer.has_value() && exchange.stream == nullptr &&
              PeekInput(SocketOf(exchange.connection)) != PendingInput::kEnd)
            WatchForHangUp(exchange);
        });
  }
  return MHD_YES;
}

void Server::WatchForHangUp(Exchange& exchange) {
  exchange.lookout = std::make_unique<StreamWriter>(
      &loop_, /*in_chunks=*/false, [this, &exchange](bool) {
        if (!exchange.is_long) return posts_->OnHangUp(exchange.id);
        Answer(exchange.id,
               posts_->Refusal(MHD_HTTP_REQUEST_TIMEOUT,
                               "the client has closed the connection"));
      });
  exchange.lookout->Open(SocketOf(exchange.connection));
}

// The headers of a stream have left, or it is over.
ssize_t Server::OnWantsMore(Exchange& exchange) {
  if (exchange.stream_end.has_value()) return *exchange.stream_end;
  exchange.is_suspended = true;
  MHD_suspend_connection(exchange.connection);
  // The library closes the socket only after OnCompleted.
  exchange.stream->Open(SocketOf(exchange.connection));
  return 0;
}

void Server::OnCompleted(Exchange* exchange) {
  if (exchange->is_large) uploads_.Release(exchange->id);
  loop_.Cancel(exchange->lookout_timer);
  if (exchange->is_long)
    clients_.at(exchange->connection)
        .descriptors->MoveTo(DescriptorUse::kShortHttp);
  const HttpId id = exchange->id;
  const bool was_handed_over = exchange->was_handed_over;
  exchanges_.erase(id);
  if (was_handed_over && posts_ != nullptr) posts_->OnEnd(id);
}

void Server::Resume(Exchange& exchange) {
  if (!std::exchange(exchange.is_suspended, false)) return;
  has_resumed_ = true;
  MHD_resume_connection(exchange.connection);
}

void Server::Answer(HttpId id, HttpAnswer answer) {
  const auto found = exchanges_.find(id);
  if (found == exchanges_.end() || found->second->answer.has_value()) return;
  found->second->answer = std::move(answer);
  Resume(*found->second);
}

void Server::Say(HttpId id, std::string line) {
  const auto found = exchanges_.find(id);
  if (found == exchanges_.end()) return;
  Exchange& exchange = *found->second;
  if (exchange.stream == nullptr) {
    if (exchange.answer.has_value()) return;
    exchange.lookout.reset();
    exchange.response_began_at = loop_.now();
    exchange.stream = std::make_unique<StreamWriter>(
        &loop_, exchange.takes_chunks, [this, &exchange](bool complete) {
          exchange.stream_end = complete ? MHD_CONTENT_READER_END_OF_STREAM
                                         : MHD_CONTENT_READER_END_WITH_ERROR;
          // The library would wait for room in the socket before it closes it.
          if (!complete) shutdown(SocketOf(exchange.connection), SHUT_RDWR);
          Resume(exchange);
        });
    Resume(exchange);
  }
  exchange.stream->Say(std::move(line));
}

void Server::End(HttpId id) {
  const auto found = exchanges_.find(id);
  if (found == exchanges_.end() || found->second->stream == nullptr) return;
  found->second->stream_ends = true;
  found->second->stream->End();
}

void Server::Abort(HttpId id) {
  const auto found = exchanges_.find(id);
  if (found == exchanges_.end() || found->second->stream == nullptr) return;
  found->second->stream_ends = true;
  found->second->stream->Abort();
}

size_t Server::Unread(HttpId id) const {
  const auto found = exchanges_.find(id);
  if (found == exchanges_.end() || found->second->stream == nullptr) return 0;
  return found->second->stream->unread_bytes();
}

size_t Server::UnsentBytes() const {
  size_t bytes = 0;
  for (const auto& [id, exchange] : exchanges_) bytes += exchange->Backlog();
  return bytes;
}

std::optional<Duration> Server::StallOf(const Exchange& exchange) const {
  const Time since = exchange.stream != nullptr
                         ? exchange.stream->stalled_since()
                         : exchange.response_began_at;
  if (since == kNever) return std::nullopt;
  const uint64_t guest = clients_.at(exchange.connection).guest;
  const Duration idle = guest == 0 ? SendIdleTime(SocketOf(exchange.connection))
                                   : door_->IdleTimeOf(guest);
  return std::min(idle, loop_.now() - since);
}

void Server::Close(Exchange& exchange) {
  if (exchange.stream != nullptr) {
    Abort(exchange.id);
  } else {
    exchange.response_began_at = kNever;
    shutdown(SocketOf(exchange.connection), SHUT_RDWR);
  }
  door_->Drop(clients_.at(exchange.connection).guest);
}

size_t Server::ResetStalled(size_t bytes, Duration timeout) {
  for (const auto& [id, exchange] : exchanges_) {
    if (bytes == 0) break;
    const size_t backlog = exchange->Backlog();
    // A whole answer is not cut off for being slow.
    const Duration least =
        exchange->stream == nullptr ? kPatienceSeconds * kSecond : 0;
    const auto stall = backlog == 0 ? std::nullopt : StallOf(*exchange);
    if (!stall.has_value() || *stall < std::max(timeout, least)) continue;
    Close(*exchange);
    log_(
        "a client stopped reading a large response while others were waiting "
        "for memory, so its connection was closed");
    bytes -= std::min(bytes, backlog);
  }
  return bytes;
}

void Server::CloseStalled(DescriptorUse use, size_t count, Duration timeout) {
  if (count == 0) return;
  std::multimap<Duration, Exchange*, std::greater<>> stalled;
  for (const auto& [id, exchange] : exchanges_) {
    if (exchange->is_long != (use == DescriptorUse::kLongHttp)) continue;
    const std::optional<Duration> stall = StallOf(*exchange);
    if (stall.has_value() && *stall >= timeout)
      stalled.emplace(*stall, exchange.get());
  }
  for (const auto& [time, exchange] : stalled) {
    if (count == 0) return;
    log_(
        "a client stopped reading a response while others were waiting for a "
        "file descriptor, so its connection was closed");
    count -=
        std::min(count, clients_.at(exchange->connection).descriptors->count());
    Close(*exchange);
  }
}

bool Server::IsIdle() const {
  return door_->IsIdle() &&
         std::none_of(
             exchanges_.begin(), exchanges_.end(), [](const auto& each) {
               const Exchange& exchange = *each.second;
               return exchange.answer.has_value() || exchange.stream_ends;
             });
}

}  // namespace

bool AsksForPage(absl::string_view method) {
  return method == "GET" || method == "HEAD" || method == "OPTIONS";
}

HttpAnswer MethodNotAllowed() {
  return {.code = MHD_HTTP_METHOD_NOT_ALLOWED,
          .body = "only GET, HEAD and OPTIONS are supported here\n"};
}

HttpAnswer BodyTooLarge(const HttpPosts& posts, size_t bytes_max) {
  constexpr int kContentTooLarge = 413;
  return posts.Refusal(
      kContentTooLarge,
      absl::StrCat("request is too large: the limit is ", bytes_max, " bytes"));
}

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Create(
    UniqueFd listener, EventLoop* loop, DescriptorBudget* budget,
    Handler handler, HttpPosts* posts, ClientTls tls, TakeHttp2 take_http2) {
  auto server = std::make_unique<Server>(loop, std::move(handler), posts,
                                         std::move(take_http2));
  const absl::Status started =
      server->Start(std::move(listener), std::move(tls), budget);
  if (!started.ok()) return started;
  return server;
}

}  // namespace distdb
