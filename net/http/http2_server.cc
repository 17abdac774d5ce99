#include "net/http/http2_server.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "core/base/check.h"
#include "net/http/door.h"
#include "net/http/grpc_encoding.h"
#include "net/http/http2_call.h"
#include "net/http/http2_session.h"
#include "net/socket.h"
#include "net/stream.h"

namespace distdb {
namespace {

using Call = Http2Call;

// In front of each message: whether it is compressed, and its length.
constexpr size_t kPrefixBytes = 5;
// Streams of a connection have the lower bits of a GrpcId.
constexpr int kStreamBits = 31;
int32_t StreamOf(GrpcId id) {
  return static_cast<int32_t>(id & ~(~GrpcId{0} << kStreamBits));
}

constexpr absl::string_view kUploadStalled =
    "the upload stalled while others were waiting; the request was not "
    "applied, retry";

// The most bytes of bodies without a share that a client can send if it obeys narrow windows.
constexpr size_t kNarrowedBytesMax =
    Http2Server::kBufferedBytesMax + Http2Session::kConnectionWindowBytes +
    Http2Session::kStreamsMax * Http2Session::kNarrowWindowBytes;

constexpr absl::string_view kOverloaded =
    "too many requests: this node is overloaded, so the request was not "
    "applied; retry later";

}  // namespace

class Http2Server::Connection final : private Http2Session::Handler {
 public:
  Connection(Http2Server* server, uint64_t number, Http2Connection taken)
      : server_(*server),
        number_(number),
        descriptors_(std::move(taken.descriptors)),
        refusal_(std::move(taken.refusal)),
        session_(&server->loop_, std::move(taken.stream), this,
                 {.is_muted = server->holds_grpc_ || !MayStay(),
                  .lingers = !MayStay()}) {}
  ~Connection() override;
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  bool Start() {
    if (!MayStay()) EndWhenUnused();
    if (session_.wire().offers_http1()) session_.Unmute();
    return session_.Start();
  }

  void Say(int32_t stream, std::string part, size_t bytes_after = 0);
  void SayPart(int32_t stream, std::string part, size_t bytes_after) {
    Say(stream, std::move(part), bytes_after);
    if (Call* const call = Find(stream)) CountUnsent(*call, call->out.size());
  }
  void Finish(int32_t stream, const absl::Status& status);
  void Answer(int32_t stream, const HttpAnswer& answer);
  void Abort(int32_t stream) { session_.Abort(stream); }
  void ReleaseGrpc();
  void ResetStalled(size_t& bytes, Duration timeout);
  void RefuseStalledMessages();
  bool IsStalled(Duration timeout) const;
  void Close() { session_.Close(); }
  void OnBudget(int32_t stream, bool admitted);
  void SayGoodbye() { session_.SendGoaway(); }
  size_t Unread(int32_t stream) {
    const Call* const call = Find(stream);
    return call == nullptr ? 0 : call->out.size();
  }
  bool IsIdle() const { return pages_.empty() && session_.IsIdle(); }

 private:
  // Http2Session::Handler.
  bool OnHeader(int32_t stream, absl::string_view name,
                absl::string_view value) override;
  void OnHeadersEnd(int32_t stream) override {
    Call* const call = Find(stream);
    if (call != nullptr && call->kind == Call::Kind::kUnknown)
      Route(stream, *call);
  }
  void OnData(int32_t stream, absl::string_view bytes) override;
  void OnHalfClose(int32_t stream) override;
  void OnClosed(int32_t stream) override {
    Drop(stream, absl::StatusCode::kCancelled);
  }
  std::optional<Http2Session::Piece> OnWantsMore(
      int32_t stream, absl::Span<uint8_t> to) override;
  void BeforeWrite() override {
    if (IsPageDue()) AnswerNextPage();
  }
  void AfterWrite() override {
    if (IsPageDue()) session_.WriteSoon();
  }
  void OnEnd(bool was_flooded) override;

