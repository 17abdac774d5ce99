// Refuses a gRPC request that is too large to decode. A field takes two bytes on the wire, and a
// hundred times as much once it is decoded.

#ifndef DISTDB_NODE_ETCD_REQUEST_SIZE_H_
#define DISTDB_NODE_ETCD_REQUEST_SIZE_H_

#include <google/protobuf/descriptor.h>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace distdb {

// An error if the encoded message has more fields than a JSON request may have values, those of
// nested messages included. It allocates nothing, and leaves malformed bytes to the decoder.
absl::Status CheckFieldCount(const google::protobuf::Descriptor& type,
                             absl::string_view bytes);

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_REQUEST_SIZE_H_
