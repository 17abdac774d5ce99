#include "net/http/http2_session.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "net/event_loop.h"
#include "net/socket.h"

namespace distdb {
namespace {

constexpr size_t kReadBytes = 64 * 1024;
constexpr size_t kWriteBytes = 192 * 1024;
// A small response waits behind all that the socket holds, which would otherwise be megabytes.
constexpr int kUnsentInSocketBytes = 128 * 1024;
constexpr int32_t kWideWindowBytes = 1024 * 1024;
// The library reopens a window once half of it is used. A narrowed client has almost 64 KiB less
// than the library believes, and must still get that far.
constexpr int32_t kRestoredWindowBytes = 2 * NGHTTP2_INITIAL_WINDOW_SIZE;

// SETTINGS frames with only SETTINGS_INITIAL_WINDOW_SIZE. The library is given the default, and the
// client gets the narrow one in its place. The library would enforce a lower window from the
// acknowledgement on, but Go's client still sends DATA after that which it had scheduled before.
constexpr absl::string_view kDefaultWindowFrame(
    "\0\0\6\4\0\0\0\0\0\0\4\0\0\xff\xff", 15);
constexpr absl::string_view kNarrowWindowFrame(
    "\0\0\6\4\0\0\0\0\0\0\4\0\0\x04\x00", 15);
static_assert(Http2Session::kNarrowWindowBytes == 0x0400);

// If a response ends before its request does, curl 7.88 then waits for one more frame. A reset
// would do as well, but curl would report it as an error and drop the response.
constexpr uint8_t kWakingPing[8] = {1};

absl::string_view TextOf(const uint8_t* bytes, size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

std::vector<nghttp2_nv> ForLibrary(const Http2Session::Fields& fields) {
  const auto bytes = [](absl::string_view text) {
    return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
  };
  std::vector<nghttp2_nv> pairs;
  pairs.reserve(fields.size());
  for (const auto& [name, value] : fields) {
    pairs.push_back({bytes(name), bytes(value), name.size(), value.size(),
                     NGHTTP2_NV_FLAG_NONE});
  }
  return pairs;
}

}  // namespace

// What the library calls.
struct Http2Session::Callbacks {
  static Handler& HandlerOf(void* own) {
    return static_cast<Http2Session*>(own)->handler_;
  }

  static int OnHeader(nghttp2_session* /*session*/, const nghttp2_frame* frame,
                      const uint8_t* name, size_t name_bytes,
                      const uint8_t* value, size_t value_bytes,
                      uint8_t /*flags*/, void* own) {
    return HandlerOf(own).OnHeader(frame->hd.stream_id,
                                   TextOf(name, name_bytes),
                                   TextOf(value, value_bytes))
               ? 0
               : NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  }

  static int OnFrame(nghttp2_session* session, const nghttp2_frame* frame,
                     void* own) {
    const nghttp2_frame_hd& head = frame->hd;
    Http2Session& self = *static_cast<Http2Session*>(own);
    if (head.type == NGHTTP2_PING && (head.flags & NGHTTP2_FLAG_ACK) != 0 &&
        frame->ping.opaque_data[0] != kWakingPing[0])
      self.input_delay_.NotePong(self.loop_.now());
    if (head.type != NGHTTP2_HEADERS && head.type != NGHTTP2_DATA) return 0;
    // The library accepts streams until GOAWAY has left, although the client will repeat them.
    if (self.last_stream_.has_value() && head.stream_id > *self.last_stream_) {
      self.Unmute();
      return 0;
    }
    if (head.type == NGHTTP2_HEADERS)
      self.handler_.OnHeadersEnd(head.stream_id);
    if ((head.flags & NGHTTP2_FLAG_END_STREAM) == 0) return 0;
    if (nghttp2_session_get_stream_local_close(session, head.stream_id) == 1)
      nghttp2_submit_ping(session, NGHTTP2_FLAG_NONE, kWakingPing);
    self.handler_.OnHalfClose(head.stream_id);
    return 0;
  }

  static int OnData(nghttp2_session* session, uint8_t /*flags*/, int32_t stream,
                    const uint8_t* data, size_t bytes, void* own) {
    // Only streams are held back, so that one never blocks another.
    nghttp2_session_consume_connection(session, bytes);
    HandlerOf(own).OnData(stream, TextOf(data, bytes));
    return 0;
  }

  static int OnClosed(nghttp2_session* /*session*/, int32_t stream,
                      uint32_t /*code*/, void* own) {
    HandlerOf(own).OnClosed(stream);
    return 0;
  }

