// The row of parsers.h for gRPC's framing, headers and compression.

#ifndef DISTDB_NODE_FUZZ_GRPC_STREAMS_H_
#define DISTDB_NODE_FUZZ_GRPC_STREAMS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

// Serves a connection on which these bytes follow HTTP/2's preface. True: a call got a message.
bool ReadsGrpc(absl::string_view bytes);
std::vector<std::string> GrpcSamples();

}  // namespace distdb

#endif  // DISTDB_NODE_FUZZ_GRPC_STREAMS_H_