  bool MayStay() const { return refusal_.empty(); }
  // Ends a connection that may not stay, as soon as it has no request or stalls.
  void EndWhenUnused();
  // Only TLS negotiates the protocol.
  bool IsEncrypted() const { return session_.wire().speaks_http2(); }

  GrpcId IdOf(int32_t stream) const {
    return number_ << kStreamBits | static_cast<uint32_t>(stream);
  }
  Call* Find(int32_t stream) {
    const auto found = calls_.find(stream);
    return found == calls_.end() ? nullptr : &found->second;
  }
  // After `in` has changed, or a body has got its share.
  void CountInput(Call& call) {
    const bool is_post = call.kind == Call::Kind::kPost;
    const bool has_share = is_post && call.upload == Call::Upload::kAdmitted;
    size_t& total = is_post ? buffered_bytes_ : server_.partial_bytes_;
    total -= std::exchange(call.counted_bytes, has_share ? 0 : call.in.size());
    total += call.counted_bytes;
  }
  // Its headers have come.
  void Route(int32_t stream, Call& call);
  void StartGrpc(int32_t stream, Call& call);
  void AdmitPost(int32_t stream, Call& call);
  void HandOverPost(int32_t stream, Call& call);
  bool IsPageDue() const {
    return !pages_.empty() && page_bytes_ < kUnreadPageBytesMax;
  }
  void AnswerNextPage();
  // Tells whoever has been handed the call that it is over.
  void ReportEnd(int32_t stream, const Call& call, absl::StatusCode code);

  void Drop(int32_t stream, absl::StatusCode code);

  void Respond(int32_t stream, Call& call, const Http2Session::Fields& headers,
               bool has_body) {
    call.has_begun = true;
    session_.Respond(stream, headers, has_body);
  }
  // The rest of its request is discarded.
  void MarkFinished(int32_t stream, Call& call);
  void Resume(int32_t stream, Call& call) {
    if (std::exchange(call.waits, false)) session_.Resume(stream);
    session_.WriteSoon();
  }

  // These act on what `in` has gained, and reopen the window unless the call must wait.
  void TakeMessages(int32_t stream, Call& call);
  void TakeBody(int32_t stream, Call& call);
  // From now on, each body that fills its narrow window waits for a share of the budget.
  void NarrowWindows();
  // An upload may only be waiting for its turn on the connection. So for a while the bytes of the
  // others count as its progress.
  void ShareProgress(size_t bytes);
  void CheckBody(int32_t stream, Call& call);
  void ReserveUpload(int32_t stream, Call& call, size_t bytes) {
    call.upload = Call::Upload::kWaits;
    if (server_.uploads_.Reserve(IdOf(stream), bytes))
      OnBudget(stream, /*admitted=*/true);
  }
  // Whether earlier uploads of this connection show that it would wait too long for memory.
  bool ShedsUpload(const Call& call) {
    const auto oldest = std::ranges::find_if(calls_, [](const auto& each) {
      return each.second.upload == Call::Upload::kWaits;
    });
    const Time now = server_.loop_.now();
    return oldest != calls_.end() &&
           session_.input_delay().Sheds(now - oldest->second.progress_at,
                                        call.timeout, now);
  }
  // Hands over the next message. False: there is none, or the call has ended.
  bool TakeMessage(int32_t stream, Call& call);
  void Refuse(int32_t stream, const absl::Status& status);
  // What was held of a message that nobody needs any more.
  void GiveBack(int32_t stream, Call& call) {
    if (std::exchange(call.upload, Call::Upload::kNone) != Call::Upload::kNone)
      server_.uploads_.Release(IdOf(stream));
    std::string().swap(call.in);
    CountInput(call);
  }

  void CountUnsent(Call& call, size_t bytes) {
    if (call.unsent_bytes == 0) call.progress_at = server_.loop_.now();
    const size_t before = std::exchange(call.unsent_bytes, bytes);
    if (call.kind == Call::Kind::kPage)
      page_bytes_ = page_bytes_ - before + bytes;
    server_.unsent_bytes_ = server_.unsent_bytes_ - before + bytes;
  }

