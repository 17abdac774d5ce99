// Http2Session: the server's side of one HTTP/2 connection. It moves frames between a socket and
// nghttp2, and leaves the meaning of streams to its handler.
//
// nghttp2 knows the frames, the compression of headers and the windows. It does no I/O of its own,
// and both releases of Debian have it.
//
// Responses take turns frame by frame, so a large one does not delay the others.
//
// A client may cancel any number of streams, but its connection ends once it leaves more than
// kQueuedFramesMax frames unread. What is submitted here leaves in the next event-loop iteration.

#ifndef DISTDB_NET_HTTP_HTTP2_SESSION_H_
#define DISTDB_NET_HTTP_HTTP2_SESSION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "net/codec/byte_queue.h"
#include "net/event_loop.h"
#include "net/http/input_delay.h"
#include "net/stream.h"

struct nghttp2_session;

namespace distdb {

class Http2Session final : private FdHandler {
 public:
  static constexpr uint32_t kStreamsMax = 10'000;  // At a time.
  static constexpr size_t kQueuedFramesMax = size_t{4} * kStreamsMax;
  static constexpr size_t kNarrowWindowBytes = 1024;
  static constexpr size_t kConnectionWindowBytes = 8 * 1024 * 1024;

  using Fields = std::vector<std::pair<absl::string_view, absl::string_view>>;

  // Of a response body. After one without bytes that is not the last, the stream waits for Resume.
  struct Piece {
    size_t bytes = 0;
    bool is_last = false;
    Fields trailers;
  };

  class Handler {
   public:
    virtual ~Handler() = default;

    // False: the stream is reset.
    virtual bool OnHeader(int32_t stream, absl::string_view name,
                          absl::string_view value) = 0;
    // Not for streams that GOAWAY tells the client to repeat.
    virtual void OnHeadersEnd(int32_t stream) = 0;
    // The bytes take up the stream's window until Consume.
    virtual void OnData(int32_t stream, absl::string_view bytes) = 0;
    virtual void OnHalfClose(int32_t stream) = 0;
    virtual void OnClosed(int32_t stream) = 0;
    // Not set: the stream is reset.
    virtual std::optional<Piece> OnWantsMore(int32_t stream,
                                             absl::Span<uint8_t> to) = 0;

    virtual void BeforeWrite() = 0;
    virtual void AfterWrite() = 0;
    // The connection is over, and the handler must destroy the session.
    virtual void OnEnd(bool was_flooded) = 0;
  };

  struct Options {
    // Nothing is sent until Unmute, not even the server's settings.
    bool is_muted = false;
    // The connection stays open after GOAWAY. Closing at once would fail the client's last writes.
    bool lingers = false;
  };

  // `loop` and `handler` outlive it.
  Http2Session(EventLoop* loop, std::unique_ptr<Stream> wire, Handler* handler,
               Options options)
      : loop_(*loop),
        wire_(std::move(wire)),
        handler_(*handler),
        lingers_(options.lingers),
        is_muted_(options.is_muted) {}
  ~Http2Session() override;
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;

  // False: the connection is over already.
  bool Start();

  // The interim status 100.
  void SendContinue(int32_t stream);
  void Respond(int32_t stream, const Fields& headers, bool has_body);
  void Resume(int32_t stream);
  void Consume(int32_t stream, size_t bytes);
  // For a large upload.
  void WidenWindow(int32_t stream);
  // Lowers the window of each stream, open or future, to kNarrowWindowBytes until its next Consume.
  // The session does not enforce that window, and one window of the connection may be in flight.
  void NarrowWindows();
  // With ENHANCE_YOUR_CALM.
  void Reset(int32_t stream);
  // The same, for a failure of the server.
  void Abort(int32_t stream);
  void SendGoaway();
  // Before the session is destroyed: sends GOAWAY at once, if the socket takes it.
  void Close();
  void Unmute() {
    if (std::exchange(is_muted_, false)) WriteSoon();
  }
  void WriteSoon();

  const Stream& wire() const { return *wire_; }
  bool is_narrowed() const { return is_narrowed_; }
  InputDelay& input_delay() { return input_delay_; }
  // Whether the client's flow control stops this stream in particular.
  bool IsBlocked(int32_t stream) const;
  // Whether all that may leave has left.
  bool IsIdle() const;

 private:
  struct Callbacks;

  bool CreateSession();
  void OnReady(Interest ready) override;
  bool ServesClients() const override { return true; }
  // False: the connection is over.
  bool Read();
  bool Write();

  EventLoop& loop_;
  const std::unique_ptr<Stream> wire_;
  Handler& handler_;
  const bool lingers_;
  bool is_muted_;
  bool is_added_ = false;
  bool is_narrowed_ = false;
  Interest wants_{.read = true};
  nghttp2_session* session_ = nullptr;
  std::optional<int32_t> last_stream_;  // That GOAWAY names.
  InputDelay input_delay_;
  ByteQueue out_;
  TimerId soon_;
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_HTTP2_SESSION_H_
