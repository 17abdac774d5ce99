// Translates a node's errors into those on which etcd's clients decide what to do next. Both
// transports use it, so JSON and gRPC always carry the same code.
//
// Clients retry, or move to another member, only after UNAVAILABLE. So that is the code of every
// refusal and timeout that may pass. RESOURCE_EXHAUSTED means that the cluster has no space.

#ifndef DISTDB_NODE_ETCD_ERRORS_H_
#define DISTDB_NODE_ETCD_ERRORS_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace distdb {

struct EtcdError {
  absl::Status grpc;
  // The same code. A timeout adds its cause to etcd's text, which gRPC clients match exactly.
  absl::Status json;
  // 504 if a write may still take effect.
  int http_status = 0;
};

EtcdError ToEtcdError(const absl::Status& error);
// For a request that the HTTP server has refused by itself.
EtcdError ToEtcdError(int http_status, absl::string_view why);

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_ERRORS_H_