  Http2Server& server_;
  const uint64_t number_;
  const std::shared_ptr<DescriptorBudget::Share> descriptors_;
  const std::string refusal_;
  Http2Session session_;
  const std::string client_ = session_.wire().certified_name();
  const std::string address_ = PeerHost(session_.wire().socket());
  std::map<int32_t, Call> calls_;
  std::set<int32_t> pages_;             // Requests that wait for their turn.
  size_t page_bytes_ = 0;               // Unsent.
  Time sent_at_ = server_.loop_.now();  // When a response last made progress.
  size_t buffered_bytes_ = 0;           // Of bodies without a share.
  size_t unshared_bytes_ = 0;
  Time shared_at_;
  TimerId end_timer_;
};

Http2Server::Connection::~Connection() {
  server_.loop_.Cancel(end_timer_);
  if (server_.calls_ == nullptr) return;
  for (auto& [stream, call] : std::exchange(calls_, {})) {
    GiveBack(stream, call);
    CountUnsent(call, 0);
    ReportEnd(stream, call, absl::StatusCode::kCancelled);
  }
}

void Http2Server::Connection::OnEnd(bool was_flooded) {
  if (was_flooded)
    server_.log_(
        "an HTTP/2 client sent requests without reading the responses, so its "
        "connection was closed");
  server_.connections_.erase(number_);
}

void Http2Server::Connection::EndWhenUnused() {
  end_timer_ = server_.loop_.AddTimer(
      server_.loop_.now() + HttpDoor::kCrowdedPatience, [this] {
        if ((calls_.empty() && IsIdle()) || IsStalled(HttpDoor::kPatience))
          return OnEnd(/*was_flooded=*/false);
        EndWhenUnused();
      });
}

bool Http2Server::Connection::IsStalled(Duration timeout) const {
  const Time since = server_.loop_.now() - timeout;
  return sent_at_ <= since &&
         std::ranges::none_of(calls_, [since](const auto& each) {
           const Call& call = each.second;
           const bool awaits_server =
               call.upload == Call::Upload::kWaits ||
               (call.has_request && !call.is_finished && call.out.empty());
           return awaits_server || call.progress_at > since;
         });
}

bool Http2Server::Connection::OnHeader(int32_t stream, absl::string_view name,
                                       absl::string_view value) {
  Call& call = calls_[stream];
  call.header_bytes += name.size() + value.size();
  if (call.header_bytes > kHeaderBytesMax) return false;
  // Trailers are ignored.
  if (call.kind == Call::Kind::kUnknown) call.headers->Add(name, value);
  return true;
}

void Http2Server::Connection::OnHalfClose(int32_t stream) {
  Call* const call = Find(stream);
  if (call == nullptr || call->is_finished ||
      std::exchange(call->is_half_closed, true))
    return;
  if (call->kind == Call::Kind::kPost) return HandOverPost(stream, *call);
  if (call->is_known) server_.calls_->OnHalfClose(IdOf(stream));
}

void Http2Server::Connection::Route(int32_t stream, Call& call) {
  call.progress_at = server_.loop_.now();
  if (calls_.size() == Http2Session::kStreamsMax)
    server_.log_(
        "an HTTP/2 connection has reached 10,000 streams, so further streams "
        "wait; use more connections");
  if (!MayStay()) {
    session_.Unmute();
    session_.SendGoaway();
  }
  if (call.headers->IsGrpc()) {
    call.kind = Call::Kind::kGrpc;
    if (!MayStay()) return Finish(stream, absl::UnavailableError(refusal_));
    if (!server_.holds_grpc_) StartGrpc(stream, call);
    return;
  }
  session_.Unmute();
  if (AsksForPage(call.headers->method())) {
    call.kind = Call::Kind::kPage;
    pages_.insert(stream);
    return;
  }
  call.kind = Call::Kind::kPost;
  AdmitPost(stream, call);
}

void Http2Server::Connection::StartGrpc(int32_t stream, Call& call) {
  const std::unique_ptr<Http2Headers> headers = std::move(call.headers);
  GrpcCall about = headers->ToGrpcCall();
  const Time now = server_.loop_.now();
  const Duration delay = session_.input_delay().At(now);
  if (session_.input_delay().Sheds(delay, about.timeout, now))
    return Refuse(stream, absl::UnavailableError(kOverloaded));
  call.timeout = about.timeout;
  if (about.timeout > 0) about.timeout -= delay;
  call.is_known = true;
  call.is_gzip = headers->IsGzip();
  about.is_encrypted = IsEncrypted();
  about.client = client_;
  about.address = address_;
  server_.calls_->OnCall(IdOf(stream), std::move(about));
}

void Http2Server::Connection::ReleaseGrpc() {
  if (!MayStay()) return;
  session_.Unmute();
  for (auto& [stream, call] : calls_) {
    if (call.kind != Call::Kind::kGrpc || call.is_finished) continue;
    StartGrpc(stream, call);
    TakeMessages(stream, call);
    if (call.is_half_closed && !call.is_finished)
      server_.calls_->OnHalfClose(IdOf(stream));
  }
}

void Http2Server::Connection::AdmitPost(int32_t stream, Call& call) {
  const HttpPosts* const posts = server_.posts_;
  const std::string path = call.headers->Path();
  if (call.headers->method() != "POST" || posts == nullptr ||
      !posts->Takes(path))
    return Answer(stream, MethodNotAllowed());
  call.is_long = posts->IsLong(path);
  if (call.is_long && !MayStay())
    return Refuse(stream, absl::UnavailableError(refusal_));
  CheckBody(stream, call);
  if (!call.is_finished && call.headers->ExpectsContinue())
    session_.SendContinue(stream);
}

void Http2Server::Connection::CheckBody(int32_t stream, Call& call) {
  const size_t limit = server_.message_bytes_max_;
  const size_t expected = call.headers->ContentLength().value_or(limit);
  if (std::max(expected, call.in.size()) > limit)
    return Answer(stream, BodyTooLarge(*server_.posts_, limit));
  if (call.in.size() > expected)
    return Answer(
        stream,
        server_.posts_->Refusal(
            400,
            "the body is longer than its Content-Length; correct that header"));
  // The earlier a large body queues, the less of it arrives while it waits.
  const bool is_large = !call.in.empty() &&
                        call.headers->ContentLength().value_or(call.in.size()) >
                            UploadBudget::kSmallBytes;
  const bool fills_window = session_.is_narrowed() &&
                            call.in.size() >= Http2Session::kNarrowWindowBytes;
  if ((is_large || fills_window) && call.upload == Call::Upload::kNone)
    ReserveUpload(stream, call, expected);
}

void Http2Server::Connection::HandOverPost(int32_t stream, Call& call) {
  if (call.in.size() < call.headers->ContentLength().value_or(0))
    return Answer(
        stream,
        server_.posts_->Refusal(
            400, "the body is shorter than its Content-Length; send it again"));
  HttpPost post = std::exchange(call.headers, nullptr)->ToPost();
  post.body = std::exchange(call.in, {});
  CountInput(call);
  post.is_encrypted = IsEncrypted();
  post.client = client_;
  post.address = address_;
  if (call.upload != Call::Upload::kNone) call.upload = Call::Upload::kComplete;
  call.is_known = true;
  call.has_request = true;
  server_.posts_->OnPost(IdOf(stream), std::move(post));
}

void Http2Server::Connection::AnswerNextPage() {
  const int32_t stream = pages_.extract(pages_.begin()).value();
  Answer(stream, server_.pages_(Find(stream)->headers->ToPageRequest()));
}

void Http2Server::Connection::OnData(int32_t stream, absl::string_view bytes) {
  Call* const call = Find(stream);
  // Its answer may have ended before.
  if (call == nullptr || call->is_finished || call->is_half_closed ||
      (call->kind != Call::Kind::kGrpc && call->kind != Call::Kind::kPost))
    return session_.Consume(stream, bytes.size());
  call->in.append(bytes.data(), bytes.size());
  // Further requests do not excuse a client from reading.
  if (call->out.empty()) call->progress_at = server_.loop_.now();
  call->withheld += bytes.size();
  CountInput(*call);
  if (call->upload == Call::Upload::kAdmitted)
    server_.uploads_.NoteProgress(IdOf(stream), bytes.size());
  if (call->kind == Call::Kind::kPost) {
    TakeBody(stream, *call);
  } else {
    TakeMessages(stream, *call);
  }
  if (call->upload != Call::Upload::kNone) ShareProgress(bytes.size());
}

void Http2Server::Connection::ShareProgress(size_t bytes) {
  const Time now = server_.loop_.now();
  unshared_bytes_ += bytes;
  if (now < shared_at_ + UploadBudget::kCheckInterval) return;
  shared_at_ = now;
  for (const auto& [stream, call] : calls_) {
    if (call.upload == Call::Upload::kAdmitted &&
        now < call.progress_at + HttpDoor::kPatience)
      server_.uploads_.NoteProgress(IdOf(stream), unshared_bytes_);
  }
  unshared_bytes_ = 0;
}

void Http2Server::Connection::TakeBody(int32_t stream, Call& call) {
  CheckBody(stream, call);
  if (!session_.is_narrowed() && buffered_bytes_ > kBufferedBytesMax)
    NarrowWindows();
  if (call.is_finished) return;
  if (call.upload == Call::Upload::kAdmitted ||
      (call.upload == Call::Upload::kNone && !session_.is_narrowed())) {
    session_.Consume(stream, std::exchange(call.withheld, 0));
  } else if (buffered_bytes_ > kNarrowedBytesMax) {
    Refuse(stream, absl::UnavailableError(
                       "the client ignores HTTP/2 flow control, so the request "
                       "was not applied; use HTTP/1.1"));
  }
}

void Http2Server::Connection::NarrowWindows() {
  session_.NarrowWindows();
  // These may have used up the narrow window already, and then send nothing more.
  for (auto& [stream, call] : calls_) {
    if (call.is_half_closed) continue;
    if (call.kind == Call::Kind::kPost && !call.is_finished) {
      CheckBody(stream, call);
    } else {
      session_.Consume(stream, 0);
    }
  }
}

void Http2Server::Connection::TakeMessages(int32_t stream, Call& call) {
  const bool is_held = !call.is_known;
  while (call.is_known && TakeMessage(stream, call)) {
  }
  if (!call.in.empty() && call.upload != Call::Upload::kAdmitted &&
      !server_.MakeRoomForMessages() && !call.is_finished) {
    Refuse(stream,
           absl::UnavailableError("too many concurrent large messages; "
                                  "the request was not applied, retry"));
  } else if (call.upload != Call::Upload::kWaits && !is_held) {
    session_.Consume(stream, std::exchange(call.withheld, 0));
  }
}

bool Http2Server::Connection::TakeMessage(int32_t stream, Call& call) {
  if (call.in.size() < kPrefixBytes) return false;
  const auto at = [&](size_t i) {
    return static_cast<uint32_t>(static_cast<uint8_t>(call.in[i]));
  };
  const auto refuse = [&](const absl::Status& status) {
    Refuse(stream, status);
    return false;
  };
  const auto too_large = [this](size_t bytes) {
    return absl::ResourceExhaustedError(
        absl::StrCat("message is too large: ", bytes, " bytes, the limit is ",
                     server_.message_bytes_max_));
  };
  const bool is_compressed = at(0) != 0;
  const size_t length = at(1) << 24 | at(2) << 16 | at(3) << 8 | at(4);
  if (is_compressed && !call.is_gzip)
    return refuse(
        absl::UnimplementedError("unknown compression: use gzip, or none"));
  if (length > server_.message_bytes_max_) return refuse(too_large(length));
  if (call.in.size() < kPrefixBytes + length) {
    if (length > UploadBudget::kSmallBytes &&
        (call.upload == Call::Upload::kNone ||
         call.upload == Call::Upload::kComplete)) {
      if (ShedsUpload(call)) return refuse(absl::UnavailableError(kOverloaded));
      ReserveUpload(stream, call, length);
    }
    // The budget has granted this memory.
    if (call.upload == Call::Upload::kAdmitted)
      call.in.reserve(kPrefixBytes + length);
    return false;
  }
  std::string message = call.in.substr(kPrefixBytes, length);
  call.in.erase(0, kPrefixBytes + length);
  CountInput(call);
  if (call.upload != Call::Upload::kNone) {
    call.upload = Call::Upload::kComplete;
    call.in.shrink_to_fit();
  }
  if (is_compressed && !Gunzip(message, server_.message_bytes_max_))
    return refuse(absl::InternalError("the message is not valid gzip"));
  if (message.size() > server_.message_bytes_max_)
    return refuse(too_large(message.size()));
  call.ignored = call.out.size() > kUnreadBytesMax ? call.ignored + 1 : 0;
  if (call.ignored > kIgnoredMax) {
    session_.Reset(stream);
    return refuse(absl::ResourceExhaustedError(
        "the client sends requests without reading the responses"));
  }
  call.has_request = true;
  server_.calls_->OnMessage(IdOf(stream), std::move(message));
  return !call.is_finished;
}

void Http2Server::Connection::OnBudget(int32_t stream, bool admitted) {
  Call& call = *Find(stream);
  if (call.upload == Call::Upload::kComplete) return;
  if (!admitted) return Refuse(stream, absl::UnavailableError(kUploadStalled));
  call.progress_at = server_.loop_.now();
  call.upload = Call::Upload::kAdmitted;
  CountInput(call);
  session_.WidenWindow(stream);
  session_.Consume(stream, std::exchange(call.withheld, 0));
}

// UploadBudget does the same for the large ones.
void Http2Server::Connection::RefuseStalledMessages() {
  const Time since = server_.loop_.now() -
                     UploadBudget::kChecksMax * UploadBudget::kCheckInterval;
  for (const auto& [stream, call] : calls_) {
    const bool is_large = call.upload == Call::Upload::kWaits ||
                          call.upload == Call::Upload::kAdmitted;
    if (call.kind == Call::Kind::kGrpc && !call.in.empty() && !is_large &&
        call.progress_at <= since)
      Refuse(stream, absl::UnavailableError(kUploadStalled));
  }
}

void Http2Server::Connection::Refuse(int32_t stream,
                                     const absl::Status& status) {
  server_.log_(absl::StrCat("a request was refused: ", status.message()));
  const Call& call = *Find(stream);
  if (call.kind == Call::Kind::kPost)
    return Answer(stream,
                  server_.posts_->Refusal(503, std::string(status.message())));
  Finish(stream, status);
  if (call.is_known) server_.calls_->OnGone(IdOf(stream), status.code());
}

void Http2Server::Connection::Drop(int32_t stream, absl::StatusCode code) {
  const auto found = calls_.find(stream);
  if (found == calls_.end()) return;
  GiveBack(stream, found->second);
  CountUnsent(found->second, 0);
  pages_.erase(stream);
  ReportEnd(stream, calls_.extract(found).mapped(), code);
}

void Http2Server::Connection::ReportEnd(int32_t stream, const Call& call,
                                        absl::StatusCode code) {
  if (!call.is_known) return;
  if (call.kind == Call::Kind::kPost)
    return server_.posts_->OnEnd(IdOf(stream));
  if (!call.is_finished) server_.calls_->OnGone(IdOf(stream), code);
}

void Http2Server::Connection::Say(int32_t stream, std::string part,
                                  size_t bytes_after) {
  Call* const call = Find(stream);
  if (call == nullptr || call->is_finished) return;
  if (call->out.empty()) call->progress_at = server_.loop_.now();
  if (call->kind == Call::Kind::kPost) {
    call->out.Append(std::move(part));
    if (!call->is_long || call->out.size() > kLongBacklogBytes)
      CountUnsent(*call, call->out.size());
    if (call->has_begun) return Resume(stream, *call);
    return Respond(stream, *call,
                   {{":status", "200"},
                    {"content-type", "application/json"},
                    {"cache-control", "no-store"}},
                   /*has_body=*/true);
  }
  const auto size = static_cast<uint32_t>(part.size() + bytes_after);
  DISTDB_CHECK(call->missing == 0 || call->missing == size,
               "a message has the length that was announced");
  const char prefix[kPrefixBytes] = {
      0, static_cast<char>(size >> 24), static_cast<char>(size >> 16),
      static_cast<char>(size >> 8), static_cast<char>(size)};
  if (std::exchange(call->missing, bytes_after) == 0)
    call->out.Append({prefix, sizeof(prefix)});
  call->out.Append(std::move(part));
  if (call->out.size() > kLongBacklogBytes)
    CountUnsent(*call, call->out.size());
  if (call->has_begun) return Resume(stream, *call);
  Respond(stream, *call,
          {{":status", "200"}, {"content-type", "application/grpc"}},
          /*has_body=*/true);
}

void Http2Server::Connection::MarkFinished(int32_t stream, Call& call) {
  call.is_finished = true;
  call.headers.reset();
  GiveBack(stream, call);
  session_.Consume(stream, std::exchange(call.withheld, 0));
  CountUnsent(call, call.out.size());
}

void Http2Server::Connection::Finish(int32_t stream,
                                     const absl::Status& status) {
  Call* const call = Find(stream);
  if (call == nullptr || call->is_finished ||
      (call->kind != Call::Kind::kGrpc && !call->has_begun))
    return;
  MarkFinished(stream, *call);
  call->code = absl::StrCat(static_cast<int>(status.code()));
  call->why = EscapeGrpcMessage(status.message());
  if (call->has_begun) return Resume(stream, *call);
  Respond(stream, *call,
          {{":status", "200"},
           {"content-type", "application/grpc"},
           {"grpc-status", call->code},
           {"grpc-message", call->why}},
          /*has_body=*/false);
}

void Http2Server::Connection::Answer(int32_t stream, const HttpAnswer& answer) {
  Call* const call = Find(stream);
  if (call == nullptr || call->has_begun) return;
  if (call->headers == nullptr || call->headers->method() != "HEAD")
    call->out.Append(answer.body);
  MarkFinished(stream, *call);
  Respond(
      stream, *call,
      {{":status", absl::StrCat(answer.code)},
       {"content-type", answer.type},
       {"content-length", absl::StrCat(answer.body.size())},
       {"cache-control", "no-store"},
       // A page of another site could have its visitors click on what they do not see.
       {"x-frame-options", "SAMEORIGIN"}},
      /*has_body=*/!call->out.empty());
}

void Http2Server::Connection::ResetStalled(size_t& bytes, Duration timeout) {
  const Time since = server_.loop_.now() - timeout;
  for (auto at = calls_.begin(); at != calls_.end() && bytes > 0;) {
    // On a slow link a call may only be waiting for its turn.
    if (at->second.unsent_bytes == 0 || at->second.progress_at > since ||
        (sent_at_ > since && !session_.IsBlocked(at->first))) {
      ++at;
      continue;
    }
    server_.log_(
        "a client stopped reading large responses while others were waiting "
        "for memory, so its calls were reset");
    bytes -= std::min(bytes, at->second.unsent_bytes);
    // The reset may never leave, so the memory is freed here.
    session_.Reset(at->first);
    // Clients report that reset with this code.
    Drop((at++)->first, absl::StatusCode::kResourceExhausted);
  }
}

std::optional<Http2Session::Piece> Http2Server::Connection::OnWantsMore(
    int32_t stream, absl::Span<uint8_t> to) {
  Call* const call = Find(stream);
  if (call == nullptr) return std::nullopt;
  Http2Session::Piece piece{.bytes = call->out.Take(to.data(), to.size())};
  sent_at_ = call->progress_at = server_.loop_.now();
  CountUnsent(*call, std::min(call->unsent_bytes, call->out.held_bytes()));
  if (!call->out.empty()) return piece;
  piece.is_last = call->is_finished;
  call->waits = piece.bytes == 0 && !piece.is_last;
  if (piece.is_last && call->kind == Call::Kind::kGrpc) {
    piece.trailers = {{"grpc-status", call->code}};
    if (!call->why.empty())
      piece.trailers.emplace_back("grpc-message", call->why);
  }
  return piece;
}

Http2Server::Http2Server(EventLoop* loop, GrpcCalls* calls,
                         size_t message_bytes_max)
    : loop_(*loop),
      calls_(calls),
      message_bytes_max_(message_bytes_max),
      uploads_(loop, kMessagesMax * message_bytes_max,
               [this](GrpcId id, bool admitted) {
                 ConnectionOf(id)->OnBudget(StreamOf(id), admitted);
               }) {}

Http2Server::~Http2Server() { calls_ = nullptr; }

void Http2Server::Take(Http2Connection connection) {
  const uint64_t number = ++last_connection_;
  const auto added = connections_.emplace(
      number,
      std::make_unique<Connection>(this, number, std::move(connection)));
  if (!added.first->second->Start()) connections_.erase(number);
}

void Http2Server::ReleaseGrpc() {
  if (!std::exchange(holds_grpc_, false)) return;
  for (const auto& [number, connection] : connections_)
    connection->ReleaseGrpc();
}

Http2Server::Connection* Http2Server::ConnectionOf(GrpcId id) const {
  const auto found = connections_.find(id >> kStreamBits);
  return found == connections_.end() ? nullptr : found->second.get();
}

uint64_t Http2Server::ConnectionKey(GrpcId id) const {
  // Apart from the keys of HTTP/1.
  return uint64_t{1} << 62 | id >> kStreamBits;
}

void Http2Server::Answer(HttpId id, HttpAnswer answer) {
  Connection* const connection = ConnectionOf(id);
  if (connection != nullptr) connection->Answer(StreamOf(id), answer);
}

void Http2Server::Say(GrpcId id, std::string message) {
  Connection* const connection = ConnectionOf(id);
  if (connection != nullptr) connection->Say(StreamOf(id), std::move(message));
}

void Http2Server::SayPart(GrpcId id, std::string part, size_t bytes_after) {
  Connection* const connection = ConnectionOf(id);
  if (connection != nullptr)
    connection->SayPart(StreamOf(id), std::move(part), bytes_after);
}

size_t Http2Server::Unread(GrpcId id) const {
  Connection* const connection = ConnectionOf(id);
  return connection == nullptr ? 0 : connection->Unread(StreamOf(id));
}

void Http2Server::Finish(GrpcId id, const absl::Status& status) {
  Connection* const connection = ConnectionOf(id);
  if (connection != nullptr) connection->Finish(StreamOf(id), status);
}

void Http2Server::Abort(HttpId id) {
  Connection* const connection = ConnectionOf(id);
  if (connection != nullptr) connection->Abort(StreamOf(id));
}

void Http2Server::ResetStalled(size_t bytes, Duration timeout) {
  for (const auto& [number, connection] : connections_)
    connection->ResetStalled(bytes, timeout);
}

void Http2Server::CloseStalled(size_t count, Duration timeout) {
  if (count == 0) return;
  std::erase_if(connections_, [&](const auto& each) {
    if (count == 0 || !each.second->IsStalled(timeout)) return false;
    --count;
    each.second->Close();
    return true;
  });
}

bool Http2Server::MakeRoomForMessages() {
  const size_t limit = partial_bytes_max_ + kMessagesMax * message_bytes_max_;
  if (partial_bytes_ > limit && loop_.now() >= next_sweep_) {
    next_sweep_ = loop_.now() + UploadBudget::kCheckInterval;
    for (const auto& [number, connection] : connections_)
      connection->RefuseStalledMessages();
  }
  return partial_bytes_ <= limit;
}

void Http2Server::SayGoodbye() {
  for (const auto& [number, connection] : connections_) {
    connection->SayGoodbye();
  }
}

bool Http2Server::IsIdle() const {
  return std::all_of(connections_.begin(), connections_.end(),
                     [](const auto& each) { return each.second->IsIdle(); });
}

}  // namespace distdb
