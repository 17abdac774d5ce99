// StreamWriter: writes the lines of an endless HTTP answer to a socket, and notices
// when the client has gone. The headers have left already.

#ifndef DISTDB_NET_HTTP_STREAM_WRITER_H_
#define DISTDB_NET_HTTP_STREAM_WRITER_H_

#include <cstddef>
#include <functional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "net/http/chunk_queue.h"
#include "net/unique_fd.h"

namespace distdb {

class StreamWriter final : private FdHandler {
 public:
  // Called once: when all is written behind End, or when the client has gone. Must not
  // destroy the writer.
  using OnEnd = std::function<void(bool complete)>;

  // `loop` outlives it. Without `in_chunks`, as in HTTP/1.0, the lines stand alone.
  StreamWriter(EventLoop* loop, bool in_chunks, OnEnd on_end);
  ~StreamWriter() override;
  StreamWriter(const StreamWriter&) = delete;
  StreamWriter& operator=(const StreamWriter&) = delete;

  // Lines wait until there is a socket. It stays the caller's, and open until this object has
  // ended or is destroyed.
  void Open(int socket);
  void Say(std::string line);
  void End();
  void Abort() { Finish(false); }
  // Since when the client has left bytes unread, and taken none; kNever: it has read all.
  Time stalled_since() const {
    return is_over_ || output_.empty() ? kNever : progress_at_;
  }
  size_t unread_bytes() const { return output_.size(); }

 private:
  void OnReady(Interest ready) override;
  void Write();
  void Finish(bool complete);
  void Update();
  void Detach();

  EventLoop& loop_;
  const bool in_chunks_;
  OnEnd on_end_;
  UniqueFd socket_;  // Borrowed: Detach releases it.
  ChunkQueue output_;
  Interest interest_;
  // The client has sent more than its request: nobody reads that, and it hides
  // whether the client has gone, until the connection breaks.
  bool is_deaf_ = false;
  Time progress_at_;
  bool ends_ = false;
  bool is_over_ = false;
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_STREAM_WRITER_H_