  static ssize_t OnWantsMore(nghttp2_session* session, int32_t stream,
                             uint8_t* to, size_t bytes_max, uint32_t* flags,
                             nghttp2_data_source* /*source*/, void* own) {
    const std::optional<Piece> piece =
        HandlerOf(own).OnWantsMore(stream, {to, bytes_max});
    if (!piece.has_value()) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    if (piece->bytes == 0 && !piece->is_last) return NGHTTP2_ERR_DEFERRED;
    if (piece->is_last) *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (!piece->trailers.empty()) {
      *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
      const std::vector<nghttp2_nv> trailers = ForLibrary(piece->trailers);
      nghttp2_submit_trailer(session, stream, trailers.data(), trailers.size());
    }
    return static_cast<ssize_t>(piece->bytes);
  }
};

Http2Session::~Http2Session() {
  loop_.Cancel(soon_);
  if (is_added_) loop_.Remove(wire_->socket().get());
  nghttp2_session_del(session_);
}

bool Http2Session::CreateSession() {
  nghttp2_session_callbacks* callbacks = nullptr;
  if (nghttp2_session_callbacks_new(&callbacks) != 0) return false;
  nghttp2_session_callbacks_set_on_header_callback(callbacks,
                                                   &Callbacks::OnHeader);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks,
                                                       &Callbacks::OnFrame);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks,
                                                            &Callbacks::OnData);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks,
                                                         &Callbacks::OnClosed);
  nghttp2_option* option = nullptr;
  int made = nghttp2_option_new(&option);
  if (made == 0) {
    // Streams have no order of their own, so one that is over is of no use.
    nghttp2_option_set_no_closed_streams(option, 1);
    // etcdctl 3.4 names a whole URL as :authority, which the rules of HTTP forbid. So the handler
    // must check the length of a body.
    nghttp2_option_set_no_http_messaging(option, 1);
    nghttp2_option_set_no_auto_window_update(option, 1);
    // A reset is the usual end of a watch or a keep-alive. OnReady bounds what resets leave behind.
    nghttp2_option_set_stream_reset_rate_limit(option, /*burst=*/UINT64_MAX,
                                               /*rate=*/0);
    made = nghttp2_session_server_new2(&session_, callbacks, this, option);
    nghttp2_option_del(option);
  }
  nghttp2_session_callbacks_del(callbacks);
  return made == 0;
}

bool Http2Session::Start() {
  if (!CreateSession()) return false;
  setsockopt(wire_->socket().get(), IPPROTO_TCP, TCP_NOTSENT_LOWAT,
             &kUnsentInSocketBytes, sizeof(kUnsentInSocketBytes));
  const nghttp2_settings_entry settings[] = {
      {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, kStreamsMax},
      {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1}};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings,
                          std::size(settings));
  // A client of JSON gets less, since NarrowWindows cannot hold back what is in flight.
  nghttp2_session_set_local_window_size(
      session_, NGHTTP2_FLAG_NONE, 0,
      wire_->offers_http1() ? kWideWindowBytes
                            : static_cast<int32_t>(kConnectionWindowBytes));
  is_added_ = loop_.Add(wire_->socket().get(), wants_, this).ok();
  return is_added_ && Write();
}

void Http2Session::OnReady(Interest ready) {
  if ((ready.read || wire_->wants_write()) && !Read())
    return handler_.OnEnd(/*was_flooded=*/false);
  // The response to a cancelled stream stays queued, but no longer counts against kStreamsMax.
  const bool is_flooded =
      nghttp2_session_get_outbound_queue_size(session_) > kQueuedFramesMax;
  if (is_flooded || !Write()) handler_.OnEnd(is_flooded);
}

bool Http2Session::Read() {
  char bytes[kReadBytes];
  size_t total = 0;
  // TLS returns one record at a time.
  while (total < kReadBytes || wire_->has_buffered()) {
    const absl::StatusOr<Transfer> read = wire_->Read(bytes, sizeof(bytes));
    if (!read.ok() || read->closed ||
        nghttp2_session_mem_recv(
            session_, reinterpret_cast<const uint8_t*>(bytes), read->bytes) < 0)
      return false;
    total += read->bytes;
    // Only TLS negotiates the protocol.
    if (read->bytes == 0 || !wire_->speaks_http2()) break;
  }
  // A small read has emptied the socket, which saves the system call.
  int unread = 0;
  if (total >= kReadBytes / 8) ioctl(wire_->socket().get(), FIONREAD, &unread);
  if (input_delay_.NoteRead(/*has_more=*/unread > 0, loop_.now()))
    nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
  return true;
}

