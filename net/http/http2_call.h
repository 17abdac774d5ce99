// Http2Call: what Http2Server keeps of one request and its answer.

#ifndef DISTDB_NET_HTTP_HTTP2_CALL_H_
#define DISTDB_NET_HTTP_HTTP2_CALL_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "core/base/types.h"
#include "net/http/chunk_queue.h"
#include "net/http/http2_headers.h"

namespace distdb {

struct Http2Call {
  enum class Kind : uint8_t { kUnknown, kGrpc, kPage, kPost };
  // Of a large message. It keeps its share until the call ends, or others need it.
  enum class Upload : uint8_t { kNone, kWaits, kAdmitted, kComplete };

  Kind kind = Kind::kUnknown;
  // Null once the request has been handed over or answered.
  std::unique_ptr<Http2Headers> headers = std::make_unique<Http2Headers>();
  size_t header_bytes = 0;
  std::string in;            // Of messages that have not come whole.
  size_t counted_bytes = 0;  // Of those, what counts against a limit.
  Upload upload = Upload::kNone;
  size_t withheld = 0;  // Received bytes that have not reopened its window.
  bool is_gzip = false;
  Duration timeout = 0;  // Of a gRPC call. 0: it has none.
  int ignored = 0;       // Messages since its client stopped reading.
  ChunkQueue out;
  size_t missing = 0;       // Of the message that `out` ends in.
  size_t unsent_bytes = 0;  // Its share of Http2Server::unsent_bytes.
  bool is_known = false;    // OnCall or OnPost was called.
  bool is_long = false;     // See HttpPosts::IsLong.
  bool is_half_closed = false;
  bool has_begun = false;  // The headers of the answer have been handed over.
  bool waits = false;      // The library asks for no more until it is told to.
  bool is_finished = false;  // Nothing is added to `out` any more.
  std::string code;          // Of gRPC's status.
  std::string why;
  bool has_request = false;  // A whole message or body was handed over.
  // When it last received or sent bytes, or began to have some to send.
  Time progress_at;
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_HTTP2_CALL_H_
