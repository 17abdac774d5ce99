// Http2Headers: what the headers of an HTTP/2 request ask for: a gRPC call, a page or a POST.
//
// Pages and POSTs are read as libmicrohttpd reads them in HTTP/1, so that both versions pass the
// same checks: the path is percent-decoded, and the first of two equal headers counts.

#ifndef DISTDB_NET_HTTP_HTTP2_HEADERS_H_
#define DISTDB_NET_HTTP_HTTP2_HEADERS_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/http/http_server.h"

namespace distdb {

struct GrpcCall {
  std::string path;   // "/package.Service/Method"
  std::string token;  // Of the metadata `token` or `authorization`.
  bool is_encrypted = false;
  std::string client;   // See Stream::certified_name.
  std::string address;  // Of the client, without the port.
  // The metadata `hasleader`: it is to end where the node knows of no leader.
  bool needs_leader = false;
  Duration timeout = 0;  // 0: the client has no deadline.
};

// The header grpc-timeout, such as "500m", up to a day. 0 if it is malformed.
Duration ParseGrpcTimeout(absl::string_view text);

class Http2Headers {
 public:
  // Ignores the headers that nobody reads.
  void Add(absl::string_view name, absl::string_view value);

  // A POST with gRPC's content type. Only its clients expect errors with the status 200.
  bool IsGrpc() const;
  bool IsGzip() const { return grpc_encoding_ == "gzip"; }
  // Whether the client waits for the status 100 before it sends the body.
  bool ExpectsContinue() const;
  const std::string& method() const { return method_; }
  // Decoded, and without the query.
  std::string Path() const;
  std::optional<size_t> ContentLength() const;

  // These leave out what is known of the connection, and the body.
  GrpcCall ToGrpcCall() const;
  HttpRequest ToPageRequest() const;
  HttpPost ToPost() const;

 private:
  std::string method_;
  std::string target_;
  std::string authority_;
  std::string host_;
  std::string origin_;
  std::string content_type_;
  std::string content_length_;
  std::string expect_;
  std::string authorization_;
  std::string token_;
  std::string grpc_timeout_;
  std::string grpc_encoding_;
  std::string grpc_has_leader_;
  std::string json_has_leader_;
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_HTTP2_HEADERS_H_