bool Http2Session::Write() {
  handler_.BeforeWrite();
  loop_.Cancel(std::exchange(soon_, {}));
  while (!is_muted_) {
    // An answer has three frames: all that there are leave by one call of the system.
    while (out_.size() < kWriteBytes) {
      const uint8_t* next = nullptr;
      const ssize_t bytes = nghttp2_session_mem_send(session_, &next);
      if (bytes < 0) return false;
      if (bytes == 0) break;
      const absl::string_view frame = TextOf(next, static_cast<size_t>(bytes));
      out_.Append(frame == kDefaultWindowFrame ? kNarrowWindowFrame : frame);
    }
    if (out_.empty()) break;
    const absl::StatusOr<Transfer> wrote = wire_->Write(out_.bytes());
    if (!wrote.ok()) return false;
    out_.Consume(wrote->bytes);
    if (!out_.empty()) break;
  }
  const Interest wants{.read = true,
                       .write = !out_.empty() || wire_->wants_write()};
  if (wants != wants_) loop_.Modify(wire_->socket().get(), wants);
  wants_ = wants;
  handler_.AfterWrite();
  return lingers_ || !out_.empty() ||
         nghttp2_session_want_read(session_) != 0 ||
         nghttp2_session_want_write(session_) != 0;
}

// Not at once, as the library may be at work.
void Http2Session::WriteSoon() {
  if (soon_ != TimerId()) return;
  soon_ = loop_.AddTimer(loop_.now(), [this] {
    soon_ = {};
    if (!Write()) handler_.OnEnd(/*was_flooded=*/false);
  });
}

void Http2Session::SendContinue(int32_t stream) {
  const std::vector<nghttp2_nv> pairs = ForLibrary({{":status", "100"}});
  nghttp2_submit_headers(session_, NGHTTP2_FLAG_NONE, stream, nullptr,
                         pairs.data(), pairs.size(), nullptr);
  WriteSoon();
}

void Http2Session::Respond(int32_t stream, const Fields& headers,
                           bool has_body) {
  const nghttp2_extpri in_turns{.urgency = NGHTTP2_EXTPRI_DEFAULT_URGENCY,
                                .inc = 1};
  nghttp2_session_change_extpri_stream_priority(session_, stream, &in_turns,
                                                /*ignore_client_signal=*/1);
  const nghttp2_data_provider body{.source = {},
                                   .read_callback = &Callbacks::OnWantsMore};
  const std::vector<nghttp2_nv> pairs = ForLibrary(headers);
  nghttp2_submit_response(session_, stream, pairs.data(), pairs.size(),
                          has_body ? &body : nullptr);
  WriteSoon();
}

void Http2Session::Resume(int32_t stream) {
  nghttp2_session_resume_data(session_, stream);
  WriteSoon();
}

void Http2Session::Consume(int32_t stream, size_t bytes) {
  if (is_narrowed_ && nghttp2_session_get_stream_effective_local_window_size(
                          session_, stream) < kRestoredWindowBytes)
    nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, stream,
                                          kRestoredWindowBytes);
  nghttp2_session_consume_stream(session_, stream, bytes);
  WriteSoon();
}

void Http2Session::WidenWindow(int32_t stream) {
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, stream,
                                        kWideWindowBytes);
  WriteSoon();
}

void Http2Session::NarrowWindows() {
  is_narrowed_ = true;
  const nghttp2_settings_entry window{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE,
                                      NGHTTP2_INITIAL_WINDOW_SIZE};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &window, 1);
  // This leaves after the settings. Go's client would share a scarce window so unfairly that some
  // uploads seemed to have stalled.
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0,
                                        NGHTTP2_MAX_WINDOW_SIZE / 2);
  WriteSoon();
}

void Http2Session::Reset(int32_t stream) {
  nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream,
                            NGHTTP2_ENHANCE_YOUR_CALM);
  WriteSoon();
}

void Http2Session::Abort(int32_t stream) {
  nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream,
                            NGHTTP2_INTERNAL_ERROR);
  WriteSoon();
}

void Http2Session::SendGoaway() {
  if (last_stream_.has_value()) return;
  last_stream_ = nghttp2_session_get_last_proc_stream_id(session_);
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, *last_stream_,
                        NGHTTP2_NO_ERROR, nullptr, 0);
  WriteSoon();
}

void Http2Session::Close() {
  SendGoaway();
  Write();
}

bool Http2Session::IsBlocked(int32_t stream) const {
  return nghttp2_session_get_stream_remote_window_size(session_, stream) <= 0;
}

bool Http2Session::IsIdle() const {
  return is_muted_ ||
         (out_.empty() && nghttp2_session_want_write(session_) == 0);
}

}  // namespace distdb
