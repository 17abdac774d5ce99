// The encodings of gRPC's status messages and compressed messages.

#ifndef DISTDB_NET_HTTP_GRPC_ENCODING_H_
#define DISTDB_NET_HTTP_GRPC_ENCODING_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"

namespace distdb {

// As gRPC has the text of a status in a header.
std::string EscapeGrpcMessage(absl::string_view text);

// Stops behind `bytes_max`. False: it is corrupt.
bool Gunzip(std::string& message, size_t bytes_max);

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_GRPC_ENCODING_H_
